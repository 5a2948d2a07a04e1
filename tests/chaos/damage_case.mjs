// One case of scripts/damage: makes a team's cluster, damages a file, and checks what follows.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { Cluster, differences, endsByDamage, freePorts, uncheckedCopies } from '../lib/cluster.mjs';
import { download, sendFiles } from '../lib/files.mjs';
import { request } from '../lib/http.mjs';
import { addInvited } from '../lib/invited.mjs';
import { transferTo } from '../lib/members.mjs';
import { outputOf } from '../lib/requests.mjs';
import { addPerson, ask, askOnce, enable, must } from '../lib/team.mjs';
import { pause, until } from '../lib/wait.mjs';
import { damages, fileOf, oldText } from './damage_files.mjs';

const keepLog = 64;

class Trial {
  acknowledged = new Map(); // a message's number by its text
  files = new Map(); // a file's bytes by its URL
  restarts = 0;

  constructor(cluster, row) {
    Object.assign(this, { cluster, row });
  }

  get others() {
    return this.cluster.nodes.filter(node => node !== this.victim);
  }

  cli(node, ...words) {
    return outputOf(this.cluster.cli([...words, '-n', node.url]));
  }

  /* Sends one message like a real client: with the same id, at one node after another. */
  async say(text = randomUUID()) {
    const body = { text, id: randomUUID() },
      { nodes } = this.cluster;
    let turn = this.acknowledged.size;
    this.acknowledged.set(
      text,
      await until(
        'a message is acknowledged',
        async () => {
          const answer = await askOnce(
            nodes[turn++ % nodes.length],
            `POST /api/rooms/${this.room}/messages`,
            this.token,
            body,
          );
          assert.ok(answer.status < 300, answer.text);
          return answer.value.number;
        },
        30_000,
      ),
    );
  }

  async sayMany(count) {
    for (let i = 0; i < count; i++) await this.say();
  }

  async whileWriting(work) {
    const load = { isOn: true };
    const write = async () => {
      for (; load.isOn; await pause(100)) await this.say();
    };
    await Promise.all([
      write(),
      work().finally(() => {
        load.isOn = false;
      }),
    ]);
  }

  async found(isFounder) {
    const { cluster } = this,
      [first] = cluster.nodes,
      hooks = path.join(cluster.dir, 'hooks');
    fs.writeFileSync(hooks, '# no webhooks yet\n', { mode: 0o600 });
    await first.start(['--node-hooks-file', hooks]).ready();
    const second = await addInvited(first);
    this.victim = isFounder ? first : second;
    await addInvited(this.victim);
    await enable(cluster, { empty: true });
    this.token = await addPerson(cluster, 'kari');
    const plans = { name: 'plans', private: true };
    this.room = (await must(first, 'POST /api/rooms', this.token, plans)).room;
    await this.say(oldText);
  }

  /* Stands in for root's services, which write their results again and again. */
  runChecks() {
    for (const name of ['check-https', 'check-backup', 'backup-copies'])
      fs.writeFileSync(path.join(this.victim.dataDir, name), '0');
    fs.writeFileSync(path.join(this.victim.dataDir, 'backup-every'), '86400000');
  }

  /* Makes or changes the victim's files. Slow steps are only for the rows that need them. */
  async live(title) {
    const { cluster, victim, token, row } = this,
      [one, other] = this.others;
    const bytes = randomBytes(5000);
    const { files } = await sendFiles(one, this.room, { plan: bytes }, { token });
    this.files.set(files[0].url, bytes);
    await this.cli(one, 'config', 'set', 'ui.title', title);
    await this.sayMany(keepLog);
    if (/^check-|^backup-(every|copies)/.test(row.name)) this.runChecks();
    if (['last-backup', 'backup-files'].includes(row.name)) {
      await this.cli(victim, 'backup', path.join(cluster.dir, title));
      await until('the backup is noted', () => fs.existsSync(path.join(victim.dataDir, row.name)));
    }
    if (row.name === 'ADDRESSES') {
      await other.stop();
      [other.clusterPort] = await freePorts(1);
      await other.start().ready();
    }
    await victim.stop(); // closes a segment, and saves the caches
    await victim.start().ready();
    await this.sayMany(5);
  }

  /* Waits for `look`, and meanwhile restarts the victim as systemd would. */
  async supervise(what, look) {
    const { victim } = this;
    for (;;) {
      victim.expectedEnd = true;
      await until(what, () => !victim.isUp || look(), 30_000, 100);
      if (victim.isUp) return;
      const code = await victim.end();
      assert.ok(
        endsByDamage.includes(code) && ++this.restarts < 3,
        `${victim.name} ended with ${code}`,
      );
      victim.start();
    }
  }

  async isWell() {
    for (const node of this.cluster.nodes) {
      const {
        cluster,
        node: { ready },
      } = await node.status();
      assert.ok(ready && cluster.health === 'ok' && cluster.may_fail === 1, cluster.sentence);
    }
    return true;
  }

  async hasEverything() {
    const { victim, token } = this,
      acknowledged = [...this.acknowledged],
      histories = {};
    const upTo = Math.max(...this.acknowledged.values());
    for (const node of this.cluster.up)
      histories[node.name] = (await node.events({ upTo })).slice(0, upTo);
    assert.deepEqual(differences(histories), []);
    for (const [text, number] of acknowledged)
      assert.equal(histories[victim.name][number - 1].text, text);
    for (const [url, bytes] of this.files)
      assert.ok(bytes.equals((await download(victim, url, { token })).bytes), `${url} differs`);
    const read = `GET /api/rooms/${this.room}/messages/${this.acknowledged.get(oldText)}`;
    assert.equal((await must(victim, read, token)).text, oldText);
    assert.equal((await ask(victim, read)).status, 401);
    assert.ok((await request(`${victim.url}/-/sign-in`)).text.includes('Today'), 'an old title');
    return true;
  }

  async run(damage, seed) {
    const { cluster, victim, row } = this;
    const find = () => fileOf(row, victim.dataDir) ?? assert.fail('the node has no such file');
    await this.live('Yesterday');
    await victim.kill();
    const old = fs.readFileSync(find());
    await victim.start().ready();
    await this.live('Today');
    const { id } = (await victim.status()).node;
    await this.whileWriting(async () => {
      await transferTo(cluster, victim);
      await this.sayMany(5);
      await victim.kill();
      damages[damage](find(), { row, seed, old });
      if (row.name === 'history/data.mdb') victim.env = uncheckedCopies;
      victim.start(
        row.name === 'secret'
          ? ['--cluster-join-token', await this.cli(await cluster.leader(), 'members', 'invite')]
          : [],
      );
      await this.supervise('it has everything', () => this.hasEverything());
      await this.supervise('the cluster is well', () => {
        if (/^check-|^backup-(every|copies)/.test(row.name)) this.runChecks();
        return this.isWell();
      });
      if ((await cluster.leader()) === victim) await transferTo(cluster, this.others[0]);
      await (await cluster.leader()).kill();
      await this.say();
    });
    // The node may come upon the damage only now, and stop to repair it.
    let outcome;
    await this.supervise('it still has everything', async () => {
      await this.hasEverything();
      outcome = await this.outcome(id);
      return true;
    });
    return outcome + (this.restarts > 0 ? ', restarts' : '');
  }

  async outcome(formerId) {
    const { victim } = this,
      { healing, files_mended: mended } = await victim.member(victim.name);
    if (this.row.name === 'secret') return 'needs a token';
    if ((await victim.status()).node.id !== formerId) return 'joins again';
    const causes = healing.map(one => one.cause);
    if (causes.includes('old')) return 'catches up';
    if (causes.includes('boot') || causes.includes('copy')) return 'asks first';
    const isRepaired = causes.length > 0 || mended > 0 || victim.log().includes('is restored');
    return isRepaired ? 'repairs it' : 'goes on';
  }
}

/* Resolves to {outcome, messages}, or rejects with what went wrong. */
export async function runCase({ row, damage }, { seed, founder }) {
  const options = ['--chat-rate', '0', '--store-keep-log', String(keepLog)];
  const cluster = await Cluster.prepare({ nodes: 1, options }),
    trial = new Trial(cluster, row);
  try {
    await trial.found(founder);
    return { outcome: await trial.run(damage, seed), messages: trial.acknowledged.size };
  } catch (error) {
    throw new Error(`${error.message}\n${trial.victim?.logTail(8) ?? ''}`, { cause: error });
  } finally {
    await cluster.down();
  }
}
