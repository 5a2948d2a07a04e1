// Named tokens: making, listing and revoking them, and all that ends them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { makeToken, rpc } from '../../lib/assistant.mjs';
import { run } from '../../lib/cluster.mjs';
import { attribute, element, tags, textOf } from '../../lib/html.mjs';
import { postForm } from '../../lib/http.mjs';
import { outputOf } from '../../lib/requests.mjs';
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

const limit = { timeout: deadline(90_000) };
let cluster, node, other, admin;

const works = async (token, at = node) => (await rpc(at, token, 'ping')).status === 200;
const errorOf = ({ status, value }) => [status, value.error];
const namesOf = async (session, at = node) =>
  (await must(at, 'GET /api/me/tokens', session)).tokens.map(token => token.name);

/* Resolves to a token of each kind. */
const allKinds = async (session, at = node) => [
  (await must(at, 'POST /api/me/token', session)).token,
  (await makeToken(at, session, { access: 'full' })).token,
  (await makeToken(at, session)).token,
  (await makeToken(at, session, { access: 'write', rooms: ['lobby'] })).token,
];
const working = (tokens, at) => Promise.all(tokens.map(token => works(token, at)));

before(async () => {
  cluster = await startTeam({ nodes: 3 });
  [node, other] = cluster.nodes;
  admin = await addPerson(cluster, 'admin', { role: 'admin' });
}, limit);
after(() => cluster?.down(), limit);

test('each token works at once on every node, and ends alone', limit, async () => {
  const kari = await addPerson(cluster, 'kari');
  const more = { name: ' <b>Büro</b> ', rooms: ['Lobby', 'lobby'] };
  const { token, ...made } = await makeToken(node, kari, {
    ...more,
    expires_at: '2200-01-01T01:00:00+01:00',
  });
  assert.ok(await works(token, other));
  assert.deepEqual(
    [made.name, made.rooms, made.expires_at],
    ['<b>Büro</b>', ['lobby'], '2200-01-01T00:00:00.000Z'],
  );
  assert.deepEqual(await must(other, 'GET /api/me/tokens', kari), { tokens: [made] });
  const { entries } = await must(node, 'GET /api/audit?list=sign-ins', admin);
  assert.equal(entries[0].text, 'kari made a token that reads: <b>Büro</b>');

  const tokens = await allKinds(kari);
  const log = JSON.stringify(await must(node, 'GET /api/audit?list=sign-ins', admin));
  assert.match(log, /kari made a token that reads and posts: /);
  assert.match(log, /kari made a token with full access: /);
  await must(node, 'POST /api/me/token', kari);
  await must(node, 'DELETE /api/me/token', kari);
  const revoke = who => ask(node, `DELETE /api/me/tokens/${made.id}`, who);
  assert.deepEqual(errorOf(await revoke(admin)), [404, 'no_credential']);
  assert.equal((await revoke(kari)).status, 200);
  assert.deepEqual(errorOf(await revoke(kari)), [404, 'no_credential']);
  assert.deepEqual(await working([token, ...tokens]), [false, false, true, true, true]);

  await other.stop();
  await other.start().ready();
  assert.deepEqual(await working([token, ...tokens], other), [false, false, true, true, true]);
  assert.deepEqual(errorOf(await ask(other, 'GET /api/me', tokens[2])), [403, 'limited_token']);
});

test('a full token does what its person can, but makes no token', limit, async () => {
  const [unnamed, full] = await allKinds(admin);
  await must(node, 'POST /api/invitations', full);
  const wish = { name: 'heir', access: 'full' };
  for (const answer of [
    await ask(node, 'POST /api/me/tokens', full, wish),
    await ask(node, 'POST /api/me/tokens', unnamed, wish),
    await ask(node, 'POST /api/me/token', full),
  ])
    assert.deepEqual(errorOf(answer), [403, 'needs_session']);
  await must(node, 'POST /api/me/token', unnamed);
});

test('a wish that cannot be met names its cause, and makes nothing', limit, async () => {
  const ola = await addPerson(cluster, 'ola');
  const hidden = (await must(node, 'POST /api/rooms', admin, { name: 'x', private: true })).room;
  const many = Array.from({ length: 51 }, (_, i) => `room-${i}`);
  for (const name of many) await must(node, 'POST /api/rooms', ola, { name });
  for (const [more, error] of [
    [{ name: ' ' }, [422, 'invalid_name']],
    [{ name: 'x'.repeat(41) }, [422, 'invalid_name']],
    [{ access: 'admin' }, [400, 'bad_body']],
    [{ access: 'write' }, [422, 'invalid_rooms']],
    [{ access: 'full', rooms: ['lobby'] }, [422, 'invalid_rooms']],
    [{ rooms: [] }, [422, 'invalid_rooms']],
    [{ rooms: many }, [422, 'invalid_rooms']],
    [{ rooms: ['nowhere'] }, [404, 'no_room']],
    [{ rooms: [hidden] }, [404, 'no_room']],
    [{ expires_at: '2020-01-01T00:00:00Z' }, [422, 'invalid_expiry']],
    [{ expires_at: 'soon' }, [422, 'invalid_expiry']],
  ]) {
    const answer = await ask(node, 'POST /api/me/tokens', ola, {
      name: 'x',
      access: 'read',
      ...more,
    });
    assert.deepEqual(errorOf(answer), error, JSON.stringify(more));
  }
  assert.deepEqual(await namesOf(ola), []);
  const largest = { name: '😀'.repeat(40), rooms: many.slice(1) };
  assert.deepEqual((await makeToken(node, ola, largest)).rooms, largest.rooms);
});

test('a person has at most 20, and an expired one gives up its place', limit, async () => {
  const per = await addPerson(cluster, 'per');
  const wish = more =>
    ask(node, 'POST /api/me/tokens', per, { name: 'x', access: 'read', ...more });
  for (let i = 0; i < 19; i++) await makeToken(node, per);
  const { token } = await until('a token with a short life', () =>
    makeToken(node, per, { name: 'short', expires_at: new Date(Date.now() + 1500) }),
  );
  await until('it has expired', async () => !(await works(token)));
  assert.ok(!(await namesOf(per)).includes('short'));
  assert.equal((await wish()).status, 201);
  assert.deepEqual(errorOf(await wish()), [409, 'too_many_tokens']);
});

test('a reset, deactivation and the choice in a form end all tokens', limit, async () => {
  const change = async (login, more) => {
    const browser = await new Guest(node).signIn(login);
    await browser.open('/-/settings');
    await browser.post({ do: 'password', password, new_password: 'a new pot of tea', ...more });
  };
  const deactivate = async login => {
    for (const step of ['deactivate', 'activate'])
      await operate(cluster, `POST /api/accounts/${login}/${step}`, {});
  };
  for (const [login, end, isKept] of [
    ['reset', login => operate(cluster, `POST /api/accounts/${login}/reset`, {}), false],
    ['leaver', deactivate, false],
    ['careful', login => change(login, { end_token: 'true' }), false],
    ['calm', login => change(login), true],
  ]) {
    const tokens = await allKinds(await addPerson(cluster, login));
    await end(login);
    assert.deepEqual(await working(tokens), [isKept, isKept, isKept, isKept], login);
  }
  await until('a restore can repeat it', () => /access changed.*tokens_ended/.test(node.log()));
});

test('the settings page makes, lists and revokes them', limit, async () => {
  const lisa = await addPerson(cluster, 'lisa');
  const { room } = await must(node, 'POST /api/rooms', lisa, { name: '<i>Plans', private: true });
  await must(node, 'PUT /api/rooms/lobby/members/lisa', lisa);
  const browser = await new Guest(node).signIn('lisa');
  const { html } = await browser.open('/-/settings');
  const inputs = (page, name) => tags(page, 'input').filter(tag => attribute(tag, 'name') === name);
  const ticked = (page, name) =>
    inputs(page, name).flatMap(tag => (/ checked/.test(tag) ? attribute(tag, 'value') : []));
  assert.deepEqual(ticked(html, 'choice'), ['read']);
  assert.match(html, /<option value="90" selected/);
  const post = (choice, rooms) =>
    postForm(
      `${node.url}/-/settings`,
      [
        ['_csrf_token', attribute(inputs(html, '_csrf_token')[0], 'value')],
        ...Object.entries({ do: 'named-token', name: '<u>Claude', choice, days: 90 }),
        ...rooms.map(key => ['rooms', key]),
      ],
      { cookie: browser.cookie },
    );

  const lobby = attribute(
    inputs(html, 'rooms').find(tag => tag.includes('"@id:')),
    'value',
  );
  const refused = (await post('full', [room, lobby])).text;
  assert.match(refused, /That choice includes all rooms/);
  assert.match((await post('read', [])).text, /Tick at least one room/);
  assert.deepEqual(ticked(refused, 'rooms').sort(), [lobby, room]);
  const made = (await post('write', [room, lobby])).text;
  const configuration = element(made, 'textarea', tag => attribute(tag, 'id') === 'configuration');
  const { url, headers } = JSON.parse(textOf(configuration)).mcpServers.livetea;
  const token = headers.Authorization.slice('Bearer '.length);
  assert.deepEqual([url, await works(token)], [`${node.url}/api/mcp`, true]);
  const list = element(made, 'ul', tag => attribute(tag, 'id') === 'named-tokens');
  assert.match(textOf(list), /<u>Claude reads and posts\s*<i>Plans · #lobby\s*Expires/);
  const [listed] = (await must(node, 'GET /api/me/tokens', lisa)).tokens;
  const days = (Date.parse(listed.expires_at) - Date.parse(listed.created_at)) / 86_400_000;
  assert.equal(Math.round(days), 90);

  await browser.post({ do: 'end-named-token', id: listed.id });
  assert.doesNotMatch(browser.page.html, /Claude/);
  assert.equal(await works(token), false);
  await post('read-all', []);
  const [{ access, rooms }] = (await must(node, 'GET /api/me/tokens', lisa)).tokens;
  assert.deepEqual([access, rooms], ['read', undefined]);
});

test('the sign-in rule suspends them, and a restore ends the limited ones', limit, async t => {
  const team = await startTeam();
  t.after(() => team.down());
  const [one] = team.nodes;
  const tokens = await allKinds(await addPerson(team, 'kari'), one);
  for (const rule of ['second-factor', 'any']) {
    await outputOf(team.cli(['accounts', 'require', rule, '--yes']));
    assert.deepEqual(await working(tokens, one), Array(4).fill(rule === 'any'), rule);
  }
  const backup = path.join(team.dir, 'backup');
  await outputOf(team.cli(['backup', backup]));
  await one.stop();
  fs.rmSync(one.dataDir, { recursive: true });
  await outputOf(run(['restore', backup, '--node-name', one.name, '--data-dir', one.dataDir]));
  await one.start().ready();
  assert.deepEqual(await working(tokens, one), [true, true, false, false]);
  assert.deepEqual(await namesOf(await signIn(one, 'kari'), one), ['Claude']);
});
