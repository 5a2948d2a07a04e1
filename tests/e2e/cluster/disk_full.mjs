// A node with a full disk reports it, rejects messages, hands over the leadership and keeps
// running. The others continue. Once there is space, the node recovers by itself. The test mounts a
// small ext4 or btrfs for its data, which needs root and loop devices. Otherwise it is skipped and
// says why.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, differences, run } from '../../lib/cluster.mjs';
import { PageWriters } from '../../lib/page_writers.mjs';
import { transferTo } from '../../lib/members.mjs';
import { request } from '../../lib/http.mjs';
import { SmallDisk } from '../../lib/small_disk.mjs';
import { deadline, slow, until } from '../../lib/wait.mjs';

const tryDir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-disk-'));
const problem = SmallDisk.problem(tryDir);
const btrfsProblem = problem ?? SmallDisk.problem(tryDir, 'btrfs');
fs.rmSync(tryDir, { recursive: true });
const limit = { timeout: deadline(150_000) };
const skip = problem === null ? false : `no small disk can be made here: ${problem}`;
const rate = slow ? 60 : 200;
const people = slow ? 30 : 100;

describe('a full disk', { skip }, () => {
  let cluster, disk, node;
  before(async () => {
    cluster = await Cluster.prepare({ nodes: 3, options: ['--store-keep-log', '64'] });
    [node] = cluster.nodes;
    disk = SmallDisk.make(path.join(node.dir, 'disk'), 400);
    node.dataDir = path.join(disk.path, 'data');
    for (const one of cluster.nodes) one.start();
    await cluster.ready();
  }, limit);
  after(async () => {
    await Promise.all((cluster?.up ?? []).map(one => one.kill()));
    disk?.remove();
    await cluster?.down();
  }, limit);

  /* People write while `act` runs. Every accepted message must then be on all nodes. */
  async function underLoad(context, act) {
    const first = await cluster.level();
    const writers = new PageWriters({ urls: cluster.nodes.map(one => one.url), people, rate });
    const said = [];
    try {
      await writers.arrive(60_000);
      writers.start();
      await writers.more(people, 30_000);
      await act(writers, text => said.push(text));
      await node.ready(60_000);
      await writers.more(people, 30_000);
    } finally {
      disk.free();
      await writers.settle(60_000);
    }
    await cluster.ready(60_000);
    await cluster.level(60_000);
    const histories = {};
    for (const one of cluster.nodes) histories[one.name] = await one.events();
    assert.deepEqual(differences(histories), []);
    const audits = Object.values(histories).map(events => writers.audit(events.slice(first)));
    const lost = Math.max(...audits.map(audit => audit.lost)), twice = Math.max(...audits.map(audit => audit.twice));
    context.diagnostic(`${said.join('; ')}; ${writers.acked.size} acknowledged, ${writers.refusals} answers that said wait, ${lost} lost, ${twice} twice`);
    for (const { wrong } of audits) assert.deepEqual(wrong.slice(0, 5), []);
    assert.equal(writers.open.size, 0);
    assert.deepEqual(cluster.deaths, [], 'nobody ended');
  }

  const since = at => `${Math.round(performance.now() - at)} ms`;

  async function fillUp(writers, say) {
    const at = performance.now();
    disk.fillTo(0);
    await until('it says that its disk is full', async () => (await node.status()).node.disk_full === true, 20_000);
    say(`said after ${since(at)}`);
    await until('it is not ready', async () => (await request(`${node.url}/readyz`)).status === 503);
    assert.equal((await request(`${node.url}/livez`)).status, 200);
    await until('another leads', async () => (await cluster.nodes[1].status()).cluster.leader !== node.name &&
      (await cluster.leader()) !== node, 20_000);
    say(`another leads after ${since(at)}`);
    await writers.more(2 * people, 60_000);
    await until('a person is told', async () => (await cluster.nodes[1].status()).events.some(event => event.event === 'disk_full') ||
      (await node.status()).events.some(event => event.event === 'disk_full'));
    assert.ok(node.isUp, node.logTail());
    const freed = performance.now();
    disk.free();
    await node.ready(60_000);
    say(`ready ${since(freed)} after there was room`);
    await until('it says so', async () => (await node.status()).node.disk_full === false);
  }

  test('a leader with little space hands over', limit, context => underLoad(context, async (writers, say) => {
    await transferTo(cluster, node);
    const at = performance.now();
    disk.fillTo(150);
    await until('another leads', async () => (await cluster.leader()) !== node, 30_000);
    say(`another leads after ${since(at)}`);
    await until('it still follows', () => node.isReady());
    disk.free();
  }));

  test('P12: a follower with a full disk rejects messages and recovers by itself', limit, context => underLoad(context, async (writers, say) => {
    if (await cluster.leader() === node) await transferTo(cluster, cluster.nodes[1]);
    await fillUp(writers, say);
  }));

  test('P1 P12: a node killed with a full disk starts again once there is space', limit, context => underLoad(context, async (writers, say) => {
    if (await cluster.leader() === node) await transferTo(cluster, cluster.nodes[1]);
    for (const knows of [false, true]) {
      disk.fillTo(0);
      if (knows) await until('it says that its disk is full', async () => (await node.status()).node.disk_full === true, 20_000);
      await writers.more(people, 60_000);
      await node.kill();
      disk.free();
      node.start();
      const at = performance.now();
      await node.ready(60_000);
      say(`ready ${since(at)} after it was started`);
    }
  }));

  test('P1 P12: when a leader\'s disk is suddenly full, another leads and no message is lost', limit, context => underLoad(context, async (writers, say) => {
    await transferTo(cluster, node);
    await fillUp(writers, say);
  }));
});

// On btrfs even overwriting a file needs free space. LMDB overwrites lock.mdb with every reader.
describe('a full btrfs', { skip: btrfsProblem === null ? false : `no btrfs can be made here: ${btrfsProblem}` }, () => {
  let cluster, disk, node;
  before(async () => {
    cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
    [node] = cluster.nodes;
    disk = SmallDisk.make(path.join(node.dir, 'disk'), 400, 'btrfs');
    node.dataDir = path.join(disk.path, 'data');
    fs.mkdirSync(node.dataDir, { mode: 0o700 });
    disk.makeLimited(path.join(node.dataDir, 'history'));
    await node.start().ready();
    await node.post('tea', 'before');
  }, limit);
  after(async () => {
    await Promise.all((cluster?.up ?? []).map(one => one.kill()));
    disk?.remove();
    await cluster?.down();
  }, limit);

  const read = async () => {
    disk.flush();
    assert.equal((await request(`${node.url}/api/rooms/tea/messages`)).status, 200);
  };

  async function isWhole(count) {
    assert.equal(await node.stop(), 0, node.logTail());
    const { code, out, err } = await run(['verify', '--data-dir', node.dataDir]);
    assert.equal(code, 0, out + err);
    assert.match(out, new RegExp(`history  ${count} events`));
  }

  test('P12: a node on a btrfs that another program filled stays readable, and accepts messages once there is space', limit, async () => {
    await until('nothing is left', () => {
      disk.fillTo(0);
      disk.flush();
      return disk.freeBytes === 0;
    });
    for (let times = 0; times < 5; times++) await read();
    disk.free();
    disk.flush(); // btrfs gives the space back only with its next commit
    await node.ready();
    await node.post('tea', 'after');
    await isWhole(2);
  });

  test('P1 P12: at a quota, accepted messages wait for space and are stored later', limit, async () => {
    await node.start().ready();
    disk.limit(1);
    await node.post('tea', 'during');
    await until('it waits for room', async () => {
      await read();
      return /the event store has no room.*Disk quota exceeded/.test(node.log());
    });
    disk.limit(null);
    await until('it has room again', () => node.log().includes('the event store has room again'));
    await isWhole(3);
  });
});
