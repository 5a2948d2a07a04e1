// Programs' servers get each event of their rooms: signed, in order, at least once, and also from
// the next leader. A receiver that fails delays no other.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import os from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { blocksOf } from '../../lib/manual.mjs';
import { postJson, request } from '../../lib/http.mjs';
import { change } from '../../lib/members.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const key = Buffer.alloc(24, 'tea');
const limit = { timeout: deadline(120_000) };
const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-receivers-'));
let cluster, token;

/* A server that keeps the events it accepts, unless `answer(response, request, body)` is set. */
class Receiver {
  constructor(tls) {
    this.got = [];
    this.ids = [];
    this.tries = 0;
    this.connections = 0;
    this.scheme = tls ? 'https' : 'http';
    this.server = (tls ? https : http).createServer(tls ?? {}, async (incoming, response) => {
      const parts = [];
      for await (const part of incoming) parts.push(part);
      const body = Buffer.concat(parts).toString();
      const { 'webhook-id': id, 'webhook-timestamp': at, 'webhook-signature': signature } = incoming.headers;
      this.tries++;
      const right = `v1,${createHmac('sha256', key).update(`${id}.${at}.${body}`).digest('base64')}`;
      if (signature !== right) response.writeHead(401).end();
      else if (this.answer) this.answer(response, incoming, body);
      else if (body.length > (this.bodyMax ?? Infinity)) response.writeHead(413).end();
      else {
        this.got.push(JSON.parse(body));
        this.ids.push(id);
        response.end('ok');
      }
    });
    this.server.on('connection', () => { this.connections++; });
  }
  async start() {
    await new Promise(resolve => { this.server.listen(0, '127.0.0.1', resolve); });
    this.url = `${this.scheme}://127.0.0.1:${this.server.address().port}/tea?from=ci`;
    return this;
  }
  stop() {
    this.server.closeAllConnections();
    this.server.close();
  }
  /* The texts in order, without those that came twice in a row. */
  texts() { return this.got.filter((event, i) => event.number !== this.got[i - 1]?.number).map(({ text }) => text); }
}

/* The server of docs/outgoing-webhooks.md. */
const page = { said: '', child: null };
async function startPage(secret) {
  const [port] = await freePorts(1);
  const code = blocksOf('outgoing-webhooks.md').find(one => one.language === 'python').text;
  page.child = spawn('python3', ['-c', code], { env: { ...process.env, KEY: secret, PORT: String(port) }, stdio: ['ignore', 'pipe', 'ignore'] });
  page.child.stdout.on('data', text => { page.said += text; });
  process.once('exit', () => page.child.kill('SIGKILL'));
  page.url = `http://127.0.0.1:${port}/`;
}

const receivers = {};
before(async () => {
  const secret = `whsec_${key.toString('base64')}`;
  await startPage(secret);
  for (const name of ['good', 'failing', 'hanging', 'moved', 'small', 'gone', 'busy', 'plain', 'open']) receivers[name] = await new Receiver().start();
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${dir}/key`, '-out', `${dir}/ca.pem`,
    '-subj', '/CN=tea', '-addext', 'subjectAltName=IP:127.0.0.1', '-days', '1'], { stdio: 'ignore' });
  receivers.private = await new Receiver({ key: fs.readFileSync(`${dir}/key`), cert: fs.readFileSync(`${dir}/ca.pem`) }).start();
  const line = (name, rooms) => `${name} ${receivers[name].url} whsec_${key.toString('base64')} ${rooms}\n`;
  const file = path.join(dir, 'hooks');
  fs.writeFileSync(file, `# receivers\n${line('good', 'ops Kitchen')}${line('failing', '*')}${line('hanging', '*')}${line('moved', '*')}${line('plain', 'id=number ops')}${line('open', '*')}` +
    `${['small', 'gone', 'busy', 'private'].map(name => line(name, 'ops')).join('')}page ${page.url} ${secret} ops\n`, { mode: 0o600 });
  cluster = await Cluster.start({ options: ['--node-hooks-file', file, '--chat-rate', '0'], env: { SSL_CERT_FILE: `${dir}/ca.pem` } });
}, limit);
after(async () => {
  await cluster?.down();
  page.child?.kill();
  for (const receiver of Object.values(receivers)) receiver.stop();
  fs.rmSync(dir, { recursive: true });
}, limit);

const say = (room, text) => until(`${text} is sent`, async () =>
  (await postJson(`${cluster.up[0].url}/api/rooms/${room}/messages`, { sender: 'Kari', text, id: text })).status === 201);
const hook = async (node, name) => (await node.status()).hooks.find(one => one.name === name);
const hasAll = (name, ...texts) => until(`${name} has ${texts}`, () => {
  const got = receivers[name].texts();
  return texts.every(text => got.includes(text));
}, 30_000);

test('a new receiver gets the events of its rooms', limit, async () => {
  await until('the leader knows that the receivers are new', async () => (await hook(await cluster.leader(), 'good'))?.number !== null, 40_000);
  receivers.failing.answer = response => response.writeHead(500).end();
  receivers.hanging.answer = () => {};
  receivers.moved.answer = response => response.writeHead(307, { location: receivers.good.url }).end();
  receivers.gone.answer = response => response.writeHead(410).end();
  receivers.busy.answer = response => response.writeHead(429, { 'retry-after': '3600' }).end();
  const unfinished = ['\r\n', 'Content-Length: 9\r\n\r\nok', ''];
  receivers.open.answer = ({ socket }) => socket.write(`HTTP/1.1 200 OK\r\n${unfinished.shift() ?? '\r\n'}`);
  receivers.small.bodyMax = 0;
  await say('ops', 'one');
  await say('lobby', 'two');
  await say('kitchen', 'three "quoted" \\ <b>');
  await hasAll('good', 'one', 'three "quoted" \\ <b>');
  assert.deepEqual(receivers.good.texts(), ['one', 'three "quoted" \\ <b>']);
});

test('a status counts even if the response never ends', limit, async () => {
  const leader = await cluster.leader();
  await until('open has everything', async () => receivers.open.tries >= 3 && (await hook(leader, 'open')).behind === 0);
  assert.equal(receivers.open.tries, 3);
});

test('the server of the documentation checks the signature and prints messages', limit, async () => {
  await until('it has the message', () => page.said === 'ops Kari one\n');
  const forged = await postJson(page.url, { number: 1000, room: 'ops', sender: 'Kari', text: 'forged' },
    { 'webhook-id': '1000', 'webhook-timestamp': String(Math.floor(Date.now() / 1000)), 'webhook-signature': 'v1,bm8=' });
  assert.equal(forged.status, 401);
  assert.equal(page.said, 'ops Kari one\n');
});

test('the status shows how far each one is, and why', limit, async () => {
  const leader = await cluster.leader();
  await until('failures are known', async () => (await hook(leader, 'failing')).problem && (await hook(leader, 'moved')).problem);
  assert.match((await hook(leader, 'failing')).problem, /answered 500/);
  assert.match((await hook(leader, 'moved')).problem, /answered 307/);
  assert.ok((await hook(leader, 'failing')).behind >= 3);
  await until('good has everything', async () => (await hook(leader, 'good')).behind === 0);
});

test('each event has an id of its own, without its number', limit, () => {
  const { ids, got } = receivers.good;
  for (const id of ids) assert.match(id, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  assert.equal(new Set(ids).size, new Set(got.map(({ number }) => number)).size);
});

test('an endpoint with a retired word in its line works, and the status warns of it', limit, async () => {
  await hasAll('plain', 'one');
  assert.equal(receivers.plain.ids[0], receivers.good.ids[0]);
  assert.match((await cluster.cli(['status', '-o', 'table'])).out, /Warning from tea-1: \S+: line 6 has id=number, which is retired/);
});

test('SSL_CERT_FILE names a private authority', limit, () => hasAll('private', 'one'));

test('a stuck webhook shows in the status and the metrics of every node', limit, async () => {
  for (const node of cluster.up) {
    await until(`${node.name} knows`, async () => (await hook(node, 'small')).stuck, 40_000);
    const { code, out } = await cluster.cli(['status', '-n', node.url, '-o', 'table']);
    assert.equal(code, 1);
    assert.match(out, /outgoing webhooks are stuck: run livetea webhooks/);
    const metrics = (await request(`${node.url}/metrics`)).text;
    assert.match(metrics, /^livetea_webhook_stuck\{name="small"\} 1$/m);
    assert.match(metrics, /^livetea_webhook_stuck\{name="good"\} 0$/m);
    assert.match(metrics, /^livetea_webhook_behind_events\{name="small"\} 3$/m);
  }
});

test('410 stops the delivery, and Retry-After delays it', limit, () => {
  assert.ok(receivers.small.tries >= 3);
  assert.deepEqual([receivers.gone.tries, receivers.busy.tries], [1, 1]);
});

test('an administrator skips an event at any node', limit, async () => {
  const leader = await cluster.leader();
  const follower = cluster.up.find(node => node !== leader);
  const webhooks = (node, ...words) => cluster.cli(['webhooks', ...words, '-n', node.url]);
  const { out } = await webhooks(leader);
  assert.match(out, /^small +0 +3 +stuck$/m);
  assert.match(out, /small does not get event 1: .* answered 413\nTo give up on that event: livetea webhooks skip small 1\n/);
  assert.match((await webhooks(follower, 'skip', 'small', '1000')).err, /There is no event 1000 yet/);
  assert.match((await webhooks(follower, 'skip', 'large', '1')).err, /no webhook with that name/);
  assert.equal((await webhooks(follower, 'skip', 'small', '1')).code, 0);
  await until('it is no longer stuck', async () => (await hook(leader, 'small')).behind === 0);
  receivers.small.bodyMax = Infinity;
});

test('the next leader goes on from there, and nothing is lost', limit, async () => {
  const told = receivers.good.got.length;
  await until('all nodes know how far good is', async () =>
    (await Promise.all(cluster.up.map(node => hook(node, 'good')))).every(({ behind }) => behind === 0));
  await (await cluster.leader()).kill();
  for (const receiver of Object.values(receivers)) receiver.answer = null;
  await say('ops', 'four');
  await hasAll('good', 'four');
  assert.deepEqual(receivers.good.got.slice(told).map(({ text }) => text), ['four']);
  await hasAll('small', 'four');
  assert.deepEqual(receivers.small.texts(), ['four']);
  for (const name of ['failing', 'hanging', 'moved']) {
    await hasAll(name, 'four');
    assert.deepEqual(receivers[name].texts(), ['one', 'two', 'three "quoted" \\ <b>', 'four'], name);
  }
});

test('cursors survive when all nodes are killed and lose their read markers', limit, async () => {
  const { good } = receivers;
  for (const node of cluster.nodes.filter(one => !one.isUp)) await node.start().ready();
  await say('ops', 'five');
  await hasAll('good', 'five');
  const told = good.got.length, { tries } = good;
  good.answer = response => response.writeHead(500).end();
  for (const text of ['six', 'seven']) await say('ops', text);
  // That takes longer than the second after which a cursor is saved.
  await until('it has failed three times', () => good.tries >= tries + 3, 30_000);
  await Promise.all(cluster.nodes.map(node => node.kill()));
  good.answer = null;
  for (const node of cluster.nodes) {
    fs.rmSync(path.join(node.dataDir, 'reads'), { force: true });
    node.start();
  }
  await hasAll('good', 'six', 'seven');
  assert.deepEqual(good.texts().slice(-4), ['four', 'five', 'six', 'seven']);
  assert.ok(good.got.slice(told).every(({ text }) => ['five', 'six', 'seven'].includes(text)), 'at most the last one is repeated');
});

test('a webhook for all rooms gets no event about a bot', limit, async () => {
  await cluster.ready();
  ({ token } = (await change(cluster, 'POST', '/api/bots', { name: 'echo' })).value);
  await say('ops', 'eight');
  await hasAll('failing', 'eight');
  assert.deepEqual(receivers.failing.got.filter(({ type }) => type), []);
});

test('an outgoing webhook that leads to an incoming one makes no loop', limit, async () => {
  const leader = await cluster.leader();
  await until('the leader knows the bot', async () => (await leader.admin('GET', '/api/bots')).value.bots.length === 1);
  const answers = [];
  receivers.good.answer = async (response, { headers }, body) => {
    const answer = await request(`${leader.url}/api/hooks/ops/${token}`, { method: 'POST', headers, body });
    answers.push(answer.text);
    response.writeHead(answer.status).end();
  };
  await say('ops', 'nine');
  await until('the event has come back', () => answers.length > 0);
  assert.equal(answers[0], 'ignored');
  assert.match(leader.log(), /webhook refused bot="echo" room="ops" status=200 cause=loop/);
  const upTo = await leader.barrier();
  assert.deepEqual((await leader.events({ upTo })).filter(({ sender }) => sender === 'echo'), []);
});

test('each of 16 receivers keeps its connection', limit, async t => {
  const all = await Promise.all(Array.from({ length: 16 }, () => new Receiver().start()));
  for (const receiver of all) {
    receiver.server.keepAliveTimeout = 0;
    t.after(() => receiver.stop());
  }
  const file = path.join(dir, 'many');
  const lines = all.map(({ url }, i) => `hook-${i} ${url} whsec_${key.toString('base64')} room-${i}\n`);
  fs.writeFileSync(file, lines.join(''), { mode: 0o600 });
  const single = await Cluster.start({ nodes: 1, options: ['--node-hooks-file', file, '--chat-rate', '0'] });
  t.after(() => single.down());
  const [node] = single.nodes;
  await until('it knows that the receivers are new', async () => (await hook(node, 'hook-15')).number !== null, 40_000);
  for (const text of ['one', 'two']) {
    for (const [i, receiver] of all.entries()) {
      await node.post(`room-${i}`, text);
      await until(`receiver ${i} has ${text}`, () => receiver.texts().includes(text));
    }
  }
  assert.deepEqual(all.map(({ connections }) => connections), Array(16).fill(1));
});

test('a file with a mistake is refused, and the message names the line', limit, async () => {
  const file = path.join(dir, 'wrong');
  const why = async text => {
    fs.writeFileSync(file, text, { mode: 0o600 });
    const { code, err } = await cluster.cli(['check-config', '--node-hooks-file', file]);
    assert.notEqual(code, 0);
    return err;
  };
  const secret = `whsec_${key.toString('base64')}`;
  assert.match(await why(`\nbuild ftp://ci.example/ ${secret} ops`), /line 2 needs a URL/);
  assert.match(await why('build https://ci.example/ secret ops'), /line 1 needs a key/);
  assert.match(await why(`build https://ci.example/ ${secret}`), /line 1 needs a room/);
  assert.match(await why(`a https://ci.example/ ${secret} *\r\na https://ci.example/ ${secret} *`), /line 2 has the name/);
});
