// Tests the confirmations that pages show before a manager adds a guest or a guest bot.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Guest, addPerson, ask, must, operate, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, browser, kari, client, token;

const api = (what, body) => must(node, what, token, body);
const create = (name, members = []) => api('POST /api/rooms', { name, members });
const addGuestBot = name => operate(cluster, 'POST /api/bots', { name, guest: true });
const sees = (selector, hasText) => kari.page.locator(selector, { hasText }).waitFor();
const press = name => kari.page.getByRole('button', { name, exact: true }).press('Enter');
const has = async (room, login) =>
  (await api(`GET /api/rooms/${room}/members`)).members.some(one => one.login === login);

async function post(path, fields) {
  await client.open(path);
  return (await client.post(fields)).html;
}

before(async () => {
  cluster = await startTeam();
  [node] = cluster.nodes;
  token = await tokenOf(cluster, 'Kari');
  await operate(cluster, 'POST /api/accounts/kari/role', { role: 'admin' });
  await addPerson(cluster, 'gus', { name: 'Gus', role: 'guest' });
  client = await new Guest(node).signIn('kari');
  browser = await Browser.start();
  kari = await browser.visit(node.url, '/lobby', { name: 'Kari', team: cluster });
}, limit);
after(() => tearDown(browser, cluster), limit);

test('the offer after a mention asks before a guest gets the history', limit, async () => {
  await create('prices');
  await kari.open(`${node.url}/prices`);
  await kari.page.fill('#compose', '@gus should know.');
  await kari.page.press('#compose', 'Enter');
  await press('Add to this room');
  await sees('.offer', 'You are adding: Gus (@gus). Guests can read all earlier messages');
  await sees('.offer :focus', 'Do not add');
  assert.equal(await has('prices', 'gus'), false);
  await press('Yes, go on');
  await becomes(() => has('prices', 'gus'), true);
  await kari.page.locator('.offer').waitFor({ state: 'detached' });
});

test("Members asks before a guest bot's second room, and keeps the focus", limit, async () => {
  await addGuestBot('wide');
  await create('acme', ['wide']);
  await create('bolt');
  await kari.open(`${node.url}/bolt/members`);
  await kari.page.focus('#members');
  await kari.page.locator('#add-form').getByRole('combobox').fill('wi');
  await sees('[role=option]', '@wide · Guest bot');
  await kari.page.keyboard.press('Enter');
  await press('Add');
  await sees('#ask-first', 'You are adding: @wide. Also in other rooms: @wide.');
  await press('Yes, go on');
  await sees('#members-list [data-login=wide]');
  await sees('#panel-title:focus');
});

test('a guest bot is shared by rooms, but not by conversations', limit, async () => {
  const made = await post('/-/admin?show=bots', { do: 'add-bot', name: 'tool', guest: 'true' });
  assert.match(made, /Add it under Members/);
  await create('first');
  await post('/-/rooms/first', { do: 'add', people: 'tool' });
  assert.equal(await has('first', 'tool'), true, 'an empty room needs no question');
  await post('/-/people', { do: 'direct', people: 'tool' });
  assert.match(client.page.path, /^\/~/);
  const shared = /Also in other rooms: @tool/;
  const addGus = () => post('/-/rooms/first', { do: 'add', people: 'gus' });
  assert.doesNotMatch(await addGus(), shared);
  const second = { do: 'create', name: 'second', people: 'tool' };
  assert.match(await post('/-/rooms?create=', second), shared);
  await create('second', ['tool']);
  assert.match(await addGus(), shared);
});

test('appointing a manager does not look destructive', limit, async () => {
  await addPerson(cluster, 'ola', { name: 'Ola' });
  await create('plans', ['ola']);
  await kari.open(`${node.url}/plans/members`);
  await press('Make Ola a manager');
  await sees('dialog button:not(.bad)', 'Make manager');
});

test("a webhook's address has the room's present name, and outlasts it", limit, async () => {
  const bot = await addGuestBot('builds');
  await create('cheapskates', ['builds']);
  await api('PATCH /api/rooms/cheapskates', { name: 'partners' });
  const { html } = await client.open('/-/rooms/partners');
  assert.match(html, /\/api\/hooks\/public:partners\/TOKEN/);
  await api('PATCH /api/rooms/partners', { name: 'friends' });
  assert.equal((await ask(node, 'POST /api/rooms', token, { name: 'partners' })).status, 409);
  await api('POST /api/rooms', { name: 'partners', private: true, members: ['builds'] });
  await must(node, `POST /api/hooks/public:partners/${bot.token}`, null, { text: 'built' });
  assert.equal((await api('GET /api/rooms/friends/messages')).messages[0].text, 'built');
});
