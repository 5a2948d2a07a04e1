// Tests that a public room is hidden from a guest who is not in it. Each case also shows
// that the same request finds the room for somebody who may read it.
import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { download, sendFiles } from '../../lib/files.mjs';
import { assertError } from '../../lib/http.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { numberOf, openPage, subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, ask, must, operate, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, service, kari, gus, room;
let count = 0;

async function person(login, role) {
  const token = await addPerson(cluster, login, { role });
  return { token, browser: await new Guest(node).signIn(login) };
}
const as = (who, what, body) => must(node, what, who.token, body);
const write = async (who, where, text, more) =>
  (await as(who, `POST /api/rooms/${where}/messages`, { text, ...more })).number;
const addGus = () => as(kari, `PUT /api/rooms/${room}/members/gus`);
const removeGus = () => as(kari, `DELETE /api/rooms/${room}/members/gus`);
const tell = async ({ socket }, event, payload = {}) =>
  (await socket.ask('1', socket.nextRef(), 'say', event, payload))[4].response;
const textAt = async (who, path) =>
  path.startsWith('/api/')
    ? JSON.stringify(await as(who, `GET ${path}`))
    : (await who.browser.open(path)).html;
const shows = (who, path, text) =>
  until(`${path} has ${text}`, async () => (await textAt(who, path)).includes(text));

before(async () => {
  service = await PushService.start();
  cluster = await startTeam({ options: [...pushArgs(service), '--push-delay', '0s'] });
  [node] = cluster.nodes;
  [kari, gus] = await Promise.all([person('kari', 'admin'), person('gus', 'guest')]);
  await as(kari, 'POST /api/rooms', { name: 'shared', members: ['gus'] });
}, limit);
beforeEach(async () => {
  room = `inner-${String.fromCharCode(97 + count++)}`;
  await as(kari, 'POST /api/rooms', { name: room });
}, limit);
after(() => Promise.all([cluster?.down(), service?.stop()]), limit);

test('neither mentions nor replies in a lost room are pushed', limit, async () => {
  const device = await subscribe(node, gus.token, service);
  await addGus();
  const thread = await write(gus, room, 'A question');
  const mention = await write(kari, room, '@gus hello');
  assert.equal(numberOf(await device.next()), mention);
  await removeGus();
  await write(kari, room, '@gus @all again');
  await write(kari, room, 'An answer', { thread });
  const last = await write(kari, 'shared', '@gus here');
  assert.equal(numberOf(await device.next()), last);
  await as(gus, 'DELETE /api/me/push');
});

test('a removed guest loses the room in every list, and its files', limit, async () => {
  await addGus();
  const thread = await write(gus, room, 'A question');
  await write(kari, room, 'An answer', { thread });
  const options = { token: kari.token, text: '@gus needle' };
  const { number, files } = await sendFiles(node, room, { 'plan.txt': 'tea' }, options);
  await as(gus, `PUT /api/me/later/${number}`);
  const lists = [
    ...['/', '/shared', '/-/rooms', '/-/mentions', '/-/threads', '/-/later', '/-/search?q=needle'],
    ...['rooms', 'me/unread', 'me/later', 'search?q=needle', 'events'].map(one => `/api/${one}`),
  ];
  const view = await openPage(gus.browser, '/shared');
  const found = async () => [
    (await tell(view, 'quotes', { numbers: [number] })).quotes.length,
    (await tell(view, 'find', { text: room })).rooms.length,
    (await download(node, files[0].url, { token: gus.token })).status,
  ];
  for (const path of lists) await shows(gus, path, room);
  assert.deepEqual(await found(), [1, 1, 200]);

  await removeGus();
  await until('the room is gone', async () => !(await textAt(gus, '/api/rooms')).includes(room));
  for (const path of lists) assert.ok(!(await textAt(gus, path)).includes(room), path);
  assert.deepEqual(await found(), [0, 0, 404]);
});

test('open pages leave a lost room, and drop their copy of it', limit, async () => {
  await addGus();
  const inside = await openPage(gus.browser, `/${room}`);
  const beside = await openPage(gus.browser, `/${room}`);
  await until('a copy is kept', async () => (await tell(beside, 'keep')).id);
  await beside.patch('/shared');
  const from = beside.socket.frames.length;
  await removeGus();
  const has = ({ socket }, text, at) =>
    socket.frames.slice(at).some(one => one.text.includes(text));
  await until('the page leaves', () => has(inside, 'left_room', 0));
  await until('the copy is dropped', () => has(beside, '"forget"', from));
});

test('a demotion closes sockets, and takes public rooms out of a long poll', limit, async () => {
  const ola = await person('ola', 'member');
  await as(ola, 'PUT /api/rooms/shared/members/ola');
  const view = await openPage(ola.browser, '/shared');
  const poll = as(ola, `GET /api/events?after=${await write(kari, room, 'Before')}&wait=30s`);
  await operate(cluster, 'POST /api/accounts/ola/role', { role: 'guest' });
  await write(kari, room, 'Hidden');
  await write(kari, 'shared', 'Shown');
  assert.equal(JSON.parse(await poll).text, 'Shown');
  await until('the socket is closed', () => view.socket.closeCode);
});

test('each name of a renamed room works for its guests only', limit, async () => {
  await as(kari, `PATCH /api/rooms/${room}`, { name: 'renamed' });
  for (const name of [room, 'renamed', 'missing']) {
    const path = `/api/rooms/${name}/messages`;
    assertError(await ask(node, `GET ${path}`, gus.token), 404, 'no_room');
    assertError(await ask(node, `POST ${path}`, gus.token, { text: 'Hi' }), 404, 'no_room');
  }
  await addGus();
  for (const name of [room, 'renamed']) await write(gus, name, 'Hi');
});

test('a guest neither finds nor calls the group of a hidden room', limit, async () => {
  await as(kari, `PATCH /api/rooms/${room}`, { group: true });
  const view = await openPage(gus.browser, '/shared');
  assert.deepEqual((await tell(view, 'find', { text: room })).groups, []);
  await write(gus, 'shared', `@${room} from outside`);
  await addGus();
  await write(gus, 'shared', `@${room} from inside`);
  assert.equal((await tell(view, 'find', { text: room })).groups.length, 1);
  await shows(kari, '/-/mentions', 'from inside');
  assert.doesNotMatch(await textAt(kari, '/-/mentions'), /from outside/);
});

test('the feed does not name the writers of a deleted room with the same name', limit, async () => {
  await write(kari, room, 'For the last customer');
  await as(kari, `POST /api/rooms/${room}/delete`, { confirm: true });
  await as(kari, 'POST /api/rooms', { name: room, members: ['gus'] });
  await write(gus, room, 'Anybody here?');
  const feed = `/api/events?room=${room}`;
  await shows(kari, feed, 'kari');
  await shows(gus, feed, 'Anybody here?');
  assert.doesNotMatch(await textAt(gus, feed), /kari/);
});

test('an id as text gives the same result if a hidden room has used it', limit, async () => {
  const idOf = async (who, where, id) => {
    const number = await write(who, where, 'Paid', { id });
    assert.equal(await write(who, where, 'Paid', { id }), number);
    return (await as(who, `GET /api/rooms/${where}/messages/${number}`)).id;
  };
  // A text that another sender has used gives an id with a fixed prefix.
  const prefix = id => id.slice(0, 4);
  await idOf(kari, room, 'invoice-1');
  const used = await idOf(gus, 'shared', 'invoice-1');
  assert.equal(prefix(await idOf(gus, 'shared', 'invoice-2')), prefix(used));
});

test('an invited guest does not begin in a default room', limit, async () => {
  for (const [role, path] of Object.entries({ member: '/lobby', guest: '/' })) {
    const { url } = await as(kari, 'POST /api/invitations', { role });
    assert.equal((await new Guest(node).join(url, `new-${role}`)).path, path);
  }
});
