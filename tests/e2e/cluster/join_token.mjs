// Join tokens with `livetea serve`: a node joins with nothing but a token. A token that is
// used, expired, altered or sent elsewhere gets no secret. The cases build on each other.
import assert from 'node:assert/strict';
import { createDecipheriv, createHash, createHmac, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { after, before } from 'node:test';
import { Cluster, Node, differences, freePorts, run } from '../../lib/cluster.mjs';
import { remove, votersAre } from '../../lib/members.mjs';
import { story } from '../../lib/story.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const title = 'Tea; "hot" #1';
let cluster, first, secret, used;

async function invite(node = first, ...more) {
  const { code, out, err } = await cluster.cli(['members', 'invite', '-n', node.url, ...more]);
  assert.equal(code, 0, err);
  assert.match(out, /^lvj_[\w-]+\n$/);
  return out.trim();
}

/* A node that knows neither the secret nor a member. */
async function stranger(number) {
  const node = new Node(cluster, number, ...await freePorts(2));
  node.options = more => ['--node-name', node.name, '--node-data-dir', node.dataDir, '--http-listen', `127.0.0.1:${node.httpPort}`,
    '--cluster-listen', `127.0.0.1:${node.clusterPort}`, '--log-format', 'text', ...more];
  fs.mkdirSync(node.dir, { recursive: true });
  return node;
}

async function join(number, token, ...more) {
  const node = await stranger(number);
  cluster.nodes.push(node.start(['--cluster-join-token', token, ...more]));
  return node;
}

async function assertRefused(token, sentence, { code = 2, more = [] } = {}) {
  const node = await stranger(9), result = await run(['serve', ...node.options(['--cluster-join-token', token, ...more])]);
  assert.match(result.err, sentence);
  assert.equal(result.code, code);
  assert.deepEqual(fs.existsSync(node.dataDir) ? fs.readdirSync(node.dataDir).filter(name => name !== 'LOCK') : [], []);
}

/* Changes a token as somebody would who knows its format: with a correct check. */
function forge(token, change) {
  const bytes = Buffer.from(token.slice(4), 'base64url'), parts = { front: bytes.subarray(0, 36), address: bytes.subarray(40).toString() };
  change(parts);
  const check = createHash('sha256').update(parts.front).update(parts.address).digest().subarray(0, 4);
  return `lvj_${Buffer.concat([parts.front, check, Buffer.from(parts.address)]).toString('base64url')}`;
}

/* Listens in place of the cluster, and records all bytes in both directions. */
async function standIn(t, onSocket) {
  const heard = [], record = socket => socket.on('data', bytes => heard.push(bytes)).on('error', () => {});
  const server = net.createServer(socket => onSocket(record(socket), record));
  await new Promise(resolve => { server.listen(0, '127.0.0.1', resolve); });
  t.after(() => server.close());
  return { address: `127.0.0.1:${server.address().port}`, heard: () => Buffer.concat(heard) };
}

function assertNoSecret(bytes, token) {
  assert.ok(!bytes.includes(secret) && !bytes.includes(Buffer.from(secret, 'base64')));
  if (token) assert.ok(!bytes.includes(Buffer.from(token.slice(4), 'base64url').subarray(16, 36)), "the token's key");
}

before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0', '--cluster-name', 'office', '--ui-title', title] });
  [first] = cluster.nodes;
  secret = fs.readFileSync(cluster.secretFile, 'utf8').trim();
  for (let i = 0; i < 20; i++) await first.post('lobby', `message ${i}`);
}, limit);
after(() => cluster?.down(), limit);

const test = story('nodes join with tokens');

test('S-48 a node gets the secret and the shared settings, unreadable on the way, and votes', limit, async t => {
  used = await invite();
  assertNoSecret(Buffer.from(used.slice(4), 'base64url'));
  const relay = await standIn(t, (socket, record) => socket.pipe(record(net.connect(first.clusterPort, '127.0.0.1'))).pipe(socket));
  const token = forge(used, parts => { parts.address = relay.address; }), two = await join(2, token);
  await votersAre(cluster, 'tea-1 tea-2');
  await two.ready();
  assertNoSecret(relay.heard(), used);
  // The token alone does not decrypt the recording: hello 384, challenge 64, proof 32, one record.
  const heard = relay.heard(), length = heard.readUInt32LE(480);
  const key = createHmac('sha256', Buffer.from(used.slice(4), 'base64url').subarray(16, 36)).update('ksv').update(heard.subarray(0, 448)).digest();
  assertNoSecret(createDecipheriv('aes-128-gcm', key.subarray(0, 16), Buffer.alloc(12)).update(heard.subarray(484, 484 + length)));
  assert.equal(fs.readFileSync(path.join(two.dataDir, 'secret'), 'utf8').trim(), secret);
  assert.equal(fs.statSync(path.join(two.dataDir, 'secret')).mode & 0o777, 0o600);
  const { out } = await run(['check-config', ...two.options(['--chat-rate', '5'])]);
  assert.ok(out.includes(`title = ${title} `));
  assert.match(out, /^rate = 5 +; --chat-rate$/m);
  assert.match((await cluster.cli(['status'])).out, /the chat needs both: add a third/);

  for (const more of [['--cluster-join-token', token], []]) {
    assert.equal(await two.stop(), 0);
    await two.start(more).ready();
  }
});

test('two tokens work side by side, also when their issuer restarts and does not lead', limit, async () => {
  const two = cluster.nodes[1], tokens = [await invite(two), await invite(two)];
  await two.stop();
  await two.start().ready();
  const file = path.join(cluster.dir, 'own-secret');
  await Promise.all([join(3, tokens[0]), join(4, tokens[1], '--node-secret-file', file)]);
  await until('both vote', async () => (await first.status()).cluster.voters === 4, 30_000);
  await cluster.ready();
  assert.equal(fs.readFileSync(file, 'utf8').trim(), secret);
  await cluster.level();
  assert.deepEqual(differences(Object.fromEntries(await Promise.all(cluster.up.map(async node => [node.name, await node.events()])))), []);

  // Not even after its node has left does the token work again.
  await cluster.nodes.find(node => node.number === 4).kill();
  await remove(cluster, 'tea-4');
  await assertRefused(tokens[1], /the token has been used already/);
});

test('S-47 a used token is refused, also after a restart and at another member', limit, async () => {
  await assertRefused(used, /the token has been used already\. `livetea members invite` prints a new one/);
  await first.kill();
  await first.start().ready();
  await assertRefused(used, /the token has been used already/);
  await assertRefused(forge(used, parts => { parts.address = cluster.nodes[1].address; }), /was made by another node/);
});

test('S-47 an expired token is refused, and cannot be prolonged', limit, async () => {
  const token = await invite(first, '--expires', '1s'), expiry = Buffer.from(token.slice(4), 'base64url').readUInt32LE(12);
  await until('it has expired', () => Date.now() >= expiry * 1000);
  await assertRefused(token, /the token has expired/);
  await assertRefused(forge(token, ({ front }) => front.writeUInt32LE(expiry + 3600, 12)), /did not prove that it made this token/);
});

test('S-47 an altered token is refused', limit, async () => {
  const token = await invite();
  for (const at of [4, 30, 55, token.length - 2]) {
    await assertRefused(token.slice(0, at) + (token[at] === 'A' ? 'B' : 'A') + token.slice(at + 1), /incomplete or was altered/);
  }
  await assertRefused(token.slice(0, -4), /incomplete or was altered/);
  await assertRefused('lvt_abc', /not a join token/);
  await assertRefused(forge(token, ({ front }) => { front[20] ^= 1; }), /did not prove that it made this token/);
});

test('S-48 a stand-in that is not the cluster gets the ticket and nothing else', limit, async t => {
  const token = await invite(), other = await standIn(t, socket => socket.once('data', () => socket.write(randomBytes(64))));
  await assertRefused(forge(token, parts => { parts.address = other.address; }), /It is not the cluster, or the token was altered\. No secret was sent/);
  assert.equal(other.heard().length, 384);
  assertNoSecret(other.heard(), token);
  const [port] = await freePorts(1);
  await assertRefused(forge(token, parts => { parts.address = `127.0.0.1:${port}`; }), /nothing listens on/, { code: 1 });
});

test('a mistake on the new node does not use the token up', limit, async () => {
  await until('all are healthy', async () => (await first.status()).cluster.health === 'ok');
  const token = await invite(), file = path.join(cluster.dir, 'other-secret');
  await assertRefused(token, /tea-2 is a member already.*--node-name.*still valid/, { more: ['--node-name', 'tea-2'] });
  fs.writeFileSync(file, 'x'.repeat(40), { mode: 0o600 });
  await assertRefused(token, /is not the secret of the token's cluster/, { more: ['--node-secret-file', file] });
  await assertRefused(token, /cannot be written/, { more: ['--node-secret-file', path.join(file, 'secret')] });

  const alone = await stranger(8);
  await alone.start().ready();
  await alone.stop();
  const { code, err } = await run(['serve', ...alone.options(['--cluster-join-token', token])]);
  assert.deepEqual([code, /belongs to a cluster already/.test(err)], [2, true], err);

  await join(5, token);
  await until('it votes', async () => (await first.member('tea-5'))?.role === 'voter', 30_000);
});

/* A member's name stays taken until the token's issuer has the event "away", up to a second after
 * its end. No person is that quick. */
async function stopUntilMissed(node, issuer) {
  const isAway = one => one.node === node.name && one.event === 'away';
  const alarms = async () => JSON.stringify((await issuer.status()).events.filter(isAway));
  const earlier = await alarms();
  await node.stop();
  await until(`${issuer.name} misses ${node.name}`, async () => (await alarms()) !== earlier);
}

/* Deletes a file of a stopped member's directory, and starts the member with a new token. */
async function loseAndInvite(node, file) {
  const id = () => fs.readFileSync(path.join(node.dataDir, 'VERSION'), 'utf8').match(/^id .*/m)[0];
  const before = id(), other = cluster.up.find(one => one !== node);
  await stopUntilMissed(node, other);
  fs.rmSync(path.join(node.dataDir, file), { recursive: true });
  const token = await invite(other);
  await assertRefused(token, /is a member already/, { more: ['--node-name', node.name] });
  await node.start(['--cluster-join-token', token]).ready();
  await votersAre(cluster, 'tea-1 tea-2 tea-3 tea-5');
  await node.post('lobby', 'back again');
  await cluster.level();
  assert.deepEqual(differences({ back: await node.events(), other: await other.events() }), []);
  return { hasNewId: id() !== before };
}

test('a token brings back a member that has lost its whole directory', limit, async () => {
  assert.deepEqual(await loseAndInvite(cluster.nodes[1], '.'), { hasNewId: true });
});

test('a token brings back a member that has lost only the secret', limit, async () => {
  assert.deepEqual(await loseAndInvite(cluster.nodes[1], 'secret'), { hasNewId: false });
});

test('serve reports why a token cannot restore a damaged secret', limit, async () => {
  const node = cluster.nodes[1], issuer = cluster.up.find(one => one !== node);
  const token = await invite(issuer);
  const serve = given => run(['serve', ...node.options(['--cluster-join-token', given])]);
  const members = path.join(node.dataDir, 'MEMBERS');
  await stopUntilMissed(node, issuer);
  fs.truncateSync(path.join(node.dataDir, 'secret'), 10);
  const [port] = await freePorts(1), astray = forge(token, parts => { parts.address = `127.0.0.1:${port}`; });
  assert.match((await serve(astray)).err, new RegExp(`127.0.0.1:${port}`));
  fs.renameSync(members, `${members}.away`);
  assert.match((await serve(token)).err, /does not know the member that made this token/);
  fs.renameSync(`${members}.away`, members);
  await node.start(['--cluster-join-token', token]).ready();
});

test('a token gives no vote to a stand-by that has lost its directory', limit, async () => {
  const node = await stranger(6);
  fs.mkdirSync(node.dataDir, { mode: 0o700 });
  fs.cpSync(path.join(cluster.nodes[1].dataDir, 'secret'), path.join(node.dataDir, 'secret'));
  const member = `${first.name}=${first.address}`;
  cluster.nodes.push(node.start(['--cluster-name', 'office', '--cluster-join', member]));
  const added = await cluster.cli(['members', 'add', `${node.name}=${node.address}`]);
  assert.equal(added.code, 0, added.err);
  await loseAndInvite(await node.ready(), '.');
  await join(7, await invite(cluster.up[0])); // the issuer handles its tokens in order
  await votersAre(cluster, 'tea-1 tea-2 tea-3 tea-5 tea-7');
});
