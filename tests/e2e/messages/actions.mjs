// Actions on messages: toolbar, menu, long press, keys, edits, unsent messages, reactions.
// "row N" names a fault that was found in a team's working day (issue 28).
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { BrowserLink } from '../../lib/browser_link.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { closeThenPress } from '../../lib/dialogs.mjs';
import { Keys } from '../../lib/keyboard.mjs';
import { isRelease, onlyInAll } from '../../lib/scope.mjs';
import { ask, must } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const phone = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
let cluster, browser, node, link, kari, rooms = 0;

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] }), Browser.start()]);
  [node] = cluster.nodes;
  link = await BrowserLink.open(node);
  kari = (await browser.visit(link.url, '/lobby', { name: 'Kari' })).expectsLoss();
}, limit);
after(() => tearDown(browser, cluster), limit);

const line = (tab, number) => tab.page.locator(`#m-${number}`);
const button = (tab, name) => tab.page.getByRole('button', { name, exact: true });
const item = (tab, name) => tab.page.getByRole('menuitem', { name, exact: true });
const newest = async tab => Number((await tab.messages()).at(-1).id.slice(2));
const press = async (tab, ...keys) => { for (const key of keys) await tab.page.keyboard.press(key); };
const reactionPath = (room, number, emoji) => `PUT /api/rooms/${room}/messages/${number}/reactions/${encodeURIComponent(emoji)}`;
const react = (room, number, emoji, sender) => must(node, reactionPath(room, number, emoji), null, { sender });
const disconnect = tab => tab.page.evaluate(() => new Promise(done => { window.liveSocket.disconnect(done); }));
const connect = tab => tab.page.evaluate(() => window.liveSocket.connect());
const hasTexts = (tab, texts) => until(`the page has ${texts}`, async () => {
  assert.deepEqual((await tab.texts()).map(text => text.replace(/ edited$/, '')), texts);
  return await tab.page.locator('[data-expected]').count() === 0;
});

/* Opens a new room with these messages of Maja. */
async function enter(tab, texts = [], base = link.url) {
  const room = `room-${++rooms}`, numbers = [];
  link.latency = 0;
  for (const text of texts) numbers.push((await node.post(room, text, { sender: 'Maja' })).number);
  await tab.open(`${base}/${room}`);
  return { room, numbers };
}

async function openMenu(tab, target) {
  await tab.page.mouse.move(5, 5);
  await target.hover({ position: { x: 10, y: 10 } }); // the toolbar may cover its middle
  await button(tab, 'More actions').click();
}

async function accessible(tab, what) {
  for (const colorScheme of isRelease ? ['dark', 'light'] : ['light']) {
    await tab.page.emulateMedia({ colorScheme });
    await tab.accessible(`${what}, ${colorScheme}`);
  }
}

/* Is the toolbar right above the text of this message? */
const barIsAt = (tab, number) => until(`the toolbar is at ${number}`, async () => {
  const [bar, body] = await Promise.all([tab.page.locator('.actions').boundingBox(), line(tab, number).locator('.body').boundingBox()]);
  const { y } = await tab.page.locator('#log').boundingBox();
  return bar && Math.abs(bar.y - Math.max(body.y - bar.height, y)) < 2;
});

async function walksWithKeys(tab, base) {
  const { room, numbers } = await enter(tab, Array.from({ length: 14 }, (_, i) => `tea ${i}\nhttps://example.org/${i}\nand\nmore`), base);
  await react(room, numbers[13], '🎉', 'Ola');
  await line(tab, numbers[13]).locator('.re').waitFor();
  await tab.box.focus();
  await tab.page.mouse.move(700, 300); // a resting mouse does not take the toolbar
  await press(tab, 'Shift+Tab');
  assert.equal(await tab.hasFocus(`#m-${numbers[13]}`), true);
  assert.equal(await line(tab, numbers[13]).locator('.re').evaluate(one => one.tabIndex), -1);
  await press(tab, 'ArrowRight', 'ArrowRight', 'Enter');
  await line(tab, numbers[13]).locator('.re[aria-pressed=true]', { hasText: '🎉 2' }).waitFor();
  await tab.settled();
  await press(tab, ...Array(11).fill('ArrowUp'));
  await barIsAt(tab, numbers[2]);
  await press(tab, 'Enter', 'Enter');
  await line(tab, numbers[2]).locator('.re', { hasText: '👍 1' }).waitFor();
  await tab.settled();
  await press(tab, 'Tab', ...Array(5).fill('ArrowRight'), 'Enter', 'ArrowUp');
  assert.equal(await item(tab, 'Copy link').evaluate(one => one === document.activeElement), true);
  await press(tab, 'Escape');
  await until('the message has the focus', () => tab.hasFocus(`#m-${numbers[2]}`));
  await tab.page.locator('dialog').waitFor({ state: 'detached' });
  await press(tab, 'Tab', ...Array(5).fill('ArrowRight'), 'Enter');
  await closeThenPress(tab.page, 'Tab');
  assert.equal(await tab.page.locator('.actions :focus').isVisible(), true);
  await press(tab, 'Escape', 'Escape');
  assert.equal(await tab.hasFocus(), true);
}

async function formats(tab) {
  await tab.box.fill('green tea ');
  await press(tab, 'Control+a');
  for (const [key, text] of [['Control+b', '**green tea** '], ['Control+b', 'green tea '], ['Control+i', '_green tea_ '], ['Control+z', 'green tea ']]) {
    await press(tab, key);
    await becomes(() => tab.text, text); // the first key loads a script
  }
  await tab.box.fill('');
  await press(tab, 'Control+Shift+X', 'a', 'Control+Shift+X', ' ', 'Control+Shift+C', 'b');
  assert.equal(await tab.text, '~~a~~ `b`');
  for (const [key, text] of [['Control+b', '**a**\n**b**'], ['Control+Shift+C', '```\na\nb\n```']]) {
    await tab.box.fill('a\nb');
    await press(tab, 'Control+a', key);
    assert.equal(await tab.text, text);
  }
  await tab.box.fill('');
}

test('lifting the finger after a long press does nothing', limit, async () => {
  const tab = await browser.visit(node.url, '/lobby', { name: 'Ola', ...phone });
  const { room, numbers } = await enter(tab, [...Array(12).fill('one\ntwo\nthree'), 'My dog died'], node.url), number = numbers.at(-1);
  await react(room, number, '😢', 'Maja');
  await line(tab, number).locator('.re').waitFor();
  const session = await tab.context.newCDPSession(tab.page), { y } = await line(tab, number).boundingBox();
  const hold = async () => {
    await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: 195, y: y + 20 }] });
    await tab.page.getByText('Copy text').waitFor();
    // Whether lifting clicks depends on the browser's own time for a long press. So always click.
    await tab.page.evaluate(top => addEventListener('pointerup', () => document.elementFromPoint(195, top).click(), { once: true }), y + 20);
    await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
    await tab.drawn();
    assert.equal(await tab.page.locator('dialog[open] blockquote').innerText(), 'Maja: My dog died');
  };
  await hold();
  assert.deepEqual(tab.named('say'), []);
  await accessible(tab, 'the sheet');
  await tab.page.touchscreen.tap(195, 100);
  await tab.page.locator('dialog').waitFor({ state: 'detached' });
  await hold();
  await item(tab, 'Who reacted').tap();
  await tab.page.getByRole('dialog').getByText(/😢\sMaja/).waitFor();
  await tab.context.close();
});

test('Up right after Enter edits the message just sent', limit, async () => {
  await enter(kari);
  await kari.say('before');
  const keys = await Keys.of(kari);
  link.latency = 150;
  await keys.type('just sent\n');
  await press(kari, 'ArrowUp');
  await until('the box has the text', async () => await kari.text === 'just sent');
  await keys.type('!\n'); // before the server has answered
  await hasTexts(kari, ['before', 'just sent!']);
  await keys.type('third\n');
  await press(kari, 'ArrowUp');
  await kari.page.locator('.editing', { hasText: 'third' }).waitFor();
  await keys.type('?\n');
  await hasTexts(kari, ['before', 'just sent!', 'third?']);
  await press(kari, 'ArrowUp');
  await keys.type(' Yes\n'); // before the text has arrived
  await hasTexts(kari, ['before', 'just sent!', 'third? Yes']);
  assert.equal(await kari.text, '');
});

test('the keys lead through the messages, and the toolbar follows', limit, () => walksWithKeys(kari));

test('everybody sees who reacted, with the mouse or the keys', limit, async () => {
  const { room, numbers: [number] } = await enter(kari, ['Tea?']);
  for (const name of ['Per', 'Siri']) { // who are not on this page
    await node.post('elsewhere', 'hello', { sender: name });
    await react(room, number, '👍', name);
  }
  const reaction = line(kari, number).locator('.re'), tip = text => kari.page.locator('.tip', { hasText: text }).waitFor();
  await reaction.filter({ hasText: '2' }).hover();
  await tip(/^(Per and Siri|Siri and Per) reacted with 👍$/);
  assert.equal(await reaction.getAttribute('aria-pressed'), 'false');
  await reaction.click();
  await line(kari, number).locator('.re[aria-pressed=true]').waitFor();
  await kari.settled();
  await kari.page.mouse.move(5, 5);
  await kari.box.focus();
  await press(kari, 'Shift+Tab', 'ArrowRight');
  await tip(/^You, (Per and Siri|Siri and Per) reacted/);
  await press(kari, 'ArrowRight', 'Enter');
  await kari.page.keyboard.type('rocket');
  await kari.page.getByRole('option', { name: ':rocket:' }).waitFor();
  await press(kari, 'Enter');
  await reaction.filter({ hasText: '🚀 1' }).waitFor();
  await kari.settled();
});

describe('an unsent message', () => {
  const unsent = text => kari.page.locator('#outgoing li', { hasText: text });

  test('can be edited or discarded', limit, async () => {
    await enter(kari);
    await disconnect(kari);
    await (await Keys.of(kari)).type('regret\ntpyo\n');
    await unsent('tpyo').getByRole('button', { name: 'Edit' }).waitFor();
    await unsent('regret').getByRole('button', { name: 'Discard' }).click();
    assert.equal(await unsent('tpyo').getByRole('button', { name: 'Edit' }).isVisible(), true, 'the other one keeps its buttons');
    await accessible(kari, 'an unsent message');
    await press(kari, 'Shift+Tab', 'Shift+Tab', 'Enter');
    assert.equal(await kari.text, 'tpyo');
    await kari.box.fill('typo');
    await press(kari, 'Enter', 'ArrowUp', 's', 'Enter');
    await connect(kari);
    await hasTexts(kari, ['typos']);
    assert.deepEqual(kari.named('say').slice(-1).map(frame => [frame[4].text, frame[4].kind]), [['typos', undefined]]);
  });

  test('is edited apart from the draft', limit, async () => {
    await enter(kari);
    await disconnect(kari);
    await (await Keys.of(kari)).type('tea\nmy draft');
    await unsent('tea').getByRole('button', { name: 'Edit' }).click();
    assert.equal(await kari.text, 'tea');
    await press(kari, 's', 'Enter');
    assert.equal(await kari.text, 'my draft');
    await connect(kari);
    await hasTexts(kari, ['teas']);
  });

  test('can be written on a phone for a room that is not open', limit, async () => {
    const tab = await browser.visit(node.url, '/lobby', { name: 'Ola', ...phone });
    await enter(tab.expectsLoss(), ['See #far-room'], node.url);
    await disconnect(tab);
    await tab.page.getByRole('link', { name: '#far-room' }).tap();
    await tab.page.locator('.cover').waitFor();
    // The cover's shadow tree is closed, so the test taps where its box and its button are.
    await tab.page.touchscreen.tap(150, 815);
    await tab.page.keyboard.type('sent later');
    await tab.page.touchscreen.tap(355, 815);
    await tab.page.keyboard.type('a draft');
    await connect(tab);
    await hasTexts(tab, ['sent later']);
    assert.deepEqual([await tab.path(), await tab.text], ['/far-room', 'a draft']);
    await tab.context.close();
  });

  test('is removed if the server had it already', limit, async () => {
    const { room } = await enter(kari);
    link.losesAnswers = true;
    await (await Keys.of(kari)).type('too late\n');
    await until('the node has it', async () => (await node.events()).some(event => event.room === room));
    await unsent('too late').getByRole('button', { name: 'Discard' }).click();
    assert.match(await kari.page.innerText('body > .note'), /may already be on its way/);
    await disconnect(kari);
    link.restore();
    await kari.open(`${link.url}/${room}`);
    await hasTexts(kari, ['This message was removed.']);
  });
});

test('two spellings of an emoji have one counter, and words are refused', limit, async () => {
  const { room, numbers: [number] } = await enter(kari, ['Tea?']);
  await react(room, number, '❤', 'Ola');
  for (const text of ['123', 'привет']) assert.equal((await ask(node, reactionPath(room, number, text), null, { sender: 'Ola' })).value.error, 'invalid_reaction');
  for (const count of [2, 1]) { // the second click takes it back
    await kari.page.mouse.move(5, 5);
    await line(kari, number).hover();
    await button(kari, 'React with ❤️').click();
    await line(kari, number).locator('.re', { hasText: ` ${count}` }).waitFor();
    await kari.settled();
    assert.equal(await line(kari, number).locator('.re').count(), 1);
  }
});

test('a namesake with another surname is not mentioned', limit, async () => {
  const priya = await browser.visit(node.url, '/namesakes', { name: 'Priya Nair' });
  // She has not written, so the node knows her name only once it lists her.
  await priya.page.locator('.people .name', { hasText: 'Priya Nair' }).waitFor({ state: 'attached' });
  await node.post('namesakes', 'hello', { sender: 'Priya Patel' });
  for (const text of ['@Priya Patel: tea?', '@Priya Nair: coffee?']) await node.post('namesakes', text, { sender: 'Maja' });
  const notices = () => priya.received.filter(frame => frame[3] === 'notice').map(frame => frame[4].text);
  await priya.sees('@Priya Nair: coffee?');
  await until('she is notified', () => notices().length);
  assert.deepEqual([notices(), await priya.page.locator('.for-me .mention').allInnerTexts()], [['@Priya Nair: coffee?'], ['@Priya Nair']]);
  await priya.context.close();
});

test('an edit is marked, and an emptied one offers to remove the message', limit, async () => {
  await enter(kari);
  await kari.say('a mistake');
  await openMenu(kari, line(kari, await newest(kari)));
  await accessible(kari, 'the menu');
  await item(kari, 'Edit').click();
  await until('the box has the text', async () => await kari.text === 'a mistake');
  assert.equal(await kari.page.locator('.m.editing').count(), 1);
  await kari.box.fill('');
  await button(kari, 'Save').click();
  await kari.page.getByRole('dialog').getByText('a mistake').waitFor();
  await press(kari, 'Enter'); // Cancel
  await kari.page.locator('dialog').waitFor({ state: 'detached' });
  await press(kari, 'Enter');
  await button(kari, 'Remove').click();
  await hasTexts(kari, ['This message was removed.']);
  assert.deepEqual([await kari.page.locator('#send').innerText(), await kari.page.locator('.editing').count()], ['Send', 0]);
});

test('a mention tints its row, #fff is not a link, and code can be copied without its language', limit, async () => {
  const code = `print(1)\n  #${' tea'.repeat(40)}`;
  const { numbers } = await enter(kari, ['@Kari is #fff right?', '@Ola look', '@all tea', ['```python', code, '```'].join('\n')]);
  assert.deepEqual(await kari.page.locator('.for-me').evaluateAll(all => all.map(one => one.id)), [`m-${numbers[0]}`, `m-${numbers[2]}`]);
  assert.equal(await line(kari, numbers[0]).locator('a').count(), 0);
  await button(kari, 'Copy code').click();
  await accessible(kari, 'mentions and code');
  await kari.box.focus();
  await press(kari, 'Control+v');
  assert.equal(await kari.text, code);
  await kari.box.fill('');
});

test('keys format the text in the box, and can be undone', limit, () => formats(kari));

test('a thread has a box of its own', limit, async () => {
  const { numbers: [number, other] } = await enter(kari, ['Tea?', 'Coffee?']), reply = kari.page.locator('#reply');
  // Her messages stay unsent, but the page can still open threads.
  await kari.page.evaluate(() => {
    const { socket } = window.liveSocket, push = socket.push.bind(socket);
    socket.push = frame => frame.event === 'say' || push(frame);
  });
  const open = async thread => {
    await kari.page.mouse.move(5, 5);
    await line(kari, thread).hover({ position: { x: 10, y: 10 } });
    await button(kari, 'Reply in thread').click();
    await kari.page.locator(`#reply-form[data-thread="${thread}"]`).waitFor();
  };
  await kari.type('for the room');
  await open(number);
  await until('it has the focus', () => kari.hasFocus('#reply'));
  await kari.page.locator('[name=in_room]').check();
  await reply.focus();
  await (await Keys.of(kari)).type('yes\na draft');
  await openMenu(kari, kari.page.locator(`#t-${number}`));
  await item(kari, 'Pin').click();
  assert.deepEqual(await kari.page.locator('#reply-outgoing .body').allTextContents(), ['yes']);
  await kari.page.locator(`#t-${number} .pinned.expected`).waitFor();
  const stored = await kari.page.evaluate(() => Object.keys(localStorage).filter(key => key.includes(' message ')).sort().map(key => JSON.parse(localStorage[key])));
  assert.deepEqual(stored.map(({ kind, text, thread, in_room: inRoom }) => [kind, text, thread, inRoom]),
    [[undefined, 'yes', number, true], ['message_pinned', 'yes', undefined, undefined]]);
  await openMenu(kari, kari.page.locator(`#t-${number}`));
  await item(kari, 'Quote').click();
  assert.match(await kari.page.locator('#reply-answering').innerText(), /Replying to Maja: Tea\?/);
  const patches = kari.named('live_patch').length;
  await press(kari, 'Escape');
  assert.deepEqual([await kari.page.locator('#reply-answering').textContent(), kari.named('live_patch').length], ['', patches]);
  await press(kari, 'Escape');
  await kari.page.locator('#panel').waitFor({ state: 'detached' });
  await open(other);
  assert.deepEqual([await reply.inputValue(), await kari.page.locator('.unsent').count()], ['', 0]);
  await open(number);
  assert.deepEqual([await reply.inputValue(), await kari.text], ['a draft', 'for the room']);
  await kari.page.evaluate(() => localStorage.clear());
});

test('firefox: the keys that lead through the messages, and those that format', { ...limit, ...onlyInAll }, async () => {
  const firefox = await Browser.start({ kind: 'firefox' });
  try {
    const tab = await firefox.visit(node.url, '/lobby', { name: 'Ola Firefox' });
    await walksWithKeys(tab, node.url);
    await formats(tab);
  } finally {
    await firefox.stop();
  }
});
