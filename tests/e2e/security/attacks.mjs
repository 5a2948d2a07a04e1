// Attacks on identities, content and secrets. Their numbers are those of tests/attack_list.mjs,
// which names the tests of all attacks.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, freePorts, program, run, top } from '../../lib/cluster.mjs';
import { attribute, tags, textOf } from '../../lib/html.mjs';
import { cookieOf, json, postJson, raw, request, statusOf } from '../../lib/http.mjs';
import { Page, Refused, Socket, View, topic, visit } from '../../lib/phoenix.mjs';
import { RawSocket, TEXT, frame } from '../../lib/raw_socket.mjs';
import { deadline, slow, until, within } from '../../lib/wait.mjs';

let cluster, node;
const others = []; // clusters of single tests, which are stopped at the end

before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
}, { timeout: deadline(60_000) });

after(async () => {
  await Promise.all([cluster, ...others].map(one => one?.down()));
}, { timeout: deadline(60_000) });

async function another(options, more = {}) {
  const one = await Cluster.start({ nodes: 1, options, ...more });
  others.push(one);
  return one.nodes[0];
}

let rooms = 0;
const freshRoom = () => `attack-${++rooms}`;
const get = (where, options) => request(node.url + where, options);
const say = (room, fields, headers) => postJson(`${node.url}/api/rooms/${room}/messages`, fields, headers);
const history = async room => (await node.events({ upTo: await node.barrier() })).filter(event => event.room === room);

describe('identity', () => {
  test('S-1 only the node\'s own origin is accepted, and none that looks like it', async () => {
    const tea = await another(['--http-public-url', 'https://tea.example', '--http-behind-proxy', 'true', '--http-allowed-origins', 'https://cups.example:8443']);
    const page = await Page.open(tea.url, '/lobby');
    const upgrade = async origin => {
      try {
        await (await Socket.open(tea.url, { csrf: page.csrf, origin })).cut();
        return 101;
      } catch (error) {
        if (error instanceof Refused) return error.status;
        throw error;
      }
    };
    for (const origin of ['https://tea.example', 'https://tea.example:443', 'https://cups.example:8443', tea.url]) {
      assert.equal(await upgrade(origin), 101, origin);
    }
    for (const origin of ['https://evil-tea.example', 'https://tea.example.evil', 'https://eviltea.example', 'https://sub.tea.example', 'http://tea.example',
      'https://tea.example:80', 'https://tea.example:4430', 'https://tea.example@evil.example', 'https://evil.example/https://tea.example',
      'https://evil.example#tea.example', 'https://tea.example, https://evil.example', 'tea.example', '//tea.example', 'https:tea.example', 'https://',
      'https://cups.example', 'null', 'file://', ' ', 'https://tea.example%00.evil.example', 'https://[tea.example]', 'https://[tea.example']) {
      assert.equal(await upgrade(origin), 403, origin);
    }
  });

  test('S-37 a browser that a foreign DNS name sent here learns nothing', async () => {
    const browser = { 'accept-language': 'en', 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' };
    const ask = async (where, host, headers = browser) => (await get(where, { headers: { host, ...headers } })).status;
    for (const where of ['/', '/lobby', '/cluster', '/status', '/metrics', '/api/events', '/api/rooms', '/api/rooms/lobby/messages', '/assets/app.js',
      '/favicon.ico', '/live/websocket', '/no/such/place', '/api/cluster/backup']) {
      assert.equal(await ask(where, 'tea.stranger.example'), 421, where);
      assert.equal(await ask(where, `tea.stranger.example:${node.httpPort}`), 421, where);
      assert.notEqual(await ask(where, `tea-1:${node.httpPort}`), 421, where);
      assert.notEqual(await ask(where, 'tea.stranger.example', { 'user-agent': 'curl/8.5.0' }), 421, `${where} for a program`);
    }
    for (const where of ['/livez', '/readyz']) assert.equal(await ask(where, 'tea.stranger.example'), 200, where);
    assert.equal((await say('lobby', { sender: 'x', text: 'x' }, { host: 'tea.stranger.example', ...browser })).status, 421);
    assert.equal((await fetch(`${node.url}/status`)).status, 200, 'the fetch of Node.js does not count as a browser');

    const lines = 'Accept-Language: en\r\nConnection: close\r\n\r\n';
    const rawStatus = async head => statusOf((await raw(node.httpPort, head + lines)).text);
    assert.equal(await rawStatus('GET http://tea.stranger.example/status HTTP/1.1\r\nHost: localhost\r\n'), 421);
    assert.equal(await rawStatus('GET http://localhost/status HTTP/1.1\r\nHost: tea.stranger.example\r\n'), 200);
    assert.equal(await rawStatus('GET /status HTTP/1.0\r\n'), 200, 'no browser leaves Host out');
    const upgrade = `Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${'A'.repeat(22)}==\r\n`;
    const page = await Page.open(node.url, '/lobby');
    assert.equal(await rawStatus(`GET ${page.socketPath} HTTP/1.1\r\nHost: tea.stranger.example\r\nOrigin: http://tea.stranger.example\r\n${upgrade}`), 403);

    const told = node.log().match(/unknown host name/g).length;
    assert.ok(told >= 1 && told <= 20, `${told} lines in the log`);
  });

  test('S-38 what describes the cluster is only for this machine and administrators', async () => {
    const passedOn = { 'x-forwarded-for': '192.0.2.9' };
    const ask = (one, where, headers = passedOn) => request(one.url + where, { headers });
    const statuses = (one, headers) => Promise.all(['/metrics', '/api/events'].map(async where => (await ask(one, where, headers)).status));
    assert.deepEqual(await statuses(node, {}), [200, 200]);
    for (const name of ['x-forwarded-for', 'forwarded', 'x-real-ip', 'via']) assert.deepEqual(await statuses(node, { [name]: '' }), [401, 401], name);
    assert.deepEqual(await statuses(node, { ...passedOn, authorization: `Bearer ${cluster.token()}` }), [200, 200]);
    assert.deepEqual(await statuses(node, { ...passedOn, authorization: 'Bearer x' }), [401, 401]);
    assert.match((await ask(node, '/metrics')).text, /http\.inside/);

    const secrets = [cluster.dir, `:${node.clusterPort}`, `"pid":${node.pid}`];
    for (const where of ['/status', '/cluster']) {
      const { status, text } = await ask(node, where);
      assert.equal(status, 200);
      for (const secret of secrets) assert.ok(!text.includes(secret), `${secret} in ${where}`);
    }
    const own = await ask(node, '/status', {});
    for (const secret of secrets) assert.ok(own.text.includes(secret), `${secret} for this machine`);
    assert.deepEqual(await statuses(await another(['--http-inside', 'open'])), [200, 200]);
    assert.deepEqual(await statuses(await another(['--http-inside', '192.0.2.9'])), [401, 401], 'a header names nobody');
  });

  test('S-38 only a page opened under a node\'s own address contains the members\' addresses', async () => {
    const [port] = await freePorts(1);
    const tea = await another(['--cluster-advertise', `127.0.0.9:${port}`, '--http-admin-listen', `127.0.0.2:${port}`]);
    const nodesOf = async (url, headers = {}) => attribute(tags((await request(url, { headers })).text, 'meta').find(tag => attribute(tag, 'name') === 'nodes'), 'content');
    assert.equal(await nodesOf(`http://127.0.0.2:${port}/`), `http://127.0.0.9:${tea.httpPort} ${tea.url}`);
    for (const host of ['203.0.113.9', `127.0.0.2:${port}`, 'tea-1']) assert.equal(await nodesOf(`${tea.url}/`, { host }), tea.url, host);
  });

  test('S-38 livetea status works from other machines, and says what is hidden', async () => {
    const proxy = net.createServer(client => {
      const inside = net.connect(node.httpPort, '127.0.0.1');
      client.on('data', bytes => inside.write(bytes.toString('latin1').replace('\r\n', '\r\nVia: x\r\n'), 'latin1'));
      inside.pipe(client);
      for (const [one, other] of [[client, inside], [inside, client]]) one.on('error', () => {}).on('close', () => other.destroy());
    });
    await new Promise(resolve => proxy.listen(0, '127.0.0.1', resolve));
    const shown = await cluster.cli(['status', '-o', 'table', '-n', `http://127.0.0.1:${proxy.address().port}`]);
    proxy.close();
    assert.equal(shown.code, 0, shown.err);
    assert.match(shown.out, /tea-1 +leader/);
    assert.match(shown.out, /hidden from this machine.*http\.inside/);
    assert.ok(!shown.out.includes(`:${node.clusterPort}`));
  });

  test('S-38 a node is private by default', async () => {
    const tea = await another([]);
    assert.equal((await request(`${tea.url}/metrics`, { headers: { via: 'x' } })).status, 401);
    assert.match(tea.log(), /only this machine may read .*http\.inside/);
  });

  test('S-3 cookies that are forged, too long, repeated or of another kind are ignored', async () => {
    const page = await Page.open(node.url, '/', { name: 'Kari' });
    const stranger = await another([]);
    const foreign = await Page.open(stranger.url, '/', { name: 'Kari' });
    const good = page.cookie.split('=')[1];
    assert.match(textOf((await get('/', { headers: { cookie: `livetea=${good}` } })).text), /You are Kari/);
    for (const bad of [foreign.cookie.split('=')[1], page.csrf, page.session, `${good}${'A'.repeat(7500)}`, 'A'.repeat(7500), `"${good}"`, ` ${good}x`, `${good}%00`, good.toUpperCase()]) {
      const answer = await get('/', { headers: { cookie: `livetea=${bad}` } });
      assert.equal(answer.status, 200);
      assert.doesNotMatch(textOf(answer.text), /You are Kari/, bad.slice(0, 60));
    }
    for (const name of ['Livetea', 'livetea2', 'xlivetea', ' livetea x']) {
      assert.doesNotMatch(textOf((await get('/', { headers: { cookie: `${name}=${good}` } })).text), /You are Kari/, name);
    }
  });

  test('S-4 behind TLS the cookie is Secure, and other sites lose their handle to a page', async () => {
    const tea = await another(['--http-public-url', 'https://tea.example', '--http-behind-proxy', 'true']);
    const { headers } = await request(`${tea.url}/`), [cookie] = headers['set-cookie'];
    assert.equal(headers['cross-origin-opener-policy'], 'same-origin');
    assert.ok(cookie.split('; ').includes('Secure'), cookie);
    assert.ok(cookie.split('; ').includes('HttpOnly'));
    assert.ok(Buffer.from(/^__Host-livetea=([^;]+)/.exec(cookie)[1], 'base64url').length >= 16 + 32, 'sixteen random bytes and a signature');
  });

  test('S-6 messages to unknown topics or joins reach nobody', async () => {
    const room = freshRoom();
    const view = await visit(node.url, `/${room}`);
    const long = `lv:${'x'.repeat(10_240)}`;
    for (const name of ['lv:x', 'lv:', 'lv:lt ', 'LV:LT', '']) {
      const ref = view.socket.nextRef();
      const reply = await view.socket.ask(ref, ref, name, 'phx_join', { url: `${node.url}/lobby`, params: {}, session: view.page.session, static: null, sticky: false });
      assert.equal(reply[4].status, 'error', name);
    }
    const fields = new URLSearchParams({ _csrf_token: view.page.csrf, nonce: randomUUID(), message: 'astray' }).toString();
    for (const [joinRef, name] of [['99', topic], [null, topic], ['', topic], [view.joinRef, 'lv:other'], [view.joinRef, 'phoenix']]) {
      view.socket.push([joinRef, view.socket.nextRef(), name, 'event', { type: 'form', event: 'send_message', value: fields, meta: {} }]);
    }
    await view.socket.heartbeat();
    assert.deepEqual(await history(room), []);
    await view.send('the page still works');
    // Each join here replaces the previous one, so the limit of four pages does not apply.
    for (let i = 0; i < 5; i++) await view.join();
    await view.send('only one join is left');
    assert.equal((await history(room)).length, 2);
    view.socket.push([view.joinRef, view.socket.nextRef(), long, 'phx_join', {}]);
    assert.notEqual((await within('end', view.socket.closed)).code, 1000, 'a topic of ten kilobytes');
  });

  test('S-7 sender and room come from the session, not from the form', async () => {
    const [room, elsewhere] = [freshRoom(), freshRoom()];
    const view = await visit(node.url, `/${room}`, { name: 'Kari' });
    const lies = { sender: 'Mallory', name: 'Mallory', user: 'Mallory', sender_id: '00'.repeat(16), room: elsewhere, topic: elsewhere, at_ms: '1', number: '7', seq: '7', unseen_up_to: '9' };
    await view.submit('send_message', { _csrf_token: view.page.csrf, ...lies, nonce: randomUUID(), message: 'it is me' });
    await view.send('is the topic joined?');
    const { sayRef } = view.socket;
    await view.socket.ask(sayRef, view.socket.nextRef(), 'say', 'say', { ...lies, id: randomUUID(), room: `/${room}`, text: 'on its own topic' });
    const plain = await view.page.postForm(`/${room}`, { ...lies, nonce: randomUUID(), message: 'by a plain form' });
    assert.equal(plain.status, 303);
    const events = await history(room);
    assert.ok(events.length >= 2);
    assert.deepEqual(new Set(events.map(event => event.sender)), new Set(['Kari']));
    assert.equal(new Set(events.map(event => event.sender_id)).size, 1);
    assert.notEqual(events[0].sender_id, lies.sender_id);
    assert.ok(events.every(event => Math.abs(Date.parse(event.at) - Date.now()) < 3_600_000));
    assert.deepEqual(await history(elsewhere), []);
    await view.close();
  });

  test('S-29 a name at the API never counts as a person on a page', async () => {
    const room = freshRoom();
    const view = await visit(node.url, `/${room}`, { name: 'Kari' });
    await view.send('from the page');
    const [mine] = await history(room);
    for (const sender of ['Kari', mine.sender_id, `api\u00a0Kari`]) {
      const answer = await say(room, { sender, text: 'from a program', id: `api-${sender}` });
      assert.equal(answer.status, 201, answer.text);
    }
    assert.equal((await say(room, { sender: 'Kari', text: 'x', id: 'forged', sender_id: mine.sender_id })).status, 400);
    const events = await history(room);
    assert.equal(events.length, 4);
    assert.equal(events.filter(event => event.sender_id === mine.sender_id).length, 1);
    assert.equal(new Set(events.map(event => event.sender_id)).size, 4);
    await view.close();
  });

  test('S-55 after a change of the secret both work, and later only the new one', async () => {
    const tea = await another(['--chat-rate', '0']);
    const { secretFile } = tea.cluster;
    const old = fs.readFileSync(secretFile, 'utf8');
    const fresh = (await run(['gen-secret'])).out;
    const before = await Page.open(tea.url, '/keys', { name: 'Kari' });
    const restart = async text => {
      await tea.stop();
      fs.writeFileSync(secretFile, text, { mode: 0o600 });
      await tea.start().ready();
    };
    const isKari = async cookie => /You are Kari/.test(textOf((await request(`${tea.url}/`, { headers: { cookie } })).text));

    await restart(fresh + old);
    assert.ok(await isKari(before.cookie));
    const view = await View.join(before);
    await view.send('with the old key');
    await view.close();
    const between = await Page.open(tea.url, '/keys', { cookie: before.cookie });
    const renamed = cookieOf(await between.postForm('/session', { name: 'Kari' }), before.cookie);

    await restart(fresh);
    assert.ok(await isKari(renamed), 'the newer key signs');
    assert.ok(!await isKari(before.cookie), 'the older one is forgotten');
    await assert.rejects(Socket.open(tea.url, { csrf: before.csrf }), error => error.status === 403);
    await restart(old);
    assert.ok(!await isKari(renamed), 'it was not the older key that signed');
  });
});

describe('content of messages', () => {
  test('S-8 on the wire no message contains markup, in pages, diffs and joins', async () => {
    const room = freshRoom();
    const reader = await visit(node.url, `/${room}`, { name: 'Reader' });
    const view = await visit(node.url, `/${room}`, { name: '<s>"Kari\'&' });
    const nasty = ['<script>alert(1)</script>', '"><img src=x onerror=alert(1)>', '</textarea><svg onload=alert(1)>', '<iframe srcdoc=x>', '<a href="javascript:alert(1)">x</a>',
      '[x](javascript:alert(1))', '[x](JaVaScRiPt&colon;alert(1))', '[x](&#106;avascript:alert(1))', '[x](data:text/html,<script>)', '[x](vbscript:x)', '<javascript:alert(1)>',
      '[x]: javascript:alert(1)\n[x]', '&#x3c;script&#x3e;', '\u2028<script>\u2029', '<!--', ']]><script>', '`<script>`', '```\n<script>\n```', '    <script>', '> <script>',
      '| <script> |\n|-|\n| <b> |', '![<script>](http://x.example/<script>)', 'http://x.example/"onmouseover="alert(1)', '\\<script\\>', '<scr\u200bipt>', '＜script＞'];
    for (const text of nasty) {
      assert.ok((await view.say(text)).number, text);
    }
    await reader.shown('＜script＞');
    const dead = await Page.open(node.url, `/${room}`);
    const late = await View.join(dead);
    // No tag from a message may be in any text that a browser parses as HTML.
    const ours = /<\/?(?:script|img|iframe|s)[\s>/]|<svg on|<!--/i;
    for (const [what, texts] of [['a diff', reader.socket.frames.map(one => one.text)], ['a join', late.socket.frames.map(one => one.text)], ['a page', [dead.inner]]]) {
      for (const text of texts) assert.ok(!ours.test(text), `${what}: ${ours.exec(text)?.[0]} in ${text.slice(Math.max(0, text.search(ours) - 60), text.search(ours) + 80)}`);
    }
    for (const html of [reader.html, late.html, dead.inner]) {
      for (const tag of tags(html, 'a')) assert.match(attribute(tag, 'href') ?? '#', /^(\/(?!\/)|#|https?:\/\/|mailto:)/, tag);
      for (const tag of tags(html, '*')) assert.ok(!/\son[a-z]+\s*=/i.test(tag.replace(/"[^"]*"/g, '""')), tag);
    }
    assert.equal((await history(room)).length, nasty.length);
    await Promise.all([reader, view, late].map(one => one.close()));
  });

  test('S-8 controls, broken characters and tricks with text direction are refused or harmless', async () => {
    const room = freshRoom();
    const view = await visit(node.url, `/${room}`);
    for (const escape of ['%00', '%1b%5b31m', '%07', '%7f', '%c2%85', '%ed%a0%80', '%ff', '%c0%80']) {
      await view.submit('send_message', `_csrf_token=${encodeURIComponent(view.page.csrf)}&nonce=${randomUUID()}&message=a${escape}b`);
    }
    assert.deepEqual(await history(room), [], 'none of them is in the log');
    const page = await Page.open(node.url, '/');
    for (const name of ['a\u202eb', 'a\u2066b', '\u200b', 'a\u0000', '\ufeff', 'a\u061cb']) {
      const cookie = cookieOf(await page.postForm('/session', { name }), page.cookie);
      assert.ok(!textOf((await get('/', { headers: { cookie } })).text).includes(name), JSON.stringify(name));
    }
    const marks = `a${'\u0301'.repeat(1000)}`;
    await view.send(marks);
    const [event] = await history(room);
    assert.ok(event.text.normalize('NFD').startsWith('a\u0301'));
    await view.close();
  });

  test('S-32 a room with fifty messages full of markup stays readable', { timeout: deadline(60_000) }, async () => {
    const room = freshRoom();
    const reader = await visit(node.url, `/${room}`);
    const text = '> a\n\n'.repeat(500);
    for (let i = 0; i < 50; i++) assert.ok((await say(room, { sender: 'Ola', text })).status < 300);
    const late = await visit(node.url, `/${room}`);
    assert.equal(late.snapshot.length, 50);
    await reader.socket.heartbeat();
    assert.ok(reader.socket.isOpen, 'who was there reads on');
    await Promise.all([reader, late].map(one => one.close()));
  });

  test('S-32 such a page can wait for a slow reader', { timeout: deadline(90_000) }, async () => {
    // An older configuration may have such a short queue.
    const small = await another(['--http-send-queue', '512KiB', '--chat-rate', '0']);
    const text = '"'.repeat(4000); // this text becomes the longest HTML
    await Promise.all([node, small].map(async one => {
      const room = freshRoom();
      const write = count => Promise.all(Array.from({ length: count }, () => one.post(room, text)));
      await write(50);
      const page = await Page.open(one.url, `/${room}`);
      const reader = await RawSocket.ofPage(page, { joins: false });
      reader.socket.pause();
      await reader.write(frame(TEXT, page.joinText));
      // The kernel buffers the first megabytes: up to 32 with the defaults of a new Linux.
      await until('more than 1 MiB waits in the node', async () => {
        await write(4);
        return (await one.status()).web.queued_bytes > 1.05 * 1024 * 1024;
      }, 80_000, 250);
      const { number } = await one.post(room, 'the last message');
      reader.socket.resume();
      await reader.until('the last message', () => reader.events.at(-1)?.[1].includes?.(`m-${number}`));
      assert.equal(reader.closeFrame, undefined);
      await reader.cut();
    }));
  });

  test('S-20 odd JSON gets an answer or ends its own connection only', async () => {
    const witness = await visit(node.url, `/${freshRoom()}`);
    const many = `{${Array.from({ length: 5000 }, (_, i) => `"k${i}":${i}`).join(',')}}`;
    const odd = ['[null,"1","phoenix","heartbeat",{"a":1,"a":2}]', '[null,"1","phoenix","heartbeat",-0]', '[null,"1","phoenix","heartbeat",9223372036854775808]',
      '[null,"1","phoenix","heartbeat",1e999]', '[null,"1","phoenix","heartbeat","\\ud800"]', '[null,"1","phoenix","heartbeat","\\u0000"]',
      '[null,"1","phoenix","heartbeat",{"\\u0000":1}]', `[null,"1","phoenix","heartbeat",${many}]`, `[null,"1","phoenix","heartbeat",${'['.repeat(17)}${']'.repeat(17)}]`,
      `${'['.repeat(30_000)}`, `${'{"a":'.repeat(12_000)}`, `"${'\\'.repeat(60_000)}"`, '[null,"1","phoenix","heartbeat",{}],[]', '[null,"1","phoenix","heartbeat",{}]\u0000',
      '\ufeff[null,"1","phoenix","heartbeat",{}]', 'nul', '-', '[null,"1","phoenix","heartbeat",01]', "[null,'1','phoenix','heartbeat',{}]", '[null,"1","phoenix","heartbeat",{},]',
      `[null,"${'1'.repeat(33)}","phoenix","heartbeat",{}]`, '[[],"1","phoenix","heartbeat",{}]', '[null,{"a":1},"phoenix","heartbeat",{}]', '[null,"1",7,"heartbeat",{}]',
      `[null,"1","phoenix","${'e'.repeat(60_000)}",{}]`, '[1,2,3,4,5]', '[null,null,null,null,null]', '[null,"1","phoenix","heartbeat",1E+2147483648]',
      `[null,"1","phoenix","heartbeat",${'9'.repeat(60_000)}]`, `[null,"1","phoenix","heartbeat",0.${'0'.repeat(60_000)}1]`];
    const verdicts = await Promise.all(odd.map(async text => {
      const socket = await Socket.open(node.url, { csrf: witness.page.csrf });
      socket.push(text);
      if (socket.isOpen) socket.push('[null,"after","phoenix","heartbeat",{}]');
      const verdict = await Promise.race([socket.closed.then(({ code }) => code),
        socket.frame('answer', got => got[1] === 'after').then(() => 'answered', () => socket.closeCode)]);
      await socket.cut();
      return verdict;
    }));
    verdicts.forEach((verdict, i) => assert.ok(['answered', 1002, 1003, 1007, 1008, 1009].includes(verdict), `${odd[i].slice(0, 80)}: ${verdict}`));
    // These are unusual but valid: -0, an object of many keys, a long event name, a number of many
    // digits.
    const lawful = new Set(odd.filter(text => /-0\]$|"k1":1|"eee|,0\.000/.test(text)));
    verdicts.forEach((verdict, i) => assert.equal(verdict === 'answered', lawful.has(odd[i]), `${odd[i].slice(0, 80)}: ${verdict}`));
    await witness.send('nobody else noticed');
    await witness.close();
  });
});

/* Strangers can guess a program's ids and name. Using them first must not affect the program. */
describe('a stranger who guesses what a program will send', () => {
  let trio;
  const postFrom = (localAddress, one, where, fields) => json(`${one.url}/api/rooms/${where}/messages`, {
    method: 'POST', localAddress, headers: { 'content-type': 'application/json' }, body: JSON.stringify(fields) });

  before(async () => {
    // Limits are per thread.
    trio = await Cluster.start({ nodes: 3, options: ['--http-threads', '1'] });
    others.push(trio);
    await trio.finishUpgrade();
  }, { timeout: deadline(60_000) });

  test('S-36 an id used in another room or under another name stays free', { timeout: deadline(60_000) }, async () => {
    const [one, two, three] = trio.nodes;
    const id = 'backup-2026-11-25', text = 'backup is done';
    await one.post('elsewhere', text, { sender: 'cron', id });
    const { number, index } = await two.post('ops', text, { sender: 'cron', id });
    const third = await three.post('ops', text, { sender: 'other', id });
    assert.equal(new Set([number, third.number]).size, 2);
    await trio.level();
    for (const node of trio.nodes) {
      const again = await node.post('ops', text, { sender: 'cron', id });
      assert.deepEqual([again.number, again.index], [number, index], `sent again to ${node.name}`);
      const other = await node.say('ops', 'another text', { sender: 'cron', id });
      assert.deepEqual([other.status, other.value.error], [409, 'id_used']);
    }
    const said = (await one.events()).filter(event => event.text === text);
    assert.deepEqual(said.map(({ room, sender }) => [room, sender]), [['elsewhere', 'cron'], ['ops', 'cron'], ['ops', 'other']]);
  });

  test('S-36 who writes too much under a program\'s name does not limit the program at another address', { timeout: deadline(60_000) }, async () => {
    for (const [i, node] of trio.nodes.entries()) {
      const sender = `alarm-${i}`;
      const lie = () => postFrom('127.4.0.5', node, 'ops', { sender, text: 'false alarm' });
      await until('the stranger is refused', async () => (await Promise.all(Array.from({ length: 20 }, lie))).some(({ status }) => status === 429));
      const real = await postFrom('127.4.0.6', node, 'ops', { sender, text: 'fire' });
      assert.equal(real.status, 201, `at ${node.name}: ${real.text}`);
    }
  });
});

describe('secrets and rights', () => {
  test('S-28 no answer reveals programs, files or libraries', async () => {
    for (const bytes of ['GET / HTTP/1.1\r\nHost: x\r\n\r\n', 'GET /a/b HTTP/1.1\r\nHost: x\r\n\r\n', 'BREW / HTTP/1.1\r\nHost: x\r\n\r\n', 'x\r\n\r\n', 'GET /api/rooms/x/messages?limit=x HTTP/1.1\r\nHost: x\r\n\r\n',
      'POST /session HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n', 'GET /live/websocket HTTP/1.1\r\nHost: x\r\n\r\n']) {
      const { text } = await raw(node.httpPort, bytes, { ms: 1_000, enough: got => got.includes('\r\n\r\n') });
      const head = text.split('\r\n\r\n')[0];
      assert.ok(head.length > 0);
      assert.doesNotMatch(head, /^(server|x-powered-by|via):/im);
      assert.doesNotMatch(text, /livetea\/\d|llhttp|libuv|wslay|jansson|src\/|\.c:\d|errno|0x[0-9a-f]{8}/i);
    }
  });

  test('S-50 the secret is in no argument, environment, status, log or page', async () => {
    const secret = fs.readFileSync(cluster.secretFile, 'utf8').trim();
    const proc = name => fs.readFileSync(`/proc/${node.pid}/${name}`, 'latin1');
    const places = { arguments: proc('cmdline'), environment: proc('environ'), log: node.log(), status: (await get('/status')).text, metrics: (await get('/metrics')).text, page: (await get('/')).text,
      config: (await run(['check-config', ...node.options()])).out };
    for (const [where, text] of Object.entries(places)) {
      assert.ok(text.length > 0 || where === 'environment', where);
      assert.ok(!text.includes(secret), where);
    }
    if (!slow) assert.match(proc('limits'), /^Max core file size\s+0\s+0\s/m);
  });

  test('S-50 a secret that others can read, or a cluster without one, prevents the start', async () => {
    const file = path.join(cluster.dir, 'shown');
    for (const mode of [0o640, 0o604, 0o660, 0o666, 0o620]) {
      fs.writeFileSync(file, fs.readFileSync(cluster.secretFile));
      fs.chmodSync(file, mode);
      const isOfRoot = fs.statSync(file).uid === 0;
      const { code, err } = await run(['check-config', ...node.options(['--node-secret-file', file]).filter((word, i, all) => !(all[i - 1] === '--node-secret-file' && word === cluster.secretFile) && !(word === '--node-secret-file' && all[i + 1] === cluster.secretFile))]);
      // systemd provides the secret as root's file that the service's group can read.
      if (isOfRoot && mode === 0o640) continue;
      assert.notEqual(code, 0, mode.toString(8));
      assert.match(err, /secret/);
    }
    const { code, err } = await run(['check-config', '--node-name', 'tea-1', '--node-data-dir', path.join(cluster.dir, 'nowhere'), '--http-listen', '127.0.0.1:4999',
      '--cluster-listen', '127.0.0.1:7999', '--cluster-peers', 'tea-1=127.0.0.1:7999, tea-2=127.0.0.1:7998']);
    assert.notEqual(code, 0);
    assert.match(err, /secret/);
  });

  test('S-51 only its owner can read the directory, and one process use it', async () => {
    await say(freshRoom(), { sender: 'a', text: 'something to keep', id: randomUUID() });
    const look = file => {
      const about = fs.lstatSync(file, { throwIfNoEntry: false });
      if (about === undefined) return; // renamed or deleted meanwhile
      assert.equal(about.mode & 0o077, 0, `${file} has mode ${(about.mode & 0o777).toString(8)}`);
      assert.ok(!about.isSymbolicLink());
      if (about.isDirectory()) for (const name of fs.readdirSync(file)) look(path.join(file, name));
    };
    look(node.dataDir);
    const [http, port] = await freePorts(2);
    const second = await run(['serve', ...node.options(['--http-listen', `127.0.0.1:${http}`, '--cluster-listen', `127.0.0.1:${port}`])]);
    assert.notEqual(second.code, 0);
    assert.match(second.err, /use|lock|another process/i);
    assert.ok(await node.isReady());
  });

  test('S-52 a node needs only the rights of an ordinary user', { skip: process.getuid() === 0 ? false : 'the tests do not run as root, so every test shows it' }, async () => {
    const tea = await another([]);
    await tea.stop();
    const nobody = 65534;
    const take = file => {
      fs.lchownSync(file, nobody, nobody);
      if (fs.lstatSync(file).isDirectory()) for (const name of fs.readdirSync(file)) take(path.join(file, name));
    };
    fs.chmodSync(tea.cluster.dir, 0o711);
    take(tea.dir);
    take(tea.cluster.secretFile);
    const { spawn } = await import('node:child_process');
    // Another user may not be able to read the build directory.
    const copy = path.join(tea.dir, 'livetea');
    fs.copyFileSync(program, copy);
    fs.chmodSync(copy, 0o755);
    const child = spawn(copy, ['serve', ...tea.options()], { uid: nobody, gid: nobody, stdio: ['ignore', 'ignore', 'pipe'], cwd: tea.dir });
    let said = '';
    child.stderr.on('data', text => { said += text; });
    const ended = new Promise(resolve => child.on('exit', code => resolve(code)));
    try {
      await until('it is ready', () => tea.isReady(), 20_000).catch(error => { throw new Error(`${error.message}\n${said}`); });
      assert.match(fs.readFileSync(`/proc/${child.pid}/status`, 'utf8'), /^CapEff:\t0000000000000000$/m);
      assert.doesNotMatch(said, /running as root/);
      // S-50: the memory of a process that cannot be dumped belongs to root, so other processes of
      // the same user cannot read it.
      if (!slow) assert.equal(fs.statSync(`/proc/${child.pid}/mem`).uid, 0, 'others may look into it');
      await postJson(`${tea.url}/api/rooms/plain/messages`, { sender: 'a', text: 'x', id: 'plain' }).then(answer => assert.equal(answer.status, 201));
    } finally {
      child.kill('SIGTERM');
      assert.equal(await within('end', ended, 20_000), 0, said);
    }
  });

  test('S-52 every thread has a system call filter, and root gets a warning', () => {
    const filters = task => Number(/^Seccomp_filters:\t(\d+)/m.exec(fs.readFileSync(`/proc/${task}/status`, 'utf8'))[1]);
    const threads = fs.readdirSync(`/proc/${node.pid}/task`);
    const unfiltered = threads.filter(id => filters(`${node.pid}/task/${id}`) !== filters('self') + 1);
    assert.deepEqual(unfiltered, []);
    assert.doesNotMatch(node.log(), /not filtered/);
    assert.equal(node.log().split('running as root').length - 1, process.getuid() === 0 ? 1 : 0);
  });

  test('S-53 the systemd unit restricts the node', () => {
    const unit = fs.readFileSync(path.join(top, 'deploy/livetea.service'), 'utf8');
    for (const line of ['User=_livetea', 'NoNewPrivileges=yes', 'ProtectSystem=strict', 'ProtectHome=yes', 'PrivateTmp=yes', 'PrivateDevices=yes', 'ProtectKernelTunables=yes', 'ProtectKernelModules=yes',
      'ProtectKernelLogs=yes', 'RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX', 'MemoryDenyWriteExecute=yes', 'CapabilityBoundingSet=', 'Restart=on-failure', 'StateDirectoryMode=0700', 'LimitNOFILE=65536', 'LimitCORE=0', 'MemoryMax=80%']) {
      assert.ok(unit.split('\n').includes(line), line);
    }
    assert.match(unit, /^SystemCallFilter=@system-service/m);
  });

  const hasAnalyze = spawnSync('sh', ['-c', 'command -v systemd-analyze']).status === 0;
  test('S-53 systemd rates the unit as safe', { skip: hasAnalyze ? false : 'systemd-analyze is not there' }, () => {
    const said = spawnSync('systemd-analyze', ['security', '--offline=true', '--no-pager', path.join(top, 'deploy/livetea.service')], { encoding: 'utf8', env: { ...process.env, SYSTEMD_COLORS: '0' } });
    const exposure = /exposure level for .*: ([0-9.]+)/.exec(said.stdout);
    assert.ok(exposure, `systemd-analyze says no exposure level: ${said.stdout}${said.stderr}`);
    assert.ok(Number(exposure[1]) <= 2.0, `exposure ${exposure[1]}`);
  });

  test('S-53 systemd rates the units for Caddy and the backup at most 4', { skip: hasAnalyze ? false : 'systemd-analyze is not there' }, () => {
    for (const name of ['caddy', 'backup']) {
      const unit = path.join(top, `deploy/livetea-${name}.service`);
      const said = spawnSync('systemd-analyze', ['security', '--offline=true', '--threshold=40', unit], { encoding: 'utf8' });
      assert.equal(said.status, 0, said.stdout.slice(-100) + said.stderr);
    }
  });
});
