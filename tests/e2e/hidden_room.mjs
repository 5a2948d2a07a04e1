// Nothing of a private room or a direct conversation reaches an outsider, a former member, an
// administrator or a bot. A member sends the same requests, to show that they find the secrets.
//
// Routes, pages, socket events and kinds of commands are read from the source, so new ones are
// covered without a change here.
//
// The last tests send them with sessions that have lapsed, or fall short of the sign-in rule.
//
// KEY and TITLE in a request are placeholders. Such a request is sent for each real room and for a
// made-up one, and the answers must be equal. An answer may repeat what the client has sent.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, top } from '../lib/cluster.mjs';
import { sendFiles } from '../lib/files.mjs';
import { attribute, tags } from '../lib/html.mjs';
import { request } from '../lib/http.mjs';
import { Socket, View } from '../lib/phoenix.mjs';
import { Guest, addPerson, enable, must, operate } from '../lib/team.mjs';
import { deadline, until } from '../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };

const source = folder => fs.readdirSync(path.join(top, folder)).filter(name => /\.[ch]$/.test(name))
  .map(name => fs.readFileSync(path.join(top, folder, name), 'utf8').replaceAll('\\\n', '')).join('\n');
const found = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(match => match[1]))];

const verbs = { READS: 'GET', WRITES: 'POST', PUTS: 'PUT', PATCHES: 'PATCH', DELETES: 'DELETE', OPTIONS: 'OPTIONS' };
const routes = [...source('src/api').matchAll(/X\(ROUTE_\w+,\s*"([^"]+)",([^,]+),/g)].flatMap(([, pattern, methods]) =>
  found(methods, /ROUTE_(\w+)/g).map(name => ({ method: verbs[name], pattern })));
const slackMethods = found(source('src/api/slack'), /\{"(\w+\.\w+)", /g);
const pages = found(source('src/pages').match(/#define PAGE_TABLE(.*\\\n)*.*/)[0], /X\((\w+),/g);
const eventsIn = text => found(text, /\{"(\w+)", \.(?:handle|action) =/g);
const saySource = fs.readFileSync(path.join(top, 'src/pages/say.c'), 'utf8');
const viewEvents = eventsIn(source('src/pages').replace(saySource, ''));
const sayEvents = eventsIn(saySource);
const kinds = found(source('src/chat'), /X\(EVENT_\w+,\s*"(\w+)"/g);

const types = 'public_channel,private_channel,im,mpim';
const mentions = '@outsider @former @boss @friend @robot';
const listsPeople = /^\/(api\/(accounts|audit|rooms\/lobby\/members)|lobby\/members|-\/(admin|rooms\/lobby))\b/;
const alwaysDiffers = /^\/(metrics|cluster|-\/(cluster|security))\b/; // counters, or a new seed

// The insider is present only in the hidden rooms, and the herald writes only in public ones.
let cluster, node, endpoint, insider, herald, friend, outsiders, robot, relay, rooms, secrets, prepared;
const delivered = [];
const agent = new http.Agent({ keepAlive: true }); // a connection costs more than its request

async function person(login, more) {
  const token = await addPerson(cluster, login, more), guest = await new Guest(node).signIn(login);
  return { login, token, guest, page: guest.page, id: (await must(node, 'GET /api/me', token)).id };
}
const write = async (who, room, text) => (await must(node, `POST /api/rooms/${room}/messages`, who.token, { text })).number;

/* Writes in the hidden rooms, and then in the lobby. Resolves to a word of the public message. */
async function writeEverywhere() {
  const marker = randomUUID();
  for (const room of rooms) await write(insider, room.key, `needle classified ${mentions} @all`);
  await write(herald, 'lobby', `${marker} needle ${mentions}`);
  return marker;
}

before(async () => {
  endpoint = http.createServer((incoming, response) => incoming.on('data', part => delivered.push(String(part))).on('end', () => response.end()));
  await new Promise(resolve => { endpoint.listen(0, '127.0.0.1', resolve); });
  cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
  const hooks = path.join(cluster.dir, 'hooks');
  fs.writeFileSync(hooks, `relay http://127.0.0.1:${endpoint.address().port}/ whsec_${'A'.repeat(32)} *\n`, { mode: 0o600 });
  node = await cluster.nodes[0].start(['--node-hooks-file', hooks]).ready();
  await enable(cluster);
  [insider, herald, friend, ...outsiders] = await Promise.all([...['insider', 'herald', 'friend', 'outsider', 'former'].map(login => person(login)),
    person('boss', { role: 'admin' })]);
  const [, former] = outsiders;
  robot = { login: 'robot', token: (await operate(cluster, 'POST /api/bots', { name: 'robot', read: true })).token };
  relay = { login: 'relay', token: (await operate(cluster, 'POST /api/bots', { name: 'relay', read: true })).token };

  const made = [await must(node, 'POST /api/rooms', insider.token, { name: 'hideaway', private: true, members: ['friend', 'former', 'relay'] }),
    await must(node, 'POST /api/direct', insider.token, { with: ['friend'] })];
  rooms = made.map(({ room }) => ({ key: room, title: 'hideaway' }));
  const [hideaway, direct] = rooms;
  await must(node, `PATCH /api/rooms/${hideaway.key}`, insider.token, { description: 'classified topic' });
  await must(node, `PATCH /api/rooms/${hideaway.key}`, former.token, { starred: true });
  for (const [room, { token }] of [[hideaway, former], [direct, insider]])
    room.number = (await sendFiles(node, room.key, { 'classified.txt': 'classified' }, { token, text: 'needle classified first' })).number;
  for (const room of rooms) {
    const { at } = await must(node, `GET /api/rooms/${room.key}/messages/${room.number}`, insider.token);
    room.ts = (Date.parse(at) / 1000).toFixed(6);
  }
  await writeEverywhere();
  await until('the former member has a mention there', async () => /classified/.test((await former.guest.open('/-/mentions')).html));
  await must(node, `DELETE /api/rooms/${hideaway.key}/members/former`, insider.token);
  prepared = await write(herald, 'lobby', 'prepared');
  const marker = await writeEverywhere();
  await until('the mentions are indexed', async () => (await friend.guest.open('/-/mentions')).html.includes(marker));

  // A room's mark is the CSS class that carries its unread count.
  const items = tags((await friend.guest.open('/')).html, 'li');
  const marks = rooms.map(({ key }) => attribute(items.find(tag => attribute(tag, 'id')?.endsWith(key.slice(1))), 'class'));
  secrets = new RegExp(['hideaway', 'classified', ...rooms.map(({ key }) => key.slice(1)), ...marks].join('|'), 'i');
  for (const room of rooms) await join(insider, `/${room.key}`);
}, limit);

after(async () => {
  await cluster?.down();
  endpoint.close();
}, limit);

const madeUp = room => ({ ...room, key: room.key.slice(0, -8) + [...room.key.slice(-8)].map(letter => (letter === '0' ? '1' : '0')).join(''), title: 'nonesuch' });
const fill = (text, room) => text.replaceAll('KEY', room.key).replaceAll('TITLE', room.title).replaceAll('NUMBER', room.number)
  .replaceAll('TS', room.ts);

/* Blanks an answer's random tokens, and the key or title if the request `sent` had them. */
function blank(answer, sent, room) {
  let text = answer.replace(/(data-phx-session="|nonce-|nonce="|name="(?:nonce|_csrf_token)" value="|livetea=|"token":")[^"';]*/g, '$1');
  if (sent.includes('KEY')) text = text.replaceAll(room.key.slice(1), 'KEY');
  return sent.includes('TITLE') ? text.replaceAll(room.title, 'TITLE') : text;
}

/* Resolves to the findings for one request. `send` resolves to the answer for a room, as text. */
async function check(what, send, { isComparable = true, mayNameInsider = false } = {}) {
  const hasKey = /KEY|TITLE/.test(what), findings = [];
  for (const room of hasKey || what.includes('NUMBER') ? rooms : rooms.slice(0, 1)) {
    // Pages show the time, so a difference counts only if it lasts.
    for (let tries = 3; tries > 0; tries--) {
      const real = blank(await send(room), what, room);
      const leak = secrets.exec(real) ?? (mayNameInsider ? null : /insider/.exec(real));
      if (leak) findings.push(`${what} shows ${real.slice(Math.max(0, leak.index - 60), leak.index + 60)}`);
      const other = hasKey && isComparable && !leak ? blank(await send(madeUp(room)), what, madeUp(room)) : real;
      if (other === real) break;
      const from = Math.max(0, real.split('').findIndex((letter, i) => letter !== other[i]) - 60);
      if (tries === 1) findings.push(`${what} differs: ${real.slice(from, from + 200)} <> ${other.slice(from, from + 200)}`);
    }
  }
  return findings;
}

/* Each path that the pattern can stand for, with the hidden message's number in either room. */
function pathsOf(pattern, who) {
  const values = { room: ['KEY', 'lobby'], number: ['NUMBER'], place: ['0'], token: ['TOKEN'], emoji: ['%F0%9F%91%8D'], page: pages,
    sender: ['nobody'], method: slackMethods, login: pattern.includes(':room') ? [who.login, 'friend', 'nobody'] : ['nobody'] };
  return pattern.split('/').slice(1).reduce((paths, part) => paths.flatMap(start =>
    (part.startsWith(':') ? values[part.slice(1)] ?? ['KEY'] : [part]).map(value => `${start}/${value}`)), ['']);
}

/* Only hidden rooms get the bodies that manage a room, so that the lobby stays as it is. */
function bodiesOf(where, who) {
  const manages = where.includes('KEY');
  if (slackMethods.includes(where.slice('/api/'.length)))
    return ['KEY', 'TITLE'].map(channel => JSON.stringify({ channel, text: 'hello', name: 'tea', ts: 'TS', timestamp: 'TS', message_ts: 'TS', types }));
  if (where.startsWith('/api/')) {
    return ['{}', '{"text":"hello","reply_to":NUMBER}', '{"text":"hello","thread":NUMBER}', '{"pinned":true}',
      ...(manages ? ['{"text":"hello"}', '{"text":""}', '{"description":"hello"}',
      '{"name":"hello"}', '{"archived":true}', '{"default":true}', '{"announcement":true}', '{"group":true}',
      '{"starred":true}', '{"keep":"1s","confirm":true}', '{"confirm":true}', '{"colour":"red"}', '{'] : [])];
  }
  return ['room=KEY&back=/KEY&message=hello', 'room=TITLE', ...(manages ? ['do=change&name=hello', 'do=change&archived=true',
    `do=add&members=${who.login}`, 'do=remove&login=friend', 'do=delete&confirm=true', 'do=retain&keep=1s&confirm=true'] : [])];
}

/* Sends every route's requests with these methods. Resolves to the findings. */
async function walkRoutes(who, methods) {
  const queries = ['', '?q=needle', '?q=TITLE', '?q=needle+in:KEY', '?q=needle+in:TITLE', '?q=needle&in=KEY', '?kinds=all', '?kinds=all&room=KEY', '?after=0', '?before=999',
    '?thread=NUMBER', '?pinned=true'];
  const findings = [];
  for (const { method, pattern } of routes.filter(route => methods.includes(route.method))) {
    const isForm = method !== 'GET' && !pattern.startsWith('/api/');
    const proof = who.page && !(who.token && pattern.startsWith('/api/')) ? { cookie: who.page.cookie } : { authorization: `Bearer ${who.token}` };
    const requests = pathsOf(pattern, who).flatMap(where =>
      (method === 'GET' ? (pattern === '/api/:method' ? [`?channel=KEY&ts=TS&types=${types}`] : queries).map(query => [where + query, '']) : bodiesOf(where, who).map(body => [where, body])));
    for (const [where, content] of requests) {
      findings.push(...await check(`${method} ${where} ${content}`, async room => {
        const body = fill(content, room) + (isForm ? `&_csrf_token=${encodeURIComponent(who.page?.csrf)}` : '');
        const type = { 'content-type': isForm ? 'application/x-www-form-urlencoded' : 'application/json', 'content-length': body.length };
        const { status, headers, text } = await request(node.url + fill(where, room).replace('TOKEN', robot.token),
          { method, body, agent, headers: { ...proof, ...(body ? type : {}) } });
        assert.ok(status < 500 && status !== 429, `${method} ${where}: ${status} ${text}`);
        if (status < 300) who.opened?.add(pattern);
        return `${status} ${JSON.stringify({ ...headers, date: undefined, 'x-livetea-nonce': undefined })}\n${text}`;
      }, { isComparable: !alwaysDiffers.test(where), mayNameInsider: listsPeople.test(where) }));
    }
  }
  return findings.map(finding => `${who.login}: ${finding}`);
}

/* Joins a page, which may fail, and the topic "say". */
async function join({ page }, where) {
  const view = new View(page, await Socket.open(node.url, { csrf: page.csrf, headers: { cookie: page.cookie } }));
  view.reply = await view.join({ url: node.url + where });
  view.socket.sayRef = '1';
  await view.socket.ask('1', '1', 'say', 'phx_join', { session: page.session });
  return view;
}
const tell = async ({ socket }, event, payload = {}) => (await socket.ask(socket.sayRef, socket.nextRef(), 'say', event, payload))[4];
const framesOf = view => view.socket.frames.map(frame => frame.text).join('\n');
const publicPages = ['/lobby', ...pages.map(name => `/-/${name}`)];

/* Sends every socket event from every page. Each socket stays below its limit of 100 events in a
 * burst, beyond which the node ignores some. Resolves to the findings. */
async function walkSockets(who, sentKinds) {
  const findings = [];
  for (const where of [...publicPages, '/-/search?q=needle', '/KEY', '/KEY/NUMBER', '/lobby/NUMBER']) {
    for (const target of where === '/lobby' ? ['/KEY', '/lobby'] : ['/KEY']) {
      findings.push(...await check(`socket of ${where} for ${target} TITLE`, async room => {
        const view = await join(who, fill(where, room)), replies = [view.reply];
        const payload = { room: fill(target, room), rooms: [fill(target, room)], number: room.number, text: '+👍' };
        for (const event of sayEvents) {
          for (const kind of event === 'say' ? sentKinds : [undefined])
            replies.push(await tell(view, event, { ...payload, kind, about: room.number, id: randomUUID() }));
        }
        if (sentKinds.length > 0 && target === '/KEY') replies.push(await tell(view, 'say', { ...payload, id: randomUUID() }));
        for (const event of viewEvents) replies.push(await view.push(event, { id: `m-${room.number}`, room: room.title }));
        if (where === '/lobby') replies.push(await view.patch(fill(target, room)));
        await view.close();
        // Pages change with presence, so they are searched for secrets but not compared.
        const frames = blank(framesOf(view), `${where} ${target} TITLE`, room);
        return JSON.stringify(replies, (name, value) => (name === 'rendered' || name === 'diff' ? undefined : value)) +
          (secrets.test(frames) || /insider/.test(frames) ? frames : '');
      }));
    }
  }
  return findings.map(finding => `${who.login}: ${finding}`);
}

const asEach = async (callers, walk) => (await Promise.all(callers.map(walk))).flat();

test('the source has the tables that this test reads', () => {
  assert.ok(routes.length >= 70 && routes.every(route => route.method), JSON.stringify(routes));
  for (const [list, member] of [[pages, 'mentions'], [viewEvents, 'older'], [sayEvents, 'source'], [kinds, 'members_added'], [slackMethods, 'users.info']])
    assert.ok(list.includes(member), member);
  assert.ok(kinds.length + sayEvents.length < 95);
});

test('the totals count only public rooms', limit, async () => {
  const members = await until('the insider is present', async () => {
    const list = await must(node, 'GET /api/rooms', friend.token);
    return list.rooms.filter(room => room.here === 1).length === 2 && list;
  });
  assert.equal(members.total, 3);
  for (const { token } of [...outsiders, robot]) {
    const list = await must(node, 'GET /api/rooms', token);
    assert.deepEqual([list.total, list.rooms.map(({ room, here }) => [room, here])], [1, [['lobby', 0]]]);
  }
  await until('the report is new', async () => (await node.status()).chat.events > prepared);
  assert.deepEqual([(await node.status()).chat.rooms, await node.metric('livetea_rooms')], [1, 1]);
});

test('no route shows a hidden room, or answers otherwise than for a made-up one', limit, async () => {
  for (const methods of [['GET'], ['POST', 'PUT', 'PATCH', 'DELETE']])
    assert.deepEqual(await asEach([...outsiders, robot], who => walkRoutes(who, methods)), []);
  // The walk would prove nothing if it had signed its callers out, or if its forms were invalid.
  for (const { token } of [...outsiders, robot]) await must(node, 'GET /api/rooms', token);
  const { messages } = await must(node, 'GET /api/rooms/lobby/messages', herald.token);
  for (const { login } of outsiders) assert.ok(messages.some(one => one.login === login && one.text === 'hello'), login);
});

test('no socket event shows a hidden room, or answers otherwise than for a made-up one', limit, async () => {
  assert.deepEqual(await asEach(outsiders, who => walkSockets(who, kinds)), []);
});

test('open pages get no presence, typing, notice or count of a hidden room', limit, async () => {
  await must(node, 'POST /api/rooms', herald.token, { name: 'kitchen', members: [friend, ...outsiders].map(({ login }) => login) });
  for (const { token } of [friend, ...outsiders]) await must(node, 'PATCH /api/rooms/kitchen', token, { notify: 'all' });
  const watch = who => Promise.all(publicPages.map(async where => {
    const view = await join(who, where);
    await tell(view, 'follow', { rooms: [...rooms.map(({ key }) => `/${key}`), '/kitchen'] });
    return view;
  }));
  const views = await asEach(outsiders, watch), [control] = await watch(friend);
  const isSeenTyping = (typist, name, readers) => until(`${name} is seen typing`, async () => {
    await tell(typist, 'typing');
    return readers.every(view => view.html.includes(`${name}</bdi> is typing`));
  }, 10_000, 100);
  for (const room of rooms) await isSeenTyping(await join(insider, `/${room.key}`), 'insider', [await join(friend, `/${room.key}`)]);
  await isSeenTyping(await join(herald, '/lobby'), 'herald', views.filter(view => view.path === '/lobby'));
  const marker = await writeEverywhere();
  await write(herald, 'kitchen', 'in a followed room');
  for (const { socket } of [control, ...views]) {
    for (const text of [marker, 'in a followed room'])
      await socket.frame(`the notice of "${text}"`, frame => frame[3] === 'notice' && frame.text.includes(text));
  }
  for (const view of views) {
    await view.socket.heartbeat();
    assert.doesNotMatch(framesOf(view), secrets);
    assert.doesNotMatch(framesOf(view), /insider/);
  }
  for (const { key } of rooms) assert.ok(control.socket.frames.some(frame => frame[3] === 'notice' && frame.text.includes(key.slice(1))));
});

test('a member finds the secrets with the same requests', limit, async () => {
  const findings = [...await walkRoutes(friend, ['GET']), ...await walkSockets(friend, [])].join('\n');
  for (const where of ['/', '/KEY', '/KEY/NUMBER', '/rooms?q=needle', '/-/mentions', '/-/rooms', '/-/rooms/KEY', '/api/search?q=needle',
    '/api/rooms', '/api/events', '/api/events?kinds=all&room=KEY', '/api/rooms/KEY/members', '/api/rooms/KEY/messages/NUMBER',
    '/api/rooms/KEY/files/NUMBER/0'])
    assert.ok(findings.includes(`GET ${where}  shows`), where);
  for (const where of [...publicPages, '/KEY']) assert.ok(findings.includes(`socket of ${where} for /KEY TITLE shows`), where);
  assert.match(findings, /"text":"needle classified first"/);
  const ofBot = (await walkRoutes(relay, ['GET'])).join('\n');
  for (const name of ['list', 'info', 'history', 'replies']) assert.match(ofBot, new RegExp(`/api/conversations.${name}\\S*  shows`));
});

test('an outgoing webhook with * gets no hidden room, even if its bot is a member', limit, async () => {
  const marker = await writeEverywhere();
  await until('the endpoint gets the public message', () => delivered.join('').includes(marker), 30_000);
  assert.doesNotMatch(delivered.join(''), secrets);
});

test('only members have written into the hidden rooms', limit, async () => {
  const marker = await writeEverywhere();
  const history = await until('the history is stored', async () => {
    const text = await operate(cluster, `GET /api/events?kinds=all&after=${prepared}&limit=10000`);
    return text.includes(marker) && text.trim().split('\n').map(line => JSON.parse(line));
  });
  // The event own_room has started each caller's conversation with themselves.
  const isOwnRoom = event => event.type === 'room_created' && !rooms.some(({ key }) => key === event.room);
  const hidden = history.filter(event => event.room.startsWith('~') && !isOwnRoom(event));
  assert.deepEqual([...new Set(hidden.map(event => event.sender_id))].filter(id => id !== friend.id), [insider.id]);
});

// These need no session: they are public, for this machine, or take a bot's token.
const forStrangers = /^\/(favicon|robots|livez|readyz|status|metrics|hooks\/|api\/(hooks\/|:method|uploads\/:ticket)|-\/sign-in)/;

/* Walks all routes with the cookie and with the token, if there is one, and all socket events. */
async function assertReadsNothing(who, ownPages) {
  const opened = new Set(), callers = [{ ...who, opened, token: undefined }, ...who.token ? [{ ...who, opened, page: undefined }] : []];
  secrets = new RegExp(`${secrets.source}|herald|prepared`, 'i');
  assert.deepEqual(await asEach(callers, caller => walkRoutes(caller, Object.values(verbs))), []);
  assert.deepEqual([...opened].filter(pattern => !forStrangers.test(pattern)), ownPages);
  assert.deepEqual(await walkSockets(who, kinds), []);
  assert.equal((await join(who, '/lobby')).reply.status, 'error');
}

test('a session or token that lacks a required second factor reads nothing', limit, async t => {
  const setRule = rule => operate(cluster, 'POST /api/sign-in-rule', { rule, confirm: true });
  t.after(() => setRule('any'));
  await must(node, `PUT /api/rooms/${rooms[0].key}/members/boss`, insider.token);
  await setRule('second-factor');
  const boss = outsiders.at(-1);
  await assertReadsNothing(boss, ['/-/security']);
  await setRule('any');
  assert.match((await join(boss, `/${rooms[0].key}`)).reply.status, /ok/, 'the session has not ended');
});

const fakeTime = fs.readdirSync('/usr/lib').map(dir => `/usr/lib/${dir}/faketime/libfaketime.so.1`).find(file => fs.existsSync(file));
const noFakeTime = process.env.LIVETEA_STATIC ? 'a static program cannot load libfaketime' : !fakeTime && 'needs libfaketime';

test('a lapsed session reads nothing', { ...limit, skip: noFakeTime }, async () => {
  const restart = async () => {
    await node.stop();
    await node.start(['--http-behind-proxy', 'true', '--http-public-url', node.url, '--http-user-header', 'X-User']).ready();
  };
  await restart();
  const lapsed = { login: 'lapsed', page: await new Guest(node, { headers: { 'x-user': 'lapsed' } }).open('/') };
  await operate(cluster, 'POST /api/accounts/lapsed/role', { role: 'admin' });
  await must(node, `PUT /api/rooms/${rooms[0].key}/members/lapsed`, insider.token);
  assert.equal((await join(lapsed, `/${rooms[0].key}`)).reply.status, 'ok');
  node.env = { LD_PRELOAD: fakeTime, FAKETIME: '+25h', DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1', FAKETIME_DISABLE_SHM: '1',
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  await restart();
  assert.equal((await join(friend, '/lobby')).reply.status, 'ok', 'a page of this age can still join');
  await assertReadsNothing(lapsed, []);
});
