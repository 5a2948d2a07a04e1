// Accounts over HTTP, sockets and the command line: who gets in, and who no longer does.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { program, top } from '../../lib/cluster.mjs';
import { assertError, request } from '../../lib/http.mjs';
import { goOn } from '../../lib/members.mjs';
import { Page, View } from '../../lib/phoenix.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { Guest, addPerson, ask, askOnce, assertShutOut, must, operate, password, signIn, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const messages = '/api/rooms/lobby/messages';
const say = (node, token, text) => must(node, `POST ${messages}`, token, { text });
const isRefused = (node, token) => until(`${node.name} refuses the token`, async () => (await askOnce(node, `GET ${messages}`, token)).status === 401);

describe('one node', () => {
  let cluster, node, kari, ola;
  const accounts = (...args) => cluster.cli(['accounts', ...args], { input: `${password}\n` });
  const invite = async body => (await must(node, 'POST /api/invitations', kari, body)).url;
  const attempt = (login, word, options) => askOnce(node, 'POST /api/sessions', null, { login, password: word }, options);

  before(async () => {
    cluster = await startTeam();
    [node] = cluster.nodes;
    kari = await addPerson(cluster, 'kari', { role: 'admin', name: 'Kari Insider' });
    ola = await addPerson(cluster, 'ola');
  }, limit);
  after(() => cluster?.down(), limit);

  // The routes are read from the source, so new ones are covered without a change here.
  test('no route shows or changes the chat without a valid token', limit, async () => {
    const source = file => fs.readFileSync(path.join(top, file), 'utf8').replaceAll('\\\n', '');
    const verbs = { READS: 'GET', WRITES: 'POST', PUTS: 'PUT', PATCHES: 'PATCH', DELETES: 'DELETE', OPTIONS: 'OPTIONS' };
    const routes = [...source('src/api/routes.h').matchAll(/X\(ROUTE_\w+,\s*"([^"]+)",([^,]+),/g)]
      .flatMap(([, pattern, flags]) => [...flags.matchAll(/ROUTE_(\w+)/g)].map(([, name]) => [verbs[name], pattern]));
    const pages = [...source('src/pages/pages.h').match(/#define PAGE_TABLE.*/)[0].matchAll(/X\((\w+),/g)].map(([, name]) => name);
    const forEverybody = /^\/(session|api\/password-resets|api\/uploads\/(slack\/)?:ticket|assets\/:name|favicon\.ico|robots\.txt|live\/websocket|livez|readyz|status|metrics|-\/(sign-in|forgot|oidc|join\/:token|reset\/:token|unsubscribe\/:token))$/;
    assert.ok(routes.length > 60 && pages.includes('cluster'));

    await must(node, 'POST /api/rooms', kari, { name: 'hideaway' });
    const { number } = await must(node, 'POST /api/rooms/hideaway/messages', kari, { text: 'needle classified' });
    const revoked = await addPerson(cluster, 'gone', { role: 'admin' });
    const former = await new Guest(node).signIn('gone'), stranger = new Guest(node);
    await operate(cluster, 'POST /api/accounts/gone/deactivate');
    await stranger.open('/');
    const link = (await invite()).split('/').at(-1);
    const forged = kari.slice(0, -4) + (kari.endsWith('AAAA') ? 'BBBB' : 'AAAA');
    const callers = [{}, { cookie: stranger.cookie }, { cookie: former.cookie },
      ...[revoked, forged, link, 'lvt_x', 'x'].map(token => ({ authorization: `Bearer ${token}` }))];
    const values = { room: ['hideaway'], number: [number], token: [revoked], emoji: ['%F0%9F%91%8D'], page: pages, login: ['ola'],
      method: [...source('src/api/slack/methods.c').matchAll(/\{"(\w+\.\w+)", /g)].map(([, name]) => name) };
    assert.ok(values.method.includes('conversations.history'));
    const last = (await say(node, kari, 'before')).number;
    const wrong = [];
    for (const [method, pattern] of routes) {
      const paths = pattern.split('/').slice(1).reduce((starts, part) => starts.flatMap(start =>
        (part.startsWith(':') ? values[part.slice(1)] ?? ['x'] : [part]).map(value => `${start}/${value}`)), ['']);
      const query = /^\/(api\/search|rooms)$/.test(pattern) && method === 'GET' ? '?q=needle' : '';
      const body = pattern === '/api/sessions' ? { login: 'nobody', password } : { sender: 'cron', text: 'hello' };
      for (const where of paths) {
        for (const headers of pattern === '/api/sessions' && method === 'POST' ? [{}] : callers) {
          const answer = await askOnce(node, `${method} ${where}${query}`, null, method === 'GET' ? undefined : body, { headers });
          const { location = '' } = answer.headers;
          const isShut = answer.status === 401 || /^\{"ok":false,"error":"(not_authed|invalid_auth)"/.test(answer.text) ||
            (answer.status === 303 && location.startsWith('/-/sign-in'));
          const leaks = /classified|insider|hideaway/i.test(answer.text);
          if (leaks || answer.status >= 500 || !(isShut || forEverybody.test(pattern) || where === '/api/api.test'))
            wrong.push(`${method} ${where} ${JSON.stringify(headers)}: ${answer.status} ${answer.text.slice(0, 100)}`);
        }
      }
    }
    assert.deepEqual(wrong, []);
    assert.equal((await say(node, kari, 'after')).number, last + 1);
    await until('a valid token finds it', async () => (await must(node, 'GET /api/search?q=needle', ola)).results[0].login === 'kari');
  });

  test('a member or a bot cannot do what administrators do', limit, async () => {
    const bot = (await must(node, 'POST /api/bots', kari, { name: 'reader', read: true })).token;
    for (const token of [ola, bot]) {
      for (const what of ['GET /api/accounts', 'GET /api/invitations', 'GET /api/bots', 'GET /api/audit', 'POST /api/accounts',
        'POST /api/accounts/enable', 'DELETE /api/accounts/gone', 'POST /api/accounts/ola/role', 'POST /api/accounts/kari/deactivate',
        'POST /api/accounts/gone/activate', 'POST /api/accounts/kari/reset', 'POST /api/invitations', 'DELETE /api/invitations/1',
        'POST /api/bots', 'DELETE /api/bots/reader']) assertError(await ask(node, what, token), 403, 'forbidden');
    }
    for (const what of ['POST /api/me/token', 'GET /api/sessions']) assertError(await ask(node, what, bot), 403, 'forbidden');
    assertError(await ask(node, 'GET /api/cluster/backup', kari), 401);
    assert.equal((await (await new Guest(node).signIn('ola')).open('/-/admin')).status, 403);
    const { number } = await say(node, kari, 'mine');
    assertError(await ask(node, `DELETE ${messages}/${number}`, ola), 403, 'not_yours');
  });

  test('a bot reads only with a read token, and a cookie only reads the API', limit, async () => {
    const { token } = await must(node, 'POST /api/bots', kari, { name: 'writer' });
    await say(node, token, 'from a bot');
    await must(node, `POST /api/hooks/lobby/${token}`, null, { text: 'from a webhook' });
    for (const where of [messages, '/api/events']) assertError(await ask(node, `GET ${where}`, token), 403, 'write_only');
    const headers = { cookie: (await new Guest(node).signIn('ola')).cookie };
    await must(node, `GET ${messages}`, null, undefined, { headers });
    assertError(await ask(node, `POST ${messages}`, null, { text: 'x' }, { headers }), 401);
  });

  test('nobody writes under another name', limit, async () => {
    assertError(await ask(node, 'PATCH /api/me', ola, { name: 'Kari' }), 422, 'name_imitates');
    assertError(await ask(node, 'PATCH /api/me', ola, { name: 'writer' }), 422, 'name_imitates');
    const { number } = await must(node, `POST ${messages}`, ola, { sender: 'Kari Insider', text: 'it is me' });
    const { sender, login } = await must(node, `GET ${messages}/${number}`, ola);
    assert.deepEqual([sender, login], ['ola', 'ola']);
  });

  test('a wrong password and an unknown login get the same answer', limit, async () => {
    const answers = [];
    for (const login of ['ola', 'nobody', 'gone', 'writer', 'not a login', '']) {
      const { status, text, headers } = await attempt(login, 'not the password');
      answers.push({ status, text, headers: Object.keys(headers) });
    }
    assertError(answers[0], 401, 'wrong_password');
    for (const answer of answers) assert.deepEqual(answer, answers[0]);
  });

  test('guessing is slowed, and the owner still gets in', limit, async () => {
    await operate(cluster, 'POST /api/accounts', { login: 'target', password });
    const known = (await attempt('target', password)).headers['set-cookie'][0].split(';')[0];
    const guesser = { localAddress: '127.0.0.2' };
    const refusal = await until('the guesser must wait', async () => {
      const answer = await attempt('target', 'a wrong guess', guesser);
      return answer.status === 429 && answer;
    }, 20_000, 0);
    assert.ok(refusal.headers['retry-after'] >= 1);
    assertError(refusal, 429, 'too_fast');
    assert.equal((await attempt('target', password, { localAddress: '127.0.0.3' })).status, 201);
    assert.equal((await attempt('target', password, { ...guesser, headers: { cookie: known } })).status, 201);
  });

  test('gitea#14702: a flood of sign-ins leaves memory bounded, and messages flow', limit, async () => {
    const peakMiB = () => /VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${node.pid}/status`, 'utf8'))[1] / 1024;
    const before = peakMiB();
    const flood = Array.from({ length: 150 }, (_, i) => attempt(`flood${i}`, password, { localAddress: `127.0.1.${i + 1}`, ms: 60_000 }));
    assertError(await Promise.any(flood.map(async one => ((await one).status === 503 ? one : Promise.reject(new Error('not refused'))))), 503, 'busy');
    await say(node, ola, 'during the flood');
    // Hashing has a low priority, so on a busy machine the end of its queue times out.
    const statuses = (await Promise.all(flood)).map(answer => answer.status).filter(status => status !== 504);
    assert.deepEqual([...new Set(statuses)].sort(), [401, 503]);
    assert.ok(peakMiB() - before < 150, `${peakMiB() - before} MiB more; one hash takes 19`);
  });

  test('CVE-2021-43791: an expired or revoked invitation fails at submission too', limit, async () => {
    const guest = new Guest(node);
    const expired = await invite({ expires_in: 1 }), revoked = await must(node, 'POST /api/invitations', kari);
    const form = await guest.open(revoked.url);
    await must(node, `DELETE /api/invitations/${revoked.id}`, kari);
    await until('the link has expired', async () => (await request(expired)).status === 410);
    for (const link of [expired, revoked.url]) {
      guest.page = Object.assign(form, { path: new URL(link).pathname });
      assert.equal((await guest.post({ do: 'join', login: 'late', new_password: password })).status, 410);
      assert.match(guest.error, /expired or was revoked/);
    }
    assertError(await attempt('late', password), 401);
  });

  test('a reset link signs the owner out, works once, and is shown to them', limit, async () => {
    const token = await addPerson(cluster, 'forgetful');
    const { url } = await must(node, 'POST /api/accounts/forgetful/reset', kari);
    assertError(await ask(node, 'POST /api/sessions', null, { login: 'forgetful', password }), 401);
    assert.equal((await request(`${url}).`)).status, 200);
    await isRefused(node, token);
    const guest = new Guest(node);
    await guest.open(url);
    assert.equal((await guest.post({ do: 'reset', new_password: 'a new password' })).path, '/');
    assert.match((await guest.open('/-/settings')).html, /reset your password was made by kari/);
    assert.equal((await request(url)).status, 410);
    assertError(await attempt('forgetful', password), 401);
    await signIn(node, 'forgetful', 'a new password');
  });

  test('Rocket.Chat#21823: the last administrator cannot be deactivated or made a member', limit, async () => {
    for (const token of [kari, cluster.token()]) {
      assertError(await ask(node, 'POST /api/accounts/kari/deactivate', token), 409, 'last_admin');
      assertError(await ask(node, 'POST /api/accounts/kari/role', token, { role: 'member' }), 409, 'last_admin');
    }
  });

  test('the commands manage people and invitations', limit, async () => {
    const said = (...args) => outputOf(accounts(...args));
    const person = async () => JSON.parse(await said('list')).accounts.find(one => one.login === 'per');
    assert.equal(await said('add', 'per', '--password-stdin', '--admin', '--name', 'Per Ås'), 'per is added.');
    await signIn(node, 'per');
    assert.match(await said('list', '-o', 'table'), /^per +Per Ås +admin +yes +password +20/m);
    await said('role', 'per', 'member');
    await said('deactivate', 'per');
    assert.deepEqual((({ role, active }) => [role, active])(await person()), ['member', false]);
    await said('activate', 'per');
    assert.equal((await request(await said('reset', 'per'))).status, 200);
    await said('deactivate', 'per');
    await said('erase', 'per');
    assert.equal(await person(), undefined);

    const link = await said('invite', '--admin', '--uses', '3', '--expires', '2h');
    const [newest] = JSON.parse(await said('invitations')).invitations;
    assert.deepEqual([newest.role, newest.uses_left, Math.round((Date.parse(newest.expires_at) - Date.parse(newest.created_at)) / 3_600_000)], ['admin', 3, 2]);
    await said('revoke', String(newest.id));
    assert.equal((await request(link)).status, 410);
    const log = JSON.parse(await said('log')).entries.map(entry => entry.text);
    assert.deepEqual(log.slice(0, 3), ['the command line revoked an invitation of the command line',
      'the command line made an invitation for an administrator', 'the command line erased the name of a former member']);
    assert.equal(log.at(-1), 'the command line switched accounts on');
    assert.equal((await request(await said('enable'))).status, 200, 'a team that is locked out gets a new link');
  });

  test('the commands name the cause of bad input', limit, async () => {
    for (const [args, code, cause, input = `${password}\n`] of [
      [['dance'], 2, /unknown action 'dance'/], [['reset'], 2, /needs LOGIN/], [['list', 'x'], 2, /unexpected argument/],
      [['list', '--admin'], 2, /has no --admin/], [['list', '-o', 'xml'], 2, /table or json/], [['add', 'x'], 2, /--password-stdin/],
      [['invite', '--uses', '0'], 2, /1 to 10000/], [['invite', '--expires', '91d'], 2, /up to 90d/],
      [['revoke', 'x'], 2, /must be an ID/], [['reset', '../x'], 2, /must be a login/],
      [['role', 'ola', 'boss'], 2, /admin or member/], [['add', 'x', '--password-stdin'], 2, /one line/, 'one\ntwo\n'],
      [['add', 'x', '--password-stdin'], 1, /8 to 256/, ''], [['add', 'a b', '--password-stdin'], 1, /A login has/],
      [['add', 'OLA', '--password-stdin'], 1, /taken/], [['deactivate', 'nobody'], 1, /Nobody has this login/],
      [['reset', 'a b'], 1, /Nobody has this login/], [['erase', 'ola'], 1, /Deactivate this account first/],
      [['erase', 'enable'], 1, /Nobody has this login/], [['revoke', '99999'], 1, /no such session, token or invitation/]]) {
      const result = await cluster.cli(['accounts', ...args], { input });
      assert.match(result.err, cause, args.join(' '));
      assert.deepEqual([result.code, result.out], [code, ''], args.join(' '));
    }
  });

  test("send, tail and search take a person's token", limit, async () => {
    const env = { LIVETEA_TOKEN: ola };
    await outputOf(cluster.cli(['send', 'lobby', 'by a script'], { env }));
    assert.match(await outputOf(cluster.cli(['tail', 'lobby'], { env })), /ola.*by a script/);
    await until('it is found', async () => /by a script/.test(await outputOf(cluster.cli(['search', 'script'], { env }))));
    for (const args of [['send', '--as', 'Ola', 'lobby', 'x'], ['tail', 'lobby'], ['search', 'script']]) {
      const { code, err } = await cluster.cli(args);
      assert.equal(code, 1, err);
      assert.match(err, /token/);
    }
  });
});

describe('three nodes', () => {
  let cluster, nodes, kari;
  before(async () => {
    cluster = await startTeam({ nodes: 3 });
    ({ nodes } = cluster);
    kari = await addPerson(cluster, 'kari', { role: 'admin' });
  }, limit);
  after(() => cluster?.down(), limit);

  test('once-campfire#146: simultaneous uses of a single-use link create one account', limit, async () => {
    const { url } = await must(nodes[0], 'POST /api/invitations', kari);
    const guests = [...nodes, ...nodes].map(node => new Guest(node));
    await Promise.all(guests.map(guest => guest.open(url)));
    const pages = await Promise.all(guests.map((guest, i) => guest.post({ do: 'join', login: `racer${i}`, new_password: password })));
    assert.deepEqual(pages.map(page => page.status).sort(), [200, 410, 410, 410, 410, 410]);
    const winner = guests[pages.findIndex(page => page.status === 200)].node;
    assert.equal((await must(winner, 'GET /api/accounts', kari)).accounts.filter(one => one.login.startsWith('racer')).length, 1);
  });

  test('Rocket.Chat#40496, once-campfire#232: deactivation ends tokens, sockets, polls and invitations, and old page tokens rejoin nothing', limit, async () => {
    const session = await addPerson(cluster, 'ola', { role: 'admin' });
    const { token } = await must(nodes[0], 'POST /api/me/token', session), { url } = await must(nodes[0], 'POST /api/invitations', session);
    const guest = await new Guest(nodes[0]).signIn('ola'), page = await guest.open('/lobby');
    const { number } = await say(nodes[0], token, 'still here');
    for (const node of nodes) await until('the node has it', async () => (await ask(node, `GET ${messages}/${number}`, token)).status === 200);
    const views = await Promise.all(nodes.map(node => View.join(page, { base: node.url })));
    const polls = nodes.flatMap(node => [messages, '/api/events'].map(where => askOnce(node, `GET ${where}?after=${number}&wait=30s`, token)));
    await must(nodes[1], 'POST /api/accounts/ola/deactivate', kari);
    await say(nodes[2], kari, 'too late');
    for (const answer of await Promise.all(polls)) assertError(answer, 401);
    for (const view of views) await assertShutOut(view);
    assert.doesNotMatch(views.flatMap(view => view.socket.frames.map(frame => frame.text)).join(), /too late/);
    assertError(await ask(nodes[0], 'POST /api/sessions', null, { login: 'ola', password }), 401, 'deactivated');

    await must(nodes[0], 'POST /api/accounts/ola/activate', kari);
    await signIn(nodes[0], 'ola');
    for (const node of nodes) for (const one of [session, token]) await isRefused(node, one);
    await assertShutOut(views[0]);
    assert.equal((await request(url)).status, 410);
    assert.equal((await guest.open('/')).path, '/-/sign-in');
  });

  test('CVE-2022-24751: requests that race a deactivation keep no access', limit, async () => {
    const session = await addPerson(cluster, 'per', { role: 'admin' });
    const { id } = await must(nodes[0], 'GET /api/me', session), made = [];
    const racers = [[nodes[0], 'POST /api/me/token'], [nodes[1], 'POST /api/invitations'], [nodes[2], `POST ${messages}`, { text: 'race' }],
      [nodes[1], 'POST /api/sessions', { login: 'per', password }]].map(async ([node, what, body]) => {
      for (let answer; (answer = await ask(node, what, what.endsWith('sessions') ? null : session, body)).status !== 401;) made.push(answer.value);
    });
    await until('the race is on', () => made.length >= 8);
    await must(nodes[0], 'POST /api/accounts/per/deactivate', kari);
    await Promise.all(racers);
    await must(nodes[0], 'POST /api/accounts/per/activate', kari);
    for (const { token, url } of made) {
      if (token) assertError(await ask(nodes[0], 'GET /api/me', token), 401);
      if (url) assert.equal((await new Guest(nodes[0]).open(url)).status, 410);
    }
    const events = await until('the history has it', async () => {
      const all = (await operate(cluster, 'GET /api/events?kinds=all')).trim().split('\n').map(line => JSON.parse(line));
      return all.at(-1).type === 'account_activated' && all.at(-1).account === id && all;
    });
    assert.equal(events.at(-2).type, 'account_deactivated');
  });

  test('a node that is behind waits for a new session', limit, async () => {
    const leader = await cluster.leader(), [behind] = await cluster.followers();
    behind.pause();
    const token = await signIn(leader, 'kari'), { cookie } = await new Guest(leader).signIn('kari');
    const answers = [askOnce(behind, 'GET /api/me', token), Page.open(behind.url, '/lobby', { cookie })];
    await say(leader, token, 'while one node is paused');
    behind.resume();
    // If its return causes an election, the node cannot tell yet.
    for (const { status } of await Promise.all(answers)) assert.ok(status === 200 || status === 503, String(status));
    assert.equal((await must(behind, 'GET /api/me', token)).login, 'kari');
  });

  test('a node without a majority serves known sessions, after a restart by go-on', limit, async () => {
    await cluster.ready();
    const [node, ...others] = nodes, guest = await new Guest(node).signIn('kari');
    for (const other of others) await other.kill();
    await until('it has no majority', async () => (await node.status()).cluster.health === 'no_majority', 20_000);
    await (await guest.view()).close();
    assert.equal((await askOnce(node, `GET ${messages}`, kari)).status, 200);
    assertError(await askOnce(node, 'POST /api/sessions', null, { login: 'kari', password }), 503, 'no_leader');
    assert.equal(await node.stop(), 0);
    node.start();
    await until('it waits', async () => (await node.status()).node.availability === 'unverified');
    assertError(await askOnce(node, `GET ${messages}`, kari), 503, 'catching_up');
    assert.match(await goOn(node), /has had no leader since its start.*goes on without/s);
    await until('it serves the session', async () => {
      const [known, unknown] = [await askOnce(node, `GET ${messages}`, kari), await askOnce(node, `GET ${messages}`)];
      return known.status === 200 && unknown.status === 401;
    });
    assert.equal((await guest.open('/lobby')).path, '/lobby');
  });
});

const hasNamespaces = spawnSync('unshare', ['-rn', 'ip', 'link', 'set', 'lo', 'up']).status === 0;

test('passwords over plain HTTP from another machine are refused, unless accounts.plain_http allows them',
  { ...limit, skip: !hasNamespaces && 'no network namespaces' }, async t => {
    const cluster = await startTeam(), [node] = cluster.nodes;
    t.after(() => cluster.down());
    await addPerson(cluster, 'kari');
    // In the node's own namespace, a second address of the loopback device plays the other machine.
    node.command = () => ['unshare', '-rn', 'sh', '-c', 'ip link set lo up && ip address add 192.0.2.1 dev lo && exec "$@"', '-', program];
    const attempt = (from, ...headers) => until('the node answers', () => {
      const { stdout } = spawnSync('nsenter', ['-t', node.pid, '-U', '-n', '--preserve-credentials', 'curl', '-s', '--noproxy', '*', '--interface', from,
        ...['content-type: application/json', ...headers].flatMap(line => ['-H', line]), '-d', JSON.stringify({ login: 'kari', password }), `${node.url}/api/sessions`]);
      return /needs_tls|token/.exec(stdout)?.[0];
    }, 20_000, 100);
    const restart = async (...options) => {
      await node.stop();
      node.start(options);
      await until('it is in its namespace', () => fs.readlinkSync(`/proc/${node.pid}/exe`) === fs.realpathSync(program));
    };
    await restart();
    assert.equal(await attempt('192.0.2.1', 'x-forwarded-proto: https'), 'needs_tls');
    assert.match(node.log(), /refused through a proxy.*http\.behind_proxy/);
    assert.equal(await attempt('127.0.0.1'), 'token');
    // A container's host comes from another address, under the name localhost.
    assert.equal(await attempt('192.0.2.1', 'host: localhost:4001'), 'token');
    assert.equal(await attempt('192.0.2.1', 'host: 192.0.2.2:4001'), 'needs_tls');
    await restart('--http-public-url', 'http://tea.example');
    assert.equal(await attempt('192.0.2.1', 'host: localhost:4001'), 'needs_tls');
    await restart('--http-behind-proxy', 'true', '--http-public-url', node.url);
    assert.equal(await attempt('127.0.0.1', 'x-forwarded-for: 192.0.2.1', 'x-forwarded-proto: http'), 'needs_tls');
    assert.equal(await attempt('127.0.0.1', 'x-forwarded-for: 192.0.2.1', 'x-forwarded-proto: https'), 'token');
    await restart('--accounts-plain-http', 'true');
    assert.equal(await attempt('192.0.2.1', 'host: 192.0.2.2:4001'), 'token');
  });
