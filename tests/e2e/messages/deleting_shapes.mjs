// Every way to delete takes every shape of message, and nothing else: docs/deleting.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { erased, filesWith } from '../../lib/erasure.mjs';
import { download, png, upload } from '../../lib/files.mjs';
import { fixtures, fromRelease } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { isAll } from '../../lib/scope.mjs';
import { assertCopies, assertNotServed, assertServed, assertStored, shapes, writeShapes } from '../../lib/shapes.mjs';
import { Guest, addPerson, ask, must, operate, startTeam } from '../../lib/team.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(180_000) };
const env = { TEA_TEST_WIPE_AFTER_MS: '1000' };

async function each(messages, check) {
  assert.notEqual(messages.length, 0);
  for (const message of messages) await check(message);
}
const soon = (what, check) => until(what, () => check().then(() => true), 30_000, 200);
const verify = node => outputOf(run(['verify', '--data-dir', node.dataDir], { ms: deadline(30_000) }));

async function assertNoLeftovers(nodes) {
  for (const node of nodes) assert.equal(await node.stop(), 0);
  for (const node of nodes) assert.doesNotMatch(await verify(node), /^deleted/m);
}

test('every way to delete erases every shape of message, and spares all others', limit, async t => {
  const cluster = await startTeam({ nodes: isAll ? 3 : 1, env }), [node] = cluster.nodes;
  t.after(() => cluster.down());
  const boss = await addPerson(cluster, 'boss', { role: 'admin' });
  const cli = (...args) => outputOf(cluster.cli(args));
  const remove = (messages, token, base = '/api') =>
    Promise.all(messages.map(({ room, number }) => must(node, `DELETE ${base}/rooms/${room}/messages/${number}`, token)));
  const purge = async ({ login }) => assert.match(await cli('purge', login, '--yes'), new RegExp(`\\b${shapes.length} messages`));
  const expire = async (room, what) => {
    await operate(cluster, what, { keep: '1s', confirm: true });
    await until('all have expired', async () => (await must(node, `GET /api/rooms/${room}/messages`, boss)).messages.length === 0, 30_000, 200);
    await operate(cluster, what, { keep: 'forever', confirm: true });
  };
  // A cut takes all that its room has. The other ways must spare the room's other messages.
  const ways = [
    { login: 'sender', act: ({ messages, token }) => remove(messages, token) },
    { login: 'moderated', act: ({ messages }) => remove(messages, boss) },
    { login: 'operated', act: ({ messages }) => remove(messages, cluster.token(), '/api/cluster') },
    { login: 'purged', act: purge },
    { login: 'erased', act: async way => {
      await purge(way);
      for (const command of ['deactivate', 'erase']) await cli('accounts', command, way.login);
    } },
    { login: 'expired', isCut: true, act: ({ room }) => expire(room, `POST /api/rooms/${room}/retention`) },
    { login: 'aged', isCut: true, act: ({ room }) => expire(room, 'POST /api/retention') },
    { login: 'roomless', isCut: true, act: ({ room }) => cli('delete-room', room, '--yes') },
  ];
  const onlyFiles = shapes.filter(({ content, place }) => content === 'files' && place === 'alone');
  const kept = [];
  for (const [i, way] of ways.entries()) {
    const token = way.token = await addPerson(cluster, way.login);
    const { room } = Object.assign(way, { room: (await must(node, 'POST /api/rooms', token, { name: way.login, private: i % 2 === 1, members: ['boss'] })).room });
    if (way.login !== 'aged') await operate(cluster, `POST /api/rooms/${room}/retention`, { keep: 'forever', confirm: true });
    way.messages = await writeShapes(node, { room, token, other: boss, mark: `doomed-${way.login}` });
    // The list of rooms shows the last message.
    if (way.isCut) way.messages.push(...await writeShapes(node, { room, token, other: boss, mark: `doomed-last-${way.login}` }, [{ content: 'both' }]));
    else kept.push(...await writeShapes(node, { room, token: boss, other: boss, mark: `spared-${way.login}` }, i === 0 ? shapes : onlyFiles));
  }
  const leaver = ways.find(({ login }) => login === 'erased').token, face = Buffer.concat([png(8, 8), Buffer.from('doomed-face-bytes')]);
  const { picture } = await must(node, 'PUT /api/me/picture', leaver, { upload: (await upload(node, 'doomed-face-name', face, { token: leaver })).upload });
  const gone = ways.flatMap(way => way.messages), page = await new Guest(node).signIn('boss');
  const lists = async () => [...await Promise.all(['/api/rooms', '/api/events?kinds=all&limit=10000', '/api/search?q=doomed',
    ...ways.map(({ room }) => `/api/rooms/${room}/messages?limit=500`)].map(async url => (await ask(node, `GET ${url}`, boss)).text)),
  ...await Promise.all(ways.map(async ({ room }) => (await page.open(`/${room}`)).html))].map(text => /doomed-/.test(text));
  await each(gone, message => assertServed(node, boss, message));
  await becomes(lists, Array(3 + 2 * ways.length).fill(true));
  await soon('the disk has them', async () => assertStored(node, [...gone, { parts: ['doomed-face-bytes'] }]));

  for (const way of ways) await way.act(way);
  for (const { login, room, token } of ways.filter(way => ['purged', 'expired', 'aged'].includes(way.login)))
    kept.push(...await writeShapes(node, { room, token, other: boss, mark: `spared-later-${login}` }, onlyFiles));

  for (const one of cluster.nodes) await soon('the disk is clean', async () => assert.deepEqual(filesWith(one, 'doomed-'), []));
  for (const one of cluster.nodes) {
    await each(gone, message => assertNotServed(one, boss, message));
    await each(kept, message => assertServed(one, boss, message));
    assert.equal((await download(one, picture, { token: boss })).status, 404);
  }
  await each(ways.filter(way => !way.isCut).flatMap(way => way.messages).filter(({ reply }) => reply), async ({ room, reply }) =>
    assert.equal((await must(node, `GET /api/rooms/${room}/messages/${reply}`, boss)).text, 'an answer'));
  assert.deepEqual(await lists(), Array(3 + 2 * ways.length).fill(false));
  await assertCopies(cluster, kept, 'doomed-');
  await assertNoLeftovers(cluster.nodes);
});

// tests/fixtures/make_leftovers.mjs says what release 0.3.0 did to this data.
const leftovers = 'leftovers-0.3.0';
const { gone, kept } = JSON.parse(fs.readFileSync(path.join(fixtures, leftovers, 'messages.json'), 'utf8'));

async function assertCleansUp(cluster) {
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  for (const node of cluster.nodes) await soon('the missed messages are removed', () => each(gone, message => assertNotServed(node, null, message)));
  await erased(cluster.nodes, 'doomed-');
  for (const node of cluster.nodes) await each(kept, message => assertServed(node, null, message));
  await assertCopies(cluster, kept, 'doomed-');
  await assertNoLeftovers(cluster.nodes);
}

test('what release 0.3.0 failed to delete leaves every node after the upgrade', limit, async t => {
  const { cluster } = await fromRelease(leftovers, 'three', { env });
  t.after(() => cluster.down());
  for (const node of cluster.nodes) {
    for (const mark of ['doomed-expired', 'doomed-deleted', 'doomed-olav', 'doomed-siri']) assert.ok(filesWith(node, mark).includes('data/history/data.mdb'), mark);
    assert.match(await verify(node), /^deleted +messages whose text or files are still here: 24\./m);
  }
  await assertCleansUp(cluster);
});

test('what a purge of release 0.3.0 missed goes after its backup is restored', limit, async t => {
  const cluster = await Cluster.prepare({ nodes: 1, env }), [node] = cluster.nodes;
  t.after(() => cluster.down());
  fs.mkdirSync(node.dir);
  await outputOf(run(['restore', path.join(fixtures, leftovers, 'backup'), '--node-name', node.name, '--data-dir', node.dataDir]));
  assert.match(await verify(node), /^deleted +messages whose text or files are still here: 16\./m);
  await assertCleansUp(cluster);
});
