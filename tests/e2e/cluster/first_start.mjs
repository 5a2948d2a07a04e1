// The first start of a cluster. The log names each error in its configuration, and correcting it
// is enough. Once the cluster is ready, it has the newest data format.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { afterEach, describe, test } from 'node:test';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { transfer } from '../../lib/files.mjs';
import { admit } from '../../lib/members.mjs';
import { deadline, until } from '../../lib/wait.mjs';

let cluster;
afterEach(() => cluster?.down(), { timeout: deadline(30_000) });

/* Starts a node with another peers line. */
const withPeers = (node, line) => node.start(['--cluster-peers', line]);
const says = (node, words) => until(`${node.name} says ${words}`, () => words.test(node.log()));

async function forms() {
  for (const node of cluster.nodes) if (!node.isUp) node.start();
  await cluster.ready();
  const answer = await cluster.nodes[0].say('first', 'words');
  assert.equal(answer.status, 201, answer.text);
}

describe('an error in the peers line at the first start', () => {
  test('of one node is reported by the waiting nodes, and can be corrected', { timeout: deadline(60_000) }, async () => {
    cluster = await Cluster.prepare({ nodes: 3 });
    const [first, second, third] = cluster.nodes;
    const [port] = await freePorts(1);
    first.start();
    second.start();
    withPeers(third, cluster.peers.replace(second.address, `127.0.0.1:${port}`));
    await says(first, new RegExp(`waiting for a node.*peer=tea-3.*has another configuration: .*tea-2=127.0.0.1:${port}`));
    assert.match((await first.status()).cluster.sentence, /^The cluster is being formed\. Waiting for tea-3: /);
    for (const node of cluster.nodes) {
      const refused = node.log().match(/cluster peer refused.*it is of another cluster/g) ?? [];
      // The log may have one line for each node that connects.
      assert.ok(refused.length <= 2, `${node.name} repeats itself: ${refused.length} lines`);
    }
    await third.stop();
    await forms();
  });

  test('of all nodes can be corrected even if two of them have agreed already', { timeout: deadline(60_000) }, async () => {
    cluster = await Cluster.prepare({ nodes: 3 });
    const [port] = await freePorts(1);
    const wrong = cluster.peers.replace(cluster.nodes[2].address, `127.0.0.1:${port}`);
    for (const node of cluster.nodes.slice(0, 2)) withPeers(node, wrong);
    cluster.nodes[2].start(['--cluster-peers', wrong, '--cluster-advertise', `127.0.0.1:${port}`]);
    await says(cluster.nodes[0], /waiting for a node.*peer=tea-3.*nothing listens on/);
    await says(cluster.nodes[2], /waiting for a node.*does not reach this node/);
    // tea-3 opens no link until some node has reached it.
    await cluster.startNode();
    await until('tea-1 has agreed', () => fs.existsSync(`${cluster.nodes[0].dataDir}/VERSION`));
    await cluster.nodes.pop().kill();
    for (const node of cluster.nodes) await node.stop();
    await forms();
    assert.match(cluster.nodes[0].log(), /the configuration has changed before the cluster was formed/);
  });

  test('of a node that should have joined can be corrected', { timeout: deadline(60_000) }, async () => {
    cluster = await Cluster.prepare({ nodes: 2 });
    const [first, second] = cluster.nodes;
    const [port] = await freePorts(1);
    withPeers(second, `${cluster.peers}, tea-3=127.0.0.1:${port}`);
    await until('it waits', async () => (await second.status()).cluster.waiting_for !== null);
    await second.stop();
    withPeers(first, `tea-1=${first.address}`);
    await first.ready();
    second.join = `tea-1=${first.address}`;
    second.start();
    await admit(cluster, second);
    assert.equal((await second.say('first', 'words')).status, 201);
  });
});

for (const nodes of [1, 3]) {
  test(`a new cluster of ${nodes} has the newest data format once it is ready`, { timeout: deadline(90_000) }, async () => {
    // The switch takes only milliseconds. So ask without a pause, and in several starts.
    for (let round = 0; round < 6; round++) {
      await cluster?.down();
      cluster = await Cluster.prepare({ nodes });
      const uploads = cluster.nodes.map(async node => {
        node.start();
        while (node.isUp && !await node.isReady().catch(() => false));
        return transfer(node, 'POST /api/uploads?name=notes.txt', 'words');
      });
      for (const { value, text } of await Promise.all(uploads)) assert.notEqual(value.error, 'not_yet', text);
    }
  });
}
