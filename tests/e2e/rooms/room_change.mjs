// While a page changes rooms, words and files go to the room in sight, and are visible there.
// LIVETEA_PICTURES names a folder for screenshots.
import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { hold, inSight, prepare, release } from '../../lib/held_frames.mjs';
import { addPerson, Guest, must, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };

describe('from a private room', () => {
  let cluster, node, browser, tab, token, cookie, secret, design, count = 0;

  before(async () => {
    [cluster, browser] = await Promise.all([startTeam({ options: ['--chat-rate', '0'] }), Browser.start({ kind: 'chromium', reusesTabs: true })]);
    [node] = cluster.nodes;
    token = await addPerson(cluster, 'kari');
    ({ cookie } = await new Guest(node).signIn('kari'));
  }, limit);
  after(() => tearDown(browser, cluster), limit);

  const write = (room, text) => must(node, `POST /api/rooms/${room}/messages`, token, { text });
  const messagesIn = async room => (await must(node, `GET /api/rooms/${room}/messages`, token)).messages;
  const textsIn = async room => (await messagesIn(room)).map(({ text }) => text);
  const click = room => tab.page.locator(`.side a[href="/${room}"]`).click();
  const patch = path => tab.page.evaluate(to => window.liveSocket.js().patch(to), path);
  const type = text => tab.page.keyboard.type(text);
  const isIn = room => until(`the page shows ${room}`, () => tab.page.evaluate(path =>
    document.querySelector('#log')?.dataset.room === path && !window.liveSocket.hasPendingLink() && !document.querySelector('.cover'), `/${room}`));

  async function visit(...rooms) {
    for (const room of rooms) {
      await click(room);
      await isIn(room);
    }
  }

  async function shows(wanted) {
    const seen = await inSight(tab);
    assert.deepEqual(Object.fromEntries(Object.keys(wanted).map(key => [key, seen[key]])), wanted);
  }

  /* Gives the page a file by "paste" or "drop". */
  const give = (how, name) => tab.page.evaluate(([kind, file]) => {
    const data = new DataTransfer(), options = { clipboardData: data, dataTransfer: data, bubbles: true, cancelable: true };
    data.items.add(new File(['tea'], file));
    if (kind === 'paste') document.activeElement.dispatchEvent(new ClipboardEvent(kind, options));
    else document.elementFromPoint(800, 400).dispatchEvent(new DragEvent(kind, options));
  }, [how, name]);

  async function pictures(name) {
    for (const colorScheme of process.env.LIVETEA_PICTURES ? ['dark', 'light'] : []) {
      await tab.page.emulateMedia({ colorScheme });
      await tab.page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/${name}-${colorScheme}.png` });
    }
  }

  beforeEach(async () => {
    design = (await must(node, 'POST /api/rooms', token, { name: `design${++count}` })).room;
    secret = (await must(node, 'POST /api/rooms', token, { name: `Salaries ${count}`, private: true })).room;
    for (const room of [design, secret]) await write(room, 'first');
    tab = (await browser.tab({ isPatient: true })).expectsLoss();
    await prepare(tab);
    await tab.context.addCookies([...cookie.matchAll(/([^=; ]+)=([^;]+)/g)].map(([, name, value]) => ({ name, value, url: node.url })));
    await tab.open(`${node.url}/${secret}`);
    await until('the topic "say" is joined', () => tab.named('look').length > 0);
  }, limit);
  afterEach(() => tab?.close(), limit);

  for (const way of ['a click', 'Back']) {
    test(`the room chosen by ${way} stays in sight when the connection is lost, with its unsent words`, limit, async () => {
      await visit(design, secret);
      await tab.page.evaluate(() => {
        const { socket } = window.liveSocket, { connect } = socket;
        socket.conn.send = socket.connect = () => {};
        window.reconnect = () => (socket.connect = connect).call(socket);
      });
      await (way === 'Back' ? tab.page.evaluate(() => history.back()) : click(design));
      await until('the copy is in sight', async () => (await inSight(tab)).isCopy);
      await type('before\n');
      await tab.cut();
      await tab.page.locator('.strip.lost').waitFor();
      await type('after\nand');
      await pictures('lost');
      await shows({ title: design, unsent: ['before', 'after'], typed: 'and' });
      assert.match((await inSight(tab)).lines.join(), /^\d+ first$/);
      assert.equal(await tab.page.locator('.rooms .next').getAttribute('id'), `/${design}`);
      await tab.page.evaluate(() => window.reconnect());
      await isIn(design);
      await until('both are sent', async () => (await textsIn(design)).join() === 'first,before,after');
      assert.deepEqual([await tab.text, await textsIn(secret)], ['and', ['first']]);
    });
  }

  test('on a phone, the box below a copy gets no keys after Back', limit, async () => {
    const session = await tab.context.newCDPSession(tab.page);
    await session.send('Emulation.setTouchEmulationEnabled', { enabled: true });
    assert.ok(await tab.page.evaluate(() => matchMedia('(hover: none)').matches));
    await visit(design);
    await tab.box.click();
    await hold(tab);
    await tab.page.evaluate(() => history.back());
    await until('the copy is in sight', async () => (await inSight(tab)).isCopy);
    await tab.drawn();
    await type('a secret');
    assert.equal(await tab.text, '');
    await release(tab);
    await isIn(secret);
    await tab.box.click();
    await type('now');
    assert.equal(await tab.text, 'now');
  });

  test('a room without a copy shows its name, its draft, and pasted and dropped files', limit, async () => {
    await visit(design);
    await type('a draft');
    await tab.open(`${node.url}/${secret}`);
    await hold(tab);
    await click(design);
    await give('paste', 'pasted.txt');
    await type(' goes on');
    await shows({ title: design, typed: 'a draft goes on', files: ['pasted.txt'] });
    await type('\n');
    await give('drop', 'dropped.txt');
    await pictures('files');
    await shows({ unsent: ['a draft goes on'], typed: '', files: ['pasted.txt', 'dropped.txt'] });
    await release(tab);
    await tab.page.locator('#chosen').getByText('dropped.txt').waitFor();
    const { text, files } = await until('it is sent', async () => (await messagesIn(design))[1]);
    assert.deepEqual([text, files.map(({ name }) => name)], ['a draft goes on', ['pasted.txt']]);
  });

  test('words for a thread are in sight, and reach the thread', limit, async () => {
    const { number } = await write(design, 'a question');
    await hold(tab);
    await patch(`/${design}/thread/${number}`);
    await type('a reply\nmore');
    await shows({ title: `Thread in ${design}`, unsent: ['a reply'], typed: 'more' });
    await release(tab);
    await tab.page.locator('#replies').getByText('a reply').waitFor();
    assert.deepEqual([await tab.page.inputValue('#reply'), await tab.text], ['more', '']);
  });

  test('words for a room that takes none stay its draft', limit, async () => {
    await hold(tab);
    // First, or the held reply to the click would bring a room that takes words.
    await must(node, `PATCH /api/rooms/${design}`, token, { archived: true });
    await click(design);
    await tab.cut();
    await type('too late\n');
    await shows({ title: design, unsent: ['too late'] });
    await release(tab);
    await isIn(design);
    assert.match(await tab.page.evaluate(() => JSON.stringify(localStorage)), new RegExp(`draft /${design}":"too late`));
    assert.deepEqual(await textsIn(secret), ['first']);
  });
});
