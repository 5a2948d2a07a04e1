// A program that passes on the header Livetea-Position learns when the history has gone back, and
// misses no message. pages/renumbered.mjs has the same for pages.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Cluster, program, top } from '../../lib/cluster.mjs';
import { assertError } from '../../lib/http.mjs';
import { goOn } from '../../lib/members.mjs';
import { keepOldDisk } from '../../lib/old_disk.mjs';
import { Page, View } from '../../lib/phoenix.mjs';
import { outputOf } from '../../lib/requests.mjs';
import {
  addPerson,
  ask,
  askOnce,
  cookiesOf,
  must,
  operate,
  startTeam,
  tokenOf,
} from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const FEED = '/api/events';
const OWN_FEED = '/api/me/events';
const ROOM = '/api/rooms/lobby/messages';

const series = (word, count) => Array.from({ length: count }, (_, i) => `@reader ${word} ${i + 1}`);

async function write(node, token, texts) {
  for (const text of texts)
    await must(node, `POST ${ROOM}`, token, token ? { text } : { text, sender: 'Kari' });
}

async function read(node, token, route, query) {
  const { status, text, headers } = await ask(node, `GET ${route}?${query}`, token);
  assert.equal(status, 200, text);
  const lines = text.split('\n').filter(Boolean);
  const events = route === ROOM ? JSON.parse(text).messages : lines.map(line => JSON.parse(line));
  return {
    texts: events.map(event => event.text),
    position: headers['livetea-position'],
    isRenumbered: headers['livetea-renumbered'] === 'true',
  };
}

/* Reads from the position's number or any later one, once the node has stored all events. */
async function readAll(node, token, route, position) {
  await node.committedNumber();
  return read(node, token, route, `after=${position}&limit=500`);
}

/* These two keep the present state. Their result starts the node from it. */
async function backUp(cluster) {
  const [node] = cluster.nodes;
  const backup = path.join(cluster.dir, 'chat.bak');
  await outputOf(cluster.cli(['backup', backup]));
  return async () => {
    await node.stop();
    fs.rmSync(node.dataDir, { recursive: true });
    const env = { LIVETEA_NODE_NAME: node.name };
    const run = spawnSync(program, ['restore', backup, '--data-dir', node.dataDir], { env });
    assert.equal(run.status, 0, String(run.stderr));
    await node.start().ready();
  };
}

async function startOpenChat(t, nodes = 1) {
  const cluster = await Cluster.start({ nodes, options: ['--chat-rate', '0'] });
  t.after(() => cluster.down());
  return cluster;
}

/* A bot has read 30 messages that are kept, and 10 that are then lost. */
async function loseTen(t, keep) {
  const cluster = await startTeam();
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const { token: bot } = await operate(cluster, 'POST /api/bots', { name: 'reader', read: true });
  const session = await addPerson(cluster, 'kari');
  await write(node, session, series('kept', 30));
  const goBack = await keep(cluster);
  await write(node, session, series('lost', 10));
  const positions = new Map();
  for (const route of [FEED, OWN_FEED, ROOM]) {
    const { texts, position, isRenumbered } = await readAll(node, bot, route, 0);
    assert.deepEqual([texts.at(-1), isRenumbered], ['@reader lost 10', false]);
    positions.set(route, position);
  }
  await goBack();
  return { node, bot, positions, ola: await addPerson(cluster, 'ola') };
}

test('after a restore, a bot gets all new messages and no old ones', limit, async t => {
  const { node, bot, positions, ola } = await loseTen(t, backUp);
  const early = new Map();
  for (const [route, position] of positions) {
    const answer = await read(node, bot, route, `after=${position}&wait=30s`);
    assert.deepEqual([answer.texts, answer.isRenumbered], [[], true], route);
    early.set(route, answer.position);
  }

  await write(node, ola, series('new', 12));
  for (const [route, position] of positions) {
    const late = await readAll(node, bot, route, position);
    assert.deepEqual([late.texts, late.isRenumbered], [series('new', 12), true], route);
    const onTime = await readAll(node, bot, route, early.get(route));
    assert.deepEqual([onTime.texts, onTime.isRenumbered], [series('new', 12), false], route);
    const next = await readAll(node, bot, route, late.position);
    assert.deepEqual(next, { texts: [], position: late.position, isRenumbered: false }, route);
  }
});

test('on an old disk, a bot gets all new messages, and few old ones', limit, async t => {
  const { node, bot, positions, ola } = await loseTen(t, keepOldDisk);
  await write(node, ola, series('new', 12));
  for (const [route, position] of positions) {
    const { texts, isRenumbered } = await readAll(node, bot, route, position);
    const expected = [...series('kept', 30).slice(-5), ...series('new', 12)];
    assert.deepEqual([texts, isRenumbered], [expected, true], route);
  }
});

test('a program misses no message that is older than its lost position', limit, async t => {
  const cluster = await startOpenChat(t);
  const [node] = cluster.nodes;
  await write(node, null, series('kept', 3));
  const bootEarly = await keepOldDisk(cluster);
  await write(node, null, series('older', 2));
  const bootLate = await keepOldDisk(cluster);
  await bootEarly();
  await write(node, null, series('lost', 4));
  const { position } = await readAll(node, null, ROOM, 0);
  await bootLate();
  const { texts, isRenumbered } = await readAll(node, null, ROOM, position);
  assert.deepEqual([texts.slice(-2), isRenumbered], [series('older', 2), true]);
});

test('a full response has the position of its last event, and of no hidden one', limit, async t => {
  const cluster = await startTeam();
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const [kari, ola] = [await addPerson(cluster, 'kari'), await addPerson(cluster, 'ola')];
  const { room } = await must(node, 'POST /api/direct', kari, { with: ['kari'] });
  const { number } = await must(node, `POST ${ROOM}`, kari, { text: 'first' });
  const hidden = await must(node, `POST /api/rooms/${room}/messages`, kari, { text: 'hidden' });
  await write(node, kari, ['second']);
  await node.committedNumber();
  const { texts, position } = await read(node, ola, FEED, `after=${number - 1}&limit=1`);
  assert.deepEqual([texts, position.split('-')[0]], [['first'], String(number)]);

  const empty = await read(node, ola, ROOM, `after=${hidden.number}&before=${hidden.number}`);
  assert.equal(empty.position, String(hidden.number));
  assertError(await ask(node, `GET ${ROOM}?after=now`, ola), 400, 'bad_parameter');
});

test('a node that lags does not report that the history has gone back', limit, async t => {
  const cluster = await startOpenChat(t, 3);
  const leader = await cluster.leader();
  const [lagging, other] = await cluster.followers();
  await write(leader, null, ['first']);
  await lagging.stop();
  await write(leader, null, series('missed', 5));
  const { position } = await readAll(leader, null, FEED, 0);
  await write(leader, null, ['last']);
  await Promise.all([leader.kill(), other.kill()]);

  await goOn(lagging.start());
  await until('it serves', async () => (await askOnce(lagging, `GET ${FEED}`)).status === 200);
  assertError(await askOnce(lagging, `GET ${FEED}?after=${position}`), 503, 'no_leader');
  leader.start();
  const answer = await until('it has caught up', async () => {
    const one = await read(lagging, null, FEED, `after=${position}&wait=1s`);
    return (one.isRenumbered || one.texts.length > 0) && one;
  });
  assert.deepEqual([answer.texts, answer.isRenumbered], [['last'], false]);
});

const followers = {
  tail: [program, 'tail', 'lobby', '-f'],
  'tail --changes': [program, 'tail', 'lobby', '-f', '--changes'],
  'room.sh': [path.join(top, 'deploy/examples/room.sh'), 'follow', 'lobby'],
  'room.py': [path.join(top, 'deploy/examples/room.py'), 'follow', 'lobby'],
};

test('tail and the examples print the messages that follow a restore', limit, async t => {
  const cluster = await startOpenChat(t);
  const [node] = cluster.nodes;
  await write(node, null, ['kept']);
  const restore = await backUp(cluster);
  await write(node, null, series('lost', 5));
  const outputs = new Map();
  for (const [name, [command, ...args]] of Object.entries(followers)) {
    const env = { PATH: process.env.PATH, LIVETEA_NODE: node.url };
    const child = spawn(command, args, { env, detached: true });
    t.after(() => process.kill(-child.pid, 'SIGKILL'));
    outputs.set(name, '');
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', text => outputs.set(name, outputs.get(name) + text));
  }
  const allPrint = async text => {
    for (const name of outputs.keys())
      await until(`${name} prints "${text}"`, () => outputs.get(name).includes(text), 30_000);
  };
  await allPrint('lost 5');
  await restore();
  await write(node, null, ['new']);
  await allPrint('Kari: new');
  assert.match(outputs.get('tail'), /the history has gone back/);
});

test('on an old disk, a page that connects again marks no new message as read', limit, async t => {
  const cluster = await startTeam();
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const [kari, ola] = [await tokenOf(cluster, 'Kari'), await tokenOf(cluster, 'Ola')];
  const cookie = await cookiesOf(cluster, 'Kari', node.url);
  const bootImage = await keepOldDisk(cluster);
  const { number } = await must(node, `POST ${ROOM}`, ola, { text: 'lost' });
  const { id, at } = await must(node, `GET ${ROOM}/${number}`, kari);
  const page = await Page.open(node.url, '/lobby', { cookie });
  await bootImage();
  await write(node, ola, series('new', 2));
  await node.committedNumber();

  const sighting = `${number}-${Math.floor(Date.parse(at) / 1000)}-${id.slice(-8)}`;
  const view = await View.join(page, { params: { sighting, read: number, _mounts: 1 } });
  t.after(() => view.close());
  assert.match(view.htmlWithoutStreams(), new RegExp(`data-line="${number}" data-count="2"`));
});
