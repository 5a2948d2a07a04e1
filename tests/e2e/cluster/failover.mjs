// Live Tea's first promise: an acknowledged message is on every node exactly once, even if nodes
// die.
//
// 250 people write 200 messages per second through the pages of three nodes. The test kills the
// leader with -9 several times (LIVETEA_KILLS sets how often). Each time, its pages move to other
// nodes and send again what had no answer. In the end, every history must match the
// acknowledgements.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { PageWriters, median } from '../../lib/page_writers.mjs';
import { isAll } from '../../lib/scope.mjs';
import { deadline, pause, slow, until } from '../../lib/wait.mjs';

const kills = Number(process.env.LIVETEA_KILLS ?? (isAll ? 10 : 3));
const rate = Number(process.env.LIVETEA_RATE ?? (slow ? 50 : 200));
const people = Number(process.env.LIVETEA_PEOPLE ?? (slow ? 60 : 250));

let cluster;
before(async () => {
  cluster = await Cluster.prepare({ nodes: 3 });
  // For the thread sanitizer: the first node's timers run before it has a cluster.
  cluster.nodes[0].start();
  await pause(2000);
  for (const node of cluster.nodes.slice(1)) node.start();
  await cluster.ready();
}, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(60_000) });

test(`P1 P3 P4 P10: ${kills} kills of the leader under load lose and repeat no message`, { timeout: deadline(60_000) + kills * deadline(15_000) }, async context => {
  const writers = new PageWriters({ urls: cluster.nodes.map(node => node.url), people, rate });
  const start = performance.now();
  const silences = [];
  await writers.arrive(60_000);
  try {
    writers.start();
    await writers.more(2 * people, 30_000);
    for (let kill = 1; kill <= kills; kill++) {
      const leader = await cluster.leader();
      const before_ = writers.acked.size;
      const at = performance.now();
      const first = writers.ackAfter(at, deadline(20_000));
      const clock = new Date().toISOString().slice(11, 23);
      await leader.kill();
      silences.push(await first - at);
      // The others write without the node for a while before it returns.
      await writers.more(people, 30_000);
      leader.start();
      await cluster.ready(30_000);
      await writers.more(people, 30_000);
      context.diagnostic(`kill ${kill} at ${clock}: ${leader.name}, ${Math.round(silences.at(-1))} ms, ${writers.acked.size - before_} acknowledged since`);
    }
  } finally {
    await writers.settle(30_000);
  }
  const seconds = (performance.now() - start) / 1000;
  await cluster.ready();
  await cluster.level();

  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events();
  const audits = cluster.nodes.map(node => writers.audit(histories[node.name]));
  const lost = Math.max(...audits.map(audit => audit.lost));
  const twice = Math.max(...audits.map(audit => audit.twice));
  const rows = [
    ['kills', kills], ['seconds', seconds.toFixed(1)], ['acknowledged', writers.acked.size],
    ['messages/s', (writers.acked.size / seconds).toFixed(0)],
    ['unknown at the end', writers.open.size], ['answers that said wait', writers.refusals], ['moves to another node', writers.reconnects],
    ['lost', lost], ['twice', twice],
    ['kill to first new acknowledgement, median ms', Math.round(median(silences))],
    ['kill to first new acknowledgement, worst ms', Math.round(Math.max(...silences))]];
  console.log(rows.map(([name, value]) => `  ${name.padEnd(48)}${value}`).join('\n'));

  assert.deepEqual(differences(histories), []);
  for (const { wrong } of audits) assert.deepEqual(wrong.slice(0, 5), []);
  assert.deepEqual(writers.problems.slice(0, 5), []);
  assert.equal(writers.open.size, 0, 'everything that was sent got its answer');
  await until('no node remembers another leader', async () =>
    new Set(await Promise.all(cluster.nodes.map(async node => (await node.status()).cluster.term))).size === 1);
});
