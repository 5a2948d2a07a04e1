// People type key by key, in a room and a thread, while all three machines are replaced and the
// release changes. Each message must arrive once, in its place, exactly as typed. Nothing is typed
// twice. LIVETEA_SEED chooses the texts and pauses.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { top } from '../../lib/cluster.mjs';
import { admit, remove } from '../../lib/members.mjs';
import { isRelease } from '../../lib/scope.mjs';
import { must, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, pause, until } from '../../lib/wait.mjs';

const SEED = Number(process.env.LIVETEA_SEED ?? 1);
const PAUSE_MAX_MS = 20_000;
const STEP_MS = isRelease ? 20_000 : 4000; // of typing between two changes
const words = ['ok', 'sounds', 'good', 'the', 'kettle', 'is', 'on', 'yes,', 'Friday?', '42'];

/* Builds this source tree as another release. */
function buildNextRelease() {
  const build = path.join(top, 'build/next');
  const cmake = (...args) => execFileSync('cmake', args, { stdio: 'pipe', maxBuffer: 1 << 26 });
  const settings = [
    'CMAKE_BUILD_TYPE=Debug',
    'CMAKE_C_FLAGS_DEBUG=-O0',
    'LIVETEA_TESTS=OFF',
    'LIVETEA_RELEASE_SUFFIX=next',
  ];
  cmake('-S', top, '-B', build, '-G', 'Ninja', ...settings.map(one => `-D${one}`));
  cmake('--build', build, '--target', 'livetea', '--parallel', '1');
  return path.join(build, 'src/app/livetea');
}

class Typist {
  isStopping = false;
  /* Each message is [text, the number of its thread or 0]. */
  sent = [];

  constructor(tab, name, thread, seed) {
    Object.assign(this, { tab, name, thread, state: seed * 7919 });
  }

  draw(below) {
    this.state = (this.state * 48_271) % 2_147_483_647;
    return Math.floor(this.state / 7) % below;
  }

  /* Most keys follow each other quickly. A pause may come anywhere, also inside a word. */
  async press(key) {
    const isPause = this.draw(25) === 0 && !this.isStopping;
    await pause(isPause ? this.draw(this.draw(2) ? 4000 : PAUSE_MAX_MS) : 30 + this.draw(150));
    await this.tab.page.keyboard.press(key);
  }

  /* Clicks into a box only to change it, so the page must keep the focus in between. */
  async write() {
    for (let box = ''; !this.isStopping;) {
      const next = this.draw(3) === 0 || !box ? ['#compose', '#reply'][this.draw(2)] : box;
      if (next !== box) await this.tab.page.click(next);
      box = next;
      const some = Array.from({ length: 1 + this.draw(2) }, () => words[this.draw(words.length)]);
      const text = `${some.join(' ')} ${this.sent.length}`;
      for (const key of [...text, 'Enter']) await this.press(key);
      this.sent.push([text, box === '#reply' ? this.thread : 0]);
    }
  }
}

/* Each machine gets a successor, and is removed. The second one dies before that. */
async function replaceMachines(cluster, program) {
  for (const [i, old] of [...cluster.nodes].entries()) {
    await pause(STEP_MS);
    await admit(cluster, await cluster.startNode({ program }));
    await pause(STEP_MS);
    if (i === 1) await old.kill();
    old.expectedEnd = true;
    await remove(cluster, old.name);
    await old.ended;
    cluster.nodes.splice(cluster.nodes.indexOf(old), 1);
  }
}

async function upgrade(cluster, program) {
  for (const node of cluster.nodes) {
    await pause(STEP_MS);
    await node.stop();
    node.program = program;
    node.start();
    await cluster.ready();
  }
}

test(
  `no key is lost while the machines and the release change, with LIVETEA_SEED=${SEED}`,
  { timeout: deadline(1_200_000) },
  async t => {
    const nextRelease = buildNextRelease();
    const cluster = await startTeam({ nodes: 3 });
    const kinds = ['chromium', 'firefox'];
    const browsers = await Promise.all(kinds.map(kind => Browser.start({ kind })));
    t.after(() => tearDown(...browsers, cluster));
    const reader = await tokenOf(cluster, 'Ola');
    const call = (what, body) => must(cluster.up[0], what, reader, body);
    const { number: thread } = await call('POST /api/rooms/lobby/messages', { text: 'Lunch?' });

    const typists = [];
    for (const [i, name] of ['Kari', 'Mei'].entries()) {
      const { url } = cluster.nodes[(SEED + i) % 3];
      const tab = await browsers[i].visit(url, `/lobby/thread/${thread}`, { name, team: cluster });
      tab.expectsLoss().expected.push(/ERR_CONNECTION|status of 404|Refused to execute|rare_/);
      tab.expected.push(/push timeout/); // of a report on reading that met its node's stop
      await tab.mark();
      typists.push(new Typist(tab, name, thread, 2 * SEED + i));
    }
    const writing = Promise.all(typists.map(typist => typist.write()));
    const changing = (async () => {
      // The upgrade is first, because a page can only reload while its own address works.
      await upgrade(cluster, nextRelease);
      for (const { tab } of typists) await tab.page.locator('#updated').waitFor();
      await pause(PAUSE_MAX_MS);
      await replaceMachines(cluster, nextRelease);
      await pause(STEP_MS);
    })();
    await Promise.race([changing, writing]).finally(() => {
      for (const typist of typists) typist.isStopping = true;
    });
    await writing;

    const stored = async name =>
      (await call('GET /api/rooms/lobby/messages?after=0&limit=500')).messages
        .filter(message => message.sender === name)
        .map(message => [message.text, message.thread ?? 0]);
    for (const { tab, name, sent } of typists) {
      await until('the outbox is empty', () =>
        tab.page.evaluate(() => window.livetea.outbox.messages.length === 0),
      );
      await becomes(() => stored(name), sent);
      assert.equal(new Set(sent.map(([, place]) => place)).size, 2, 'both boxes were used');
      await tab.assertSamePage();
      t.diagnostic(`${tab.kind}: ${sent.length} messages, ${(await tab.sockets()).length} sockets`);
    }
  },
);
