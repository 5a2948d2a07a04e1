// A node, and the steps with which its operator imports from Slack.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { Cluster, program } from './cluster.mjs';
import { outputOf } from './requests.mjs';
import { writeZip } from './slack_export.mjs';
import { Guest, ask, must, password, signIn } from './team.mjs';

const options = ['--chat-rate', '0'];

export class Site {
  static async open(t, prepared) {
    const site = new Site();
    site.cluster = prepared ?? await Cluster.prepare({ nodes: 1, options });
    [site.node] = site.cluster.nodes;
    site.count = 0;
    t?.after(() => site.cluster.down());
    return site;
  }

  at(name) { return path.join(this.cluster.dir, name); }
  zip(files) { return writeZip(this.at(`${++this.count}.zip`), files); }
  cli(...args) { return outputOf(this.cluster.cli(args)); }
  run(args) { return spawnSync(program, args, { cwd: this.cluster.dir, encoding: 'utf8', env: { LIVETEA_NODE_NAME: this.node.name } }); }

  /* Imports into a new directory, which becomes the node's. */
  import(args) {
    const dir = this.at(`data-${++this.count}`), run = this.run(['import', 'slack', ...args, '--data-dir', dir]);
    assert.equal(run.status, 0, run.stderr);
    const checked = this.run(['verify', '--data-dir', dir]);
    assert.match(checked.stdout, /All is well/, checked.stderr);
    this.node.dataDir = dir;
    return { ...run, verified: checked.stdout, report: JSON.parse(fs.readFileSync(path.join(dir, 'slack-report.json'), 'utf8')) };
  }

  /* Writes a people.tsv in which nobody has an account yet. Returns `args` with that table. */
  asStrangers(args) {
    const table = this.at('people.tsv');
    fs.rmSync(table, { force: true });
    const run = this.run(['import', 'slack', ...args, '--dry-run']);
    assert.equal(run.status, 0, run.stderr);
    fs.writeFileSync(table, fs.readFileSync(table, 'utf8').replaceAll('\t\n', '\t-\n'));
    return [...args, '--people', table];
  }

  refuses(args, why, status = 3) {
    const run = this.run(['import', 'slack', ...args, '--data-dir', this.at('refused')]);
    assert.match(run.stderr, why);
    assert.equal(run.status, status);
    assert.ok(!fs.existsSync(this.at('refused')));
  }

  async start(...more) {
    await this.node.start(more).ready();
    await this.read();
  }

  async read() {
    await this.cli('export', this.at(`export-${++this.count}`));
    this.events = fs.readFileSync(this.at(`export-${this.count}`), 'utf8').trim().split('\n').map(line => JSON.parse(line));
    return this.events;
  }

  /* Makes a backup and stops the node. Resolves to the import's option. */
  async backUp() {
    const backup = this.at(`${++this.count}.bak`);
    await this.cli('backup', backup);
    await this.node.stop();
    return ['--backup', backup];
  }

  async claim(login) {
    const guest = new Guest(this.node);
    await guest.open(await this.cli('accounts', 'reset', login));
    await guest.post({ do: 'reset', new_password: password });
    return signIn(this.node, login);
  }

  all(text) { return this.events.filter(event => event.text === text && event.type === undefined); }
  sent(text) {
    assert.equal(this.all(text).length, 1, `messages "${text}"`);
    return this.all(text)[0];
  }
  where(text) { return `/api/rooms/${this.sent(text).room}/messages/${this.sent(text).number}`; }
  async texts(key, token) { return (await must(this.node, `GET /api/rooms/${key}/messages`, token)).messages.map(one => one.text); }
  async reads(text, token) { return (await ask(this.node, `GET ${this.where(text)}`, token)).status === 200; }
}
