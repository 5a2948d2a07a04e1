// A team's cluster goes from release 0.7.0 to this one, node by node, and back.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { AppSocket } from '../../lib/app_socket.mjs';
import { makeToken } from '../../lib/assistant.mjs';
import { Browser } from '../../lib/browser.mjs';
import { Cluster, differences, run } from '../../lib/cluster.mjs';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../../lib/formats.mjs';
import { transferTo } from '../../lib/members.mjs';
import { noOldRelease, otherClient, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { addPerson, ask, askOnce, enable, must, operate, signIn } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(180_000) };
const old = programOf('0.7.0');

describe('a rolling upgrade from 0.7.0 under load', { skip: !old && noOldRelease }, () => {
  let cluster, one, two, three, kari, eve, ola, thread, writing, browser, signedIn;
  let isWriting = true;
  const sent = []; // the texts that Kari's nodes have acknowledged
  const tabs = [], typed = []; // signed-in pages that stay open, and what they have sent
  const sockets = []; // of a Slack app in Kari's busy room, the newest last
  let appToken;
  const unread = { room: 'news', messages: 0, mentions: 0, replies: 0 }; // Eve's

  const formats = () => cluster.nodes.map(node => Number(/^format (\d+)$/m.exec(fs.readFileSync(path.join(node.dataDir, 'VERSION'), 'utf8'))[1]));

  /* Repeats the message with its id, at one node after the other, until one acknowledges it. */
  async function send(token, room, text, more) {
    const body = { text, id: randomUUID(), ...more };
    let tries = sent.length;
    const answer = await until(`a node takes "${text}"`, async () => {
      const tried = await askOnce(cluster.nodes[tries++ % 3], `POST /api/rooms/${room}/messages`, token, body).catch(() => null);
      return tried !== null && tried.status < 500 && tried;
    }, 60_000, 50);
    assert.equal(answer.status, 201, answer.text);
    return answer.value.number;
  }

  async function keepWriting() {
    while (isWriting) {
      const text = `message ${sent.length}`;
      await send(kari, 'busy', text);
      sent.push(text);
      await pause(20);
    }
  }

  /* Adds to Eve's counts, and compares them on each upgraded node. */
  async function addAndCount() {
    await send(kari, 'questions', 'I do', { thread });
    await send(kari, 'news', 'for everybody');
    await send(kari, 'news', 'for @eve');
    const removed = await send(kari, 'news', 'not for @eve after all');
    await must(one, `DELETE /api/rooms/news/messages/${removed}`, kari);
    unread.messages += 2;
    unread.mentions++;
    const expected = [unread, { room: 'questions', messages: 0, mentions: 0, replies: unread.mentions }];
    for (const node of cluster.nodes.filter(each => each.program !== old)) {
      await until(`${node.name} has the counts`, async () => {
        const { rooms } = await must(node, 'GET /api/me/unread', eve);
        assert.deepEqual(rooms.sort((a, b) => a.room.localeCompare(b.room)), expected);
        return true;
      });
    }
  }

  /* Changes Ola's account through one node, and waits until all nodes show it. */
  async function changeAccount(through) {
    const name = `Ola ${sent.length}`, status = `at ${through.name}`;
    const ended = ola;
    const { sessions: [{ id }] } = await must(through, 'GET /api/sessions', ended);
    await must(through, `DELETE /api/sessions/${id}`, ended);
    ola = await signIn(through, 'ola');
    await must(through, 'PUT /api/me/status', ola, { text: status });
    await must(through, 'PATCH /api/me', ola, { name });
    for (const node of cluster.nodes) {
      const me = () => must(node, 'GET /api/me', ola);
      await until(`${node.name} has the name`, async () => (await me()).name === name);
      assert.equal((await me()).status, status);
      assert.equal((await ask(node, 'GET /api/me', ended)).status, 401);
    }
  }

  async function openPage(node) {
    const tab = await signedIn.shift().open(`${node.url}/pages`);
    tabs.push(tab.expectsLoss());
    // An outdated page requests all its scripts, also at nodes of the other release.
    tab.expected.push(otherClient, /status of 404|Refused to execute script/);
    await tab.mark();
    await tab.page.evaluate(() => { window.livetea.Reload.IDLE_MS = Infinity; });
    await tab.type('draft');
  }

  /* Each page sends the draft that it has kept, and begins another. None was loaded again. */
  async function usePages() {
    for (const [i, tab] of tabs.entries()) {
      const text = `draft ${typed.length}`;
      await tab.connected();
      await tab.say(text.slice('draft'.length), text);
      typed.push(text);
      for (const reader of tabs) await reader.sees(text);
      await tab.assertSamePage();
      const settings = await tab.page.evaluate(async () => (await fetch('/-/settings')).text());
      assert.ok(settings.includes(`value="Reader${i}"`), 'its cookie still signs it in');
      await tab.type('draft');
    }
  }

  async function addApp() {
    appToken = (await operate(cluster, 'POST /api/bots', { name: 'listener', app: true })).token;
    await must(one, 'PUT /api/rooms/busy/members/listener', kari);
    await connectApp(one);
  }

  /* Moves the app to `node`, and waits until it has heard all that Kari has sent so far. */
  async function connectApp(node) {
    await sockets.at(-1)?.close();
    const open = () => AppSocket.open(node, appToken);
    sockets.push(await until(`the app connects to ${node.name}`, open, 60_000));
    const expected = [...sent];
    await becomes(() => heardByApp().slice(0, expected.length), expected, 60_000);
  }

  /* An event may come twice, but both releases must give it the same id. */
  function heardByApp() {
    const payloads = sockets.flatMap(socket => socket.envelopes.map(({ payload }) => payload));
    const texts = new Map(payloads.map(({ event_id, event }) => [event_id, event.text]));
    return [...texts.values()].filter(text => text?.startsWith('message '));
  }

  const allKnow = format => until(`all nodes know that all read format ${format}`, async () =>
    (await Promise.all(cluster.nodes.map(node => node.status())))
      .every(each => each.cluster.format_possible === format));

  /* Makes a backup through an upgraded node, and gives it to the old release. */
  async function restoreWithOld(name) {
    const to = path.join(cluster.dir, name), file = `${to}.backup`;
    await outputOf(cluster.cli(['backup', file, '-n', one.url]));
    return spawnSync(old, ['restore', file, '--data-dir', to], { encoding: 'utf8' });
  }

  async function change(node, program, whileStopped) {
    await connectApp(node); // so that it loses its node, and has to catch up
    assert.equal(await node.stop(), 0, node.logTail());
    whileStopped?.();
    await Object.assign(node, { program }).start().ready();
    await cluster.ready();
    const before = sent.length;
    await until('Kari goes on writing', () => sent.length > before + 3, 60_000);
    await connectApp(cluster.nodes[node.number % 3]);
    await changeAccount(node);
    await usePages();
    await addAndCount();
  }

  /* Returns the history after checking that all nodes have the same one, digests included. */
  async function sameHistory() {
    const last = await send(kari, 'busy', 'mark');
    const eventsOf = async node => (await node.events({ upTo: last })).slice(0, last);
    const all = Object.fromEntries(await Promise.all(cluster.nodes.map(async node => [node.name, await eventsOf(node)])));
    assert.deepEqual(differences(all), []);
    return all[one.name];
  }

  before(async () => {
    cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] });
    [one, two, three] = cluster.nodes;
    for (const node of cluster.nodes) Object.assign(node, { program: old }).start();
    await cluster.ready();
    await enable(cluster);
    [kari, eve, ola] = [await addPerson(cluster, 'kari'), await addPerson(cluster, 'eve'), await addPerson(cluster, 'ola')];
    await must(one, 'POST /api/rooms', kari, { name: 'busy' });
    await must(one, 'POST /api/rooms', kari, { name: 'news', members: ['eve'] });
    await must(one, 'POST /api/rooms', eve, { name: 'questions' });
    thread = await send(eve, 'questions', 'Who has the key?');
    await addAndCount();
    await must(one, 'POST /api/rooms', kari, { name: 'pages' });
    for (const node of cluster.nodes)
      await until('it has all URLs', async () => (await node.status()).members.every(({ http }) => http));
    browser = await Browser.start();
    signedIn = [await browser.tab(), await browser.tab()];
    for (const [i, tab] of signedIn.entries()) await tab.signIn(cluster, one.url, `Reader${i}`);
    await openPage(one);
    await addApp();
    writing = keepWriting();
  }, limit);

  after(async () => {
    isWriting = false;
    await Promise.allSettled([writing]);
    await tearDown(browser, cluster);
  }, limit);

  test('this release takes a backup and an export of the old one', limit, async () => {
    for (const [make, take] of [['backup', 'restore'], ['export', 'import']]) {
      const to = path.join(cluster.dir, take), file = `${to}.old`, { length } = await sameHistory();
      await promisify(execFile)(old, [make, file, '-n', one.url, '--secret-file', cluster.secretFile]);
      await outputOf(run([take, file, '--data-dir', to, '--node-name', one.name]));
      const report = await outputOf(run(['verify', '--data-dir', to]));
      assert.ok((await sameHistory()).slice(length - 1).some(({ digest }) => report.includes(`digest ${digest}`)), report);
    }
  });

  test('each upgraded node has exact counts, whichever release leads', limit, async () => {
    await change(one, undefined);
    for (const leader of [one, two]) {
      await until(`${leader.name} leads`, async () => await cluster.leader() === leader || void await cluster.cli(['transfer', leader.name]), 30_000, 200);
      await addAndCount();
    }
    await change(two, undefined);
    await change(three, undefined);
    await openPage(two);
  });

  test('access is taken away before the upgrade is finished', limit, async () => {
    await addPerson(cluster, 'boss', { role: 'admin' });
    const ida = await addPerson(cluster, 'ida', { role: 'admin' });
    const { id } = await makeToken(two, ida);
    await must(two, 'POST /api/bots', ida, { name: 'reader', read: true });
    const { room } = await must(two, 'POST /api/rooms', kari, { name: 'vault', private: true, members: ['ida'] });
    await must(two, `DELETE /api/me/tokens/${id}`, ida);
    await must(two, `DELETE /api/rooms/${room}/members/ida`, kari);
    for (const role of ['member', 'guest'])
      await operate(cluster, 'POST /api/accounts/ida/role', { role });
    for (const act of ['reset', 'deactivate']) await operate(cluster, `POST /api/accounts/ida/${act}`);
    await operate(cluster, 'DELETE /api/bots/reader');
    await operate(cluster, 'DELETE /api/accounts/ida');
    await cluster.level();
    assert.equal((await ask(three, 'GET /api/me', ida)).status, 401);
    assert.deepEqual(formats(), Array(3).fill(OLDEST_FORMAT));
  });

  test('a node can go back, though it has saved its projections', limit, async () => {
    await change(two, old, () => {
      assert.ok(fs.existsSync(path.join(two.dataDir, 'projections')));
      execFileSync(old, ['verify', '--data-dir', two.dataDir], { stdio: 'pipe' });
    });
    const { status, stderr } = await restoreWithOld('before');
    assert.equal(status, 0, stderr);
  });

  test('the other nodes can go back too', limit, async () => {
    for (const node of [three, one]) await change(node, old);
    assert.ok(cluster.nodes.every(node => node.program === old));
    for (const node of [three, one]) await change(node, undefined);
  });

  test('finish-upgrade waits for that node, and names it', limit, async () => {
    await allKnow(OLDEST_FORMAT);
    for (const leader of [two, one]) {
      await transferTo(cluster, leader);
      const { code, err } = await cluster.cli(['finish-upgrade', '-n', one.url]);
      assert.equal(code, 1);
      assert.match(err, new RegExp(`${two.name} has not reported .* format ${NEWEST_FORMAT}`));
    }
    assert.deepEqual((await sameHistory()).filter(event => event.v > OLDEST_FORMAT), []);
    assert.deepEqual(formats(), Array(3).fill(OLDEST_FORMAT));
    const { out } = await cluster.cli(['status', '-n', one.url, '-o', 'table']);
    assert.match(out, new RegExp(`waits until ${two.name} runs the new release`));
  });

  test('cluster.finish_upgrade can be shared through 0.7.0', limit, async () => {
    const { status } = await two.admin('PATCH', 'settings', { 'cluster.finish_upgrade': 'by_hand' });
    assert.equal(status, 200);
    await change(two, undefined);
    await becomes(async () => (await two.status()).upgrade.waits_for, 'by_hand');
  });

  test('finish-upgrade switches all nodes', limit, async () => {
    await allKnow(NEWEST_FORMAT);
    await cluster.finishUpgrade();
    assert.deepEqual(formats(), Array(3).fill(NEWEST_FORMAT));
    await changeAccount(two);
  });

  test('then nothing is lost or doubled, and 0.7.0 rejects the data', limit, async () => {
    await change(three, undefined);
    isWriting = false;
    await writing;
    const events = await sameHistory();
    assert.deepEqual(events.filter(event => event.text.startsWith('message ')).map(event => event.text), sent);
    assert.deepEqual(events.filter(event => event.text.startsWith('draft')).map(event => event.text), typed);
    for (const tab of tabs) await tab.page.close();
    await becomes(heardByApp, sent);
    const first = events.findIndex(event => event.v === NEWEST_FORMAT);
    assert.ok(first > 0 && events.slice(first).every(event => event.v === NEWEST_FORMAT));
    assert.match((await restoreWithOld('after')).stderr, /made by a newer Live Tea/);
    await three.stop();
    await outputOf(run(['verify', '--data-dir', three.dataDir]));
    assert.equal(await Object.assign(three, { program: old }).start().end(), 3);
    assert.match(three.log(), new RegExp(`has format ${NEWEST_FORMAT}, made by a newer Live Tea`));
  });
});
