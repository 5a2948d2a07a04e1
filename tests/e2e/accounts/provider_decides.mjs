// The provider decides who is in: rules that fail, sessions that lapse and renew, and one account
// for each person. Days pass when the nodes start again with a shifted clock.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setHidden } from '../../lib/background.mjs';
import { json, request } from '../../lib/http.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { ORIGIN } from '../../lib/subscribers.mjs';
import { Guest, must } from '../../lib/team.mjs';
import { pause, until } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const { Glewlwyd, OidcProvider, StandIn, people } = await import('../../lib/providers.mjs');
const { Team, Visitor, errorOf, password } = await import('../../lib/provider_team.mjs');

const fakeTime = fs.readdirSync('/usr/lib').map(dir => `/usr/lib/${dir}/faketime/libfaketime.so.1`).find(file => fs.existsSync(file));
const needsClock = skip || (!fakeTime && 'libfaketime is not installed');
const shifted = by => ({ LD_PRELOAD: fakeTime, FAKETIME: by, DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1', FAKETIME_DISABLE_SHM: '1',
  ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` });

const allow = 'group:chat', noAccess = /no longer gives access/;
const linkIn = text => /\/-\/reset\/\S+/.exec(text)[0];
const hasForm = answer => answer.status === 200 && answer.text.includes('id="sign-in-form"') && !answer.text.includes('role="alert"');
const logged = (team, pattern) => until(`the log has ${pattern}`, () => pattern.test(team.node.log()));

class Person extends Visitor {
  /* Reads or writes as the page's script does. */
  async script(method, where, body) {
    const answer = await this.send(`${this.url}/api/${where}`,
      { method, body: body && JSON.stringify(body), headers: { origin: this.url, 'content-type': 'application/json' } });
    assert.ok(answer.status < 300, answer.text);
    return JSON.parse(answer.text);
  }

  async token() { return /id="secret"[^>]* value="([^"]+)"/.exec((await this.submit('/-/settings', { do: 'token' })).text)[1]; }

  /* Sets up a second factor. Resolves to a function that gives its code some seconds from now. */
  async enrol() {
    const seed = /name="seed" value="(\w+)"/.exec((await this.send(`${this.url}/-/security`)).text)[1];
    const code = ahead => execFileSync('oathtool', ['--totp', '--now', `@${Math.floor(Date.now() / 1000) + ahead}`, seed], { encoding: 'utf8' }).trim();
    assert.equal((await this.submit('/-/security', { do: 'factor', seed, password, code: code(0) })).status, 303);
    return code;
  }

  async subscribe(service) {
    this.device = service.subscribe((await this.script('POST', 'me/push')).key);
    await this.script('PUT', 'me/push', { ...this.device.subscription, origin: ORIGIN });
  }

  /* Opens a page and follows its redirects, also through the provider. Fills in no form. */
  async opens(where) {
    let url = this.url + where;
    for (let step = 0; step < 8; step++) {
      const answer = await (url.startsWith(`${this.url}/`) ? this : this.there).send(url);
      if (!answer.headers.location) return Object.assign(answer, { url });
      url = new URL(answer.headers.location, url).href;
    }
    return assert.fail(`a loop: ${url}`);
  }
}

describe('a rule that has covered somebody', { skip }, () => {
  const team = new Team(), person = () => new Person(team);
  const claims = more => { team.provider.faults = { claims: given => ({ ...given, ...more }) }; };
  const statusWith = async token => (await request(`${team.url}/api/me`, { headers: { authorization: `Bearer ${token}` } })).status;
  const withPassword = async (one, login) => one.submit('/-/sign-in?password', { do: 'sign-in', login, password });
  before(async () => {
    await team.start(StandIn);
    await team.configure({ allow });
    await team.accounts('add', 'admin', '--password-stdin', '--admin');
  });
  after(() => team.stop());

  for (const [how, begin] of Object.entries({
    admitted: one => one.begin(),
    invited: async one => one.begin(await team.invite()),
    async linked(one) {
      await team.accounts('add', 'linked', '--password-stdin');
      await withPassword(one, 'linked');
      return one.submit('/-/settings', { do: 'link', password });
    },
  })) {
    test(`ends the sessions and the token of a person who was ${how}, once it fails`, async () => {
      const laptop = person();
      claims({ groups: ['chat'] });
      await laptop.enters(how, begin(laptop));
      const token = await laptop.token();
      claims({ groups: ['staff'] });
      assert.equal(await statusWith(token), 200);
      await person().isRefused(how, noAccess);
      await laptop.isOutside();
      assert.equal(await statusWith(token), 401);
      await logged(team, new RegExp(`sign-in refused.*${how}.*group:chat: groups lacks it`));
      claims({ groups: ['chat'] });
      assert.equal((await person().enters(how)).login, how);
    });
  }

  test('ends nothing if the provider is down, or withholds the groups', async () => {
    const laptop = person();
    claims({ groups: ['chat'] });
    await laptop.enters('busy');
    for (const [faults, error] of [
      [{ userinfo: (_, response) => { response.writeHead(503).end(); } }, /status 503/],
      [{ userinfo: (_, response) => { response.writeHead(401).end(); } }, noAccess],
      [{ claims: given => ({ ...given, _claim_names: { groups: 'src1' } }) }, noAccess],
    ]) {
      team.provider.faults = faults;
      await person().isRefused('busy', error);
      assert.equal((await laptop.send(`${team.url}/api/rooms`)).status, 200);
    }
  });

  test('is not evaded by a reset link', async () => {
    const one = person(), link = linkIn(await team.accounts('reset', 'busy'));
    claims({ groups: [] });
    await one.isRefused('busy', noAccess, one.begin(link));
    await one.isRefused('private', noAccess, one.begin(link));
  });

  test('an invited outsider stays, also after a time in which everybody was allowed', async () => {
    const one = person();
    claims({ groups: [] });
    await one.enters('outsider', one.begin(await team.invite()));
    await team.configure({ allow: 'everybody' });
    await person().enters('outsider');
    await team.configure({ allow: 'invited' });
    await person().enters('invited');
    await team.configure({ allow });
    await person().enters('outsider');
  });

  test('changing it to "invited" keeps the members in and the refused out, and lists show who is refused', async t => {
    t.after(() => team.configure({ allow }));
    const one = person(), leavers = ['left', 'gone'];
    claims({ groups: ['chat'] });
    for (const login of ['stays', 'left']) await person().enters(login);
    await one.enters('gone', one.begin(await team.invite()));
    claims({ groups: [] });
    for (const login of leavers) await person().isRefused(login, noAccess);
    await team.configure({ allow: 'invited' });
    await person().enters('stays');
    for (const login of leavers) await person().isRefused(login, noAccess);
    await one.isRefused('gone', noAccess, one.begin(await team.invite()));
    assert.match(await team.accounts('list', '-o', 'table'), /^gone .* refused [^]*^stays .* yes /m);
    const admin = person();
    await withPassword(admin, 'admin');
    assert.match((await admin.send(`${team.url}/-/admin?q=gone`)).text, />refused</);

    const link = linkIn(await team.accounts('reset', 'gone'));
    await one.enters('gone', one.begin(link));
    assert.equal((await person().send(team.url + link)).status, 410);
    await one.submit('/-/settings', { do: 'end-session', id: 'current' });
    await one.isOutside();
    await until('the refusal is over', async () => /^gone .* yes /m.test(await team.accounts('list', '-o', 'table')));
  });

  test('"Sign in again" needs a recent sign-in at the provider', async () => {
    const one = person();
    claims({ groups: ['chat'] });
    assert.doesNotMatch((await one.begin()).headers.location, /max_age/);
    await one.enters('recent');
    assert.match((await one.begin()).headers.location, /&max_age=300&/);
    await one.enters('recent');
    claims({ groups: ['chat'], auth_time: Date.now() / 1000 - 20 * 86_400 });
    assert.match(errorOf(await one.comeBack('recent')), /no recent sign-in.* Sign out at the provider, and try again\.$/);
    claims({ groups: ['chat'], auth_time: undefined }); // as from Google and Dex
    await one.enters('recent');
  });

  test('a deactivated person with a password gets no second account, and an erased one may join again', async () => {
    claims({ groups: ['chat'] });
    await team.accounts('add', 'kari', '--password-stdin');
    await team.accounts('deactivate', 'kari');
    const one = person();
    await one.isRefused('kari', /deactivated/, one.begin(undefined, { new: 'on' }));
    const ids = new Set();
    for (let round = 0; round < 3; round++) {
      const me = await person().enters('per');
      assert.equal(me.login, 'per');
      ids.add(me.id);
      await team.accounts('deactivate', 'per');
      await person().isRefused('per', /deactivated/);
      await team.accounts('erase', 'per');
    }
    assert.equal(ids.size, 3);
  });

  test('a person who tries again has lost access only once', async () => {
    claims({ groups: ['chat'] });
    await person().enters('again');
    claims({ groups: [] });
    for (let i = 0; i < 3; i++) await person().isRefused('again', noAccess);
    assert.equal((await team.accounts('log')).match(/again lost access/g).length, 1);
  });

  test('the offer to link outlasts a wrong password, with its invitation', async t => {
    t.after(() => claims({ groups: ['chat'] }));
    claims({ groups: [] });
    await team.accounts('add', 'same', '--password-stdin');
    const one = person(), invitation = await team.invite();
    const post = (page, id, more) => {
      const [form, action] = new RegExp(`<form id="${id}"[^>]* action="([^"]*)".*?</form>`, 's').exec(page.text);
      const hidden = [...form.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)].map(field => field.slice(1));
      return one.form(team.url + action, { ...Object.fromEntries(hidden), ...more });
    };
    const page = await post(await one.comeBack('same', one.begin(invitation)), 'sign-in-form', { login: 'same', password: 'wrong' });
    assert.match(errorOf(page), /password is wrong/);
    assert.match(page.text, /Is this your account/);
    assert.doesNotMatch(page.text, /outside-form/);
    assert.equal((await one.enters('same', post(page, 'another-form'))).login, 'same-2');
  });

  test('two tabs can sign in at once', async () => {
    const one = person(), ways = [await one.atProvider('tabs'), await one.atProvider('tabs')];
    for (const back of ways) assert.equal((await one.send(back)).status, 303);
  });

  test('a user name in Cyrillic takes its login from the address', async () => {
    claims({ groups: ['chat'], preferred_username: 'иван', email: 'ivan@example.com' });
    assert.equal((await person().enters('7')).login, 'ivan');
  });

  test('a reset link moves an account to another identity, with its code if it has a second factor', async () => {
    const one = person(), other = person();
    claims({ groups: ['chat'] });
    assert.equal((await one.enters('new-subject', one.begin(linkIn(await team.accounts('reset', 'tabs'))))).login, 'tabs');
    await person().isRefused('tabs', /linked to another one/);

    await team.accounts('add', 'careful', '--password-stdin');
    await withPassword(other, 'careful');
    const code = await other.enrol();
    const link = linkIn(await team.accounts('reset', 'careful')), owner = person();
    assert.match(errorOf(await owner.begin(link)), /needs the code/);
    assert.match(errorOf(await owner.begin(link, { code: code(3000) })), /code is wrong/);
    const csrf = /name="_csrf_token" value="([^"]+)"/.exec((await owner.send(team.url + link)).text)[1];
    await owner.isRefused('c', /enter the code/, owner.form(team.url + link.replace('reset', 'join'), { _csrf_token: csrf, do: 'let-in' }));
    assert.equal((await owner.enters('c', owner.begin(link, { code: code(30) }))).login, 'careful');
  });

  test('linking deletes a second factor, so it needs its code', async () => {
    const one = person(), link = more => one.submit('/-/settings', { do: 'link', password, ...more });
    claims({ groups: ['chat'] });
    await team.accounts('add', 'siri', '--password-stdin');
    await withPassword(one, 'siri');
    const code = await one.enrol();
    assert.match(errorOf(await link()), /needs the code/);
    assert.match((await one.send(`${team.url}/-/settings`)).text, /id="link-code"/);
    assert.equal((await one.enters('s', link({ code: code(30) }))).login, 'siri');
  });

  test('a changed issuer keeps everybody, also people who joined before the former one was set', async () => {
    const { id } = await person().enters('admitted'), former = team.provider.issuer;
    await team.provider.stop();
    team.provider.port = undefined;
    await team.provider.start();
    await team.configure({ allow });
    assert.match((await person().comeBack('admitted')).text, /Is this your account/);
    const between = await person().enters('between');
    await team.configure({ allow, env: { LIVETEA_ACCOUNTS_OIDC_FORMER_ISSUER: former } });
    assert.equal((await person().enters('admitted')).id, id);
    assert.equal((await person().enters('between')).id, between.id);
    claims({ groups: [] });
    await person().isRefused('invited', noAccess);
  });

  test('under the rule provider, a session with a password links only an identity that is allowed', async () => {
    const one = person(), link = () => one.submit('/-/security', { do: 'link', password });
    await team.accounts('add', 'late', '--password-stdin');
    await team.accounts('require', 'provider', '--yes');
    await withPassword(one, 'late');
    claims({ groups: [] });
    assert.match(errorOf(await one.comeBack('late', link())), /gives no access/);
    assert.notEqual((await one.send(`${team.url}/api/rooms`)).status, 200);
    claims({ groups: ['chat'] });
    assert.equal((await one.enters('late', link())).login, 'late');
  });

  test('300 people sign in within 30 s, from one address, although each request to the provider takes 200 ms', async () => {
    let keys = 0, connections = 0;
    team.provider.server.on('connection', () => connections++);
    const slow = value => pause(200).then(() => value);
    team.provider.faults = { claims: given => ({ ...given, groups: ['chat'] }), metadata: slow, token: slow, userinfo: slow,
      keys: value => { keys++; return slow(value); } };
    const statuses = await Promise.all(Array.from({ length: 300 }, async (_, i) => {
      await pause(100 * i);
      const answer = await Object.assign(person(), { localAddress: undefined }).comeBack(`p${i}`);
      return answer.status === 303 ? 303 : errorOf(answer);
    }));
    assert.deepEqual(new Set(statuses), new Set([303]));
    assert.ok(keys <= 16, `the keys were fetched ${keys} times`);
    assert.ok(connections < 300, `${connections} connections, each of which would need a TLS handshake`);
  });
});

describe('a weekend with oidc-provider', { skip: needsClock }, () => {
  const team = new Team(), names = ['stays', 'removed', 'forgotten', 'leaves', 'swapped'], at = {};
  const day = by => team.configure({ allow, env: shifted(by) });
  const sessionOf = async one => (await one.script('GET', 'me/push')).session;
  let service, session;
  const mention = async (...logins) => {
    const { token } = JSON.parse((await team.withPassword('boss')).text);
    return (await must(team.node, 'POST /api/rooms/lobby/messages', token, { text: `${logins.map(one => `@${one}`).join(' ')} the plan` })).number;
  };
  before(async () => {
    service = await PushService.start();
    await team.start(OidcProvider, 1, [...pushArgs(service), '--push-delay', '0s']);
    await team.accounts('add', 'boss', '--password-stdin', '--admin');
    for (const name of names) people[name] = { preferred_username: name, groups: ['chat'] };
  });
  after(() => Promise.all([service.stop(), team.stop()]));

  test('Friday\'s sign-in gets Sunday\'s push, which names nothing', async () => {
    await team.configure({ allow });
    for (const name of names) {
      await (at[name] = new Person(team)).enters(name);
      await at[name].subscribe(service);
    }
    session = await sessionOf(at.stays);
    await day('+2d');
    service.aheadMs = 2 * 86_400_000;
    await at.stays.isOutside();
    await mention('stays');
    const { text, payload: { notification } } = await at.stays.device.next(30_000);
    assert.deepEqual([notification.title, notification.navigate], ['New message', `${ORIGIN}/`]);
    assert.doesNotMatch(text, /boss|lobby|plan/);
  });

  test('on Monday it opens without a form, as the same session, and pushes have their text again', async () => {
    await day('+3d');
    service.aheadMs = 3 * 86_400_000;
    const page = await at.stays.opens('/lobby?a=b');
    assert.deepEqual([page.status, page.url], [200, `${team.url}/lobby?a=b`]);
    assert.equal(await sessionOf(at.stays), session);
    const number = await mention('stays');
    await until('the push arrives', () => at.stays.device.pushes.some(({ payload: { notification } }) =>
      notification.tag === `livetea ${number}` && notification.body.includes('the plan')), 30_000);
  });

  test('unless the provider has removed the person', async () => {
    people.removed.groups = [];
    assert.match(errorOf(await at.removed.opens('/lobby')), noAccess);
    const next = await at.removed.opens('/lobby');
    assert.ok(hasForm(next) && !next.text.includes('lapsed-form'));
  });

  test('login_required only shows the form, and signing in there keeps the session', async () => {
    at.forgotten.there.cookie = '';
    assert.ok(hasForm(await at.forgotten.opens('/lobby')));
    assert.equal((await at.forgotten.comeBack('forgotten')).status, 303);
    assert.ok((await at.forgotten.script('GET', 'me/push')).subscription > 0);
  });

  test('another person at the provider is not signed in silently', async () => {
    at.swapped.there = at.stays.there;
    assert.match((await at.swapped.opens('/lobby')).text, /id="sign-in-form"/);
    await at.swapped.isOutside();
  });

  test('the way back leads to the host that has the cookie, as for a page that has moved', async () => {
    const host = `localhost:${team.node.httpPort}`;
    const { headers } = await at.swapped.send(`${team.url}/-/sign-in`, { headers: { host, cookie: at.swapped.cookie.replace(/livetea-renewal=\d+/, '') } });
    assert.equal(new URL(headers.location).searchParams.get('redirect_uri'), `http://${host}/-/oidc`);
  });

  test('a lapsed session is listed, and each one expires when it stops working', async () => {
    const phone = new Person(team);
    await phone.enters('leaves');
    const { sessions } = await phone.api('sessions');
    assert.deepEqual(sessions.map(one => Date.parse(one.expires_at) - Date.parse(one.created_at)), [86_400_000, 86_400_000]);
  });

  test('a form renews nothing, and a lapsed session can sign out, which ends its pushes', async () => {
    const posted = await at.leaves.form(`${team.url}/-/settings`, { do: 'end-session', id: 'current' });
    assert.match((await at.leaves.send(team.url + posted.headers.location)).text, /id="lapsed-form"/);
    assert.equal((await at.leaves.submit('/-/sign-in?password', { do: 'sign-out' })).headers.location, '/-/sign-in?done=out');
    assert.ok(hasForm(await at.leaves.opens('/lobby')));
    await mention('leaves', 'removed');
    await mention('swapped');
    await at.swapped.device.next(30_000);
    assert.deepEqual([at.leaves.device.pushes, at.removed.device.pushes], [[], []]);
  });

  test('a provider that never sends the browser back is tried once', async () => {
    const tries = async () => (await at.stays.send(`${team.url}/-/sign-in`)).status === 303;
    await day('+120h');
    assert.ok(await tries() && await tries(), 'tabs that open together');
    await day('+7202m');
    assert.ok(!await tries());
  });

  test('an outage only shows the form, and the session renews after it', async () => {
    await day('+7d');
    await new Person(team).begin(); // the node now has the discovery document
    const handler = team.provider.server.listeners('request')[0];
    await team.provider.stop();
    assert.match((await at.stays.opens('/lobby')).text, /id="sign-in-form"/);
    await team.provider.listen(handler);
    await day('+8d');
    await at.stays.opens('/lobby');
    assert.equal(await sessionOf(at.stays), session);
  });
});

describe('a lapsed session', { skip: needsClock }, () => {
  test('of a proxy renews as the same session', async t => {
    const team = new Team();
    await team.start(StandIn, 1, ['--http-behind-proxy', 'true', '--http-public-url', 'http://127.0.0.1', '--http-user-header', 'X-Remote-User']);
    t.after(() => team.stop());
    const kari = new Guest(team.node, { headers: { 'x-remote-user': 'kari' } });
    const read = () => json(`${team.url}/api/me/push`, { headers: { cookie: kari.cookie } });
    await kari.open('/lobby');
    const { session } = (await read()).value;
    await team.configure({ env: shifted('+3d') });
    assert.equal((await read()).status, 401);
    assert.equal((await kari.open('/lobby')).path, '/lobby');
    assert.equal((await read()).value.session, session);
  });

  test('names its account to the provider, in case the browser has several there', async t => {
    const team = new Team(), hint = 'O.CiQ+a/b; c==';
    await team.start(StandIn);
    t.after(() => team.stop());
    team.provider.faults = { claims: given => ({ ...given, login_hint: hint }) };
    const kari = new Person(team), hintIn = answer => new URL(answer.headers.location).searchParams.get('login_hint');
    await kari.enters('kari', kari.begin(await team.invite()));
    await team.configure({ env: shifted('+3d') });
    assert.equal(hintIn(await kari.send(`${team.url}/-/sign-in`)), hint);
    assert.equal(hintIn(await kari.begin()), null, 'at the form, the person chooses');
  });

  test('of glewlwyd, which refuses prompt=none without an earlier ID token, renews at the form', { skip: Glewlwyd.problem }, async t => {
    const team = new Team();
    await team.start(Glewlwyd);
    t.after(() => team.stop());
    await team.configure({ allow });
    const nils = new Person(team);
    await nils.enters('nils');
    await nils.enters('nils'); // "Sign in again"
    await team.configure({ allow, env: shifted('+3d') });
    await nils.isOutside();
    assert.ok(hasForm(await nils.opens('/lobby')));
    await logged(team, /the provider refused.*id_token mandatory/);
    await nils.comeBack('nils');
    assert.equal((await nils.opens('/lobby')).url, `${team.url}/lobby`);
  });
});

describe('in a browser, with oidc-provider and two nodes', { skip: needsClock }, () => {
  const team = new Team();
  let browser, tab;
  before(async () => {
    const { Browser } = await import('../../lib/browser.mjs');
    [browser] = await Promise.all([Browser.start({ isWhole: true }), team.start(OidcProvider, 2)]);
    await team.configure({ allow });
  });
  after(() => browser.stop().finally(() => team.stop()));

  test('somebody whose login exists is offered linking, and gets no second account', async () => {
    await team.accounts('add', 'nils', '--password-stdin');
    tab = await browser.tab();
    const { page } = tab;
    tab.expected.push(/status of 40[349]/);
    await page.goto(`${team.cluster.nodes[1].url}/lobby`);
    await page.getByRole('button', { name: 'Continue with Example ID' }).click();
    await page.getByPlaceholder('Enter any login').fill('nils');
    await page.getByPlaceholder('and password').fill('any');
    await page.getByRole('button', { name: 'Sign-in' }).click();
    await page.getByRole('button', { name: 'Continue', exact: true }).click();
    await page.getByRole('heading', { name: 'Is this your account?' }).waitFor();
    await tab.accessible();
    for (const word of ['wrong', password]) {
      await page.fill('#password', word);
      await page.getByRole('button', { name: 'Sign in and link' }).click();
      if (word !== password) await page.getByRole('alert').waitFor();
    }
    await tab.connected();
    assert.equal(await tab.path(), '/lobby');
    assert.doesNotMatch(await team.accounts('list'), /nils-2/);
    assert.equal((await team.withPassword('nils')).status, 401);
  });

  test('a page renews its session once nobody is at it, through the service worker, and keeps its draft', async () => {
    tab.expectsLoss();
    await tab.hasWorker();
    await tab.type('half a thought');
    const { loads } = tab;
    await team.configure({ allow, env: shifted('+3d') });
    await tab.page.locator('.lost', { hasText: 'Your login has ended.' }).waitFor();
    await tab.page.keyboard.type(', and more');
    assert.equal(tab.loads, loads);
    await setHidden(tab, true);
    await until('the page has loaded again', () => tab.loads > loads, 30_000);
    await tab.connected(30_000);
    assert.equal(await tab.path(), '/lobby');
    await until('the draft is back', async () => await tab.page.inputValue('#compose') === 'half a thought, and more');
  });
});
