// A directory with an older data format migrates at its start, and loses nothing if a node is
// killed before or during that. The fixtures in `killed` have acknowledged events only in raft's
// log. Up to format 6, their histories are those that release 0.6.0 makes of them.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { run, top } from '../../lib/cluster.mjs';
import { OLDEST_FORMAT as MIGRATED } from '../../lib/formats.mjs';
import { request } from '../../lib/http.mjs';
import {
  fixtures,
  formatOf,
  fromRelease,
  noOldRelease,
  notesOf,
  programOf,
} from '../../lib/old_release.mjs';
import { askRoom, outputOf } from '../../lib/requests.mjs';
import { isRelease } from '../../lib/scope.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const options = ['--chat-rate', '0'];
const previous = programOf('0.7.0');
const killAtSync =
  process.env.LIVETEA_KILL_AT_SYNC ?? `${top}/build/dev/tests/lib/libkill_at_sync.so`;

async function unpack(fixture, kind) {
  return { ...(await fromRelease(fixture, kind, { options })), notes: notesOf(fixture, kind) };
}

async function open(t, fixture, kind) {
  const chat = await unpack(fixture, kind);
  t.after(() => chat.cluster.down());
  return chat;
}

async function startAll(cluster) {
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
}

async function storedEvents({ dataDir }) {
  const report = await outputOf(run(['verify', '--data-dir', dataDir]));
  return Number(/^history +(\d+) events/m.exec(report)[1]);
}

const statusOfPost = async (node, token) =>
  (await askRoom(node, 'POST', 'ops/messages', { token, body: { text: 'done' } })).status;

/* Checks that all nodes have the history, followed only by the conversion of `bots` bots. */
async function assertHistory(cluster, history, bots) {
  const added = Array(bots).fill(['account_created', 'token_set']).flat();
  const upTo = await cluster.level();
  const [first, ...others] = await Promise.all(cluster.up.map(node => node.events({ upTo })));
  assert.deepEqual(first.slice(0, history.length), history);
  assert.deepEqual(
    first.slice(history.length).map(({ type }) => type),
    added,
  );
  for (const events of others) assert.deepEqual(events, first);
}

const convertedBots = format => (format === 2 ? 2 : 0);

/* Checks everything that the nodes of a fixture in `killed` had acknowledged. */
async function assertWhole({ cluster, history, notes: { acknowledged, tokens } }, format) {
  await assertHistory(cluster, history, convertedBots(format));
  for (const node of cluster.up) {
    const again = await node.post('lobby', 'the last word', { id: 'last' });
    assert.equal(again.number, acknowledged);
    if (format === 1) continue;
    const statuses = {};
    for (const [bot, token] of Object.entries(tokens))
      statuses[bot] = await statusOfPost(node, token);
    assert.deepEqual(statuses, { deploy: 201, late: 201, retired: 401 });
  }
  await becomes(
    () => cluster.up.map(formatOf),
    cluster.up.map(() => Math.max(format, MIGRATED)),
  );
}

const formats = fs
  .readdirSync(path.join(fixtures, 'killed'))
  .map(name => Number(name.replace('format-', '')));

for (const format of formats) {
  describe(`killed nodes of format ${format}`, () => {
    const fixture = `killed/format-${format}`;

    for (const kind of ['alone', 'three']) {
      test(`P1: ${kind} start with all that they acknowledged`, limit, async t => {
        const chat = await open(t, fixture, kind);
        assert.ok(chat.notes.stored < chat.notes.acknowledged);
        for (const node of chat.cluster.nodes)
          assert.equal(await storedEvents(node), chat.notes.stored);
        await startAll(chat.cluster);
        await assertWhole(chat, format);
      });
    }

    const needsPrevious = { ...limit, skip: !previous && noOldRelease };
    if (format <= MIGRATED) {
      test('release 0.7.0 takes the migrated data back', needsPrevious, async t => {
        const chat = await open(t, fixture, 'alone');
        const node = await chat.cluster.nodes[0].start().ready();
        assert.equal(await node.stop(), 0);
        await Object.assign(node, { program: previous }).start().ready();
        await assertWhole(chat, format);
      });
    }

    test('recover keeps the events and the bots', limit, async t => {
      const chat = await open(t, fixture, 'alone');
      const [node] = chat.cluster.nodes;
      await outputOf(run(['recover', '--yes', '--data-dir', node.dataDir]));
      await node.start().ready();
      await assertWhole(chat, format);
    });
  });
}

describe('a bot of format 2 that only a snapshot has', () => {
  async function assertKept({ cluster, history, notes: { token, number } }) {
    const node = await cluster.nodes[0].start().ready();
    await assertHistory(cluster, history, 1);
    const edit = { token, body: { text: 'edited' } };
    assert.equal((await askRoom(node, 'PATCH', `ops/messages/${number}`, edit)).status, 200);
    assert.equal((await node.say('ops', 'forged', { sender: 'deploy' })).status, 422);
  }

  test('keeps its token, name and messages at the start', limit, async t => {
    await assertKept(await open(t, 'bots-0.2.0', 'alone'));
  });

  test('keeps them in recover', limit, async t => {
    const chat = await open(t, 'bots-0.2.0', 'alone');
    await outputOf(run(['recover', '--yes', '--data-dir', chat.cluster.nodes[0].dataDir]));
    await assertKept(chat);
  });

  for (const [command, file] of [
    ['restore', 'alone.backup'],
    ['import', 'alone.export'],
  ]) {
    test(`is not in ${file}, and ${command} says so`, limit, async t => {
      const { cluster } = await open(t, 'bots-0.2.0', 'alone');
      const to = ['--data-dir', path.join(cluster.dir, command), '--node-name', 'tea-1'];
      const said = await outputOf(run([command, path.join(fixtures, 'bots-0.2.0', file), ...to]));
      assert.match(said, /has no tokens\. Add each bot again/);
    });
  }
});

test('a dead member holds up the migration until the advice is followed', limit, async t => {
  const { cluster, history } = await fromRelease('format-5', 'three', { options });
  t.after(() => cluster.down());
  const [one, two] = cluster.nodes;
  const livetea = (...words) => cluster.cli([...words, '-n', one.url]);
  // Only a majority must have a file, so the backup may need those of the other survivor.
  const files = path.join(one.dataDir, 'files');
  const filesIn = dir =>
    fs.readdirSync(dir, { recursive: true }).filter(name => /\.\w{32}/.test(name));
  const lacking = filesIn(files);
  assert.equal(lacking.length, 3);
  for (const name of lacking) fs.rmSync(path.join(files, name));
  for (const node of [one, two]) {
    // Otherwise the node notices that the fixture is a copy, and first waits for all members.
    for (const name of ['BOOT', 'MEMBERS']) fs.rmSync(path.join(node.dataDir, name));
    node.start();
  }

  const { code, out } = await until('the status explains the wait', async () => {
    const status = await livetea('status', '-o', 'table');
    return /until its data is migrated.* That waits for tea-3\./.test(status.out) && status;
  });
  assert.equal(code, 1);
  assert.equal(await one.isReady(), false);

  const backup = path.join(cluster.dir, 'meanwhile.bak');
  await outputOf(livetea('backup', backup));
  assert.equal(filesIn(`${backup}.files`).length, lacking.length);
  assert.equal(formatOf(one), 5);

  const [, advice] = /If it is lost for good, run livetea (.+?)\./.exec(out);
  await outputOf(livetea(...advice.split(' ')));
  for (const node of [one, two]) {
    await node.ready();
    assert.deepEqual(await node.events(), history);
    assert.equal(formatOf(node), MIGRATED);
  }
  assert.equal((await one.post('lobby', 'open again')).number, history.length + 1);
});

// ---- a kill at each step ----

const killedAt = (file, sync) => ({
  LD_PRELOAD: killAtSync,
  TEA_TEST_KILL_FILE: file,
  TEA_TEST_KILL_AT: `${sync}`,
  ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`,
});

const STEPS = [
  'before the switch',
  'the switch is in the log',
  'VERSION has the new format',
  'the converted bots are in the log',
];

/* How far the migration of a dead node has come. */
function stepOf(node, format, tokens) {
  const raft = path.join(node.dataDir, 'raft');
  const logHas = text =>
    fs.readdirSync(raft).some(name => fs.readFileSync(path.join(raft, name)).includes(text));
  if (formatOf(node) < MIGRATED)
    return STEPS[logHas(`LTEAFORM${String.fromCharCode(MIGRATED)}`) ? 1 : 0];
  const digestOf = token => createHash('sha256').update(token).digest('hex');
  return STEPS[format === 2 && logHas(digestOf(tokens.late)) ? 3 : 2];
}

/* Runs the nodes until all serve the migrated history, with an `env` that kills them.
 * A dead node starts again at once, as under systemd. Resolves to the steps of those deaths. */
async function migrateWithKills({ cluster, notes }, format, env) {
  const steps = [];
  const last = notes.acknowledged + 2 * convertedBots(format);
  const hasAll = async node =>
    (await node.isReady()) &&
    (await request(`${node.url}/api/events?kinds=all&wait=0s&after=${last - 1}`)).text !== '';
  for (const node of cluster.nodes) Object.assign(node, { env }).start();
  const isDone = async () => {
    for (const node of cluster.nodes.filter(one => !one.isUp)) {
      assert.equal(await node.end(), 'SIGKILL', node.logTail());
      steps.push(stepOf(node, format, notes.tokens));
      Object.assign(node, { env: {} }).start();
    }
    return (await Promise.all(cluster.nodes.map(hasAll))).every(Boolean);
  };
  await until('the migration has ended', isDone, 60_000);
  for (const node of cluster.nodes) {
    if (node.isUp) await node.kill();
    assert.equal(await node.end(), 'SIGKILL', node.logTail());
    node.env = {};
  }
  return steps;
}

/* Kills the nodes at each sync of the file in turn, each time with a fresh copy of the fixture.
 * Resolves to the steps of all deaths. */
async function killAtEachSync(format, kind, file) {
  const steps = [];
  for (let sync = 1; ; sync++) {
    const chat = await unpack(`killed/format-${format}`, kind);
    try {
      const reached = await migrateWithKills(chat, format, killedAt(file, sync));
      await startAll(chat.cluster);
      await assertWhole(chat, format);
      if (reached.length === 0) return steps;
      steps.push(...reached);
    } finally {
      await chat.cluster.down();
    }
  }
}

// Only format 2 has all steps, because its bots are converted.
for (const format of isRelease ? formats.filter(one => one < MIGRATED) : [2]) {
  for (const kind of ['alone', 'three']) {
    const title = `P1: a kill at any step of a migration loses nothing: format ${format}, ${kind}`;
    test(title, { timeout: deadline(300_000) }, async t => {
      assert.ok(fs.existsSync(killAtSync), `${killAtSync} is missing: build kill_at_sync`);
      const steps = [];
      for (const file of ['/raft/open-1', '/VERSION.new', '/history/data.mdb'])
        steps.push(...(await killAtEachSync(format, kind, file)));
      t.diagnostic(`${steps.length} kills`);
      assert.deepEqual(new Set(steps), new Set(format === 2 ? STEPS : STEPS.slice(0, -1)));
    });
  }
}
