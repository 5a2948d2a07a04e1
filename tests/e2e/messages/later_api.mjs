// Saved messages and reminders on one node: the API, who learns of them, and what ends them.
// A notification that must not come is ruled out by a later one that arrives.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { run } from '../../lib/cluster.mjs';
import { assertError } from '../../lib/http.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { ORIGIN, openPage, subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, ask, must, operate, signIn, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000), skip: NodeClock.skip };
const DAY = 1440; // minutes
const REPORTS_MS = 2500; // in which a leader looks for reminders twice
const clock = new NodeClock();
let cluster, node, service, boss;

before(async () => {
  service = await PushService.start();
  cluster = await startTeam({ options: pushArgs(service), env: clock.env });
  [node] = cluster.nodes;
  boss = await addPerson(cluster, 'boss', { role: 'admin', name: 'Boss' });
});
after(async () => {
  await cluster.down();
  await service.stop();
});

const inMinutes = minutes =>
  new Date(Date.now() + (clock.minutes + minutes) * 60_000).toISOString();
const say = async (room = 'lobby', text = 'tea', who = boss, more = {}) =>
  (await must(node, `POST /api/rooms/${room}/messages`, who, { text, ...more })).number;
const addRoom = async (name, more) =>
  (await must(node, 'POST /api/rooms', boss, { name, ...more })).room;
const save = (who, number, due) => must(node, `PUT /api/me/later/${number}`, who, due && { due });
const items = async who => (await must(node, 'GET /api/me/later', who)).items;
const states = async who => (await items(who)).map(item => item.is_due);
const unread = who => must(node, 'GET /api/me/unread', who);
const dueEvents = async numbers =>
  (await node.events()).filter(
    ({ type, about }) => type === 'later_due' && numbers.includes(about),
  );
const untilDue = (who, number) =>
  until(
    `${number} is due`,
    async () => (await items(who)).find(item => item.number === number).is_due,
  );

async function remind(who, number) {
  await save(who, number, inMinutes(0));
  await untilDue(who, number);
}

/** Opens a page. Resolves to a function that returns its notices of reminders. */
async function watch(t, login) {
  const { socket } = await openPage(await new Guest(node).signIn(login), '/');
  t.after(() => socket.close());
  return () =>
    socket.frames
      .filter(frame => frame[3] === 'notice' && frame[4].reminder)
      .map(frame => frame[4]);
}

test('a message is saved, becomes due, is snoozed and is done', limit, async () => {
  const kari = await addPerson(cluster, 'kari'),
    room = await addRoom('unjoined');
  const plain = await say(room),
    far = await say(room),
    soon = await say(room, 'reply', boss, { thread: far });
  await must(node, `PATCH /api/rooms/${room}`, boss, { archived: true });
  const due = inMinutes(30),
    { rooms } = await unread(kari);
  assert.deepEqual(await save(kari, plain), { number: plain, room, saved: true });
  await save(kari, far, '2999-03-31T09:00:00+02:00');
  assert.deepEqual(await save(kari, soon, due), { number: soon, room, due, saved: true });
  assert.deepEqual(await items(kari), [
    { number: soon, room, due, is_due: false },
    { number: far, room, due: '2999-03-31T07:00:00.000Z', is_due: false },
    { number: plain, room, is_due: false },
  ]);
  clock.pass(30);
  await untilDue(kari, soon);
  await save(kari, soon, due); // a repeated request changes nothing
  const counts = await unread(kari);
  assert.deepEqual([counts.reminders, counts.rooms], [1, rooms]);
  await save(kari, soon, inMinutes(20));
  assert.equal((await unread(kari)).reminders, 0);
  clock.pass(20);
  await untilDue(kari, soon);
  for (let i = 0; i < 2; i++)
    assert.deepEqual(await must(node, `DELETE /api/me/later/${soon}`, kari), {
      number: soon,
      room,
      saved: false,
    });
  assert.deepEqual([await states(kari), (await unread(kari)).reminders], [[false, false], 0]);
  assert.equal((await dueEvents([plain, far, soon])).length, 2);
});

test('a bad time or number gets a clear error, and changes nothing', limit, async () => {
  const ola = await addPerson(cluster, 'ola'),
    number = await say(),
    put = `PUT /api/me/later/${number}`;
  const { due: kept } = await save(ola, number, '2999-01-01T00:00:00Z');
  for (const due of [
    '',
    'tomorrow',
    '2999-01-01T09:00:00',
    '2999-02-30T09:00:00Z',
    '9999-12-31T23:59:59-01:00',
  ]) {
    const answer = await ask(node, put, ola, { due });
    assertError(answer, 422, 'invalid_due');
    assert.match(answer.value.message, /RFC 3339/);
  }
  for (const due of [inMinutes(-5), '1970-01-01T00:00:00Z'])
    assert.match((await ask(node, put, ola, { due })).value.message, /has passed/);
  for (const body of [{ due: 1 }, { at: kept }])
    assertError(await ask(node, put, ola, body), 400, 'bad_body');
  const hidden = await say(await addRoom('Hidden', { private: true }));
  for (const method of ['PUT', 'DELETE'])
    for (const wrong of [hidden, number + 1, 0, 999_999, '18446744073709551615'])
      assertError(await ask(node, `${method} /api/me/later/${wrong}`, ola), 404, 'no_message');
  assert.deepEqual(await items(ola), [{ number, room: 'lobby', due: kept, is_due: false }]);
});

test('only the owner learns of an item, and its room stays as it was', limit, async t => {
  const per = await addPerson(cluster, 'per');
  const { token: bot } = await operate(cluster, 'POST /api/bots', { name: 'reader', read: true });
  const room = await addRoom('calm', { members: ['per', 'reader'] }),
    number = await say(room);
  await say();
  const [own, others] = [await watch(t, 'per'), await watch(t, 'boss')];
  const look = async () => [
    await must(node, 'GET /api/rooms', boss),
    await must(node, `GET /api/rooms/${room}/messages`, boss),
    await must(node, 'GET /api/audit', boss),
    (await unread(per)).rooms,
    (await unread(boss)).reminders,
    await items(boss),
  ];
  await node.events();
  const earlier = await look();
  await remind(per, number);
  await until('the owner is notified', () => own().length === 1);
  assert.deepEqual(await look(), earlier);
  const next = await say(room, '@reader next');
  assert.equal((await node.events({ upTo: next })).find(event => event.number === next).seq, 2);
  const { html } = await (await new Guest(node).signIn('boss')).open(`/${room}`);
  assert.equal(html.match(/class="m first/g).length, 1, 'both messages have one heading');
  for (const [who, feed] of [
    [boss, 'events?kinds=all&'],
    [bot, 'events?kinds=all&'],
    [bot, 'me/events?'],
  ]) {
    const lines = await must(node, `GET /api/${feed}after=${number}`, who);
    assert.match(lines, /next/);
    assert.doesNotMatch(lines, /later_/);
  }
  assert.deepEqual(others(), []);
  for (const what of ['GET /api/me/later', `PUT /api/me/later/${number}`])
    for (const [who, status] of [
      [bot, 403],
      [cluster.token(), 403],
      [null, 401],
    ])
      assertError(await ask(node, what, who), status);
});

test('an old message notifies pages and devices, but only after quiet times', limit, async t => {
  const lisa = await addPerson(cluster, 'lisa', { name: 'Lisa' }),
    room = await addRoom('plans', { members: ['lisa'] });
  const number = await say(room, 'first words', lisa),
    other = await say(room);
  await must(node, `PATCH /api/rooms/${room}/messages/${number}`, lisa, { text: 'order *tea*' });
  await must(node, `PATCH /api/rooms/${room}`, lisa, { muted: true, notify: 'nothing' });
  clock.pass(120);
  const witness = await addPerson(cluster, 'witness'),
    seen = await subscribe(node, witness, service);
  const device = await subscribe(node, lisa, service),
    notices = await watch(t, 'lisa');
  const hours = {
    quiet_from: inMinutes(-10).slice(11, 16),
    quiet_until: inMinutes(20).slice(11, 16),
  };
  for (const [what, on, undo, off] of [
    ['PUT /api/me/pause', { expires_in: 600 }, 'DELETE /api/me/pause'],
    [
      'PATCH /api/me/notifications',
      hours,
      'PATCH /api/me/notifications',
      { quiet_from: '', quiet_until: '' },
    ],
    ['PUT /api/me/pause', { expires_in: 600 }],
    ['PATCH /api/me/notifications', hours],
  ]) {
    const count = seen.pushes.length;
    await must(node, what, lisa, on);
    await remind(lisa, number);
    await remind(witness, other);
    await until('a later push arrives', () => seen.pushes.length > count);
    assert.deepEqual([device.pushes.length, notices().length], [count, count]);
    if (undo) await must(node, undo, lisa, off);
    else clock.pass(11);
    await until('both have it', () => device.pushes.length > count && notices().length > count);
  }
  await remind(lisa, number);
  await until('both have the last', () => device.pushes.length > 4 && notices().length > 4);
  const events = await dueEvents([number]);
  assert.deepEqual(
    notices().map(one => [one.number, one.reminder, one.room, one.text]),
    events.map(event => [number, event.number, '/plans', 'order tea']),
  );
  assert.deepEqual(
    device.pushes
      .map(push => push.payload.notification)
      .map(one => ({ ...one, navigate: one.navigate.split('?')[0] })),
    events.map(event => ({
      title: 'Reminder: Lisa in #plans',
      body: 'order tea',
      tag: `livetea ${number} reminder-${event.number}`,
      navigate: `${ORIGIN}/plans/${number}`,
      timestamp: Date.parse(event.at),
      app_badge: '1',
      lang: 'en',
    })),
  );
});

test('a reminder comes although its message has expired', limit, async t => {
  const rita = await addPerson(cluster, 'rita'),
    room = await addRoom('brief');
  const [lease, bookmark] = [await say(room, 'renew the lease'), await say(room)];
  const [device, notices] = [await subscribe(node, rita, service), await watch(t, 'rita')];
  await save(rita, lease, inMinutes(30));
  await save(rita, bookmark);
  await operate(cluster, `POST /api/rooms/${room}/retention`, { keep: '1s', confirm: true });
  await until('the bookmark has gone', async () => (await items(rita)).length < 2);
  assert.deepEqual(await states(rita), [false]);
  assertError(await ask(node, `PUT /api/me/later/${bookmark}`, rita), 410, 'removed');
  clock.pass(30);
  await until('both have it', () => device.pushes.length > 0 && notices().length > 0);
  assert.deepEqual(
    [device.pushes[0].payload.notification.body, notices()[0].text, (await unread(rita)).reminders],
    ['This message was deleted.', 'This message was deleted.', 1],
  );
  const { html } = await (await new Guest(node).signIn('rita')).open('/-/later');
  assert.match(html, /This message was deleted\..*Reminder due/s);
  assert.doesNotMatch(html, /renew the lease/);

  await save(rita, lease, inMinutes(30));
  assert.deepEqual(await states(rita), [false], 'it is snoozed');
  await must(node, `DELETE /api/me/later/${lease}`, rita);
  assert.deepEqual(await items(rita), []);
});

test('a removed message, a lost room and an erased account leave no trace', limit, async () => {
  const [nina, spammer, leaver] = [
    await addPerson(cluster, 'nina'),
    await addPerson(cluster, 'spammer'),
    await addPerson(cluster, 'leaver'),
  ];
  const lost = await addRoom('Lost', { private: true, members: ['nina'] });
  await addRoom('doomed');
  const sayAll = async () => [
    await say(),
    await say('lobby', 'spam', spammer),
    await say(lost),
    await say('doomed'),
  ];
  const due = await sayAll(),
    waiting = await sayAll(),
    ofLeaver = await say();
  for (const number of waiting) await save(nina, number, inMinutes(30));
  await save(leaver, ofLeaver, inMinutes(30));
  await Promise.all(due.map(number => remind(nina, number)));
  assert.equal((await unread(nina)).reminders, 4);

  for (const number of [due[0], waiting[0]])
    await must(node, `DELETE /api/rooms/lobby/messages/${number}`, boss);
  await operate(cluster, 'POST /api/senders/spammer/purge', { confirm: true });
  for (const method of ['DELETE', 'PUT'])
    await must(node, `${method} /api/rooms/${lost}/members/nina`, boss);
  await operate(cluster, 'POST /api/rooms/doomed/delete', { confirm: true });
  await outputOf(cluster.cli(['accounts', 'deactivate', 'leaver']));
  await operate(cluster, 'DELETE /api/accounts/leaver');
  await until('the list is empty', async () => (await items(nina)).length === 0);
  assert.equal((await unread(nina)).reminders, 0);
  assertError(await ask(node, `PUT /api/me/later/${due[0]}`, nina), 410, 'removed');
  await addRoom('doomed');
  const again = await ask(node, `PUT /api/me/later/${due[3]}`, nina, { due: inMinutes(30) });
  assertError(again, 410, 'removed');
  clock.pass(30);
  await remind(nina, await say());
  assert.deepEqual(await dueEvents([...waiting, ofLeaver]), []);
  const exported = path.join(cluster.dir, 'after-erasing');
  await outputOf(cluster.cli(['export', exported]));
  assert.doesNotMatch(fs.readFileSync(exported, 'utf8'), /leaver/i);
});

test(
  'reminders come after an outage of days, and wait again after a wrong date',
  limit,
  async () => {
    let eve = await addPerson(cluster, 'eve');
    const numbers = [await say(), await say(), await say()];
    const restart = async days => {
      await node.stop();
      clock.pass(days * DAY);
      await node.start().ready();
      [eve, boss] = [await signIn(node, 'eve'), await signIn(node, 'boss')];
    };
    for (const [i, days] of [1, 2, 10].entries())
      await save(eve, numbers[i], inMinutes(days * DAY));
    await restart(400);
    await pause(REPORTS_MS);
    await restart(-400);
    assert.deepEqual(await dueEvents(numbers), [], 'a jump of a year is not believed');

    await restart(20);
    await untilDue(eve, numbers[2]);
    await restart(-20);
    assert.deepEqual(await states(eve), [false, false, false]);

    await restart(3);
    await untilDue(eve, numbers[1]);
    assert.deepEqual(await states(eve), [true, true, false]);
  },
);

test('a restored backup and an imported export have the items', limit, async () => {
  let tor = await addPerson(cluster, 'tor');
  const numbers = [await say(), await say(), await say()];
  await remind(tor, numbers[0]);
  await save(tor, numbers[1], inMinutes(30));
  await save(tor, numbers[2]);
  const at = name => path.join(cluster.dir, name),
    where = ['--data-dir', node.dataDir];
  for (const command of ['backup', 'export']) await outputOf(cluster.cli([command, at(command)]));
  for (const command of [
    ['import', at('export')],
    ['restore', at('backup')],
  ]) {
    await node.stop();
    clock.pass(30);
    fs.rmSync(node.dataDir, { recursive: true });
    await outputOf(run([...command, ...where, '--node-name', node.name], { env: clock.env }));
    await node.start().ready();
    await until('the second is due', async () => (await dueEvents([numbers[1]])).length > 0);
    assert.equal((await dueEvents(numbers)).length, 2);
  }
  [tor, boss] = [await signIn(node, 'tor'), await signIn(node, 'boss')];
  assert.deepEqual(await states(tor), [true, true, false]);
});
