// People's email addresses, and the links that they get after forgetting their password.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { filesWith, verified } from '../../lib/erasure.mjs';
import { recipient } from '../../lib/mail_replies.mjs';
import {
  addMailPerson,
  assertLinksStayDead,
  awaitNewerStatus,
  confirmAddress,
  share,
  startMailTeam,
} from '../../lib/mail_team.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { outputOf } from '../../lib/requests.mjs';
import {
  Guest,
  addPerson,
  ask,
  askOnce,
  must,
  operate,
  password,
  signIn,
} from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

process.env.LIVETEA_ELECTION_TIMEOUT ??= '4s'; // an election would fail a form

const limit = { timeout: deadline(120_000) };
const newPassword = 'summer by the lake';
let team, cluster, server, node, other;

before(async () => {
  team = await startMailTeam({ nodes: 3, env: { TEA_TEST_WIPE_AFTER_MS: '1000' } });
  ({ cluster, server } = team);
  [node, other] = cluster.nodes;
}, limit);
after(() => tearDown(cluster, server), limit);

const at = name => `${name}@example.test`;
const codeIn = mail => mail.text.match(/^\d{8}$/m)[0];
const resultOf = ({ status, value }) => value.error ?? status;
const put = async (token, body, where = node) =>
  resultOf(await ask(where, 'PUT /api/me/email', token, body));
const forgot = (email, options) => ask(node, 'POST /api/password-resets', null, { email }, options);
const addressOf = async token => (await must(node, 'GET /api/me', token)).email;
const statusOf = async (link, where = node) => (await new Guest(where).open(link)).status;

async function codeFor(token, email) {
  assert.equal(await put(token, { email, password }), 202);
  return codeIn(await server.next(email));
}

async function linkFor(name, options) {
  assert.equal((await forgot(at(name), options)).status, 202);
  return (await server.next(at(name))).links[0];
}

/* Posts the form even if the link's page no longer has it. */
async function reset(link, more) {
  const guest = new Guest(other);
  await guest.open('/-/sign-in');
  guest.page.path = new URL(link).pathname;
  await guest.post({ do: 'reset', new_password: newPassword, ...more });
  return guest;
}

/* A node sends its mails in order, so all earlier ones have arrived after this. */
const flush = name => addMailPerson(team, name);

test('an address needs the password and its own code', limit, async () => {
  const kari = await addPerson(cluster, 'kari'),
    email = at('kari');
  const script = (await must(node, 'POST /api/me/token', kari)).token;
  assert.equal(await put(kari, { email }), 'wrong_password');
  assert.equal(await put(kari, { email, password: 'a guess' }), 'wrong_password');
  assert.equal(
    await put(kari, { email: `${email}\r\nBcc: ${at('x')}`, password }),
    'invalid_email',
  );
  const code = await codeFor(kari, email);
  assert.equal(await addressOf(kari), undefined);
  assert.equal(await put(kari, { email: at('else'), code }), 'wrong_code');
  assert.equal(await put(script, { email, code }), 'wrong_password');
  const spaced = code.replace(/^\d{4}/, '$& ');
  assert.equal(await put(kari, { email: ' Kari@Example.TEST', code: spaced }, other), 200);
  assert.equal(await addressOf(await signIn(node, 'KARI@example.test')), email);
  assert.doesNotMatch(JSON.stringify(await operate(cluster, 'GET /api/accounts')), /@/);

  await must(node, 'DELETE /api/me/email', kari);
  assert.match((await server.next(email)).text, /no longer belongs to the account @kari/);
  assert.equal(await put(kari, { email, code }), 'wrong_code');
  const older = await codeFor(kari, email);
  const { token } = await must(node, 'POST /api/me/password', kari, {
    password,
    new_password: newPassword,
  });
  assert.equal(await put(token, { email, code: older }), 'wrong_code');
  const { entries } = await operate(cluster, 'GET /api/audit?list=sign-ins');
  assert.equal(entries.filter(entry => entry.type === 'email_set').length, 2);
  await until('it is logged', () => /result=wrong_code .* way=mailed_code/.test(node.log()));
});

test('codes and guesses are limited for each account', limit, async () => {
  const token = await addPerson(cluster, 'pest'),
    email = at('victim');
  let code;
  for (let i = 0; i < 3; i++) code = await codeFor(token, email);
  assert.equal(await put(token, { email, password }), 'too_fast');
  for (let i = 0; i < 6; i++) await codeFor(token, at(`victim${i}`));
  assert.equal(await put(token, { email: at('one-more'), password }), 'too_fast');
  for (let i = 0; i < 10; i++)
    assert.equal(await put(token, { email, code: `${i}` }), 'wrong_code');
  assert.equal(await put(token, { email, code }), 'too_fast');
  await addMailPerson(team, 'victim');
});

test('two nodes give an address to only one account', limit, async () => {
  const email = at('twins');
  const tokens = [await addPerson(cluster, 'twin1'), await addPerson(cluster, 'twin2')];
  const codes = [await codeFor(tokens[0], email), await codeFor(tokens[1], email)];
  const results = await Promise.all(
    tokens.map((token, i) => put(token, { email, code: codes[i] }, cluster.nodes[i])),
  );
  assert.deepEqual([...results].sort(), [200, 'email_taken']);
  await codeFor(tokens[results.indexOf('email_taken')], email); // asking reveals nothing
});

test('the home page asks once, and the settings take the address', limit, async () => {
  await addPerson(cluster, 'boss', { role: 'admin' });
  const guest = await new Guest(node).signIn('boss'),
    email = at('boss');
  assert.match(guest.page.html, /id="ask-email"/);
  const view = await guest.view('/');
  await view.push('decline_email', {}, 'click');
  assert.doesNotMatch((await guest.open('/')).html, /id="ask-email"/);
  assert.match((await guest.open('/-/settings')).html, /administrator without an address/);
  await guest.post({ do: 'email', email, password });
  assert.match((await guest.post({ do: 'email-code', email, code: '1' })).html, /email-code-form/);
  assert.match(guest.error, /code is wrong/);
  const [, way] = /href="([^"#]+)#email">I have a code/.exec(
    (await guest.open('/-/settings')).html,
  );
  assert.match((await guest.open(way)).html, /email-code-form/);
  await guest.post({ do: 'email-code', email, code: codeIn(await server.next(email)) });
  assert.match(guest.page.html, /Your address is saved/);
  await view.push('decline_email', {}, 'click'); // on a page that was left open
  await view.close();
  await new Guest(other).signIn(email);
});

test('a link works once, ends sessions and tokens, and needs the factor', limit, async () => {
  const first = await addMailPerson(team, 'ola');
  const { token } = await must(node, 'POST /api/me/token', first);
  const named = await must(node, 'POST /api/me/tokens', first, { name: 'x', access: 'read' });
  const guest = await new Guest(node).signIn('ola');
  const [, seed] = /name="seed" value="(\w+)"/.exec((await guest.open('/-/security')).html);
  const code = ahead =>
    execFileSync('oathtool', ['--totp', '--now', `@${Math.floor(Date.now() / 1000) + ahead}`, seed])
      .toString()
      .trim();
  await guest.post({ do: 'factor', password, seed, code: code(0) });
  const link = await linkFor('ola', { headers: { host: 'elsewhere.example' } });
  assert.ok(link.startsWith(`${node.url}/-/reset/lvt_`), link); // Caddy logs nothing after that
  assert.equal(await statusOf(`${link}.`, other), 200);
  assert.equal(await statusOf(link.slice(0, -1) + (link.endsWith('A') ? 'B' : 'A')), 410);
  assert.match((await reset(link)).error, /authenticator app/);
  assert.equal(await addressOf(token), at('ola'));
  assert.equal((await reset(link, { code: code(30) })).page.path, '/');
  await cluster.level();
  assert.equal((await reset(link)).page.status, 410);
  const again = await ask(node, 'POST /api/sessions', null, {
    login: 'ola',
    password: newPassword,
  });
  assert.equal(resultOf(again), 'needs_code');
  for (const ended of [token, named.token])
    assert.equal((await ask(node, 'GET /api/me', ended)).status, 401);
  assert.equal((await guest.open('/')).path, '/-/sign-in');
  await until('it is logged', () => /result=ok .* way=mailed_link\+code/.test(other.log()));
  for (const one of cluster.nodes) assert.ok(!one.log().includes(link.slice(-40)));
});

test('a link pauses the scheduled messages, even without a token', limit, async () => {
  const due = new Date(Date.now() + 3_600_000).toISOString();
  const thief = await addMailPerson(team, 'planner');
  await must(node, 'POST /api/me/scheduled', thief, { room: 'lobby', text: 'pay me', due });
  await reset(await linkFor('planner'));
  const session = { login: 'planner', password: newPassword };
  const { token } = await must(other, 'POST /api/sessions', null, session);
  assert.equal((await must(other, 'GET /api/me/scheduled', token)).items[0].failed, 'restored');
});

test('a stranger learns nothing, and locks nobody out', limit, async t => {
  const token = await addMailPerson(team, 'mei');
  let release;
  const held = new Promise(resolve => {
    release = resolve;
  });
  t.after(() => release());
  server.onRecipient = () => held; // no response may wait for the server
  const guest = new Guest(node);
  const seen = async email => {
    const { status, text, headers } = await forgot(email);
    await guest.open('/-/forgot');
    const page = await guest.post({ do: 'forgot', email });
    assert.deepEqual([status, page.status], [202, 202]);
    return [text, { ...headers, date: '' }, /<main.*<\/main>/s.exec(page.html)[0]];
  };
  for (let i = 0; i < 3; i++) assert.deepEqual(await seen(at('mei')), await seen(at('nobody')));
  assert.match(guest.page.html, /only about three in an hour.*also after you ask again/);
  release();
  await flush('after-mei');
  assert.equal(server.to(at('mei')).length, 1 + 3);
  assert.deepEqual(server.to(at('nobody')), []);
  const links = [];
  for (let i = 0; i < 3; i++) links.push((await server.next(at('mei'))).links[0]);
  await codeFor(token, at('mei'));
  await signIn(node, at('mei'));
  assert.equal((await reset(links[0])).page.path, '/');
  assert.equal(await statusOf(await linkFor('mei')), 200);
});

test('links that the server did not take leave the limit alone', limit, async () => {
  await addMailPerson(team, 'late');
  server.onRecipient = to => (to === at('late') ? recipient.postfixNoRelay(to) : undefined);
  for (let i = 0; i < 3; i++) await forgot(at('late'));
  await flush('after-late');
  server.onRecipient = () => {};
  assert.equal(await statusOf(await linkFor('late')), 200);
});

test('a greylisted link is sent again, but only while it is valid', limit, async () => {
  await addMailPerson(team, 'grey');
  await addMailPerson(team, 'fired');
  const tries = [];
  const triesOf = name => tries.filter(to => to === at(name)).length;
  server.onRecipient = to => {
    tries.push(to);
    return to === at('fired') || (to === at('grey') && triesOf('grey') <= 2)
      ? recipient.microsoftGreylisted
      : undefined;
  };
  await forgot(at('fired'));
  await operate(cluster, 'POST /api/accounts/fired/deactivate');
  await cluster.level();
  await flush('after-fired');
  const earlier = triesOf('fired');
  assert.equal(await statusOf(await linkFor('grey')), 200);
  assert.deepEqual([triesOf('grey'), triesOf('fired')], [3, earlier]);
  server.onRecipient = () => {};
});

test('an address gives no more guesses, and no wait shows whose it is', limit, async () => {
  await addMailPerson(team, 'per');
  const attempt = async (login, word) =>
    resultOf(
      await ask(
        node,
        'POST /api/sessions',
        null,
        { login, password: word },
        { localAddress: '127.0.0.9' },
      ),
    );
  // Both counts gain a try every 30 s, so an attempt proves something only between two refusals.
  const answer = await until(
    'the login stays over its limit',
    async () => {
      if ((await attempt('per', 'a guess')) !== 'too_fast') return false;
      const byAddress = await attempt(at('per'), password);
      return (await attempt('per', 'a guess')) === 'too_fast' && byAddress;
    },
    60_000,
  );
  assert.equal(answer, 'wrong_password');
  await signIn(node, at('per'));
});

test(
  'a link ends with its address or account, and the address leaves all disks',
  limit,
  async () => {
    const changes = {
      moved: token => confirmAddress(team, token, at('moved-on')),
      left: () => operate(cluster, 'POST /api/accounts/left/deactivate'),
      robbed: async () => {
        const { url } = await operate(cluster, 'POST /api/accounts/robbed/reset');
        assert.match((await reset(url)).page.html, /id="ask-email"/);
      },
    };
    for (const [name, change] of Object.entries(changes)) {
      const token = await addMailPerson(team, name),
        link = await linkFor(name);
      await until('it is on disk', () => filesWith(node, at(name)).length > 0);
      await change(token);
      assert.equal((await reset(link)).page.status, 410, name);
      await forgot(at(name));
    }
    await flush('after-changes');
    const addresses = Object.keys(changes).map(at);
    assert.deepEqual(
      addresses.map(one => server.to(one).length),
      [3, 2, 3],
    );
    assert.match((await server.next(at('moved'))).subject, /has changed/);
    await operate(cluster, 'DELETE /api/accounts/left');
    const isClean = one => filesWith(one, ...addresses).length === 0;
    await until('no disk has them', () => cluster.nodes.every(isClean), 60_000, 500);
    await verified(cluster.nodes[2]);
    await cluster.ready();
  },
);

test('a link stays dead after a deactivation', limit, () => assertLinksStayDead(team));

test("an administrator's link can keep the address, and the person is told", limit, async () => {
  await addPerson(cluster, 'chief', { role: 'admin' });
  await addMailPerson(team, 'kept');
  await cluster.level();
  const admin = await new Guest(node).signIn('chief');
  const linkWith = async fields => {
    const { html } = await admin.open('/-/admin');
    assert.match(html, /id="reset-of-kept".*Keep their email address/s);
    await admin.post({ do: 'reset', login: 'kept', ...fields });
    await cluster.level();
    return /id="secret"[^>]* value="([^"]+)"/.exec(admin.page.html)[1];
  };
  const addressAfter = async link => {
    assert.equal((await reset(link)).page.path, '/');
    await cluster.level();
    return addressOf(await signIn(node, 'kept', newPassword));
  };
  await linkWith({ keep_email: 'true' });
  assert.match((await server.next(at('kept'))).text, /@kept.*emails you again/s);
  assert.equal(await addressAfter(await linkWith({ keep_email: 'true' })), at('kept'));
  await server.next(at('kept'));
  assert.equal(await addressAfter(await linkWith({})), undefined);
  assert.match((await server.next(at('kept'))).text, /address was removed/);
});

test('apps, a Slack export and a restore have the address, but links end', limit, async t => {
  await addMailPerson(team, 'eva');
  const bot = await operate(cluster, 'POST /api/bots', { name: 'finder', read: true });
  const found = await must(node, 'GET /api/users.lookupByEmail?email=Eva@example.test', bot.token);
  assert.equal(found.user.name, 'eva');
  const link = await linkFor('eva');
  const [backup, folder] = ['backup', 'slack'].map(name => path.join(cluster.dir, name));
  await outputOf(cluster.cli(['backup', backup]));
  await outputOf(run(['export', 'slack', backup, folder]));
  assert.ok(fs.readFileSync(path.join(folder, 'users.json')).includes(at('eva')));

  const copy = await Cluster.prepare({ nodes: 1 });
  t.after(() => copy.down());
  const [restored] = copy.nodes;
  fs.copyFileSync(cluster.secretFile, copy.secretFile);
  fs.mkdirSync(restored.dir);
  await outputOf(
    run(['restore', backup, '--node-name', restored.name, '--data-dir', restored.dataDir]),
  );
  await restored.start().ready();
  await signIn(restored, at('eva'));
  assert.equal(await statusOf(link, restored), 410);
});

test('without mail, pages only offer to remove an address', limit, async () => {
  await addMailPerson(team, 'last');
  await share(cluster, Object.fromEntries(Object.keys(server.settings).map(name => [name, null])));
  assert.equal(resultOf(await forgot(at('last'))), 'no_mail');
  const guest = new Guest(node);
  assert.doesNotMatch((await guest.open('/-/forgot')).html, /\bemail\b/i);
  await guest.signIn('last');
  assert.match((await guest.open('/-/settings')).html, /drop-email-form/);
  await guest.post({ do: 'drop-email' });
  assert.doesNotMatch((await guest.open('/-/settings')).html, /\bemail\b/i);
});

test('codes and links expire', { ...limit, skip: NodeClock.skip }, async t => {
  const clock = new NodeClock();
  const own = await startMailTeam({ env: clock.env });
  t.after(() => tearDown(own.cluster, own.server));
  const [one] = own.cluster.nodes,
    email = at('next');
  const token = await addMailPerson(own, 'kari');
  await put(token, { email, password }, one);
  const code = codeIn(await own.server.next(email));
  await ask(one, 'POST /api/password-resets', null, { email: at('kari') });
  const [link] = (await own.server.next(at('kari'))).links;
  clock.pass(55);
  assert.equal(await statusOf(link, one), 200);
  clock.pass(6);
  assert.equal(await statusOf(link, one), 410);
  assert.equal(await put(token, { email, code }, one), 'wrong_code');
});

test('the public check of mail does not show whether an address has an account', limit, async t => {
  const alone = await startMailTeam();
  t.after(() => tearDown(alone.cluster, alone.server));
  const [one] = alone.cluster.nodes;
  const request = name => ask(one, 'POST /api/password-resets', null, { email: at(name) });
  const isFailing = async () => (await askOnce(one, 'GET /readyz?cluster')).status === 503;
  await addMailPerson(alone, 'kari');
  alone.server.onRecipient = () => '530 5.7.0 Authentication required';
  await request('nobody');
  await until('the check fails', isFailing);

  alone.server.onRecipient = to =>
    to === at('kari') ? undefined : '530 5.7.0 Authentication required';
  await request('kari');
  await alone.server.next(at('kari'));
  await awaitNewerStatus(one);
  assert.ok(await isFailing());
});

test('a stranger raises no alarm if the server takes no mail for the sender', limit, async t => {
  const alone = await startMailTeam();
  t.after(() => tearDown(alone.cluster, alone.server));
  const [one] = alone.cluster.nodes;
  await addMailPerson(alone, 'kari');
  alone.server.onRecipient = to =>
    to === at('kari') ? undefined : '554 5.7.1 Recipient address rejected: Access denied';
  await ask(one, 'POST /api/password-resets', null, { email: at('kari') });
  await alone.server.next(at('kari')); // the check came first
  await awaitNewerStatus(one);
  assert.equal((await askOnce(one, 'GET /readyz?cluster')).status, 200);
});
