// Nodes of the release build for the benchmarks, with an empty or a long history, and the programs
// that measure them.
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { fillOptions, makeTeam, roomsFor, teamOptions } from './team.mjs';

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
export const OLD_RELEASE = '0.7.0';
/* Returns the program of that release. The first call builds it. */
export const oldRelease = () => execFileSync(path.join(top, 'scripts/old-release'), [OLD_RELEASE, 'optimised'], { encoding: 'utf8' }).trim();
const OLD_FORMAT = '7';

export const say = text => process.stderr.write(`${text}\n`);

/* The arguments with which the load signs in to the cluster that is being measured. */
let signedIn = [];

/* Starts a program that ends with this process at the latest. */
export function start(program, args, core) {
  const isOnCore = core !== undefined && isPinned;
  const sized = program === loadProgram ? [...args, '--text', String(setting.text), ...signedIn] : args;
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

/* What a comparison changes: the events that the nodes have when they start, the people with
 * accounts (0 = an open cluster), the program if it is another release, the nodes and open rooms
 * of `commit` and `cross`, and the bytes of a text. `populate` replaces makeTeam. `around` is a
 * further load, and calls the measurement. `isBusy` turns on the work of `push` and `retention`. */
export const setting = { events: 0, people: 10_000, program: undefined, nodes: 3, rooms: 1, text: 100,
  populate: undefined, around: use => use(), isBusy: false };

/* Clusters with accounts or a long history. Making one takes up to minutes, so they are kept until
 * this process ends. */
const prepared = new Map();
process.on('exit', () => {
  for (const { cluster } of prepared.values()) fs.rmSync(cluster.dir, { recursive: true, force: true });
});

const bytesPerEvent = 650; // in a node's store, with a reserve

function checkDisk(count, events) {
  const { bavail, bsize } = fs.statfsSync(process.env.LIVETEA_TEST_DIR);
  const needed = (count + 1) * events * bytesPerEvent; // another node may join
  if (bavail * bsize < needed) throw new Error(`${Math.ceil(needed / 2 ** 30)} GiB of disk are needed for ${events} events on ${count} nodes`);
}

async function startAll(cluster, options) {
  cluster.options = [...nodeOptions, ...options];
  for (const node of cluster.nodes) Object.assign(node, { program: setting.program }).start();
  await cluster.ready(600_000); // the first start with a long history builds the projections
}

async function stopAll(cluster) {
  for (const node of cluster.nodes.filter(one => one.isUp)) await node.stop(60_000).catch(() => node.isUp && node.kill());
  if (cluster.deaths.length) throw new Error(`${cluster.deaths[0].node} ended by itself: ${cluster.deaths[0].code}`);
}

async function prepare(count, { events, rooms, members }) {
  const { people, populate } = setting, from = performance.now();
  say(`  preparing ${count === 1 ? 'a node' : `${count} nodes`} with ${whole(people)} people and ${whole(events)} messages`);
  checkDisk(count, events);
  const cluster = await Cluster.prepare({ nodes: count }), made = { cluster };
  try {
    const format = setting.program === undefined ? [] : ['--format', OLD_FORMAT];
    if (events > 0) made.filling = await fill(cluster, events, { more: format });
    if (people > 0 || populate) {
      await startAll(cluster, people > 0 ? fillOptions : []);
      made.team = await (populate ?? makeTeam)(cluster, people, roomsFor(rooms, members));
      cluster.hasAccounts = people > 0;
      await cluster.level(60_000);
    }
  } finally {
    await stopAll(cluster);
  }
  say(`  ${Math.round((performance.now() - from) / 1000)} s`);
  return made;
}

/* After large writes, the kernel caches a file in large pieces. It would then count a whole piece
 * as written for each page that a node changes. */
function copyByPages(from, to) {
  fs.mkdirSync(to, { mode: 0o700 });
  for (const entry of fs.readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [from, to].map(dir => path.join(dir, entry.name));
    if (entry.isDirectory()) copyByPages(source, target);
    else execFileSync('dd', [`if=${source}`, `of=${target}`, 'bs=4096', 'status=none']);
  }
}

/* Each run starts with a copy of the data, so that the messages of earlier runs do not slow it
 * down. A long history is too large for that, unless the run destroys it. */
async function clusterFor(count, content, isCopied) {
  const key = JSON.stringify([count, content, setting.people, setting.program, setting.populate?.name]);
  if (!prepared.has(key)) prepared.set(key, await prepare(count, content));
  const { cluster } = prepared.get(key);
  for (const { dataDir } of isCopied ? cluster.nodes : []) {
    const kept = `${dataDir}.kept`;
    fs.mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    if (!fs.existsSync(kept)) fs.renameSync(dataDir, kept);
    fs.rmSync(dataDir, { recursive: true, force: true });
    copyByPages(kept, dataDir);
  }
  execFileSync('sync', ['-f', cluster.dir]);
  return prepared.get(key);
}

/* Starts nodes, calls `use` to measure them, and always stops them. `core` pins their processes.
 * The first `members` people are spread over `rooms`. */
export async function withNodes(count, { core, events = setting.events, rooms = 1024, members = rooms, options = [],
  env = {}, isCopied = events === 0 }, use) {
  const { cluster, filling, team } = await clusterFor(count, { events, rooms, members }, isCopied);
  cluster.env = env;
  signedIn = team?.args ?? [];
  try {
    await startAll(cluster, [...(setting.people > 0 ? teamOptions : []), ...options]);
    if (core !== undefined && isPinned) {
      for (const node of cluster.nodes) execFileSync('taskset', ['-a', '-c', '-p', core, String(node.pid)], { stdio: 'ignore' });
    }
    return await setting.around(found => use(cluster, filling, team, found), cluster, team, core);
  } finally {
    signedIn = [];
    await stopAll(cluster);
  }
}

export const nodesOf = nodes => nodes.flatMap(node => ['--node', node.url]);
export const postsOf = nodes => nodes.flatMap(node => ['--post', node.url]);
export const pidsOf = nodes => nodes.flatMap(node => ['--pid', String(node.pid)]);

/* Measures a single node on one core, with the generator on the other. */
export const alone = args => withNodes(1, { core: nodeCore }, ({ nodes }) =>
  measure(loadProgram, [...args, ...nodesOf(nodes), ...pidsOf(nodes)], { core: loadCore }));

/* Sends 100 messages a second on one node to at least 50 pages on another. */
export const across = ({ nodes }, seconds, warm, ...more) => measure(loadProgram, ['fanout', '--browsers', String(Math.max(50, setting.rooms)),
  '--rooms', String(setting.rooms), '--rate', '100', '--seconds', seconds.toFixed(2), '--warm', String(warm), ...more,
  ...nodesOf([nodes[1]]), ...postsOf([nodes[0]]), ...pidsOf(nodes)]);

/* Values that must be 0 in every run. */
export function faultsOf(run, what) {
  return ['missing', 'twice', 'closed', 'failed', 'lost', 'refused']
    .filter(name => run[name] > 0).map(name => `${what}: ${run[name]} ${name}`);
}

/* The processor time of all threads of a process. The scheduler counts it in nanoseconds. */
export const cpuMs = ({ pid }) => fs.readdirSync(`/proc/${pid}/task`)
  .reduce((sum, task) => sum + Number(fs.readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8').split(' ')[0]) / 1e6, 0);

export const coresOf = run => ({ node: run.node_cores, generator: run.own_cores });

export function median(values) {
  const sorted = values.filter(Number.isFinite).sort((a, b) => a - b);
  if (sorted.length === 0) return null;
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

export const whole = value => Math.round(value).toLocaleString('en-US');

export const short = value => {
  if (value === null || value === undefined) return '-';
  if (value >= 1000) return whole(value);
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
};

/* "median (lowest to highest)", or only the value if all are the same. */
export function spread(values) {
  const [low, high] = [Math.min(...values), Math.max(...values)].map(short);
  return values.length === 0 || low === high ? short(median(values)) : `${short(median(values))} (${low} to ${high})`;
}

/* Aligns rows of cells as a Markdown table. */
export function table([head, ...rows]) {
  const widths = head.map((cell, i) => Math.max(cell.length, 1, ...rows.map(row => row[i].length)));
  return [head, widths.map(width => '-'.repeat(width)), ...rows]
    .map(row => `| ${row.map((cell, i) => cell.padEnd(widths[i])).join(' | ')} |`).join('\n');
}
