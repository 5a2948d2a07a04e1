// Copies of production's machines start beside it. A copy has its original's settings, but listens
// on other ports, so its cluster.advertise leads to the original.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { Cluster, freePorts, Node, run } from '../../lib/cluster.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const oldProgram = programOf('0.7.0');

/**
 * Starts three nodes with a message, and makes a backup.
 * @param {import('node:test').TestContext} t
 * @param {string} [program] another release
 */
async function startProduction(t, program) {
  const cluster = await Cluster.prepare();
  t.after(() => cluster.down());
  cluster.electionTimeout = '5s'; // a busy machine must cause no election
  for (const node of cluster.nodes) Object.assign(node, { program }).start();
  await cluster.ready(60_000);
  await cluster.nodes[0].post('tea', 'before');
  const { code, err } = await cluster.cli(['backup', path.join(cluster.dir, 'chat.bak')]);
  assert.equal(code, 0, err);
  return cluster;
}

/** @param {Node} node */
async function restore(node) {
  const backup = path.join(node.cluster.dir, 'chat.bak');
  const env = { LIVETEA_NODE_DATA_DIR: node.dataDir, LIVETEA_CLUSTER_PEERS: node.cluster.peers };
  const done = await run(['restore', backup, '--node-name', node.name], { env });
  assert.equal(done.code, 0, done.err);
  assert.match(done.err, /has other members/);
}

/**
 * Prepares a machine with the settings of the original, and without data.
 * @param {Node} original
 */
async function twinOf(original) {
  const [httpPort, clusterPort] = await freePorts(2);
  const twin = new Node(original.cluster, original.number, httpPort, clusterPort);
  twin.dir = fs.mkdtempSync(`${original.dir}-twin-`);
  twin.dataDir = path.join(twin.dir, 'data');
  twin.logFile = path.join(twin.dir, 'log');
  return twin;
}

/**
 * @param {Node} node
 * @param {RegExp} words
 */
async function isRefused(node, words) {
  try {
    assert.equal(await node.start().end(), 3, node.logTail());
  } finally {
    if (node.isUp) await node.kill();
  }
  assert.match(node.log(), words);
}

describe('copies', { concurrency: true }, () => {
  test('a copy that reaches itself through cluster.join is still a copy', limit, async t => {
    const cluster = await Cluster.prepare({ nodes: 1 });
    t.after(() => cluster.down());
    const [original] = cluster.nodes;
    const twin = await twinOf(original);
    t.after(() => twin.isUp && twin.kill());
    twin.join = `${twin.name}=${twin.address},absent=127.0.0.1:${(await freePorts(1))[0]}`;
    twin.start(['--cluster-advertise', original.address]);
    await until('it has asked for a while', () => /no member answers/.test(twin.log()), 60_000);
    original.start();
    assert.equal(await twin.end(), 3, twin.logTail());
    assert.match(twin.log(), /this machine is a copy/);
  });

  test('a restored node tells systemd of its start once it has a cluster', limit, async t => {
    const cluster = await startProduction(t);
    const [node] = cluster.nodes;
    await Promise.all(cluster.nodes.map(one => one.kill()));
    fs.rmSync(node.dataDir, { recursive: true });
    await restore(node);
    const socket = path.join(cluster.dir, 'notify');
    const listen = `import socket, sys
systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
systemd.bind(sys.argv[1])
systemd.recv(100)`;
    const systemd = spawn('python3', ['-c', listen, socket]);
    t.after(() => systemd.kill());
    await until('the stand-in for systemd listens', () => fs.existsSync(socket));
    node.env.NOTIFY_SOCKET = socket;
    node.start();
    await once(systemd, 'exit');
    assert.match(fs.readFileSync(path.join(node.dataDir, 'VERSION'), 'utf8'), /state formed/);
  });

  for (const [production, program] of [['production'], ['production of 0.7.0', oldProgram]]) {
    const options = { ...limit, skip: program === null && noOldRelease };

    test(`${production} holds no election when three copies start beside it`, options, async t => {
      const cluster = await startProduction(t, program);
      const clones = await Promise.all(cluster.nodes.map(twinOf));
      await Promise.all(cluster.nodes.map(node => node.kill()));
      for (const [at, node] of cluster.nodes.entries()) {
        fs.cpSync(node.dataDir, clones[at].dataDir, { recursive: true });
        fs.chmodSync(clones[at].dataDir, 0o700);
        node.start();
      }
      await cluster.ready(60_000);
      const { leader, term } = await cluster.standing();

      await Promise.all(clones.map(clone => isRefused(clone, /this machine is a copy/)));
      await isRefused(await twinOf(leader), /this machine is a copy/);
      const restored = await twinOf(leader);
      await restore(restored);
      await isRefused(restored, /this machine is a copy|would begin a second chat/);

      const { number } = await leader.post('tea', 'after');
      for (const node of cluster.nodes) {
        await until('its status is fresh', async () => (await node.status()).chat.events >= number);
        assert.equal((await node.status()).cluster.term, term);
        assert.doesNotMatch(node.log(), /asks to be let in|another cluster counts/);
      }
      assert.equal((await run(['verify', '--data-dir', restored.dataDir])).code, 0);
    });

    test(
      `a restored member exits beside ${production}, and heals once emptied`,
      options,
      async t => {
        const [node] = await (await startProduction(t, program)).followers();
        await node.kill();
        node.program = undefined;
        fs.rmSync(node.dataDir, { recursive: true });
        await restore(node);
        await isRefused(node, /would begin a second chat.*empty that directory/);
        fs.rmSync(node.dataDir, { recursive: true });
        await node.start().ready(60_000);
        assert.equal((await node.events({ upTo: 1 }))[0].text, 'before');
      },
    );
  }
});
