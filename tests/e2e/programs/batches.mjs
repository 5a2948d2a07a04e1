// Several messages in one request. Each has its own id, checks and rate limit.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { upload } from '../../lib/files.mjs';
import { assertError } from '../../lib/http.mjs';
import { addPerson, askOnce, must, operate, startTeam } from '../../lib/team.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const BURST = 40;
let cluster, node, kari;

before(async () => {
  cluster = await startTeam({ options: ['--chat-rate', `${BURST}`, '--chat-rate-window', '1h'] });
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari');
}, limit);
after(() => cluster.down(), limit);

const post = (room, token, body) => askOnce(node, `POST /api/rooms/${room}/messages`, token, body);
const send = async (room, token, messages) =>
  (await must(node, `POST /api/rooms/${room}/messages`, token, { messages })).results;
const textsOf = async room =>
  (await must(node, `GET /api/rooms/${room}/messages`, kari)).messages.map(({ text }) => text);
const addRoom = async body => (await must(node, 'POST /api/rooms', kari, body)).room;

test('each message succeeds or fails by itself, and a repeat stores nothing', limit, async () => {
  const room = await addRoom({ name: 'each' });
  const messages = [
    { text: 'one', id: 'a' },
    { text: '' },
    { text: 'two', id: 'b' },
    { txt: 'three' },
    'four',
    { text: 'five', id: 'x'.repeat(65) },
    { text: 'six', reply_to: 1 },
    { messages: [{ text: 'seven' }] },
  ];
  const results = await send(room, kari, messages);
  assert.deepEqual(
    results.map(({ status, error }) => (error ? `${status} ${error}` : 'sent')),
    [
      'sent',
      '422 empty',
      'sent',
      '400 bad_body',
      '400 bad_body',
      '400 bad_id',
      '404 no_message',
      '400 bad_body',
    ],
  );
  assert.deepEqual(await send(room, kari, messages), results);
  assert.deepEqual((await post(room, kari, messages[2])).value, results[2]);
  assert.equal((await send(room, kari, [{ text: 'other', id: 'a' }]))[0].error, 'id_used');
  await becomes(() => textsOf(room), ['one', 'two']);
});

test('messages keep their order, and each counts towards the rate limit', limit, async () => {
  const room = await addRoom({ name: 'order' });
  const texts = Array.from({ length: 100 }, (_, i) => `line ${i}`);
  const ola = await addPerson(cluster, 'ola');
  const answer = await post(room, ola, { messages: texts.map(text => ({ text })) });
  assert.equal(answer.status, 200);
  const { results } = answer.value;
  const statuses = texts.map((_, i) => (i < BURST ? undefined : 429));
  assert.deepEqual(
    results.map(({ status }) => status),
    statuses,
  );
  assert.ok(Number(answer.headers['retry-after']) >= 1);
  await becomes(() => textsOf(room), texts.slice(0, BURST));
});

test('replies and messages with files keep their place', limit, async () => {
  const room = await addRoom({ name: 'mixed' });
  const file = await upload(node, 'notes.txt', Buffer.from('tea'), { token: kari });
  const [{ number }] = await send(room, kari, [{ text: 'first' }]);
  const messages = [
    { thread: number },
    { reply_to: number },
    {},
    { files: [file.upload] },
    { reply_to: number + 1000 },
    { thread: number },
    {},
  ].map((members, i) => ({ text: `line ${i}`, id: `mixed-${i}`, ...members }));
  const results = await send(room, kari, messages);
  assert.deepEqual(
    results.map(result => result.error ?? result.number - number),
    [1, 2, 3, 4, 'no_message', 5, 6],
  );
  assert.deepEqual(await send(room, kari, messages), results);
});

test('a batch has 1 to 100 messages, and nothing else', limit, async () => {
  const room = await addRoom({ name: 'shape' });
  const one = { text: 'tea' };
  for (const messages of [[], one, 'tea', Array(101).fill(one)])
    assertError(await post(room, kari, { messages }), 400, 'bad_body');
  assertError(await post(room, kari, { messages: [one], id: 'a' }), 400, 'bad_body');
  assert.deepEqual(await textsOf(room), []);
});

test('a batch reaches no room that one message could not reach', limit, async () => {
  const hidden = await addRoom({ name: 'plans', private: true });
  const outsider = await addPerson(cluster, 'per');
  const { token: bot } = await operate(cluster, 'POST /api/bots', { name: 'alerts' });
  const messages = [{ text: 'one' }, { text: 'two' }];
  for (const { error } of await send(hidden, outsider, messages)) assert.equal(error, 'no_room');
  assertError(await post(hidden, bot, { messages }), 404, 'no_room');
  assert.deepEqual(await textsOf(hidden), []);

  await must(node, `PUT /api/rooms/${hidden}/members/alerts`, kari);
  assertError(await post('plans', bot, { messages }), 404, 'no_room');
  await send(hidden, bot, messages);
  await becomes(() => textsOf(hidden), ['one', 'two']);
});
