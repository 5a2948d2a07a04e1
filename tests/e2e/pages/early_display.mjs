// What a page shows while the server's answer is held back, and when it forgets its copies.
// LIVETEA_PICTURES names a folder for screenshots.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { hold, inSight, prepare, release } from '../../lib/held_frames.mjs';
import { Guest, addPerson, enable, must, operate } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const desk = { viewport: { width: 1440, height: 900 } }, phone = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true };
let cluster, node, browser;

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] }), Browser.start({ kind: 'chromium' })]);
  [node] = cluster.nodes;
  for (let i = 0; i < 120; i += 20) await Promise.all(Array.from({ length: 20 }, (_, k) => node.post('long', `message ${i + k}`, { sender: `Maja ${k % 3}` })));
  for (const room of ['lobby', 'tea']) await node.post(room, `first in ${room}`);
}, limit);

after(() => tearDown(browser, cluster), limit);

async function visit(path, options, cookie) {
  const tab = await browser.tab({ ...options, isPatient: true });
  await prepare(tab);
  if (cookie) await tab.context.addCookies([...cookie.matchAll(/([^=; ]+)=([^;]+)/g)].map(([, name, value]) => ({ name, value, url: node.url })));
  await tab.open(node.url + path);
  if (!cookie) await tab.giveName('Kari');
  await until('the topic "say" is joined', () => tab.named('look').length > 0);
  return tab;
}

const patch = (tab, path) => tab.page.evaluate(to => window.liveSocket.js().patch(to), path);
const click = (tab, path) => tab.page.locator(`a[href="${path}"]:visible`).first().click();
const isIn = (tab, path) => until(`the page shows ${path}`, () => tab.page.evaluate(wanted =>
  (document.querySelector('#log')?.dataset.room ?? '/') === wanted && !window.liveSocket.hasPendingLink() && !document.querySelector('.cover'), path));

async function go(tab, ...paths) {
  for (const path of paths) {
    await patch(tab, path);
    await isIn(tab, path);
  }
}

/* Begins to open a room. Resolves to what is in sight while nothing arrives. */
async function peek(tab, path) {
  await hold(tab);
  await patch(tab, path);
  return inSight(tab);
}

/* The page's frames with this text never reach the server. */
const dropRequests = (tab, text) => tab.page.evaluate(dropped => {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) { if (!data.includes(dropped)) send.call(this, data); };
}, text);

async function pictures(tab, name) {
  for (const colorScheme of process.env.LIVETEA_PICTURES ? ['dark', 'light'] : []) {
    await tab.page.emulateMedia({ colorScheme });
    await tab.page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/${name}-${colorScheme}.png` });
  }
}

/* Checks that the copy is in sight, and that the answer changes nothing. */
async function assertNoJump(tab, path, name) {
  const copy = await until('the copy is in sight', async () => (await inSight(tab)).isCopy && inSight(tab));
  assert.ok(copy.lines.length > 0);
  await pictures(tab, `${name}-copy`);
  await release(tab);
  await isIn(tab, path);
  await pictures(tab, `${name}-room`);
  assert.deepEqual(await inSight(tab), { ...copy, isCopy: false });
}

const textsIn = async room => (await must(node, `GET /api/rooms/${room}/messages`)).messages.map(({ text }) => text);
const forgotten = frames => frames.filter(frame => frame[3] === 'forget').map(frame => frame[4].id);

async function keep({ socket, page }) {
  if (!socket.sayRef) await socket.ask(socket.sayRef = socket.nextRef(), socket.sayRef, 'say', 'phx_join', { session: page.session });
  return (await socket.ask(socket.sayRef, socket.nextRef(), 'say', 'keep', {}))[4].response;
}

describe('an open cluster', () => {
  let tab;
  before(async () => {
    tab = await visit('/long', desk);
    await tab.page.locator('.side a[href="/tea"]').waitFor();
  }, limit);

  test('a room that was open appears before the answer, by a click, Ctrl+K and keys', limit, async () => {
    assert.equal((await peek(tab, '/tea')).isCopy, false);
    await release(tab);
    await isIn(tab, '/tea');
    await hold(tab);
    await click(tab, '/long');
    assert.equal(await tab.page.locator('#log').count(), 1);
    await assertNoJump(tab, '/long', 'desk');

    await hold(tab);
    await tab.page.keyboard.press('Control+k');
    await tab.page.keyboard.type('te');
    assert.equal(await tab.page.getByRole('option', { selected: true }).innerText(), 'tea');
    await tab.page.keyboard.press('Enter');
    await assertNoJump(tab, '/tea', 'finder');

    await hold(tab);
    await tab.page.keyboard.press('Alt+ArrowUp');
    await assertNoJump(tab, '/long', 'keys');
    assert.doesNotMatch(await tab.page.evaluate(() => JSON.stringify([localStorage, sessionStorage, history.state])), /message \d|first in/);
  });

  test('older messages are requested at the first step up, and Back shows that place', limit, async () => {
    assert.equal(tab.events('older').length, 0);
    await tab.page.locator('#log').evaluate(log => log.scrollBy({ top: -20 }));
    await until('older messages are there', async () => (await tab.messages()).length >= 100);
    await hold(tab);
    await tab.page.locator('#log').evaluate(log => log.querySelector('#messages > :nth-last-child(80)').scrollIntoView());
    await tab.drawn();
    await release(tab);
    const { lines } = await inSight(tab);
    await go(tab, '/tea');
    await hold(tab);
    await tab.page.evaluate(() => history.back());
    await until('the copy is in sight', async () => (await inSight(tab)).isCopy);
    assert.deepEqual((await inSight(tab)).lines, lines);
    await assertNoJump(tab, '/long', 'back');
  });

  test('what is typed on a copy goes to its room, also if that never opens', limit, async () => {
    await go(tab, '/tea', '/lobby');
    await hold(tab);
    await tab.page.evaluate(() => history.back());
    await until('the copy is in sight', async () => (await inSight(tab)).isCopy);
    await tab.page.mouse.click(800, 850);
    await tab.page.keyboard.type('after Back\nand');
    // Safari reports the Enter of an input method like this.
    await tab.page.dispatchEvent('textarea:focus', 'keydown', { key: 'Enter', keyCode: 229 });
    assert.equal((await inSight(tab)).typed, 'and');
    await release(tab);
    await tab.sees('after Back');

    await go(tab, '/lobby');
    await peek(tab, '/tea');
    await tab.page.keyboard.type(' in passing\na draft');
    await click(tab, '/lobby');
    await release(tab);
    await isIn(tab, '/lobby');
    assert.equal(await tab.text, '');
    await go(tab, '/tea');
    await tab.sees('and in passing');
    assert.equal(await tab.text, 'a draft');
    assert.deepEqual(await textsIn('lobby'), ['first in lobby']);
  });

  test('without a copy too, keys and files go to the room that was asked for', limit, async () => {
    await go(tab, '/left');
    await peek(tab, '/passed');
    await tab.page.keyboard.type('for passed\n');
    await patch(tab, '/reached');
    await tab.page.keyboard.insertText('pasted\nlines');
    await tab.page.keyboard.press('Shift+Enter');
    await tab.page.evaluate(() => {
      const clipboardData = new DataTransfer();
      clipboardData.items.add(new File(['tea'], 'notes.txt'));
      document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await release(tab);
    await isIn(tab, '/reached');
    assert.equal(await tab.text, 'pasted\nlines\n');
    await tab.page.locator('#chosen').getByText('notes.txt').waitFor();
    await until('the message is in its room', async () => (await textsIn('passed')).join() === 'for passed');

    await tab.backSince(await tab.cut()); // which drops the copy of /left
    await hold(tab);
    await tab.page.evaluate(() => history.back());
    await until('the page is leaving', () => tab.page.evaluate(() => window.liveSocket.hasPendingLink()));
    await tab.page.keyboard.type('after Back\n');
    await release(tab);
    await until('the message is in its room', async () => (await textsIn('left')).join() === 'after Back');
    assert.deepEqual(await textsIn('reached'), []);
  });

  test('a change of rooms goes on after a lost connection, without a page load', limit, async () => {
    const { timeOrigin } = await tab.page.evaluate(() => performance.toJSON());
    await tab.page.evaluate(() => { window.liveSocket.socket.conn.send = () => {}; });
    await patch(tab, '/resumed');
    await tab.page.keyboard.type('before ');
    await tab.cut();
    await tab.page.keyboard.type('and after\n');
    await isIn(tab, '/resumed');
    await tab.sees('before and after');
    assert.deepEqual(await tab.page.evaluate(() => [performance.timeOrigin, location.pathname]), [timeOrigin, '/resumed']);
  });

  test('search results follow the typing, which goes on while they load', limit, async () => {
    await go(tab, '/tea');
    await patch(tab, '/-/search');
    await until('the field has the focus', () => tab.hasFocus('#q'));
    await hold(tab);
    await tab.page.keyboard.type('first ');
    await until('a search runs', () => tab.page.evaluate(() => window.liveSocket.hasPendingLink()));
    await tab.page.keyboard.type('in lobb');
    await release(tab);
    await until('the results are those of all words', async () => tab.page.url().endsWith('q=first+in+lobb'));
    const found = await tab.page.locator('#found').innerText();
    assert.deepEqual([/first in lobby/.test(found), /first in tea/.test(found), await tab.page.inputValue('#q')], [true, false, 'first in lobb']);
    await tab.page.evaluate(() => history.go(-2));
    await isIn(tab, '/tea');
  });

  test('a removal takes a copy away, also while it is in sight', limit, async () => {
    await go(tab, '/tea');
    const { number } = await node.post('tea', 'a password');
    await tab.sees('a password');
    await go(tab, '/lobby');
    await hold(tab, ['lv:lt']);
    await patch(tab, '/tea');
    assert.match((await inSight(tab)).lines.at(-1), /a password/);
    assert.equal((await cluster.cli(['remove', 'tea', String(number)])).code, 0);
    await until('the cover is empty', () => tab.page.evaluate(() => window.held.root.textContent === 'tea'));
    await release(tab);
    await isIn(tab, '/tea');
  });

  test('a new connection takes all copies away', limit, async () => {
    await go(tab, '/lobby', '/tea');
    await tab.backSince(await tab.cut());
    assert.equal((await peek(tab, '/lobby')).isCopy, false);
    await tab.context.close();
  });

  test('a room is not kept while it may show what was removed during a lost connection', limit, async () => {
    const reader = await visit('/long', desk);
    await reader.page.locator('#log').evaluate(log => log.scrollBy({ top: -20 }));
    await until('older messages are there', async () => (await reader.messages()).length >= 100);
    await reader.page.locator('#log').evaluate(log => log.querySelector('#messages > :nth-last-child(80)').scrollIntoView());
    await reader.drawn();
    await dropRequests(reader, '"newer"'); // by which the page checks its older lines
    await reader.backSince(await reader.cut());
    await until('the topic "say" is joined again', () => reader.page.evaluate(() => window.liveSocket.socket.channels.find(one => one.topic === 'say').isJoined()));
    await go(reader, '/tea');
    assert.equal((await peek(reader, '/long')).isCopy, false);
    await reader.context.close();
  });

  test('a phone shows a copy from its list of rooms', limit, async () => {
    const small = await visit('/long', phone);
    await click(small, '/');
    await isIn(small, '/');
    await hold(small);
    await click(small, '/long');
    await assertNoJump(small, '/long', 'phone');
    await small.context.close();
  });

  test('a page keeps eight rooms, and only open ones', limit, async () => {
    const view = await new Guest(node).view('/');
    assert.deepEqual(await keep(view), {});
    for (const [i, room] of [...'abcdefghbi'].entries()) {
      await view.patch(`/${room}`);
      assert.deepEqual(await keep(view), { id: i + 1 });
    }
    assert.deepEqual(forgotten(view.socket.frames), [2, 1]);
    await view.close();
  });
});

describe('with accounts', () => {
  const rooms = {};
  let ola, tab;
  const write = async (room, text) => (await must(node, `POST /api/rooms/${room}/messages`, ola, { text })).number;

  before(async () => {
    await enable(cluster);
    [ola] = await Promise.all([addPerson(cluster, 'ola', { role: 'admin' }), addPerson(cluster, 'kari')]);
    for (const name of ['edited', 'purged', 'left', 'deleted', 'calm', 'open']) {
      const { room } = await must(node, 'POST /api/rooms', ola, { name, private: true, members: ['kari'] });
      rooms[name] = { room, path: `/${room}`, number: await write(room, `secret of ${name}`) };
    }
    tab = await visit('/lobby', desk, (await new Guest(node).signIn('kari')).cookie);
  }, limit);

  test('an edit, a removal, lost access and a deleted room each take one copy away', limit, async () => {
    const { edited, purged, left, deleted, calm, open } = rooms;
    await go(tab, ...Object.values(rooms).map(({ path }) => path));
    assert.deepEqual(forgotten(tab.received), []);
    await write(calm.room, 'news');
    await must(node, `PATCH /api/rooms/${edited.room}/messages/${edited.number}`, ola, { text: 'nothing' });
    await must(node, `DELETE /api/rooms/${purged.room}/messages/${purged.number}`, ola);
    await must(node, `DELETE /api/rooms/${left.room}/members/kari`, ola);
    await must(node, `POST /api/rooms/${deleted.room}/delete`, ola, { confirm: true });
    await until('four copies are forgotten', () => forgotten(tab.received).length === 4);
    // The requests stay in the page, because the server would send it away from two of the rooms.
    await dropRequests(tab, '"live_patch"');
    for (const { path } of [edited, purged, left, deleted]) assert.equal((await peek(tab, path)).isCopy, false, path);
    assert.match((await peek(tab, calm.path)).lines.join(), /secret of calm/);
    assert.equal(await tab.path(), open.path);
  });

  test('the end of the session takes all copies away', limit, async () => {
    assert.equal((await peek(tab, rooms.calm.path)).isCopy, true);
    await operate(cluster, 'POST /api/accounts/kari/deactivate', {});
    await until('the copy is gone', () => tab.page.evaluate(() => !window.held.root?.querySelector('#log')));
    await tab.context.close();
  });

  test('an erased account takes the copies of all rooms away', limit, async () => {
    const view = await (await new Guest(node).signIn('ola')).view('/tea');
    await keep(view);
    await operate(cluster, 'DELETE /api/accounts/kari');
    await until('the copy is forgotten', () => forgotten(view.socket.frames).length === 1);
    await view.close();
  });
});
