// The HTTP API: messages, the history, status, metrics and administration.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { assertError, json, post, postJson, raw, request, responses, statusOf } from '../../lib/http.mjs';
import { deadline, until } from '../../lib/wait.mjs';

let cluster, node; // a node without a rate limit
let other, limited, adminPort; // a node with an admin listener
before(async () => {
  [adminPort] = await freePorts(1);
  [cluster, other] = await Promise.all([
    Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] }),
    Cluster.start({ nodes: 1, options: ['--http-admin-listen', `127.0.0.1:${adminPort}`] })]);
  [node] = cluster.nodes;
  [limited] = other.nodes;
}, { timeout: deadline(60_000) });
after(() => Promise.all([cluster?.down(), other?.down()]), { timeout: deadline(30_000) });

const say = (room, fields, headers) => postJson(`${node.url}/api/rooms/${room}/messages`, fields, headers);
const get = (where, options) => request(node.url + where, options);

describe('the API', () => {
  test('P1 P3: a message is committed, and its id always gives the same number', async () => {
    const first = await say('robots', { sender: 'robot', text: 'hello', id: '018f7c9e-0000-7000-8000-0000000000aa' });
    assert.equal(first.status, 201);
    assert.match(first.headers['content-type'], /^application\/json/);
    const value = JSON.parse(first.text);
    assert.ok(Number.isInteger(value.number) && Number.isInteger(value.index));
    assert.match(value.at, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/);
    const again = await say('robots', { sender: 'robot', text: 'hello', id: '018f7c9e-0000-7000-8000-0000000000aa' });
    assert.equal(again.status, 201);
    assert.equal(JSON.parse(again.text).number, value.number);
    assertError(await say('robots', { sender: 'robot', text: 'other', id: '018f7c9e-0000-7000-8000-0000000000aa' }), 409, 'id_used');
    assertError(await say('robots', { sender: 'other', text: 'hello', id: '018f7c9e-0000-7000-8000-0000000000aa' }), 409, 'id_used');
    assertError(await say('robots2', { sender: 'robot', text: 'hello', id: '018f7c9e-0000-7000-8000-0000000000aa' }), 409, 'id_used');
    const key = JSON.parse((await say('robots', { sender: 'robot', text: 'keyed', id: 'order 17' })).text).number;
    assert.equal(JSON.parse((await say('robots', { sender: 'robot', text: 'keyed', id: 'order 17' })).text).number, key);
    assert.ok(JSON.parse((await say('robots', { sender: 'robot', text: 'no id' })).text).number > key);
  });

  test('P6: bad input gets a clear error and changes nothing', async () => {
    const before = await node.barrier();
    const cases = [
      [422, { sender: 'a', text: '' }], [422, { sender: 'a', text: '  \n' }],
      [422, { sender: 'a', text: 'x'.repeat(4001) }], [422, { sender: '', text: 'x' }], [422, { sender: 'x'.repeat(41), text: 'x' }],
      [422, { sender: 'a\u0007', text: 'x' }], [[400, 422], { sender: 'a', text: 'x', id: 'x'.repeat(65) }], [[400, 422], { sender: 'a', text: 'x', id: '' }],
      [[400, 422], { sender: 'a' }], [[400, 422], { text: 'x' }], [[400, 422], { sender: 7, text: 'x' }], [[400, 422], { sender: 'a', text: ['x'] }],
      [[400, 422], { sender: 'a', text: 'x', id: 7 }], [[400, 422], { sender: null, text: null }],
      [400, ''], [400, '{'], [400, '[]'], [400, '"x"'], [400, 'null'], [400, '{"sender":"a","text":"x"} x'], [400, '{"sender":"a","text":"\\ud800"}'],
      [400, '\ufeff{"sender":"a","text":"x"}'], [400, `${'['.repeat(3000)}${']'.repeat(3000)}`], [400, '{"sender":"a","text":"x","n":1e999}'],
    ];
    for (const [status, body] of cases) {
      const answer = await say('bad', body);
      assert.ok([status].flat().includes(answer.status), `${JSON.stringify(body).slice(0, 80)}: ${answer.status} ${answer.text}`);
      assertError(answer, answer.status);
    }
    const large = await say('bad', { sender: 'a', text: 'x'.repeat(70_000) }).catch(() => ({ status: 413 }));
    assert.ok([413, 422].includes(large.status));
    assertError(await post(`${node.url}/api/rooms/bad/messages`, Buffer.from('{"sender":"a","text":"\xff\xfe"}', 'latin1'), { 'content-type': 'application/json' }), 400);
    for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'multipart/form-data', undefined]) {
      const answer = await post(`${node.url}/api/rooms/bad/messages`, '{"sender":"a","text":"x"}', type ? { 'content-type': type } : {});
      assertError(answer, 415);
    }
    assert.equal((await say('bad', { sender: 'a', text: 'fine', id: 'charset' }, { 'content-type': 'application/json; charset=utf-8' })).status, 201);
    assertError(await say('bad', { sender: 'a', text: 'x' }, { origin: 'http://evil.example' }), 403);
    assertError(await say('bad', { sender: 'a', text: 'x' }, { origin: 'null' }), 403);
    for (const room of ['cluster', '-x', 'x'.repeat(65), '%FF', 'a%2Fb']) {
      const answer = await say(room, { sender: 'a', text: 'x' });
      assert.ok([400, 404, 422].includes(answer.status), `${room}: ${answer.status}`);
    }
    assert.equal(await node.barrier(), before + 2, 'one was taken');
  });

  test('messages can be read in order, in pages, and with a long poll', async () => {
    for (let i = 1; i <= 30; i++) await say('pages', { sender: 'a', text: `n${i}`, id: `pages-${i}` });
    const read = async query => (await json(`${node.url}/api/rooms/pages/messages${query}`)).value.messages;
    const all = await read('?limit=500');
    assert.deepEqual(all.map(message => message.text), Array.from({ length: 30 }, (_, i) => `n${i + 1}`));
    for (const key of ['number', 'sender', 'text', 'at', 'id']) assert.ok(key in all[0], key);
    const numbers = all.map(message => message.number);
    assert.deepEqual((await read(`?after=${numbers[9]}&limit=5`)).map(message => message.number), numbers.slice(10, 15));
    assert.deepEqual((await read(`?before=${numbers[9]}&limit=5`)).map(message => message.number), numbers.slice(4, 9));
    assert.deepEqual(await read(`?after=${numbers.at(-1)}`), []);
    const waiting = read(`?after=${numbers.at(-1)}&wait=20s`);
    await say('pages', { sender: 'a', text: 'awaited', id: 'pages-31' });
    assert.deepEqual((await waiting).map(message => message.text), ['awaited']);
    const start = performance.now();
    assert.deepEqual(await read(`?after=${numbers.at(-1) + 1_000_000}&wait=300ms`), []);
    assert.ok(performance.now() - start > 250);
    for (const query of ['?limit=0', '?limit=501', '?limit=x', '?after=-1', '?after=x', '?wait=31s', '?wait=x', '?before=', '?after=99999999999999999999']) {
      assertError(await get(`/api/rooms/pages/messages${query}`), 400);
    }
    const empty = await json(`${node.url}/api/rooms/never-used/messages`);
    assert.deepEqual(empty.value.messages, []);
  });

  test('rooms are listed with their last message', async () => {
    await say('listed', { sender: 'a', text: 'the last word', id: 'listed-1' });
    const list = await until('the room is listed', async () => {
      const { value } = await json(`${node.url}/api/rooms`);
      return value.rooms.find(room => room.room === 'listed');
    });
    assert.equal(list.messages, 1);
    assert.equal(list.last.text, 'the last word');
    assert.equal(typeof list.here, 'number');
  });

  test('the history has one object per line, no gaps, and digests', async () => {
    const { number } = await node.post('history', 'line\nbreak "quoted" \\ 🍵 \u2028');
    const answer = await get('/api/events?after=0&limit=10');
    assert.match(answer.headers['content-type'], /ndjson/);
    const events = await node.events({ upTo: number });
    assert.deepEqual(events.map(event => event.number), events.map((_, i) => i + 1));
    const last = events.at(-1);
    assert.deepEqual(Object.keys(last).filter(key => key !== 'ts_offset').sort(),
      ['at', 'digest', 'id', 'index', 'number', 'room', 'salt', 'sender', 'sender_id', 'seq', 'text', 'v'].sort());
    assert.equal(last.text, 'line\nbreak "quoted" \\ 🍵 \u2028');
    assert.match(last.digest, /^[0-9a-f]{32,}$/);
    assert.equal(new Set(events.map(event => event.digest)).size, events.length);
    const waiting = request(`${node.url}/api/events?after=${last.number}&limit=10&wait=20s`);
    await say('history', { sender: 'a', text: 'awaited', id: 'history-2' });
    assert.match((await waiting).text, /awaited/);
    for (const query of ['?after=x', '?limit=0', '?limit=1000000000', '?wait=x']) assertError(await get(`/api/events${query}`), 400);
  });

  test('an invalid method gets the list of valid ones; HEAD has no body (S-15)', async () => {
    for (const where of ['/', '/lobby', '/status', '/metrics', '/livez', '/readyz', '/api/rooms', '/robots.txt', '/assets/app.js']) {
      const head = await raw(node.httpPort, `HEAD ${where} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
      const [top_, body] = head.text.split('\r\n\r\n');
      assert.match(top_, /^HTTP\/1\.1 200 /, where);
      assert.equal(body, '', where);
    }
    for (const method of ['OPTIONS', 'TRACE', 'PUT', 'PATCH', 'DELETE', 'BREW']) {
      for (const where of ['/', '/status', '/api/rooms', '/assets/app.js']) {
        const answer = await raw(node.httpPort, `${method} ${where} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
        const status = statusOf(answer.text);
        assert.ok([405, 400, 501].includes(status), `${method} ${where}: ${status}`);
        if (status === 405) assert.match(answer.text, /\r\nallow: [A-Z, ]+\r\n/i);
      }
    }
    assert.ok([400, 405].includes(statusOf((await raw(node.httpPort, 'CONNECT x:1 HTTP/1.1\r\nHost: x:1\r\n\r\n')).text)));
    assertError(await get('/api/nothing'), 404);
    assertError(await post(`${node.url}/api/search`, '{}', { 'content-type': 'application/json' }), 405);
  });
});

describe('operators', () => {
  test('/livez and /readyz', async () => {
    assert.equal((await get('/livez')).text.trim(), 'ok');
    assert.equal((await get('/readyz')).status, 200);
    const verbose = await get('/readyz?verbose');
    assert.match(verbose.text, /^\[\+\]leader ok$/m);
    for (const check of ['leader', 'caught_up', 'disk', 'not_draining', 'joined']) assert.match(verbose.text, new RegExp(`^\\[\\+\\]${check} ok$`, 'm'));
  });

  test('/status has every documented field', async () => {
    const answer = await json(`${node.url}/status`);
    assert.equal(answer.status, 200);
    const status = answer.value;
    const fields = {
      cluster: ['name', 'health', 'sentence', 'leader', 'term', 'voters', 'voters_up', 'may_fail', 'leader_changes', 'waiting_for', 'history_copies', 'changing'],
      node: ['name', 'id', 'role', 'version', 'commit', 'pid', 'started_at', 'uptime_seconds', 'draining', 'ready', 'http', 'address', 'data_dir', 'disk_full', 'joining'],
      raft: ['state', 'term', 'voted_for', 'last_index', 'commit_index', 'applied_index', 'snapshot_index', 'log_first_index', 'snapshots', 'snapshot_max_ms', 'pending', 'last_contact_ms'],
      chat: ['events', 'rooms', 'present', 'messages_per_second'],
      web: ['browsers', 'subscriptions', 'queued_bytes', 'closed'],
      latency_ms: ['commit_p50', 'commit_p99', 'fsync_p50', 'fsync_p99', 'push_p99'],
    };
    for (const [part, names] of Object.entries(fields)) {
      for (const name of names) assert.ok(name in status[part], `${part}.${name}`);
    }
    for (const name of ['client', 'slow', 'protocol', 'drain', 'idle', 'limit']) assert.equal(typeof status.web.closed[name], 'number', name);
    for (const name of ['name', 'address', 'http', 'role', 'state', 'away_seconds', 'applied_index', 'number', 'behind', 'rtt_ms', 'browsers', 'disk_bytes', 'version']) {
      assert.ok(name in status.members[0], `members.${name}`);
    }
    assert.ok(Array.isArray(status.events));
    assert.equal(status.backfill, null);
    assert.equal(status.cluster.sentence, 'This is the only node. If it fails, the chat stops.');
    assert.equal(status.cluster.health, 'ok');
    assert.equal(status.node.pid, node.pid);
    assert.ok((await get('/status?pretty')).text.split('\n').length > 20);
  });

  test('/metrics has every documented metric, in valid lines', async () => {
    const answer = await get('/metrics');
    assert.match(answer.headers['content-type'], /^text\/plain; version=0\.0\.4/);
    const types = new Map([...answer.text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name, type]));
    const wanted = `build_info ready raft_has_leader raft_is_leader raft_term raft_leader_changes_total raft_last_index raft_commit_index
      raft_applied_index raft_snapshot_index raft_pending_entries commands_total command_duration_seconds events_total
      disk_fsync_duration_seconds push_duration_seconds websocket_connections websocket_queued_bytes websocket_opened_total
      websocket_closed_total websocket_received_bytes_total websocket_sent_bytes_total websocket_sent_frames_total http_requests_total
      http_request_duration_seconds views rooms people_present store_size_bytes store_free_bytes
      backfill_events_total snapshots_total history_missing_events history_copies disk_full
      loop_delay_seconds`.split(/\s+/).map(name => `livetea_${name}`)
      .concat('process_cpu_seconds_total process_resident_memory_bytes process_open_fds process_max_fds process_start_time_seconds'.split(' '));
    assert.deepEqual(wanted.filter(name => !types.has(name)), []);
    const series = new Set();
    for (const line of answer.text.split('\n')) {
      if (line === '' || line.startsWith('#')) continue;
      const [, name, labels = '', value] = /^([a-z_]+)(\{[^}]*\})? (NaN|[+-]?Inf|[+-]?[0-9.e+-]+)$/.exec(line) ?? assert.fail(line);
      assert.ok(!series.has(name + labels), `${name}${labels} twice`);
      series.add(name + labels);
      const base = name.replace(/_(bucket|sum|count)$/, '');
      const type = types.get(name) ?? types.get(base);
      assert.ok(type, `${name} has a type`);
      if (type === 'counter') assert.match(name, /_total$/);
      assert.ok(Number.isFinite(Number(value)) || /Inf|NaN/.test(value));
    }
    assert.equal(answer.text.at(-1), '\n');
    assert.ok(!/lobby|Kari|127\.0\.0\.1/.test(answer.text), 'no room, user or address is a label');
  });

  test('changes need the bearer token, even on loopback (S-30, S-31)', async () => {
    const token = node.cluster.token();
    const wrong = [undefined, '', 'Bearer', 'Bearer ', 'Bearer x', `Bearer ${'0'.repeat(64)}`, 'Basic YTpi', `Bearer ${'x'.repeat(7000)}`,
      token, `Basic ${token}`, `Bearer ${token}x`, `Bearer ${token.slice(1)}`, `Bearer ${token.toLowerCase()}`];
    for (const [method, where] of [['POST', 'transfer'], ['POST', 'drain'], ['POST', 'members'], ['POST', 'members/tea-9'],
      ['DELETE', 'members/tea-9'], ['GET', 'backup'], ['GET', 'backup?from=1&to=1'], ['HEAD', 'backup']]) {
      for (const authorization of wrong) {
        const answer = await get(`/api/cluster/${where}`, { method, body: method === 'POST' ? '{}' : undefined,
          headers: { ...(authorization === undefined ? {} : { authorization }), 'content-type': 'application/json' } });
        assert.equal(answer.status, 401, `${method} ${where}: ${authorization}`);
        assert.equal(answer.headers['www-authenticate'], 'Bearer');
        if (method !== 'HEAD') assert.equal(JSON.parse(answer.text).error, 'unauthorized');
        assert.equal(Object.keys(answer.headers).find(name => name.startsWith('access-control')), undefined);
      }
    }
    // A token of a megabyte exceeds the limit of the head, which is checked before the token.
    const { text, closed } = await raw(node.httpPort, `POST /api/cluster/drain HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${'x'.repeat(1024 * 1024)}\r\n\r\n`);
    // The status is 0 if the node closed the connection during the request.
    assert.ok([431, 0].includes(statusOf(text)), text);
    assert.ok(closed && responses(text) <= 1, text);
    assert.equal((await node.status()).node.draining, false);
  });

  test('requests of administrators are checked', async () => {
    const headers = { authorization: `Bearer ${node.cluster.token()}` };
    for (const [method, where, body, status, error] of [
      ['POST', 'transfer', [], 400, 'bad_body'], ['POST', 'transfer', { to: 'no such name' }, 400, 'bad_body'],
      ['POST', 'drain', { timeout_ms: -1 }, 400, 'bad_body'], ['POST', 'drain', { timeout: 1 }, 400, 'bad_body'],
      ['POST', 'drain?x=1', {}, 400, 'bad_parameter'],
      ['POST', 'members', { name: 'tea-9' }, 400, 'bad_body'], ['POST', 'members', { name: 'tea-9', address: '10.0.0.9' }, 400, 'bad_body'],
      ['POST', 'members', { name: 'a=1.2.3.4:5,b', address: '10.0.0.9:1' }, 400, 'bad_body'],
      ['POST', 'members/tea-9', { role: 'king' }, 400, 'bad_body'], ['DELETE', 'members/..%2f', undefined, 404, 'not_found'],
      ['GET', 'members', undefined, 405, 'method_not_allowed'], ['PUT', 'drain', {}, 405, 'method_not_allowed'],
      ['GET', 'backup?from=1', undefined, 400, 'bad_parameter'], ['GET', 'backup?from=2&to=1', undefined, 400, 'bad_parameter'],
      ['GET', 'backup?from=1&to=999999999', undefined, 404, 'no_such_number'], ['GET', 'nothing', undefined, 404, 'not_found']]) {
      const answer = await node.admin(method, where, body);
      assert.equal(answer.status, status, `${method} ${where}: ${answer.text}`);
      assert.equal(answer.value.error, error);
      assert.match(answer.value.message, /^[A-Z'].*\.$/);
    }
    const form = await post(`${node.url}/api/cluster/drain`, 'timeout_ms=1', { ...headers, 'content-type': 'application/x-www-form-urlencoded' });
    assert.equal(form.status, 415);
    assert.equal((await postJson(`${node.url}/api/cluster/drain`, '{', headers)).status, 400);
    assert.equal((await postJson(`${node.url}/api/cluster/drain`, {}, { ...headers, origin: 'http://elsewhere.example' })).status, 403);
    assert.equal((await node.status()).node.draining, false);
  });

  test('with an admin listener, the public port does not serve its paths (S-30)', async () => {
    const admin = `http://127.0.0.1:${adminPort}`;
    const headers = { authorization: `Bearer ${other.token()}` };
    for (const where of ['/status', '/metrics', '/api/events']) {
      assert.equal((await request(limited.url + where)).status, 404, where);
      assert.equal((await request(admin + where)).status, 200, where);
    }
    // The paths do not exist here, even with a token. Other methods get a 404 as well, because a
    // 405 would reveal them.
    for (const [method, where] of [['POST', 'drain'], ['POST', 'transfer'], ['DELETE', 'members/tea-1'], ['GET', 'backup'], ['PUT', 'drain'], ['GET', 'members']]) {
      assert.equal((await request(`${limited.url}/api/cluster/${where}`, { method, headers })).status, 404, `${method} ${where}`);
    }
    assert.equal((await post(`${limited.url}/api/cluster/drain`, '', {})).status, 404);
    assert.equal((await post(`${admin}/api/cluster/drain`, '', {})).status, 401);
    assert.equal((await request(`${admin}/api/cluster/backup`, { headers })).status, 200);
    assert.equal((await request(`${limited.url}/livez`)).status, 200);
    assert.equal((await request(`${limited.url}/lobby`)).status, 200);
  });

  test('errors and logs reveal nothing about people or internals (S-27, S-28)', async () => {
    await get('/lobby%0d%0aInjected:%20yes');
    await get('/', { headers: { 'user-agent': 'x\x1b[31m', cookie: 'livetea=secret-cookie-value' } }).catch(() => {});
    await say('private', { sender: 'Secret Sender', text: 'secret text', id: 'secret-id' });
    const log = node.log();
    for (const word of ['secret-cookie-value', 'secret text', 'Secret Sender', '\x1b', '\r\nInjected']) assert.ok(!log.includes(word), word);
    const missing = await get('/a/b/c');
    assert.ok(!/\.c:\d+|0x[0-9a-f]{6}|\/work|\/usr/.test(missing.text));
  });
});
