// Following and leaving threads: by choice, by replying, by a mention and by leaving the room.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { run } from '../../lib/cluster.mjs';
import { request } from '../../lib/http.mjs';
import { Page } from '../../lib/phoenix.mjs';
import { Guest, addPerson, ask, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
let cluster, node, kari, ola, per;

before(async () => {
  cluster = await startTeam();
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari');
  ola = await addPerson(cluster, 'ola');
  per = await addPerson(cluster, 'per');
});
after(() => cluster.down());

async function roomOf(name) {
  await must(node, 'POST /api/rooms', ola, { name, members: ['kari', 'per'] });
  const path = `/api/rooms/${name}`;
  return {
    path,
    say: async (who, text, thread) => (await must(node, `POST ${path}/messages`, who, { text, thread })).number,
    choose: (who, thread, following) => must(node, `PUT ${path}/threads/${thread}/following`, who, { following }),
    follows: async (who, thread) => (await must(node, `GET ${path}/threads/${thread}/following`, who)).following,
    replies: async who => (await must(node, 'GET /api/me/unread', who)).rooms.find(({ room }) => room === name)?.replies ?? 0,
  };
}

test('a thread can be followed and left, and a reply follows again', limit, async () => {
  const { path, say, choose, follows, replies } = await roomOf('choice');
  const thread = await say(kari, 'tea?');
  assert.deepEqual([await follows(kari, thread), await follows(per, thread)], [true, false]);
  const reply = await say(ola, 'one', thread);
  assert.deepEqual(await choose(per, reply, true), { room: 'choice', thread, following: true });
  await choose(kari, thread, false);
  await say(ola, 'two', thread);
  assert.deepEqual([await replies(kari), await replies(per), await follows(kari, thread)], [0, 1, false]);
  await say(kari, 'back', thread);
  await say(ola, 'three', thread);
  assert.equal(await replies(kari), 1);
  await must(node, `DELETE ${path}/messages/${thread}`, kari);
  await choose(kari, thread, false);
  assert.equal(await replies(kari), 0);
  assert.equal((await ask(node, `PUT ${path}/threads/99999/following`, kari, { following: true })).status, 404);
  const { room } = await must(node, 'POST /api/rooms', ola, { name: 'Secret', private: true });
  const { number } = await must(node, `POST /api/rooms/${room}/messages`, ola, { text: 'hush' });
  assert.match((await ask(node, `PUT /api/rooms/${room}/threads/${number}/following`, kari, { following: true })).text, /no_room/);
  const feed = await must(node, 'GET /api/events?kinds=all', ola);
  assert.match(feed, /three/);
  assert.doesNotMatch(feed, /thread_followed/);
});

test('leaving the room ends following; an outsider can leave a thread', limit, async () => {
  const { path, say, choose, follows, replies } = await roomOf('leaving');
  const thread = await say(kari, 'tea?');
  await must(node, `DELETE ${path}/members/kari`, kari);
  await say(ola, 'one', thread);
  assert.deepEqual([await replies(kari), await follows(kari, thread)], [0, false]);
  await say(kari, 'from outside', thread);
  await say(ola, 'two', thread);
  assert.equal(await replies(kari), 1);
  await choose(kari, thread, false);
  assert.equal(await replies(kari), 0);
});

test('a mention follows the thread for as long as it exists', limit, async () => {
  const { path, say, choose, follows, replies } = await roomOf('called');
  const thread = await say(ola, '@kari tea? @all');
  assert.deepEqual([await follows(kari, thread), await follows(per, thread)], [true, false]);
  await say(ola, 'one', thread);
  assert.deepEqual([await replies(kari), await replies(per)], [1, 0]);
  await choose(kari, thread, false);
  const call = await say(ola, '@kari @per look', thread);
  await say(ola, 'two', thread);
  assert.deepEqual([await replies(kari), await replies(per)], [2, 2]);
  await must(node, `PATCH ${path}/messages/${call}`, ola, { text: '@kari look' });
  assert.deepEqual([await replies(kari), await replies(per)], [2, 0]);
  await must(node, `DELETE ${path}/messages/${call}`, ola);
  assert.deepEqual([await replies(kari), await follows(kari, thread)], [0, false]);
});

test('a reply can be marked as unread, which follows its thread and outlasts "Mark all as read" before it', limit, async () => {
  const { say, follows, replies } = await roomOf('later');
  const thread = await say(ola, 'tea?'), numbers = [];
  for (const text of ['one', 'two', 'three']) numbers.push(await say(ola, text, thread));
  const guest = await new Guest(node).signIn('kari'), list = await guest.view('/-/threads'), view = await guest.view(`/later/thread/${thread}`);
  const has = count => until(`${count} replies are unread`, async () => await replies(kari) === count);
  await list.push('read_all', {});
  await view.push('thread_seen', { number: numbers[2] });
  await view.push('thread_unread', { number: thread });
  assert.equal(await follows(kari, thread), false);
  await view.push('thread_unread', { number: numbers[1] });
  await view.push('thread_seen', { number: numbers[2], keeps_unread: true });
  await has(2);
  assert.equal(await follows(kari, thread), true);
  await until('the list has it', () => list.html.includes('2 new'));
  await view.push('thread_seen', { number: numbers[1] });
  await has(1);
  await list.push('read_all', {});
  await has(0);
  await Promise.all([view.close(), list.close()]);
});

test('the list of threads has those with only own replies, as read', limit, async () => {
  const { say, choose, replies } = await roomOf('answered');
  const thread = await say(ola, 'who has the key?');
  const list = await (await new Guest(node).signIn('kari')).view('/-/threads');
  for (const text of ['I have it', 'on my desk']) {
    await say(kari, text, thread);
    await until(`the list shows "${text}"`, () => list.html.includes(text));
  }
  assert.equal(await replies(kari), 0);
  await choose(kari, thread, false);
  await until('the thread has left the list', () => !list.html.includes('who has the key?'));
  await list.close();
});

test('the switch works without JavaScript', limit, async () => {
  const { say } = await roomOf('switch');
  const thread = await say(ola, 'tea?'), address = `/switch/thread/${thread}`;
  const { cookie } = await new Guest(node).signIn('kari');
  for (const state of ['false', 'true', 'false']) {
    const { html } = await Page.open(node.url, address, { cookie });
    const [form, action] = html.match(/<form id="follow-form" action="([^"]*)".*?<\/form>/s);
    assert.match(form, new RegExp(`aria-checked="${state}"`));
    const body = new URLSearchParams([...form.matchAll(/name="([^"]*)" value="([^"]*)"/g)].map(one => one.slice(1))).toString();
    const answer = await request(node.url + action, { method: 'POST', body, headers: { Cookie: cookie, 'Content-Type': 'application/x-www-form-urlencoded' } });
    assert.equal(answer.headers.location, address);
  }
});

test('a replay of the erased history reaches the same rows', limit, async () => {
  await node.stop();
  const verified = await run(['verify', '--data-dir', node.dataDir]);
  assert.match(verified.out, /^counts +equal to the history/m);
});
