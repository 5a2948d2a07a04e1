// For a guest, only the people in their rooms exist.
//
// Gus and Hilda are guests of two customers, and the guest Cora works with both. Kim Park is a
// member in Gus's room, and Kim Lee is a member outside it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { download, png, upload } from '../../lib/files.mjs';
import { attribute, tags } from '../../lib/html.mjs';
import { Guest, addPerson, ask, must, operate, startTeam } from '../../lib/team.mjs';
import { until } from '../../lib/wait.mjs';

let cluster, node;
const tokens = {},
  browsers = {};
const api = (who, what, body) => must(node, what, tokens[who], body);
const write = (who, text) => api(who, 'POST /api/rooms/acme/messages', { text });
const tell = async ({ socket }, event, payload) =>
  (await socket.ask('say', socket.nextRef(), 'say', event, payload))[4].response;
const hasCard = view => view.html.includes('id="card"');

async function open(t, who, path = '/acme') {
  const view = await browsers[who].view(path);
  t.after(() => view.close());
  await view.socket.ask('say', view.socket.nextRef(), 'say', 'phx_join', {
    session: view.page.session,
  });
  return view;
}

/* Gus gets the same answer for a hidden and a missing name, and a member does not. */
async function assertHidden(hidden, missing, send) {
  const answer = async (who, name) =>
    JSON.stringify(await send(who, name)).replaceAll(name, 'NAME');
  assert.equal(await answer('gus', hidden), await answer('gus', missing));
  assert.notEqual(await answer('park', hidden), await answer('park', missing));
}

before(async () => {
  cluster = await startTeam();
  [node] = cluster.up;
  const people = {
    park: ['Kim Park', 'member'],
    klee: ['Kim Lee', 'member'],
    gus: ['Gus', 'guest'],
    hilda: ['Hilda Secret', 'guest'],
    cora: ['Cora', 'guest'],
  };
  for (const [login, [name, role]] of Object.entries(people))
    tokens[login] = await addPerson(cluster, login, { name, role });
  for (const login of ['park', 'klee', 'gus'])
    browsers[login] = await new Guest(node).signIn(login);
  tokens.robot = (await operate(cluster, 'POST /api/bots', { name: 'robot', read: true })).token;
  await api('park', 'POST /api/rooms', { name: 'acme', members: ['gus', 'cora'] });
  await api('park', 'POST /api/rooms', { name: 'rival', members: ['hilda', 'cora'] });
});

after(() => cluster?.down());

test('completion offers a guest only the people in their rooms', async t => {
  const offered = async who =>
    (await tell(await open(t, who), 'find', { text: '' })).people.map(one => one.login).sort();
  assert.deepEqual(await offered('gus'), ['cora', 'gus', 'park']);
  assert.deepEqual(await offered('park'), ['cora', 'gus', 'hilda', 'klee', 'park', 'robot']);
});

test('a guest learns the status and pause only of the people in their rooms', async t => {
  for (const who of ['park', 'klee']) {
    await api(who, 'PUT /api/me/status', { text: `${who} travels` });
    await api(who, 'PUT /api/me/pause', { expires_in: 3600 });
    t.after(() => api(who, 'DELETE /api/me/pause'));
  }
  const view = await open(t, 'gus');
  const { people } = await tell(view, 'find', { text: 'kim' });
  assert.deepEqual(
    people.map(one => [one.status, one.paused]),
    [['park travels', true]],
  );
  await tell(view, 'say', { id: randomUUID(), room: '/acme', text: '@klee @park <hello>' });
  await until('the line appears', () => /park travels.*has paused/.test(view.html));
  assert.match(view.html, /@klee reached nobody/);
  assert.doesNotMatch(view.html, /klee travels|Kim Lee/);
});

test('a conversation with a hidden person fails as with a missing one', async () => {
  for (const [hidden, missing] of [
    ['hilda', 'helga'],
    ['Hilda Secret', 'Helga Nobody'],
    ['robot', 'rabbit'],
  ]) {
    await assertHidden(
      hidden,
      missing,
      async (who, name) =>
        (await ask(node, 'POST /api/direct', tokens[who], { with: [name] })).value,
    );
    await assertHidden(hidden, missing, async (who, name) => {
      await browsers[who].open('/-/people');
      const { path } = await browsers[who].post({ do: 'direct', people: name });
      return [path, browsers[who].error];
    });
  }
});

test('a guest cannot introduce two customers to each other', async () => {
  const { status, text } = await ask(node, 'POST /api/direct', tokens.cora, {
    with: ['gus', 'hilda'],
  });
  assert.equal(status, 403);
  assert.match(text, /Ask a member/);
  await api('cora', 'POST /api/direct', { with: ['gus', 'park'] });
});

test("a guest's mentions reach only the people whom they see", async t => {
  const { id } = await api('hilda', 'GET /api/me');
  const reached = async (who, text) => {
    const { number } = await write(who, text);
    return (await api(who, `GET /api/rooms/acme/messages/${number}`)).mentions?.map(
      one => one.login,
    );
  };
  const view = await open(t, 'gus');
  assert.equal(await reached('gus', `@hilda @robot <@hilda> <@U${id.toUpperCase()}>`), undefined);
  assert.deepEqual(await reached('gus', '@Kim Lee, hello'), ['park']);
  await until('the hidden Kim Lee casts no doubt on the mention', () =>
    view.html.includes('@Kim Park'),
  );
  assert.deepEqual(await reached('park', '@robot'), ['robot']);
  await view.sendForm('@robot');
  await until('the hint treats the bot as missing', () =>
    view.html.includes('@robot reached nobody.'),
  );
  assert.doesNotMatch(view.html, /Secret/);
});

test('a preview, a description and a status do not expand a hidden login', async t => {
  await api('gus', 'PUT /api/me/status', { text: 'with @hilda' });
  await api('park', 'PATCH /api/rooms/acme', { description: 'ask @hilda' });
  // A preview cuts off the end of the code, so its content looks like a mention.
  const { number } = await write('gus', `\`cut @hilda ${'and so on '.repeat(150)}end\``);
  await api('gus', 'POST /api/rooms/acme/messages', { text: 'quoted', reply_to: number });
  const view = await open(t, 'gus');
  await view.push('person', { login: 'gus' });
  assert.doesNotMatch(view.html, /Secret/);
  for (const text of ['`cut @hilda', 'with @hilda', 'ask @hilda'])
    assert.ok(view.html.includes(text), text);
});

test('the text of an erased guest does not expand a hidden login', async () => {
  tokens.gone = await addPerson(cluster, 'gone', { role: 'guest' });
  await api('park', 'PUT /api/rooms/acme/members/gone');
  const { number } = await write('gone', `\`left @hilda ${'and so on '.repeat(150)}end\``);
  await operate(cluster, 'POST /api/accounts/gone/deactivate');
  await operate(cluster, 'DELETE /api/accounts/gone');
  await api('gus', 'POST /api/rooms/acme/messages', { text: 'quoted', reply_to: number });
  const { html } = await browsers.gus.open('/acme');
  assert.ok(!html.includes('Secret'));
  assert.ok(html.includes('`left @hilda'));
});

test('search does not confirm a hidden login or surname', async () => {
  const search = async (who, words) => {
    const { status, value } = await ask(
      node,
      `GET /api/search?q=${encodeURIComponent(words)}`,
      tokens[who],
    );
    return [status, value.error, value.results?.length];
  };
  await write('park', 'Lee and Moe');
  await until('the message is found', async () => (await search('gus', 'from:Kim Moe'))[2] === 1);
  await assertHidden('Lee', 'Moe', (who, name) => search(who, `from:Kim ${name}`));
  await assertHidden('klee', 'kmoe', (who, name) => search(who, `tea in:@${name}`));
  // Both words begin "Park", and only a reader who sees the bot gets its messages alone.
  await operate(cluster, 'POST /api/bots', { name: 'par' });
  for (const filter of ['from:', '-from:'])
    await assertHidden('par', 'pa', (who, name) => search(who, `Moe ${filter}${name}`));
});

test('the Web API marks guests as restricted, and does not take their tokens', async () => {
  const info = async login => (await api('robot', `GET /api/users.info?user=${login}`)).user;
  assert.equal((await info('hilda')).is_restricted, true);
  assert.equal((await info('park')).is_restricted, false);
  for (const call of [
    'users.info?user=hilda',
    'users.lookupByEmail?email=a@example.org',
    'conversations.open?users=hilda',
  ])
    assert.equal((await api('gus', `GET /api/${call}`)).error, 'invalid_auth');
});

test("a guest's login is shown whether or not a hidden person has their name", async () => {
  await write('park', 'before');
  await write('gus', 'after');
  await api('hilda', 'PATCH /api/me', { name: 'Kim Park' });
  await write('park', 'again');
  const { html } = await browsers.gus.open('/acme');
  await api('hilda', 'PATCH /api/me', { name: 'Hilda Secret' });
  assert.match(html, /<small>@gus</);
  assert.doesNotMatch(html, /<small>@park</);
});

test('a card and presence are shown only while the person is in the room', async t => {
  await api('klee', 'PATCH /api/me', { name: 'Onlooker' });
  await open(t, 'klee');
  const member = await open(t, 'park');
  await member.push('person', { login: 'klee' });
  await until('a member sees the presence', () =>
    /id="card".*\b(Online|Away)\b/s.test(member.html),
  );
  const [, mark] = /phx-value-mark="([^"]+)"/.exec(member.html);
  const view = await open(t, 'gus');
  await view.push('person', { login: 'klee' });
  await view.push('person', { mark });
  assert.doesNotMatch(view.socket.frames.map(frame => frame.text).join(), /Onlooker/);

  await api('park', 'PUT /api/rooms/acme/members/klee');
  await until('the card opens', async () => {
    await view.push('person', { mark });
    return /id="card-name"[^>]*>Onlooker/.test(view.html);
  });
  await api('park', 'DELETE /api/rooms/acme/members/klee');
  await until('the card has closed', () => !hasCard(view));
});

test("a hidden person's picture needs the key from a page", async () => {
  const urls = {};
  for (const who of ['park', 'klee', 'hilda']) {
    await api(who, 'PUT /api/me/picture', {
      upload: (await upload(node, 'me.png', png(8, 8), { token: tokens[who] })).upload,
    });
    urls[who] = (await api(who, 'GET /api/me')).picture;
  }
  const status = async (who, url) => (await download(node, url, { token: tokens[who] })).status;
  await assertHidden(
    urls.klee,
    '/api/pictures/1/0',
    async (who, url) => (await download(node, url, { token: tokens[who] })).text,
  );
  assert.equal(await status('gus', urls.park), 200);
  await write('klee', 'passing by');
  const shown = tags((await browsers.gus.open('/acme')).html, 'img')
    .map(tag => attribute(tag, 'src'))
    .find(url => url.startsWith(urls.klee));
  assert.equal(await status('gus', shown), 200);
  for (const url of [
    shown.replace(urls.klee, urls.hilda),
    shown.slice(0, -1),
    `${shown}A`,
    `${urls.klee}?key=`,
  ])
    assert.equal(await status('gus', url), 404, url);
});
