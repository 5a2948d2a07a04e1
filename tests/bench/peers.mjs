// Compares Live Tea with its earlier releases, and with Debian's etcd and NATS JetStream: three
// nodes of each on one core, the generator on the other, and the same messages.
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { freePorts } from '../lib/cluster.mjs';
import { json, postJson } from '../lib/http.mjs';
import { pause, until } from '../lib/wait.mjs';
import { faultsOf, isPinned, limitProgram, loadCore, loadProgram, measure, median, nodeCore, oldRelease, pidsOf, say, short, withNodes } from './nodes.mjs';

export const levels = [1, 64, 1024];
const places = ['/usr/bin', '/usr/sbin', '/usr/local/bin'];
export const find = program => places.map(place => path.join(place, program)).find(file => fs.existsSync(file));

/* Starts three servers with `argsOf(server, all)`, waits for `ready(all)`, and calls `use`. Always
 * stops them and deletes their data. */
async function withServers(program, argsOf, ready, use) {
  const dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR, 'peer-'));
  const ports = await freePorts(6);
  const all = [0, 1, 2].map(i => ({ name: `peer-${i + 1}`, dir: path.join(dir, `peer-${i + 1}`),
    client: ports[2 * i], cluster: ports[2 * i + 1] }));
  const kill = () => { for (const { child } of all) child?.kill('SIGKILL'); };
  process.on('exit', kill);
  const isUp = ({ child }) => child.exitCode === null && child.signalCode === null;
  const logOf = ({ name }) => fs.readFileSync(path.join(dir, `${name}.log`), 'utf8').slice(-2000);
  try {
    for (const server of all) {
      const log = fs.openSync(path.join(dir, `${server.name}.log`), 'a');
      const command = [program, ...argsOf(server, all)];
      if (isPinned) command.unshift('taskset', '-c', nodeCore);
      server.child = spawn(command[0], command.slice(1), { stdio: ['ignore', log, log] });
      server.ended = new Promise(resolve => { server.child.on('exit', resolve); });
      server.pid = server.child.pid; // taskset replaces itself by the program
      fs.closeSync(log);
    }
    await until(`${path.basename(program)} is ready`, () => {
      const dead = all.find(server => !isUp(server));
      return dead ? { dead } : ready(all);
    }, 30_000).then(({ dead }) => { if (dead) throw new Error(`${dead.name} ended: ${logOf(dead)}`); });
    const result = await use(all);
    const dead = all.filter(server => !isUp(server));
    if (dead.length) throw new Error(`${dead.map(({ name }) => name).join(', ')} ended during the run: ${logOf(dead[0])}`);
    return result;
  } finally {
    kill();
    await Promise.all(all.map(({ ended }) => ended));
    process.off('exit', kill);
    fs.rmSync(dir, { recursive: true, force: true });
  }
}

const load = (to, urls, servers, { seconds }, connections = Math.max(...levels)) => measure(loadProgram, ['write', '--to', to,
  '--in-flight', levels.join(), '--connections', String(connections), '--seconds', String(seconds), ...urls.flatMap(url => ['--node', url]), ...pidsOf(servers)], { core: loadCore });

/* Sends a request of JetStream's API. Resolves to its answer. */
const jetstream = (port, subject, body) => new Promise((resolve, reject) => {
  const socket = net.connect(port, '127.0.0.1');
  const text = JSON.stringify(body);
  let seen = '';
  socket.setTimeout(5000, () => socket.destroy(new Error(`no answer to ${subject}`)));
  socket.on('error', reject);
  socket.on('data', some => {
    seen += some;
    const answer = /MSG _INBOX\.setup 1 +\d+\r\n([^\r]*)\r\n/.exec(seen);
    if (!answer) return;
    socket.destroy();
    resolve(JSON.parse(answer[1]));
  });
  socket.write(`CONNECT {"verbose":false}\r\nSUB _INBOX.setup 1\r\nPUB ${subject} _INBOX.setup ${text.length}\r\n${text}\r\n`);
});

const loopback = port => `http://127.0.0.1:${port}`;

export const etcdArgs = ({ name, dir, client, cluster }, all) => ['--name', name, '--data-dir', dir,
  '--listen-client-urls', loopback(client), '--advertise-client-urls', loopback(client),
  '--listen-peer-urls', loopback(cluster), '--initial-advertise-peer-urls', loopback(cluster),
  '--initial-cluster', all.map(one => `${one.name}=${loopback(one.cluster)}`).join()];

export async function isEtcdReady(all) {
  const said = await Promise.all(all.map(({ client }) => json(`${loopback(client)}/health`)));
  return said.every(({ value }) => value.health === 'true');
}

export async function etcdLeader(all) {
  const said = await Promise.all(all.map(async ({ client }) =>
    JSON.parse((await postJson(`${loopback(client)}/v3/maintenance/status`, {})).text)));
  return all.find((_, i) => said[i].leader === said[i].header.member_id);
}

const runJetstream = (how, connections) => withServers(find('nats-server'),
  ({ name, dir, client, cluster }, all) => ['--name', name, '--jetstream', '--store_dir', dir,
    '--addr', '127.0.0.1', '--port', String(client), '--cluster_name', 'bench',
    '--cluster', `nats://127.0.0.1:${cluster}`, '--routes', all.map(one => `nats://127.0.0.1:${one.cluster}`).join()],
  async all => {
    const made = await jetstream(all[0].client, '$JS.API.STREAM.CREATE.BENCH',
      { name: 'BENCH', subjects: ['bench.*'], storage: 'file', num_replicas: 3, retention: 'limits', discard: 'old' });
    if (made.error) throw new Error(made.error.description);
    return made;
  },
  async all => {
    const info = () => jetstream(all[0].client, '$JS.API.STREAM.INFO.BENCH', {});
    const { cluster: { leader } } = await info();
    const targets = all.filter(({ name }) => how.spread || name === leader);
    const run = await load('nats', targets.map(({ client }) => `nats://127.0.0.1:${client}`), all, how, connections);
    return { run, stored: (await info()).state.messages };
  });

/* Release 0.1.0 cannot list all kinds of events, so this asks /status, which lags a little. */
const storedIn = node => pause(1000).then(async () => (await node.status()).chat.events);

const runLiveTea = (how, program) => withNodes(3, { core: nodeCore, events: 0, program }, async cluster => {
  const targets = how.spread ? cluster.nodes : [await cluster.leader()];
  const run = await load('livetea', targets.map(node => node.url), cluster.nodes, how);
  return { run, stored: await storedIn(cluster.nodes[0]) };
});

/* `run` measures a store of three nodes with {seconds, spread}. The messages go to the leader, or
 * to all nodes if `spread` is true. Resolves to the generator's figures and the messages stored. */
const stores = {
  'Live Tea': { run: how => runLiveTea(how) },
  '0.1.0': { run: how => runLiveTea(how, oldRelease('0.1.0')) },
  '0.2.0': { run: how => runLiveTea(how, oldRelease('0.2.0')) },
  etcd: {
    program: 'etcd', package: 'etcd-server',
    run: how => withServers(find('etcd'), etcdArgs, isEtcdReady, async all => {
      const targets = how.spread ? all : [await etcdLeader(all)];
      const run = await load('etcd', targets.map(({ client }) => loopback(client)), all, how);
      const keys = text => Buffer.from(text).toString('base64');
      const { text } = await postJson(`${loopback(all[0].client)}/v3/kv/range`, { key: keys('lobby/'), range_end: keys('lobby0'), count_only: true });
      return { run, stored: Number(JSON.parse(text).count) };
    }) },
  JetStream: {
    program: 'nats-server', package: 'nats-server', run: how => runJetstream(how) },
  'JetStream, 3 connections': {
    program: 'nats-server', package: 'nats-server', run: how => runJetstream(how, 3) },
};

function choose(wanted) {
  const [ours, ...others] = Object.keys(stores);
  const matches = (name, word) => name.toLowerCase().startsWith(word.toLowerCase());
  const unknown = wanted.find(word => !others.some(name => matches(name, word)));
  if (unknown === undefined) return [ours, ...others.filter(name => wanted.length === 0 || wanted.some(word => matches(name, word)))];
  say(`bench: there is no peer '${unknown}', only 0.1.0, 0.2.0, etcd and jetstream`);
  process.exit(2);
}

function checkPrograms(names) {
  const missing = new Set(names.map(name => stores[name]).filter(({ program }) => program && !find(program)).map(store => store.package));
  if (missing.size === 0) return;
  say(`bench: install the peers first: apt-get install ${[...missing].join(' ')}`);
  say('Debian starts them as services. Their ports are not used here, but stop them: they take time from the measured nodes.');
  process.exit(1);
}

/* Measures all stores in turn. Returns the table, its rows and what went wrong. */
export async function peers(wanted, { rounds, spread, seconds = 2 }) {
  const names = choose(wanted), faults = [];
  checkPrograms(names);
  const disk = []; // ms for an fdatasync
  const rows = levels.flatMap(level => names.map(name => ({ level, name, rate: [], p50: [], ratio: [], node: [], generator: [] })));
  for (let round = 1; round <= rounds; round++) {
    const rates = {};
    disk.push((await measure(limitProgram, ['append', process.env.LIVETEA_TEST_DIR, '0.3'])).fdatasync_p50_ms);
    for (const name of names) {
      say(`${name}, round ${round} of ${rounds}`);
      try {
        const { run, stored } = await stores[name].run({ seconds, spread });
        const accepted = levels.reduce((sum, level) => sum + run[`in_flight_${level}`].accepted, 0);
        if (stored !== accepted) faults.push(`${name}: ${accepted} were accepted and ${stored} are stored`);
        for (const row of rows.filter(one => one.name === name)) {
          const result = run[`in_flight_${row.level}`];
          faults.push(...faultsOf(result, `${name}, ${row.level} in flight`));
          row.rate.push(rates[`${name} ${row.level}`] = result.messages_per_s);
          row.p50.push(result.p50_ms);
          row.node.push(result.node_cores);
          row.generator.push(result.own_cores);
        }
      } catch (error) {
        faults.push(`${name}: ${error.message}`);
      }
    }
    for (const row of rows) {
      const ours = rates[`Live Tea ${row.level}`], theirs = rates[`${row.name} ${row.level}`];
      if (ours > 0 && theirs > 0) row.ratio.push(ours / theirs);
    }
  }
  return { rows, disk, faults, text: `${table(rows)}\nA write of 4 KiB to disk takes ${short(median(disk))} ms (${range(disk, short)}).` };
}

const range = (values, format) => (values.length ? `${format(Math.min(...values))} to ${format(Math.max(...values))}` : '-');

function table(rows) {
  const ratio = value => value.toFixed(2);
  const lines = rows.map(row => [String(row.level.toLocaleString('en-US')), row.name, short(median(row.rate)), range(row.rate, short), short(median(row.p50)),
    row.name === 'Live Tea' || row.ratio.length === 0 ? '' : `${ratio(median(row.ratio))} (${range(row.ratio, ratio)})`,
    short(median(row.node)), short(median(row.generator))]);
  lines.unshift(['in flight', '', 'messages/s', 'range', 'p50, ms', 'Live Tea / peer', 'node cores', 'generator']);
  const widths = lines[0].map((_, i) => Math.max(...lines.map(line => line[i].length)));
  return lines.map(line => line.map((cell, i) => (i === 1 ? cell.padEnd(widths[i]) : cell.padStart(widths[i]))).join('  ').trimEnd()).join('\n');
}
