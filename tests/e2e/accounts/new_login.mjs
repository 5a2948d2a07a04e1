// An administrator changes a login: all else of the account stays, and so does the old login's use.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { program, run } from '../../lib/cluster.mjs';
import { attribute, tags } from '../../lib/html.mjs';
import { Site } from '../../lib/import_site.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { message, room, user } from '../../lib/slack_export.mjs';
import {
  Guest as Browser,
  addPerson,
  ask,
  must,
  operate,
  password,
  signIn,
  startTeam,
} from '../../lib/team.mjs';
import { through } from '../../lib/through.mjs';
import { becomes, until } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const { StandIn } = await import('../../lib/providers.mjs');
const { Team, Visitor } = await import('../../lib/provider_team.mjs');

/* The hidden fields of the first form after `start` that contains `mark`. */
function formOf(html, mark, start = '') {
  const forms = html.slice(html.indexOf(start)).match(/<form.*?<\/form>/gs);
  const inputs = tags(
    forms.find(one => one.includes(mark)),
    'input',
  );
  const hidden = inputs.filter(tag => attribute(tag, 'type') === 'hidden');
  return Object.fromEntries(hidden.map(tag => [attribute(tag, 'name'), attribute(tag, 'value')]));
}

describe('a new login', { skip }, () => {
  const team = new Team();
  let cluster, node, boss, bot;

  const change = (old, body, token = boss) =>
    ask(node, `POST /api/accounts/${old}/login`, token, body);
  const refusalOf = async answer => (await answer).value.error;
  const add = login => ask(node, 'POST /api/accounts', boss, { login, password });
  const accountOf = async login =>
    (await operate(cluster, 'GET /api/accounts')).accounts.find(one => one.login === login);
  const proxied = login => new Browser(node, { headers: { 'x-remote-user': login } });
  const read = number => must(node, `GET /api/rooms/lobby/messages/${number}`, boss);
  const write = async text =>
    (await must(node, 'POST /api/rooms/lobby/messages', boss, { text })).number;
  const reached = async number => (await read(number)).mentions?.map(one => one.login);

  before(async () => {
    await team.start(StandIn, 1, ['--chat-rate', '0']);
    ({ cluster, node } = team);
    const env = {
      LIVETEA_HTTP_BEHIND_PROXY: 'true',
      LIVETEA_HTTP_PUBLIC_URL: node.url,
      LIVETEA_HTTP_USER_HEADER: 'X-Remote-User',
      LIVETEA_ACCOUNTS_NEWCOMERS: 'member',
    };
    await team.configure({ allow: 'everybody', env });
    boss = await addPerson(cluster, 'boss', { role: 'admin' });
    bot = (await operate(cluster, 'POST /api/bots', { name: 'alerts', read: true })).token;
  });

  after(() => team.stop());

  test('sessions, tokens and mentions go on, and only the new login signs in', async t => {
    const session = await addPerson(cluster, 'maja', { name: 'Max Berg' });
    const { token } = await must(node, 'POST /api/me/token', session);
    const browser = await new Browser(node).signIn('maja');
    const view = await browser.view('/lobby');
    t.after(() => view.close());
    const { id } = await accountOf('maja');
    const earlier = await write('Thanks @maja');

    assert.match(await team.accounts('rename', 'maja', '@Max'), /^The login of maja is changed/);
    for (const proof of [session, token]) {
      const me = await must(node, 'GET /api/me', proof);
      assert.deepEqual([me.id, me.login], [id, 'max']);
    }
    await until('the open page must join again', () => view.socket.closeCode !== undefined);
    assert.match((await browser.open('/-/settings')).html, /Your login is <b>max</);
    const signIn = login => ask(node, 'POST /api/sessions', null, { login, password });
    assert.deepEqual([(await signIn('max')).status, (await signIn('maja')).status], [201, 401]);

    assert.equal((await read(earlier)).text, 'Thanks @maja');
    for (const number of [earlier, await write('@maja?'), await write('@max!')])
      assert.deepEqual(await reached(number), ['max']);
    for (const where of ['/lobby', '/-/people', '/lobby/members'])
      assert.doesNotMatch((await browser.open(where)).html, /maja/, where);
    const { entries } = await must(node, 'GET /api/audit', boss);
    assert.equal(entries[0].text, 'the command line changed the login of max');
    assert.doesNotMatch(JSON.stringify(entries), /maja/);
  });

  test("a tool's templates with the old login reach the person", async () => {
    const token = await addPerson(cluster, 'oldname');
    await change('oldname', { login: 'newname' });
    const post = body => must(node, 'POST /api/chat.postMessage', `xoxb-${bot}`, body);
    assert.equal((await post({ channel: '@oldname', text: 'for you' })).ok, true);
    assert.equal((await post({ channel: 'lobby', text: '<@oldname> look' })).ok, true);
    const { messages } = await must(node, 'GET /api/rooms/lobby/messages', token);
    assert.equal(messages.at(-1).text, '@newname look');
    const direct = login => must(node, 'POST /api/direct', boss, { with: [login] });
    assert.equal((await direct('oldname')).room, (await direct('newname')).room);
  });

  test('only an administrator changes it, and only to a valid and free one', async () => {
    const ola = await addPerson(cluster, 'ola');
    for (const token of [ola, bot])
      assert.equal((await change('ola', { login: 'olav' }, token)).status, 403);
    for (const [old, body, error] of [
      ['ola', { login: 'b0ss' }, 'login_taken'],
      ['ola', { login: 'alerts' }, 'login_taken'],
      ['ola', { login: 'here' }, 'login_taken'],
      ['ola', { login: 'o la' }, 'invalid_login'],
      ['ola', {}, 'bad_body'],
      ['nobody', { login: 'olav' }, 'no_account'],
      ['alerts', { login: 'olav' }, 'no_account'],
    ])
      assert.equal(await refusalOf(change(old, body)), error, JSON.stringify(body));
    for (const attempt of ['first', 'repeat'])
      assert.equal((await change('ola', { login: 'olav' })).value.login, 'olav', attempt);
    assert.equal(await refusalOf(change('ola', { login: 'other' })), 'no_account');
  });

  test('the old login stays taken across a restart, until the next change', async () => {
    await addPerson(cluster, 'first');
    await change('first', { login: 'second' });
    await node.stop();
    await node.start().ready();
    for (const login of ['first', 'f1rst']) {
      assert.equal(await refusalOf(add(login)), 'login_taken');
      assert.equal(await refusalOf(change('boss', { login })), 'login_taken');
      const asBot = ask(node, 'POST /api/bots', boss, { name: login });
      assert.equal(await refusalOf(asBot), 'login_taken');
    }
    const invited = new Browser(node);
    await invited.join(`${await team.invite()}?password`, 'first');
    assert.match(invited.error, /taken/);
    const stranger = new Visitor(team);
    assert.match((await stranger.comeBack('first')).text, /Is this your account/);
    const asNew = stranger.begin(undefined, { new: 'yes' });
    assert.equal((await stranger.enters('first', asNew)).login, 'first-2');
    assert.match((await proxied('first').open('/-/settings')).html, /login is <b>first-3</);

    assert.equal((await change('second', { login: 'first' })).status, 200);
    assert.equal(await refusalOf(add('second')), 'login_taken');
    await change('first', { login: 'third' });
    assert.equal((await add('second')).status, 201);
  });

  test('--forget frees the old login, also later and for somebody who has left', async () => {
    await addPerson(cluster, 'kim');
    const earlier = await write('@kim');
    await team.accounts('deactivate', 'kim');
    await team.accounts('rename', 'kim', 'kim-left', '--forget');
    assert.equal((await add('kim')).status, 201);
    assert.deepEqual(await reached(earlier), ['kim-left']);
    await team.accounts('rename', 'kim', 'kim.lee');
    await team.accounts('rename', 'kim.lee', 'kim.lee', '--forget');
    assert.equal(await reached(await write('@kim')), undefined);
    assert.equal((await add('kim')).status, 201);
  });

  test('a provider and a proxy open the same account as before', async () => {
    const { id } = await new Visitor(team).enters('sso');
    await proxied('gate').open('/');
    for (const login of ['sso', 'gate']) await change(login, { login: `${login}-new` });
    const again = await new Visitor(team).enters('sso');
    assert.deepEqual([again.id, again.login], [id, 'sso-new']);
    assert.match((await proxied('gate').open('/-/settings')).html, /login is <b>gate-new</);
  });

  test('a guest gets no second account as a member by their old login', async () => {
    await addPerson(cluster, 'gus', { role: 'guest' });
    await change('gus', { login: 'customer' });
    await new Visitor(team).isRefused('gus', /A guest has your login/);
    assert.match((await proxied('gus').open('/')).html, /A guest has your login/);
  });

  test('the administration has a form, which keeps a refused login', async () => {
    await addPerson(cluster, 'per');
    const browser = await new Browser(node).signIn('boss');
    const { login: id } = formOf((await browser.open('/-/admin')).html, '', 'data-login="per"');
    const form = formOf((await browser.open(`/-/admin?rename=${id}`)).html, 'id="login-form"');
    await browser.open('/-/admin'); // the form's action
    const refused = await browser.post({ ...form, login: 'boss' });
    assert.match(browser.error, /taken/);
    assert.match(refused.html, /id="new-login"[^>]* value="boss"/);
    const { html } = await browser.post({ ...form, login: 'pia' });
    assert.match(html, /The login is changed.*data-login="pia"/s);
    assert.doesNotMatch(html, /id="new-login"/);
  });

  test('the forms of an old page act on the person whom it has shown', async () => {
    const first = await addPerson(cluster, 'sam');
    await must(node, 'POST /api/rooms', boss, { name: 'stale', members: ['sam'] });
    await must(node, 'POST /api/rooms/stale/messages', first, { text: 'by the first' });
    const browser = await new Browser(node).signIn('boss');
    const formAt = async (path, mark) =>
      formOf((await browser.open(path)).html, mark, 'data-login="sam"');
    const post = async (path, fields) => {
      await browser.open(path);
      await browser.post(fields);
      return browser.error;
    };
    const person = await formAt('/-/admin', 'value="deactivate"');
    const direct = await formAt('/-/people', 'value="direct"');
    const manager = await formAt('/stale/members', 'value="manager"');
    const removal = await formAt('/stale/members', 'value="remove"');
    await post('/-/admin?show=deleting', { do: 'purge', sender: 'sam' });
    const purge = formOf(browser.page.html, 'id="confirm-form"');

    await change('sam', { login: 'samuel', forget: true });
    const second = await addPerson(cluster, 'sam');
    await must(node, 'PUT /api/rooms/stale/members/sam', boss);
    await must(node, 'POST /api/rooms/stale/messages', second, { text: 'by the second' });
    const members = async (room, has = () => true) =>
      (await must(node, `GET /api/rooms/${room}/members`, boss)).members
        .filter(has)
        .map(one => one.login)
        .sort();
    await post('/-/people', { ...direct, do: 'direct' });
    assert.deepEqual(await members(browser.page.path.slice(1)), ['boss', 'samuel']);
    await post('/-/rooms/stale', manager);
    assert.deepEqual(await members('stale', one => one.manager), ['boss', 'samuel']);
    await post('/-/rooms/stale', removal);
    assert.deepEqual(await members('stale'), ['boss', 'sam']);
    await post('/-/admin?show=deleting', { ...purge, confirm: 'true' });
    await becomes(async () => {
      const { messages } = await must(node, 'GET /api/rooms/stale/messages', boss);
      return messages.flatMap(one => one.text || []);
    }, ['by the second']);
    for (const deed of ['role', 'deactivate', 'erase'])
      assert.equal(await post('/-/admin', { ...person, do: deed }), '');
    assert.match(await post('/-/admin', { ...person, do: 'activate' }), /Nobody has/);
    assert.equal(await accountOf('samuel'), undefined);
    assert.equal((await must(node, 'GET /api/me', second)).role, 'member');
  });

  test('the forms of an old page spare a new room with the same name', async () => {
    await must(node, 'POST /api/rooms', boss, { name: 'reused' });
    const browser = await new Browser(node).signIn('boss');
    const { html: settings } = await browser.open('/-/settings');
    const [, rooms] = /name="rooms" value="([^"]*)"(?:(?!<input).)*reused/s.exec(settings);
    const { html } = await browser.open('/-/rooms/reused');
    const question = (await browser.post({ do: 'delete' })).html;
    await operate(cluster, 'POST /api/rooms/reused/delete', { confirm: true });
    await must(node, 'POST /api/rooms', boss, { name: 'reused' });
    for (const fields of [
      { ...formOf(question, 'id="confirm-form"'), confirm: 'true' },
      { ...formOf(html, 'id="state-form"'), archived: 'true' },
      { ...formOf(html, 'id="rename-form"'), name: 'renamed' },
      { ...formOf(html, 'id="switches-form"'), default: 'true' },
      { ...formOf(html, 'id="retention-form"'), keep: '1d' },
      { ...formOf(html, 'id="delete-form"'), do: 'bin' },
    ]) {
      await browser.post(fields);
      assert.match(browser.error, /another room with the same name/);
    }
    await browser.post({ ...formOf(browser.page.html, 'id="state-form"'), archived: 'true' });
    assert.equal(browser.error, '');
    await browser.open('/-/settings');
    await browser.post({ do: 'named-token', name: 'Claude', choice: 'read', rooms });
    assert.match(browser.error, /no such room/);
  });

  test('an import keeps the new login, and gives the old one to nobody', async t => {
    const site = await Site.open(t);
    const files = (users, messages) => ({
      'users.json': users,
      'channels.json': [room('C1', 'general', ['U1'])],
      'general/2024-03-04.json': messages,
    });
    const first = message(1, 'U1', 'I am <@U1>');
    site.import([site.zip(files([user('U1', 'maja')], [first]))]);
    await site.start();
    await site.cli('accounts', 'rename', 'maja', 'max');
    const backup = await site.backUp();
    const later = site.zip(
      files([user('U1', 'mb'), user('U2', 'maja')], [first, message(2, 'U2', '<@U1> <@U2>')]),
    );
    const table = 'login\tactive\trole\tslack_id\nmax\tyes\tmember\tU1\nmaja\tyes\tmember\tU2\n';
    fs.writeFileSync(site.at('people.tsv'), table);
    site.refuses([later, ...backup, '--people', 'people.tsv'], /has such a login/);
    site.import([later, ...backup]);
    await site.start();
    const token = await site.claim('max');
    const { messages } = await must(site.node, 'GET /api/rooms/general/messages', token);
    assert.deepEqual(
      messages.map(one => one.mentions.map(({ login }) => login)),
      [['max'], ['max', 'maja-2']],
    );
    const asNew = await ask(site.node, 'POST /api/accounts', site.cluster.token(), {
      login: 'maja',
      password,
    });
    assert.equal(asNew.value.error, 'login_taken');
  });

  test('a backup and an export have the values that change while they are read', async t => {
    const site = await Site.open(t, await startTeam());
    const session = await addPerson(site.cluster, 'maja');
    await must(site.node, 'PUT /api/me/sections/Tea', session, {});
    /* The changes come after the head, and have erased the old values when those are read. */
    const copy = (command, old, login) => {
      let isChanged = false;
      const changeOnce = async ({ url }) => {
        if (isChanged || !url.includes('from=')) return;
        isChanged = true;
        await must(site.node, 'PUT /api/me/sections/Tea', session, { prefix: login });
        await operate(site.cluster, `POST /api/accounts/${old}/login`, { login });
        await site.cli('export', site.at(`stored-${login}`));
      };
      return through(site.node, changeOnce, url => site.cli(command, site.at(command), '-n', url));
    };
    await copy('export', 'maja', 'mia');
    await copy('backup', 'mia', 'max');
    const startFrom = async (command, file) => {
      await site.node.stop();
      site.node.dataDir = site.at(`from-${file}`);
      const place = ['--data-dir', site.node.dataDir, '--node-name', site.node.name];
      await outputOf(run([command, site.at(file), ...place]));
      await site.node.start().ready();
      return (await operate(site.cluster, 'GET /api/accounts')).accounts.map(one => one.login);
    };

    assert.deepEqual(await startFrom('restore', 'backup'), ['max']);
    const { sections } = await must(
      site.node,
      'GET /api/me/sections',
      await signIn(site.node, 'max'),
    );
    assert.deepEqual(sections, [{ name: 'Tea', prefix: 'max', rooms: [] }]);
    assert.deepEqual(await startFrom('import', 'export'), ['mia']);
  });

  test('a backup to standard output has a value that changes in either of its reads', async t => {
    const site = await Site.open(t, await startTeam());
    const session = await addPerson(site.cluster, 'maja');
    const describeAs = description =>
      must(site.node, 'PATCH /api/rooms/tea', session, { description });
    await must(site.node, 'POST /api/rooms', session, { name: 'tea' });
    await describeAs('for maja');
    const logins = ['maja', 'mia', 'max'];
    const change = async ({ url }) => {
      if (!url.includes('from=1&')) return;
      const old = logins.shift();
      await operate(site.cluster, `POST /api/accounts/${old}/login`, { login: logins[0] });
      await describeAs(`for ${logins[0]}`);
      await site.cli('export', site.at(`stored-${old}`));
    };
    const env = { LIVETEA_NODE_SECRET_FILE: site.cluster.secretFile };
    const { stdout } = await through(site.node, change, url =>
      promisify(execFile)(program, ['backup', '-', '-n', url], { env, encoding: 'buffer' }),
    );
    await site.node.stop();
    site.node.dataDir = site.at('restored');
    await outputOf(run(['restore', '-', '--data-dir', site.node.dataDir], { input: stdout }));
    await site.node.start().ready();
    const tea = await must(
      site.node,
      'GET /api/rooms/tea/messages',
      await signIn(site.node, 'mia'),
    );
    assert.equal(tea.description, 'for mia');
  });
});
