// A cluster of real livetea processes in a temporary directory.
//
//   const cluster = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0'] });
//   await (await cluster.leader()).kill(); ...
//   await cluster.down();
//
// Only processes started here ever get signals. Nodes that still run when the test's process
// ends are killed.
import { spawn } from 'node:child_process';
import { createHmac, randomBytes, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { json, postJson, request } from './http.mjs';
import { isRelease } from './scope.mjs';
import { deadline, pause, slow, until, within } from './wait.mjs';

export const top = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');
export const program = process.env.LIVETEA_BIN ?? path.join(top, 'build/dev/src/app/livetea');

// Nodes read all LIVETEA_ variables as settings, so do not pass on those for the tests.
const environment = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('LIVETEA_')));

/* The environment for a node whose history has bad bits. LMDB may then copy too many bytes, and the
 * address sanitizer would end the node before it could react as it does for users. */
export const uncheckedCopies = { ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:replace_intrin=0` };
/* How a node may end, by exit code or signal, when LMDB uses a damaged page. */
export const endsByDamage = [1, 'SIGSEGV', 'SIGBUS', 'SIGABRT'];

const children = new Set();
const dirs = new Set(); // of clusters that are not stopped yet
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  if (process.env.LIVETEA_KEEP === '1') return;
  for (const dir of dirs) {
    try {
      // Retry, because a killed node may still write for a moment.
      fs.rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
    } catch (error) {
      console.error(`${dir} stays: ${error.message}`);
    }
  }
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));

/* Listens on the port if it is free. Resolves to the server, or null. */
const listen = port => new Promise(resolve => {
  const server = net.createServer();
  server.once('error', () => resolve(null));
  server.listen({ port, host: '127.0.0.1', exclusive: true }, () => resolve(server));
});

/* Test files run at the same time, each in its own process, and a port must stay free while its
 * node is down. So each process takes ports in blocks: it listens on the block's first port until
 * it ends, and uses the others. */
const blockSize = 100;
async function* portsOfOurOwn() {
  for (;;) {
    const first = 12_000 + blockSize * Math.floor(Math.random() * 80);
    const holder = await listen(first);
    holder?.unref();
    for (let port = first + 1; holder && port < first + blockSize; port++) {
      const probe = await listen(port);
      if (!probe) continue;
      await new Promise(resolve => probe.close(resolve));
      yield port;
    }
  }
}
const ports = portsOfOurOwn();

/* Resolves to `count` free ports, each returned only once. They are below those that the system
 * uses for outgoing connections, and below 20,000, where those of tests/sim begin. */
export async function freePorts(count) {
  const taken = [];
  while (taken.length < count) taken.push((await ports.next()).value);
  return taken;
}

/* The sanitizer's search for leaks takes a third of a short command's time. The ordinary run has it
 * only for nodes, and for the commands that unit tests call. */
const withoutLeakCheck = { ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:detect_leaks=0` };

/* Runs the program until it ends. Resolves to {code, out, err}. */
export function run(args, { input = '', env = {}, ms = 30_000 } = {}) {
  const saving = isRelease || args[0] === 'serve' ? {} : withoutLeakCheck;
  let child;
  return within(`end of livetea ${args[0] ?? ''}`, new Promise((resolve, reject) => {
    child = spawn(program, args, { env: { ...environment, ...saving, ...env }, stdio: 'pipe' });
    children.add(child);
    let out = '', err = '';
    // A chunk may end inside a character.
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8');
    child.stdout.on('data', text => { out += text; });
    child.stderr.on('data', text => { err += text; });
    child.stdin.on('error', () => {});
    child.stdin.end(input);
    child.on('error', reject);
    child.on('close', (code, signal) => {
      children.delete(child);
      resolve({ code: code ?? signal, out, err });
    });
  }), ms).finally(() => children.has(child) && child.kill('SIGKILL')); // if it did not end in time
}

export class Node {
  constructor(cluster, number, httpPort, clusterPort) {
    this.cluster = cluster;
    this.number = number;
    this.name = `tea-${number}`;
    this.httpPort = httpPort;
    this.clusterPort = clusterPort;
    this.url = `http://127.0.0.1:${httpPort}`;
    this.dir = path.join(cluster.dir, this.name);
    this.dataDir = path.join(this.dir, 'data');
    this.logFile = path.join(this.dir, 'log');
    this.program = undefined; // another release, if set
    this.env = {}; // in addition to the cluster's
    this.join = ''; // members that it asks to join; empty for a founder
    this.child = null;
    this.ended = null; // resolves to {code, signal}
  }

  options(more = []) {
    const { cluster } = this;
    return ['--node-name', this.name, '--node-data-dir', this.dataDir,
      '--node-secret-file', cluster.secretFile,
      '--http-listen', `127.0.0.1:${this.httpPort}`,
      '--cluster-listen', `127.0.0.1:${this.clusterPort}`,
      ...(this.join ? ['--cluster-join', this.join] : cluster.size > 1 ? ['--cluster-peers', cluster.peers] : []),
      '--cluster-election-timeout', cluster.electionTimeout, '--cluster-heartbeat', cluster.heartbeat,
      '--log-format', 'text', ...cluster.options, ...more];
  }

  /* The program, after any command that runs it in a special environment. */
  command() { return [this.program ?? program]; }

  start(more = []) {
    if (this.isUp) throw new Error(`${this.name} is already running`);
    fs.mkdirSync(this.dir, { recursive: true });
    const log = fs.openSync(this.logFile, 'a');
    const [file, ...first] = this.command();
    // A test's chat begins without accounts, also behind a proxy.
    const open = { LIVETEA_ACCOUNTS_REQUIRED: 'false' };
    const child = spawn(file, [...first, 'serve', ...this.options(more)],
      { stdio: ['ignore', log, log], env: { ...environment, ...open, ...this.cluster.env, ...this.env } });
    fs.closeSync(log);
    children.add(child);
    this.child = child;
    this.isPaused = false;
    this.expectedEnd = false;
    this.ended = new Promise(resolve => {
      child.on('error', error => resolve({ code: null, signal: null, error }));
      child.on('exit', (code, signal) => {
        children.delete(child);
        if (this.child === child) this.child = null;
        if (!this.expectedEnd) this.cluster.deaths.push({ node: this.name, code, signal, ended: this.ended });
        resolve({ code, signal });
      });
    });
    return this;
  }

  get isUp() { return this.child !== null; }
  get pid() { return this.child?.pid; }

  #signal(name) {
    if (!this.child) throw new Error(`${this.name} is not running`);
    this.child.kill(name);
  }

  /* Kills the node without warning. */
  async kill() {
    this.expectedEnd = true;
    const { ended } = this;
    this.#signal('SIGKILL');
    await ended;
  }

  /* Stops the node with SIGTERM. Resolves to its exit code or the signal's name. */
  async stop(ms = 20_000) {
    this.expectedEnd = true;
    const { ended } = this;
    this.#signal('SIGTERM');
    const { code, signal } = await within(`end of ${this.name}`, ended, ms);
    return code ?? signal;
  }

  /* Waits until the node has ended by itself. Resolves to its exit code. */
  async end(ms = 20_000) {
    this.expectedEnd = true;
    this.cluster.deaths = this.cluster.deaths.filter(({ ended }) => ended !== this.ended);
    const { code, signal, error } = await within(`end of ${this.name}`, this.ended, ms);
    if (error) throw error;
    return code ?? signal;
  }

  /* Stops the node gracefully if possible, so that a sanitizer can look for leaks. */
  async leave() {
    const { ended, isPaused } = this;
    this.expectedEnd = true;
    if (!isPaused) this.#signal('SIGTERM');
    const timer = setTimeout(() => this.isUp && this.#signal('SIGKILL'), isPaused ? 0 : 15_000);
    await ended;
    clearTimeout(timer);
  }

  /* Returns when the process has stopped. Its other threads go on until the main one has had its
   * turn, which on a busy machine is long enough to acknowledge a message. */
  pause() {
    this.#signal('SIGSTOP');
    this.isPaused = true;
    const runs = () => /^State:\s+[RS]/m.test(fs.readFileSync(`/proc/${this.child.pid}/status`, 'utf8'));
    const end = performance.now() + deadline(5000), never = new Int32Array(new SharedArrayBuffer(4));
    while (runs() && performance.now() < end) Atomics.wait(never, 0, 0, 1);
  }

  resume() { this.#signal('SIGCONT'); this.isPaused = false; }

  get canAnswer() { return this.isUp && !this.isPaused; }

  async isReady() {
    return (await request(`${this.url}/readyz`, { ms: 2_000 })).status === 200;
  }

  async ready(ms = 20_000) {
    await until(`${this.name} is ready`, () => {
      if (!this.isUp) throw new Error(`it ended\n${this.logTail()}`);
      return this.isReady();
    }, ms).catch(error => {
      if (!this.isUp) throw new Error(`${this.name} ended instead of becoming ready\n${this.logTail()}`);
      throw error;
    });
    return this;
  }

  async status() { return (await json(`${this.url}/status`)).value; }

  /* The value of one metric in /metrics. `name` includes its labels. */
  async metric(name) {
    const { text } = await request(`${this.url}/metrics`);
    const line = text.split('\n').find(one => one.startsWith(`${name} `));
    return line && Number(line.slice(name.length));
  }

  get address() { return `127.0.0.1:${this.clusterPort}`; }

  /* Sends an administrator's request with the cluster's token to `where`, which is relative to
   * /api/cluster/ unless it begins with a slash. Resolves to {status, value, bytes, ...}; `value`
   * is null unless the answer is JSON. */
  async admin(method, where, body, { ms = 60_000, token = this.cluster.token(), base = this.url } = {}) {
    const sent = body === undefined ? undefined : JSON.stringify(body);
    const target = where.startsWith('/') ? where : `/api/cluster/${where}`;
    const answer = await request(`${base}${target}`, { method, body: sent, ms, headers: {
      authorization: `Bearer ${token}`,
      ...(sent === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(sent) }) } });
    const isJson = answer.headers['content-type']?.startsWith('application/json');
    return { ...answer, value: isJson ? JSON.parse(answer.text) : null };
  }

  /* What this node reports about a member, which may be itself. undefined if it does not
   * know the name. */
  async member(name) { return (await this.status()).members.find(member => member.name === name); }

  /* This node's history from /api/events, oldest first. Waits for the number `upTo`, or else until
   * the store has all applied events. */
  async events(options = {}) {
    // A later event can remove the text of an earlier one, so wait for the last before reading.
    if (options.upTo > 0) await this.#pages({ ...options, after: options.upTo - 1 }).next();
    const all = [];
    for await (const some of this.#pages(options)) all.push(...some);
    return all;
  }

  /* The same one by one, for a history that does not fit into memory. */
  async *history(options) {
    for await (const some of this.#pages({ limit: 10_000, ...options })) yield* some;
  }

  async *#pages({ after = 0, upTo = null, base = this.url, limit = 1000 } = {}) {
    const wait = slow ? 2000 : 500; // longer than the age of /status
    const headers = this.#credentials;
    let end = performance.now() + deadline(20_000);
    for (;;) {
      if (upTo !== null && after >= upTo) return;
      const answer = await request(`${base}/api/events?after=${after}&limit=${limit}&wait=${wait}ms&kinds=all`, { ms: 30_000, headers });
      // A node that is not ready ends an empty wait with 503.
      const isEmpty = answer.status === 503 && /"(no_leader|catching_up)"/.test(answer.text);
      if (answer.status !== 200 && !isEmpty) throw new Error(`/api/events: ${answer.status} ${answer.text}`);
      const some = isEmpty ? [] : answer.text.split('\n').filter(Boolean).map(line => JSON.parse(line));
      if (some.length > 0) {
        yield some;
        after = some.at(-1).number;
        end = performance.now() + deadline(20_000);
        continue;
      }
      const last = upTo ?? (await json(`${base}/status`)).value.chat.events;
      if (after >= last) return;
      if (performance.now() > end) throw new Error(`${this.name} has no number ${last}, only ${after}`);
    }
  }

  /* Sends a message until it is accepted or rejected for good. Repeats it with the same id after
   * 503 and 504. Resolves to the answer with its `value`. */
  async say(room, text, { id = randomUUID(), sender = 'tester', ms = 30_000 } = {}) {
    const end = performance.now() + deadline(ms);
    for (;;) {
      const answer = await postJson(`${this.url}/api/rooms/${encodeURIComponent(room)}/messages`, { sender, text, id });
      if (![503, 504].includes(answer.status) || performance.now() > end) return { ...answer, value: JSON.parse(answer.text) };
      await pause(100);
    }
  }

  /* The same for a message that must be accepted. Resolves to {number, index, at}. */
  async post(room, text, options) {
    const { status, value, text: said } = await this.say(room, text, options);
    if (status !== 201) throw new Error(`${this.name} did not accept a message: ${status} ${said}`);
    return value;
  }

  /* Sends a message whose number is higher than those of all earlier ones. Resolves to it. */
  async barrier() { return (await this.post('barrier', 'here', { sender: 'barrier' })).number; }

  /* The number of the node's last event. /status is up to a second old. */
  async lastNumber() {
    const { events } = (await this.status()).chat;
    return (await this.events({ after: events })).at(-1)?.number ?? events;
  }

  /* The same without waiting for further events. With `after=now`, the node first stores all that
   * the cluster has committed. An older release, or a node without a leader, cannot do that. */
  async committedNumber() {
    if (this.program || !await this.isReady()) return this.lastNumber();
    const { status, headers } = await request(`${this.url}/api/events?after=now`, { headers: this.#credentials });
    if (status !== 200) return this.lastNumber();
    const number = Number(headers['livetea-after']);
    await until(`${this.name} reports event ${number}`, async () => (await this.status()).chat.events >= number);
    return number;
  }

  /* Only the operator gets the history as it is stored. */
  get #credentials() { return fs.existsSync(this.cluster.secretFile) ? { authorization: `Bearer ${this.cluster.token()}` } : {}; }

  log() { return fs.existsSync(this.logFile) ? fs.readFileSync(this.logFile, 'utf8') : ''; }
  logTail(lines = 25) {
    return `${this.name}'s log ends:\n` + this.log().trimEnd().split('\n').slice(-lines).map(line => `    ${line}`).join('\n');
  }
}

export class Cluster {
  /* Starts the nodes and waits until all are ready, unless `wait` is false. */
  static async start(options = {}) {
    const cluster = await Cluster.prepare(options);
    for (const node of cluster.nodes) node.start();
    if (options.wait ?? true) await cluster.ready();
    return cluster;
  }

  /* Prepares the directory, the secret and ports, but starts no node. */
  static async prepare({ nodes = 3, options = [], env = {} } = {}) {
    if (!fs.existsSync(program)) throw new Error(`no program at ${program}: build it, or set LIVETEA_BIN`);
    const cluster = new Cluster();
    cluster.size = nodes;
    cluster.options = options;
    cluster.env = env;
    cluster.deaths = []; // of nodes that nobody stopped
    cluster.dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-'));
    dirs.add(cluster.dir);
    cluster.secretFile = path.join(cluster.dir, 'secret');
    const secret = randomBytes(32).toString('base64'); // as `livetea gen-secret` makes it
    fs.writeFileSync(cluster.secretFile, `${secret}\n`, { mode: 0o600 });
    cluster.electionTimeout = process.env.LIVETEA_ELECTION_TIMEOUT ?? (slow ? '1000ms' : '300ms');
    cluster.heartbeat = slow ? '100ms' : '30ms';
    const ports = await freePorts(2 * nodes);
    cluster.nodes = Array.from({ length: nodes }, (_, i) => new Node(cluster, i + 1, ports[2 * i], ports[2 * i + 1]));
    cluster.peers = cluster.members();
    return cluster;
  }

  /* Lists all nodes as in the setting `peers`: "tea-1=127.0.0.1:12345, ...". */
  members() { return this.nodes.map(node => `${node.name}=${node.address}`).join(', '); }

  /* Starts a new node with an empty directory. It asks to join, and becomes a member by `members
   * add`. To reuse a name, pass the `number` of a node that was removed and has ended. */
  async startNode({ number = Math.max(...this.nodes.map(node => node.number)) + 1, options = [], program: release } = {}) {
    const before = this.nodes.findIndex(node => node.number === number);
    if (this.nodes[before]?.isUp) throw new Error(`tea-${number} is already running`);
    const [httpPort, clusterPort] = before < 0 ? await freePorts(2) : [this.nodes[before].httpPort, this.nodes[before].clusterPort];
    const node = new Node(this, number, httpPort, clusterPort);
    node.program = release;
    node.join = this.nodes.filter(one => one.number !== number).slice(0, 7).map(one => `${one.name}=${one.address}`).join(', ');
    if (before < 0) this.nodes.push(node);
    else {
      fs.rmSync(node.dataDir, { recursive: true, force: true });
      this.nodes[before] = node;
    }
    return node.start(options);
  }

  /* The administrator's token, derived from the secret. */
  token() {
    const [newest] = fs.readFileSync(this.secretFile, 'utf8').split('\n').map(line => line.trim()).filter(Boolean);
    return createHmac('sha256', newest).update('admin').digest('base64url');
  }

  /* Sends an administrator's request to a running node. */
  admin(method, where, body, options) { return this.up[0].admin(method, where, body, options); }

  get up() { return this.nodes.filter(node => node.canAnswer); }

  async ready(ms = 30_000) {
    await Promise.all(this.nodes.filter(node => node.isUp).map(node => node.ready(ms)));
    await (this.met ??= this.meet());
    return this;
  }

  /* Waits until the new nodes know each other's URLs, because a page that was opened earlier would
   * reload itself. It gives up quietly, because a test may keep nodes apart. */
  async meet() {
    const knowsAll = async node => (await node.status()).members.filter(one => one.http).length >= this.up.length;
    await until('the nodes have met', async () => (await Promise.all(this.up.map(knowsAll))).every(Boolean), 2000).catch(() => {});
  }

  /* Waits until the running nodes agree on a leader, and resolves to it. */
  async leader(ms = 15_000) {
    return until('the nodes agree on a leader', async () => {
      const said = await Promise.all(this.up.map(async node => ({ node, leader: (await node.status()).cluster.leader })));
      // A node that is still joining knows no leader.
      const names = new Set(said.filter(({ node, leader }) => leader || !node.join).map(({ leader }) => leader));
      if (names.size !== 1) return null;
      const leader = this.nodes.find(node => node.name === [...names][0]);
      return leader?.canAnswer ? leader : null;
    }, ms);
  }

  /* Waits until all nodes agree on the leader and its term. Resolves to {leader, term}. */
  async standing(ms = 15_000) {
    return until('the nodes agree on a leader and its term', async () => {
      const leader = await this.leader(ms);
      const said = await Promise.all(this.up.filter(node => !node.join || node === leader).map(async node => (await node.status()).cluster));
      const { term } = said[0];
      return said.every(one => one.term === term && one.leader === leader.name) ? { leader, term } : null;
    }, ms);
  }

  /* Waits until a node reports an election that passes `test`, even if another node leads by now.
   * Resolves to {node, term}. */
  async elected(what, test, ms = 15_000) {
    return until(`${what} was elected`, async () => {
      const all = await Promise.all(this.up.map(async node => (await node.status()).events));
      return all.flat().find(one => one.event === 'elected' && test(one));
    }, ms);
  }

  async followers() {
    const leader = await this.leader();
    return this.up.filter(node => node !== leader);
  }

  /* Switches all running nodes to the newest data format. */
  async finishUpgrade() {
    const { code, err } = await this.cli(['finish-upgrade']);
    if (code !== 0) throw new Error(`finish-upgrade: ${code} ${err}`);
    await until('every node uses the newest data format', async () =>
      (await Promise.all(this.up.map(node => node.status()))).every(({ cluster }) => cluster.format === cluster.format_possible));
  }

  /* Waits until all running nodes have the same events. Resolves to the last number. This adds
   * entries to Raft's log, but no event. */
  async level(ms = 15_000) {
    const { last } = await until('all nodes have applied the same events', async () => {
      const said = new Set(await Promise.all(this.up.map(node => node.committedNumber())));
      return said.size === 1 ? { last: [...said][0] } : null;
    }, ms);
    return last;
  }

  urls() { return this.up.map(node => node.url).join(','); }

  /* Runs `livetea COMMAND` with the addresses of the nodes and their secret. */
  cli(args, { env = {}, ...options } = {}) {
    return run(args, { env: { LIVETEA_NODE: this.urls(), LIVETEA_NODE_SECRET_FILE: this.secretFile, NO_COLOR: '1', ...env }, ...options });
  }

  /* Stops all nodes and deletes their data. Throws if a node died by itself or a sanitizer reported
   * an error. Nodes are killed; with LIVETEA_LEAKS=1 they stop gracefully, so that the sanitizer
   * looks for leaks. */
  async down({ keep = process.env.LIVETEA_KEEP === '1' } = {}) {
    await Promise.all(this.nodes.filter(node => node.isUp).map(node => (process.env.LIVETEA_LEAKS === '1' ? node.leave() : node.kill())));
    const { deaths } = this;
    const tails = deaths.map(({ node, code, signal }) =>
      `${node} ended by itself (${code ?? signal}). ${this.nodes.find(one => one.name === node).logTail(60)}`);
    const reports = this.nodes.map(node => node.log()).join('\n').match(/(ERROR|WARNING): \w+Sanitizer.*|runtime error: .*/g);
    dirs.delete(this.dir);
    if (!keep) fs.rmSync(this.dir, { recursive: true, force: true });
    else console.error(`data and logs are in ${this.dir}`);
    if (tails.length) throw new Error(tails.join('\n'));
    if (reports) throw new Error(`a sanitizer reported an error: ${reports.join('; ')}`);
  }
}

/* Compares whole histories: numbers without gaps, and the same events with the same digests on all
 * nodes. Returns a list of sentences, empty if there are no differences. */
export function differences(histories) {
  const wrong = [];
  const names = Object.keys(histories);
  const longest = names.reduce((a, b) => (histories[a].length >= histories[b].length ? a : b));
  for (const name of names) {
    const events = histories[name];
    events.forEach((event, at) => {
      if (event.number !== at + 1) wrong.push(`${name}: number ${event.number} at place ${at + 1}`);
    });
    if (events.length !== histories[longest].length) {
      wrong.push(`${name} has ${events.length} events, ${longest} has ${histories[longest].length}`);
    }
    const same = ['id', 'room', 'seq', 'sender_id', 'sender', 'text', 'at', 'digest'];
    for (let at = 0; at < events.length; at++) {
      const other = histories[longest][at];
      const field = same.find(key => events[at][key] !== other[key]);
      if (field) {
        wrong.push(`${name} and ${longest} differ first at number ${at + 1}, in ${field}`);
        break;
      }
    }
  }
  return wrong;
}
