// Roles and memberships change at random, while everybody has pages open on three nodes. Nobody
// learns more than the model in lib/guest_model.mjs allows, and two customers never learn of each
// other: by page, search, completion, badge, push or API. If a slip lets them meet, they learn
// nothing new once it is taken back.
//
// LIVETEA_SEED chooses a seed, and LIVETEA_ALL=1 runs 20. Both make the runs twice as long.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GuestModel } from '../../lib/guest_model.mjs';
import { markOfPerson, markOfRoom } from '../../lib/marks.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { isAll } from '../../lib/scope.mjs';
import { subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, ask, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';
import { framesOf, joinAt, tell } from '../../lib/walk.mjs';

process.env.LIVETEA_ELECTION_TIMEOUT ??= '4s'; // so that a busy machine causes no election

const ROUNDS = isAll || process.env.LIVETEA_SEED ? 6 : 3; // each has all actions, shuffled
const seeds = process.env.LIVETEA_SEED
  ? [Number(process.env.LIVETEA_SEED)]
  : Array.from({ length: isAll ? 20 : 1 }, (_, i) => i + 1);

// People of a customer stay guests, and belong in that customer's rooms. The others change roles.
const cast = [
  { first: 'Frida', role: 'admin' },
  { first: 'Sigrid', role: 'member' },
  { first: 'Tormod', role: 'guest' },
  { first: 'Agnes', role: 'guest', customer: 'acme' },
  { first: 'Anders', role: 'guest', customer: 'acme' },
  { first: 'Zelda', role: 'guest', customer: 'zenith' },
];
const lists = ['/', '/-/mentions', '/-/threads', '/-/later', '/-/rooms', '/-/search?q=needle'];

let cluster, service, model, founder, people, random;

function draw(below) {
  random = (random * 48_271) % 2_147_483_647;
  return Math.floor(random / 7) % below;
}
const pick = list => list[draw(list.length)];
const shuffled = ([...rest]) =>
  Array.from({ length: rest.length }, () => rest.splice(draw(rest.length), 1)[0]);
const assertSame = (actual, expected, what) =>
  assert.equal(
    [...actual].sort().join(),
    [...expected].sort().join(),
    `${what}: [${actual}], not [${expected}]`,
  );

/* Sends a request that must succeed, and keeps its response for the check. */
async function call(who, node, what, body) {
  const value = await must(node, what, who.token, body);
  who.received.push([what, JSON.stringify(value)]);
  return value;
}

/* Waits until each node's only web thread has all events that this node has. */
async function spread(from) {
  const numberAt = async node => (await must(node, 'GET /api/me/unread', founder.token)).number;
  const number = await numberAt(from);
  await Promise.all(
    cluster.nodes.map(
      node =>
        node === from ||
        until(`${node.name} has event ${number}`, async () => (await numberAt(node)) >= number),
    ),
  );
}

/* Changes something at a random node. */
async function change(who, what, body) {
  model.log.push(`${who.login}: ${what} ${JSON.stringify(body) ?? ''}`);
  const node = pick(cluster.nodes);
  const value = await call(who, node, what, body);
  await spread(node);
  return value;
}

/* ---- open pages ---- */

function collect(who, { view, where }) {
  if (!view) return;
  who.received.push([`the open page ${where}`, framesOf(view)]);
  view.socket.frames.length = 0;
}

/* Loads a tab's page, or the home page if that is refused. Its user is away, and so gets pushes. */
async function load(who, tab) {
  await tab.view?.close();
  collect(who, tab);
  const browser = new Guest(tab.node, { cookie: who.cookie });
  for (const where of [tab.where, '/']) {
    const { html, status } = await browser.open(where);
    who.received.push([`GET ${where}`, status === 200 ? html : '']);
    if (status === 200) break;
  }
  tab.view = await joinAt(tab.node, browser.page, browser.page.path);
  await tell(tab.view, 'look', { away: true, active: false });
  await tell(tab.view, 'follow', { rooms: model.rooms.map(({ key }) => `/${key}`) });
}

const hasEnded = view =>
  !view?.isJoined || !view.socket.isOpen || view.crashed || view.navigations.length > 0;

async function visit(who, where) {
  const tab = pick(who.tabs);
  tab.where = where;
  await load(who, tab);
}

/* ---- actions: each resolves to the person whom it concerns most ---- */

const fits = (who, room) => !who.customer || who.customer === room.customer;
const namedRooms = () => model.rooms.filter(room => room.name);
const places = () => namedRooms().flatMap(room => people.map(who => ({ who, room })));

const newName = who => `${who.first} ${model.addWord('Surname', { person: who })}`;
const openMessages = () => model.messages.filter(({ room }) => !model.isParted(room));

/* Mentions everybody by their first name, but never introduces one customer to the other. */
async function write(who, room, thread) {
  const called = people.filter(
    other =>
      other !== who && (!room.customer || fits(other, room) || !model.seesPerson(who, other)),
  );
  const message = model.addMessage(who, room, called, thread);
  const text = `needle ${message.word} ${called.map(({ first }) => `@${first}`).join(', ')}`;
  message.number = (
    await change(who, `POST /api/rooms/${room.key}/messages`, { text, thread, id: message.word })
  ).number;
  return message;
}

async function enter(who, room) {
  await change(founder, `PUT /api/rooms/${room.key}/members/${who.login}`);
  model.enter(who, room);
}

async function add() {
  const { who, room } = pick(
    places().filter(one => fits(one.who, one.room) && !one.room.members.has(one.who)),
  );
  await enter(who, room);
  await visit(who, `/${room.key}${pick(['', '/members'])}`);
  await write(who, room);
  return who;
}

async function remove() {
  const { who, room } = pick(places().filter(one => one.room.members.has(one.who)));
  await change(who, `PUT /api/me/later/${(await write(founder, room)).number}`);
  await visit(who, `/${room.key}`);
  await change(pick([founder, who]), `DELETE /api/rooms/${room.key}/members/${who.login}`);
  room.members.delete(who);
  await write(founder, room);
  return who;
}

async function changeRole() {
  const who = pick(people.filter(one => !one.customer)),
    [lobby] = model.rooms;
  const room = pick(
    model.rooms.filter(one => !one.isPrivate && (one === lobby || !one.members.has(who))),
  );
  await visit(who, `/${room.key}`);
  const role = who.role === 'guest' ? 'member' : 'guest';
  await change(founder, `POST /api/accounts/${who.login}/role`, { role });
  model.setRole(who, role);
  if (role === 'member') await enter(who, lobby);
  await write(founder, room);
  return who;
}

async function reply() {
  const { room, number } = pick(openMessages().filter(message => !message.thread));
  await write(pick([...room.members]), room, number);
}

async function edit() {
  const message = pick(
    openMessages().filter(({ who, room }) => room.customer && room.members.has(who)),
  );
  const { who, room, number } = message;
  model.edit(message);
  await change(who, `PATCH /api/rooms/${room.key}/messages/${number}`, {
    text: `needle ${message.word}`,
  });
  return [...room.members].find(one => one.customer);
}

async function rename(room = pick(namedRooms())) {
  room.name = model.addWord('room', { room });
  await change(founder, `PATCH /api/rooms/${room.key}`, { name: room.name });
}

async function setStatus(who = pick(people)) {
  await change(who, 'PUT /api/me/status', { text: model.addWord('status', { person: who }) });
  for (const { view } of who.tabs)
    view.socket.push(['1', view.socket.nextRef(), 'say', 'typing', {}]);
}

async function openDirect(who, other) {
  const { room: key } = await change(who, 'POST /api/direct', { with: [other.login] });
  const customer = who.customer ?? other.customer;
  return (
    model.rooms.find(one => one.key === key) ??
    model.addRoom({ key, isPrivate: true, isDirect: true, customer }, [who, other])
  );
}

const talk = async (who, other) => write(who, await openDirect(who, other));

async function startDirect() {
  const who = pick(people),
    other = pick(people.filter(one => one !== who));
  if (model.seesPerson(who, other)) await talk(who, other);
  else
    assert.equal(
      (await ask(pick(cluster.nodes), 'POST /api/direct', who.token, { with: [other.login] }))
        .status,
      404,
    );
  return who;
}

/* Adds a guest to a rival's room, and takes that back. Then both sides go on with their work. */
async function slip(opensConversation) {
  const { who, room } = pick(places().filter(one => one.room.customer && !fits(one.who, one.room)));
  const rival = pick(people.filter(one => one.customer === room.customer));
  if (!room.members.has(rival)) await enter(rival, room);
  const member = `/api/rooms/${room.key}/members/${who.login}`;
  model.slip(who, room);
  await change(founder, `PUT ${member}`);
  const direct = opensConversation && (await openDirect(who, rival));
  await visit(who, `/${(direct || room).key}`);
  await visit(rival, `/${room.key}`);
  await change(founder, `DELETE ${member}`);
  room.members.delete(who);

  await write(rival, room);
  await rename(room);
  for (const one of [who, rival]) {
    await change(one, 'PATCH /api/me', { name: newName(one) });
    await setStatus(one);
    if (!direct) continue;
    const what = `POST /api/rooms/${direct.key}/messages`;
    assert.equal((await ask(pick(cluster.nodes), what, one.token, { text: 'Hi' })).status, 403);
  }
  await settle(rival);
  return who;
}

async function browse() {
  for (const who of people) await visit(who, pick(lists));
}

const actions = [
  add,
  add,
  remove,
  remove,
  changeRole,
  changeRole,
  reply,
  edit,
  () => slip(false),
  () => slip(true),
  rename,
  setStatus,
  startDirect,
  browse,
];

/* ---- checks ---- */

/* Nothing that has arrived has a word that its receiver was never allowed to see. This holds
 * however late a frame or a push is. */
function assertNoLeak(who) {
  for (const tab of who.tabs) collect(who, tab);
  const pushes = who.device.pushes.map(push => ['a push', push.text]);
  for (const [what, text] of [...who.received.splice(0), ...pushes])
    model.assertWasAllowed(who, what, text);
}

/* The API, search and completion list exactly what the person may see now. */
async function assertLists(who, { node, view }) {
  const get = what => call(who, node, `GET ${what}`);
  const rooms = model.rooms.filter(room => model.seesRoom(who, room));
  const logins = model.people
    .filter(other => model.seesPerson(who, other))
    .map(({ login }) => login);
  assertSame(
    (await get('/api/rooms')).rooms.map(({ room }) => room),
    rooms.map(({ key }) => key),
    'rooms',
  );
  const { results } = await get('/api/search?q=needle&limit=100');
  assertSame(
    results.map(({ number }) => number),
    model
      .messagesOf(who)
      .map(({ number }) => number)
      .slice(-100),
    'search',
  );
  const { response } = await tell(view, 'find', { text: '' });
  assertSame(
    response.people.map(({ login }) => login),
    logins,
    'completion of people',
  );
  assertSame(
    response.rooms.map(({ name }) => name),
    rooms.filter(room => room.name || !room.isPrivate).map(room => room.name ?? room.key),
    'completion of rooms',
  );
  for (const where of [
    '/api/accounts',
    '/api/me/later',
    '/api/events?kinds=all&after=0&limit=1000&wait=0s',
  ]) {
    const { text } = await ask(node, `GET ${where}`, who.token);
    who.received.push([where, text]);
    model.assertIsAllowed(who, where, text);
  }
}

/* Open pages show nothing that the person has lost, and their badges count only visible rooms. */
async function assertPages(who) {
  const badges = new Set();
  for (const { node, view, where } of who.tabs) {
    const { html } = view,
      { rooms } = await call(who, node, 'GET /api/me/unread');
    model.assertIsAllowed(who, `the open page ${where}`, html);
    for (const { room: key } of rooms)
      assert.ok(
        model.seesRoom(
          who,
          model.rooms.find(room => room.key === key),
        ),
        `${key} is unread`,
      );
    const badge = Number(/--app-badge:(\d+)/.exec(html)?.[1] ?? 0);
    const counted = rooms.reduce((sum, room) => sum + room.mentions + room.replies, 0);
    assert.equal(badge, counted, `the badge of ${where} is ${badge}: ${JSON.stringify(rooms)}`);
    badges.add(badge);
  }
  assert.equal(badges.size, 1, 'the nodes have different badges');
  [who.badge] = badges;
}

/* Waits until the person's pages and lists follow the model. Reloads pages as a browser would. */
async function settle(who) {
  const asked = pick(who.tabs);
  await until(
    `${who.login} sees what the model says`,
    async () => {
      for (const tab of who.tabs) if (hasEnded(tab.view)) await load(who, tab);
      await assertPages(who);
      await assertLists(who, asked);
      return true;
    },
    20_000,
    100,
  );
}

/* ---- a run ---- */

async function addPeople() {
  const [node] = cluster.nodes;
  [founder, ...people] = await Promise.all(
    cast.map(async part => {
      const who = model.addPerson({ ...part, received: [] });
      who.login = model.addWord('login', { person: who });
      who.token = await addPerson(cluster, who.login, { name: newName(who), role: who.role });
      who.cookie = (await new Guest(node).signIn(who.login)).cookie;
      who.device = await subscribe(node, who.token, service);
      const { id } = await must(node, 'GET /api/me', who.token);
      for (const word of [id, markOfPerson(id)]) model.watch(word, { person: who });
      return who;
    }),
  );
  await spread(node);
}

async function addRooms() {
  const lobby = model.addRoom(
    { key: 'lobby' },
    model.people.filter(who => who.role !== 'guest'),
  );
  for (const [customer, isPrivate] of [
    ['acme', false],
    ['acme', true],
    ['zenith', false],
    ['zenith', true],
    [undefined, false],
  ]) {
    const room = model.addRoom({ customer, isPrivate }, [founder]);
    room.name = model.addWord('room', { room });
    room.key = (
      await change(founder, 'POST /api/rooms', { name: room.name, private: isPrivate })
    ).room;
    const { html } = await new Guest(cluster.nodes[0], { cookie: founder.cookie }).open('/');
    for (const word of [room.key.replace('~', ''), markOfRoom(html, room.name)])
      model.watch(word, { room });
    for (const who of people) if (customer && who.customer === customer) await enter(who, room);
    await write(founder, room);
  }
  // Saved messages need the person's conversation with themselves.
  for (const who of people)
    model.addRoom(
      { key: (await change(who, 'POST /api/direct', { with: [who.login] })).room, isPrivate: true },
      [who],
    );
  await write(founder, lobby);
}

async function run() {
  await addPeople();
  await addRooms();
  for (const who of people) {
    who.tabs = cluster.nodes.map(node => ({ node, where: pick(lists) }));
    await settle(who);
  }
  for (let round = 0; round < ROUNDS; round++) {
    for (const action of shuffled(actions)) {
      const concerned = await action();
      people.forEach(assertNoLeak);
      await Promise.all([...new Set([concerned ?? pick(people), pick(people)])].map(settle));
      people.forEach(assertNoLeak);
    }
  }
  for (const who of people) {
    await settle(who);
    const { word } = await talk(founder, who);
    const last = await until(
      'the last message is pushed',
      () => who.device.pushes.find(push => push.text.includes(word)),
      30_000,
    );
    // It may be lower, because read markers can still move.
    const badge = last.payload.app_badge;
    assert.ok(badge >= 1 && badge <= who.badge + 1, `the push counts ${badge} after ${who.badge}`);
  }
  for (const who of people) {
    await settle(who);
    assertNoLeak(who);
    if (who.customer) assert.deepEqual(model.customersKnownTo(who), [who.customer]);
  }
  assert.deepEqual(service.faults, []);
}

for (const seed of seeds) {
  test(
    `two customers never learn of each other, with LIVETEA_SEED=${seed}`,
    { timeout: deadline(300_000) },
    async t => {
      random = seed;
      model = new GuestModel();
      service = await PushService.start();
      t.after(() => Promise.all([cluster?.down(), service.stop()]));
      cluster = await startTeam({
        nodes: 3,
        options: [...pushArgs(service), '--push-delay', '0s', '--http-threads', '1'],
      });
      try {
        await run();
      } catch (error) {
        for (const line of model.log.slice(-10)) t.diagnostic(line);
        throw error;
      }
    },
  );
}
