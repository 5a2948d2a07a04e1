// A cluster whose nodes each have their own network namespace and disk, and the means to break
// them.
//
//   cluster bridge (no address, no way out)     client bridge, 10.77.0.1: the driver and clients
//      |          |          |                     |          |          |
//   peers0     peers0     peers0                 pages0     pages0     pages0
//     tea-1      tea-2      tea-3                  tea-1      tea-2      tea-3
//
// So a link between nodes can be cut or slowed down while browsers still reach all nodes.
// scripts/chaos starts this in its own namespaces (network, mounts, processes). When the driver
// ends for any reason, the kernel removes its processes, links and mounts. Without namespaces
// (`isApart` is false), the nodes share the loopback and a directory, and some faults are not
// possible.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Cluster, Node, endsByDamage, freePorts, program, top, uncheckedCopies } from '../lib/cluster.mjs';
import { json } from '../lib/http.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { slow, until } from '../lib/wait.mjs';

const DISK_MIB = 1024;
const fakeTime = ['/usr/lib/x86_64-linux-gnu', '/usr/lib/aarch64-linux-gnu', '/usr/lib'].map(dir => `${dir}/faketime/libfaketime.so.1`).find(file => fs.existsSync(file));
const sanitizers = process.env.LIVETEA_SANITIZERS ?? '';
const throttles = throttlesOf();
const powerLoss = process.env.LIVETEA_POWER_LOSS ?? path.join(top, 'build/release/tests/chaos/power_loss');

const run = (file, ...args) => execFileSync(file, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
const finds = file => spawnSync(file, ['--version']).error === undefined;

/* Where writes to a disk can be throttled: for our nodes, and for the kernel's own writes. */
function throttlesOf() {
  const [, place] = /^\d+:(?:[^:]*,)?blkio(?:,[^:]*)?:(.*)$/m.exec(fs.readFileSync('/proc/self/cgroup', 'utf8')) ?? [];
  if (place === undefined) return [];
  const files = [...new Set(['/', place])].map(dir => path.join('/sys/fs/cgroup/blkio', dir, 'blkio.throttle.write_iops_device'));
  return files.every(file => fs.existsSync(file)) ? files : [];
}

/* Returns how often per second a small file can be written and flushed there. */
function flushesPerSecond(dir) {
  const file = path.join(dir, 'probe'), fd = fs.openSync(file, 'w'), bytes = Buffer.alloc(4096);
  const begin = performance.now();
  let count = 0;
  for (; count < 200 && performance.now() - begin < 500; count++) {
    fs.writeSync(fd, bytes, 0, bytes.length, 0);
    fs.fdatasyncSync(fd);
  }
  const ms = performance.now() - begin;
  fs.closeSync(fd);
  fs.rmSync(file);
  return (count * 1000) / ms;
}

export class Machine extends Node {
  constructor(cluster, number, httpPort, clusterPort) {
    super(cluster, number, httpPort, clusterPort);
    this.troubles = 0; // number of current faults
    this.troubledAt = -Infinity; // when the last fault began or ended
    if (cluster.isApart) {
      this.host = `10.77.0.${10 + number}`;
      this.clusterHost = `10.78.0.${10 + number}`;
      this.space = `tea-${number}`;
      this.#plug();
      this.disk = SmallDisk.make(path.join(this.dir, 'disk'), DISK_MIB);
      this.dataDir = path.join(this.disk.path, 'data');
    } else this.host = this.clusterHost = '127.0.0.1';
    this.url = `http://${this.host}:${httpPort}`;
    this.clockFile = path.join(this.dir, 'clock');
    if (cluster.hasFakeTime) {
      fs.mkdirSync(this.dir, { recursive: true });
      this.setClock(0);
      this.env = { LD_PRELOAD: fakeTime, FAKETIME_TIMESTAMP_FILE: this.clockFile, FAKETIME_CACHE_DURATION: '1', DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1', FAKETIME_DISABLE_SHM: '1' };
    }
  }

  get address() { return `${this.clusterHost}:${this.clusterPort}`; }
  get isTroubled() { return this.troubles > 0; }

  trouble(by) {
    this.troubles += by;
    this.troubledAt = performance.now();
  }

  options(more = []) {
    const { cluster } = this;
    return ['--node-name', this.name, '--node-data-dir', this.dataDir, '--node-secret-file', cluster.secretFile,
      '--http-listen', `${this.host}:${this.httpPort}`, '--cluster-listen', this.address,
      ...(this.join ? ['--cluster-join', this.join] : ['--cluster-peers', cluster.peers]),
      '--cluster-election-timeout', cluster.electionTimeout, '--cluster-heartbeat', cluster.heartbeat,
      '--log-format', 'text', ...cluster.options, ...more];
  }

  command() {
    return [...(this.space ? ['nsenter', `--net=/run/netns/${this.space}`, '--'] : []), ...super.command()];
  }

  /* A damaged page of the history can crash the node long after the fault. It is then started
   * again, as systemd would, but only once: that start must heal it. */
  start(more) {
    const { ended, cluster } = super.start(more);
    ended.then(({ code, signal }) => {
      const death = cluster.deaths.findIndex(one => one.ended === ended);
      if (death < 0 || !this.hasBadHistory || !endsByDamage.includes(code ?? signal)) return;
      cluster.deaths.splice(death, 1);
      this.hasBadHistory = false;
      this.troubledAt = performance.now();
      this.start();
    });
    return this;
  }

  noteBadHistory() {
    this.hasBadHistory = true;
    this.env = { ...this.env, ...uncheckedCopies };
  }

  /* Connects the node to both bridges. */
  #plug() {
    run('ip', 'netns', 'add', this.space);
    for (const [bridge, cable, address] of [['pages', 'pages0', this.host], ['peers', 'peers0', this.clusterHost]]) {
      const end = `${bridge}-${this.number}`;
      run('ip', 'link', 'add', end, 'type', 'veth', 'peer', 'name', cable, 'netns', this.space);
      run('ip', 'link', 'set', end, 'master', bridge, 'up');
      run('ip', '-n', this.space, 'address', 'add', `${address}/24`, 'dev', cable);
      run('ip', '-n', this.space, 'link', 'set', cable, 'up');
    }
    run('ip', '-n', this.space, 'link', 'set', 'lo', 'up');
  }

  #inside(...command) { return run('nsenter', `--net=/run/netns/${this.space}`, '--', ...command); }
  #rule(...rule) { this.#inside('iptables', '-w', '-A', ...rule, '-j', 'DROP'); }

  /* Drops all packets from (INPUT) or to (OUTPUT) these other nodes. */
  cut(chain, others) {
    for (const { clusterHost } of others) this.#rule(chain, chain === 'INPUT' ? '-s' : '-d', clusterHost);
  }

  lose(share) { this.#rule('INPUT', '-i', 'peers0', '-m', 'statistic', '--mode', 'random', '--probability', String(share)); }
  slowDown(rate) { this.#inside('tc', 'qdisc', 'add', 'dev', 'peers0', 'root', 'tbf', 'rate', rate, 'burst', '16kb', 'latency', '400ms'); }
  heal() {
    this.#inside('iptables', '-w', '-F');
    spawnSync('nsenter', [`--net=/run/netns/${this.space}`, '--', 'tc', 'qdisc', 'del', 'dev', 'peers0', 'root']);
  }

  /* Sets the node's clock wrong by this number of seconds. */
  setClock(seconds) { fs.writeFileSync(this.clockFile, `${seconds < 0 ? '' : '+'}${seconds}`); }

  freeze() {
    this.isFrozen = true;
    run('fsfreeze', '--freeze', this.disk.path);
  }

  thaw() {
    if (this.isFrozen) run('fsfreeze', '--unfreeze', this.disk.path);
    this.isFrozen = false;
  }

  /* Limits flushes per second. Each flush is two writes: the data and the journal's. */
  slowDisk(flushes) {
    this.isSlow = true;
    this.writesPerSecond = Math.max(10, Math.round(2 * flushes));
    this.#throttle(this.writesPerSecond);
  }

  quickDisk() {
    if (this.isSlow) this.#throttle(0);
    this.isSlow = false;
  }

  #throttle(writes) {
    const { dev } = fs.statSync(this.disk.path);
    const device = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
    for (const file of throttles) fs.writeFileSync(file, `${device} ${writes}`);
  }

  get descriptors() { return fs.readdirSync(`/proc/${this.pid}/fd`).length; }
  limitDescriptors(limit) { run('prlimit', '--pid', String(this.pid), `--nofile=${limit}:`); }

  /* Returns {rss, own} in KiB, or null if the node is down. `own` excludes mapped files such as the
   * store. */
  get memory() {
    try {
      const status = fs.readFileSync(`/proc/${this.pid}/status`, 'utf8');
      return { rss: Number(/VmRSS:\s+(\d+)/.exec(status)[1]), own: Number(/RssAnon:\s+(\d+)/.exec(status)[1]) };
    } catch { return null; }
  }

  async kill() { if (this.isUp) await super.kill(); }
}

export class ChaosCluster extends Cluster {
  /* Returns why namespaces and disks are not possible here, or null. */
  static problem() {
    if (process.getuid() !== 0) return 'only root can make network namespaces and mount disks';
    if (process.env.LIVETEA_CHAOS_APART !== '1') return 'it was not started in its own namespaces';
    for (const tool of ['ip', 'nsenter', 'iptables', 'fsfreeze', 'prlimit', 'mkfs.ext4', 'mount']) {
      if (!finds(tool)) return `${tool} is not installed`;
    }
    if (!fs.existsSync(powerLoss)) return `no program at ${powerLoss}`;
    const dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-chaos-'));
    try {
      return SmallDisk.problem(dir);
    } finally {
      fs.rmSync(dir, { recursive: true, force: true });
    }
  }

  /* Returns which other faults are possible here. */
  static means(isApart) {
    const noClock = sanitizers ? 'a build without sanitizers, which conflict with libfaketime' : 'libfaketime';
    return { isApart, hasFakeTime: isApart && !sanitizers && fakeTime !== undefined, noClock, canThrottle: isApart && throttles.length > 0 };
  }

  /* Creates the bridges, once for the driver's namespace, with `clients` addresses for people in
   * different places. The mount takes away the shared memory that libfaketime leaves when a node is
   * killed. */
  static lay(clients) {
    run('mount', '-t', 'tmpfs', 'shm', '/dev/shm');
    run('mount', '-t', 'tmpfs', 'netns', fs.existsSync('/run/netns') ? '/run/netns' : '/run');
    fs.mkdirSync('/run/netns', { recursive: true });
    run('ip', 'link', 'set', 'lo', 'up');
    // A new link would get an IPv6 address about a second later. Chromium then fails the requests
    // under way with ERR_NETWORK_CHANGED.
    const addressMode = '/proc/sys/net/ipv6/conf/default/addr_gen_mode';
    if (fs.existsSync(addressMode)) fs.writeFileSync(addressMode, '1');
    for (const bridge of ['pages', 'peers']) {
      run('ip', 'link', 'add', bridge, 'address', '02:00:00:00:00:01', 'type', 'bridge');
      run('ip', 'link', 'set', bridge, 'up');
    }
    run('ip', 'address', 'add', '10.77.0.1/24', 'dev', 'pages');
    for (let i = 0; i < clients; i++) run('ip', 'address', 'add', `10.77.0.${100 + i}/24`, 'dev', 'pages');
  }

  static async build({ nodes, isApart, options = [] }) {
    const cluster = new ChaosCluster();
    Object.assign(cluster, { size: nodes, options, env: { LIVETEA_HTTP_INSIDE: 'open' }, deaths: [], ...ChaosCluster.means(isApart) });
    cluster.dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-chaos-'));
    cluster.secretFile = path.join(cluster.dir, 'secret');
    fs.writeFileSync(cluster.secretFile, run(program, 'gen-secret'), { mode: 0o600 });
    cluster.electionTimeout = slow ? '1000ms' : '400ms';
    cluster.heartbeat = slow ? '100ms' : '40ms';
    cluster.nodes = [];
    for (let number = 1; number <= nodes + 1; number++) { // and a spare one
      const [http, peer] = isApart ? [4000, 7000] : await freePorts(2);
      cluster.nodes.push(new Machine(cluster, number, http, peer));
    }
    cluster.spare = cluster.nodes.pop();
    if (cluster.canThrottle) cluster.flushesPerSecond = flushesPerSecond(cluster.spare.disk.path);
    cluster.peers = cluster.members();
    return cluster;
  }

  /* Returns the leader of the newest term that any node reports, or null. */
  async leaderNow() {
    const said = await Promise.all(this.up.map(node => json(`${node.url}/status`, { ms: 1000 }).then(({ value }) => value.cluster, () => null)));
    const newest = said.filter(one => one?.leader).sort((a, b) => b.term - a.term)[0];
    return this.nodes.find(node => node.name === newest?.leader) ?? null;
  }

  /* Undoes all faults of links, disks and clocks, and starts all nodes. */
  async heal() {
    if (this.isApart) this.spare.heal();
    for (const node of this.nodes) {
      if (this.isApart) {
        node.heal();
        node.thaw();
        node.quickDisk();
        node.disk.free();
      }
      if (this.hasFakeTime) node.setClock(0);
      if (node.isUp && node.isPaused) node.resume();
      if (!node.isUp) node.start();
    }
    await this.ready(20_000);
  }

  /* Cuts the power of these nodes at the same time, and restores it. */
  async losePower(nodes, { lie = false } = {}) {
    for (const node of nodes) node.expectedEnd = true; // because its disk fails
    run(powerLoss, ...nodes.map(node => node.disk.path));
    await Promise.all(nodes.map(node => node.kill()));
    for (const node of nodes) node.disk.remount({ lie });
  }

  /* Waits until all nodes have the same history, or the time is over. */
  async settle(ms = 10_000) {
    await until('the nodes have the same', async () => {
      const said = new Set(await Promise.all(this.up.map(node => node.lastNumber())));
      return said.size === 1;
    }, ms);
  }

  async close({ keep = false } = {}) {
    for (const node of [...this.nodes, this.spare]) {
      if (this.isApart) node.thaw();
      node.quickDisk();
      await node.kill();
    }
    for (const node of new Set([...this.nodes, this.spare])) {
      if (!this.isApart) continue;
      if (!keep) node.disk.remove();
      else {
        fs.cpSync(node.dataDir, path.join(node.dir, 'data'), { recursive: true, force: true });
        node.disk.remove();
      }
      spawnSync('ip', ['netns', 'delete', node.space]);
    }
    if (!keep) fs.rmSync(this.dir, { recursive: true, force: true });
  }
}
