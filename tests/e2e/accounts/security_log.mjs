// The node's log says who signed in from where, who was refused, and who copied the chat. The node
// trusts a proxy, and each client has an address of its own. second_factor.mjs covers codes.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { goOffline } from '../../lib/offline.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { addPerson, ask, Guest, must, operate, password } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const { StandIn } = await import('../../lib/providers.mjs');
const { Team, Visitor } = await import('../../lib/provider_team.mjs');

const limit = { skip, timeout: deadline(120_000) };
const team = new Team();
let cluster, node, boss, ola;

before(async () => {
  if (skip) return;
  await team.start(StandIn, 1, ['--chat-rate', '0', '--http-threads', '2']);
  await team.configure({
    allow: 'group:chat',
    env: {
      LIVETEA_HTTP_BEHIND_PROXY: 'true',
      LIVETEA_HTTP_PUBLIC_URL: team.url,
      LIVETEA_HTTP_USER_HEADER: 'X-User',
      LIVETEA_ACCOUNTS_PLAIN_HTTP: 'true',
    },
  });
  ({ cluster, node } = team);
  boss = await addPerson(cluster, 'boss', { role: 'admin' });
  ola = await addPerson(cluster, 'ola');
});
after(() => cluster && team.stop());

// The first address is the client's own claim.
const from = (host, more) => ({
  headers: { 'x-forwarded-for': `203.0.113.1, 192.0.2.${host}`, ...more },
});
const attempt = (host, login, word) =>
  ask(node, 'POST /api/sessions', null, { login, password: word }, from(host));
const texts = async () => (await operate(cluster, 'GET /api/audit')).entries.map(one => one.text);

/* Resolves to the lines that `act` causes, without keys, and with @login in place of each id. */
async function linesOf(act) {
  const start = node.log().length;
  await act();
  await ask(node, 'GET /api/invitations', ola);
  const log = await until('the log has the closing line', () =>
    /^([^]*)\n.*route=\/api\/invitations/.exec(`\n${node.log().slice(start)}`),
  );
  const { accounts } = await operate(cluster, 'GET /api/accounts');
  return [...log[1].matchAll(/ security (event=.*)/g)].map(([, line]) =>
    line
      .replace(/\w+=/g, '')
      .replace(/[0-9a-f]{32}/, id => `@${accounts.find(one => one.id === id)?.login}`),
  );
}

test('each attempt at a password is a line, without anything that was typed', limit, async () => {
  const lines = await linesOf(async () => {
    const browser = await new Guest(node, from(1)).signIn('boss');
    for (let i = 0; i < 8; i++) await attempt(2, 'my-own-password', 'a typed guess');
    await attempt(3, 'boss', 'a typed guess');
    await attempt(4, 'x\n security event=forged', password);
    await browser.open('/-/sign-in?password');
    await browser.post({ do: 'sign-in', login: 'nobody', password });
    await ask(
      node,
      'POST /api/me/password',
      ola,
      { password: 'a typed guess', new_password: password },
      from(5),
    );
  });
  assert.deepEqual(
    lines.filter(line => !line.startsWith('refused')),
    [
      'sign_in ok @boss 192.0.2.1 password',
      ...Array(8).fill('sign_in wrong_password - 192.0.2.2 password'),
      'sign_in wrong_password @boss 192.0.2.3 password boss',
      'sign_in wrong_password - 192.0.2.4 password',
      'sign_in wrong_password - 192.0.2.1 password',
      'check wrong_password @ola 192.0.2.5 password ola',
    ],
  );
  assert.doesNotMatch(node.log(), /my-own-password|typed guess|forged|correct horse/);
});

test(
  'links are logged without their tokens, and the inviter is named until erased',
  limit,
  async () => {
    const inviter = await addPerson(cluster, 'ingeborg', { role: 'admin' });
    const { url } = await must(node, 'POST /api/invitations', inviter, { uses: 1 });
    const lines = await linesOf(async () => {
      await new Guest(node, from(6)).join(url, 'newb');
      await new Guest(node, from(7)).open(url);
      const browser = new Guest(node, from(8));
      await browser.open((await must(node, 'POST /api/accounts/newb/reset', boss)).url);
      await browser.post({ do: 'reset', new_password: password });
    });
    assert.deepEqual(lines, [
      'sign_in ok @newb 192.0.2.6 invitation',
      'refused dead_link - 192.0.2.7 GET /-/join/:token',
      'sign_in ok @newb 192.0.2.8 reset_link',
    ]);
    assert.equal((await texts())[1], 'newb joined, invited by ingeborg');
    await team.accounts('deactivate', 'ingeborg');
    await operate(cluster, 'DELETE /api/accounts/ingeborg');
    await attempt(9, 'ingeborg', password);
    assert.ok((await texts()).includes('newb joined, invited by a former member'));
    assert.doesNotMatch(node.log(), /ingeborg|lvt_/);
  },
);

test('the provider and the proxy let in and refuse', limit, async () => {
  const claims = more => {
    team.provider.faults = { claims: given => ({ ...given, ...more }) };
  };
  const visitor = () => Object.assign(new Visitor(team), { localAddress: '127.0.0.9' });
  const byProxy = () => new Guest(node, from(10, { 'x-user': 'pia' })).open('/lobby');
  const lines = await linesOf(async () => {
    await visitor().comeBack('vera');
    claims({ groups: ['chat'] });
    await visitor().enters('siri');
    claims({ groups: [] });
    for (let i = 0; i < 2; i++) await visitor().comeBack('siri');
    const invited = visitor();
    await invited.enters('vera', invited.begin(await team.invite()));
    claims({ aud: 'another' });
    await visitor().comeBack('siri');
    await byProxy();
    await team.accounts('deactivate', 'pia');
    await byProxy();
  });
  assert.deepEqual(lines, [
    'sign_in forbidden - 127.0.0.9 provider',
    'sign_in ok @siri 127.0.0.9 provider',
    ...Array(2).fill('sign_in forbidden @siri 127.0.0.9 provider'),
    'sign_in ok @vera 127.0.0.9 provider+link',
    'sign_in failed - 127.0.0.9 provider',
    'sign_in ok @pia 192.0.2.10 proxy',
    'sign_in deactivated @pia 192.0.2.10 proxy',
  ]);
});

test('refusals of the API, of pages and of sockets are logged', limit, async () => {
  const browser = await new Guest(node, from(12)).signIn('ola');
  const view = await browser.view();
  const lines = await linesOf(async () => {
    await ask(node, 'POST /api/accounts/boss/deactivate', ola, undefined, from(11));
    await ask(node, 'GET /api/cluster/backup', boss, undefined, from(11));
    await browser.open('/-/admin');
    await must(node, 'PATCH /api/rooms/lobby', boss, { announcement: true });
    await view.send('hello');
  });
  await view.close();
  assert.deepEqual(lines, [
    'refused forbidden @ola 192.0.2.11 POST /api/accounts/:login/deactivate',
    'refused unauthorized @boss 192.0.2.11 GET /api/cluster/backup',
    'refused forbidden @ola 192.0.2.12 GET /-/admin',
    'refused forbidden @ola - /live/websocket',
  ]);
});

test('each export and backup is one line, and so is a follower of the feed', limit, async () => {
  const lines = await linesOf(async () => {
    for (const command of ['export', 'export', 'backup', 'backup'])
      await outputOf(cluster.cli([command, path.join(cluster.dir, randomUUID())]));
    for (const [host, first] of [
      [13, 0],
      [13, 0],
      [14, 1],
    ])
      for (let seen = first; seen < 5; seen++)
        await must(
          node,
          `GET /api/events?kinds=all&limit=1&wait=0s&after=${seen}`,
          cluster.token(),
          undefined,
          from(host),
        );
    await operate(cluster, 'POST /api/cluster/join-tokens');
  });
  assert.deepEqual(lines, [
    ...Array(4).fill('copy ok operator 127.0.0.1 GET /api/cluster/backup'),
    ...Array(2).fill('copy ok operator 192.0.2.13 GET /api/events'),
    'copy ok operator 192.0.2.14 GET /api/events',
    'copy ok operator 127.0.0.1 POST /api/cluster/join-tokens',
  ]);
});

test('a flood from many addresses is cut short, and hides nobody else', limit, async () => {
  const lines = await linesOf(async () => {
    for (let i = 0; i < 600; i++)
      await ask(node, 'GET /api/me', 'a-guess', undefined, from(i % 250));
    await ask(node, 'GET /api/cluster/backup', ola, undefined, from(15));
  });
  assert.ok(lines.length > 300 && lines.length < 450, `${lines.length} lines`);
  assert.equal(lines.at(-1), 'refused unauthorized @ola 192.0.2.15 GET /api/cluster/backup');
});

test('the audit log names changed settings, also replaced ones, but no value', limit, async () => {
  for (const changes of [
    { 'accounts.oidc_secret': 'hush-hush', 'files.max_size': '2MiB' },
    { 'files.max_size': null },
  ])
    await operate(cluster, 'PATCH /api/cluster/settings', changes);
  const { entries } = await operate(cluster, 'GET /api/audit');
  assert.deepEqual(
    entries
      .slice(0, 2)
      .map(({ type, text }) => [
        type,
        text.split('the command line changed the shared settings: ')[1],
      ]),
    [
      ['settings_shared', 'files.max_size'],
      ['settings_shared', 'accounts.oidc_secret, files.max_size'],
    ],
  );
  assert.doesNotMatch(node.log() + (await outputOf(cluster.cli(['export', '-']))), /hush-hush/);
});
