// The most important actions in Safari's engine, as near to Safari 16.4 as it gets
// (docs/decisions/0034). The tests share one page, and run in this order.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe } from 'node:test';
import { drawing } from '../../lib/drawings.mjs';
import { place, sample, tone, withExif } from '../../lib/file_sender.mjs';
import { download, upload } from '../../lib/files.mjs';
import { panelEdgeAfterClick } from '../../lib/held_frames.mjs';
import { story } from '../../lib/story.mjs';
import { addPerson, addRooms, must, operate, password, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { until } from '../../lib/wait.mjs';
import { keys, noWebKit, WebKit } from '../../lib/webkit.mjs';

describe('WebKit', { skip: noWebKit }, () => {
  let cluster, node, tab, maja;

  const post = (text, more) => must(cluster.up[0], 'POST /api/rooms/lobby/messages', maja, { text, ...more });
  const boxHas = text => tab.until(`the box has "${text}"`, wanted => document.querySelector('#compose').value === wanted, text);
  const loaded = selector => tab.until(`${selector} is loaded`, wanted => document.querySelector(wanted)?.naturalWidth, selector);

  /* Sends a file from the page. Resolves to it as the API has it, with the selector of its line. */
  async function send(file) {
    await tab.drop(file);
    await tab.sees('#chosen li');
    await tab.type('#compose', `see this${keys.Enter}`);
    const id = await tab.until('the message arrives', name =>
      [...document.querySelectorAll('#messages > li')].find(line => line.innerHTML.includes(name))?.id, file.name);
    const { files } = await until('the API has it', () => must(node, `GET /api/rooms/lobby/messages/${id.slice(2)}`, maja));
    return { ...files[0], line: `#${id}` };
  }

  /* Resolves to the bytes of a picture with the fine grain of a photo. */
  const photo = async (width, height, type) => Buffer.from(await tab.evaluate((size, wanted) => {
    const canvas = Object.assign(document.createElement('canvas'), size), pen = canvas.getContext('2d');
    const pixels = pen.createImageData(size.width, size.height);
    for (let i = 0; i < pixels.data.length; i++) pixels.data[i] = i % 4 === 3 ? 255 : 100 + 8 * Math.random();
    pen.putImageData(pixels, 0, 0);
    return canvas.toDataURL(wanted).split(',')[1];
  }, { width, height }, type), 'base64');

  before(async () => {
    cluster = await startTeam({ nodes: 3 });
    [node] = cluster.nodes;
    maja = await addPerson(cluster, 'maja', { name: 'Maja Lind', role: 'admin' });
    await tokenOf(cluster, 'Kari');
    await addRooms(cluster, 'Kari', ['garden']);
    await cluster.level();
    tab = await WebKit.start();
  });

  after(() => tearDown(tab, cluster));

  afterEach(async () => assert.deepEqual(await tab.evaluate(() => window.errors.splice(0)), []));

  const test = story('somebody uses the chat');

  test('signs in, sends, and reads what others send', async () => {
    await tab.goto(`${node.url}/-/sign-in`);
    await tab.type('[name=login]', 'kari');
    await tab.type('[name=password]', password + keys.Enter);
    await tab.connected();
    await tab.open(`${node.url}/lobby`);
    await tab.evaluate(() => delete Element.prototype.checkVisibility);
    await tab.type('#compose', `hello${keys.Enter}`);
    await tab.sees('#messages .body', 'hello');
    await boxHas('');
    await post('Tea?');
    await tab.sees('#messages .body', 'Tea?');
  });

  test('an edit shows before it is sent', async () => {
    await tab.until('all is sent', () => !window.livetea.outbox.isSending);
    await tab.evaluate(() => { window.livetea.outbox.isSending = true; });
    await tab.type('#compose', '\uE013'); // the arrow up
    await boxHas('hello');
    await tab.type('#compose', ` all${keys.Enter}`);
    await tab.sees('#messages .expected', 'hello all');
    await tab.evaluate(() => { Object.assign(window.livetea.outbox, { isSending: false }).send(); });
    await tab.sees('#messages > :not([data-expected])', 'hello all');
  });

  test('a menu opens, outlasts an update, and closes by Escape and by a click outside', async () => {
    assert.equal(await tab.evaluate(() => CSS.supports('selector(:popover-open)')), !tab.disabled.includes('PopoverAttribute'));
    await tab.lacks('[popover]');
    await tab.click('[popovertarget=bell]');
    await must(node, 'PATCH /api/rooms/lobby', maja, { description: 'For everybody' });
    await tab.sees('.head', 'For everybody');
    await tab.sees('#bell');
    await tab.press(keys.Escape);
    await tab.lacks('#bell');
    await tab.click('[popovertarget=bell]');
    await tab.sees('#bell');
    await tab.click('#compose');
    await tab.lacks('#bell');
  });

  test('completes a name, replies in a thread, and changes the room', async () => {
    await tab.type('#compose', '@lind');
    await tab.sees('#complete', 'Maja Lind');
    await tab.press(keys.Enter);
    await boxHas('@maja ');
    await tab.press(keys.Enter);
    await boxHas('');
    const { number } = await post('Which tea?');
    await post('Green', { thread: number });
    await tab.click(`#m-${number} .thread`);
    await tab.type('#reply', `Black${keys.Enter}`);
    await tab.sees('#panel .body', 'Black');
    for (const room of ['garden', 'lobby']) {
      await tab.click(`.side a[href="/${room}"]`);
      await tab.sees(`#compose-form[action="/${room}"]`);
    }
  });

  test('a thread opens at its place and closes before the answer', async () => {
    await tab.lacks('.cover, .opening');
    const edge = await tab.evaluate(panelEdgeAfterClick, '#messages .thread');
    await tab.sees('#panel .body', 'Green');
    assert.equal(await tab.evaluate(panelEdgeAfterClick, '#panel h2'), edge);
    assert.equal(await tab.evaluate(panelEdgeAfterClick, '#panel .close'), 0);
    await tab.lacks('.opening');
  });

  test('a photo is upright and has no location, and the viewer opens it', async () => {
    const file = await send(sample('photo.jpg', withExif(await photo(1600, 800, 'image/jpeg'), 6), 'image/jpeg'));
    assert.deepEqual([file.width, file.height, file.preview.width, file.preview.height], [800, 1600, 640, 1280]);
    assert.ok(!(await download(node, file.url, { token: maja })).bytes.includes(place));
    await tab.click(`${file.line} .shot`);
    assert.equal(await loaded('.viewer img'), 800);
    await tab.press(keys.Escape);
    await tab.lacks('.viewer');
    assert.ok(await tab.evaluate(() => document.activeElement.matches('.shot')), 'the focus returns');
  });

  test('a photo that is a PNG gets a small preview', async () => {
    const { preview, line } = await send(sample('photo.png', await photo(1400, 1050, 'image/png'), 'image/png'));
    assert.ok(preview.type !== 'image/png' && preview.size < 500_000, JSON.stringify(preview));
    assert.equal(await loaded(`${line} .shot img`), 1280);
  });

  test('a voice memo is ready to play', async () => {
    const { line } = await send(sample('memo.wav', tone(), 'audio/wav'));
    assert.equal(await tab.until('it has a length', wanted => document.querySelector(wanted).duration, `${line} audio`), 0.5);
  });

  test('a narrow column shrinks a picture without bars, and the log follows new messages', async () => {
    await tab.evaluate(() => { document.body.style.width = '600px'; });
    const { upload: file } = await upload(node, 'wide.png', drawing(840, 562), { token: maja });
    const { number } = await post('', { files: [file] });
    await loaded(`#m-${number} img`);
    const { width, height } = await tab.evaluate(wanted => document.querySelector(wanted).getBoundingClientRect().toJSON(), `#m-${number} .shot img`);
    assert.ok(width < 400 && Math.abs(height - width * 562 / 840) < 1, `${width} by ${height}`);
    await post('one\ntwo\nthree');
    await tab.sees('#messages .body', 'three');
    await tab.until('the log is at its end', () => document.querySelector('#log').scrollTop === 0);
    await tab.evaluate(() => { document.body.style.width = ''; });
  });

  test('reads a typed time, lists a draft, and opens a menu of the administration', async () => {
    await operate(cluster, 'POST /api/accounts/kari/role', { role: 'admin' });
    await must(node, 'POST /api/rooms', maja, { name: 'attic', members: ['kari'] });
    await tab.open(`${node.url}/attic`);
    await tab.type('#compose', `/remind me on 5/5/2087 at 3pm to pay${keys.Enter}`);
    await tab.sees('.remind .typed', '2087');
    await tab.press(keys.Escape);
    await must(node, 'PATCH /api/rooms/attic', maja, { archived: true });
    await tab.sees('.drafts', 'to pay');
    await tab.open(`${node.url}/-/admin`);
    await tab.until('popovers work', () => 'showPopover' in document.body);
    await tab.lacks('.row-menu');
    await tab.click('[data-login=maja] [popovertarget]');
    await tab.sees('.row-menu', 'Deactivate');
    await tab.press(keys.Escape);
    await tab.lacks('.row-menu');
    await tab.open(`${node.url}/lobby`);
  });

  test('the page\'s node is killed, and the draft is sent from another', async () => {
    await tab.type('#compose', 'a draft');
    await node.kill();
    await tab.type('#compose', ` of Kari${keys.Enter}`);
    await tab.sees('#messages .body', 'a draft of Kari');
  });
});
