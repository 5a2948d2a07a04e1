// A node that lacks events which the others have cut from their logs, or is not a member yet. Tests
// what it answers until it has them all.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { json, post, postForm, postJson, request } from '../../lib/http.mjs';
import { goOn } from '../../lib/members.mjs';
import { Page, Refused, Socket, visit } from '../../lib/phoenix.mjs';
import { addPerson, Guest, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

// With one web thread, all connections see the same state.
const options = ['--store-keep-log', '64', '--chat-rate', '0', '--http-threads', '1'];

const say = (node, room, text) => node.say(room, text);
const sayOnce = (node, room, text) => postJson(`${node.url}/api/rooms/${room}/messages`, { sender: 'tester', text });

/* Sends messages one after the other, so that each becomes an entry of raft's log. */
async function sayAll(node, room, count, text = 'tea') {
  for (let i = 0; i < count; i++) {
    const answer = await say(node, room, `${text} ${i}`);
    assert.equal(answer.status, 201, answer.text);
  }
}

async function histories(cluster) {
  await cluster.level();
  const all = {};
  for (const node of cluster.nodes) all[node.name] = await node.events();
  return all;
}

async function metric(node, name) {
  const { text } = await request(`${node.url}/metrics`);
  return Number(new RegExp(`^${name.replace(/[{}"]/g, '\\$&')} (.*)$`, 'm').exec(text)?.[1]);
}

const upgrade = (node, csrf) => Socket.open(node.url, { csrf }).then(
  socket => socket.close().then(() => 101),
  error => { if (error instanceof Refused) return error.status; throw error; });

/* Checks what a node with a gap answers to new clients. */
async function assertClosed(node, csrf, elsewhere) {
  for (const address of ['/', '/lobby', '/cluster', '/-/help']) {
    const answer = await request(node.url + address);
    assert.equal(answer.status, 503, address);
    assert.equal(answer.headers['retry-after'], '1');
    assert.equal(answer.headers.refresh, '2');
    assert.match(answer.text, /This node is catching up: [\d,]+ of [\d,]+ messages\./);
    for (const other of elsewhere) assert.ok(answer.text.includes(`href="${other.url}${address}"`), `${address}: a way to ${other.name}`);
  }
  assert.equal((await request(`${node.url}/lobby`, { method: 'HEAD' })).status, 503);
  assert.equal(await upgrade(node, csrf), 503);
  const form = await post(`${node.url}/lobby`, 'message=hi', { 'content-type': 'application/x-www-form-urlencoded' });
  assert.equal(form.status, 503);
  assert.match(form.text, /Nothing was sent/);
  assert.equal(form.headers.refresh, undefined);
  for (const [address, how] of [['/api/rooms', {}], ['/api/rooms/lobby/messages', {}], ['/api/rooms/lobby/messages?after=1&wait=5s', {}]]) {
    const answer = await json(node.url + address, how);
    assert.equal(answer.status, 503, address);
    assert.equal(answer.headers['retry-after'], '1');
    assert.equal(answer.value.error, 'catching_up');
  }
  const sent = await sayOnce(node, 'lobby', 'to nobody');
  assert.equal(sent.status, 503);
  assert.equal(JSON.parse(sent.text).error, 'catching_up');
}

test('a node with a gap serves the manual only to a session that it knows', { timeout: deadline(120_000) }, async t => {
  const cluster = await startTeam({ nodes: 3, options: ['--store-keep-log', '64'] });
  t.after(() => cluster.down());
  const [one, , three] = cluster.nodes;
  const history = path.join(three.dataDir, 'history'), early = `${three.dataDir}.early`;
  const token = await addPerson(cluster, 'kari');
  const { cookie } = await new Guest(one).signIn('kari');
  await cluster.level();
  await three.stop();
  fs.cpSync(history, early, { recursive: true });
  three.start();
  await cluster.ready();
  for (let i = 0; i < 200; i++) await must(one, 'POST /api/rooms/lobby/messages', token, { text: `tea ${i}` });
  await cluster.level();
  await until('it has taken a snapshot', async () => (await three.status()).raft.snapshot_index > 64);
  for (const node of cluster.nodes) await node.stop();
  fs.rmSync(history, { recursive: true });
  fs.renameSync(early, history);
  three.start();

  const get = where => request(three.url + where, { headers: { cookie } });
  await until('it knows of its gap', async () => /This node is catching up/.test((await get('/lobby')).text));
  assert.equal((await get('/-/help/troubleshooting')).status, 503, 'the session may have ended');
  await goOn(three);
  await until('it serves', async () => (await get('/-/help/troubleshooting')).status === 200);
  assert.equal((await request(`${three.url}/-/help/troubleshooting`)).status, 503);
});

describe('a node alone with a gap', () => {
  let cluster, csrf;
  before(async () => { cluster = await Cluster.start({ nodes: 3, options }); }, { timeout: deadline(60_000) });
  after(() => cluster?.down(), { timeout: deadline(30_000) });

  test('P12: runs, is not ready, and says what it lacks', { timeout: deadline(120_000) }, async () => {
    const [one, , three] = cluster.nodes;
    csrf = (await Page.open(one.url, '/lobby')).csrf;
    await sayAll(one, 'lobby', 200);
    await cluster.level();
    await until('it has taken a snapshot', async () => (await three.status()).raft.snapshot_index > 64);
    for (const node of cluster.nodes) assert.equal(await node.stop(), 0);

    // The node's history is lost, but its snapshot says how long it was. No other node is running
    // that has it.
    const history = path.join(three.dataDir, 'history');
    for (const name of fs.readdirSync(history)) fs.rmSync(path.join(history, name), { recursive: true });
    three.start();
    const { backfill, chat, node, members, cluster: all } = await until('it knows of its gap', async () => {
      const status = await three.status();
      return status.backfill && status;
    });
    assert.equal(chat.events, 0);
    assert.equal(backfill.from, 0);
    assert.equal(backfill.number, 0);
    assert.ok(backfill.goal > 64, `goal ${backfill.goal}`);
    assert.equal(backfill.behind, backfill.goal);
    assert.equal(backfill.peer, null);
    assert.equal(typeof backfill.events_per_second, 'number');
    assert.equal(typeof backfill.waiting_bytes, 'number');
    assert.equal(node.ready, false);
    assert.equal(node.role, 'catching_up');
    assert.equal(members.find(member => member.name === three.name).state, 'catching_up');
    assert.equal(all.may_fail, 0);

    assert.equal((await request(`${three.url}/livez`)).status, 200);
    const ready = await request(`${three.url}/readyz?verbose`);
    assert.equal(ready.status, 503);
    assert.match(ready.text, new RegExp(`^\\[-\\]caught_up behind by ${backfill.goal}, no node provides them at the moment$`, 'm'));
    assert.equal(await metric(three, 'livetea_history_missing_events'), backfill.goal);
    assert.equal(await metric(three, 'livetea_backfill_events_total{direction="in"}'), 0);
    assert.equal(await metric(three, 'livetea_ready'), 0);
    assert.deepEqual(await three.events({ after: 0 }), []);
    await assertClosed(three, csrf, []);

    const table = await cluster.cli(['status', '-o', 'table']);
    assert.match(table.out, /^tea-3 +catching up 0 % /m);
    assert.equal(table.code, 3);
  });

  test('is in the same state after a restart', { timeout: deadline(60_000) }, async () => {
    const three = cluster.nodes[2];
    await three.kill();
    three.start();
    await until('it knows of its gap', async () => (await three.status()).backfill?.goal > 64);
    await assertClosed(three, csrf, []);
  });

  test('fetches everything as soon as another node runs', { timeout: deadline(120_000) }, async () => {
    const [one, two, three] = cluster.nodes;
    const { goal } = (await three.status()).backfill;
    one.start();
    two.start();
    await cluster.ready();
    const status = await until('it says so', async () => {
      const now = await three.status();
      return now.backfill === null && now.node.ready && now;
    });
    assert.ok(status.events.some(({ event, node }) => event === 'catching_up' && node === three.name));
    assert.ok(status.events.some(({ event, node }) => event === 'caught_up' && node === three.name));
    assert.ok(await metric(three, 'livetea_backfill_events_total{direction="in"}') >= goal);
    assert.equal(await metric(three, 'livetea_history_missing_events'), 0);
    assert.equal((await request(`${three.url}/lobby`)).status, 200);
    assert.equal((await say(three, 'lobby', 'here I am')).status, 201);
    assert.deepEqual(differences(await histories(cluster)), []);
    assert.match(three.log(), /ready +http=/);
  });
});

describe('a node that was away for longer than raft\'s log reaches', () => {
  let cluster;
  const views = [];
  before(async () => { cluster = await Cluster.start({ nodes: 3, options }); }, { timeout: deadline(60_000) });
  afterEach(async () => { await Promise.all(views.splice(0).map(view => view.socket.cut())); });
  after(() => cluster?.down(), { timeout: deadline(30_000) });

  test('P8 P9 P12: new pages get a 503, an open page stays and shows the progress', { timeout: deadline(240_000) }, async () => {
    const leader = await cluster.leader();
    const away = cluster.nodes.find(node => node !== leader);
    const { csrf } = await Page.open(leader.url, '/lobby');
    const view = await visit(away.url, '/lobby', { name: 'Kari' });
    views.push(view);
    await sayAll(leader, 'lobby', 3, 'before');
    await view.shown('before 2');
    const first = view.messages[0].id;

    away.pause();
    // Long texts take time to fetch. Their order does not matter, so they are sent in parallel.
    const text = 'x'.repeat(3900);
    await Promise.all(Array.from({ length: 20 }, async (_, sender) => {
      for (let i = 0; i < 150; i++) assert.equal((await say(leader, 'lobby', `${sender} ${i} ${text}`)).status, 201);
    }));
    await sayAll(leader, 'lobby', 140, 'behind');
    await until('raft has cut its log', async () => (await leader.status()).raft.log_first_index > 64);
    const last = await leader.barrier();

    // The page of the node that was paused sends a message at once. The node must forward it.
    away.resume();
    const sent = view.say('typed within the gap', { ms: 30_000 });
    const statuses = new Set();
    await until('it has had a gap, and closed it', async () => {
      const status = await away.status();
      const got = await Promise.all([request(`${away.url}/lobby`), upgrade(away, csrf)]);
      statuses.add(got[0].status).add(got[1]);
      return status.events.some(({ event, node }) => event === 'caught_up' && node === away.name) && status.node.ready;
    }, 60_000, 1);

    const strips = view.socket.frames.filter(({ text: frame }) => /This node is catching up: [\d,]+ of [\d,]+ messages\. New messages appear when it has them\./.test(frame));
    assert.ok(strips.length > 0, 'the page said that its node is catching up');
    assert.equal(view.socket.closeCode, undefined, 'the page stayed open');
    assert.match(away.log(), /not ready +check=\w+ reason=".+" number=\d+/);
    assert.ok((await sent).number, 'what was typed was sent');
    await until('the strip has gone', () => !/catching up/.test(view.htmlWithoutStreams()));
    await view.shown('typed within the gap');

    const all = await histories(cluster);
    assert.deepEqual(differences(all), []);
    assert.equal(all[away.name].filter(event => event.text === 'typed within the gap').length, 1);
    assert.ok(all[away.name].at(-1).number >= last);
    // The page shows messages without gaps, but did not get all that the node fetched.
    const room = all[away.name].filter(event => event.room === 'lobby').map(event => event.number);
    const shown = view.numbers;
    assert.deepEqual(shown, room.slice(room.indexOf(shown[0]), room.indexOf(shown[0]) + shown.length));
    assert.notEqual(view.messages[0].id, first);
    assert.ok(view.resets > 0, 'the newest took the place of all');
    assert.deepEqual(view.problems, []);
    assert.deepEqual([...statuses].filter(status => ![101, 200, 503].includes(status)), []);
    assert.ok(statuses.size > 0);
  });
});

describe('a node that asks to join', () => {
  let cluster;
  before(async () => { cluster = await Cluster.start({ nodes: 3, options }); }, { timeout: deadline(60_000) });
  after(() => cluster?.down(), { timeout: deadline(30_000) });

  test('P12: shows no history before it is a member, and all of it as a stand-by', { timeout: deadline(120_000) }, async () => {
    const leader = await cluster.leader();
    const { csrf } = await Page.open(leader.url, '/lobby');
    await sayAll(leader, 'lobby', 140);
    const four = await cluster.startNode();
    // The node's state changes while the others answer its requests, until the final answer.
    const { node, cluster: seen, backfill } = await until('it was told something, and says so', async () => {
      const status = await four.status();
      const { status: code, text } = await request(`${four.url}/readyz?verbose`);
      return code === 503 && status.node.joining && text.includes(`[-]joined ${status.node.joining}\n`) && status;
    });
    assert.equal(node.role, 'joining');
    assert.equal(node.ready, false);
    assert.equal(backfill, null);
    assert.ok(seen.sentence.startsWith('This node is not a member of the cluster yet: '), seen.sentence);

    const page = await request(`${four.url}/lobby`);
    assert.equal(page.status, 503);
    assert.match(page.text, /This node is not a member of the cluster yet\./);
    const arrival = await postForm(`${four.url}/session`, { drafts: 'half' }, { origin: four.url });
    assert.match(arrival.text, /data-drafts="half"/, 'the page that brought them deletes its own');
    assert.equal(await upgrade(four, csrf), 503);
    assert.equal((await json(`${four.url}/api/rooms`)).value.error, 'joining');
    assert.equal(JSON.parse((await sayOnce(four, 'lobby', 'to nobody')).text).error, 'joining');
    assert.equal((await request(`${four.url}/livez`)).status, 200);

    await until('it is added', async () => {
      const { code, err } = await cluster.cli(['members', 'add', `${four.name}=${four.address}`], { ms: 60_000 });
      if (code === 0) return true;
      // If the leader changed, the result is unknown. The next attempt finds the addition finished.
      throw new Error(err);
    });
    await four.ready();
    await until('all know of it', async () => {
      const { members, cluster: { voters, sentence } } = await leader.status();
      const own = (await four.status()).node;
      if (members.length === 4 && members.every(({ state }) => state !== 'away') && voters === 3 && sentence === 'All 3 voters are up. Any one may fail.' &&
        own.role === 'standby' && own.joining === null) return true;
      throw new Error(JSON.stringify([members, voters, sentence, own]));
    });
    await until('the table has it', async () => /^tea-4 +stand-by /m.test((await cluster.cli(['status', '-o', 'table'])).out));
    await until('its page says what it is', async () => /stand-by, serves you/.test((await Page.open(four.url, '/cluster')).html));
    assert.equal((await say(four, 'lobby', 'from a stand-by')).status, 201);
    assert.deepEqual(differences(await histories(cluster)), []);
  });
});
