// A member that has lost its data joins again under a new id, inside its process.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, test } from 'node:test';
import { Cluster, differences, run, top, uncheckedCopies } from '../../lib/cluster.mjs';
import { download, sendFiles } from '../../lib/files.mjs';
import { request } from '../../lib/http.mjs';
import { admit, remove, transferTo } from '../../lib/members.mjs';
import { SmallDisk } from '../../lib/small_disk.mjs';
import { addPerson, enable } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(240_000) };
const options = ['--store-keep-log', '64', '--chat-rate', '0'];
const powerLoss = process.env.LIVETEA_POWER_LOSS ?? `${top}/build/dev/tests/chaos/power_loss`;

const file = (node, name) => path.join(node.dataDir, name);
const version = node => fs.readFileSync(file(node, 'VERSION'), 'utf8');
const idOf = node => /^id (\w+)$/m.exec(version(node))[1];
const wipe = (node, name = '') => fs.rmSync(file(node, name), { recursive: true, maxRetries: 5 });
const raftFiles = (node, pattern) =>
  fs
    .readdirSync(file(node, 'raft'))
    .filter(name => pattern.test(name))
    .map(name => file(node, `raft/${name}`));

function flip(name, place) {
  const bytes = fs.readFileSync(name);
  bytes[place] ^= 8;
  fs.writeFileSync(name, bytes);
}
const damageVersion = node => flip(file(node, 'VERSION'), version(node).indexOf('format') + 7);
const damageSnapshots = node => raftFiles(node, /^snapshot[-\d]+$/).forEach(name => flip(name, 30));

async function fill(cluster, count = 70) {
  const leader = await cluster.leader();
  for (let i = 0; i < count; i++) await leader.post('tea', `cup ${i}`);
  await cluster.level();
}

async function begin(t, { nodes = 3, prepare } = {}) {
  const cluster = await Cluster.prepare({ nodes, options });
  t.after(() => cluster.down());
  prepare?.(cluster);
  for (const node of cluster.nodes) node.start();
  await fill(await cluster.ready());
  return cluster;
}

/* Waits until the node reports this step. Resolves to the report. */
const reaches = (node, step) =>
  until(
    `${node.name} reports ${step}`,
    async () => {
      const { healing } = await node.member(node.name);
      return healing.find(one => one.step === step && ['empty', 'damaged'].includes(one.cause));
    },
    20_000,
  ).catch(error => assert.fail(`${error.message}\n${node.logTail()}`));

async function heals(node, oldId) {
  await until(
    'it has a new id',
    () => idOf(node) !== oldId && /joined/.test(version(node)),
    20_000,
  ).catch(() => assert.fail(node.logTail()));
  const report = await reaches(node, 'done');
  await node.cluster.level();
  const histories = {};
  for (const one of node.cluster.up) histories[one.name] = await one.events();
  assert.deepEqual(differences(histories), []);
  assert.ok(histories[node.name].length >= 70);
  return report;
}

/* LMDB believes the size of a row when it splits a page, and the crash is in libc. */
async function crashInMemcpy(node, writer) {
  await node.stop();
  const bytes = fs.readFileSync(file(node, 'history/data.mdb'));
  const commandRow = Buffer.from('0800000000001000', 'hex'); // sizes of value, flags and key
  while (bytes.includes(commandRow)) bytes[bytes.indexOf(commandRow) + 3] ^= 0x10;
  fs.writeFileSync(file(node, 'history/data.mdb'), bytes);
  node.env = uncheckedCopies;
  await node.start().ready();
  for (let i = 0; i < 300 && node.isUp; i++)
    await writer.post('tea', 'the page fills up').catch(() => {}); // the writer may crash
  assert.equal(await node.end(), 'SIGSEGV', node.logTail());
}

async function healsAfter(node, damage) {
  const id = idOf(node);
  await node.kill();
  damage(node);
  return heals(node.start(), id);
}

const read = node => request(`${node.url}/api/rooms/tea/messages`).then(({ status }) => status);

describe('P12: a member that has lost its data', { concurrency: 3 }, () => {
  test('heals at the start, also a second time, and leaks nothing', limit, async t => {
    const cluster = await begin(t),
      [one, two, three] = cluster.nodes;
    assert.match((await healsAfter(one, damageVersion)).detail, /VERSION is damaged/);
    await healsAfter(two, node => fs.truncateSync(file(node, 'history/data.mdb'), 8192));
    await healsAfter(three, node => raftFiles(node, /\.meta$/).forEach(name => flip(name, 40)));
    for (const node of cluster.nodes) {
      assert.equal(await node.stop(), 0, node.logTail(60));
      await (await cluster.leader()).post('tea', 'two healed nodes are a quorum');
      await reaches(await node.start().ready(), 'done');
    }
    await healsAfter(one, node => wipe(node, 'raft'));
    assert.equal(await one.stop(), 0, one.logTail(60));
  });

  test('heals while it runs, and passes no damaged snapshot on', limit, async t => {
    const cluster = await begin(t),
      [one, two, three] = cluster.nodes;
    const ids = cluster.nodes.map(idOf);
    wipe(three, 'history');
    assert.match((await heals(three, ids[2])).detail, /data.mdb was deleted/);
    await transferTo(cluster, one);
    await two.kill();
    await fill(cluster, 200);
    await transferTo(cluster, one); // a busy machine may have elected the third node meanwhile
    damageSnapshots(one);
    two.start();
    await heals(one, ids[0]);
    assert.equal(idOf(two), ids[1]);
    for (const node of cluster.nodes) assert.equal(await node.stop(), 0, node.logTail(60));
  });

  test('heals at the next start after LMDB has crashed', limit, async t => {
    const [one, two] = (await begin(t)).nodes,
      id = idOf(two);
    fs.truncateSync(file(two, 'history/data.mdb'), 8192);
    await one.say('tea', 'this makes it write');
    assert.equal(await two.end(), 1, two.logTail());
    await heals(two.start(), id);
  });

  test('heals at the next start after damage has caused a crash elsewhere', limit, async t => {
    const [one, two] = (await begin(t)).nodes,
      id = idOf(two);
    await crashInMemcpy(two, one);
    assert.match((await heals(two.start(), id)).detail, /a node exceeds the page/);
  });

  test('a single server repairs that damage, unless healing is off', limit, async t => {
    const [node] = (await begin(t, { nodes: 1 })).nodes;
    await crashInMemcpy(node, node);
    for (let i = 0; i < 2; i++)
      assert.equal(await node.start(['--cluster-heal=false']).end(), 3, node.logTail());
    assert.match(node.logTail(1), /a node exceeds the page/);
    await node.start().ready();
    assert.equal((await node.events({ upTo: 70 }))[69].text, 'cup 69');
  });

  test('keeps its data after a crash that no damage has caused', limit, async t => {
    const cluster = await begin(t),
      [, two] = cluster.nodes,
      id = idOf(two);
    process.kill(two.pid, 'SIGABRT');
    assert.equal(await two.end(), 'SIGABRT');
    await two.start().ready();
    assert.equal(await two.stop(), 0);
    await two.start().ready();
    assert.equal(idOf(two), id);
    assert.equal(two.log().match(/checking the history after a crash/g).length, 1);
  });

  test('keeps its files and its privacy, and never looks like an open chat', limit, async t => {
    const cluster = await begin(t),
      [one, two, three] = cluster.nodes;
    const {
      files: [{ url }],
    } = await sendFiles(two, 'tea', { 'a.txt': Buffer.from('leaves') });
    await enable(cluster);
    const token = await addPerson(cluster, 'maja');
    await cluster.level();
    const inodes = () =>
      fs
        .readdirSync(file(two, 'files'), { recursive: true })
        .map(name => fs.statSync(file(two, `files/${name}`)).ino);
    const before = inodes(),
      seen = new Set();
    let isOver = false;
    const reading = until(
      'the end',
      async () => {
        for (const node of [two, three]) seen.add(await read(node).catch(() => 503));
        return isOver;
      },
      120_000,
      5,
    );
    await healsAfter(two, damageSnapshots);
    assert.equal((await healsAfter(three, wipe)).cause, 'empty');
    isOver = true;
    await reading;
    assert.deepEqual([...seen].sort(), [401, 503]);
    assert.deepEqual(inodes(), before);
    await Promise.all([one.kill(), two.kill()]);
    assert.equal((await download(three, url, { token })).text, 'leaves');
  });

  test('keeps the old data without a majority, and outvotes nobody', limit, async t => {
    const cluster = await begin(t),
      [one, two, three] = cluster.nodes;
    await Promise.all([two.kill(), three.kill()]);
    for (const node of [two, three]) wipe(node);
    for (const node of [two, three]) node.start();
    for (const node of [two, three]) await reaches(node, 'waiting');
    assert.notEqual((await one.say('tea', 'no quorum', { ms: 0 })).status, 201);
    await one.kill();
    damageSnapshots(one);
    await reaches(one.start(), 'waiting');
    for (const node of cluster.nodes) {
      assert.equal(await read(node), 503);
      assert.equal((await request(`${node.url}/livez`)).status, 200);
    }
    assert.equal(await one.stop(), 0, one.logTail(60));
    assert.equal(await one.start(['--cluster-heal', 'false']).end(), 3);
    assert.match((await run(['verify', '--data-dir', one.dataDir])).err, /history is complete/);
    assert.equal((await run(['recover', '--data-dir', one.dataDir, '--yes'])).code, 0);
    for (const node of [two, three]) await node.kill();
    assert.ok((await (await one.start().ready()).events()).length >= 70);

    // It is the only voter now, whatever `peers` says.
    await one.stop();
    wipe(one, 'raft');
    assert.equal(await one.start().end(), 3, one.logTail());
  });

  test('uses the shared settings that need a restart', limit, async t => {
    const cluster = await begin(t),
      [node] = cluster.nodes;
    assert.equal((await cluster.cli(['config', 'set', 'ui.title', 'Kettle'])).code, 0);
    await cluster.level();
    await node.kill();
    wipe(node);
    node.start();
    await until(
      'it has the title',
      async () => /Kettle/.test((await request(`${node.url}/tea`)).text),
      20_000,
    );
    await reaches(node, 'done');
    assert.deepEqual(
      cluster.nodes.map(one => one.log().split('starting again').length - 1),
      [1, 0, 0],
    );
  });

  for (const host of ['127.0.0.1', '[::ffff:127.0.0.1]']) {
    test(`heals as a first server at ${host}, without peers and join`, limit, async t => {
      const cluster = await Cluster.prepare({ options }),
        [first, ...others] = cluster.nodes;
      t.after(() => cluster.down());
      cluster.size = 1; // no `peers`
      for (const node of cluster.nodes) {
        Object.defineProperty(node, 'address', { value: `${host}:${node.clusterPort}` });
        node.env = { LIVETEA_CLUSTER_ADVERTISE: node.address };
      }
      await first.start().ready();
      const join = `${first.name}=${first.address}`;
      for (const node of others) await admit(cluster, Object.assign(node, { join }).start());
      await fill(cluster);
      if (host === '127.0.0.1') await healsAfter(first, node => wipe(node, 'VERSION'));
      await healsAfter(first, wipe);
      // At an address that looks like a network's, it first waits to be asked.
      if (host !== '127.0.0.1') assert.equal(first.log().match(/cluster formed/g).length, 1);
    });
  }

  test('stays out after a removal, or with the history of another founding', limit, async t => {
    const cluster = await begin(t),
      [, two, three] = cluster.nodes;
    for (const node of cluster.nodes) await node.kill();
    for (const node of cluster.nodes) fs.renameSync(node.dataDir, `${node.dataDir}.first`);
    for (const node of cluster.nodes) node.start();
    await fill(await cluster.ready(), 75);
    await two.kill();
    const own = two.dataDir;
    two.dataDir += '.first';
    damageVersion(two);
    assert.equal(await two.start().end(), 3, two.logTail());
    assert.match(two.logTail(), /not the cluster's/);
    assert.ok(fs.readFileSync(file(two, 'history/data.mdb')).includes('cup 39'));
    await Object.assign(two, { dataDir: own }).start().ready();

    await three.kill();
    await remove(cluster, three.name);
    damageVersion(three);
    three.start();
    await until('it is told', () => /was removed/.test(three.log()));
    assert.equal(await two.member(three.name), undefined);
  });

  const probe = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-'));
  const noDisk = SmallDisk.problem(probe) ?? false;
  fs.rmSync(probe, { recursive: true });

  /* Gives tea-3 a disk of its own. */
  async function beginWithDisk(t) {
    const disk = SmallDisk.make(fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-')), 600);
    const prepare = ({ nodes }) => {
      nodes[2].dataDir = path.join(disk.path, 'data');
    };
    const {
      nodes: [, , node],
    } = await begin(t, { prepare });
    t.after(() => disk.remove());
    return { node, disk };
  }

  /* Interrupts one healing after each of its steps. */
  async function interrupt(node, end) {
    const id = idOf(node);
    await node.stop();
    damageSnapshots(node);
    execFileSync('sync', ['-f', node.dataDir]);
    for (const step of [/joins again/, /asking to be let in/, /let in again/, /fetches the/]) {
      const from = node.log().length;
      node.start();
      // On a busy machine, the run before may have got further.
      const isReached = log => step.test(log) || /has joined again/.test(log);
      await until(step.source, () => isReached(node.log().slice(from)), 60_000, 1).catch(error =>
        assert.fail(`${error.message}\n${node.logTail(60)}`),
      );
      await end();
      await (await node.cluster.leader()).post('tea', step.source);
    }
    await heals(node.start(), id);
  }

  test('resumes after a kill at each step', limit, async t => {
    const {
      nodes: [node],
    } = await begin(t);
    await interrupt(node, () => node.kill());
  });

  test('resumes after a power loss at each step', { ...limit, skip: noDisk }, async t => {
    const { node, disk } = await beginWithDisk(t);
    // Other tests copy all mounts at any moment, so always have such a copy.
    const holder = spawn('unshare', ['--mount', 'cat']);
    t.after(() => holder.kill());
    await interrupt(node, async () => {
      node.pause();
      execFileSync(powerLoss, [disk.path]);
      await node.kill();
      disk.remount();
    });
  });

  test('heals on a disk that the old data fills', { ...limit, skip: noDisk }, async t => {
    const { node, disk } = await beginWithDisk(t);
    await healsAfter(node, () => {
      damageVersion(node);
      disk.fillTo(2);
      fs.renameSync(path.join(disk.path, 'ballast'), file(node, 'history/ballast'));
    });
  });
});
