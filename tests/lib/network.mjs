// Three nodes with default settings, each on a machine of its own: a network namespace without a
// way out. Pages in real browsers use them directly, or through the Caddy site of `livetea setup`.
//
//   const why = problem();                       // why this machine cannot do it, or null
//   if (why) test('...', { skip: why }, () => {});
//   else if (apart(import.meta.url)) describe(...);        // runs the file again in namespaces
//
//   const network = await Network.start({ hasAccounts: true, hasCaddy: true });     // a Cluster
//   const [one, two] = network.nodes;
//   const kari = await network.visit(one, '/lobby', { name: 'Kari' });    // a Tab on that machine
//   await one.kill();  one.freeze();             // the node's process; its Caddy runs on
//   one.silence();                               // all packets of the machine are dropped
//   one.cutOff();  one.cutFrom(two);             // only those between it and both peers, or one
//   await network.heal();                        // undoes all that, and waits until all are ready
//   await network.slowDown({ ms: 40, loss: 0.02 });        // each way, until the network's end
//   await network.nodeOf(kari);                  // the node that serves the page, or undefined
//   await network.down();                        // also closes the browser
//
// `node.site` is the URL for people and their programs, and faults affect it. Behind Caddy it is
// one name with three addresses. `node.url` is a second address that only the test uses, so
// `status` and `post` work during any fault of the network. Up to 15 networks can run at once.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { secure, selfSigned } from './authority.mjs';
import { Browser } from './browser.mjs';
import { Cluster, Node, top } from './cluster.mjs';
import { lab, problem as noMachines } from './machines.mjs';
import { admit } from './members.mjs';
import { NameServer } from './name_server.mjs';
import { Page } from './phoenix.mjs';
import { cookiesOf, enable } from './team.mjs';
import { deadline, until, within } from './wait.mjs';

export { apart } from './machines.mjs';

export const BROWSERS = '10.0.0.1'; // also the name server
const call = (name, args, input) =>
  execFileSync(name, args, { input, encoding: 'utf8', stdio: 'pipe' });
const ip = words => call('ip', words.split(' '));

/* Why there can be no such network here, or null. */
export function problem() {
  if (lab) return null;
  const missing = ['iptables-restore', 'caddy', 'certutil']
    .find(tool => spawnSync(tool, ['--version']).error);
  return missing ? `${missing} is not installed` : noMachines();
}

/* All networks share the name server, and certificates that Chromium trusts. */
let shared, networks = 0;
async function share() {
  ip('address add 10.0.1.1/24 dev switch');
  const machines = Array.from({ length: 15 }, (_, i) => `*.chat${i + 1}.example.com`);
  const own = selfSigned('chat', ['*.example.com', ...machines]);
  process.env.HOME = path.join(lab, 'home');
  const store = `${process.env.HOME}/.pki/nssdb`;
  fs.mkdirSync(store, { recursive: true });
  call('certutil', ['-d', `sql:${store}`, '-N', '--empty-password']);
  call('certutil', ['-d', `sql:${store}`, '-A', '-t', 'CP,,', '-n', 'chat', '-i', own.certificate]);
  const internal = selfSigned('internal', ['livetea.internal']);
  return { own, internal, names: await NameServer.serve(BROWSERS) };
}

class Machine extends Node {
  #rules = [];

  constructor(network, number) {
    super(network, number, 4000, 7000);
    // The three addresses have the same prefix, so resolvers keep the name server's order.
    const last = 16 * network.number + number, card = `to-${last}`;
    this.host = `10.0.0.${last}`;
    this.url = `http://10.0.1.${last}:4000`;
    this.site = network.hasCaddy ? `https://${network.name}` : `http://${this.host}:4000`;
    this.space = path.join(lab, card);
    fs.writeFileSync(this.space, '');
    call('unshare', [`--net=${this.space}`, 'true']);
    ip(`link add ${card} type veth peer name eth0 netns ${this.space}`);
    ip(`link set ${card} master switch up`);
    this.run(['ip', '-batch', '-'], `address add ${this.host}/24 dev eth0
      address add 10.0.1.${last}/24 dev eth0\nlink set eth0 up\nlink set lo up\n`);
  }

  get address() { return `${this.host}:7000`; }
  get peers() { return this.cluster.nodes.filter(node => node !== this); }

  /* Turns a command into one that runs on this machine. */
  inside(words) { return ['nsenter', `--net=${this.space}`, '--', ...words]; }
  command() { return this.inside(super.command()); }
  run(words, input) { return call('nsenter', this.inside(words).slice(1), input); }

  options(more = []) {
    const { cluster } = this;
    return ['--node-name', this.name, '--node-data-dir', this.dataDir,
      '--node-secret-file', cluster.secretFile, '--http-listen', '0.0.0.0:4000',
      '--http-public-url', this.site, '--http-inside', 'open',
      '--accounts-plain-http=true', ...(cluster.hasCaddy ? ['--http-behind-proxy=true'] : []),
      ...(cluster.hasMachineNames ? ['--caddy-machine-names=true'] : []),
      '--cluster-listen', this.address, this.join ? '--cluster-join' : '--cluster-peers', cluster.peers, '--log-format', 'text',
      ...(typeof cluster.options === 'function' ? cluster.options(this) : cluster.options),
      ...more];
  }

  #filter(rules) {
    this.#rules = rules;
    this.run(['iptables-restore', '-w'],
      `*filter\n${rules.map(rule => `-A ${rule} -j DROP\n`).join('')}COMMIT\n`);
  }

  #drop(hosts) {
    const rules = hosts.flatMap(host => [`INPUT -s ${host}`, `OUTPUT -d ${host}`]);
    this.#filter([...this.#rules, ...rules]);
  }

  freeze() { this.pause(); }
  silence() { this.#drop(['10.0.0.0/24']); }
  cutOff() { this.#drop(this.peers.map(node => node.host)); }
  cutFrom(other) { this.#drop([other.host]); }

  heal() {
    if (this.#rules.length > 0) this.#filter([]);
    if (!this.isUp) this.start();
    if (this.isPaused) this.resume();
  }

  /* Fills in the site as src/setup/caddy.c does, and starts Caddy with it. */
  async startCaddy(template, { own, internal }) {
    const { nodes, name } = this.cluster, after = [...nodes, ...nodes].slice(this.number, this.number + nodes.length - 1);
    const ring = port => [...after.map(node => node.host), '127.0.0.1'].map(host => `${host}:${port}`).join(' ');
    const values = { NAME: name, SELF: this.name, NODE: '127.0.0.1:4000', TRUSTED: '', USER_HEADER: 'X-Remote-User', TAG: 'test',
      RING_80: ring(80), RING_443: ring(443), WRITE_WAIT: nodes.length > 1 ? '0s' : '10s', ACME_URL: '', CERTIFICATE: 'own',
      OTHER_NAMES: '', FORMER: '', FORMER_SERVED: '', FORMER_SITE: 'no_redirect', FORMER_PATTERN: name,
      NAMES: this.cluster.hasMachineNames ? 'machines' : 'one' };
    const site = template.replace(/%(\w+)%/g, (_, key) => {
      if (!(key in values)) throw new Error(`the site has the unknown variable ${key}`);
      return values[key];
    }).replace(/\/etc\/caddy\/livetea\/(own|internal)\.(pem|key)/g, (_, which, end) => ({ own, internal })[which][end === 'pem' ? 'certificate' : 'key']);
    const file = path.join(this.dir, 'Caddyfile'), log = fs.openSync(path.join(this.dir, 'caddy.log'), 'a');
    const [, filter] = /^log='([^']*)'/m.exec(fs.readFileSync(path.join(top, 'deploy/livetea-caddy-admin'), 'utf8'));
    fs.writeFileSync(file, `{${filter}\n}\n${site}`);
    const [first, ...words] = this.inside(['caddy', 'run', '--config', file]);
    this.caddy = spawn(first, words, { stdio: ['ignore', log, log], env: { ...process.env, HOME: this.dir } });
    fs.closeSync(log);
    await this.served().catch(error => { throw new Error(`${error.message}\n${fs.readFileSync(path.join(this.dir, 'caddy.log'))}`); });
  }

  /* Waits until this machine's Caddy passes requests to a ready node. */
  served() {
    return until(`Caddy serves on ${this.name}`, async () =>
      (await secure(`${this.site}/readyz`, { address: this.host, rejectUnauthorized: false })).status === 200, 20_000);
  }
}

export class Network extends Cluster {
  #browsers = {};
  #delays = [];

  /* `options` are further options of `serve`, or a function that returns them for a node. `program`
   * is another release, and `template` the text of its site. With `hasMachineNames`, pages behind
   * Caddy also use the name of each machine: tea-N.`network.name`. `size` is 1 to 3 machines. */
  static async start({ hasAccounts = false, hasCaddy = false, hasMachineNames = false,
    size = 3, options = [], env, program,
    template = fs.readFileSync(path.join(top, 'deploy/setup.caddy.in'), 'utf8') } = {}) {
    const { names, ...certificates } = await (shared ??= share());
    const network = Object.assign(new Network(), await Cluster.prepare({ options, env }),
      { hasCaddy, hasMachineNames, names, template, certificates, number: ++networks });
    network.name = `chat${network.number}.example.com`;
    network.certificate = certificates.own.certificate; // the file that clients must trust
    network.nodes = [1, 2, 3].slice(0, size).map(number => Object.assign(new Machine(network, number), { program }));
    network.peers = network.members();
    network.prefer(network.nodes[0]);
    for (const node of network.nodes) {
      names.set(`${node.name}.${network.name}`, [node.host]);
      node.start();
    }
    await network.ready();
    if (hasAccounts) network.link = await enable(network);
    if (hasCaddy) await Promise.all(network.nodes.map(node => node.startCaddy(template, certificates)));
    return network;
  }

  /* Adds a machine to the running cluster. The shared name does not lead to it before `prefer`. */
  async addMachine() {
    const node = Object.assign(new Machine(this, this.nodes.length + 1), { join: true });
    this.nodes.push(node);
    this.names.set(`${node.name}.${this.name}`, [node.host]);
    await admit(this, node.start());
    if (this.hasCaddy) await node.startCaddy(this.template, this.certificates);
  }

  /* Puts this machine's address first in the name server's response. */
  prefer(node) { this.names.set(this.name, [node, ...node.peers].map(one => one.host)); }

  /* Resolves to the network's browser of this kind, chromium or firefox. */
  browser(kind = process.env.LIVETEA_BROWSER || 'chromium') { return this.#browsers[kind] ??= Browser.start({ kind }); }

  /* Resolves to the cookies of a new session of this person. */
  async signIn(name, node = this.up[0]) {
    if (this.hasAccounts) return cookiesOf(this, name, node.url);
    return (await Page.open(node.url)).takeName(name);
  }

  /* Opens `where` in a new tab on this machine, as the person `name` or with `cookies`. Waits up
   * to `ms`. Uses the network's browser, or `browser`. `script` runs before the page's scripts.
   * Other options are those of Browser.tab. */
  async visit(node, where, { name, cookies, kind, browser, script, ms = 15_000, ...options } = {}) {
    browser ??= await this.browser(kind);
    const tab = await browser.tab({ ignoreHTTPSErrors: browser.kind === 'firefox', ...options });
    if (script) await tab.page.addInitScript(script);
    tab.expected.push(/WebSocket|wss?:|Failed to load resource|Cross-Origin Request Blocked/);
    if (name !== undefined) cookies = await this.signIn(name, node);
    if (cookies) {
      await tab.context.addCookies(cookies.split('; ').map(one => /^([^=]+)=(.*)$/.exec(one))
        .map(([, key, value]) => ({ url: node.site, name: key, value, httpOnly: true,
          secure: this.hasCaddy, sameSite: 'Lax' })));
    }
    this.prefer(node);
    await tab.page.goto(node.site + where, { timeout: deadline(ms) });
    await tab.connected(ms);
    return tab;
  }

  /* Delays each packet by `ms`, and drops the share `loss`: between browsers and machines, and also
   * among the machines unless `isOnlyPages`. Call it once. */
  async slowDown({ ms, loss = 0, isOnlyPages = false }) {
    const hosts = nodes => nodes.map(node => node.host);
    const delay = ['python3', path.join(top, 'tests/lib/delay.py'), String(ms), String(loss)];
    const commands = [[...delay, BROWSERS, ...hosts(this.nodes)], ...this.nodes.map(node =>
      node.inside([...delay, node.host, BROWSERS, ...hosts(isOnlyPages ? [] : node.peers)]))];
    this.#delays = commands.map(([first, ...words]) =>
      spawn(first, words, { stdio: ['ignore', 'pipe', 'inherit'] }));
    await within('delay', Promise.all(this.#delays.map(child => once(child.stdout, 'data'))));
  }

  async nodeOf(tab) {
    const name = await tab.page.evaluate(() =>
      document.querySelector('#lt.phx-connected .health b')?.textContent);
    return this.nodes.find(node => node.name === name);
  }

  async heal() {
    for (const node of this.nodes) node.heal();
    await this.ready();
    if (this.hasCaddy) await Promise.all(this.nodes.map(node => node.served()));
  }

  async down(how) {
    try {
      for (const browser of Object.values(this.#browsers)) await (await browser).stop();
    } finally {
      for (const node of this.nodes) node.caddy?.kill('SIGKILL');
      for (const child of this.#delays) child.kill('SIGKILL');
      await super.down(how);
    }
  }
}
