// Helpers for a cluster with accounts.
//
//   const cluster = await startTeam({ nodes: 1 });
//   const kari = await addPerson(cluster, 'kari', { role: 'admin' });   // resolves to a token
//   await must(node, 'POST /api/invitations', kari);
//   const ola = await new Guest(node).signIn('ola');   // a browser without scripts
import assert from 'node:assert/strict';
import { Cluster } from './cluster.mjs';
import { attribute, element, tags, textOf } from './html.mjs';
import { postForm, request } from './http.mjs';
import { Page, View } from './phoenix.mjs';
import { outputOf } from './requests.mjs';
import { until } from './wait.mjs';

export const password = 'correct horse battery';

/* Sends "METHOD /path" once, with a bearer token if there is one. Resolves to the answer with its
 * `value`. */
export async function askOnce(node, what, token, body, { headers = {}, ...options } = {}) {
  const [method, where] = what.split(' ');
  const sent = body === undefined ? undefined : JSON.stringify(body);
  const answer = await request(node.url + where, { method, body: sent, ...options, headers: {
    ...(sent === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(sent) }),
    ...(token ? { authorization: `Bearer ${token}` } : {}), ...headers } });
  return { ...answer, value: answer.headers['content-type']?.startsWith('application/json') ? JSON.parse(answer.text) : null };
}

/* The same, but repeats the request while the node reports that it did nothing yet. */
export const ask = (...question) => until(`${question[1]} is taken`, async () => {
  const answer = await askOnce(...question);
  return answer.status === 503 ? null : answer;
}, 20_000, 100);

/* The same for a request that must succeed. Resolves to its `value`, or else its text. */
export async function must(...question) {
  const { status, text, value } = await ask(...question);
  assert.ok(status === 200 || status === 201, `${question[1]}: ${status} ${text}`);
  return value ?? text;
}

/* The feed has all rooms, but lacks the newest messages for a moment. */
async function hasNoMessages(cluster) {
  const [node] = cluster.up;
  return (await ask(node, 'GET /api/rooms/lobby/messages')).value?.messages?.length === 0 &&
    (await ask(node, 'GET /api/events?after=0&limit=1&wait=0s', cluster.token())).text === '';
}

/* Enables accounts and waits until every node knows it. Resolves to the link for the first
 * administrator. A chat without messages gets one in its lobby, unless it should stay `empty`. */
export async function enable(cluster, { empty = false } = {}) {
  if (!empty && await hasNoMessages(cluster))
    await cluster.up[0].post('lobby', 'Welcome! This room is for everybody in the team.', { sender: 'an administrator' });
  const link = await outputOf(cluster.cli(['accounts', 'enable']));
  for (const node of cluster.up) await until(`${node.name} has accounts`, async () => (await askOnce(node, 'GET /api/rooms')).status === 401);
  cluster.hasAccounts = true;
  return link;
}

/* Starts a cluster with accounts. Its `link` invites the first administrator. */
export async function startTeam({ nodes = 1, options = [], env, empty } = {}) {
  const cluster = await Cluster.start({ nodes, options: ['--chat-rate', '0', ...options], env });
  cluster.link = await enable(cluster, { empty });
  return cluster;
}

/* Sends a request that must succeed, with the cluster's secret. */
export const operate = (cluster, what, body) => must(cluster.up[0], what, cluster.token(), body);

export const signIn = async (node, login, word = password) => (await must(node, 'POST /api/sessions', null, { login, password: word })).token;

/* Resolves to the token of the new person's first session. */
export async function addPerson(cluster, login, more = {}) {
  await operate(cluster, 'POST /api/accounts', { login, password, ...more });
  return signIn(cluster.up[0], login);
}

/* Resolves to a token of the person with this first name. The first call creates the account. */
export function tokenOf(cluster, name) {
  cluster.people ??= {};
  return cluster.people[name] ??= addPerson(cluster, name.toLowerCase(), { name });
}

/* Signs that person in through the form at `url`. Resolves to the cookies. */
export async function cookiesOf(cluster, name, url) {
  await tokenOf(cluster, name);
  await cluster.level();
  return (await new Guest({ url }).signIn(name.toLowerCase())).cookie;
}

/* Lets that person create public rooms. */
export async function addRooms(cluster, person, rooms) {
  for (const name of rooms) await must(cluster.up[0], 'POST /api/rooms', await tokenOf(cluster, person), { name });
}

/* Waits until a page's socket is closed, and checks that its token cannot join again. */
export async function assertShutOut(view) {
  await until('the socket is closed', () => view.socket.closeCode !== undefined);
  await assert.rejects(View.join(view.page, { base: view.socket.base }), /refused|closed with|answered 40/);
}

/* A browser without scripts: it keeps cookies, follows redirects and posts forms. */
export class Guest {
  constructor(node, { cookie = '', headers = {}, localAddress } = {}) {
    Object.assign(this, { node, cookie, headers, localAddress });
  }

  /* Opens a path, or the path of a link, at this guest's node. Resolves to the last Page. */
  async open(where) {
    const path = where.replace(/^https?:\/\/[^/]+/, '');
    return this.#follow(path, await request(this.node.url + path, { headers: { ...this.headers, cookie: this.cookie }, localAddress: this.localAddress }));
  }

  /* Posts a form of the current page. Resolves to the last Page. */
  async post(fields) {
    const csrf = attribute(tags(this.page.html, 'input').find(tag => attribute(tag, 'name') === '_csrf_token'), 'value');
    const answer = await postForm(this.node.url + this.page.path, { _csrf_token: csrf, ...fields }, { ...this.headers, cookie: this.cookie });
    return this.#follow(this.page.path, answer);
  }

  #follow(path, answer) {
    this.page = new Page(this.node.url, path, answer, this.cookie);
    this.cookie = this.page.cookie;
    return answer.status === 303 ? this.open(answer.headers.location) : this.page;
  }

  /* The error message on the current page, or ''. */
  get error() { return textOf(element(this.page.html, 'p', tag => attribute(tag, 'class') === 'said bad') ?? ''); }

  async signIn(login, word = password) {
    await this.open('/-/sign-in?password');
    await this.post({ do: 'sign-in', login, password: word });
    assert.equal(this.page.path, '/', this.error);
    return this;
  }

  /* Accepts an invitation. Resolves to the last Page. */
  async join(link, login, more = {}) {
    await this.open(link);
    return this.post({ do: 'join', login, new_password: password, ...more });
  }

  async view(path = '/lobby') { return View.join(await this.open(path)); }
}
