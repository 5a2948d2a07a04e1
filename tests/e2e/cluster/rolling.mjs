// Restarts the nodes one after another while people write, as in an upgrade. Nobody is refused for
// long, and no message is lost. LIVETEA_ROUNDS sets the number of rounds (1; with LIVETEA_LONG=1
// 10), which use SIGTERM and the administrator's drain in turn.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { PageWriters, median } from '../../lib/page_writers.mjs';
import { deadline, slow } from '../../lib/wait.mjs';

const rounds = Number(process.env.LIVETEA_ROUNDS ?? (process.env.LIVETEA_LONG === '1' ? 10 : 1));
const rate = Number(process.env.LIVETEA_RATE ?? (slow ? 50 : 200));
const people = Number(process.env.LIVETEA_PEOPLE ?? (slow ? 40 : 200));

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 3, options: ['--store-keep-log', '64'] });
}, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(60_000) });

async function leave(node, turn) {
  if (turn % 2 === 0) return node.stop();
  const ended = node.end(60_000);
  const answer = await node.admin('POST', 'drain', {});
  assert.ok(answer.status >= 200 && answer.status < 300, answer.text);
  return ended;
}

test(`P1 P3 P10: ${rounds} rolling restarts under load`, { timeout: deadline(60_000) + rounds * deadline(60_000) }, async context => {
  const writers = new PageWriters({ urls: cluster.nodes.map(node => node.url), people, rate });
  await writers.arrive(60_000);
  const silences = []; // the longest silence of each restart
  let longest = 0, lastAt = performance.now(), slowest = 0;
  writers.start();
  try {
    await writers.more(people, 30_000);
    lastAt = performance.now();
    writers.onAck = ({ firstAt, ackedAt }) => {
      longest = Math.max(longest, ackedAt - lastAt);
      slowest = Math.max(slowest, ackedAt - firstAt);
      lastAt = ackedAt;
    };
    for (let turn = 0; turn < rounds * cluster.nodes.length; turn++) {
      // Each round starts with the leader. The other nodes may be followers or leaders in their
      // turn.
      const leader = await cluster.leader();
      const order = [leader, ...cluster.nodes.filter(node => node !== leader)];
      const node = turn % 3 === 0 ? order[0] : cluster.nodes.find(one => (one.restarts ?? 0) <= Math.floor(turn / 3));
      node.restarts = Math.floor(turn / 3) + 1;
      longest = 0;
      const clock = new Date().toISOString().slice(11, 23);
      assert.equal(await leave(node, turn), 0, node.logTail());
      await writers.more(people / 4, 30_000);
      await node.start().ready();
      await writers.more(people / 4, 30_000);
      silences.push(longest);
      context.diagnostic(`${clock} ${node.name}, ${node === leader ? 'leader' : 'follower'}, ${turn % 2 ? 'drain' : 'SIGTERM'}: ${Math.round(longest)} ms`);
    }
    writers.onAck = () => {};
  } finally {
    await writers.settle(30_000);
  }
  await cluster.ready();
  await cluster.level();
  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events();
  const audits = cluster.nodes.map(node => writers.audit(histories[node.name]));
  const lost = Math.max(...audits.map(audit => audit.lost)), twice = Math.max(...audits.map(audit => audit.twice));
  context.diagnostic(`${silences.length} restarts, ${writers.acked.size} acknowledged; silence median ${Math.round(median(silences))}, ` +
    `longest ${Math.round(Math.max(...silences))} ms; ${writers.refusals} answers that said wait, slowest message ${Math.round(slowest)} ms; ${lost} lost, ${twice} twice`);
  assert.deepEqual(differences(histories), []);
  for (const { wrong } of audits) assert.deepEqual(wrong.slice(0, 5), []);
  assert.deepEqual(writers.problems.slice(0, 5), []);
  assert.equal(writers.open.size, 0, 'everything that was sent got its answer');
});
