// `livetea export slack` with --room and --person, by docs/leaving.md and docs/deleting.md.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after } from 'node:test';
import { promisify } from 'node:util';
import { program } from '../../lib/cluster.mjs';
import { png, sendFiles, upload } from '../../lib/files.mjs';
import { Site } from '../../lib/import_site.mjs';
import { blocksOf, commandsOf } from '../../lib/manual.mjs';
import { story } from '../../lib/story.mjs';
import { Guest, addPerson, enable, must, operate } from '../../lib/team.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const test = story('one room is exported', limit);

let site, acme;
const tokens = {};
const keys = {};
after(() => site?.cluster.down());

const as = (login, what, body) => must(site.node, what, tokens[login], body);
const command = (what, body = {}) => operate(site.cluster, what, body);
const create = async (name, more) => (await as('kari', 'POST /api/rooms', { name, ...more })).room;
const say = async (login, room, text, more) =>
  (await as(login, `POST /api/rooms/${room}/messages`, { text, ...more })).number;
const react = (login, method, room, number, emoji) =>
  as(login, `${method} /api/rooms/${room}/messages/${number}/reactions/${encodeURI(emoji)}`);

/* Types commands in the site's folder. */
async function type(commands) {
  const script = `
    livetea() { "${program}" "$@"; }
    ${commands.replaceAll('/var/backups/livetea/', '')} 2>&1`;
  const env = {
    PATH: process.env.PATH,
    LIVETEA_NODE: site.node.url,
    LIVETEA_NODE_NAME: site.node.name,
    LIVETEA_NODE_SECRET_FILE: site.cluster.secretFile,
  };
  const options = { cwd: site.cluster.dir, env };
  const { stdout } = await promisify(execFile)('bash', ['-ec', script], options);
  return stdout;
}

function exportRooms(where, backup, ...rooms) {
  const dir = where.at(`rooms-${++where.count}`);
  const run = where.run(['export', 'slack', backup, dir, ...rooms.flatMap(one => ['--room', one])]);
  return { ...run, dir };
}

const bytesIn = dir =>
  fs
    .readdirSync(dir, { withFileTypes: true })
    .map(entry => [entry, path.join(dir, entry.name)])
    .map(([entry, at]) => entry.name + (entry.isFile() ? fs.readFileSync(at, 'utf8') : bytesIn(at)))
    .join('\n');

test('an agency works for two customers', async () => {
  site = await Site.open();
  await site.node.start().ready();
  await enable(site.cluster);
  const roles = { kari: 'admin', gus: 'guest', 'bolt.guest': 'guest' };
  for (const login of ['kari', 'ola', 'siri', 'gus', 'bolt.guest', 'bolt.manager'])
    tokens[login] = await addPerson(site.cluster, login, { role: roles[login] ?? 'member' });
  for (const login of ['ola', 'siri']) await as(login, 'PATCH /api/me', { title: 'Designer' });
  tokens.deploy = (await command('POST /api/bots', { name: 'deploy' })).token;
  await create('bolt-launch');
  await as('kari', 'PATCH /api/rooms/bolt-launch', { name: 'bolt-blåbær', group: true });
  keys.bolt = await create('Bolt project', { private: true, members: ['bolt.guest'] });
  await sendFiles(site.node, keys.bolt, { 'bolt.txt': 'bolt' }, { token: tokens.kari });
  await as('kari', `DELETE /api/rooms/${keys.bolt}/messages/${await say('kari', keys.bolt, 'x')}`);

  const members = ['ola', 'gus', 'deploy', 'bolt.guest'];
  acme = await create('Bolt or Acme', { private: true, members });
  await as('kari', `DELETE /api/rooms/${acme}/members/bolt.guest`);
  await as('kari', `PATCH /api/rooms/${acme}`, { name: 'Acme project' });
  await as('kari', `PATCH /api/rooms/${acme}`, { description: 'not #bolt-launch' });
  const question = await say('gus', acme, 'When do we *ship*?');
  await say('ola', acme, 'Friday', { thread: question });
  await say('kari', acme, 'yes', { reply_to: question });
  const paths = ['bolt-bl%C3%A5b%C3%A6r/9000', keys.bolt, '-/rooms/bolt-launch'];
  const links = paths.map(where => `${site.node.url}/${where}`).join(' and ');
  const linking = await say('ola', acme, `as in #bolt-launch, @bolt-blåbær, ${links}, says @siri`);
  await say('deploy', acme, 'deployed');
  const edited = await say('ola', acme, 'a first try');
  await as('ola', `PATCH /api/rooms/${acme}/messages/${edited}`, { text: 'a second try' });
  await as('kari', `PATCH /api/rooms/${acme}/messages/${question}`, { pinned: true });
  await react('gus', 'PUT', acme, edited, '👍');
  await react('ola', 'PUT', acme, linking, '👩🏻‍🤝‍👨🏿'); // Slack has no name for it
  const options = { token: tokens.gus, thread: question, reply_to: linking };
  await sendFiles(site.node, acme, { 'plan.txt': 'the plan' }, options);
});

test("the export for one customer names nothing of the other's", async () => {
  const printed = await type(commandsOf('leaving.md', 'Hand over one room'));
  const [shown] = blocksOf('leaving.md', 'Hand over one room').slice(1);
  assert.ok(printed.includes(shown.text), printed);
  const dir = site.at('acme-export');
  assert.doesNotMatch(bytesIn(dir), RegExp(`bolt|lobby|${keys.bolt.slice(1)}`, 'i'));
  const read = name => JSON.parse(fs.readFileSync(path.join(dir, name), 'utf8'));
  const logins = read('users.json').map(one => one.name);
  assert.deepEqual(logins.sort(), ['deploy', 'gus', 'kari', 'ola', 'siri']);
  const titled = read('users.json').filter(one => one.profile.title !== '');
  assert.deepEqual(
    titled.map(one => one.name),
    ['ola'], // siri is only mentioned
  );
  const days = fs.readdirSync(`${dir}/Acme project`);
  const answer = days.flatMap(day => read(`Acme project/${day}`)).find(one => one.text === 'yes');
  assert.deepEqual(
    answer.attachments.map(one => [one.author_name, one.text]),
    [['gus', 'When do we _ship_?']],
  );
});

test('an unknown or ambiguous name lists the rooms', async () => {
  const twin = await create('Bolt-launch', { private: true, members: ['siri'] });
  await site.cli('backup', site.at('Mon.bak'));
  const unclear = exportRooms(site, 'Mon.bak', 'bolt-launch');
  assert.match(unclear.stderr, /2 rooms are called 'bolt-launch'.*\n {2}\/bolt-blåbær\n/);
  assert.match(unclear.stderr, RegExp(`\n {2}${twin} {2}Bolt-launch, with \\w+, \\w+\n$`));
  const unknown = exportRooms(site, 'Mon.bak', acme, 'no\x1bne');
  assert.match(unknown.stderr, RegExp(`no room 'no.ne'[^]*${acme} {2}Acme project`, 'u'));
  assert.ok(!unknown.stderr.includes('\x1b'));
  for (const { status, dir } of [unclear, unknown]) assert.ok(status === 1 && !fs.existsSync(dir));
  assert.match(exportRooms(site, 'Mon.bak', '/bolt-launch', twin).stdout, /Rooms: 2\./);
});

test('the export of one person has all that they wrote, and nothing of anybody else', async () => {
  const lost = await create('Lost room', { private: true, members: ['ola'] });
  const { room: direct } = await as('ola', 'POST /api/direct', { with: ['siri'] });
  const own = [];
  const due = '2040-04-02T07:00:00.000Z';
  for (const room of ['lobby', acme, lost, direct]) {
    const other = room === direct ? 'siri' : 'kari';
    const options = { token: tokens[other], text: 'foreign question' };
    const { number } = await sendFiles(site.node, room, { 'foreign.txt': 'foreign' }, options);
    await react('ola', 'PUT', room, number, '🎉');
    await as('ola', `PUT /api/me/later/${number}`, room === acme ? { due } : {});
    if (room === direct) await as('ola', `DELETE /api/me/later/${number}`);
    await as(other, `PUT /api/me/later/${number}`, {});
    const words = ['reply', 'quote', 'edit', 'file'].map(word => `own-${word}-${own.length}`);
    own.push(...words);
    await say('ola', room, words[0], { thread: number });
    const quote = await say('ola', room, words[1], { reply_to: number });
    await say(other, room, 'foreign reply', { thread: quote });
    await react(other, 'PUT', room, quote, '🐙');
    const edited = await say('ola', room, 'foreign to the export, because it is replaced');
    await as('ola', `PATCH /api/rooms/${room}/messages/${edited}`, { text: words[2] });
    await sendFiles(site.node, room, { 'a.txt': words[3] }, { token: tokens.ola });
    await as(other, `PATCH /api/rooms/${room}`, { description: 'foreign topic' });
  }
  await as('ola', `PATCH /api/rooms/${lost}`, { description: 'own-topic' });
  await as('kari', `DELETE /api/rooms/${lost}/members/ola`);
  for (const login of ['ola', 'kari']) await new Guest(site.node).signIn(login);
  await as('kari', `PATCH /api/rooms/${lost}`, { name: 'Foreign title' });
  await as('ola', 'PUT /api/me/status', { text: 'own-status' });
  const { upload: picture } = await upload(site.node, 'me.png', png(64, 64), { token: tokens.ola });
  await as('ola', 'PUT /api/me/picture', { upload: picture });
  const choices = {
    quiet_from: '22:30',
    quiet_until: '07:00',
    quiet_days: ['sun'],
    show_text: false,
  };
  await as('ola', 'PATCH /api/me/notifications', choices);
  await as('ola', 'PUT /api/me/sections/Clients', { prefix: 'cust-' });
  await as('ola', `PATCH /api/rooms/${acme}`, { starred: true, notify: 'all', section: 'Clients' });
  const schedule = { text: 'own-schedule', due: new Date(Date.now() + 86_400_000).toISOString() };
  await as('ola', 'POST /api/me/scheduled', { ...schedule, room: acme });
  await as('kari', 'POST /api/me/scheduled', { ...schedule, room: acme, text: 'foreign schedule' });
  await create('news');
  const first = await say('kari', 'news', 'foreign news');
  await as('ola', `PUT /api/rooms/news/threads/${first}/following`, { following: true });
  const reply = await say('kari', 'news', 'foreign detail', { thread: first });
  await say('kari', 'news', 'foreign and unread', { thread: first });
  const reader = new Guest(site.node);
  await reader.signIn('ola');
  const view = await reader.view(`/news/thread/${first}`);
  await view.push('read', { id: `m-${first}` });
  await view.push('thread_seen', { number: reply });
  await view.close();
  const unread = async () => (await as('ola', 'GET /api/me/unread')).rooms;
  await becomes(async () => (await unread()).find(one => one.room === 'news')?.replies, 1);

  const said = await type(commandsOf('leaving.md', 'When a person asks for their data'));
  assert.match(said, /ola is erased\.\nTheir messages stay.*\n +livetea purge \w{32}\n/);
  const dir = site.at('ola-export');
  const all = bytesIn(dir);
  assert.doesNotMatch(all, /foreign|kari|"siri"|gus|When do we|the plan|octopus/i);
  for (const word of [...own, 'own-status', 'own-topic', 'Friday'])
    assert.ok(all.includes(word), word);
  const read = name => JSON.parse(fs.readFileSync(path.join(dir, name), 'utf8'));
  const [user, ...others] = read('users.json');
  assert.deepEqual([user.name, others], ['ola', []]);
  assert.deepEqual(fs.readFileSync(path.join(dir, user.profile.image_original)), png(64, 64));
  assert.equal(read('reactions.json').filter(one => one.name === 'tada').length, 4);
  assert.deepEqual(
    read('saved.json')
      .map(one => one.due)
      .sort(),
    [due, undefined, undefined],
  );
  const { livetea_notifications: notifications, livetea_sections: sections } = user.profile;
  assert.deepEqual(notifications, { ...choices, mail: true });
  assert.deepEqual(sections, [{ name: 'Clients', prefix: 'cust-' }]);
  const client = read('groups.json').find(room => room.livetea_name === 'Acme project');
  assert.deepEqual(client.livetea_choices, {
    starred: true,
    muted: false,
    hidden: false,
    notify: 'all',
    section: 'Clients',
  });
  assert.deepEqual(read('scheduled.json'), [{ channel: client.id, ...schedule }]);
  const news = read('channels.json').find(room => room.name === 'news');
  const thread = read('threads.json').find(one => one.channel === news.id);
  assert.deepEqual([thread.following, thread.replies_read], [true, 1]);
  assert.ok(news.last_read >= thread.ts);
  const last = user.profile.livetea_sign_ins.at(-1);
  assert.deepEqual([last.at, last.way], [user.profile.livetea_signed_in, 'password']);
  const unknown = site.run(['export', 'slack', 'chat.bak', 'nobody', '--person', 'olaf']);
  assert.match(unknown.stderr, /nobody in the backup has the login 'olaf'/);
});

test('an import names the sections and scheduled messages that an export lacks', async () => {
  await site.cli('export', site.at('chat.ndjson'));
  const { stdout } = site.run(['import', 'chat.ndjson', '--data-dir', 'imported']);
  assert.match(stdout, /An export has no sections\..*\nAn export has no scheduled messages/);
  assert.doesNotMatch(stdout, /second factors/);
});

test('a room in the bin is only counted, unless --room or --person asks for it', async () => {
  await create('binned');
  await say('kari', 'binned', 'thrown away');
  for (const room of ['binned', acme])
    await command(`POST /api/rooms/${room}/bin`, { confirm: true });
  await site.cli('backup', site.at('bin.bak'));
  const exported = (...options) => {
    const dir = site.at(`bin-${++site.count}`);
    const { stdout } = site.run(['export', 'slack', 'bin.bak', dir, ...options]);
    return stdout + bytesIn(dir);
  };
  for (const all of [exported(), exported('--private')]) {
    assert.match(all, /Rooms in the bin, left out: 2\./);
    assert.doesNotMatch(all, /binned|thrown away|a second try/);
  }
  for (const all of [exported('--room', 'binned'), exported('--person', 'kari')]) {
    assert.match(all, /thrown away/);
    assert.doesNotMatch(all, /in the bin/);
  }
});

test('a deleted room can be read from a backup, but is not merged into its own chat', async () => {
  await command(`POST /api/rooms/${acme}/delete`, { confirm: true });
  await type(commandsOf('deleting.md', 'Read a deleted room'));
  assert.match(bytesIn(site.at('old-room')), /a second try/);
  site.refuses([site.at('old-room'), ...(await site.backUp()), '--dry-run'], /a second time/);
});
