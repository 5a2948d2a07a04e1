// Chaos: real nodes with one fault after another, while clients write and pages read. Afterwards
// each node's history is compared with everything that clients and pages saw.
//
//   start, a leader, calm, faults for some time, heal all, clients finish, nodes are level, check
//
// The seed determines the random choices of a run, but not the timing of the machines.
// scripts/chaos starts this in its own namespaces and explains the options. Exit: 0 if all promises
// were kept (with --expect: if that error was found), 1 if not, 2 for invalid arguments, 77 if
// something is missing here (only with --strict).
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../lib/formats.mjs';
import { json } from '../lib/http.mjs';
import { pause, until, within } from '../lib/wait.mjs';
import { check, errorNames } from './checker.mjs';
import { faults, possible, release, strike, usual } from './faults.mjs';
import { stateOf } from './changes.mjs';
import { Client, History, Watcher } from './clients.mjs';
import { p10Of, printSeed, report } from './report.mjs';
import { ChaosCluster } from './cluster.mjs';
import { Pages, pageRooms } from './pages.mjs';
import { Program } from './programs.mjs';
import { Streamer, checkStreams, openStreamRoom, streamRoom } from './streamers.mjs';
import { Uploader, filesAtTheEnd } from './uploaders.mjs';

const RATE = Number(process.env.LIVETEA_RATE ?? 100); // commands per second, from all clients
const UPLOAD_EVERY_MS = 500; // for each node
const CALM_MS = 3000;
const CLIENTS_A_NODE = 2;
const MEMORY_EVERY_MS = 60_000;
const rooms = ['tea', 'coffee'];
process.setMaxListeners(32); // each disk has a listener for the exit

function usage(text) {
  console.error(`chaos: ${text}`);
  process.exit(2);
}

function argumentsOf(argv) {
  const options = { seconds: 60, rounds: null, seeds: [1, 1], nodes: 3, faults: null, keep: null, report: null, expect: null,
    isStrict: false, isLoopback: false, isShort: false, isMixed: false, hasLimits: false };
  const number = (text, from, to) => {
    if (!/^\d+$/.test(text ?? '') || Number(text) < from || Number(text) > to) usage(`'${text}' is not a number from ${from} to ${to}`);
    return Number(text);
  };
  for (let i = 0; i < argv.length; i++) {
    switch (argv[i]) {
      case '--seconds': options.seconds = number(argv[++i], 5, 86_400); break;
      case '--nodes': options.nodes = number(argv[++i], 3, 5); break;
      case '--seeds': {
        const [from, to = from] = (argv[++i] ?? '').split('..');
        options.seeds = [number(from, 0, 1e9), number(to, 0, 1e9)];
        break;
      }
      case '--faults': options.faults = (argv[++i] ?? '').split(',').filter(Boolean); break;
      case '--rounds': options.rounds = number(argv[++i], 1, 10_000); break;
      case '--short': options.isShort = true; break;
      case '--mixed': options.isMixed = true; break;
      case '--limits': options.hasLimits = true; break;
      case '--strict': options.isStrict = true; break;
      case '--loopback': options.isLoopback = true; break;
      case '--expect': options.expect = argv[++i]; break;
      case '--report': options.report = argv[++i] ?? usage('--report needs a file'); break;
      case '--keep': options.keep = argv[++i] ?? usage('--keep needs a directory'); break;
      default: usage(`unknown argument '${argv[i]}'`);
    }
  }
  if (options.nodes === 4) usage('--nodes must be 3 or 5');
  if (options.isShort) options.rounds ??= 1;
  if (options.expect !== null && !errorNames[options.expect]) usage(`unknown error '${options.expect}', not one of ${Object.keys(errorNames).join(', ')}`);
  for (const name of options.faults ?? []) if (!faults[name]) usage(`unknown fault '${name}', not one of ${Object.keys(faults).join(', ')}`);
  return options;
}

/* mulberry32 */
function randomOf(seed) {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

function shuffled(list, random) {
  const order = [...list];
  for (let i = order.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1));
    [order[i], order[j]] = [order[j], order[i]];
  }
  return order;
}

/* Resolves to what the node shows of each message now: {number: state}. */
async function statesOf(node) {
  const states = {};
  for (const room of [...rooms, ...(node.cluster.isApart ? pageRooms : [])]) {
    for (let after = 0; ;) {
      const { value } = await json(`${node.url}/api/rooms/${room}/messages?after=${after}&limit=500`);
      if (value.messages.length === 0) break;
      for (const { number, text, removed = false, reactions = [] } of value.messages) {
        states[number] = stateOf(removed, text, reactions.map(({ emoji, count }) => [emoji, count]));
        after = number;
      }
    }
  }
  return states;
}

const hasFormat = cluster => until('the cluster uses its newest format', async () =>
  (await cluster.nodes[0].status()).cluster.format === (cluster.isMixed ? OLDEST_FORMAT : NEWEST_FORMAT));

async function settleIn(cluster, history, random, onProblem) {
  const clients = [], watchers = [], streamers = [], known = rooms.map(() => []);
  const count = cluster.nodes.length * CLIENTS_A_NODE;
  const address = i => (cluster.isApart ? `10.77.0.${100 + i}` : `127.2.0.${1 + i}`);
  for (let i = 0; i < count; i++) {
    clients.push(new Client({ history, cluster, sub: `a${i}`, at: i, room: rooms[i % 2], localAddress: address(i), random, onProblem, everyMs: (1000 * count) / RATE }));
  }
  cluster.nodes.forEach((_, i) => watchers.push(
    new Watcher({ history, cluster, sub: `s${i}`, at: i, room: rooms[i % 2], localAddress: address(count + i), random, onProblem })));
  for (let i = 0; i < cluster.nodes.length; i++) {
    const by = `robot-${i}`;
    const { value, text } = await cluster.nodes.at(-1).admin('POST', '/api/bots', { name: by });
    if (!value?.token) throw new Error(`${by} got no token: ${text}`);
    const robot = { history, cluster, at: i, room: rooms[i % 2], localAddress: address(count + cluster.nodes.length + i), random, onProblem, by, token: value.token };
    clients.push(new Program({ ...robot, sub: `p${i}`, known: known[i % 2], everyMs: (1000 * count) / RATE }));
    clients.push(new Uploader({ ...robot, sub: `f${i}`, known: [], everyMs: UPLOAD_EVERY_MS }));
    streamers.push(new Streamer({ ...robot, sub: `t${i}`, everyMs: (1000 * count) / RATE }));
  }
  await openStreamRoom(cluster.nodes.at(-1));
  return { clients, watchers, streamers };
}

async function runSeed(seed, options, isApart) {
  const random = randomOf(seed);
  const history = new History();
  const problems = [];
  const cluster = await ChaosCluster.build({ nodes: options.nodes, isApart, options: ['--chat-rate', '0', '--store-keep-log', '256', '--files-min-free', '100MiB'] });
  const say = text => process.env.LIVETEA_VERBOSE === '1' && console.log(`  ${new Date().toISOString().slice(11, 23)} ${text}`);
  const onExit = () => release(cluster);
  process.once('exit', onExit);
  let keep = options.keep !== null, watch, pages;
  const memory = [];
  try {
    // The old release founds a mixed cluster. The seed decides whether it keeps the majority.
    cluster.isMixed = options.isMixed;
    for (const node of options.isMixed ? cluster.nodes : []) node.program = process.env.LIVETEA_OLD_BIN;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await cluster.leader();
    await hasFormat(cluster);
    for (const node of options.isMixed ? cluster.nodes.slice(Math.floor(options.nodes / 2) + seed % 2) : []) {
      await node.stop();
      node.program = undefined;
      await node.start().ready();
    }
    const { clients, watchers, streamers } = await settleIn(cluster, history, random, text => problems.push(text));
    // A browser runs only where it has no way out.
    if (isApart) pages = await Pages.open({ cluster, history, random: randomOf(~seed), onProblem: text => problems.push(text) });
    const writers = [...clients, ...streamers, ...pages?.people ?? []];
    const working = [...writers.map(client => client.write()), ...watchers.map(watcher => watcher.watch())];
    await pause(CALM_MS);

    const begin = performance.now();
    const founders = [...cluster.nodes];
    const look = () => memory.push({ s: Math.round((performance.now() - begin) / 1000), nodes: founders.map(node => node.memory) });
    look();
    watch = setInterval(look, MEMORY_EVERY_MS);
    const names = possible(cluster, options.faults ?? usual).able;
    const holdMs = options.isShort ? [1000, 2000] : [1500, 4500];
    let left = options.rounds === null ? Infinity : options.rounds * names.length;
    for (let order = []; left > 0 && (options.rounds !== null || performance.now() - begin < options.seconds * 1000); left--) {
      if (order.length === 0) order = shuffled(names, random);
      const name = order.pop();
      await strike(cluster, name, { random, history, say, holdMs }).catch(error => {
        problems.push(`${name}: ${error.message}`);
        return cluster.heal().catch(failure => problems.push(failure.message));
      });
      for (const one of [...clients, ...watchers]) one.goHome();
      await pause(500 + random() * 1000);
    }

    await cluster.heal().catch(error => problems.push(error.message));
    history.add({ op: 'healed' });
    const healedAt = performance.now();
    await pause(2000);
    for (const client of writers) client.finish();
    await within('end of all clients', Promise.all(working.slice(0, writers.length)), 30_000).catch(error => problems.push(`${error.message}; ${clients.map(client => `${client.sub}: ${client.isConnected ? 'connected' : client.lastFailure}`).join(', ')}`));
    for (const client of writers) client.giveUp();
    await cluster.settle().catch(error => problems.push(error.message));
    const levelMs = performance.now() - healedAt;
    const histories = [];
    for (const node of cluster.nodes) {
      const events = await node.events().catch(() => null);
      histories.push(events);
      const log = events && events.map(({ number, id, text, room, type, about, reply_to: quoted, sender: by }) =>
        [number, history.ids.get(id) ?? text, room, { type, about: about ?? quoted, by, text }]);
      const states = log && await statesOf(node).catch(error => {
        problems.push(`${node.name} does not list its messages: ${error.message}`);
        return null;
      });
      history.add({ op: 'final', n: node.number, log, states });
    }
    let streams;
    for (const node of streamers.length > 0 ? cluster.nodes : []) {
      streams = await checkStreams(node, streamers).catch(error => ({ problems: [`streams: ${error.message}`] }));
      problems.push(...streams.problems);
    }
    // Give the last diff time to reach the pages.
    const last = Math.max(...histories.map(events => events?.at(-1)?.number ?? 0));
    const lastOf = room => (histories[0] ?? []).findLast(event => event.room === room && !event.type)?.number ?? 0;
    await until(`all pages show number ${last}`, () => watchers.every(one => one.isConnected) &&
      [...clients, ...watchers].every(one => one instanceof Program || one.seen >= lastOf(one.room)), 15_000).catch(() => {});
    problems.push(...await pages?.problemsAtTheEnd(histories.find(Boolean) ?? []) ?? []);
    await pages?.close();
    look();
    const seconds = memory.at(-1).s;
    const seen = history.records.slice();
    for (const one of [...clients, ...watchers]) {
      one.stop();
      one.leave();
    }
    await Promise.allSettled(working);
    await filesAtTheEnd(cluster, history, histories.find(Boolean) ?? [], clients.at(-1)).then(records => {
      seen.push(...records);
      history.records.push(...records);
    }, error => problems.push(`files: ${error.message}`));
    for (const { node, code, signal } of cluster.deaths) problems.push(`${node} ended by itself with ${code ?? signal}`);
    const result = check(seen, { isTimed: !options.isShort, streamRoom });
    const complaints = cluster.nodes.flatMap(node => node.log().match(/ERROR: (Address|Thread|Leak|Undefined)\w*Sanitizer.*|runtime error: .*/g) ?? []);
    for (const complaint of new Set(complaints)) problems.push(`a sanitizer reported: ${complaint}`);
    const digests = histories.filter(Boolean).map(events => events.at(-1)?.digest);
    if (new Set(digests).size > 1) problems.push(`the digests differ: ${digests.join(' ')}`);
    // Times must never go back, even if the clocks did.
    const back = (histories.find(Boolean) ?? []).find((event, i, all) =>
      i > 0 && event.at < all[i - 1].at && event.type !== 'time_set_back');
    if (back) problems.push(`number ${back.number} is older than the one before it: ${back.at}`);
    keep ||= problems.length > 0 || result.errors.length > 0;
    keep ||= options.hasLimits && p10Of([result]).isKept === false;
    if (keep) for (const node of cluster.nodes) node.said = await node.status().catch(error => error.message);
    return { seed, nodes: options.nodes, seconds, ...result, problems, memory, levelMs, streams, pages: pages?.figures };
  } finally {
    clearInterval(watch);
    await pages?.close();
    if (keep) keepAll(cluster, history, seed, options.keep);
    await cluster.close();
    process.off('exit', onExit);
  }
}

/* Saves what is needed to find the error: the history, the nodes' logs, their last status and their
 * files. */
function keepAll(cluster, history, seed, where) {
  const dir = where ?? fs.mkdtempSync(path.join(process.env.LIVETEA_CHAOS_KEEP ?? os.tmpdir(), 'livetea-chaos-failed-'));
  fs.mkdirSync(dir, { recursive: true });
  fs.writeFileSync(path.join(dir, `seed-${seed}.ndjson`), history.records.map(record => JSON.stringify(record)).join('\n') + '\n');
  for (const node of [...cluster.nodes, cluster.spare]) {
    const name = path.join(dir, `seed-${seed}-${node.name}`);
    if (fs.existsSync(node.logFile)) fs.copyFileSync(node.logFile, `${name}.log`);
    const raft = path.join(node.dataDir, 'raft');
    const files = fs.existsSync(raft) ? fs.readdirSync(raft).map(file => `${file} ${fs.statSync(path.join(raft, file), { throwIfNoEntry: false })?.size}`) : [];
    fs.writeFileSync(`${name}.json`, JSON.stringify({ files, said: node.said }, null, 1));
  }
  console.log(`history and logs of seed ${seed}: ${dir}`);
}

const isCheck = process.argv[2] === '--check'; // only checks the arguments, for scripts/chaos
const options = argumentsOf(process.argv.slice(isCheck ? 3 : 2));
if (isCheck) process.exit(0);
const problem = options.isLoopback ? 'as was asked for' : ChaosCluster.problem();
if (problem && options.isStrict) {
  console.log(`skipped: ${problem}`);
  process.exit(77);
}
if (problem) console.log(`${problem}: the nodes share this machine's loopback and disk`);
else ChaosCluster.lay(options.nodes * (CLIENTS_A_NODE + 2));
const { able, left } = possible({ size: options.nodes, ...ChaosCluster.means(!problem) }, options.faults ?? usual);
if (left.length) console.log(`left out: ${left.join('; ')}`);
if (able.length === 0) usage('none of these faults is possible here');
const results = [];
for (let seed = options.seeds[0]; seed <= options.seeds[1]; seed++) {
  const result = await runSeed(seed, options, !problem);
  printSeed(result);
  results.push(result);
}
const about = { nodes: options.nodes, seeds: options.seeds, faults: able, left, commandsPerSecond: RATE, cpus: os.availableParallelism(), isApart: !problem, isShort: options.isShort, isMixed: options.isMixed };
const { errors, failed, p10 } = report(results, { about, file: options.report });
if (options.expect !== null) {
  const found = errors[options.expect] ?? 0;
  console.log(found ? `as expected: ${options.expect} ${found}` : `expected ${options.expect}, but did not find it`);
  process.exit(found ? 0 : 1);
}
process.exit(failed || (options.hasLimits && p10.isKept === false) ? 1 : 0);
