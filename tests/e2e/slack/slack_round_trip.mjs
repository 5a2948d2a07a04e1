// A generated company moves in from Slack, uses the chat, and leaves with `livetea export slack`.
// The import of that export must give the same chat, as its people read it through the API.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { after } from 'node:test';
import { companyEntries, planCompany, slackId } from '../../bench/company_export.mjs';
import { loginOf } from '../../bench/team.mjs';
import { PIECE, download, png, sendFiles } from '../../lib/files.mjs';
import { Site } from '../../lib/import_site.mjs';
import { deflated, message, reaction, writeEntries } from '../../lib/slack_export.mjs';
import { story } from '../../lib/story.mjs';
import { Guest, addPerson, must, operate, signIn } from '../../lib/team.mjs';
import { becomes } from '../../lib/wait.mjs';

const test = story('a company is exported and imported again', { timeout: 300_000 });
const PEOPLE = 60;
const WRITERS = 5;
const GENERATED = 400; // messages
const [boss, second, formerAdmin] = [0, 1, 8].map(loginOf);
// Each private room and each conversation has one of them.
const readers = [...Array(WRITERS - 1).keys()].map(loginOf).concat('kari');

const typed = [
  '**bold**, *italics*, _italics_, ***both***, ~~struck~~, `code` and **a _style_ in a style**',
  '2*3*4, __init__.py, ~Friday~, a * b, *open, snake_case_name and a lone `',
  `a < b > c & d, &amp; &lt;, <b>tag</b>, <@${slackId(1)}>, <!channel>, <https://example.org|x>`,
  '[the plan](https://example.org/a?b=1&c=2|3), [**bold** & <more>](https://example.org/)',
  'https://example.org/a_b_c, www.example.org and kari@example.org',
  'https://files.slack.com/files-pri/T1-F1/plan.pdf',
  '```sh\nmake *.o && cat <in >out # :smile: @kari\n\n\tindented\n```\nafter the code',
  '```\nnever closed',
  '- tea\n* milk\n  a further line\n  - nested\n1. one\n2) two\n• a bullet',
  '> said\n> **twice**\nanswered\n>>> not all the rest\n# no heading',
  `@${second}, @Person Number2, @Ola Nord, @OLA, @deploy, @nobody and \`@kari\``,
  '@design, @all, @here, #general, #design and #missing',
  '🎉 👍🏽 👩‍👩‍👧 ❤️ :smile: :+1::skin-tone-3: :unknown: 10:30:45',
  '  blanks  around \n\n\nand "quotes", a \\ and \u2028 שלום 日本語**太字**です  \n',
  '<&>*'.repeat(1000),
  '🫖'.repeat(4000),
  `\`\`\`c\n${'int x;\n'.repeat(570)}\`\`\``,
];

let site, backup, backupOfCopy, exported, original;
const tokens = {};
after(() => site?.cluster.down());

const as = (login, what, body) => must(site.node, what, tokens[login], body);
const say = async (login, room, text, more) =>
  (await as(login, `POST /api/rooms/${room}/messages`, { text, ...more })).number;
const create = async (name, more) =>
  encodeURIComponent((await as('kari', 'POST /api/rooms', { name, ...more })).room);
const sorted = list => list.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
const without = (object, ...keys) =>
  Object.fromEntries(Object.entries(object).filter(([key]) => !keys.includes(key)));

/* ---- reading a chat, with names and places for the ids and numbers that an import changes ---- */

/* A message has only the counts of its reactions. The history has the people. */
function reactorsOf(number, names) {
  const found = new Set();
  for (const { type, about, text, sender, sender_id: id } of site.events) {
    if (type !== 'reaction_changed' || about !== number) continue;
    found[text[0] === '+' ? 'add' : 'delete'](`${text.slice(1)} ${names.get(id) ?? sender}`);
  }
  return [...found].sort();
}

async function readFile(login, file) {
  const { status, bytes } = await download(site.node, file.url, { token: tokens[login] });
  assert.equal(status, 200);
  return { ...without(file, 'url'), sum: createHash('sha256').update(bytes).digest('hex') };
}

async function readRoom(login, listed, names) {
  const where = `GET /api/rooms/${encodeURIComponent(listed.room)}`;
  const { messages: all, description } = await as(login, `${where}/messages?limit=500`);
  // The list's counts may be a second old.
  const count = async () =>
    (await as(login, 'GET /api/rooms')).rooms.find(one => one.room === listed.room).messages;
  await becomes(count, all.length);
  const kept = all.filter(one => !one.removed || one.replies > 0);
  const placeOf = number => kept.findIndex(one => one.number === number);
  const messages = [];
  for (const one of kept) {
    messages.push({
      ...without(one, 'number', 'index', 'room', 'seq', 'id', 'sender_id', 'imported'),
      thread: placeOf(one.thread),
      reply_to: placeOf(one.reply_to),
      mentions: one.mentions?.map(person => person.login),
      reactors: one.removed ? [] : reactorsOf(one.number, names),
      files: await Promise.all((one.files ?? []).map(file => readFile(login, file))),
    });
  }
  return {
    // A conversation's name has its people in the order of their ids.
    name: listed.name.split(', ').sort().join(', '),
    flags: ['private', 'direct', 'archived', 'default', 'announcement'].filter(
      flag => listed[flag],
    ),
    members: (await as(login, `${where}/members`)).members.map(one => one.login).sort(),
    description,
    messages,
  };
}

async function readChat() {
  await site.read();
  const { accounts } = await as(boss, 'GET /api/accounts');
  const names = new Map(accounts.map(({ id, login }) => [id, login]));
  const rooms = new Map();
  for (const login of readers) {
    for (const listed of (await as(login, 'GET /api/rooms')).rooms)
      if (!rooms.has(listed.room)) rooms.set(listed.room, await readRoom(login, listed, names));
  }
  const { html } = await (await new Guest(site.node).signIn('kari')).open('/typed');
  return {
    people: accounts.map(({ login, name, role, active }) => ({ login, name, role, active })),
    rooms: sorted([...rooms.values()]),
    shownMentions: [...html.matchAll(/class="(mention[^"]*)"[^>]*>([^<]*)/g)].map(found =>
      found.slice(1).join(' '),
    ),
  };
}

/* No import gives a bot a room, or a deactivated person the role of an administrator. */
function withoutDormantAccess(chat) {
  const { people, rooms, shownMentions } = structuredClone(chat);
  people.find(one => one.login === formerAdmin).role = 'member';
  for (const room of rooms.filter(one => one.members.includes('deploy'))) {
    room.members = room.members.filter(login => login !== 'deploy');
    if (room.flags.includes('direct'))
      Object.assign(room, { name: 'deploy, kari', flags: ['private'] });
  }
  return { people, rooms: sorted(rooms), shownMentions };
}

/* ---- the story ---- */

test('it moves in, and more people join', async () => {
  const company = planCompany(WRITERS);
  const everybody = [...Array(PEOPLE).keys()];
  company.rooms[0].members = everybody;
  const reactions = [reaction('tada', ...everybody.map(slackId)), reaction('approved', slackId(1))];
  const old = [
    message(1, slackId(0), 'We are *moving*', { reactions }),
    message(2, slackId(1), 'longer than one message '.repeat(300)),
    message(3, undefined, 'built', { subtype: 'bot_message', bot_id: 'B1', username: 'builds' }),
  ];
  site = await Site.open();
  site.import([
    writeEntries(site.at('slack.zip'), [
      ...companyEntries(company, PEOPLE, GENERATED),
      ['general/2024-03-04.json', deflated(old)],
    ]),
  ]);
  await site.start();
  for (const login of readers.slice(0, -1)) tokens[login] = await site.claim(login);
  tokens.kari = await addPerson(site.cluster, 'kari', { name: 'Kari Ås', role: 'admin' });
  tokens.ola = await addPerson(site.cluster, 'ola', { name: 'Ola Nord' });
  tokens.gus = await addPerson(site.cluster, 'gus.guest', { role: 'guest' });
  tokens.deploy = (await as('kari', 'POST /api/bots', { name: 'deploy', read: true })).token;
});

test('they write, edit, quote, reply, react and upload', async () => {
  await create('design', { members: ['ola', second] });
  await as('kari', 'PATCH /api/rooms/design', { group: true });
  await create('typed', { members: ['ola', 'gus.guest', 'deploy', second] });
  const change = (login, method, path, body) =>
    as(login, `${method} /api/rooms/typed/messages/${path}`, body);
  for (const text of typed) await say('kari', 'typed', text);
  await say('deploy', 'typed', '*deployed* <v2>');

  const edited = await say('gus', 'typed', 'a first try');
  await change('gus', 'PATCH', edited, { text: 'a *second* try, @Ola Nord' });
  await change('kari', 'PATCH', edited, { pinned: true });
  await say('ola', 'typed', 'quotes a message', { reply_to: edited });
  for (const emoji of ['👍', '👍🏽', '❤️', '🇳🇴', '👩‍👩‍👧', '1️⃣', '🧑🏻‍🤝‍🧑🏿', '🫖'].map(encodeURIComponent))
    for (const login of ['ola', 'deploy'])
      await change(login, 'PUT', `${edited}/reactions/${emoji}`);
  await change('ola', 'DELETE', `${edited}/reactions/${encodeURIComponent('👍')}`);
  await as('kari', `PUT ${site.where('We are **moving**')}/reactions/${encodeURIComponent('🎉')}`);

  const thread = await say('ola', 'typed', 'a regretted start');
  const reply = await say('kari', 'typed', 'a reply', { thread });
  await say('gus', 'typed', 'quotes a reply', { thread, reply_to: reply, in_room: true });
  await say('kari', 'typed', 'quotes what is removed later', { reply_to: thread });
  await change('ola', 'DELETE', await say('ola', 'typed', 'a regretted reply', { thread }));
  await change('ola', 'DELETE', await say('ola', 'typed', 'a regretted message'));
  await change('ola', 'DELETE', thread);

  const files = { 'tea.png': png(30, 20), 'blå "plan": 1?.bin': randomBytes(PIECE + 1) };
  await sendFiles(site.node, 'typed', files, { token: tokens.kari, text: 'for @Ola Nord' });
  const odd = { '.env': Buffer.alloc(0), '2024-03-04.json': Buffer.from('[]') };
  await sendFiles(site.node, 'typed', odd, { token: tokens.ola, thread: edited });
});

test('they make rooms and conversations, and some people change', async () => {
  const titles = ['Q3 / Plans: "new"', 'Q3 / Plans: "new"', 'General', '__uploads', 'users.json'];
  for (const [i, title] of titles.entries()) {
    const room = await create(title, { private: true, members: [loginOf(i), 'gus.guest'] });
    await sendFiles(site.node, room, { 'a.txt': Buffer.from(`${i}`) }, { token: tokens.kari });
    await as('kari', `PATCH /api/rooms/${room}`, { description: typed[i] });
    if (i < 2) await as('kari', `PATCH /api/rooms/${room}`, { announcement: true });
    if (i === 0) await as('kari', `PATCH /api/rooms/${room}`, { archived: true });
  }
  await say('kari', await create('blåbær'), 'in a room with a Norwegian name');
  await as(boss, 'PATCH /api/rooms/room-1', { name: 'renamed' });
  await as(boss, 'PATCH /api/rooms/room-3', { announcement: true });
  await as(boss, 'PATCH /api/rooms/room-2', { archived: true });
  await as(boss, 'PATCH /api/rooms/general', { description: '*Tea* & :cake:,  see #typed' });
  await as(second, `DELETE /api/rooms/general/members/${second}`);
  for (const others of [[], ['ola'], ['ola', boss, second]]) {
    const { room } = await as('kari', 'POST /api/direct', { with: ['kari', ...others] });
    await as('kari', `PATCH /api/rooms/${room}`, { description: 'among *us*' });
    for (const login of ['kari', ...others]) {
      const thread = await say(login, room, 'a regretted start');
      await say('kari', room, `a reply to ${login}`, { thread });
      await as(login, `DELETE /api/rooms/${room}/messages/${thread}`);
    }
  }
  await say('deploy', (await as('kari', 'POST /api/direct', { with: ['deploy'] })).room, 'done');
  // The earlier mentions of "Ola Nord" must not move to the name's new owner.
  await as('ola', 'PATCH /api/me', { name: 'Ola Sør' });
  await as(second, 'PATCH /api/me', { name: 'Ola Nord' });
  await operate(site.cluster, `POST /api/accounts/${loginOf(9)}/role`, { role: 'guest' });
  await operate(site.cluster, `POST /api/accounts/${formerAdmin}/role`, { role: 'admin' });
  for (const login of ['ola', loginOf(9), formerAdmin])
    await operate(site.cluster, `POST /api/accounts/${login}/deactivate`);
});

test('the import skips nothing of the export', async () => {
  original = await readChat();
  backup = await site.backUp();
  exported = site.at('left');
  const run = site.run(['export', 'slack', backup[1], exported, '--private']);
  assert.equal(run.status, 0, run.stderr);
  const { report, stdout } = site.import([exported]);
  for (const what of ['people', 'bots', 'rooms', 'messages', 'reactions', 'files'])
    assert.equal(report[what].imported, report[what].found, stdout);
  assert.match(run.stdout, /Also left out: .*retention times.*custom emoji/s);
  assert.match(stdout, /no retention times and no groups.*\nIts bots arrive deactivated/);

  // The comparison covers all that was imported.
  const messages = original.rooms.flatMap(room => room.messages);
  assert.equal(report.rooms.imported, original.rooms.length);
  assert.equal(report.messages.imported, messages.length);
  assert.equal(report.bots.imported, 2);
  assert.ok(messages.length > GENERATED + typed.length);
  assert.ok(messages.some(one => one.reactors.length > PEOPLE));
  assert.match(original.shownMentions.join(), /@design/);
});

test('people, rooms, texts, threads, reactions and files are equal', async () => {
  await site.start();
  for (const login of readers) tokens[login] = await site.claim(login);
  const copy = await readChat();
  const expected = withoutDormantAccess(original);
  assert.deepEqual(copy.people, expected.people);
  const heads = ({ rooms }) => rooms.map(room => without(room, 'messages'));
  assert.deepEqual(heads(copy), heads(expected));
  for (const [i, room] of expected.rooms.entries()) assert.deepEqual(copy.rooms[i], room);
  assert.deepEqual(copy.shownMentions, expected.shownMentions);
});

test('a repeated import adds nothing', async () => {
  backupOfCopy = await site.backUp();
  const { stdout } = site.import([exported, ...backupOfCopy]);
  assert.match(stdout, /and the import adds 0\./);
});

test('a later export may quote a known message, and have invalid mentions', async () => {
  const day = `${exported}/typed/${fs.readdirSync(`${exported}/typed`).sort()[0]}`;
  const records = JSON.parse(fs.readFileSync(day, 'utf8'));
  const [{ user, ts }] = records;
  const invalid = [{ at: 900 }, { len: -1 }, { kind: 99 }, { user: 'U404' }];
  for (const [i, wrong] of invalid.entries()) {
    records.push({
      user,
      ts: `${parseInt(ts) + 1}.00000${i}`,
      livetea_text: `@${second} ${i}`,
      livetea_quote_ts: ts,
      livetea_mentions: [{ at: 1, len: 3, kind: 1, user, ...wrong }],
    });
  }
  fs.writeFileSync(day, JSON.stringify(records));
  site.import([exported, ...backupOfCopy]);
  await site.start();
  tokens.kari = await signIn(site.node, 'kari');
  for (const i of invalid.keys()) {
    const added = await as('kari', `GET ${site.where(`@${second} ${i}`)}`);
    assert.equal(added.reply_to, site.sent(typed[0]).number);
    assert.equal(added.mentions[0].login, second);
  }
});

test("without our own members, Slack's members carry the everyday texts", async () => {
  const everyday = () =>
    site.events
      .filter(({ text }) => /about tea|moving/.test(text))
      .map(({ room, at, text, thread }) => [room.startsWith('~') || room, at, text, thread > 0]);
  const expected = everyday();
  assert.ok(expected.length > GENERATED);
  const foreign = (key, value) => (key.startsWith('livetea_') ? undefined : value);
  const files = {};
  const paths = fs
    .readdirSync(exported, { withFileTypes: true })
    .flatMap(entry =>
      entry.isFile()
        ? entry.name
        : fs.readdirSync(`${exported}/${entry.name}`).map(day => `${entry.name}/${day}`),
    );
  for (const path of paths.filter(one => one.endsWith('.json')))
    files[path] = JSON.parse(fs.readFileSync(`${exported}/${path}`, 'utf8'), foreign);
  await site.node.stop();
  site.import([site.zip(files)]);
  await site.start();
  assert.deepEqual(everyday(), expected);
});

test('a merge into the chat that the export came from is refused', () => {
  site.refuses([exported, ...backup, '--dry-run'], /the export was made from the backup's chat/);
});

test("so is a merge of the copy's export, but not another author's message with the same ts", () => {
  const back = site.at('back');
  assert.equal(site.run(['export', 'slack', backupOfCopy[1], back]).status, 0);
  // In a channel from Slack, the copy's messages have the original's ids. This room's have not.
  const read = path => JSON.parse(fs.readFileSync(`${back}/${path}`, 'utf8'));
  const day = `typed/${fs.readdirSync(`${back}/typed`).sort()[0]}`;
  const withFirst = change =>
    site.zip({
      'users.json': read('users.json'),
      'channels.json': read('channels.json'),
      [day]: [{ ...read(day)[0], ...change }],
    });
  site.refuses([withFirst({}), ...backup, '--dry-run'], /from the backup's chat or a copy of it/);
  const { report } = site.import(site.asStrangers([withFirst({ user: slackId(1) }), ...backup]));
  assert.equal(report.messages.imported, 1);
});
