// A deleted room waits in the bin: docs/deleting.md. tests/unit/test_deletions.c has the races.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, test as alone } from 'node:test';
import { Cluster, program, run } from '../../lib/cluster.mjs';
import { filesWith, verified } from '../../lib/erasure.mjs';
import { download, sendFiles } from '../../lib/files.mjs';
import { assertError } from '../../lib/http.mjs';
import { Site } from '../../lib/import_site.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { story } from '../../lib/story.mjs';
import { Guest, addPerson, ask, must, operate, startTeam } from '../../lib/team.mjs';
import { answerOnTerminal } from '../../lib/terminal.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const test = story('the bin', limit);
const clock = new NodeClock();
const tokens = {};
let cluster, node, acme, original;
after(() => cluster?.down());

const as = (login, what, body) => must(node, what, tokens[login], body);
const say = async (login, room, text, more) =>
  (await as(login, `POST /api/rooms/${room}/messages`, { text, ...more })).number;
const cardOf = async (login, room) =>
  (await as(login, 'GET /api/rooms')).rooms.find(one => one.room === room);
const isBinned = (room, is) => becomes(async () => (await cardOf('ola', room)).binned, is);
const command = (...words) => outputOf(cluster.cli([...words, '--node', node.url]));

async function readAcme() {
  const { messages } = await as('gus', `GET /api/rooms/${acme}/messages`);
  const { url } = messages.at(-1).files[0];
  const file = String((await download(node, url, { token: tokens.gus })).bytes);
  const { members } = await as('ola', `GET /api/rooms/${acme}/members`);
  return { messages, file, members };
}

test('a private room has a guest, a thread and a file', async () => {
  const env = { TEA_TEST_WIPE_AFTER_MS: '1000', ...(NodeClock.skip ? {} : clock.env) };
  cluster = await startTeam({ nodes: 3, options: ['--chat-rate', '0'], env });
  [node] = await cluster.followers();
  for (const [login, role] of Object.entries({ kari: 'admin', ola: 'member', gus: 'guest' }))
    tokens[login] = await addPerson(cluster, login, { role });
  const members = ['kari', 'gus'];
  acme = (await as('ola', 'POST /api/rooms', { name: 'Acme', private: true, members })).room;
  const thread = await say('gus', acme, 'classified question');
  await say('ola', acme, 'classified answer', { thread });
  await sendFiles(node, acme, { 'plan.txt': 'classified plan' }, { token: tokens.gus });
  original = await readAcme();
});

test('the page asks, and the room can still be read in the bin', async () => {
  const admin = await new Guest(node).signIn('kari');
  await admin.open(`/-/rooms/${acme}`);
  const { html } = await admin.post({ do: 'bin' });
  assert.match(html, /with its 3 messages, and is deleted after 30 days.*can still read it/);
  assert.match(html, /value="delete">Delete now…/);
  await isBinned(acme, false);
  await admin.post({ do: 'bin', confirm: 'true' });
  await isBinned(acme, true);
  const guest = await new Guest(node).signIn('gus');
  assert.match((await guest.open(`/${acme}`)).html, /in the bin, and can be read until <time/);
  assert.deepEqual(await readAcme(), original);
  const post = await ask(node, `POST /api/rooms/${acme}/messages`, tokens.ola, { text: 'x' });
  assertError(post, 409, 'archived');
});

test('its manager can neither take it out, nor put another one in', async () => {
  for (const body of [{ binned: false }, { archived: false }])
    assertError(await ask(node, `PATCH /api/rooms/${acme}`, tokens.ola, body), 403, 'forbidden');
  await as('ola', 'POST /api/rooms', { name: 'own' });
  assertError(await ask(node, 'PATCH /api/rooms/own', tokens.ola, { binned: true }), 403);
});

test('after a failover, an administrator outside the room opens it with one click', async () => {
  await addPerson(cluster, 'siri', { role: 'admin' });
  const leader = await cluster.leader();
  if (leader === node) node = cluster.nodes.find(one => one !== leader);
  await leader.kill();
  await cluster.leader();
  const admin = await new Guest(node).signIn('siri');
  const { html } = await admin.open('/-/admin?show=deleting');
  assert.match(html, /a private room.*in the bin/s);
  assert.doesNotMatch(html, /Acme/);
  await admin.post({ do: 'bin', undo: 'true', room: acme });
  await isBinned(acme, false);
  assert.deepEqual(await readAcme(), original);
  await say('gus', acme, 'classified again');
  const { html: log } = await admin.open('/-/admin?show=log');
  assert.match(log, /siri took a private room out of the bin.*kari put a private room into/s);
  const again = await ask(node, `POST /api/rooms/${acme}/bin`, tokens.gus, { undo: true });
  assertError(again, 403);
  await leader.start().ready();
});

test('a room that newcomers join is one again after the bin, and after archiving', async () => {
  await as('kari', 'PATCH /api/rooms/own', { default: true });
  const state = async () => {
    const card = await cardOf('kari', 'own');
    return ['default', 'archived', 'binned'].filter(name => card[name]).join(' ');
  };
  assert.match(await command('delete-room', 'own', '--bin', '--yes'), /after 30 days/);
  await becomes(state, 'archived binned');
  await command('delete-room', 'own', '--undo');
  await becomes(state, 'default');
  await as('ola', 'PATCH /api/rooms/own', { archived: true });
  await command('delete-room', 'own', '--undo');
  await becomes(state, 'archived');
  await as('kari', 'PATCH /api/rooms/own', { binned: true });
  await command('delete-room', 'own', '--undo');
  await becomes(state, 'archived');
  await as('kari', 'PATCH /api/rooms/own', { binned: true });
  await as('kari', 'PATCH /api/rooms/own', { archived: false });
  await becomes(state, 'default');
  await as('ola', 'PATCH /api/rooms/own', { archived: true });
  await as('ola', 'PATCH /api/rooms/own', { archived: false });
  await becomes(state, 'default');
});

test('the question of delete-room offers the bin first, if the room can go there', async () => {
  const env = {
    ...process.env,
    LIVETEA_NODE: node.url,
    LIVETEA_NODE_SECRET_FILE: cluster.secretFile,
  };
  const answer = (room, word) =>
    answerOnTerminal(`${program} delete-room '${room}'`, word, { env });
  const create = async name => (await as('ola', 'POST /api/rooms', { name, private: true })).room;
  const [old, spam] = [await create('Old'), await create('Spam')];
  const { code, err } = await cluster.cli(['delete-room', old, '--node', node.url]);
  assert.match(err, /nothing was done: use --bin --yes .* or --yes/);
  assert.equal(code, 2);
  assert.match(await answer(old, 'y'), /Type bin .*, or yes .*nothing was done/s);
  assert.match(await answer(old, 'bin'), /The room is in the bin\./);
  await isBinned(old, true);
  const direct = (await as('ola', 'POST /api/direct', { with: ['kari'] })).room;
  for (const room of [old, direct]) assert.match(await answer(room, 'no'), /Go on\? Type yes/);
  assert.match(await answer(spam, 'yes'), /The room is deleted\./);
  await command('delete-room', old, '--yes');
  for (const room of [old, spam]) await becomes(() => cardOf('ola', room), undefined);
});

test('after a restore, an import or a recovery, the 30 days begin again', async () => {
  await as('kari', `PATCH /api/rooms/${acme}`, { binned: true });
  const file = name => path.join(cluster.dir, name);
  await command('backup', file('restore'));
  await command('export', file('import'));
  await cluster.level();
  await node.stop();
  for (const way of ['restore', 'import', 'recover']) {
    const next = await Cluster.prepare({ nodes: 1 });
    const [copy] = next.nodes;
    try {
      fs.mkdirSync(copy.dir);
      if (way === 'recover') fs.cpSync(node.dataDir, copy.dataDir, { recursive: true });
      copy.name = node.name;
      const more = way === 'recover' ? ['--yes'] : [file(way), '--node-name', copy.name];
      const begun = Date.now();
      await outputOf(run([way, ...more, '--data-dir', copy.dataDir]));
      await outputOf(run(['verify', '--data-dir', copy.dataDir]));
      await copy.start().ready();
      const lines = (await outputOf(next.cli(['export', '-', '--without-files'])))
        .trim()
        .split('\n');
      const last = lines.map(line => JSON.parse(line)).findLast(one => one.type === 'room_binned');
      assert.ok(last.room === acme && Date.parse(last.at) >= begun, JSON.stringify(last));
    } finally {
      await next.down();
    }
  }
  await node.start().ready();
});

test('after 30 days, its texts and files have left every disk', async () => {
  if (NodeClock.skip) return;
  await operate(cluster, 'POST /api/rooms/own/retention', { keep: '24s', confirm: true });
  const seenBy = one => parseInt(fs.readFileSync(path.join(one.dataDir, 'clock'), 'utf8'));
  const passHours = async hours => {
    for (; hours > 0; hours -= 23) {
      clock.pass(60 * Math.min(hours, 23)); // a longer step would count as a wrong date
      const now = Date.now() + 60_000 * (clock.minutes - 30);
      await until('all have seen the date', () => cluster.nodes.every(one => seenBy(one) > now));
    }
  };
  const copies = () => cluster.nodes.flatMap(one => filesWith(one, 'classified'));
  await passHours(30 * 24 - 1);
  assert.ok(copies().some(name => name.includes('files')));
  await passHours(2);
  await until('no disk has them', () => copies().length === 0, 60_000, 500);
});

test('a history with an emptied bin can be imported, and renumbered by a merge', async t => {
  if (NodeClock.skip) return;
  const site = await Site.open(t);
  await command('export', site.at('export'));
  await command('backup', site.at('backup'));
  const imported = site.run(['import', 'export', '--data-dir', 'imported']);
  assert.equal(imported.status, 0, imported.stderr);
  const slack = site.zip({
    'users.json': [{ id: 'U1', name: 'liv' }],
    'channels.json': [{ id: 'C1', name: 'old', members: ['U1'] }],
    'old/2020-01-01.json': [{ type: 'message', user: 'U1', text: 'x', ts: '1577880000.000100' }],
  });
  site.import([slack, '--backup', 'backup']);
  await site.start();
  const last = type => site.events.findLast(one => one.type === type && one.room === acme);
  assert.equal(parseInt(last('room_deleted').text), last('room_binned').number);
});

const release = programOf('0.6.0');
const withRelease = { ...limit, skip: !release && noOldRelease };

alone('a chat in which 0.6.0 has brought a room back opens whole', withRelease, async t => {
  const old = await Cluster.prepare({ nodes: 1 });
  t.after(() => old.down());
  const [one] = old.nodes;
  const file = name => path.join(old.dir, name);
  const runOld = (...words) =>
    execFileSync(release, words, { env: { LIVETEA_NODE_NAME: one.name }, stdio: 'pipe' });
  await Object.assign(one, { program: release }).start().ready();
  await one.post('plans', 'before the deletion');
  await outputOf(old.cli(['backup', file('first')]));
  await operate(old, 'POST /api/rooms/plans/delete', { confirm: true });
  await outputOf(old.cli(['backup', file('second')]));
  await one.stop();
  runOld('export', 'slack', file('first'), file('room'), '--room', 'plans');
  one.dataDir = file('merged');
  runOld('import', 'slack', file('room'), '--backup', file('second'), '--data-dir', one.dataDir);
  await Object.assign(one, { program: undefined }).start().ready();
  const { messages } = await must(one, 'GET /api/rooms/plans/messages');
  assert.deepEqual(
    messages.map(({ text }) => text),
    ['before the deletion'],
  );
  assert.match(await outputOf(old.cli(['export', '-'])), /"plans-deleted-\d+"/);
  await verified(one);
});
