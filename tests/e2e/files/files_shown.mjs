// How pages show files and account pictures, in a browser. uploads.mjs tests sending them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { closeThenPress } from '../../lib/dialogs.mjs';
import { drawing } from '../../lib/drawings.mjs';
import { png, upload } from '../../lib/files.mjs';
import { addPerson, enable, Guest, must, password } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { until } from '../../lib/wait.mjs';

const tokens = {}, wide = drawing(800, 400), tall = drawing(300, 600, 1);
const gif = Buffer.from('R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', 'base64');
const failedLoad = /^Failed to load resource/;
let cluster, node, browser, kari, video;

const api = (what, body, who = 'ola') => must(node, what, tokens[who], body);
const uploaded = async (name, bytes) => (await upload(node, name, bytes, { token: tokens.ola })).upload;

/* `files` has bytes, or [bytes, preview], for each name. Resolves to the message's number. */
async function send(room, files, more = {}) {
  const list = [];
  for (const [name, given] of Object.entries(files)) {
    const [file, preview] = await Promise.all([given].flat().map(bytes => uploaded(name, bytes)));
    list.push(preview ? { upload: file, preview } : file);
  }
  return (await api(`POST /api/rooms/${room}/messages`, { files: list, ...more })).number;
}

/* Opens a new room in Kari's tab. The first call enables accounts. */
async function enter(room) {
  if (!kari) {
    await enable(cluster);
    tokens.kari = await addPerson(cluster, 'kari', { role: 'admin' });
    tokens.ola = await addPerson(cluster, 'ola');
    kari = await signIn(node.url);
    video = Buffer.from(await kari.page.evaluate(record));
  }
  await api('POST /api/rooms', { name: room });
  await api(`PUT /api/rooms/${room}/members/kari`);
  await kari.open(`${node.url}/${room}`);
  return kari.page;
}

async function signIn(base) {
  const tab = (await browser.tab({ hasTouch: true })).expectsLoss();
  tab.expected.push(failedLoad);
  await tab.page.goto(`${base}/-/sign-in`);
  await tab.page.fill('[name=login]', 'kari');
  await tab.page.fill('[name=password]', password);
  await tab.page.keyboard.press('Enter');
  await tab.connected();
  return tab;
}

const loaded = image => until('the picture is loaded', () => image.evaluate(one => one.complete && one.naturalWidth));
const says = (locator, pattern) => until(`the page shows ${pattern}`, async () => pattern.test((await locator.allInnerTexts()).join('\n')));

async function download(page, link) {
  const [file] = await Promise.all([page.waitForEvent('download'), link.click()]);
  return { name: file.suggestedFilename(), bytes: fs.readFileSync(await file.path()) };
}

/* Runs in a page. Resolves to the bytes of a short WebM. */
async function record() {
  const canvas = document.createElement('canvas'), pen = canvas.getContext('2d'), parts = [];
  const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm' });
  const paint = setInterval(() => pen.fillRect(Math.random() * 300, 0, 9, 99), 30);
  recorder.start(100);
  await new Promise(done => {
    recorder.ondataavailable = ({ data }) => { if (data.size && parts.push(data) === 8) recorder.stop(); };
    recorder.onstop = done;
  });
  clearInterval(paint);
  return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
}

before(async () => {
  cluster = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
  await until('the cluster has files', async () => (await node.status()).cluster.format >= 3);
  browser = await Browser.start();
});

after(() => tearDown(browser, cluster));

test('an open chat shows files without JavaScript, and names them on its home page', async () => {
  await send('lobby', { 'my_new_photo.png': wide, 'b.txt': 'tea' }, { sender: 'Ola' });
  const { page, context } = await browser.tab({ javaScriptEnabled: false });
  await page.goto(`${node.url}/lobby`);
  await loaded(page.getByAltText('my_new_photo.png'));
  assert.equal(String((await download(page, page.locator('.file'))).bytes), 'tea');
  await until('the home page has the names', async () => {
    await page.goto(node.url);
    return /Ola.*my_new_photo\.png and 1 more/.test(await page.locator('main').innerText());
  });
  await context.close();
});

test('pictures have their space before they load, and the reader stays at the end', async () => {
  const page = await enter('space'), held = [];
  await page.setViewportSize({ width: 390, height: 600 });
  await page.route('**/files/**', route => held.push(route));
  await send('space', { 'a.png': tall, 'b.png': wide });
  await send('space', { 'c.png': tall });
  const last = await send('space', { 'd.png': [wide, drawing(401, 203)] });
  await until('the pictures are requested', () => held.length === 4);
  const places = () => page.locator('.files img').evaluateAll(all => all.map(one => one.getBoundingClientRect().toJSON()));
  await kari.drawn();
  const empty = await places();
  assert.equal(empty.length, 4);
  assert.ok(held.some(route => route.request().url().endsWith(`/${last}/1`)), 'the preview is loaded');
  for (const route of held) await route.continue();
  await page.unroute('**/files/**');
  for (const image of await page.locator('.files img').all()) await loaded(image);
  assert.deepEqual(await places(), empty);
  assert.ok(empty.every(({ height, right }) => Number.isInteger(height) && height > 50 && right <= 390), JSON.stringify(empty));
  assert.equal(await page.locator('#log').evaluate(log => log.scrollTop), 0);
  await page.setViewportSize({ width: 1280, height: 800 });
});

test('keys, buttons and swipes move between pictures at full size', async () => {
  const page = await enter('view'), title = page.locator('.viewer p');
  await send('view', { 'one.png': [wide, tall], 'x.txt': 'x', 'two.png': tall });
  const last = await send('view', { '<i>three.png': wide });
  await page.locator('.shot').first().press('Enter');
  assert.equal(await loaded(page.locator('.viewer img')), 800);
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.press('ArrowRight');
  await says(title, /^two\.png/);
  await page.getByRole('button', { name: 'Next picture' }).click();
  await says(title, /^<i>three\.png 3 of 3/);
  await kari.accessible();
  const session = await kari.context.newCDPSession(page);
  for (const [type, x] of [['touchStart', 500], ['touchMove', 700], ['touchEnd']]) {
    await session.send('Input.dispatchTouchEvent', { type, touchPoints: x ? [{ x, y: 400 }] : [] });
  }
  await says(title, /^two\.png/);
  const shown = () => page.locator('.viewer img').evaluate(one => [one.height, one.naturalHeight]);
  await loaded(page.locator('.viewer img'));
  await page.setViewportSize({ width: 800, height: 300 });
  const [fitted, natural] = await shown();
  await page.locator('.viewer img').click();
  assert.deepEqual([fitted < natural, await shown()], [true, [natural, natural]]);
  assert.deepEqual(await download(page, page.getByRole('link', { name: 'Download' })), { name: 'two.png', bytes: tall });
  await page.keyboard.press('Escape');
  await page.locator('.viewer').waitFor({ state: 'detached' });
  assert.ok(await page.locator('.shot').first().evaluate(one => one === document.activeElement));
  await page.keyboard.press('Enter');
  await closeThenPress(page, 'Escape');
  assert.equal(await page.locator(':focus').getAttribute('id'), 'compose', 'the next key counts');

  // A removal closes the dialog, and the picture's address is gone.
  const address = await page.locator('.shot').last().evaluate(link => link.href);
  await page.locator('.shot').last().click();
  await api(`DELETE /api/rooms/view/messages/${last}`);
  await page.locator('.viewer').waitFor({ state: 'detached' });
  assert.equal(await page.locator(`#m-${last} .files`).count(), 0);
  await until('the address gives 404', async () => (await page.goto(address)).status() === 404);
});

test('a GIF plays on a click, and a video plays, seeks and outlasts a reaction', async () => {
  const page = await enter('moving');
  const number = await send('moving', { 'a.gif': [gif, wide], 'b.webm': [video, wide] }), player = page.locator('video');
  assert.equal(await loaded(page.getByAltText('a.gif')), 800);
  await page.getByAltText('a.gif').click();
  await until('the GIF is shown', async () => await loaded(page.getByAltText('a.gif')) === 1);
  assert.equal(await page.locator('.viewer').count(), 0);
  await player.evaluate(one => Object.assign(one, { muted: true }).play());
  await until('it has played', () => player.evaluate(one => one.ended));
  await player.evaluate(one => new Promise(done => { Object.assign(one, { onseeked: done, currentTime: 0.25 }); }));
  await api(`PUT /api/rooms/moving/messages/${number}/reactions/${encodeURIComponent('👍')}`, {});
  await api(`PATCH /api/rooms/moving/messages/${number}`, { pinned: true });
  await page.locator('#messages .pinned').waitFor();
  assert.equal(await player.evaluate(one => one.currentTime), 0.25);
  await page.locator('.head .pins').click();
  await loaded(page.locator('#panel').getByAltText('a.gif'));
});

test('the badge of a small GIF is beside it', async () => {
  const page = await enter('tiny');
  await send('tiny', { 'tiny.gif': [gif, png(32, 32)] });
  await loaded(page.getByAltText('tiny.gif'));
  const badgeLeft = await page.locator('.gif').evaluate(one => parseFloat(getComputedStyle(one, '::after').left));
  assert.ok(badgeLeft >= 32, `${badgeLeft}`);
});

test('what fails to load is tried again, and then becomes a download', async () => {
  const page = await enter('broken');
  await page.route('**/files/*/0', route => route.abort(), { times: 1 });
  await send('broken', { 'late.png': wide, 'cut.png': wide.subarray(0, 40), 'cut.webm': video.subarray(0, 60) });
  await loaded(page.getByAltText('late.png'));
  await says(page.locator('.files > .file'), /cut\.png\s+40 bytes\s+cut\.webm\s+60 bytes/);
  assert.equal((await download(page, page.locator('.file').first())).name, 'cut.png');
  await kari.accessible();
});

test('HTML and SVG are downloads, and their scripts never run', async () => {
  const page = await enter('scripts'), script = '<script>localStorage.ran = "yes"</script>';
  const files = { 'page.html': `<!doctype html>${script}`, 'logo.svg': `<svg xmlns="http://www.w3.org/2000/svg">${script}</svg>`,
    'not a picture.png': script, 'Отчёт <img src=x>.txt': '' };
  await send('scripts', files);
  await says(page.locator('.file bdi'), /Отчёт <img src=x>\.txt$/);
  assert.equal(await page.locator('.files img').count(), 0);
  for (const [place, text] of Object.values(files).entries()) {
    // Also as a plain link, without the wish to download it.
    const link = page.locator('.file').nth(place);
    await link.evaluate(one => one.replaceWith(Object.assign(document.createElement('a'), { href: one.pathname, className: 'file', textContent: 'x' })));
    assert.equal(String((await download(page, link)).bytes), text);
  }
  assert.equal(await page.evaluate(() => localStorage.ran), undefined);
});

test('a message without text is named by its files, and search finds them', async () => {
  const page = await enter('names');
  const number = await send('names', { 'spring_sencha_2026.png': wide, 'Préis.csv': '1' });
  const found = async words => (await api(`GET /api/search?q=${encodeURIComponent(words)}`)).results.map(one => one.number);
  await api('POST /api/rooms/names/messages', { text: 'Nice', reply_to: number });
  await says(page.locator('.quote'), /ola spring_sencha_2026\.png and 1 more/);
  await until('the store has it', async () => (await found('SENCHA preis')).length);
  await kari.open(`${node.url}/-/search?q=sencha`);
  await says(page.locator('.results mark'), /^sencha$/);
  await loaded(page.locator('.results img'));

  await api(`PATCH /api/rooms/names/messages/${number}`, { text: 'The first sencha harvest' });
  await until('the store has the edit', async () => (await found('harvest')).length);
  for (const words of ['sencha', 'harvest', 'harvest preis', '.csv']) assert.deepEqual(await found(words), [number], words);
  await api(`DELETE /api/rooms/names/messages/${number}`);
  await until('it is not found', async () => (await found('preis')).length === 0);

  const { room } = await api('POST /api/direct', { with: ['kari'] });
  await kari.open(node.url);
  await send(room, { 'for_you_only.png': wide });
  await until('Kari is notified', () => kari.received.some(([, , , event, notice]) => event === 'notice' && notice.text === 'for_you_only.png'));
  await says(page.locator('main .last'), /for_you_only\.png/);
});

test('an edit gives a text to a message without one', async () => {
  const page = await enter('caption'), file = await upload(node, 'mine.png', wide, { token: tokens.kari });
  await api('POST /api/rooms/caption/messages', { files: [file.upload] }, 'kari');
  await loaded(page.getByAltText('mine.png'));
  await kari.box.press('ArrowUp');
  await page.locator('.editing').waitFor();
  await kari.box.fill('Our hills');
  await page.locator('#send').click();
  await page.locator('#messages .edited').waitFor();
  await kari.settled();
  await says(page.locator('#messages .body'), /^Our hills/);
  assert.equal(await page.getByAltText('mine.png').count(), 1);
});

test('a person chooses a picture, open pages show it, and an administrator removes one', async () => {
  const page = await enter('faces'), settings = (await browser.tab({ like: kari })).page;
  await api('POST /api/rooms/faces/messages', { text: 'hello' }, 'kari');
  await settings.goto(`${node.url}/-/settings`);
  await settings.setInputFiles('#picture-file', { name: 'me.png', mimeType: 'image/png', buffer: Buffer.from('text') });
  await says(settings.locator('#picture-said'), /cannot read that file/);
  await settings.setInputFiles('#picture-file', { name: 'me.png', mimeType: 'image/png', buffer: wide });
  await loaded(settings.locator('#picture-form .ava img'));
  await loaded(page.locator('#messages .ava img'));
  assert.deepEqual(await page.locator('#messages .ava img').evaluate(one => [one.naturalWidth, one.naturalHeight]), [256, 256]);
  await settings.getByRole('button', { name: 'Remove picture' }).click();
  await page.locator('#messages .ava img').waitFor({ state: 'detached' });
  await settings.close();

  await api('POST /api/rooms/faces/messages', { text: 'hi' });
  await api('PUT /api/me/picture', { upload: await uploaded('me.png', drawing(64, 64)) });
  await loaded(page.locator('#messages .ava img'));
  const admin = await new Guest(node).signIn('kari');
  assert.match((await admin.open('/-/admin')).html, /value="remove-picture"/);
  await admin.post({ do: 'remove-picture', login: 'ola' });
  await page.locator('#messages .ava img').waitFor({ state: 'detached' });
  await until('the log has it', async () => /kari removed the picture of ola/.test((await admin.open('/-/admin?show=log')).html));
});

test('files load from another node when the page has lost its own', async () => {
  const page = await enter('moved'), own = node;
  await api('PUT /api/me/picture', { upload: await uploaded('me.png', drawing(64, 64)) });
  const early = await send('moved', { 'early.png': wide, 'early.txt': 'tea', 'early.webm': [video, tall] });
  await loaded(page.getByAltText('early.png'));
  await page.getByAltText('early.png').click();
  await kari.context.clearCookies(); // as if the other nodes had other host names
  const since = Date.now();
  await own.kill();
  [node] = cluster.up;
  await kari.backSince(since);
  await until('the links have a token', async () => /token=/.test(await page.locator('.file').first().getAttribute('href')));
  assert.equal(String((await download(page, page.getByRole('link', { name: 'Download' }))).bytes), String(wide), 'the dialog stays open');
  await page.keyboard.press('Escape');
  await api(`PUT /api/rooms/moved/messages/${early}/reactions/${encodeURIComponent('👍')}`, {});
  await page.locator('.re').waitFor();
  await loaded(page.locator('#messages .ava img'));
  await page.locator('video').evaluate(one => Object.assign(one, { muted: true }).play());
  assert.equal(String((await download(page, page.locator('.files > .file'))).bytes), 'tea');
  await send('moved', { 'late.png': tall });
  await loaded(page.getByAltText('late.png'));
  await page.getByAltText('late.png').click();
  await page.keyboard.press('ArrowLeft');
  assert.equal(await loaded(page.locator('.viewer img')), 800);
  assert.ok(await page.locator('#lt.phx-connected').count());
});
