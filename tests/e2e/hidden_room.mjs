// If the permission check refuses a room, nothing of that room leaves the node.
//
// One node runs a build whose check refuses the room "hideaway" (hide_room.c). The other runs the
// normal program: it fills the room, and shows that the same requests do find it.
//
// Routes, pages, socket events and kinds of commands are read from the source, so new ones are
// covered without a change here.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, top } from '../lib/cluster.mjs';
import { request } from '../lib/http.mjs';
import { Page, Socket, View, visit } from '../lib/phoenix.mjs';
import { deadline, until } from '../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const room = 'hideaway';
const secrets = /hideaway|classified|insider/i; // its name, its texts, and the person in it

const source = folder => fs.readdirSync(path.join(top, folder)).filter(name => /\.[ch]$/.test(name))
  .map(name => fs.readFileSync(path.join(top, folder, name), 'utf8').replaceAll('\\\n', '')).join('\n');
const found = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(match => match[1]))];

const verbs = { READS: 'GET', WRITES: 'POST', PUTS: 'PUT', PATCHES: 'PATCH', DELETES: 'DELETE' };
const routes = [...source('src/api').matchAll(/X\(ROUTE_\w+,\s*"([^"]+)",([^,]+),/g)].flatMap(([, pattern, methods]) =>
  found(methods, /ROUTE_(\w+)/g).map(name => ({ method: verbs[name], pattern })));
const pages = found(source('src/pages').match(/#define PAGE_TABLE.*/)[0], /X\((\w+),/g);
const viewEvents = found(source('src/pages'), /slice_is\(event, "(\w+)"\)/g);
const sayEvents = found(source('src/live'), /slice_is\(request->event, "(\w+)"\)/g).filter(name => !name.startsWith('phx_'));
const kinds = found(source('src/chat'), /X\(EVENT_\w+,\s*"(\w+)"/g);

let cluster, hiding, normal, insider, number, token, endpoint;
const delivered = [];

async function writeBoth(text) {
  const sent = await insider.say(`needle classified ${text} @Kari`);
  const last = await normal.post('lobby', `needle ${text}`);
  await until('both nodes have stored it', async () => (await hiding.events()).some(event => event.text === `needle ${text}`));
  return { number: sent.number, last };
}

before(async () => {
  endpoint = http.createServer((incoming, response) => incoming.on('data', part => delivered.push(String(part))).on('end', () => response.end()));
  await new Promise(resolve => { endpoint.listen(0, '127.0.0.1', resolve); });
  cluster = await Cluster.prepare({ nodes: 2, options: ['--chat-rate', '0'] });
  [hiding, normal] = cluster.nodes;
  const hooks = path.join(cluster.dir, 'hooks');
  fs.writeFileSync(hooks, `all http://127.0.0.1:${endpoint.address().port}/ whsec_${'A'.repeat(32)} *\n`, { mode: 0o600 });
  hiding.program = process.env.LIVETEA_HIDING_BIN ?? path.join(top, 'build/dev/tests/e2e/livetea_hiding');
  hiding.start(['--node-hooks-file', hooks]);
  normal.start();
  await cluster.ready();
  await until('the hiding node leads', async () => (await cluster.leader()) === hiding ||
    (await normal.admin('POST', 'transfer', { to: hiding.name })).status === 200);
  token = await until('a bot is added', async () => (await normal.admin('POST', 'programs', { name: 'robot', read: true })).value.token);
  insider = await visit(normal.url, `/${room}`, { name: 'Insider' });
  ({ number } = await insider.say('needle classified first'));
  const described = await request(`${normal.url}/api/rooms/${room}`, { method: 'PATCH',
    headers: { 'content-type': 'application/json' }, body: '{"sender":"Insider","description":"classified topic"}' });
  assert.equal(described.status, 200);
  await writeBoth('before');
}, limit);

after(async () => {
  await insider?.close();
  await cluster?.down();
  endpoint.close();
}, limit);

/* Each path that the pattern can stand for, with the hidden message's number in either room. */
function pathsOf(pattern) {
  const values = { room: [room, 'lobby'], number: [number], token: [token], emoji: ['%F0%9F%91%8D'], page: pages };
  return pattern.split('/').slice(1).reduce((paths, part) => paths.flatMap(start =>
    (part.startsWith(':') ? values[part.slice(1)] ?? [room] : [part]).map(value => `${start}/${value}`)), ['']);
}

/* Sends every route's requests as every kind of principal. Returns those that got a secret. */
async function walkRoutes(node, methods) {
  const page = await Page.open(node.url, '/lobby', { name: 'Kari' });
  const callers = { anonymous: {}, visitor: { cookie: page.cookie }, bot: { authorization: `Bearer ${token}` },
    operator: { authorization: `Bearer ${cluster.token()}` } };
  const queries = ['', '?q=needle', '?kinds=all', `?kinds=all&room=${room}`, '?after=0', `?before=${number + 1}`];
  const form = new URLSearchParams({ _csrf_token: page.csrf, name: 'Kari', room, message: 'hello' }).toString();
  const bodies = [['application/x-www-form-urlencoded', form], ...[{}, { text: 'hello' }, { description: 'hello' }, { text: 'hello', reply_to: number }]
    .flatMap(body => [body, { sender: 'cron', ...body }]).map(body => ['application/json', JSON.stringify(body)])];
  const leaks = [];
  for (const { method, pattern } of routes.filter(route => methods.includes(route.method))) {
    for (const [caller, headers] of Object.entries(callers)) {
      // A backup has everything. An operator's other writes would change the cluster.
      if (caller === 'operator' && (pattern.endsWith('/backup') || (method !== 'GET' && !pattern.includes(':room')))) continue;
      const asked = pathsOf(pattern).flatMap(where => method === 'GET' ? queries.map(query => [where + query])
        : bodies.map(([type, body]) => [where, body, { 'content-type': type, 'content-length': body.length }]));
      for (const [where, body, more] of asked) {
        const response = await request(node.url + where, { method, body, headers: { ...headers, ...more } });
        assert.notEqual(response.status, 500, `${method} ${where}`);
        if (secrets.test(response.rawHeaders.join('\n') + response.text)) leaks.push(`${method} ${where} as ${caller}`);
      }
    }
  }
  return leaks;
}

/* Sends every socket event from every page, while the room is in use. Returns the leaks. */
async function walkSockets(node, sentKinds) {
  const page = await Page.open(node.url, '/lobby', { name: 'Kari' });
  const views = [];
  for (const where of ['/lobby', `/${room}`, `/${room}/${number}`, `/lobby/${number}`, ...pages.map(name => `/-/${name}`)]) {
    const socket = await Socket.open(node.url, { csrf: page.csrf });
    const view = new View(page, socket);
    views.push(view);
    await view.join({ url: node.url + where });
    await socket.ask('1', '1', 'say', 'phx_join', { session: page.session });
    for (const target of [`/${room}`, '/lobby']) {
      const payload = { room: target, rooms: [`/${room}`, '/lobby'], number, about: number, text: '+👍' };
      for (const event of sayEvents) {
        for (const kind of event === 'say' ? sentKinds : [undefined])
          await socket.ask('1', socket.nextRef(), 'say', event, { ...payload, kind, id: randomUUID() });
      }
    }
    // open_room only turns the typed name into a URL, so it gets a public one.
    for (const event of viewEvents) await view.push(event, { id: `m-${number}`, room: 'lobby' });
  }
  const patched = await View.join(page);
  views.push(patched);
  await patched.patch(`/${room}`);

  await insider.socket.ask(insider.socket.sayRef, insider.socket.nextRef(), 'say', 'typing', {});
  const marker = randomUUID();
  await writeBoth(marker);
  for (const { socket } of views.slice(0, 1))
    await socket.frame('the notice of the public message', frame => frame[3] === 'notice' && frame.text.includes(marker));
  await Promise.all(views.map(view => view.socket.heartbeat().then(() => view.close())));
  return views.flatMap(view => view.socket.frames.map(frame => frame.text)).filter(text => secrets.test(text));
}

test('the source has the tables that this test reads', () => {
  assert.ok(routes.length >= 35 && routes.every(route => route.method), JSON.stringify(routes));
  for (const [list, member] of [[pages, 'cluster'], [viewEvents, 'older'], [sayEvents, 'source'], [kinds, 'token_set']])
    assert.ok(list.includes(member), member);
});

test('a node that does not refuse the room shows it', limit, async () => {
  const leaks = (await walkRoutes(normal, ['GET'])).join('\n');
  for (const where of ['/ ', '/rooms?q=', '/api/search?q=', '/api/rooms ', '/api/events ', `/api/rooms/${room}/messages/${number} `])
    assert.ok(leaks.includes(`GET ${where}`), where);
  const frames = (await walkSockets(normal, [])).join('\n');
  for (const part of ['"rendered"', '"notice"', '"text":"needle classified first"']) assert.ok(frames.includes(part), part);
});

test('no route shows a refused room', limit, async () => {
  assert.deepEqual(await walkRoutes(hiding, Object.values(verbs)), []);
});

test('no socket event shows a refused room', limit, async () => {
  assert.deepEqual(await walkSockets(hiding, kinds), []);
});

test('nothing was written into the refused room', limit, async () => {
  await writeBoth('after');
  const lines = (await request(`${normal.url}/api/events?kinds=all&room=${room}`)).text.trim().split('\n').map(line => JSON.parse(line));
  assert.deepEqual([...new Set(lines.map(event => event.sender))], ['Insider']);
});

test('an outgoing webhook does not get a refused room', limit, async () => {
  await writeBoth('for the webhook');
  await until('the endpoint gets the public message', () => delivered.join('').includes('needle for the webhook'), 30_000);
  assert.doesNotMatch(delivered.join(''), secrets);
});
