// The cost of a long history: a restart, a new node, and a node that heals.
import fs from 'node:fs';
import { request } from '../lib/http.mjs';
import { pause, until } from '../lib/wait.mjs';
import { loadProgram, measure, nodesOf, pidsOf, setting, withNodes } from './nodes.mjs';

/* Resolves to the time from exec until /readyz succeeds, and the memory of the process then. */
export async function startTime(node) {
  const from = performance.now();
  node.start();
  for (;;) {
    const ready = await request(`${node.url}/readyz`, { ms: 2000 }).then(({ status }) => status === 200, () => false);
    if (ready) break;
    if (!node.isUp) throw new Error(node.logTail());
    await pause(2);
  }
  const seconds = (performance.now() - from) / 1000;
  const text = fs.readFileSync(`/proc/${node.pid}/status`, 'utf8');
  const kibibytes = name => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)[1]);
  return { seconds, rss: kibibytes('VmRSS') * 1024, anon: kibibytes('RssAnon') * 1024 };
}

/* A node is ready before it has built its projections for the first time. */
export async function awaitProjections({ nodes: [node] }) {
  await until('the projections are built', async () => {
    const { chat } = await node.status();
    return chat.projected >= chat.events;
  }, 3_600_000, 500);
}

/* A follower is stopped and started again; the others go on. */
async function restartFollower(cluster) {
  const [node] = await cluster.followers();
  const code = await node.stop();
  if (code !== 0) throw new Error(`${node.name} stopped with ${code}`);
  return startTime(node);
}

export const restart = {
  id: 'F11', what: 'a follower restarts with a long history',
  figures: { seconds: { says: 'until it is ready, s' }, rss: { says: 'resident memory then, MB' },
             anon: { says: 'without the mapped history, MB' } },
  async run({ events }) {
    const run = await withNodes(3, { events }, restartFollower);
    const empty = await withNodes(3, { events: 0 }, restartFollower);
    return { raw: { run, empty }, faults: [], values: { seconds: run.seconds, rss: run.rss / 1e6, anon: run.anon / 1e6 },
             limits: { seconds: empty.seconds, rss: empty.rss / 1e6, anon: empty.anon / 1e6 } };
  } };

/* Adds a node with an empty disk and removes it again. Resolves to the seconds from exec to
 * ready. */
async function joinEmpty(cluster, events) {
  const from = performance.now();
  const node = await cluster.startNode({ program: setting.program });
  const added = await (await cluster.leader()).admin('POST', 'members', { name: node.name, address: node.address });
  if (added.status !== 200) throw new Error(`members add: ${added.status} ${added.text}`);
  while (!await node.isReady()) {
    if (!node.isUp) throw new Error(node.logTail());
    await pause(20);
  }
  const seconds = (performance.now() - from) / 1000;
  const removed = await (await cluster.leader()).admin('DELETE', `members/${node.name}`);
  if (removed.status !== 200) throw new Error(`members remove: ${removed.status} ${removed.text}`);
  await node.end(60_000);
  fs.rmSync(node.dataDir, { recursive: true, force: true });
  cluster.nodes = cluster.nodes.filter(one => one !== node);
  return { seconds, events };
}

export const backfill = {
  id: 'F12', what: 'a new node fetches that history',
  figures: { rate: { says: 'events/s', more: true }, snapshot: { says: 'longest snapshot, ms' } },
  run: ({ events }) => withNodes(3, { events, options: ['--store-keep-log', '256'] }, async (cluster, filling) => {
    const load = await measure(loadProgram, ['commit', '--in-flight', '64', '--seconds', '3', ...nodesOf(cluster.nodes), ...pidsOf(cluster.nodes)]);
    const said = await Promise.all(cluster.nodes.map(node => node.status()));
    const snapshots = said.reduce((sum, { raft }) => sum + raft.snapshots, 0);
    const joined = await joinEmpty(cluster, await cluster.level());
    return { raw: { load, joined, snapshots, filling }, faults: snapshots > 0 ? [] : ['no snapshot was made'],
             values: { snapshot: Math.max(...said.map(({ raft }) => raft.snapshot_max_ms ?? 0)), rate: joined.events / joined.seconds },
             limits: { rate: filling.events / filling.append_s } };
  }) };

/* Empties a follower's disk. Resolves to the seconds from exec until it is ready and votes. */
async function healEmpty(cluster) {
  const [node] = await cluster.followers();
  await node.kill();
  fs.rmSync(node.dataDir, { recursive: true });
  const from = performance.now();
  node.start();
  const votes = ({ name, role }) => name === node.name && role === 'voter';
  await until(`${node.name} votes again`, async () =>
    await node.isReady() && (await node.status()).members.some(votes), 600_000, 20);
  return (performance.now() - from) / 1000;
}

export const heal = {
  what: 'a node that has lost that history heals',
  figures: { seconds: { says: 'until it votes again, s' },
             ratio: { says: "times as long as a new node's backfill" } },
  run: ({ events }) => withNodes(3, { events }, async cluster => {
    const joined = await joinEmpty(cluster, await cluster.level());
    const seconds = await healEmpty(cluster);
    return { raw: { joined }, faults: [], values: { seconds, ratio: seconds / joined.seconds } };
  }) };
