// Adding a guest to the wrong room is hard, and can be taken back.
//
// Ann is the guest in Kari's room for Acme. Each test brings a guest of another customer. Requests
// go to one node, and the pages are open at another.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { attribute, tags } from '../../lib/html.mjs';
import { Guest, addPerson, ask, must, startTeam } from '../../lib/team.mjs';
import { becomes, until } from '../../lib/wait.mjs';

let cluster, far;
const tokens = {},
  browsers = {};

async function api(who, what, body) {
  const value = await must(cluster.nodes[0], what, tokens[who], body);
  await cluster.level();
  return value;
}

async function addGuest(login) {
  tokens[login] = await addPerson(cluster, login, { name: `Guest ${login}`, role: 'guest' });
  await cluster.level();
}

async function open(t, who, path) {
  const view = await browsers[who].view(path);
  t.after(() => view.close());
  return view;
}

const statusOf = async (who, what, body) => (await ask(far, what, tokens[who], body)).status;
const roomsOf = async who => (await must(far, 'GET /api/rooms', tokens[who])).rooms.length;
const framesOf = view => view.socket.frames.map(frame => frame.text).join();

function questionOn({ html }) {
  const button = tags(html, 'button').find(tag => attribute(tag, 'name') === 'agreed');
  return button ? attribute(button, 'value') : '';
}

before(async () => {
  cluster = await startTeam({ nodes: 3 });
  far = cluster.nodes[1];
  tokens.kari = await addPerson(cluster, 'kari', { name: 'Kari' });
  await addGuest('ann');
  await api('kari', 'POST /api/rooms', { name: 'acme', members: ['ann'] });
  for (const login of ['kari', 'ann']) browsers[login] = await new Guest(far).signIn(login);
});

after(() => cluster?.down());

test('a room with guests does not offer to add a mentioned guest', async t => {
  await addGuest('bea');
  const view = await open(t, 'kari', '/acme');
  await view.sendForm('Hello @bea');
  await until('the hint is shown', () => view.html.includes('not in this room'));
  assert.ok(!view.html.includes('add_outsiders'));
});

test('an offer from before the first guest adds nobody', async t => {
  await addGuest('cato');
  await api('kari', 'POST /api/rooms', { name: 'fresh' });
  const view = await open(t, 'kari', '/fresh');
  await view.sendForm('Hello @cato');
  await until('the offer is shown', () => view.html.includes('add_outsiders'));
  await api('kari', 'PUT /api/rooms/fresh/members/ann');
  await view.push('add_outsiders', {});
  assert.equal(await roomsOf('cato'), 0);
  assert.match(view.html, /Nobody was added/);
});

for (const [form, path, event] of [
  ['add', '/acme/members', 'add_members'],
  ['create', '/-/rooms?create=', 'create'],
  ['direct', '/-/people', 'direct'],
]) {
  test(`the form "${form}" asks before guests meet, with and without scripts`, async t => {
    const view = await open(t, 'kari', path);
    const ways = {
      async live(fields) {
        await view.submit(event, fields);
        return view;
      },
      async plain(fields) {
        await browsers.kari.open(form === 'add' ? '/-/rooms/acme' : path);
        return browsers.kari.post({ do: form, ...fields });
      },
    };
    let earlier = 'true';
    for (const [way, send] of Object.entries(ways)) {
      const login = `${form}-${way}`;
      await addGuest(login);
      const fields = { name: login, people: `@ann, @${login}` };
      const question = questionOn(await send({ ...fields, agreed: earlier }));
      for (const who of ['ann', login])
        assert.ok(question.includes(`Guest ${who} (@${who})`), `${way}: ${question}`);
      assert.equal(await roomsOf(login), 0);
      await send({ ...fields, agreed: question });
      await becomes(() => roomsOf(login), 1);
      earlier = question;
    }
  });
}

test('the lines about a guest go with them, also on open pages', async t => {
  await addGuest('dora');
  const { room } = await api('kari', 'POST /api/rooms', {
    name: 'Plans',
    private: true,
    members: ['ann', 'dora'],
  });
  await api('kari', `POST /api/rooms/${room}/messages`, { text: 'Welcome' });
  const view = await open(t, 'ann', `/${room}`);
  for (const remover of ['kari', 'dora']) {
    await api('kari', `PUT /api/rooms/${room}/members/dora`);
    await until('the first line names her', () =>
      JSON.stringify(view.messages).includes('Guest dora'),
    );
    await api(remover, `DELETE /api/rooms/${room}/members/dora`);
    const { html } = await browsers.ann.open(`/${room}`);
    assert.ok(!html.includes('Guest dora'));
    assert.match(html, /added <bdi>Guest ann<\/bdi>\./);
    await until('no line names her', () => !view.html.includes('Guest dora'));
  }
});

test('a conversation of guests is hidden while they share no room', async t => {
  await addGuest('egon');
  await api('kari', 'PUT /api/rooms/acme/members/egon');
  const { room } = await api('ann', 'POST /api/direct', { with: ['egon'] });
  const withMember = await api('egon', 'POST /api/direct', { with: ['kari'] });
  const messages = `/api/rooms/${room}/messages`;
  const { number } = await api('egon', `POST ${messages}`, { text: '@ann oolong' });
  await api('egon', `POST ${messages}`, { text: 'more oolong', thread: number });
  await api('ann', `PUT /api/me/later/${number}`, {});
  const places = [
    '/',
    '/acme',
    `/${room}`,
    '/-/threads',
    '/-/later',
    '/-/search?q=oolong',
    '/api/rooms',
    '/api/me/unread',
    '/api/me/later',
    '/api/events?after=0',
    messages,
  ];
  async function placesWithTraces() {
    const found = [];
    for (const path of places) {
      const {
        status,
        text,
        html = text,
      } = await (path.startsWith('/api/')
        ? ask(far, `GET ${path}`, tokens.ann)
        : browsers.ann.open(path));
      if (status === 200 && (html.includes(room) || /Guest egon|Newname/.test(html)))
        found.push(path);
    }
    return found;
  }
  await becomes(placesWithTraces, places);
  const inside = await open(t, 'ann', `/${room}`);
  const beside = await open(t, 'ann', '/acme');

  await api('kari', 'DELETE /api/rooms/acme/members/egon');
  for (const who of ['ann', 'egon'])
    assert.equal(await statusOf(who, `POST ${messages}`, { text: 'hello' }), 404);
  assert.equal(await statusOf('egon', `PATCH ${messages}/${number}`, { text: 'hello' }), 404);
  assert.equal(await statusOf('ann', 'POST /api/direct', { with: ['egon'] }), 404);
  await until('the open page leaves', () => framesOf(inside).includes('left_room'));
  await until('the sidebar drops it', () => !beside.html.includes(room));
  await api('egon', 'PATCH /api/me', { name: 'Newname' });
  await api('egon', 'PUT /api/me/status', { text: 'Newstatus' });
  await api('egon', `POST /api/rooms/${withMember.room}/messages`, { text: 'hello' });
  await beside.push('person', { login: 'egon' });
  assert.doesNotMatch(framesOf(inside) + framesOf(beside), /Newname|Newstatus/);
  assert.deepEqual(await placesWithTraces(), []);

  await far.stop();
  far.start();
  await cluster.ready();
  await cluster.level();
  assert.deepEqual(await placesWithTraces(), []);
  await api('kari', 'POST /api/direct', { with: ['ann', 'egon'] });
  assert.equal(await statusOf('ann', 'POST /api/direct', { with: ['egon'] }), 403);
  await api('kari', 'PUT /api/rooms/acme/members/egon');
  assert.match((await browsers.ann.open(`/${room}`)).html, /oolong/);
});
