// Announcement rooms and group mentions, at every entry point and on open pages. Also the question
// before a text notifies a crowd.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { send, upload } from '../../lib/files.mjs';
import { addPerson, ask, Guest, must, operate, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const REFUSED = [403, 'announcement_only'];
let cluster, node, browser, tab, page, ada, kari, ola, per, bot;

const codeOf = ({ status, value }) => [status, value?.error];
const set = (room, body) => must(node, `PATCH /api/rooms/${room}`, kari, body);
const post = (token, room, text, more) =>
  ask(node, `POST /api/rooms/${room}/messages`, token, { text, ...more });
const say = async (token, room, text, more) =>
  (await must(node, `POST /api/rooms/${room}/messages`, token, { text, ...more })).number;
const shown = selector => page.locator(selector).waitFor();
const hidden = selector => page.locator(selector).waitFor({ state: 'hidden' });

/* Kari creates a room, and so manages it. Resolves to its key. */
async function create(name, members, switches, more) {
  const { room } = await must(node, 'POST /api/rooms', kari, { name, members, ...more });
  if (switches) await set(room, switches);
  return room;
}

/* Waits until a person has these numbers of unread mentions and replies in the room. */
const hasUnread = (token, room, ...counts) =>
  until(`${counts} unread in ${room}`, async () => {
    const { rooms } = await must(node, 'GET /api/me/unread', token);
    const { mentions = 0, replies = 0 } = rooms.find(one => one.room === room) ?? {};
    return `${[mentions, replies]}` === `${counts}`;
  });

before(async () => {
  [cluster, browser] = await Promise.all([startTeam(), Browser.start()]);
  [node] = cluster.nodes;
  ada = await addPerson(cluster, 'ada', { role: 'admin' });
  kari = await tokenOf(cluster, 'Kari');
  ola = await tokenOf(cluster, 'Ola');
  per = await tokenOf(cluster, 'Per');
  ({ token: bot } = await must(node, 'POST /api/bots', ada, { name: 'alarm' }));
  tab = await browser.visit(node.url, '/lobby', { name: 'Ola', team: cluster });
  ({ page } = tab.expectsLoss());
}, limit);
after(() => tearDown(browser, cluster), limit);

test('only managers post announcements; everybody reacts and replies', limit, async () => {
  await create('news', ['ola'], { announcement: true });
  const thread = await say(kari, 'news', 'We move');
  const message = `/api/rooms/news/messages/${thread}`;
  await say(ada, 'news', 'In May');
  const reply = await say(ola, 'news', 'Where to?', { thread });
  await must(node, `PATCH /api/rooms/news/messages/${reply}`, ola, { text: 'When?' });
  const files = [(await upload(node, 'a.txt', 'tea', { token: ola })).upload];
  for (const answer of [
    await post(ola, 'news', 'Hello'),
    await post(per, 'news', 'Hello', { thread, in_room: true }),
    await post(ola, 'news', 'Hello', { reply_to: thread }),
    await send(node, 'news', files, { token: ola }),
    await ask(node, `PATCH ${message}`, ola, { pinned: true }),
    await ask(node, 'PATCH /api/rooms/news', ola, { description: 'Mine' }),
  ])
    assert.deepEqual(codeOf(answer), REFUSED);
  const off = await ask(node, 'PATCH /api/rooms/news', ola, { announcement: false });
  assert.deepEqual(codeOf(off), [403, 'not_manager']);

  const plain = await new Guest(node).signIn('ola');
  const [, nonce] = /name="nonce" value="([^"]+)"/.exec((await plain.open('/news')).html);
  const { html } = await plain.post({ nonce, message: 'Hello' });
  assert.match(html, /This room is for announcements/);

  await set('news', { announcement: false });
  await say(ola, 'news', 'Hello');
});

test('a bot posts announcements once a manager has added it', limit, async () => {
  await create('alerts', ['ola'], { announcement: true });
  const hook = () => ask(node, `POST /api/hooks/alerts/${bot}`, null, { text: 'Fire' });
  const slack = () =>
    ask(node, 'POST /api/chat.postMessage', bot, { channel: 'alerts', text: 'Fire' });
  const add = token => ask(node, 'PUT /api/rooms/alerts/members/alarm', token);
  for (const answer of [await add(ola), await hook(), await post(bot, 'alerts', 'Fire')])
    assert.deepEqual(codeOf(answer), REFUSED);
  assert.deepEqual(codeOf(await slack()), [200, 'restricted_action']);
  const { html } = await (await new Guest(node).signIn('kari')).open('/-/rooms/alerts');
  assert.ok(html.includes('First add the bot to this room'));
  for (const answer of [await add(kari), await hook(), await slack()])
    assert.deepEqual(codeOf(answer), [200, undefined]);
});

test(
  'an open page follows the switch and the role, and keeps the other actions',
  limit,
  async () => {
    await create('board', ['ola']);
    await tab.open(`${node.url}/board`);
    await tab.say('Before');
    await set('board', { announcement: true });
    await shown('#audience');
    await hidden('#compose');
    await hidden('.about .describe');
    await tab.accessible();

    const line = page.locator('#messages > li');
    await page.press('#log', 'ArrowUp');
    assert.ok(await tab.hasFocus('#messages > li'));
    await page.keyboard.press('Escape');
    assert.ok(await tab.hasFocus('#log'));
    for (const key of ['ArrowUp', 'Enter', 'Enter']) await page.keyboard.press(key);
    await shown('#messages .re:not(.expected)');
    await line.hover();
    await page.getByRole('button', { name: /^More/ }).click();
    await page.getByText('Copy link').waitFor();
    assert.equal(await page.getByText(/^(Pin|Quote)$/).count(), 0);
    await page.getByText('Edit', { exact: true }).click();
    await until('the edit has begun', async () => (await page.inputValue('#compose')) === 'Before');
    await page.keyboard.type(' that\n');
    await shown('#messages > :not([data-expected]):has-text("Before that")');
    await hidden('#compose');

    await line.hover();
    await page.getByRole('button', { name: 'Reply in thread' }).click();
    await page.fill('#reply', 'A reply');
    await page.keyboard.press('Enter');
    await shown('#replies .body:has-text("A reply")');
    await hidden('#in-room');

    for (const [role, becomes] of [
      ['admin', shown],
      ['member', hidden],
    ]) {
      await operate(cluster, 'POST /api/accounts/ola/role', { role });
      await becomes('#compose');
      await becomes('#in-room');
    }
    await set('board', { announcement: false });
    await shown('#compose');
  },
);

test('the members of a private room get the box when its creator leaves', limit, async () => {
  const room = await create('Heirs', ['ola'], { announcement: true }, { private: true });
  await tab.open(`${node.url}/${room}`);
  await shown('#audience');
  await must(node, `DELETE /api/rooms/${room}/members/kari`, kari);
  await shown('#compose');
  await tab.say('Ours');
});

test('the questions before closing a room say what newcomers lose', limit, async () => {
  const admin = await new Guest(node).signIn('ada');
  const warnings = async room => {
    await admin.open(`/-/rooms/${room}`);
    const { html } = await admin.post({ do: 'bin' });
    const questions = [/goes into the bin[^<]*/, /write in an archived room[^"]*/];
    return questions.map(one =>
      one
        .exec(html)[0]
        .match(/not added later|in no room/g)
        ?.join(),
    );
  };
  assert.deepEqual(await warnings('lobby'), Array(2).fill('not added later,in no room'));
  await create('welcome');
  assert.deepEqual(await warnings('welcome'), [undefined, undefined]);
  await must(node, 'PATCH /api/rooms/welcome', ada, { default: true });
  assert.deepEqual(await warnings('lobby'), Array(2).fill('not added later'));
  await must(node, 'PATCH /api/rooms/welcome', ada, { default: false });
});

test('a manager appoints and dismisses another under Members', limit, async () => {
  await must(node, 'POST /api/rooms', ola, { name: 'deputies', members: ['per'] });
  await tab.open(`${node.url}/deputies/members`);
  for (const [name, becomes] of [
    ['Make Per a manager', shown],
    ['Dismiss Per as manager', hidden],
  ]) {
    await page.getByRole('button', { name }).click();
    await page.locator('dialog button', { hasText: 'manager' }).click();
    await becomes('#members-list [data-login=per] .role:text-is("manager")');
  }
});

test('a waiting message and a draft outlast the switch', limit, async () => {
  await create('late', ['ola']);
  await tab.open(`${node.url}/late`);
  await page.evaluate(
    () =>
      new Promise(done => {
        window.liveSocket.disconnect(done);
      }),
  );
  await page.fill('#compose', 'Written in a tunnel');
  await page.keyboard.type('\nA draft');
  await shown('#outgoing li');
  await set('late', { announcement: true });
  await tab.open(`${node.url}/late`);
  await shown('#outgoing li:has-text("tunnel") .err:has-text("for announcements")');
  await shown('#compose');
  await page.click('#outgoing button:text("Edit")');
  assert.equal(await page.inputValue('#compose'), 'Written in a tunnel');
  await page.keyboard.press('Escape');
  assert.equal(await page.inputValue('#compose'), 'A draft');
});

test(
  'groups reach their members in messages, threads and edits, also after a restart',
  limit,
  async () => {
    await create('design', ['ola'], { group: true, announcement: true });
    await create('ops', ['per'], { group: true });
    await create('plans', []);
    const thread = await say(ada, 'plans', '@design and @ops, look');
    for (const token of [kari, ola, per]) await hasUnread(token, 'plans', 1, 0);

    await set('design', { name: 'art' });
    const other = await say(ada, 'plans', 'A question');
    await say(ada, 'plans', '@art?', { thread: other });
    await hasUnread(ola, 'plans', 1, 1);
    await hasUnread(per, 'plans', 1, 0);

    // The edit drops one group. The other keeps its people, although Per has joined since.
    const edit = (number, text) =>
      must(node, `PATCH /api/rooms/plans/messages/${number}`, ada, { text });
    await must(node, 'PUT /api/rooms/art/members/per', per);
    await edit(thread, 'Look, @design');
    await hasUnread(per, 'plans', 0, 0);
    await hasUnread(ola, 'plans', 1, 1);
    await edit(other, 'A question for @design');
    await hasUnread(per, 'plans', 1, 0);

    await node.stop();
    await node.start().ready();
    await hasUnread(ola, 'plans', 2, 1);
    const { rooms } = await must(node, 'GET /api/rooms', ola);
    const { group, announcement } = rooms.find(({ name }) => name === 'art');
    assert.deepEqual({ group, announcement }, { group: true, announcement: true });
  },
);

test('a group reveals no private room, and the sender learns whom it missed', limit, async () => {
  const room = await create('secret', ['ola'], null, { private: true });
  const on = token => ask(node, `PATCH /api/rooms/${room}`, token, { group: true });
  assert.deepEqual(codeOf(await on(kari)), [409, 'no_group']);
  assert.deepEqual(codeOf(await on(per)), [404, 'no_room']);
  await create('legal', ['per'], { group: true });
  await tab.open(`${node.url}/${room}`);
  await tab.say('@legal and @secret, help');
  await shown('.offer:has-text("Per is not in this room")');
  await shown('.offer:has-text("@secret reached nobody")');
  await hasUnread(kari, room, 1, 0);
  await hasUnread(per, room, 0, 0);

  const direct = await must(node, 'POST /api/direct', ola, { with: ['ada'] });
  await tab.open(`${node.url}/${direct.room}`);
  await tab.say('@legal help');
  await shown('.offer:has-text("@legal reached nobody. Only the people in this conversation")');
});

test('a stranger whom an attachment quotes calls no group', limit, async () => {
  for (const name of ['security', '警備', 'ｑａ', 'ada'])
    await create(name, ['per'], { group: true });
  await create('issues', []);
  const hook = (text, more) =>
    must(node, `POST /api/hooks/issues/${bot}`, null, { attachments: [{ text }], ...more });
  await hook('@ada: _@Security_ @secu\x1b[0mrity ＠警備の方 @ｑａ');
  await hook(`${'@x and so on '.repeat(1100)}@security`);
  await hasUnread(ada, 'issues', 1, 0);
  await hasUnread(per, 'issues', 0, 0);
  await hook('<!subteam^S1|@security>');
  await hook('@security', { link_names: true });
  await hook('A comment', { text: '@security' });
  await hasUnread(per, 'issues', 3, 0);
});

test('an unknown group of Slack is shown as such, and reported', limit, async () => {
  await create('alarms', []);
  const alert = async text => {
    await must(node, `POST /api/hooks/alarms/${bot}`, null, { text });
    return (await must(node, 'GET /api/rooms/alarms/messages', per)).messages.at(-1).text;
  };
  const warnings = async () => (await cluster.cli(['status'])).out;
  assert.equal(await alert('<!subteam^S0614TZR7> is down'), '[Unknown group: S0614TZR7] is down');
  await until('the warning', async () => /unknown group S0614TZR7/.test(await warnings()));
  assert.equal(await alert('<!subteam^S1|@oncall>!'), '[Unknown group: oncall]!');
  await until('the next warning', async () => /unknown group oncall/.test(await warnings()));
  await create('oncall', ['per'], { group: true });
  await until('the warning ends', async () => !/unknown group/.test(await warnings()));
  assert.equal(await alert('<!subteam^S1|@oncall> <!subteam^S2|@per>'), '@oncall @per');
  await hasUnread(per, 'alarms', 1, 0);
});

test('a text with too many groups is refused with its cause', limit, async () => {
  const names = [];
  while (names.length < 21) names.push(`@${await create(`g${names.length}`, [], { group: true })}`);
  await say(per, 'g0', names.slice(1).join(' '));
  const answer = await post(per, 'g0', names.join(' '));
  assert.deepEqual(codeOf(answer), [422, 'too_many_mentions']);
  assert.match(answer.value.message, /up to 20 groups/);
});

test(
  'a manager turns a group on; the box offers it, and its members see it highlighted',
  limit,
  async () => {
    await must(node, 'POST /api/rooms', ola, { name: 'people' });
    await create('perks', [], { group: true });
    await create('per', [], { group: true });
    await create('pets', []);
    await tab.open(`${node.url}/-/rooms/people`);
    await page.press('#announcement', 'Enter');
    await shown('#announcement:text("Let everybody post again")');
    await page.press('#group', 'Enter');
    await shown('#group:text("Turn off")');
    await tab.accessible();

    await tab.open(`${node.url}/pets`);
    await page.keyboard.type('@pe');
    const offered = async () =>
      (await page.locator('#complete [role=option]').allTextContents()).join('|');
    await until('a person, and then two groups', async () =>
      /^[^|]*Per[^|]*\|[^|]*#people\|[^|]*#perks$/.test(await offered()),
    );
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Tab');
    assert.equal(await page.inputValue('#compose'), '@people ');

    await must(node, 'PATCH /api/rooms/people', ola, { name: 'staff' });
    await say(kari, 'pets', '@perks only');
    await say(kari, 'pets', '@ola @People @staff @perks');
    await until("only Ola's groups look like his name", async () => {
      const colours = await page
        .locator('.for-me .mention')
        .evaluateAll(all => all.map(one => getComputedStyle(one).backgroundColor));
      return `${colours.map(colour => colour === colours[0])}` === 'true,true,true,false';
    });
    await tab.accessible();
  },
);

test('@channel asks from ten people on, and names their number', limit, async () => {
  const others = ['p1', 'p2', 'p3', 'p4', 'p5', 'p6'];
  for (const login of others) await addPerson(cluster, login);
  await create('lunch', ['ola', 'per', ...others]);
  await tab.open(`${node.url}/lunch`);
  await tab.say('@channel nine?');
  await must(node, 'PUT /api/rooms/lunch/members/ada', ada);
  await shown('#member-count:has-text("10")');
  await tab.say('`@all` me@all.org @allan @all-hands ok', '@all me@all.org @allan @all-hands ok');

  await page.keyboard.type('@channel lunch?\n');
  await shown('dialog[open]:has-text("10 people")');
  await tab.accessible();
  await page.keyboard.press('Escape');
  await hidden('dialog[open]');
  assert.equal(await page.inputValue('#compose'), '@channel lunch?');
  await page.keyboard.press('Enter');
  await page.press('dialog[open] button:text("Send")', 'Enter');
  await tab.sees('@channel lunch?');
  await hasUnread(per, 'lunch', 2, 0);
});

test('@here and a group of ten ask too, but not where they reach few', limit, async () => {
  const asks = async title => {
    await page.keyboard.press('Enter');
    await shown(`dialog[open]:has-text("${title}"):has-text("10 people")`);
    await page.keyboard.press('Escape');
    await tab.box.fill('');
  };
  const callGroup = async () => {
    await tab.type('@lunc');
    await page.getByRole('option', { name: 'everybody in #lunch' }).click();
    await tab.type('soup');
  };
  await tab.type('@here soup');
  await asks('who is online');
  await set('lunch', { group: true });
  await tab.open(`${node.url}/${await create('kitchen', ['ola'])}`);
  await callGroup();
  await asks('the group @lunch');
  await tab.open(`${node.url}/${await create('cooks', ['ola'], null, { private: true })}`);
  await callGroup();
  await page.keyboard.press('Enter');
  await tab.sees('@lunch soup');
});
