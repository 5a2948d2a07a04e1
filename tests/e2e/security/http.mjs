// Invalid HTTP requests and WebSocket frames.
import assert from 'node:assert/strict';
import net from 'node:net';
import { after, before, describe, test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { raw, request, responses, statusOf } from '../../lib/http.mjs';
import { Page, Socket, visit } from '../../lib/phoenix.mjs';
import { deadline } from '../../lib/wait.mjs';

let cluster, node;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
}, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(30_000) });

const get = (where, options) => request(node.url + where, options);

test('pages without a room are under /-/, and keep their older addresses', async () => {
  const titleOf = async where => {
    const { status, text } = await get(where);
    assert.equal(status, 200, where);
    return /<title.*?<\/title>/s.exec(text)[0];
  };
  for (const [where, older] of [['/-/home', '/'], ['/-/cluster', '/cluster']]) {
    assert.equal(await titleOf(where), await titleOf(older));
    await (await visit(node.url, where)).close();
  }
  for (const where of ['/-/nothing', '/-/1']) assert.equal((await get(where)).status, 404, where);
});

describe('invalid requests', () => {
  const head = 'GET /livez HTTP/1.1\r\nHost: x\r\n';

  test('requests that are too large are refused, and the connection is closed (S-11)', async () => {
    const cases = [
      [[414, 400], `GET /${'x'.repeat(9000)} HTTP/1.1\r\nHost: x\r\n\r\n`],
      [[431, 400], `${head}X: ${'x'.repeat(9000)}\r\n\r\n`],
      [[431, 400], `${head}${Array.from({ length: 5 }, (_, i) => `X${i}: ${'x'.repeat(4000)}\r\n`).join('')}\r\n`],
      [[431, 400], `${head}${Array.from({ length: 80 }, (_, i) => `X${i}: y\r\n`).join('')}\r\n`],
      [[413, 400], 'POST /session HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 10000000\r\n\r\n'],
    ];
    for (const [statuses, bytes] of cases) {
      const answer = await raw(node.httpPort, bytes);
      assert.ok(statuses.includes(statusOf(answer.text)), `${bytes.slice(0, 60)}: ${answer.text.slice(0, 60)}`);
      assert.equal(answer.closed, true);
      assert.equal(responses(answer.text), 1);
    }
  });

  test('valid requests can follow one another on a connection', async () => {
    const two = await raw(node.httpPort, 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\nGET /readyz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
    assert.equal(responses(two.text), 2);
    assert.equal(two.closed, true);
    const old = await raw(node.httpPort, 'GET /livez HTTP/1.0\r\nHost: x\r\n\r\n');
    assert.equal(statusOf(old.text), 200);
    assert.equal(old.closed, true, 'HTTP/1.0 closes');
  });

  test('a target may be a whole URL (RFC 9112, 3.2.2)', async () => {
    const { text } = await raw(node.httpPort, 'GET http://tea.example/livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
    assert.equal(statusOf(text), 200);
    assert.match(text, /\r\n\r\nok\n$/);
  });

  test('a head that arrives too slowly is refused (S-21)', { timeout: deadline(40_000) }, async () => {
    const socket = net.connect(node.httpPort, '127.0.0.1');
    const start = performance.now();
    let text = '';
    socket.on('data', part => { text += part; });
    socket.on('error', () => {});
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n');
    const drip = setInterval(() => socket.write('a'), 500);
    await new Promise(resolve => socket.on('close', resolve));
    clearInterval(drip);
    const took = performance.now() - start;
    assert.ok(took > 5_000 && took < deadline(16_000), `closed after ${took} ms`);
    assert.ok(text === '' || statusOf(text) === 408, text.slice(0, 50));
  });

  const upgrade = fields => `GET /live/websocket?vsn=2.0.0&_csrf_token=TOKEN HTTP/1.1\r\nHost: 127.0.0.1\r\n${fields}\r\n\r\n`;
  const good = { Origin: 'ORIGIN', Connection: 'Upgrade', Upgrade: 'websocket', 'Sec-WebSocket-Version': '13', 'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==' };
  const lines = fields => Object.entries(fields).filter(([, value]) => value !== undefined).map(([name, value]) => `${name}: ${value}`).join('\r\n');

  test('an invalid handshake is refused (S-13, S-19)', async () => {
    const page = await Page.open(node.url, '/lobby');
    const ask = async (fields, bytes = text => text) => raw(node.httpPort,
      bytes(upgrade(lines(fields)).replace('TOKEN', encodeURIComponent(page.csrf)).replace('ORIGIN', node.url)),
      { ms: 2_000, enough: text => text.includes('\r\n\r\n') });
    for (const fields of [good, { ...good, Connection: 'keep-alive, Upgrade', Upgrade: 'WebSocket' }, { ...good, Connection: 'uPGRADE', Upgrade: 'WEBSOCKET' }]) {
      const answer = await ask(fields);
      assert.equal(statusOf(answer.text), 101, lines(fields));
      assert.match(answer.text, /sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK\+xOo=/i);
      assert.doesNotMatch(answer.text, /sec-websocket-extensions/i);
    }
    assert.doesNotMatch((await ask({ ...good, 'Sec-WebSocket-Extensions': 'permessage-deflate; client_max_window_bits' })).text, /sec-websocket-extensions/i, 'S-19');
    const bad = [{ 'Sec-WebSocket-Version': '8' }, { 'Sec-WebSocket-Version': undefined }, { 'Sec-WebSocket-Key': undefined },
      { 'Sec-WebSocket-Key': 'c2hvcnQ=' }, { 'Sec-WebSocket-Key': 'not base64 at all!!!!!!!' }, { 'Sec-WebSocket-Key': 'A'.repeat(400) },
      { Connection: undefined }, { Connection: 'close' }, { Upgrade: undefined }, { Upgrade: 'h2c' }];
    for (const fields of bad) {
      const status = statusOf((await ask({ ...good, ...fields })).text);
      assert.ok([400, 426, 404].includes(status), `${JSON.stringify(fields)}: ${status}`);
    }
    const posted = await ask({ ...good, 'Content-Length': '0' }, text => text.replace(/^GET/, 'POST'));
    assert.ok([400, 405].includes(statusOf(posted.text)), posted.text.slice(0, 60));
    const withBody = await ask({ ...good, 'Content-Length': '5' }, text => `${text}hello`);
    assert.notEqual(statusOf(withBody.text), 101);
  });

  /* Opens a WebSocket and sends these bytes. Returns the received data and the close code. */
  async function frames(bytes, { ms = 4_000 } = {}) {
    const page = await Page.open(node.url, '/lobby');
    return new Promise((resolve, reject) => {
      const socket = net.connect(node.httpPort, '127.0.0.1');
      let got = Buffer.alloc(0);
      let opened = 0;
      let timer;
      const finish = closed => {
        clearTimeout(timer);
        socket.destroy();
        let code = null;
        for (let at = opened; opened && at + 2 <= got.length;) {
          let length = got[at + 1] & 127, skip = 2;
          if (length === 126) { length = got.readUInt16BE(at + 2); skip = 4; } else if (length === 127) break;
          if ((got[at] & 15) === 8 && length >= 2) code = got.readUInt16BE(at + skip);
          at += skip + length;
        }
        resolve({ code, closed, opened });
      };
      timer = setTimeout(() => finish(false), deadline(ms));
      socket.on('error', () => {});
      socket.on('close', () => finish(true));
      socket.on('connect', () => socket.write(upgrade(lines(good)).replace('TOKEN', encodeURIComponent(page.csrf)).replace('ORIGIN', node.url)));
      socket.on('data', part => {
        got = Buffer.concat([got, part]);
        const end = got.indexOf('\r\n\r\n');
        if (opened || end < 0) return;
        if (statusOf(got.toString('latin1')) !== 101) return reject(new Error(got.toString('latin1')));
        opened = end + 4;
        for (const piece of bytes) socket.write(piece);
      });
    });
  }

  const frame = (first, payload, { mask = true, length } = {}) => {
    const size = length ?? payload.length;
    let lengths;
    if (size < 126) lengths = Buffer.from([size]);
    else if (size < 65536) lengths = Buffer.from([126, size >> 8, size & 255]);
    else { lengths = Buffer.alloc(9); lengths[0] = 127; lengths.writeBigUInt64BE(BigInt(size), 1); }
    lengths[0] |= mask ? 128 : 0;
    return Buffer.concat([Buffer.from([first]), lengths, mask ? Buffer.from([0, 0, 0, 0]) : Buffer.alloc(0), payload]);
  };
  const text = (words, first = 0x81) => frame(first, Buffer.from(words));

  test('frames that break RFC 6455 close the connection (S-16, S-17, S-18)', { timeout: deadline(120_000) }, async () => {
    const beat = '[null,"1","phoenix","heartbeat",{}]';
    const utf8 = bytes => [frame(0x81, Buffer.from(bytes))];
    const cases = [
      ['an unmasked frame', [frame(0x81, Buffer.from(beat), { mask: false })], [1002]],
      ['reserved bit 1', [text(beat, 0xc1)], [1002]], ['reserved bit 3', [text(beat, 0x91)], [1002]],
      ['opcode 3', [text(beat, 0x83)], [1002]], ['opcode 11', [text(beat, 0x8b)], [1002]],
      ['a fragmented PING', [frame(0x09, Buffer.from('x'))], [1002]], ['a PING of 126 bytes', [frame(0x89, Buffer.alloc(126))], [1002]],
      ['a continuation of nothing', [text('x', 0x80)], [1002]], ['a text inside a fragmented text', [text('[', 0x01), text(beat)], [1002]],
      ['invalid UTF-8', utf8([0x22, 0xff, 0x22]), [1007]], ['a surrogate in UTF-8', utf8([0x22, 0xed, 0xa0, 0x80, 0x22]), [1007]],
      ['UTF-8 cut at the end', utf8([0x22, 0xc3]), [1007]],
      ['invalid UTF-8 across fragments', [frame(0x01, Buffer.from([0x22, 0xe2, 0x82])), frame(0x80, Buffer.from([0x28, 0x22]))], [1007]],
      ['close code 1005', [frame(0x88, Buffer.from([0x03, 0xed]))], [1002]], ['close code 1006', [frame(0x88, Buffer.from([0x03, 0xee]))], [1002]],
      ['close code 999', [frame(0x88, Buffer.from([0x03, 0xe7]))], [1002]], ['close code 5000', [frame(0x88, Buffer.from([0x13, 0x88]))], [1002]],
      ['a close of one byte', [frame(0x88, Buffer.from([0x03]))], [1002]],
      ['length 2^63-1', [Buffer.from([0x81, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0x20])], [1009, 1002]],
      ['length 2^63', [Buffer.from([0x81, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x20])], [1009, 1002]],
      ['length 2^32', [Buffer.from([0x81, 0xff, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0x20])], [1009]],
      ['one byte over the limit', [frame(0x81, Buffer.from(' '), { length: 65537 })], [1009]],
      ['a message that never ends', [frame(0x01, Buffer.alloc(40000, 0x20)), frame(0x00, Buffer.alloc(40000, 0x20))], [1009]],
      ['a PING flood', Array.from({ length: 2000 }, () => frame(0x89, Buffer.from('x'))), [1008]],
      ['a PONG flood', Array.from({ length: 2000 }, () => frame(0x8a, Buffer.from('x'))), [1008]],
      ['a binary frame', [frame(0x82, Buffer.from('x'))], [1003]],
    ];
    for (const [what, bytes, codes] of cases) {
      const { code, closed } = await frames(bytes);
      assert.ok(codes.includes(code), `${what}: close code ${code}`);
      assert.equal(closed, true, `${what}: still open`);
    }
    assert.equal((await frames([frame(0x88, Buffer.from([0x03, 0xe9]))])).closed, true, 'a proper close is answered and done');
    // Many small fragments are valid until their total exceeds the limit.
    const many = await frames([text('[', 0x01), ...Array.from({ length: 70_000 }, () => text(' ', 0x00))], { ms: 10_000 });
    assert.ok([1008, 1009].includes(many.code), `70,000 fragments: ${many.code}`);
    assert.equal((await get('/livez')).status, 200);
  });

  test('a socket that never joins is closed (S-21)', { timeout: deadline(40_000) }, async () => {
    const page = await Page.open(node.url, '/lobby');
    const socket = await Socket.open(node.url, { csrf: page.csrf });
    const start = performance.now();
    const { code } = await socket.closed;
    const took = performance.now() - start;
    assert.ok(took > 10_000 && took < deadline(25_000), `closed after ${took} ms`);
    assert.notEqual(code, 1000);
  });
});
