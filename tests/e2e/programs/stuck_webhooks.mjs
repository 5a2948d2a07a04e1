// Tests that an outgoing webhook which would deliver nothing is refused or stuck, and that a copy
// of the chat calls none. A deleted room's programs hear of the deletion.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../../lib/app_chat.mjs';
import { Cluster, run } from '../../lib/cluster.mjs';
import { Endpoint } from '../../lib/endpoint.mjs';
import { ask, must, operate, signIn } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
let chat, endpoint, vault;

const restartWithUrl = async node => {
  await node.stop();
  await node.start(['--http-public-url', node.url]).ready();
};
const setHooks = rooms =>
  chat.cluster.cli(['config', 'set', 'node.hooks', '-'], {
    input: `# ours\n${endpoint.list({ archive: rooms })}`,
  });
const has = text => endpoint.bodies.some(one => one.text === text);
const arrives = text => until(`"${text}" arrives`, () => has(text), 30_000);
const statusOf = cluster => cluster.cli(['status', '-o', 'table']);
const isStuck = (cluster, reason) =>
  until(`status says ${reason}`, async () => {
    const { code, out } = await statusOf(cluster);
    return code === 1 && reason.test(out);
  });
const isWell = () => until('status is ok', async () => (await statusOf(chat.cluster)).code === 0);

before(async () => {
  chat = await Chat.start();
  await restartWithUrl(chat.node);
  endpoint = await Endpoint.start();
  await chat.addBot('archive');
  await chat.addRoom('plans');
  await chat.ask('PATCH /api/rooms/plans', { name: 'roadmap' });
  vault = await chat.addRoom('vault', { private: true, members: ['archive'] });
  await chat.addRoom('cellar', { private: true });
}, limit);
after(() => Promise.all([endpoint?.stop(), chat?.cluster.down()]), limit);

test('config set stores keys, and refuses unknown rooms', limit, async () => {
  for (const room of ['loby', 'cellar']) {
    const { code, err } = await setHooks(`roadmap ${room}`);
    assert.equal(code, 1);
    assert.match(err, new RegExp(`line 2 has the unknown room ${room}`));
  }
  assert.equal((await setHooks('roadmap vault')).code, 0);
  const { out } = await chat.cluster.cli(['config', 'get', 'node.hooks']);
  assert.equal(out, `# ours\n${endpoint.list({ archive: `plans ${vault}` })}`);
  await until(
    'the webhook has begun',
    async () => (await chat.node.status()).hooks[0]?.number,
    30_000,
  );
  for (const room of ['roadmap', vault]) await chat.say(room, `to ${room}`);
  for (const room of ['roadmap', vault]) await arrives(`to ${room}`);
});

test('events wait while the bot cannot read a room', limit, async () => {
  await chat.ask(`DELETE /api/rooms/${vault}/members/archive`);
  await chat.say(vault, 'meanwhile');
  await isStuck(chat.cluster, /archive is stuck: the bot archive cannot read the room ~/);
  assert.match((await chat.cluster.cli(['webhooks'])).out, /archive .* stuck\n[^]*cannot read/);
  assert.equal(has('meanwhile'), false);
  await chat.ask(`PUT /api/rooms/${vault}/members/archive`);
  await arrives('meanwhile');
  await isWell();
});

test('a deleted room does not hold up the others', limit, async () => {
  await operate(chat.cluster, 'POST /api/accounts/kari/role', { role: 'admin' });
  await chat.ask(`POST /api/rooms/${vault}/delete`, { confirm: true });
  await chat.say('roadmap', 'after the deletion');
  await arrives('after the deletion');
  await isWell();
});

test('the endpoint hears that its private room was deleted', limit, () => {
  const deletions = endpoint.bodies.filter(one => one.type === 'room_deleted');
  assert.deepEqual(
    deletions.map(one => one.room),
    [vault],
  );
});

test('only the last members of a deleted room get that event in their feed', limit, async () => {
  const add = async (name, more) =>
    (await operate(chat.cluster, 'POST /api/bots', { name, read: true, ...more })).token;
  const tokens = { kari: chat.kari, guest: await add('guest', { guest: true }) };
  for (const name of ['member', 'removed', 'renewed', 'stranger']) tokens[name] = await add(name);
  const members = ['member', 'removed', 'renewed', 'guest'];
  const attic = await chat.addRoom('attic', { private: true, members });
  await chat.addRoom('porch');
  await chat.ask('PUT /api/rooms/porch/members/guest');
  await chat.ask(`DELETE /api/rooms/${attic}/members/removed`);
  const start = await chat.say(attic, 'kept in an archive');
  for (const room of [attic, 'porch'])
    await chat.ask(`POST /api/rooms/${room}/delete`, { confirm: true });
  await operate(chat.cluster, 'DELETE /api/bots/renewed');
  tokens.renewed = await add('renewed');
  await chat.node.committedNumber();
  const got = {};
  for (const [name, token] of Object.entries(tokens)) {
    const { text } = await ask(chat.node, `GET /api/events?kinds=all&after=${start - 1}`, token);
    const events = text.split('\n').filter(Boolean).map(JSON.parse);
    for (const event of events) assert.equal(event.type, 'room_deleted');
    got[name] = events.map(event => event.room);
  }
  const both = [attic, 'porch'];
  const open = ['porch'];
  assert.deepEqual(got, {
    ...{ kari: both, guest: both, member: both },
    ...{ removed: open, renewed: open, stranger: open },
  });
});

test('a restored copy calls no webhook until it has a public URL', limit, async t => {
  const copy = await Cluster.prepare({ nodes: 1 });
  t.after(() => copy.down());
  const [node] = copy.nodes;
  const file = path.join(copy.dir, 'chat.bak');
  assert.equal((await chat.cluster.cli(['backup', file])).code, 0);
  fs.mkdirSync(node.dir, { recursive: true });
  assert.equal((await run(['restore', file, '--data-dir', node.dataDir])).code, 0);
  await node.start().ready();
  const kari = await signIn(node, 'kari');
  await must(node, 'POST /api/rooms/roadmap/messages', kari, { text: 'in the copy' });
  await isStuck(copy, /archive is stuck: .*http\.public_url/);
  await node.committedNumber();
  await until('it waits', async () => (await node.status()).hooks[0].behind > 0);
  await node.stop();
  assert.equal(has('in the copy'), false);
  await node.start(['--http-public-url', node.url]).ready();
  await arrives('in the copy');
});

test('a file that names a missing room is stuck', limit, async () => {
  assert.equal((await chat.cluster.cli(['config', 'unset', 'node.hooks'])).code, 0);
  for (const room of ['loby', 'roadmap']) {
    await endpoint.restart(chat.node, { archive: room });
    await isStuck(chat.cluster, new RegExp(`archive is stuck: no room has the key ${room}`));
  }
});
