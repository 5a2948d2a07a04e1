// Nodes of the release build for the benchmarks, with an empty or a long history, and the programs
// that measure them.
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { amongSidebars, makeSidebars } from './sidebars.mjs';
import { fillOptions, keepGuessing, makeTeam, teamOptions, writersRooms } from './team.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
export const top = path.resolve(here, '../..');
const build = process.env.LIVETEA_BUILD ?? path.join(top, 'build/release');
process.env.LIVETEA_BIN ??= path.join(build, 'src/app/livetea');
// Beside the build, which is on a disk. /tmp may be in memory.
process.env.LIVETEA_TEST_DIR ??= path.join(build, 'bench');
fs.mkdirSync(process.env.LIVETEA_TEST_DIR, { recursive: true });
const { Cluster } = await import('../lib/cluster.mjs');
const { fill } = await import('../lib/long_history.mjs');

export const loadProgram = path.join(build, 'tests/bench/bench_load');
export const limitProgram = path.join(build, 'tests/bench/bench_limit');
export const programs = [process.env.LIVETEA_BIN, loadProgram, limitProgram, path.join(build, 'tests/bench/bench_fill')];
export const isPinned = os.cpus().length >= 2;
export const nodeCore = '0', loadCore = '1';
/* Returns the program of an earlier release. The first call builds it. */
export const oldRelease = version => execFileSync(path.join(top, 'scripts/old-release'),
  [{ '0.1.0': '0628ad4', '0.2.0': 'e9b484f', '0.3.0': '87dbc591' }[version], 'optimised'], { encoding: 'utf8' }).trim();

export const say = text => process.stderr.write(`${text}\n`);

/* The arguments with which the load signs in to the cluster that is being measured. */
let signedIn = [];

/* Starts a program that ends with this process at the latest. */
function start(program, args, core) {
  const isOnCore = core !== undefined && isPinned;
  const sized = program === loadProgram ? [...args, '--text', String(size.text), ...signedIn] : args;
  const command = isOnCore ? ['taskset', '-c', core, program, ...sized] : [program, ...sized];
  const child = spawn(command[0], command.slice(1), { stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = () => child.kill('SIGKILL');
  process.on('exit', stop);
  return child.on('close', () => process.off('exit', stop));
}

/* Runs a program. Resolves to its output, a line of JSON. */
export function measure(program, args, { core } = {}) {
  return new Promise((resolve, reject) => {
    const child = start(program, args, core);
    let out = '';
    child.stdout.on('data', text => { out += text; });
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (code !== 0) return reject(new Error(`${path.basename(program)} ${args[0]} ended with ${code ?? signal}`));
      resolve(JSON.parse(out));
    });
  });
}

const nodeOptions = ['--http-max-per-address', '0', '--http-max-connections', '20000', '--http-threads', '1',
  '--chat-rate', '0', '--log-level', 'warn'];

/* What scripts/bench growth changes: events that the nodes have when they start, rooms in use,
 * nodes of a cluster, bytes of a text, whether somebody searches meanwhile, people with accounts,
 * wrong passwords a second, and idle pages with sidebars. */
export const usual = { events: 0, rooms: 1, nodes: 3, text: 100, searches: false, accounts: 0, guesses: 0, pages: 0 };
export const size = { ...usual };

/* The figures of the idle pages in the last run that had some. */
export const ofPages = {};

/* Clusters with a long history, by their number of nodes and events. Filling one takes minutes, so
 * they are kept until this process ends, and started again. */
const filled = new Map();
process.on('exit', () => {
  for (const { cluster } of filled.values()) fs.rmSync(cluster.dir, { recursive: true, force: true });
});

const bytesPerEvent = 650; // in a node's store, with a reserve

async function filledCluster(count, events) {
  const key = `${count} ${events}`;
  if (!filled.has(key)) {
    const { bavail, bsize } = fs.statfsSync(process.env.LIVETEA_TEST_DIR);
    const needed = (count + 1) * events * bytesPerEvent; // another node may join
    if (bavail * bsize < needed) throw new Error(`${Math.ceil(needed / 2 ** 30)} GiB of disk are needed for ${events} events on ${count} nodes`);
    say(`  filling ${count === 1 ? 'a node' : `${count} nodes`} with ${events.toLocaleString('en-US')} events`);
    const cluster = await Cluster.prepare({ nodes: count, options: nodeOptions });
    filled.set(key, { cluster });
    filled.get(key).filling = await fill(cluster, events);
    say(`  ${Math.round(filled.get(key).filling.seconds)} s`);
  }
  return filled.get(key);
}

/* A cluster with accounts or sidebars is made once. Each run starts with a copy of its data, so
 * that the messages of earlier runs do not slow it down. */
async function teamCluster(count, accounts, hasSidebars) {
  const key = `team ${count} ${accounts} ${hasSidebars}`;
  if (!filled.has(key)) {
    say(`  creating rooms${accounts > 0 ? ` and ${accounts.toLocaleString('en-US')} people` : ''} on ${count === 1 ? 'a node' : `${count} nodes`}`);
    const from = performance.now();
    const cluster = await Cluster.start({ nodes: count, options: [...nodeOptions, ...(accounts > 0 ? fillOptions : [])] });
    filled.set(key, { cluster, filling: {} });
    filled.get(key).team = await (hasSidebars ? makeSidebars(cluster, accounts) : makeTeam(cluster, accounts, writersRooms.slice(0, accounts)));
    await stopAll(cluster);
    for (const node of cluster.nodes) fs.renameSync(node.dataDir, `${node.dataDir}.kept`);
    say(`  ${Math.round((performance.now() - from) / 1000)} s`);
  }
  for (const node of filled.get(key).cluster.nodes) {
    fs.rmSync(node.dataDir, { recursive: true, force: true });
    execFileSync('cp', ['-a', `${node.dataDir}.kept`, node.dataDir]);
  }
  execFileSync('sync', ['-f', filled.get(key).cluster.dir]);
  return filled.get(key);
}

async function clusterFor(count, events) {
  if (size.accounts > 0 || size.pages > 0) return teamCluster(count, size.accounts, size.pages > 0);
  return events > 0 ? filledCluster(count, events) : { cluster: await Cluster.prepare({ nodes: count }) };
}

/* Searches for a missing word, again and again, until the returned function is called. */
function keepSearching(cluster) {
  let isDone = false;
  const searches = (async () => {
    while (!isDone) {
      const { code, err } = await cluster.cli(['search', 'zyxwvmissing'], { ms: 120_000 });
      if (code !== 0) throw new Error(`search ended with ${code}: ${err}`);
    }
  })();
  searches.catch(() => {}); // reported when it is stopped
  return () => { isDone = true; return searches; };
}

async function stopAll(cluster) {
  for (const node of cluster.nodes.filter(one => one.isUp)) await node.stop(60_000).catch(() => node.isUp && node.kill());
  if (cluster.deaths.length) throw new Error(`${cluster.deaths[0].node} ended by itself: ${cluster.deaths[0].code}`);
}

/* Calls `use` while idle pages are open. If the node has a core of its own, they get the other. */
async function withPages(cluster, team, core, use) {
  const startLoad = args => start(loadProgram, [...args, '--browsers', String(size.pages), ...nodesOf(cluster.nodes), ...pidsOf(cluster.nodes)],
    core === undefined ? undefined : loadCore);
  const { result, figures } = await amongSidebars(cluster, team, startLoad, () => use(cluster));
  say(`  processor time of each node in ${short(figures.seconds)} s: ${figures.cpu.map(short).join(', ')} s`);
  Object.assign(ofPages, figures);
  return result;
}

/* Starts nodes, calls `use` to measure them, and always stops them. `core` pins their processes.
 * `program` is another release. */
export async function withNodes(count, { core, events = size.events, options = [], env = {}, program }, use) {
  const { cluster, filling, team } = await clusterFor(count, events);
  cluster.options = [...nodeOptions, ...(size.accounts > 0 ? teamOptions : []), ...options];
  cluster.env = env;
  signedIn = team?.args ?? [];
  let stopGuessing = null;
  try {
    for (const node of cluster.nodes) Object.assign(node, { program }).start();
    await cluster.ready(120_000);
    if (core !== undefined && isPinned) {
      for (const node of cluster.nodes) execFileSync('taskset', ['-a', '-c', '-p', core, String(node.pid)], { stdio: 'ignore' });
    }
    const stopSearching = size.searches ? keepSearching(cluster) : null;
    if (size.guesses > 0) stopGuessing = keepGuessing(cluster, size.guesses);
    const result = await (size.pages > 0 ? withPages(cluster, team, core, use) : use(cluster, filling, team));
    await stopSearching?.();
    return result;
  } finally {
    if (stopGuessing) say(`  responses to wrong passwords: ${JSON.stringify(await stopGuessing())}`);
    if (filling) await stopAll(cluster);
    else await cluster.down();
  }
}

export const nodesOf = nodes => nodes.flatMap(node => ['--node', node.url]);
export const postsOf = nodes => nodes.flatMap(node => ['--post', node.url]);
export const pidsOf = nodes => nodes.flatMap(node => ['--pid', String(node.pid)]);

/* Measures a single node on one core, with the generator on the other. */
export const alone = args => withNodes(1, { core: nodeCore }, ({ nodes }) =>
  measure(loadProgram, [...args, ...nodesOf(nodes), ...pidsOf(nodes)], { core: loadCore }));

/* Values that must be 0 in every run. */
export function faultsOf(run, what) {
  return ['missing', 'twice', 'closed', 'failed', 'lost', 'refused']
    .filter(name => run[name] > 0).map(name => `${what}: ${run[name]} ${name}`);
}

export const coresOf = run => ({ node: run.node_cores, generator: run.own_cores });

export function median(values) {
  const sorted = values.filter(Number.isFinite).sort((a, b) => a - b);
  if (sorted.length === 0) return null;
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

export const short = value => {
  if (value === null || value === undefined) return '-';
  if (value >= 1000) return Math.round(value).toLocaleString('en-US');
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
};
