// Limits for clients: endless messages, floods of frames, connections, and numbers of messages.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import { after, before, describe, test } from 'node:test';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { assertError, postJson, request } from '../../lib/http.mjs';
import { Page, Socket, visit } from '../../lib/phoenix.mjs';
import { CLOSE, CONTINUED, PING, PONG, RawSocket, TEXT, closing, frame } from '../../lib/raw_socket.mjs';
import { deadline, slow, until } from '../../lib/wait.mjs';

let cluster, node;
const others = []; // clusters of single tests, which are stopped at the end

before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
}, { timeout: deadline(60_000) });

after(() => Promise.all([cluster, ...others].map(one => one?.down())), { timeout: deadline(60_000) });

async function another(options) {
  const one = await Cluster.start({ nodes: 1, options });
  others.push(one);
  return one.nodes[0];
}

const fdsOf = one => fs.readdirSync(`/proc/${one.pid}/fd`).length;

describe('frames', () => {
  test('S-17 a message that never ends costs only its limit', { timeout: deadline(120_000) }, async () => {
    const page = await Page.open(node.url, '/lobby');
    const rss = () => Number(/^VmRSS:\s+(\d+) kB/m.exec(fs.readFileSync(`/proc/${node.pid}/status`, 'utf8'))[1]) * 1024;
    const count = slow ? 30 : 100;
    const before = rss();
    const sockets = await Promise.all(Array.from({ length: count }, () => RawSocket.ofPage(page)));
    // Each socket sends 60 of 64 KB and then only empty fragments.
    await Promise.all(sockets.map(socket => socket.write(frame(TEXT, Buffer.alloc(60_000, 0x20), { fin: false }))));
    await Promise.all(sockets.map(socket => socket.write(Buffer.concat(Array.from({ length: 2_000 }, () => frame(CONTINUED, '', { fin: false }))))));
    await Promise.all(sockets.map(socket => socket.write(frame(PING, 'there?'))));
    await Promise.all(sockets.map(socket => socket.until('pong', () => socket.events.some(([kind]) => kind === 'pong'))));
    const each = (rss() - before) / count;
    if (!slow) assert.ok(each <= 256 * 1024, `${Math.round(each / 1024)} KiB for each`);
    await Promise.all(sockets.map(socket => socket.write(frame(CONTINUED, Buffer.alloc(6_000, 0x20), { fin: false }))));
    await Promise.all(sockets.map(socket => socket.over(20_000)));
    for (const socket of sockets) assert.equal(socket.closeCode, 1009);
  });

  test('S-17 a million empty fragments, and one-byte fragments up to the limit', { timeout: deadline(120_000) }, async () => {
    const page = await Page.open(node.url, '/lobby');
    const empty = await RawSocket.ofPage(page);
    const some = Buffer.concat(Array.from({ length: 10_000 }, () => frame(CONTINUED, '', { fin: false })));
    await empty.write(frame(TEXT, '', { fin: false }));
    for (let i = 0; i < (slow ? 10 : 100); i++) await empty.write(some);
    await empty.write(frame(PING, 'still there?'));
    await empty.until('pong', () => empty.events.some(([kind]) => kind === 'pong'), 30_000);
    await empty.cut();
    const single = await RawSocket.ofPage(page);
    const bytes = Buffer.concat(Array.from({ length: 10_000 }, () => frame(CONTINUED, ' ', { fin: false })));
    await single.write(frame(TEXT, ' ', { fin: false }));
    for (let i = 0; i < 7 && !single.isOver; i++) await single.write(bytes);
    await single.over(20_000);
    assert.equal(single.closeCode, 1009);
  });

  test('S-18 a flood of closes gets one close', async () => {
    const page = await Page.open(node.url, '/lobby');
    const socket = await RawSocket.ofPage(page, { joins: false });
    await socket.write(Buffer.concat(Array.from({ length: 20_000 }, () => frame(CLOSE, closing(1001)))));
    await socket.over();
    assert.equal(socket.events.filter(([kind]) => kind === 'close').length, 1);
    assert.equal(socket.closeCode, 1001);
  });

  test('S-18 a flood is closed with 1008, and others still get answers', { timeout: deadline(60_000) }, async () => {
    const view = await visit(node.url, '/good');
    const page = await Page.open(node.url, '/lobby');
    // The bytes are made first, because a socket that does not join has only 15 s.
    const made = [PING, PONG].map(opcode => Buffer.concat(Array(10_000).fill(frame(opcode, 'x'.repeat(100)))));
    const floods = await Promise.all(made.flatMap(bytes => Array.from({ length: 10 }, async () =>
      ({ socket: await RawSocket.ofPage(page, { joins: false }), bytes }))));
    const flooding = Promise.all(floods.map(({ socket, bytes }) => socket.write(bytes).then(() => socket.over())));
    for (let i = 0; i < 10; i++) await view.send(`meanwhile ${i}`);
    await flooding;
    for (const { socket } of floods) {
      assert.equal(socket.closeCode, 1008);
      assert.ok(socket.events.length <= 60, `${socket.events.length} answers to a flood`);
    }
    await view.close();
  });
});

describe('connections', () => {
  test('S-21 silent connections and very slow bodies are closed', { timeout: deadline(60_000) }, async () => {
    const start = performance.now();
    const silent = await RawSocket.open(node.httpPort, { path: null });
    const dripping = await RawSocket.open(node.httpPort, { path: null });
    await dripping.write('POST /session HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 1000\r\n\r\n');
    const drip = setInterval(() => dripping.write('a'), 300);
    await Promise.all([silent, dripping].map(socket => socket.over(20_000))).finally(() => clearInterval(drip));
    assert.ok(performance.now() - start > 8_000, 'not before ten seconds');
    assert.equal(dripping.status, 408);
    assert.equal(silent.status, undefined);
  });

  test('S-23 beyond the limit idle connections are closed, and without idle ones new clients get a 503', async () => {
    const most = 40;
    const small = await another(['--http-max-connections', `${most}`, '--http-threads', '1', '--http-max-per-address', '0']);
    const page = await Page.open(small.url, '/lobby');
    const open = count => Promise.all(Array.from({ length: count }, () => RawSocket.open(small.httpPort, { path: null })));
    const ask = async socket => { // returns 0 if the node closes without an answer
      await socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
      await Promise.race([socket.until('answer', () => socket.status !== undefined).catch(() => {}), socket.closed]);
      return socket.status ?? 0;
    };
    const idle = await open(most + 20);
    await until('20 have gone for the last', () => idle.filter(socket => socket.isOver).length >= 20);
    const [last] = await open(1);
    assert.equal(await ask(last), 200);

    const pages = await Promise.all(Array.from({ length: most }, () => RawSocket.ofPage(page)));
    await Promise.all([...idle, last].map(socket => socket.over()));
    const late = await open(20);
    const refused = await Promise.all(late.map(ask));
    assert.ok(refused.every(status => status === 503 || status === 0), refused.join());
    assert.ok(refused.includes(503));
    assert.ok(pages.every(socket => !socket.isOver), 'a page stays');
    await Promise.all([...late, ...pages].map(socket => socket.cut()));
    await until('there is room again', async () => (await request(`${small.url}/livez`)).status === 200);
  });

  test('S-23 of thousands of connections from one address few are served, and other addresses still are', { timeout: deadline(120_000) }, async () => {
    const tea = await another(['--http-threads', '1']); // limits are per thread
    const count = process.env.LIVETEA_LONG === '1' ? 10_000 : 2_000;
    const room = 2 * 200; // twice the limit of one address
    const before = fdsOf(tea);
    const served = [];
    let refused = 0;
    for (let at = 0; at < count; at += 100) {
      const some = await Promise.all(Array.from({ length: 100 }, () => RawSocket.open(tea.httpPort, { path: null, localAddress: '127.6.0.1' })));
      await Promise.all(some.map(socket => socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n')));
      await Promise.all(some.map(socket => socket.until('answer', () => socket.status !== undefined, 20_000).catch(() => {})));
      const away = some.filter(({ status }) => status !== 200);
      assert.ok(away.every(({ status, isOver }) => status === 429 || isOver));
      await Promise.all(away.map(socket => socket.over(20_000)));
      served.push(...some.filter(({ status }) => status === 200));
      refused += away.length;
      assert.ok(fdsOf(tea) <= before + room + 164, `${fdsOf(tea) - before} descriptors`);
    }
    assert.equal(served.length + refused, count);
    // On a slow machine, some are closed because they are idle.
    const left = served.filter(socket => socket.isOver).length;
    assert.ok(served.length >= room && served.length <= room + left, `${served.length} were served`);
    assert.equal((await request(`${tea.url}/lobby`, { localAddress: '127.6.0.2' })).status, 200);
    await Promise.all(served.map(socket => socket.cut()));
    await until('there is room again', async () => (await request(`${tea.url}/livez`, { localAddress: '127.6.0.1' })).status === 200);
  });

  test('S-23 without descriptors the cluster continues, and pages do once there are some', { timeout: deadline(120_000) }, async () => {
    const trio = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0', '--http-max-per-address', '0'] });
    others.push(trio);
    const without = async () => {
      const leader = await trio.leader();
      const view = await visit(leader.url, '/fds');
      const limit = fdsOf(leader) + 30;
      assert.equal(spawnSync('prlimit', ['--pid', String(leader.pid), `--nofile=${limit}:`]).status, 0);
      const sockets = [];
      for (let i = 0; i < 100; i++) sockets.push(await RawSocket.open(leader.httpPort, { path: null }));
      for (let i = 0; i < 20; i++) await view.say(`without descriptors ${i}`);
      const leads = await Promise.all(trio.nodes.filter(other => other !== leader).map(async one => (await one.status()).cluster.leader === leader.name));
      assert.equal(spawnSync('prlimit', ['--pid', String(leader.pid), '--nofile=4096:']).status, 0);
      await Promise.all(sockets.map(socket => socket.cut()));
      await until('pages are served again', async () => (await request(`${leader.url}/livez`)).status === 200);
      await view.say('and with some');
      await view.close();
      return leads.every(Boolean);
    };
    // On a busy machine another node may lead for other reasons, but not three times.
    assert.ok(await without() || await without() || await without(), 'it still leads');
  });

  test('S-24 many sessions from one address share its limit of messages', { timeout: deadline(120_000) }, async () => {
    const strict = await another(['--http-threads', '1']); // each has limits of its own
    const sessions = slow ? 20 : 60;
    const views = [];
    for (let i = 0; i < sessions; i++) views.push(await visit(strict.url, '/crowd', { name: `Bot ${i}`, localAddress: '127.4.0.1' }));
    const start = performance.now();
    await Promise.all(views.map(async view => {
      for (let i = 0; i < 12; i++) await view.send(`spam ${i}`);
    }));
    const more = (performance.now() - start) / 100; // ten per second
    const { number } = JSON.parse((await postJson(`${strict.url}/api/rooms/barrier/messages`, { sender: 'barrier', text: 'here' })).text);
    const events = (await strict.events({ upTo: number })).filter(event => event.room === 'crowd');
    const bySender = new Map();
    for (const event of events) bySender.set(event.sender_id, (bySender.get(event.sender_id) ?? 0) + 1);
    assert.ok([...bySender.values()].every(count => count <= 12), 'no sender got more than its share');
    assert.ok(events.length <= 101 + more, `${events.length} messages of one address, and ${100 + more} might be`);
    assert.ok(events.length >= 60, `${events.length}`);
    const other = await visit(strict.url, '/crowd', { name: 'Elsewhere', localAddress: '127.4.0.2' });
    assert.ok((await other.send('from another address')).number);
    await Promise.all([...views, other].map(view => view.close()));
  });

  test('S-26 nothing leaks when connections break off at any point', { timeout: deadline(300_000) }, async context => {
    const page = await Page.open(node.url, '/lobby', { name: 'Kari' });
    const view = await visit(node.url, '/good');
    const join = page.joinText;
    const head = `GET ${page.socketPath} HTTP/1.1\r\nHost: x\r\nOrigin: ${node.url}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n`;
    const hello = Buffer.from('160301020001000001fc0303', 'hex'); // the start of a TLS handshake
    const states = ['', 'G', 'GET / HTTP/1.1\r\nHost', 'GET / HTTP/1.1\r\nHost: x\r\n\r\n', 'POST /session HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nabc', hello,
      head.slice(0, 40), head, Buffer.concat([Buffer.from(head), frame(TEXT, join).subarray(0, 30)]), Buffer.concat([Buffer.from(head), frame(TEXT, join)]),
      Buffer.concat([Buffer.from(head), frame(TEXT, join), frame(PING, 'x'), frame(TEXT, 'half', { fin: false })]), Buffer.from(Array.from({ length: 500 }, (_, i) => i * 7 % 256)),
      'GET /api/events?after=999999999&wait=1s HTTP/1.1\r\nHost: x\r\n\r\n', 'GET /assets/phoenix.min.js HTTP/1.1\r\nHost: x\r\n\r\n'];
    const count = process.env.LIVETEA_LONG === '1' ? 100_000 : slow ? 2_000 : 10_000;
    const settled = async what => until(what, () => {
      const open = fs.readdirSync(`/proc/${node.pid}/fd`).map(fd => { try { return fs.readlinkSync(`/proc/${node.pid}/fd/${fd}`); } catch { return ''; } });
      return open.filter(one => one.startsWith('socket:')).length <= base ? { fds: open.length } : null;
    }, 30_000, 100);
    const rss = () => Number(/^VmRSS:\s+(\d+) kB/m.exec(fs.readFileSync(`/proc/${node.pid}/status`, 'utf8'))[1]);
    let base = Infinity;
    const round = async times => {
      let next = 0;
      await Promise.all(Array.from({ length: 32 }, async () => {
        while (next < times) {
          const bytes = states[next++ % states.length];
          await new Promise(resolve => {
            const socket = net.connect(node.httpPort, '127.0.0.1');
            socket.on('error', () => {});
            socket.on('close', resolve);
            socket.on('connect', () => (bytes.length === 0 ? socket.resetAndDestroy() : socket.write(bytes, () => (next % 3 === 0 ? socket.destroy() : socket.resetAndDestroy()))));
          });
        }
      }));
    };
    base = fs.readdirSync(`/proc/${node.pid}/fd`).map(fd => { try { return fs.readlinkSync(`/proc/${node.pid}/fd/${fd}`); } catch { return ''; } }).filter(one => one.startsWith('socket:')).length;
    await round(count / 5);
    await settled('all connections are gone');
    const before = rss();
    const lines = node.log().split('\n').length;
    await round(count);
    await settled('all connections are gone again');
    const grown = rss() - before;
    context.diagnostic(`${grown} KiB more after ${count} connections`);
    if (!slow) assert.ok(grown < 4 * 1024, `${grown} KiB more after ${count} connections`);
    assert.ok(node.log().split('\n').length - lines < 200, 'the log is not flooded');
    await view.send('and all is well');
    await view.close();
  });
});

describe('messages and sockets of one client', () => {
  let limited, adminPort;
  before(async () => {
    [adminPort] = await freePorts(1);
    // Limits are per thread.
    limited = await another(['--http-threads', '1', '--http-admin-listen', `127.0.0.1:${adminPort}`]);
  }, { timeout: deadline(60_000) });

  test('ten messages are accepted at once, then people must wait (S-24)', async () => {
    const view = await visit(limited.url, '/hasty', { localAddress: '127.3.0.1' });
    const start = performance.now();
    let answer, taken = 0;
    // On a slow machine the limit rises during the test, and may be out of reach.
    for (;;) {
      if (taken > 30 && performance.now() - start > 700 * taken) return;
      answer = await view.send(`quick ${taken}`);
      if (!answer.number) break;
      taken++;
      const most = 10 + Math.floor((performance.now() - start) / 1000);
      assert.ok(taken <= most, `${taken} were taken, and ${most} might be written`);
    }
    assert.ok(taken >= 10, `${taken}`);
    assert.ok(answer.wait > 0 && answer.wait <= 1000, JSON.stringify(answer));
    const upTo = (await postJson(`${limited.url}/api/rooms/barrier/messages`, { sender: 'barrier', text: 'here' })).text;
    const events = await limited.events({ base: `http://127.0.0.1:${adminPort}`, upTo: JSON.parse(upTo).number });
    assert.equal(events.filter(event => event.room === 'hasty').length, taken);
    const other = await visit(limited.url, '/hasty', { name: 'Ola', localAddress: '127.3.0.2' });
    assert.ok((await other.send('somebody else may')).number);
    await Promise.all([view.close(), other.close()]);
  });

  test('the API has a limit for each name, and ten times that for each address', async () => {
    const say = (sender, i) => postJson(`${limited.url}/api/rooms/flood/messages`, { sender, text: 'x', id: `flood-${sender}-${i}` });
    const start = performance.now();
    const answers = await Promise.all(Array.from({ length: 150 }, (_, i) => say(`name-${i}`, i)));
    const taken = answers.filter(answer => answer.status === 201).length;
    const more = (performance.now() - start) / 100; // ten per second
    assert.ok(taken >= 95 && taken <= 101 + more, `${taken} of 150 were taken, and ${100 + more} might be`);
    const refused = answers.find(answer => answer.status !== 201);
    assert.ok(refused || more > 49, 'all were taken');
    if (!refused) return; // too slow to reach the limit
    assertError(refused, 429);
    assert.match(refused.headers['retry-after'], /^\d+$/);
  });

  test('one address has a limited number of sockets (S-23)', { timeout: deadline(60_000) }, async () => {
    const page = await Page.open(limited.url, '/lobby', { localAddress: '127.3.0.9' });
    const sockets = [];
    let refused = null;
    for (let i = 0; i < 1_000 && refused === null; i++) {
      try {
        sockets.push(await Socket.open(limited.url, { csrf: page.csrf, localAddress: '127.3.0.9' }));
      } catch (error) {
        refused = error;
      }
    }
    assert.ok(refused, 'nobody is refused');
    assert.ok(sockets.length >= 190, `${sockets.length}`);
    // The node closes sockets without a page after a while, so a slow machine may have opened more.
    await until('no more than 200 are there', () => sockets.filter(socket => socket.isOpen).length <= 200);
    if (refused.status !== undefined) assert.ok([429, 503].includes(refused.status), String(refused.status));
    const other = await Socket.open(limited.url, { csrf: page.csrf, localAddress: '127.3.0.10' });
    await Promise.all([...sockets, other].map(socket => socket.cut()));
    await until('there is room again', async () => {
      const again = await Socket.open(limited.url, { csrf: page.csrf, localAddress: '127.3.0.9' });
      return again.cut();
    });
  });
});

test('people behind a trusted proxy each have their own limit', { timeout: deadline(60_000) }, async () => {
  const proxied = await another(['--http-threads', '1', '--chat-rate', '1', '--chat-rate-window', '1h', '--http-behind-proxy', 'true',
    '--http-public-url', 'http://tea.example', '--http-trusted-proxies', '203.0.113.0/24']);
  let sent = 0;
  const accepted = async forwardedFor => {
    const answers = await Promise.all(Array.from({ length: 15 }, (_, i) => postJson(`${proxied.url}/api/rooms/lobby/messages`,
      { sender: `name-${sent++}`, text: 'x' }, { 'x-forwarded-for': forwardedFor(i) })));
    return answers.filter(answer => answer.status === 201).length;
  };
  assert.equal(await accepted(i => `192.0.2.${i}, 203.0.113.7`), 15);
  assert.equal(await accepted(i => `192.0.2.${i}, 198.51.100.1, 203.0.113.${i}`), 10, 'one client that makes up addresses');
});
