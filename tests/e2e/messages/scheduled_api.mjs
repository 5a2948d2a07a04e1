// Scheduled messages on one node: the API, the rules at both moments, restores and wrong dates.
// A message that must not come is ruled out by a later one that arrives.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { run } from '../../lib/cluster.mjs';
import { filesWith, verified } from '../../lib/erasure.mjs';
import { assertError } from '../../lib/http.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { subscribe } from '../../lib/subscribers.mjs';
import {
  Guest,
  addPerson,
  ask,
  must,
  operate,
  password,
  signIn,
  startTeam,
} from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000), skip: NodeClock.skip };
const DAY = 1440; // minutes
const DAILY = { repeat: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], time_zone: 'UTC' };
const POST = 'POST /api/me/scheduled';
const clock = new NodeClock();
let cluster, node, service, boss;

before(async () => {
  service = await PushService.start();
  const env = { ...clock.env, TEA_TEST_WIPE_AFTER_MS: '1000' };
  cluster = await startTeam({ options: [...pushArgs(service), '--push-delay', '0s'], env });
  [node] = cluster.nodes;
  boss = await addPerson(cluster, 'boss', { role: 'admin' });
});
after(async () => {
  await cluster.down();
  await service.stop();
});

const inMinutes = minutes =>
  new Date(Date.now() + (clock.minutes + minutes) * 60_000).toISOString();
const dayAfter = due => new Date(Date.parse(`${due.slice(0, 16)}Z`) + DAY * 60_000).toISOString();
const addRoom = async (name, more) =>
  (await must(node, 'POST /api/rooms', boss, { name, ...more })).room;
const body = (room, text, more) => ({ room, text, due: inMinutes(30), ...more });
const schedule = async (who, ...what) => (await must(node, POST, who, body(...what))).id;
const items = async who => (await must(node, 'GET /api/me/scheduled', who)).items;
const failures = async who => (await items(who)).map(item => item.failed);
const reminders = async who => (await must(node, 'GET /api/me/unread', who)).reminders;
const messages = async (room, who = boss) =>
  (await must(node, `GET /api/rooms/${room}/messages`, who)).messages;
const texts = async (...where) => (await messages(...where)).map(message => message.text);
const ownRoom = async (who, login) =>
  (await must(node, 'POST /api/direct', who, { with: [login] })).room;
const untilSent = who => until('all are sent', async () => (await items(who)).length === 0);
const erased = (...words) =>
  until('no file has the texts', () => filesWith(node, ...words).length === 0, 40_000, 500);

async function erase(login) {
  await operate(cluster, `POST /api/accounts/${login}/deactivate`);
  await operate(cluster, `DELETE /api/accounts/${login}`);
}

/** Resolves after a report with the present clock. Reminders use the same ones. */
async function reported() {
  const [{ number }] = await messages('lobby');
  await must(node, `PUT /api/me/later/${number}`, boss, { due: inMinutes(0) });
  await until('a reminder is due', async () => (await reminders(boss)) === 1);
  await must(node, `DELETE /api/me/later/${number}`, boss);
}

/** Moves the clock in steps, because a jump of over a day must be confirmed. */
async function pass(minutes) {
  for (let left = minutes; left > 0; left -= DAY - 60) {
    clock.pass(Math.min(left, DAY - 60));
    await reported();
  }
}

/** Resolves after the node has looked at all schedules by its present clock. */
async function looked() {
  await schedule(boss, 'lobby', 'a witness', { due: inMinutes(0) });
  await untilSent(boss);
}

test('a message is scheduled, edited and sent once, and another is cancelled', limit, async () => {
  const kari = await addPerson(cluster, 'kari'),
    room = await addRoom('plans'),
    { number: thread } = await must(node, `POST /api/rooms/${room}/messages`, boss, { text: '?' });
  const due = inMinutes(30),
    longest = `${'😀'.repeat(3998)}\n.`;
  const answer = await ask(node, POST, kari, { room, text: 'first draft', due });
  assert.equal(answer.status, 201);
  const { id } = answer.value,
    unwanted = await schedule(kari, room, 'never mind', { due });
  assert.equal(await schedule(kari, room, longest, { due, replaces: id }), id);
  const reply = await schedule(kari, room, 'hello @boss', { due, thread });
  assertError(await ask(node, `DELETE /api/me/scheduled/${unwanted}`, boss), 404, 'no_schedule');
  await must(node, `DELETE /api/me/scheduled/${unwanted}`, kari);
  assert.deepEqual(await items(kari), [
    { id, room, text: longest, due },
    { id: reply, room, text: 'hello @boss', due, thread },
  ]);
  await looked();
  assert.deepEqual(await texts(room), ['?']);
  assert.deepEqual((await must(node, 'GET /api/search?q=hello', boss)).results, []);
  assert.ok(!JSON.stringify(await node.events()).includes('hello'), 'the feed lacks the text');

  clock.pass(31);
  await untilSent(kari);
  assert.deepEqual(
    (await messages(room)).slice(1).map(message => [message.login, message.text, message.thread]),
    [
      ['kari', longest, undefined],
      ['kari', 'hello @boss', thread],
    ],
  );
  assertError(await ask(node, `DELETE /api/me/scheduled/${id}`, kari), 404, 'no_schedule');
  assertError(await ask(node, POST, kari, body(room, 'x', { replaces: id })), 404, 'no_schedule');
  await erased('first draft', 'never mind');
});

test('a request that is repeated with its key schedules once', limit, async () => {
  const [una, per] = [await addPerson(cluster, 'una'), await addPerson(cluster, 'per')],
    room = await addRoom('retries'),
    request = body(room, 'once', { key: 'first' });
  const { id } = await must(node, POST, una, request);
  assert.deepEqual(await must(node, POST, una, request), { id });
  for (const other of [{ text: 'twice' }, { due: inMinutes(40) }, { text: 'x', replaces: id }])
    assertError(await ask(node, POST, una, { ...request, ...other }), 409, 'id_used');
  const repeat = { repeat: ['mon'], time_zone: 'UTC' };
  for (const other of [{ room: 'lobby' }, repeat])
    assertError(await ask(node, POST, una, { ...request, ...other }), 409, 'id_used');
  const cleaned = body(room, 'a\u200b\u200b\u200bb', { key: 'second', ...repeat });
  const second = await must(node, POST, una, cleaned);
  assert.deepEqual(await must(node, POST, una, cleaned), second);
  await must(node, `DELETE /api/me/scheduled/${second.id}`, una);
  assert.notEqual((await must(node, POST, per, request)).id, id, 'each person has their own keys');
  clock.pass(32);
  for (const who of [una, per]) await untilSent(who);
  assert.deepEqual(await must(node, POST, una, request), { id });
  assert.deepEqual([await items(una), await texts(room)], [[], ['once', 'once']]);
});

test('bad input and broken rules get a clear error when scheduling', limit, async () => {
  const ola = await addPerson(cluster, 'ola'),
    guest = await addPerson(cluster, 'guest', { role: 'guest' }),
    [secret, old, news] = [
      await addRoom('Secret', { private: true }),
      await addRoom('old'),
      await addRoom('news'),
    ];
  await must(node, `PATCH /api/rooms/${old}`, boss, { archived: true });
  await must(node, `PATCH /api/rooms/${news}`, boss, { announcement: true });
  for (const [status, error, more] of [
    [400, 'bad_body', { room: undefined }],
    [400, 'bad_body', { due: undefined }],
    [400, 'bad_body', { files: [] }],
    [422, 'empty', { text: ' ' }],
    [422, 'too_long', { text: 'x'.repeat(4001) }],
    [422, 'invalid_due', { due: 'tomorrow' }],
    [422, 'invalid_due', { due: inMinutes(-2) }],
    [422, 'invalid_due', { due: inMinutes(367 * DAY) }],
    [422, 'invalid_day', { ...DAILY, repeat: ['monday'] }],
    [422, 'invalid_time_zone', { repeat: ['mon'] }],
    [422, 'invalid_time_zone', { ...DAILY, time_zone: 'Mars/Olympus' }],
    [404, 'no_message', { thread: 1_000_000 }],
    [404, 'no_room', { room: 'missing' }],
    [404, 'no_room', { room: secret }],
    [409, 'archived', { room: old }],
    [403, 'announcement_only', { room: news }],
  ])
    assertError(await ask(node, POST, ola, body('lobby', 'tea', more)), status, error);
  assert.deepEqual(await items(ola), []);

  assertError(await ask(node, POST, guest, body('lobby', 'tea')), 404, 'no_room');
  await must(node, `PUT /api/rooms/${secret}/members/guest`, boss);
  await schedule(guest, secret, 'from a guest', { due: inMinutes(0) });
  await untilSent(guest);
  assert.deepEqual(await texts(secret), ['from a guest']);
  const bot = await must(node, 'POST /api/bots', boss, { name: 'alerts' }),
    assistant = await must(node, 'POST /api/me/tokens', ola, {
      name: 'a',
      access: 'write',
      rooms: ['lobby'],
    });
  assertError(await ask(node, POST, bot.token, body('lobby', 'tea')), 403, 'forbidden');
  assertError(await ask(node, POST, assistant.token, body('lobby', 'tea')), 403, 'limited_token');

  const far = { due: inMinutes(300 * DAY) },
    answers = await Promise.all(
      Array.from({ length: 55 }, () => ask(node, POST, ola, body('lobby', 'tea', far))),
    );
  const refused = answers.filter(({ status }) => status !== 201);
  assert.equal(refused.length, 5, 'requests that race for the last places keep the limit');
  for (const answer of refused) assertError(answer, 409, 'too_many_scheduled');
  await schedule(ola, 'lobby', 'a full list', { ...far, replaces: (await items(ola))[0].id });
  await erase('ola');
});

test('losing the room or the account stops a schedule, and its owner is told', limit, async () => {
  const mei = await addPerson(cluster, 'mei'),
    [left, gone] = [await addPerson(cluster, 'left'), await addPerson(cluster, 'gone')],
    rooms = [await addRoom('Hidden', { private: true })];
  for (const name of ['open', 'archive', 'bin', 'again']) rooms.push(await addRoom(name));
  for (const room of rooms) {
    await must(node, `PUT /api/rooms/${room}/members/mei`, boss);
    await schedule(mei, room, `unsent in ${room}`, DAILY);
  }
  await schedule(left, 'open', 'unsent by a leaver');
  await schedule(gone, 'open', 'erased with its owner');
  await until('it is on disk', () => filesWith(node, 'erased with').length > 0);
  for (const room of rooms.slice(0, 2))
    await must(node, `DELETE /api/rooms/${room}/members/mei`, boss);
  await must(node, 'PATCH /api/rooms/archive', boss, { archived: true });
  await must(node, 'POST /api/rooms/bin/bin', boss, { confirm: true });
  await operate(cluster, 'POST /api/rooms/again/delete', { confirm: true });
  await addRoom('again');
  await must(node, 'PUT /api/rooms/again/members/mei', boss);
  await operate(cluster, 'POST /api/accounts/left/deactivate');
  await erase('gone');

  clock.pass(31);
  await until('she has all reminders', async () => (await reminders(mei)) === rooms.length);
  assert.deepEqual(
    (await items(mei)).map(({ room, text, failed }) => [room, text, failed]),
    [
      [undefined, `unsent in ${rooms[0]}`, 'no_room'],
      ['open', 'unsent in open', 'no_room'],
      ['archive', 'unsent in archive', 'archived'],
      ['bin', 'unsent in bin', 'archived'],
      [undefined, 'unsent in again', 'no_room'],
    ],
  );
  const notes = await texts(await ownRoom(mei, 'mei'), mei);
  assert.equal(notes.length, rooms.length);
  assert.match(notes[2], /was not sent.*\nThis room is archived/);

  await operate(cluster, 'POST /api/accounts/left/activate');
  const back = await signIn(node, 'left');
  await until('the leaver is told', async () => (await reminders(back)) === 1);
  assert.deepEqual(await failures(back), ['restored']);
  await must(node, 'PATCH /api/rooms/archive', boss, { archived: false });
  await pass(DAY);
  await looked();
  const sent = (await node.events()).filter(event => event.text?.includes('unsent'));
  assert.deepEqual(sent, [], 'a failed one has stopped repeating');

  const [first, , third] = await items(mei);
  await must(node, `DELETE /api/me/scheduled/${first.id}`, mei);
  await schedule(mei, 'archive', third.text, { replaces: third.id, due: inMinutes(0) });
  await until('it is sent', async () => (await texts('archive')).length > 0);
  await erased('erased with its owner', first.text);
  await verified(node);
});

test('a reset and a purge pause all schedules, with one note each', limit, async () => {
  const room = await addRoom('robbed');
  let ana = await addPerson(cluster, 'ana');
  const ids = [await schedule(ana, room, 'a thief', DAILY), await schedule(ana, room, 'her own')];
  const guest = new Guest(node);
  await guest.open((await must(node, 'POST /api/accounts/ana/reset', boss)).url);
  await guest.post({ do: 'reset', new_password: password });
  ana = await signIn(node, 'ana');
  assert.deepEqual(await failures(ana), ['restored', 'restored']);
  await until('she is told', async () => (await reminders(ana)) === 1);
  await schedule(ana, room, 'her own', { replaces: ids[1] });
  clock.pass(31);
  await until('the confirmed one is sent', async () => (await items(ana)).length === 1);
  assert.deepEqual(await texts(room), ['her own']);
  const own = await ownRoom(ana, 'ana');
  assert.equal((await texts(own, ana)).length, 1);

  await schedule(ana, room, 'spam');
  await outputOf(cluster.cli(['purge', 'ana', '--yes'], { env: clock.env }));
  assert.deepEqual(await failures(ana), ['restored', 'restored']);
  await until('she is told again', async () => (await messages(own, ana)).length === 2);
  assert.match((await texts(own, ana))[1], /are paused/);
});

test('a guest who has lost their only room is told, too', limit, async () => {
  const visitor = await addPerson(cluster, 'visitor', { role: 'guest' }),
    room = await addRoom('Customers', { private: true });
  await must(node, `PUT /api/rooms/${room}/members/visitor`, boss);
  await schedule(visitor, room, 'goodbye');
  await must(node, `DELETE /api/rooms/${room}/members/visitor`, boss);
  clock.pass(31);
  await until('the guest is told', async () => (await reminders(visitor)) === 1);
  assert.deepEqual([await failures(visitor), await texts(room)], [['no_room'], []]);
});

test('a repeat goes on, and skips a time at which a single one is too late', limit, async () => {
  const tor = await addPerson(cluster, 'tor'),
    own = await ownRoom(tor, 'tor'),
    room = await addRoom('standup'),
    due = inMinutes(30);
  const id = await schedule(tor, room, 'stand-up', { due, ...DAILY });
  await schedule(tor, own, 'water the plants', { due, ...DAILY });
  const untilNext = next =>
    until('both have moved on', async () => {
      const repeats = (await items(tor)).filter(item => item.repeat);
      return repeats.every(item => item.due === next);
    });
  clock.pass(30);
  await untilNext(dayAfter(due));
  await until('the message to himself reminds him', async () => (await reminders(tor)) === 1);
  assert.deepEqual((await items(tor))[0], {
    id,
    room,
    text: 'stand-up',
    due: dayAfter(due),
    ...DAILY,
  });

  await pass(DAY / 2);
  await schedule(tor, room, 'too late', { due: dayAfter(due) });
  clock.pass(DAY / 2 + 62);
  await untilNext(dayAfter(dayAfter(due)));
  await until('he is told', async () => (await reminders(tor)) === 2);
  assert.deepEqual(await failures(tor), [undefined, undefined, 'late']);
  await pass(DAY - 30);
  await untilNext(dayAfter(dayAfter(dayAfter(due))));
  assert.deepEqual(await texts(room), ['stand-up', 'stand-up']);
  for (const item of await items(tor)) await must(node, `DELETE /api/me/scheduled/${item.id}`, tor);
});

test('an edit from an old form does not send the same time again', limit, async () => {
  const ida = await addPerson(cluster, 'ida'),
    room = await addRoom('edited'),
    times = { due: inMinutes(0), ...DAILY };
  const id = await schedule(ida, room, 'one', times);
  await until('it has moved on', async () => (await items(ida))[0].due !== times.due);
  await schedule(ida, room, 'two', { ...times, replaces: id });
  assert.equal((await items(ida))[0].due, dayAfter(times.due));
  assert.deepEqual(await texts(room), ['one']);
  await must(node, `DELETE /api/me/scheduled/${id}`, ida);
});

test('a restore pauses every schedule and sends no push; an export has none', limit, async () => {
  let ali = await addPerson(cluster, 'ali');
  const room = await addRoom('restored'),
    device = await subscribe(node, ali, service),
    at = name => path.join(cluster.dir, name);
  const [cancelled, wanted] = [
    await schedule(ali, room, 'cancelled since', { due: inMinutes(5) }),
    await schedule(ali, room, 'still wanted', { due: inMinutes(5) }),
  ];
  for (const command of ['backup', 'export']) await outputOf(cluster.cli([command, at(command)]));
  assert.ok(!fs.readFileSync(at('export'), 'utf8').includes('still wanted'));
  await must(node, `DELETE /api/me/scheduled/${cancelled}`, ali);
  await node.stop();
  clock.pass(6);
  service.aheadMs = clock.minutes * 60_000;
  fs.rmSync(node.dataDir, { recursive: true });
  const where = ['--data-dir', node.dataDir, '--node-name', node.name];
  await outputOf(run(['restore', at('backup'), ...where], { env: clock.env }));
  await node.start().ready();
  [ali, boss] = [await signIn(node, 'ali'), await signIn(node, 'boss')];
  await until('he is told', async () => (await reminders(ali)) > 0);
  await looked();
  assert.deepEqual([await failures(ali), await texts(room)], [['restored', 'restored'], []]);

  const witness = await subscribe(node, boss, service);
  await schedule(ali, room, 'still wanted, @boss', { replaces: wanted, due: inMinutes(0) });
  await until('a later push arrives', () => witness.pushes.length > 0);
  assert.deepEqual(await texts(room), ['still wanted, @boss']);
  assert.equal(device.pushes.length, 0);
  const notes = await texts(await ownRoom(ali, 'ali'), ali);
  assert.deepEqual([notes.length, await reminders(ali)], [1, 1]);
  assert.match(notes[0], /restored/);
});

test('an unconfirmed jump of the date holds back only older messages', limit, async () => {
  let eva = await addPerson(cluster, 'eva');
  const room = await addRoom('dates');
  await schedule(eva, room, 'in forty days', { due: inMinutes(40 * DAY) });
  await schedule(eva, room, 'in two days', { due: inMinutes(2 * DAY) });
  const [{ number }] = await messages('lobby');
  await must(node, `PUT /api/me/later/${number}`, boss, { due: inMinutes(60) });
  await node.stop(); // a running node would doubt its clock for a minute
  clock.pass(40 * DAY + 1);
  await node.start().ready();
  [eva, boss] = [await signIn(node, 'eva'), await signIn(node, 'boss')];
  await schedule(eva, 'lobby', 'after the jump', { due: inMinutes(0) });
  await until('the newer one is sent', async () => (await items(eva)).length === 2);
  assert.equal((await texts('lobby')).at(-1), 'after the jump');
  clock.pass(DAY - 60);
  await until('the earlier date brings the reminder', async () => (await reminders(boss)) === 1);
  await must(node, `DELETE /api/me/later/${number}`, boss);
  assert.deepEqual([await texts(room), await failures(eva)], [[], [undefined, undefined]]);
  clock.pass(70);
  await until('both are late', async () => `${await failures(eva)}` === 'late,late');
  assert.deepEqual(await texts(room), []);
});

// The date for deleting still lags by the forty days, which must not count again.
test('after a weekend without the chat, messages go out on the first day', limit, async () => {
  const liv = await addPerson(cluster, 'liv'),
    room = await addRoom('monday'),
    daily = { repeat: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], time_zone: 'UTC' };
  await schedule(liv, room, 'missed', { due: inMinutes(DAY) });
  await schedule(liv, room, 'once', { due: inMinutes(3 * DAY + 20) });
  const id = await schedule(liv, room, 'daily', { due: inMinutes(30), ...daily });
  await node.stop();
  clock.pass(3 * DAY);
  await node.start().ready();
  await until('the missed one is late', async () => (await failures(liv)).includes('late'));
  await pass(40);
  await until('the others are sent', async () => `${await texts(room)}` === 'once,daily');
  await until('the repeat has moved on', async () =>
    (await items(liv)).some(item => item.id === id && item.due > inMinutes(60)),
  );
  await must(node, `DELETE /api/me/scheduled/${id}`, liv);
});
