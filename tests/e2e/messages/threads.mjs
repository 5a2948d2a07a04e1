// Threads and pins in the browser. threads_api.mjs tests them for programs.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { isAll } from '../../lib/scope.mjs';
import { addPerson, Guest, must, operate, password, startTeam } from '../../lib/team.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const phone = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true };
let browser;

before(async () => { browser = await Browser.start({ reusesTabs: true }); }, limit);
after(() => browser?.stop(), limit);

const beside = tab => tab.page.evaluate('[...document.querySelectorAll("#replies > li")].map(livetea.Lines.text)');
const inRoom = tab => tab.page.evaluate('[...document.querySelectorAll("#messages > li")].map(livetea.Lines.text)');
const patch = (tab, path) => tab.page.evaluate(to => window.liveSocket.js().patch(to), path);
const badge = (tab, link) => tab.page.locator(`.side ${link} .badge`).evaluate(element =>
  (getComputedStyle(element).display === 'none' ? 0 : Number(getComputedStyle(element, '::before').content.replace(/\D/g, ''))));
const isMarkedNew = (tab, number) => tab.page.locator(`#m-${number} .thread b`).evaluate(link => getComputedStyle(link, '::after').display !== 'none');
const isInSight = (tab, selector) => tab.page.locator(selector).evaluate(line => {
  const { left, top, height } = line.getBoundingClientRect();
  return line.contains(document.elementFromPoint(left + 30, top + height / 2));
});
const setFocus = (tab, hasFocus) => tab.page.evaluate(has => {
  document.hasFocus = () => has;
  dispatchEvent(new Event(has ? 'focus' : 'blur'));
}, hasFocus);

async function act(tab, line, name, item) {
  await tab.page.mouse.move(0, 0);
  await tab.page.locator(line).hover({ position: { x: 20, y: 12 } });
  await tab.page.getByRole('toolbar').getByRole('button', { name }).click();
  if (item) await tab.page.getByRole('menuitem', { name: item, exact: true }).click();
}

/* Calls `post` 20 at a time. Resolves to the numbers in order. */
async function many(count, post) {
  const numbers = [];
  while (numbers.length < count) {
    const some = Array.from({ length: Math.min(20, count - numbers.length) }, (_, i) => post(numbers.length + i));
    numbers.push(...await Promise.all(some));
  }
  return numbers.sort((a, b) => a - b);
}

describe('in an open cluster', () => {
  let cluster, one, two, three;
  const post = async (room, text, more = {}) => (await must(one, `POST /api/rooms/${room}/messages`, null, { sender: 'Maja', text, ...more })).number;

  before(async () => {
    cluster = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0'] });
    [one, two, three] = cluster.nodes;
    const first = await post('lobby', 'hello');
    await until('the cluster has threads', () => post('lobby', 'a reply', { thread: first }));
  }, limit);
  after(() => cluster?.down(), limit);

  for (const kind of isAll ? ['chromium', 'firefox'] : ['chromium']) {
    test(`${kind}: a message starts a thread, and the room shows only who replied`, limit, async () => {
      const own = kind === 'firefox' ? await Browser.start({ kind }) : browser, room = `plan-${kind}`;
      const first = await post(room, 'Lunch?');
      const ola = await browser.visit(two.url, `/${room}`, { name: 'Ola' }), kari = await own.visit(one.url, `/${room}`, { name: 'Kari' });
      try {
        await kari.mark();
        await kari.type('a draft');
        await act(kari, `#m-${first}`, 'Reply in thread');
        await kari.page.keyboard.type('Yes, at noon\n'); // before the thread is there
        await becomes(() => beside(kari), ['Lunch?', 'Yes, at noon']);
        assert.equal(await kari.path(), `/${room}/thread/${first}`);
        await becomes(() => ola.page.locator(`#m-${first} .thread > :not(.ava)`).allInnerTexts(), ['1 reply', 'Kari']);
        await kari.page.getByLabel('Also send to the room').check();
        await kari.page.locator('#reply').click();
        await kari.page.keyboard.type('Everybody is welcome\n');
        await becomes(() => inRoom(ola), ['Lunch?', 'Everybody is welcome']);
        await ola.page.getByRole('link', { name: 'Replied in a thread' }).click();
        await becomes(() => beside(ola), ['Lunch?', 'Yes, at noon', 'Everybody is welcome']);
        await kari.page.keyboard.press('Escape');
        await kari.page.locator('#panel').waitFor({ state: 'detached' });
        await until('the room has the focus', () => kari.hasFocus());
        assert.equal(await kari.text, 'a draft');
        await kari.assertSamePage();
      } finally {
        for (const tab of [ola, kari]) await tab.close();
        if (own !== browser) await own.stop();
      }
    });
  }

  test('edits, reactions and removals reach the thread, also if its first message is old', limit, async () => {
    const first = await post('old', 'Long ago');
    await many(210, i => post('old', `message ${i}`));
    const kari = await browser.visit(one.url, `/old/thread/${first}`, { name: 'Kari' }), ola = await browser.visit(two.url, `/old/${first}`);
    await kari.page.locator('#reply').pressSequentially('one\ntwo\n');
    await becomes(() => ola.page.locator(`#m-${first} .thread b`).innerText(), '2 replies');
    await ola.page.locator(`#m-${first} .thread`).click();
    await kari.page.keyboard.press('ArrowUp');
    await becomes(() => kari.page.locator('#reply').inputValue(), 'two');
    await kari.page.keyboard.type('!\n');
    await becomes(() => beside(ola), ['Long ago', 'one', 'two!']);
    await act(kari, '#replies > li:nth-child(2)', 'React with 👍');
    await ola.page.locator('#replies .re').waitFor();
    await act(kari, '#replies > li:nth-child(2)', 'More actions', 'Remove');
    await kari.page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await becomes(() => beside(ola), ['Long ago', 'two!']);
    await becomes(() => ola.page.locator(`#m-${first} .thread b`).innerText(), '1 reply');
    assert.equal(await isInSight(ola, `#m-${first}`), true, 'the room has kept its place');
    for (const tab of [ola, kari]) await tab.close();
  });

  test('a long thread hides neither the room nor its own replies', limit, async () => {
    const earlier = await many(60, i => post('long', `message ${i}`)), first = earlier.at(-1);
    const replies = await many(260, i => post('long', `reply ${i}`, { thread: first }));
    const tab = await browser.visit(two.url, '/long', { name: 'Kari' });
    await becomes(() => tab.page.locator(`#m-${first} .thread b`).innerText(), '260 replies');
    await until('the room is loaded to its start', async () => {
      await tab.page.locator('#log').evaluate(log => log.scrollBy({ top: -2000 }));
      return (await tab.messages()).length === 60;
    });
    assert.deepEqual((await tab.messages()).map(({ id }) => id), earlier.map(number => `m-${number}`));
    await tab.open(`${two.url}/long/${replies[100]}`); // as from a search or a notification
    await until('that reply is in sight', () => isInSight(tab, `#t-${replies[100]}`));
    const seen = new Set(), note = async () => { for (const text of await beside(tab)) seen.add(text); };
    for (const link = tab.page.getByRole('link', { name: 'Show earlier replies' }); await link.count();) {
      const [top] = await beside(tab);
      await link.click();
      await until('earlier replies are shown', async () => (await beside(tab))[0] !== top);
    }
    await until('scrolling has led through all replies', async () => {
      await note();
      await tab.page.locator('#panel-log').evaluate(log => log.scrollBy({ top: 2000 }));
      return seen.size === 261;
    });
    await tab.page.locator('#reply').pressSequentially('the last word\n');
    await becomes(() => tab.path(), `/long/thread/${first}`);
    assert.match((await new Guest(two).open('/long')).html, /Earlier messages/);
    await tab.close();
  });

  test('a reply has the width of its box, which hides no message when it grows', limit, async () => {
    const first = await post('narrow', 'a question');
    const replies = await many(40, i => post('narrow', `reply ${i}`, { thread: first }));
    const tab = await browser.visit(two.url, `/narrow/thread/${first}`, { name: 'Kari' });
    const newest = `#t-${replies.at(-1)}`;
    await until('the newest reply is in sight', () => isInSight(tab, newest));
    await tab.page.locator('#reply').fill('A reply of several lines. '.repeat(10));
    const share = await tab.page.locator('#reply').evaluate(area => area.offsetWidth / area.closest('.box').offsetWidth);
    assert.ok(share > 0.9, `the text has ${share} of the width`);
    await until('it is still in sight', () => isInSight(tab, newest));
    await tab.close();
  });

  test('a room is read although only replies are among its newest messages', limit, async () => {
    await post('buried', 'read');
    const tab = await browser.visit(one.url, '/buried', { name: 'Kari' });
    await patch(tab, '/lobby');
    const first = await post('buried', 'unread');
    await many(210, i => post('buried', `reply ${i}`, { thread: first }));
    await becomes(() => tab.title, '(1) #lobby - Live Tea');
    await tab.open(`${two.url}/buried`);
    await until('the page has reported it', () => tab.named('look').some(frame => frame[4].number === first));
    await patch(tab, '/lobby');
    await becomes(() => tab.title, '#lobby - Live Tea');
    await tab.close();
  });

  test('smileys stay, and typing goes on after a tick and after a removal', limit, async () => {
    const ola = await browser.visit(one.url, '/typing', { name: 'Ola' });
    for (const text of ['secret', 'Question']) await ola.say(text);
    const [secret, question] = (await ola.messages()).map(({ id }) => Number(id.slice(2)));
    const first = await post('typing', 'About that', { reply_to: secret });
    const kari = await browser.visit(two.url, '/typing', { name: 'Kari' });
    const remove = async number => {
      await act(ola, `#m-${number}`, 'More actions', 'Remove');
      await ola.page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
      for (const { page } of [ola, kari]) await page.locator(`#m-${number} .gone`).waitFor();
    };
    await patch(kari, `/typing/thread/${question}`);
    await kari.page.locator('#reply').pressSequentially('half a ');
    await remove(question);
    await kari.page.keyboard.type('reply\n');
    await kari.page.locator('#reply-outgoing', { hasText: /half a reply.*was removed/ }).waitFor();
    await patch(kari, `/typing/thread/${first}`);
    await kari.page.locator(`#t-${first}`).waitFor();
    await kari.page.getByLabel('Also send to the room').check();
    await kari.page.keyboard.type('nice :-D\n');
    await becomes(async () => (await inRoom(ola)).at(-1), 'nice :-D');
    await many(210, i => post('typing', `reply ${i}`, { thread: secret }));
    await remove(secret);
    await ola.say('one more diff');
    await kari.sees('one more diff');
    assert.doesNotMatch(await kari.page.locator('#panel').innerText(), /secret/);
    for (const tab of [ola, kari]) await tab.close();
  });

  test('on a phone the thread covers the room, and Back returns to the same place', limit, async () => {
    const numbers = await many(40, i => post('phone', `message ${i}`)), first = numbers[10];
    await post('phone', 'a reply', { thread: first });
    const tab = await browser.visit(one.url, '/phone', { name: 'Kari', ...phone }), line = tab.page.locator(`#m-${first}`);
    await line.evaluate(element => element.scrollIntoView({ block: 'center' }));
    const { y } = await line.boundingBox();
    await line.locator('.thread').tap();
    await becomes(async () => (await tab.page.locator('#panel').boundingBox()).width, 390);
    await tab.accessible();
    await tab.page.goBack();
    await tab.page.locator('#panel').waitFor({ state: 'detached' });
    await becomes(async () => (await line.boundingBox())?.y, y);
    await tab.close();
  });

  test('without JavaScript, people read a thread and reply', limit, async () => {
    const first = await post('plain', 'Who is there?');
    await post('plain', 'Not me', { thread: first });
    const named = await browser.visit(one.url, '/plain', { name: 'Kari' });
    const { page, context } = await browser.tab({ javaScriptEnabled: false, storageState: await named.context.storageState() });
    await page.goto(`${one.url}/plain`);
    await page.getByRole('link', { name: '1 reply' }).click();
    await page.fill('#reply', '<b>I am</b>');
    await page.locator('#reply-form').getByRole('button', { name: 'Send' }).click();
    await page.locator('#replies').getByText('<b>I am</b>').waitFor();
    assert.equal(await page.locator('#messages > li').count(), 1);
    await page.goto(`${one.url}/lobby/thread/${first}`);
    await page.getByText('There is no such thread in this room.').waitFor();
    for (const each of [context, named]) await each.close();
  });

  test('pins are listed from the head, for everybody, until their message is removed', limit, async () => {
    const kari = await browser.visit(one.url, '/rules', { name: 'Kari' }), ola = await browser.visit(two.url, '/rules', { name: 'Ola' });
    for (const text of ['Be kind', 'Rinse the pot']) await kari.say(text);
    await ola.page.getByRole('link', { name: 'pinned messages' }).click();
    await ola.page.getByText('Nothing is pinned yet').waitFor();
    for (const place of [1, 2]) await act(kari, `#messages > li:nth-child(${place})`, 'More actions', 'Pin');
    await becomes(() => beside(ola), ['Rinse the pot', 'Be kind']);
    await becomes(() => kari.page.locator('.head .pins').textContent(), 'Pinned messages 2');
    await ola.open(`${two.url}/rules/pins`);
    await becomes(() => beside(ola), ['Rinse the pot', 'Be kind']);
    await ola.accessible();
    await ola.page.locator('#panel-log').focus();
    for (const key of ['ArrowDown', 'Enter']) await ola.page.keyboard.press(key);
    await ola.page.getByRole('button', { name: 'More actions' }).press('Enter');
    await ola.page.getByRole('menuitem', { name: 'Unpin' }).press('Enter');
    await becomes(() => kari.page.locator('#messages .pinned').count(), 1);
    await act(kari, '#messages > li:first-child', 'More actions', 'Remove');
    await kari.page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await ola.page.getByText('Nothing is pinned yet').waitFor();
    for (const tab of [ola, kari]) await tab.close();
  });

  test('an open thread and its draft survive the death of their node', limit, async () => {
    const first = await post('storm', 'Still there?');
    const tab = (await browser.visit(three.url, '/storm', { name: 'Kari' })).expectsLoss();
    await patch(tab, `/storm/thread/${first}`);
    await tab.page.locator('#reply').pressSequentially('half a ');
    await three.kill();
    await tab.page.keyboard.type('thought\n');
    await post('storm', 'from elsewhere', { thread: first });
    await becomes(async () => (await beside(tab)).sort(), ['Still there?', 'from elsewhere', 'half a thought']);
    assert.deepEqual(await inRoom(tab), ['Still there?']);
    await tab.close();
  });
});

describe('with accounts', () => {
  let cluster, node, kari;
  const tokens = {};
  const post = async (who, room, text, more = {}) => (await must(node, `POST /api/rooms/${room}/messages`, tokens[who], { text, ...more })).number;

  before(async () => {
    cluster = await startTeam();
    [node] = cluster.nodes;
    for (const login of ['kari', 'ola', 'maja']) tokens[login] = await addPerson(cluster, login);
    for (const name of ['ops', 'other']) await must(node, 'POST /api/rooms', tokens.kari, { name });
    kari = (await browser.tab()).expectsLoss();
    await kari.page.goto(`${node.url}/-/sign-in`);
    await kari.page.fill('[name=login]', 'kari');
    await kari.page.fill('[name=password]', password);
    await kari.page.keyboard.press('Enter');
    await kari.connected();
  }, limit);
  after(async () => {
    await kari?.close();
    await cluster?.down();
  }, limit);

  test('"Mark unread" at a reply holds until its thread is opened again', limit, async () => {
    const thread = await post('ola', 'other', 'Lunch?'), replies = [];
    for (const text of ['Soup', 'Salad']) replies.push(await post('maja', 'other', text, { thread }));
    await kari.open(`${node.url}/other/thread/${thread}`);
    await act(kari, `#t-${replies[0]}`, 'More actions', 'Mark unread');
    await becomes(() => badge(kari, '.to-threads'), 2);
    await post('maja', 'other', 'Pie', { thread });
    await becomes(() => beside(kari), ['Lunch?', 'Soup', 'Salad', 'Pie']);
    await patch(kari, '/other');
    await kari.page.locator('#panel').waitFor({ state: 'detached' });
    await becomes(() => badge(kari, '.to-threads'), 3);
    await patch(kari, `/other/thread/${thread}`);
    await becomes(() => badge(kari, '.to-threads'), 0);
    await must(node, `PUT /api/rooms/other/threads/${thread}/following`, tokens.kari, { following: false });
    kari.received.length = 0;
  });

  test('those who took part are told, and only the thread in sight reads its replies', limit, async () => {
    const hers = await post('kari', 'ops', 'Deploy today?'), theirs = await post('ola', 'ops', 'Who has the key?');
    await kari.open(`${node.url}/ops`);
    await patch(kari, '/other');
    await post('maja', 'ops', 'I have, @all', { thread: theirs });
    const reply = await post('ola', 'ops', 'Yes', { thread: hers });
    await becomes(() => badge(kari, '.to-threads'), 1);
    assert.deepEqual(kari.received.filter(frame => frame[3] === 'notice').map(frame => frame[4].number), [reply]);
    // The room is not unread.
    await becomes(() => kari.title, '(1) 1 for you · #other - Live Tea');
    await node.stop();
    await node.start();
    await cluster.ready();
    await kari.open(`${node.url}/ops`);
    await until('her thread is marked', () => isMarkedNew(kari, hers));
    assert.equal(await isMarkedNew(kari, theirs), false);
    await kari.page.locator('.side .to-threads').click();
    await kari.page.getByRole('link', { name: /1 new.*Deploy today.*Yes/ }).waitFor();
    await kari.accessible();
    await kari.page.locator('.results a').click();
    await becomes(() => badge(kari, '.to-threads'), 0);
    await kari.accessible();
    await setFocus(kari, false);
    await post('ola', 'ops', 'At three', { thread: hers });
    await becomes(() => badge(kari, '.to-threads'), 1);
    await setFocus(kari, true);
    await becomes(() => badge(kari, '.to-threads'), 0);
  });

  test('a thread opens at its first unread reply, and stays under its reader', limit, async () => {
    const first = await post('kari', 'ops', 'Any ideas?');
    await kari.open(`${node.url}/other`);
    const replies = await many(70, i => post('ola', 'ops', `idea ${i}`, { thread: first }));
    await becomes(() => badge(kari, '.to-threads'), 70);
    await kari.page.keyboard.press('Control+k');
    await kari.page.keyboard.type('threads\n');
    await kari.page.getByRole('link', { name: /70 new/ }).click();
    await until('the first one is in sight', () => isInSight(kari, `#t-${replies[0]}`));
    await until('some are read', async () => await badge(kari, '.to-threads') < 70);
    const unread = await badge(kari, '.to-threads');
    await many(12, i => post('ola', 'ops', `more ${i}`, { thread: first }));
    await becomes(() => badge(kari, '.to-threads'), unread + 12);
    assert.ok(unread > 30 && await isInSight(kari, `#t-${replies[0]}`));
    const top = () => kari.page.locator('#panel-log').evaluate(log => log.scrollTop);
    await kari.page.locator('#panel-log').evaluate(log => log.scrollTo({ top: 77 }));
    await kari.page.locator('.side a[href="/other"]').click();
    await kari.page.locator('#panel').waitFor({ state: 'detached' });
    await kari.page.goBack();
    await becomes(top, 77);
    await kari.page.locator('#reply').pressSequentially('Thanks\n');
    await until('the end is in sight', async () =>
      kari.events('thread_seen').some(frame => frame[4].value.number > replies.at(-1)));
    await patch(kari, '/-/threads');
    await kari.page.getByRole('link', { name: /\d\d new/ }).waitFor(); // writing has skipped them
    await kari.page.getByRole('button', { name: 'Mark all as read' }).click();
    await becomes(() => badge(kari, '.to-threads'), 0);
  });

  test('an answer stays in sight, although earlier replies are unread', limit, async () => {
    const first = await post('kari', 'ops', 'Any more ideas?');
    await kari.open(`${node.url}/other`);
    const long = `idea${'\nmore'.repeat(9)}`;
    const replies = await many(9, () => post('ola', 'ops', long, { thread: first }));
    await becomes(() => badge(kari, '.to-threads'), 9);
    await patch(kari, `/ops/thread/${replies.at(-1)}`);
    await until('the last one is in sight', () => isInSight(kari, `#t-${replies.at(-1)}`));
    await kari.page.locator('#reply').pressSequentially('Thanks\n');
    await becomes(() => kari.path(), `/ops/thread/${first}`);
    await becomes(async () => (await beside(kari)).at(-1), 'Thanks');
    await kari.drawn();
    assert.ok(await isInSight(kari, '#replies > li:last-child'));
    await patch(kari, '/-/threads');
    await kari.page.getByRole('link', { name: /\d new/ }).waitFor();
    await kari.page.getByRole('button', { name: 'Mark all as read' }).click();
    await becomes(() => badge(kari, '.to-threads'), 0);
  });

  test('a mention that an edit adds to a reply is read in its thread', limit, async () => {
    const first = await post('ola', 'ops', 'Plans'), reply = await post('ola', 'ops', 'Monday', { thread: first });
    await kari.open(`${node.url}/ops/thread/${first}`);
    await until('she has seen it', () => kari.events('thread_seen').some(frame => frame[4].value.number === `${reply}`));
    await patch(kari, '/other');
    await kari.page.locator('#panel').waitFor({ state: 'detached' });
    await must(node, `PATCH /api/rooms/ops/messages/${reply}`, tokens.ola, { text: 'Monday, @kari' });
    await becomes(() => badge(kari, '.to-threads'), 1);
    await patch(kari, `/ops/thread/${first}`);
    await becomes(() => badge(kari, '.to-threads'), 0);
  });

  test('a full name means that person, and not the one with such a login', limit, async () => {
    const other = await addPerson(cluster, 'patel', { name: 'Kari Patel' }), notices = () => kari.received.filter(frame => frame[3] === 'notice');
    await kari.open(`${node.url}/other`);
    const told = notices().length;
    await post('ola', 'ops', '@Kari Patel: tea?');
    const hers = (await must(node, 'POST /api/rooms/ops/messages', other, { text: '@kari Please come' })).number;
    await becomes(() => notices().slice(told).map(frame => frame[4].number), [hers]);
    assert.match((await (await new Guest(node).signIn('patel')).open('/-/mentions')).html, /tea\?/);
    await kari.page.keyboard.type('@Kari Pa');
    await kari.page.getByRole('option', { name: /Kari Patel/ }).waitFor();
    await kari.page.keyboard.press('Enter');
    await becomes(() => kari.text, '@patel '); // Enter waits for the server's last answer
  });

  test('a mention in a thread of a private room waits, and goes with the membership', limit, async () => {
    const { room } = await must(node, 'POST /api/rooms', tokens.ola, { name: 'secret', private: true });
    await must(node, `PUT /api/rooms/${room}/members/kari`, tokens.ola);
    const first = await post('ola', room, 'The plan'), reply = await post('ola', room, 'What do you think, @kari?', { thread: first });
    await kari.open(`${node.url}/-/mentions`);
    await kari.page.locator('.results a', { hasText: 'What do you think' }).click();
    await until('the reply is in sight', () => isInSight(kari, `#t-${reply}`));
    await must(node, `DELETE /api/rooms/${room}/members/kari`, tokens.ola);
    await becomes(() => kari.path(), '/');
    for (const path of ['/-/threads', '/-/mentions']) {
      await kari.open(node.url + path);
      assert.doesNotMatch(await kari.page.content(), /The plan|What do you think/);
    }
  });

  test('the list of threads shows no loading bar once it is there', limit, async () => {
    await post('ola', 'lobby', 'At noon', { thread: await post('kari', 'lobby', 'A walk?') });
    await kari.open(`${node.url}/-/threads`);
    const first = kari.page.locator('.on-threads .body', { hasText: 'A walk?' });
    assert.equal(await first.evaluate(one => getComputedStyle(one, '::after').content), 'none');
  });

  test('replies move into the room when retention deletes their first message', limit, async () => {
    await must(node, 'POST /api/rooms', tokens.kari, { name: 'brief' });
    const first = await post('kari', 'brief', 'Soon gone');
    await kari.open(`${node.url}/brief/thread/${first}`);
    await operate(cluster, 'POST /api/rooms/brief/retention', { keep: '3s', confirm: true });
    await until('the thread is gone', async () => {
      await post('ola', 'brief', 'still talking', { thread: first }).catch(() => {});
      return kari.page.getByText('There is no such thread').isVisible();
    }, 30_000, 300);
    await kari.page.getByText('From a thread that was deleted').first().waitFor();
  });
});
