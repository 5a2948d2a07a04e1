// Appointing a room's managers, in the API and on pages. unit.managers has the rules.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { addPerson, ask, Guest, must, operate, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, kari, ola;

const create = async (name, members, more) =>
  (await must(node, 'POST /api/rooms', kari, { name, members, ...more })).room;
const put = (room, login, body) =>
  must(node, `PUT /api/rooms/${room}/members/${login}`, kari, body);

/* Resolves to an object that says for each member whether they manage the room. */
async function managersOf(room, token = kari) {
  const { members } = await must(node, `GET /api/rooms/${room}/members`, token);
  return Object.fromEntries(members.map(one => [one.login, one.manager]));
}

before(async () => {
  cluster = await startTeam();
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari');
  ola = await addPerson(cluster, 'ola');
  await addPerson(cluster, 'per');
  await addPerson(cluster, 'gus', { role: 'guest' });
  await operate(cluster, 'POST /api/bots', { name: 'alarm' });
}, limit);
after(() => tearDown(cluster), limit);

test('a second member posts announcements until they are dismissed', limit, async () => {
  const post = async () =>
    (await ask(node, 'POST /api/rooms/news/messages', ola, { text: 'We move' })).value.error;
  await create('news', ['alarm']);
  await must(node, 'PATCH /api/rooms/news', kari, { announcement: true });
  await put('news', 'ola', { manager: true });
  // Programs for earlier releases send these bodies.
  for (const body of [undefined, {}]) await put('news', 'ola,per', body);
  await node.stop();
  await node.start().ready();
  assert.equal(await post(), undefined);
  assert.deepEqual(await managersOf('news'), { alarm: false, kari: true, ola: true, per: false });

  await put('news', 'ola', { manager: false });
  assert.equal(await post(), 'announcement_only');
  await becomes(
    () => /access changed.*manager_set manager=-\w{32} room="news"/.test(node.log()),
    true,
  );
});

test('a manager removes people from an archived private room', limit, async () => {
  const room = await create('Last year', ['ola'], { private: true });
  await must(node, `PATCH /api/rooms/${room}`, kari, { archived: true });
  const guest = await new Guest(node).signIn('kari');
  const { html } = await guest.open(`/${room}/members`);
  assert.match(html, /Remove ola/);
  assert.doesNotMatch(html, /id="(appoint-|add-form")/);
  guest.page.path = `/-/rooms/${room}`;
  await guest.post({ do: 'remove', login: 'ola' });
  assert.deepEqual(await managersOf(room), { kari: true });
});

test('a refused appointment adds nobody to the room', limit, async () => {
  await create('plans', []);
  const { room: direct } = await must(node, 'POST /api/direct', kari, { with: ['ola'] });
  for (const [token, room, login, manager, ...expected] of [
    [ola, 'plans', 'ola', true, 403, 'not_manager'],
    [kari, 'plans', 'gus', true, 422, 'invalid_manager'],
    [kari, 'plans', 'alarm', true, 422, 'invalid_manager'],
    [kari, 'plans', 'ola,per', true, 404, 'no_account'],
    [kari, 'plans', 'ola', 'yes', 400, 'bad_body'],
    [kari, 'plans', 'kari', false, 409, 'stays_manager'],
    [kari, direct, 'ola', true, 409, 'direct_conversation'],
  ]) {
    const what = `PUT /api/rooms/${room}/members/${login}`;
    const { status, value } = await ask(node, what, token, { manager });
    assert.deepEqual([status, value.error], expected, what);
  }
  assert.deepEqual(await managersOf('plans'), { kari: true });
  assert.deepEqual(await managersOf(direct), { kari: false, ola: false });
});

test(
  "an open page follows its reader's appointment, and that of the last manager",
  limit,
  async t => {
    const room = await create('Board', ['ola', 'per'], { private: true });
    await must(node, `PATCH /api/rooms/${room}`, kari, { announcement: true });
    const view = await (await new Guest(node).signIn('ola')).view(`/${room}`);
    t.after(() => view.close());
    const mayPost = () => view.htmlWithoutStreams().includes('id="announcer"');
    for (const manager of [true, false]) {
      await put(room, 'ola', { manager });
      await becomes(mayPost, manager);
    }
    await must(node, `DELETE /api/rooms/${room}/members/kari`, kari);
    await becomes(mayPost, true);
    const per = await new Guest(node).signIn('per');
    for (const manager of [true, false]) {
      await per.open(`/-/rooms/${room}`);
      await per.post({ do: 'manager', login: 'per', manager });
      assert.match(per.page.path, /members$/);
      await becomes(mayPost, !manager);
    }
  },
);

test('without a creator, the member who appoints another stays a manager', limit, async () => {
  const browser = await new Guest(node).signIn('ola');
  const byApi = (room, login) =>
    ask(node, `PUT /api/rooms/${room}/members/${login}`, ola, { manager: true });
  async function byForm(room, login) {
    await browser.open(`/-/rooms/${room}`);
    await browser.post({ do: 'manager', login, manager: true });
  }
  await addPerson(cluster, 'siv');
  for (const appoint of [byApi, byForm]) {
    const room = await create(appoint.name, ['ola', 'per', 'siv', 'gus'], { private: true });
    await must(node, `DELETE /api/rooms/${room}/members/kari`, kari);
    await appoint(room, 'gus');
    await byForm(room, 'kari');
    assert.equal((await managersOf(room, ola)).siv, true, 'a refusal appoints nobody');
    await appoint(room, 'per');
    assert.deepEqual(await managersOf(room, ola), { gus: false, ola: true, per: true, siv: false });
  }
});

test('an outdated page does not bring a former manager back', limit, async () => {
  await create('shop', []);
  const browser = await new Guest(node).signIn('kari');
  await browser.open('/-/rooms/shop');
  await browser.post({ do: 'manager', login: 'ola', manager: false });
  assert.equal(browser.error, 'That account is not in this room.');
});
