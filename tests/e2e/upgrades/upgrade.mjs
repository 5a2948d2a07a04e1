// Upgrades. This program continues the history of an earlier release: numbers and digests stay the
// same, and used ids are known. It rejects data of a later release and explains why. migration.mjs
// has the nodes that were killed.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { describe, test } from 'node:test';
import { commitOf, fileOf, hasCommit, releases } from '../../../scripts/releases.mjs';
import { Cluster, differences, program as thisProgram, run } from '../../lib/cluster.mjs';
import { crc32c } from '../../lib/crc32c.mjs';
import { download, PIECE, png } from '../../lib/files.mjs';
import { NEWEST_FORMAT as newest, OLDEST_FORMAT, formatsFrom } from '../../lib/formats.mjs';
import { fixtures, formatOf, fromRelease, historyOf, hooksOption, noOldRelease, notesOf } from '../../lib/old_release.mjs';
import { askRoom, mustAskRoom, outputOf } from '../../lib/requests.mjs';
import { Guest, ask, must as mustAsk, password, signIn } from '../../lib/team.mjs';
import { editVersion } from '../../lib/version_file.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const usual = () => ['--chat-rate', '0'];

/* Waits until every node knows that all members read the newest data format. */
async function allReadNewest(cluster) {
  await until(`every node knows that all read format ${newest}`, async () =>
    (await Promise.all(cluster.up.map(node => node.status()))).every(status => status.cluster.format_possible === newest));
}

async function restart(node) {
  assert.equal(await node.stop(), 0, node.logTail());
  await node.start().ready();
}

/* Checks that a backup and an export of the running cluster give this history again. */
async function assertCopies(cluster, events) {
  for (const [make, take] of [['export', 'import'], ['backup', 'restore']]) {
    const file = path.join(cluster.dir, `history.${make}`), dataDir = path.join(cluster.dir, take);
    await outputOf(cluster.cli([make, file]));
    await outputOf(run([take, file, '--data-dir', dataDir, '--node-name', 'tea-1']));
    await verifies({ dataDir }, events);
  }
}

/* Returns the history after checking that all nodes have the same one. */
async function sameHistory(cluster) {
  const upTo = await cluster.level();
  const all = Object.fromEntries(await Promise.all(cluster.nodes.map(async node => [node.name, await node.events({ upTo })])));
  assert.deepEqual(differences(all), []);
  return all['tea-1'];
}

// ---- data of earlier releases, with all nodes stopped ----

const say = (node, { room, sender, text, id }) => node.say(room, text, { sender, id });

/* The commands of the fixture's history (make.mjs). The history itself contains only hashes of ids
 * that are not UUIDs. */
const oldCommands = [
  { number: 1, room: 'lobby', sender: 'Maja', text: 'Is there tea?', id: 'tea-question' },
  { number: 2, room: 'lobby', sender: 'Kari', text: 'There is.', id: '0193a1b2-0000-7000-8000-000000000001' },
  { number: 5, room: 'grønt rom', sender: 'Åse', text: 'Grønn te 🍵', id: 'grønn-1' },
  { number: 22, room: 'lobby', sender: 'Per', text: 'I am late again', id: 'late again' },
];

async function goesOn(kind, format) {
  const { cluster, history } = await fromRelease(format, kind, { options: usual() });
  try {
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    for (const node of cluster.nodes) assert.deepEqual(await node.events(), history, `${node.name} has another history than it had`);

    for (const node of cluster.nodes) {
      for (const { number, ...command } of oldCommands) {
        const again = await say(node, command);
        assert.equal(again.status, 201, again.text);
        assert.equal(again.value.number, number);
        const other = await say(node, { ...command, text: 'something else' });
        assert.equal(other.status, 409, other.text);
        assert.equal(other.value.error, 'id_used');
      }
    }
    let number = history.length;
    for (const node of cluster.nodes) {
      const fresh = await say(node, { room: 'lobby', sender: 'Maja', text: `new at ${node.name}`, id: `new ${node.name}` });
      assert.equal(fresh.status, 201, fresh.text);
      assert.equal(fresh.value.number, ++number);
    }
    await allReadNewest(cluster);
    await cluster.finishUpgrade();
    for (const node of cluster.nodes) await restart(node);
    assert.deepEqual(cluster.nodes.map(formatOf), cluster.nodes.map(() => newest));
    const last = await cluster.nodes[0].post('lobby', 'in the newest format');
    const events = await sameHistory(cluster);
    assert.deepEqual(events.slice(0, history.length), history);
    assert.ok(last.number > number);
    const lobby = events.filter(event => event.room === 'lobby');
    assert.equal(lobby.at(-1).number, last.number);
    assert.equal(lobby.at(-1).seq, lobby.length, 'its room goes on');
    await assertCopies(cluster, events);
    return `${kind}: ${history.length} old events, ${events.length} now, last digest ${events.at(-1).digest}`;
  } finally {
    await cluster.down();
  }
}

for (const format of ['format-1', 'format-2']) {
  describe(`directories of ${format}`, () => {
    test('of a lone node', limit, async context => { context.diagnostic(await goesOn('alone', format)); });
    test('of three nodes', limit, async context => { context.diagnostic(await goesOn('three', format)); });
  });
}

/* Starts a node with what `command` makes of a file among the fixtures. */
async function startFrom(t, command, file) {
  const cluster = await Cluster.prepare({ nodes: 1, options: usual() });
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  fs.mkdirSync(node.dir);
  await outputOf(run([command, path.join(fixtures, file), '--data-dir', node.dataDir, '--node-name', node.name]));
  await node.start().ready();
  return node;
}

// Release 0.1.0 had no command for exports. They came from /api/events.
for (const [command, file, format] of [
  ['restore', 'backups/0.1.0', 'format-1'], ['import', 'format-1/alone.ndjson', 'format-1'],
  ['restore', 'backups/0.2.0', 'format-2'], ['import', 'exports/0.2.0', 'format-2'],
  ['restore', 'bots-0.2.0/alone.backup', 'bots-0.2.0'], ['import', 'bots-0.2.0/alone.export', 'bots-0.2.0'],
]) {
  test(`${command} takes all of ${file}`, limit, async t => {
    assert.deepEqual(await (await startFrom(t, command, file)).events(), historyOf(format, 'alone'));
  });
}

for (const format of formatsFrom(3)) describe(`what ${format} can hold`, () => {
  const known = kind => notesOf(format, kind);

  async function hasAll(node, { tokens }, { hasTokens = true } = {}) {
    const { description, messages } = await mustAskRoom(node, 'GET', 'ops/messages');
    assert.equal(description, 'What the machines say');
    assert.deepEqual(messages[0].reactions, [{ emoji: '👍', count: 1 }]);
    const selected = async query => (await mustAskRoom(node, 'GET', `ops/messages?${query}`)).messages;
    const [first, ...replies] = await selected(`thread=${messages[0].number}`);
    assert.deepEqual(replies.map(({ text, in_room }) => [text, in_room]), [['in the thread', undefined], ['in the room, too', true]]);
    assert.deepEqual((await selected('pinned=true')).map(({ number }) => number), [first.number]);
    const { files } = messages.find(message => message.files);
    assert.deepEqual(files.map(({ name, type }) => [name, type.split('/')[0]]), [['график.png', 'image'], ['two pieces', 'application'], ['empty', 'application']]);
    assert.ok((await download(node, files[1].url)).bytes.equals(Buffer.alloc(PIECE + 1, 'tea')));
    assert.deepEqual((await node.admin('GET', '/api/bots')).value.bots.map(({ name }) => name), ['deploy']);
    const edit = async token => (await askRoom(node, 'PATCH', `ops/messages/${messages[0].number}`, { token, body: { text: 'edited' } })).status;
    assert.deepEqual([await edit(tokens.deploy), await edit(tokens.retired)], [hasTokens ? 200 : 401, 401]);
  }

  for (const kind of ['alone', 'three']) {
    test(`is in the directories: ${kind}`, limit, async t => {
      const { cluster, history } = await fromRelease(format, kind, { options: usual() });
      const delivered = [];
      const server = http.createServer(async (request, response) => {
        delivered.push(JSON.parse(Buffer.concat(await request.toArray())).number);
        response.end();
      });
      t.after(() => cluster.down().finally(() => server.close()));
      await new Promise(resolve => server.listen(0, '127.0.0.1', resolve));
      cluster.options.push(...hooksOption(cluster, `http://127.0.0.1:${server.address().port}/`));
      for (const node of cluster.nodes) {
        fs.rmSync(path.join(node.dataDir, 'reads')); // it has a copy of the cursor
        node.start();
      }
      await cluster.ready();
      for (const node of cluster.nodes) assert.deepEqual(await node.events({ upTo: history.length }), history, node.name);
      for (const node of cluster.nodes) await hasAll(node, known(kind));
      await until('the webhook goes on', () => delivered.length > 0);
      assert.equal(delivered[0], known(kind).delivered + 1);
    });
  }

  for (const [command, file] of [['restore', 'alone.backup'], ['import', 'alone.export']]) {
    test(`is in ${file}`, limit, async t => {
      const node = await startFrom(t, command, `${format}/${file}`);
      assert.deepEqual(await node.events(), historyOf(format, 'alone'));
      await hasAll(node, known('alone'), { hasTokens: command === 'restore' });
    });
  }
});

/** @param {{dataDir: string}} node a stopped one @param {{digest: string}[]} history */
async function verifies(node, history) {
  const report = await outputOf(run(['verify', '--data-dir', node.dataDir]));
  assert.match(report, new RegExp(`digest ${history.at(-1).digest}`));
}

async function keepsTeam(t, format, has) {
  const { cluster, history } = await fromRelease(format, 'team', { options: usual() });
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  if (has === 'without') fs.rmSync(path.join(node.dataDir, 'projections'));
  await verifies(node, history);
  await node.start().ready();
  const lines = await mustAsk(node, 'GET /api/events?kinds=all', cluster.token());
  assert.deepEqual(lines.split('\n', history.length).map(line => JSON.parse(line).digest),
    history.map(event => event.digest));
  const eve = await signIn(node, 'eve');
  assert.deepEqual((await mustAsk(node, 'GET /api/rooms/news/messages', eve)).messages,
    JSON.parse(fs.readFileSync(path.join(fixtures, format, 'team.json'), 'utf8')));
  assert.deepEqual((await mustAsk(node, 'GET /api/me/unread', eve)).rooms, [{ room: 'news', messages: 3, mentions: 2, replies: 2 }]);
  assert.equal((await mustAsk(node, 'GET /api/me', eve)).status, 'On holiday');
  const { html } = await (await new Guest(node).signIn('eve')).open('/news');
  assert.match(html, /Tea Company[^]*<bdi>kari<\/bdi> added <bdi>Evelyn Dahl</);
  assert.equal((await mustAsk(node, 'GET /api/me/notifications', eve)).quiet_from, '22:00');
  assert.match(await outputOf(cluster.cli(['config', 'get', 'files.max_size'])), /^1MiB$/m);
  assert.equal((await ask(node, 'POST /api/sessions', null, { login: 'ola', password })).status, 401);
  const key = fs.readFileSync(path.join(fixtures, format, 'team.key'), 'utf8').trim();
  const code = execFileSync('oathtool', ['--totp', '--base32', key], { encoding: 'utf8' }).trim();
  await mustAsk(node, 'POST /api/sessions', null, { login: 'ola', password, code });
  assert.match(await outputOf(cluster.cli(['accounts', 'log'])), /siri lost access through the provider/);
  const bot = fs.readFileSync(path.join(fixtures, format, 'team.token'), 'utf8').trim();
  const feed = (await mustAsk(node, 'GET /api/me/events?after=0', bot)).trim().split('\n');
  assert.deepEqual(feed.map(line => JSON.parse(line).text), ['in private', 'for @helper']);
  const [imported] = (await mustAsk(node, 'GET /api/conversations.history?channel=C024BE91L', bot)).messages.slice(-1);
  assert.deepEqual([imported.user, imported.reactions[0].name], ['U024BE7LH', 'approved']);
  assert.match(await outputOf(cluster.cli(['accounts', 'invite', '--imported'])), /^nils\t.*\tnils@tea\.example$/m);
  if (!formatsFrom(6).includes(format)) return;
  await keepsCustomers(cluster, node);
  await keepsAddresses(cluster, node);
  const { emoji } = await mustAsk(node, 'GET /api/emoji', eve);
  assert.deepEqual(emoji.map(({ name }) => name), ['shipit']);
  assert.deepEqual((await download(node, emoji[0].url, { token: eve })).bytes, png(16, 16));
  if (!formatsFrom(7).includes(format)) return;
  const una = await signIn(node, 'una.moe');
  await keepsProfile(node, una);
  await keepsPolls(node, una);
  await keepsSchedules(cluster, node, una);
  if (formatsFrom(8).includes(format)) await keepsTakenBack(node);
}

async function keepsTakenBack(node) {
  const { items } = await mustAsk(node, 'GET /api/me/scheduled', await signIn(node, 'vera'));
  assert.deepEqual(items.map(({ text, failed }) => [text, failed]), [['paused', 'restored']]);
  const warnings = async () => (await node.status()).members[0].bot_warnings.join('\n');
  await until('her bot is named', async () => /no longer read: of-vera/.test(await warnings()));
  await mustAsk(node, 'POST /api/rooms/cellar/bin', node.cluster.token(), { undo: true });
  const { rooms } = await mustAsk(node, 'GET /api/rooms', await signIn(node, 'vera'));
  const { binned, archived } = rooms.find(({ room }) => room === 'cellar');
  assert.deepEqual([!!binned, archived], [false, true]);
}

async function keepsProfile(node, una) {
  const { title, about } = await mustAsk(node, 'GET /api/me', una);
  assert.deepEqual([title, about], ['Tea taster', 'Tea taster since May']);
  const { sections } = await mustAsk(node, 'GET /api/me/sections', una);
  assert.deepEqual(sections.map(({ name, prefix, rooms }) => [name, prefix, rooms]), [['Customers', 'cust-', ['tasting']]]);
  assert.equal((await ask(node, 'POST /api/accounts', node.cluster.token(), { login: 'una.lie', password })).status, 409);
}

async function keepsPolls(node, una) {
  const { messages } = await mustAsk(node, 'GET /api/rooms/tasting/messages', una);
  const [closed, open, textless] = messages;
  assert.deepEqual([closed, open].map(({ poll }) => poll.options.map(({ votes }) => votes)), [[0, 2], [1, 0, 1]]);
  assert.deepEqual([closed.poll.closed, open.poll.closed], [true, false]);
  assert.deepEqual([textless.text, (await download(node, textless.files[0].url, { token: una })).text], ['', 'malty']);
  assert.equal(messages.filter(({ text }) => text === 'sent later').length, 1);
}

/* The repeat's first time passes a year after the fixture was made, so its date is not compared. */
async function keepsSchedules(cluster, node, una) {
  const { items } = await mustAsk(node, 'GET /api/me/scheduled', una);
  const [weekly, failed] = ['Tasting today', 'never sent'].map(text => items.find(item => item.text === text));
  assert.deepEqual([items.length, weekly.repeat, weekly.time_zone, failed.failed], [2, ['mon'], 'Europe/Oslo', 'archived']);
  const attic = async () => (await mustAsk(node, 'GET /api/rooms', una)).rooms.find(({ room }) => room === 'attic');
  assert.equal((await attic()).binned, true);
  await mustAsk(node, 'POST /api/rooms/attic/bin', cluster.token(), { undo: true });
  await until('the room is a default again', async () => (await attic()).default);
  assert.equal((await mustAsk(node, 'GET /api/rooms/attic/messages', una)).messages[0].text, 'old tins');
}

async function keepsAddresses(cluster, node) {
  assert.equal((await mustAsk(node, 'GET /api/me', await signIn(node, 'liv@tea.example'))).login, 'liv');
  assert.match(JSON.stringify(await mustAsk(node, 'GET /api/invitations', cluster.token())), /tom@tea\.example/);
}

async function keepsCustomers(cluster, node) {
  await mustAsk(node, 'POST /api/rooms/board/messages', await signIn(node, 'mia'), { text: 'from a manager' });
  assert.equal((await ask(node, 'POST /api/bots', cluster.token(), { name: 'acme-builds' })).value.error, 'guest_bot');
  assert.equal((await ask(node, 'POST /api/direct', await signIn(node, 'agnes'), { with: ['gus'] })).status, 404);
  assert.match(await outputOf(cluster.cli(['config', 'get', 'accounts.newcomers'])), /^guest$/m);
}

// The fixture's checkpoint may be of an earlier version.
for (const format of formatsFrom(4)) {
  for (const has of ['with', 'without'])
    test(`${format} keeps its team, ${has} its checkpoint`, limit, t => keepsTeam(t, format, has));
}

test('recover writes nothing that the previous release cannot read', limit, async t => {
  const { cluster } = await fromRelease(`format-${OLDEST_FORMAT}`, 'team', { options: usual() });
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  await outputOf(run(['recover', '--yes', '--data-dir', node.dataDir]));
  await node.start().ready();
  const lines = await mustAsk(node, 'GET /api/events?kinds=all', cluster.token());
  const added = lines.trim().split('\n').slice(historyOf(`format-${OLDEST_FORMAT}`, 'team').length).map(line => JSON.parse(line));
  assert.equal(added[0].type, 'room_binned');
  assert.deepEqual(new Set([formatOf(node), ...added.map(event => event.v)]), new Set([OLDEST_FORMAT]));
});

for (const format of formatsFrom(7)) {
  test(`${format} keeps what a rescue has brought back, and what it has left`, limit, async t => {
    const { cluster, history } = await fromRelease(format, 'rescued', { options: usual() });
    t.after(() => cluster.down());
    cluster.hasAccounts = true;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    for (const node of cluster.nodes) assert.deepEqual(await node.events({ upTo: history.length }), history, node.name);
    assert.deepEqual(history.filter(event => event.rescued && event.text).map(event => event.text), ['rescued']);
    assert.match(await outputOf(cluster.cli(['rescue', '-n', cluster.nodes[0].url])), /the command line added nils[^]*> from a newcomer/);
  });
}

for (const format of formatsFrom(5)) {
  for (const file of fs.readdirSync(path.join(fixtures, format)).filter(name => /^(team|merged|rescued)\.(backup|export)$/.test(name))) {
    const [kind, ending] = file.split('.'), command = ending === 'backup' ? 'restore' : 'import';
    test(`${command} takes all of ${format}/${file}`, limit, async t => {
      const node = await startFrom(t, command, `${format}/${file}`), history = historyOf(format, kind);
      const lines = await mustAsk(node, 'GET /api/events?kinds=all', node.cluster.token());
      assert.deepEqual(lines.split('\n', history.length).map(line => JSON.parse(line)), history);
    });
  }
}

// ---- settings of earlier releases ----

/* Returns the settings of a file as lines of "[section] key = value". */
const settingsIn = text => text.split(/^(?=\[)/m).flatMap(section =>
  [...section.matchAll(/^(\w+ =.*?)(?: +; .*)?$/gm)].map(([, line]) => `${section.split('\n')[0]} ${line}`));

function assertReadWhole(t, text) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-settings-'));
  t.after(() => fs.rmSync(cwd, { recursive: true }));
  fs.writeFileSync(path.join(cwd, 'secret'), execFileSync(thisProgram, ['gen-secret']), { mode: 0o600 });
  fs.writeFileSync(path.join(cwd, 'tea.conf'), text);
  const options = { cwd, env: {}, encoding: 'utf8', stdio: 'pipe' }, written = settingsIn(text);
  const read = settingsIn(execFileSync(thisProgram, ['check-config', '-c', 'tea.conf'], options));
  assert.ok(written.length > 0);
  assert.deepEqual(written.filter(line => !read.includes(line)), []);
}

for (const release of fs.readdirSync(path.join(fixtures, 'settings'))) {
  test(`all settings of ${release} keep their values`, t => {
    assertReadWhole(t, fs.readFileSync(path.join(fixtures, 'settings', release), 'utf8'));
  });
}

for (const release of releases.slice(1)) {
  test(`the sample settings of ${release} keep their values`, { skip: !hasCommit(commitOf(release)) && noOldRelease }, t => {
    assertReadWhole(t, fileOf(release, 'deploy/livetea.conf').replaceAll('/var/lib/livetea', './data')
      .replaceAll('/etc/livetea', '.').replace(/^peers = TO-BE-SET$/m, 'advertise = 127.0.0.1:7000'));
  });
}

// ---- data of later releases ----

/* Replaces bytes everywhere in a file. Returns how often. */
function patch(file, from, to) {
  const bytes = fs.readFileSync(file);
  let count = 0;
  for (let at = bytes.indexOf(from); at >= 0; at = bytes.indexOf(from, at + 1), count++) to.copy(bytes, at);
  fs.writeFileSync(file, bytes);
  return count;
}

const u32 = value => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
};

async function refuses(spoil, sentence) {
  const { cluster } = await fromRelease('format-1', 'alone', { options: usual() });
  try {
    const [node] = cluster.nodes;
    await spoil(node, cluster);
    const stored = fs.readFileSync(path.join(node.dataDir, 'history/data.mdb'));
    node.start();
    assert.equal(await node.end(), 3, node.logTail());
    assert.match(node.log(), sentence);
    assert.ok(fs.readFileSync(path.join(node.dataDir, 'history/data.mdb')).equals(stored), 'what is refused is left as it is');
  } finally {
    await cluster.down();
  }
}

describe('data of a later release are refused with exit 3', () => {
  test('a data directory', limit, () => refuses(node => {
    editVersion(node, text => text.replace('format 1\n', 'format 9\n'));
  }, /has format 9, made by a newer Live Tea; this one reads up to \d/));

  test('an event store', limit, () => refuses(node => {
    const file = path.join(node.dataDir, 'history/data.mdb');
    assert.ok(patch(file, Buffer.concat([Buffer.from('format'), u32(1)]), Buffer.concat([Buffer.from('format'), u32(2)])) > 0);
  }, /event store has format 2, made by a newer Live Tea; this one reads up to 1/));

  /* Writes until the node has a manifest, stops the node and changes the manifest. */
  async function withManifest(node, cluster, alter) {
    cluster.options.push('--store-keep-log', '64');
    await node.start().ready();
    for (let i = 0; i < 300; i++) assert.equal((await say(node, { room: 'lobby', sender: 'Maja', text: `${i}`, id: `m ${i}` })).status, 201);
    await until('there is a snapshot', async () => (await node.status()).raft.snapshot_index > 0);
    assert.equal(await node.stop(), 0);
    const names = fs.readdirSync(path.join(node.dataDir, 'raft')).filter(name => /^snapshot-\d+-\d+-\d+$/.test(name));
    assert.ok(names.length > 0);
    for (const name of names) {
      const file = path.join(node.dataDir, 'raft', name);
      const bytes = fs.readFileSync(file);
      assert.equal(bytes.length, 80);
      assert.equal(bytes.readUInt32LE(76), crc32c(bytes.subarray(0, 76)), 'the checksum is where this test believes it to be');
      alter(bytes);
      fs.writeFileSync(file, bytes);
    }
  }

  test('a manifest', limit, () => refuses((node, cluster) => withManifest(node, cluster, bytes => {
    assert.equal(bytes.readUInt32LE(8), 2);
    bytes.writeUInt32LE(9, 8);
    bytes.writeUInt32LE(crc32c(bytes.subarray(0, 76)), 76);
  }), /newer/));

  test('a damaged manifest', limit, () => refuses((node, cluster) => withManifest(node, cluster, bytes => {
    bytes[30] ^= 1;
  }), /damaged/));
});
