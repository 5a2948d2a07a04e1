// Polls through the API: votes, closing, feeds, a race on three nodes, backups and exports.
// With LIVETEA_LONG=1, 500 people take part in the race.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { makeToken, rpc } from '../../lib/assistant.mjs';
import { Site } from '../../lib/import_site.mjs';
import { fromRelease } from '../../lib/old_release.mjs';
import {
  addPerson,
  ask,
  askOnce,
  enable,
  must,
  operate,
  signIn,
  startTeam,
} from '../../lib/team.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const isLong = process.env.LIVETEA_LONG === '1';
const limit = { timeout: deadline(isLong ? 600_000 : 90_000) };
const OPTIONS = '\n1️⃣ Postgres\n2️⃣ MySQL\n3️⃣ SQLite';
const SINGLE = `🗳️ Which database?${OPTIONS}`;
const MULTIPLE = `🗳️☑️ Which databases?${OPTIONS}`;
const MESSAGES = '/api/rooms/lobby/messages';

const countsOf = ({ poll }) => poll?.options.map(({ votes }) => votes);
const reactionsOf = ({ reactions = [] }) =>
  reactions.map(one => `${one.emoji} ${one.count}`).sort();
const reactionAt = (where, emoji) => `${where}/reactions/${encodeURIComponent(emoji)}`;

async function refusal(...question) {
  const { status, value } = await ask(...question);
  return `${status} ${value.error}`;
}

describe('on three nodes', () => {
  let cluster, node, kari, ola, boss, guest, bot;

  const send = async (token, text) =>
    `${MESSAGES}/${(await must(node, `POST ${MESSAGES}`, token, { text })).number}`;
  const vote = (where, token, options) => must(node, `PUT ${where}/vote`, token, { options });
  const read = where => must(node, `GET ${where}`, kari);

  /* Resolves to the events about a poll, once the feed has a message that is sent now. */
  async function feedOf(where, token) {
    const about = Number(where.split('/').pop());
    const { number } = await must(node, `POST ${MESSAGES}`, kari, { text: 'So far.' });
    const events = await until('the feed has all events', async () => {
      const { text } = await ask(node, `GET /api/events?after=${about}&kinds=all&limit=500`, token);
      const all = text.match(/.+/g).map(line => JSON.parse(line));
      return all.some(one => one.number === number) && all;
    });
    return events.filter(one => one.about === about);
  }

  before(async () => {
    cluster = await startTeam({ nodes: 3 });
    [node] = cluster.nodes;
    kari = await addPerson(cluster, 'kari');
    ola = await addPerson(cluster, 'ola');
    boss = await addPerson(cluster, 'boss', { role: 'admin' });
    guest = await addPerson(cluster, 'customer', { role: 'guest' });
    bot = (await operate(cluster, 'POST /api/bots', { name: 'deploy', read: true })).token;
    await must(node, 'PUT /api/rooms/lobby/members/customer', boss);
    await cluster.level();
  }, limit);
  after(() => cluster?.down(), limit);

  test('people vote, the author closes, and the feed follows', limit, async () => {
    const where = await send(bot, MULTIPLE);
    await vote(where, kari, [1]);
    await vote(where, kari, [3, 2]);
    await vote(where, guest, [2]);
    await vote(where, ola, []);
    assert.equal(await refusal(node, `PATCH ${where}`, kari, { closed: true }), '403 not_yours');
    await must(node, `PATCH ${where}`, bot, { closed: true });
    await becomes(async () => (await read(where)).poll, {
      multiple: true,
      closed: true,
      options: [
        { text: 'Postgres', votes: 0 },
        { text: 'MySQL', votes: 2 },
        { text: 'SQLite', votes: 1 },
      ],
    });
    assert.equal(
      await refusal(node, `PUT ${where}/vote`, ola, { options: [1] }),
      '409 poll_closed',
    );

    const shown = ({ type, text, removed }) => `${type} ${removed ? 'hidden' : text}`.trim();
    const events = await feedOf(where, bot);
    const expected = ['vote_set hidden', 'vote_set 2,3', 'vote_set 2', 'vote_set', 'poll_closed'];
    assert.deepEqual(events.map(shown), expected);
    assert.deepEqual(reactionsOf(events.at(-1)), ['2️⃣ 2', '3️⃣ 1']);
    assert.deepEqual(await feedOf(where, guest), []);

    await must(node, `DELETE ${where}`, bot);
    await becomes(async () => (await feedOf(where, ola)).filter(one => one.removed).length, 5);
    await becomes(async () => countsOf(await read(where)), undefined);
  });

  test('no other way gives a second vote, or changes the options', limit, async () => {
    const where = await send(bot, SINGLE);
    const plain = await send(kari, 'No poll');
    await vote(where, kari, [1]);
    for (const [what, token, body, expected] of [
      [`PUT ${where}/vote`, kari, { options: [1, 2] }, '422 vote_invalid'],
      [`PUT ${where}/vote`, kari, { options: [4] }, '422 vote_invalid'],
      [`PUT ${where}/vote`, kari, { options: [0] }, '422 vote_invalid'],
      [`PUT ${where}/vote`, kari, { options: [2 ** 32 + 1] }, '422 vote_invalid'],
      [`PUT ${plain}/vote`, kari, { options: [1] }, '422 vote_invalid'],
      [`PUT ${where}/vote`, kari, { options: ['1'] }, '400 bad_body'],
      [`PUT ${where}/vote`, kari, {}, '400 bad_body'],
      [`PUT ${where}/vote`, kari, undefined, '400 bad_body'],
      [`PUT ${where}/vote`, bot, { options: [2] }, '403 needs_person'],
      [`PUT ${reactionAt(where, '2️⃣')}`, kari, undefined, '409 poll_fixed'],
      [`PUT ${reactionAt(where, '2\u20e3')}`, kari, undefined, '409 poll_fixed'],
      [`DELETE ${reactionAt(where, '1️⃣')}`, kari, undefined, '409 poll_fixed'],
      [`PATCH ${where}`, bot, { text: MULTIPLE }, '409 poll_fixed'],
      [`PATCH ${where}`, bot, { closed: false }, '400 bad_body'],
    ])
      assert.equal(await refusal(node, what, token, body), expected, JSON.stringify([what, body]));

    const slack = async (method, body) =>
      (await ask(node, `POST /api/${method}`, `xoxb-${bot}`, { channel: 'lobby', ...body })).value;
    const { ts } = await slack('chat.postMessage', { text: SINGLE });
    const { error } = await slack('reactions.add', { timestamp: ts, name: 'two' });
    assert.equal(error, 'not_reactable');
    assert.equal((await slack('chat.update', { ts, text: 'x' })).error, 'cant_update_message');

    const { token } = await makeToken(node, kari, { access: 'write', rooms: ['lobby'] });
    for (const what of [`PUT ${where}/vote`, `PUT ${reactionAt(where, '2️⃣')}`])
      assert.equal((await ask(node, what, token, { options: [2] })).status, 403);
    await becomes(async () => {
      const call = { name: 'read_messages', arguments: { room: 'lobby' } };
      const { result } = (await rpc(node, token, 'tools/call', call)).value;
      const { messages } = JSON.parse(result.content[0].text);
      return countsOf(messages.find(({ number }) => where.endsWith(`/${number}`)));
    }, [1, 0, 0]);
  });

  test('the counts equal the acknowledged votes after a race with the closing', limit, async t => {
    const size = isLong ? 500 : 12;
    const tokens = [];
    for (let i = 0; i < size; i++) tokens.push(await addPerson(cluster, `voter-${1000 + i}`));
    const where = await send(kari, SINGLE);
    await cluster.level();

    /* Repeats the request with its id until the answer is final. */
    const settle = (target, what, token, body) => {
      const id = randomUUID();
      const once = async () => {
        const answer = await askOnce(target, what, token, { ...body, id });
        return ![429, 503, 504].includes(answer.status) && answer;
      };
      return until(`${what} has a final answer`, once, 120_000, 100);
    };
    const acknowledged = [];
    let closing;
    /* Changes its mind until the poll is closed. Each person has two devices, at two nodes. */
    async function device(person, place) {
      for (let round = 0; ; round++) {
        const options = [[1], [2], [3], [], [2]][(person + round + 2 * place) % 5];
        const target = cluster.nodes[(person + place) % 3];
        const answer = await settle(target, `PUT ${where}/vote`, tokens[person], { options });
        if (answer.status !== 200) return answer.value.error;
        acknowledged.push({ person, options, number: answer.value.number });
        if (acknowledged.length === 5 * size)
          closing = settle(cluster.nodes[2], `PATCH ${where}`, boss, { closed: true });
      }
    }
    const ends = await Promise.all(tokens.flatMap((_, i) => [device(i, 0), device(i, 1)]));
    assert.deepEqual(new Set(ends), new Set(['poll_closed']));
    const closed = (await closing).value.number;

    acknowledged.sort((a, b) => a.number - b.number);
    assert.ok(acknowledged.at(-1).number < closed);
    const last = [...new Map(acknowledged.map(one => [one.person, one.options[0]])).values()];
    const expected = [1, 2, 3].map(option => last.filter(one => one === option).length);
    await cluster.level();
    for (const one of cluster.nodes)
      await becomes(async () => countsOf(await must(one, `GET ${where}`, kari)), expected);
    // No refused vote was stored.
    const about = Number(where.split('/').pop());
    const stored = await node.events({ after: about, upTo: await cluster.level() });
    assert.deepEqual(
      stored.filter(one => one.type === 'vote_set').map(one => one.number),
      acknowledged.map(one => one.number),
    );
    t.diagnostic(`${size} people, ${acknowledged.length} acknowledged votes, counts ${expected}`);
  });
});

test('imported messages never become polls, and a restore keeps polls', limit, async t => {
  const { cluster } = await fromRelease('format-6', 'alone', { options: ['--chat-rate', '0'] });
  const site = await Site.open(t, cluster);
  const { node } = site;
  await node.start().ready();
  await enable(cluster);
  let kari = await addPerson(cluster, 'kari');
  const send = async text =>
    `${MESSAGES}/${(await must(node, `POST ${MESSAGES}`, kari, { text })).number}`;
  const POLL = `🗳️☑️ Which ones?${OPTIONS}`;
  const shown = async text => {
    const { messages } = await must(node, `GET ${MESSAGES}`, kari);
    const message = messages.find(one => one.text === text);
    return [message.poll?.closed, ...reactionsOf(message)];
  };

  const poll = await send(POLL);
  await must(node, `PUT ${poll}/vote`, kari, { options: [2, 3] });
  await must(node, `PUT ${poll}/vote`, await addPerson(cluster, 'ola'), { options: [3] });
  const onlyVoter = await addPerson(cluster, 'mei');
  await must(node, `PUT ${poll}/vote`, onlyVoter, { options: [1] });
  await must(node, `PATCH ${poll}`, kari, { closed: true });
  const votes = ['1️⃣ 1', '2️⃣ 1', '3️⃣ 2'];
  await becomes(async () => (await site.read()).at(-1).type, 'poll_closed');
  const [, backup] = await site.backUp();

  const run = (...args) => {
    const { status, stderr } = site.run(args);
    assert.equal(status, 0, stderr);
  };
  node.dataDir = site.at('restored');
  run('restore', backup, '--data-dir', node.dataDir);
  await node.start().ready();
  kari = await signIn(node, 'kari');
  assert.deepEqual(await shown(POLL), [true, ...votes]);
  await node.stop();

  run('export', 'slack', backup, site.at('of-mei'), '--person', 'mei');
  const own = JSON.parse(fs.readFileSync(site.at('of-mei/reactions.json'), 'utf8'));
  assert.deepEqual(
    own.map(({ name }) => name),
    ['one'],
  );
  run('export', 'slack', backup, site.at('left'));
  site.import([site.at('left')]);
  await node.start().ready();
  kari = await site.claim('kari');
  assert.deepEqual(await shown(POLL), [undefined, ...votes]);
});
