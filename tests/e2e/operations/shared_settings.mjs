// `livetea config` changes settings for all nodes. The cases build on each other.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, before } from 'node:test';
import { Cluster, Node, freePorts, run } from '../../lib/cluster.mjs';
import { transfer } from '../../lib/files.mjs';
import { request } from '../../lib/http.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { CONTACT, PushService } from '../../lib/push_service.mjs';
import { story } from '../../lib/story.mjs';
import { subscribe } from '../../lib/subscribers.mjs';
import { addPerson, askOnce, enable, must } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const { OidcProvider, clientSecret } = await import('../../lib/providers.mjs');
const { Visitor } = await import('../../lib/provider_team.mjs');

const limit = { skip, timeout: deadline(90_000) };
const key = Buffer.alloc(24, 'tea'), oldKey = Buffer.alloc(24, 'old');
const delivered = [];
const receiver = http.createServer(async (incoming, response) => {
  let body = '';
  for await (const part of incoming) body += part;
  const { 'webhook-id': id, 'webhook-timestamp': at, 'webhook-signature': signature } = incoming.headers;
  const isSigned = signature === `v1,${createHmac('sha256', key).update(`${id}.${at}.${body}`).digest('base64')}`;
  if (isSigned) delivered.push(JSON.parse(body).text);
  response.writeHead(isSigned ? 200 : 401).end();
});
let cluster, elsewhere, provider, service, kari;

async function config(words, input, at = cluster) {
  const { code, out, err } = await at.cli(['config', ...words.split(' ')], { input });
  assert.equal(code, 0, err);
  return out;
}
const hooksWith = secret => `\ufeff# ours\r\nci http://127.0.0.1:${receiver.address().port}/ whsec_${secret.toString('base64')} ops\r\n`;
const uploadOf = async (node, size) => (await transfer(node, 'POST /api/uploads?name=a', Buffer.alloc(size), { token: kari })).status;
const onAll = (what, look) => Promise.all(cluster.up.map(node => until(`${node.name} ${what}`, () => look(node), 20_000, 100)));
const statusText = async node => (await cluster.cli(['status', '-n', node.url])).out.replace(/\s+/g, ' ');
const names = (sentence, node = cluster.nodes[0]) => until(`status says ${sentence}`, async () => sentence.test(await statusText(node)), 20_000, 200);
const exitsWith = code => until(`status exits with ${code}`, async () => (await cluster.cli(['status'])).code === code, 20_000, 200);
const isQuiet = () => onAll('names no setting', async node => !/shared|differs/.test(await statusText(node)));
const titleOf = async node => /<title[^>]*>([^<]*)/.exec((await request(`${node.url}/-/sign-in`)).text)[1];
const say = (node, text) => must(node, 'POST /api/rooms/ops/messages', kari, { text });

async function restart(node, options = []) {
  assert.equal(await node.stop(), 0, node.logTail(40));
  await node.start(options).ready();
}

before(async () => {
  if (skip) return;
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  service = await PushService.start();
  cluster = await Cluster.prepare({ nodes: 3 });
  elsewhere = await Cluster.prepare({ nodes: 1 });
  // Shared webhooks need a public URL.
  for (const node of [...cluster.nodes, ...elsewhere.nodes]) node.env = { LIVETEA_HTTP_PUBLIC_URL: node.url };
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  provider = await new OidcProvider().start([...cluster.nodes, ...elsewhere.nodes].map(node => `${node.url}/-/oidc`));
  await onAll('can share settings', async node => (await node.status()).cluster.format >= 4);
}, limit);

after(async () => {
  receiver.closeAllConnections();
  receiver.close();
  await Promise.all([service?.stop(), provider?.stop(), elsewhere?.down(), cluster?.down()]);
}, limit);

const test = story('an operator shares settings', { skip });

test('a limit holds on all nodes at once, also without accounts', limit, async () => {
  assert.equal(await config('set files.max_size 1kb chat.message_max 50 chat.rate 0'),
    'chat.message_max = 50\nchat.rate = 0\nfiles.max_size = 1KiB\nNo restart is needed.\n');
  await onAll('refuses a large file', async node => await uploadOf(node, 1025) === 413);
  for (const node of cluster.nodes) {
    assert.equal(await uploadOf(node, 1024), 201);
    assert.equal((await node.say('ops', 'x'.repeat(51))).status, 422);
    for (let i = 0; i < 12; i++) assert.equal((await node.say('ops', `fast ${i}`)).status, 201);
  }
  assert.equal(await config('get files.max_size'), '1KiB\n');
  const checked = await run(['check-config', ...cluster.nodes[1].options()]);
  assert.match(checked.out, /max_size = 1KiB +; the cluster, by `livetea config set`/);

  assert.match(await config('unset files.max_size'), /^files.max_size = 100MiB {2}; not shared\n/);
  await onAll('takes it again', async node => await uploadOf(node, 1025) === 201);
  assert.equal(await config('get chat.message_max'), '50\n');
});

test('every node judges by a change as soon as it has returned, and none differs', limit, async () => {
  for (const [i, at] of [...cluster.nodes, ...cluster.nodes].entries()) {
    const most = i % 2 === 0 ? 60 : 50, isRaised = most === 60;
    assert.equal((await at.admin('PATCH', 'settings', { 'chat.message_max': `${most}`, 'files.max_size': `${most}KiB` })).status, 200);
    await Promise.all(cluster.nodes.map(async node => {
      const [said, uploaded, status] = await Promise.all([node.say('ops', 'x'.repeat(55)), uploadOf(node, 55 * 1024), node.status()]);
      assert.deepEqual([said.status, uploaded], isRaised ? [201, 201] : [422, 413], `set at ${at.name}, used at ${node.name}`);
      assert.doesNotMatch(JSON.stringify(status), /differs/);
    }));
  }
  await config('unset files.max_size');
});

test('a bad value or name changes nothing, and gets a sentence', limit, async () => {
  const earlier = await config('get');
  for (const [words, sentence, input] of [
    ['set chat.rate 7 files.max_size lots', /files.max_size = lots: must be a size/],
    ['set files.max_size 500', /this means bytes/],
    ['set files.max_sise 1M', /Did you mean files.max_size\?/],
    ['set max_size 1M', /Did you mean files.max_size\?/],
    ['set files.dir /tmp', /belongs to one node/],
    ['set backup.command true', /belongs to one node/],
    ['set caddy.key_file /tmp/key', /belongs to one node/],
    ['set node.hooks_file /tmp/hooks', /share its content as node.hooks/],
    ['set accounts.oidc_issuer https://id.example', /needs oidc_client_id/],
    ['set accounts.oidc_secret visible', /pass it as input/],
    ['set ui.timezone Europe/Nowhere', /no such time zone/],
    ['set ui.title -', /must be one line/, 'Tea\ncluster.name=other'],
    ['set ui.title -', /the value is empty/, '\n'],
    ['set node.hooks -', /line 1 needs a key/, 'ci http://127.0.0.1:1/ whsec_short ops'],
    ['set node.hooks -', /line 2 has id=number, which is retired/, hooksWith(key).replace(' ops', ' id=number ops')],
    ['set node.hooks -', /16 KiB/, '# comment\n'.repeat(1600)],
    ['set ui.title Our Tea', /Put quotes around/],
    ['get files.dir', /no shared setting/],
  ]) {
    const { code, err } = await cluster.cli(['config', ...words.split(' ')], { input });
    assert.match(err, sentence);
    assert.ok(code === 1 || code === 2, words);
  }
  for (const body of [{}, [], { 'chat.rate': 5 }]) assert.equal((await cluster.admin('PATCH', 'settings', body)).status, 422);
  assert.equal(await config('get'), earlier);
});

test('of changes at the same time, each is kept or refused', limit, async () => {
  const keys = ['files.per_day', 'files.stranger_per_day', 'files.max_size'];
  for (const value of ['71MiB', '72MiB', '73MiB']) {
    const answers = await Promise.all(cluster.nodes.map((node, i) => node.admin('PATCH', 'settings', { [keys[i]]: value })));
    const all = await config('get');
    assert.ok(answers.some(({ status }) => status === 200));
    answers.forEach(({ status }, i) => assert.equal(all.includes(`${keys[i]} = ${value}\n`), status === 200, `${status}: ${all}`));
  }
  await config(`unset ${keys.join(' ')}`);
});

test('only the operator reads or changes them', limit, async () => {
  await enable(cluster);
  kari = await addPerson(cluster, 'kari', { role: 'admin' });
  for (const token of [null, kari]) {
    assert.ok([401, 403].includes((await askOnce(cluster.up[0], 'GET /api/cluster/settings', token)).status));
    assert.ok([401, 403].includes((await askOnce(cluster.up[0], 'PATCH /api/cluster/settings', token, { 'chat.rate': '1' })).status));
  }
  assert.match((await cluster.cli(['accounts', 'log'])).out, /changed the shared settings/);
});

test('single sign-on, webhooks and push begin without a restart', limit, async () => {
  await config('set node.hooks -', hooksWith(oldKey));
  await config(`set accounts.oidc_issuer ${provider.issuer} accounts.oidc_client_id rsa accounts.oidc_allow everybody accounts.oidc_secret -`, `${clientSecret}\n`);
  await onAll('offers the provider', async node => (await request(`${node.url}/-/sign-in`)).text.includes('single sign-on'));
  for (const node of cluster.nodes) assert.equal((await new Visitor({ provider }, node.url).enters('anne')).login, 'anne');
  await config('set accounts.oidc_client_id ec');
  await onAll('is another client', async node => /client_id=ec&/.test((await new Visitor({ provider }, node.url).begin()).headers.location));

  await until('the webhook has a cursor', async () => /ci .* ok/.test((await cluster.cli(['webhooks'])).out), 30_000, 500);
  await say(cluster.nodes[1], 'waits for the right key');
  await config('set node.hooks -', hooksWith(key));
  await until('it is delivered', () => delivered.includes('waits for the right key'));

  await config(`set push.contact ${CONTACT} push.hosts ${service.origin} push.delay 0`);
  const ola = await addPerson(cluster, 'ola');
  await onAll('has push', async node => (await askOnce(node, 'POST /api/me/push', ola)).status === 200);
  const device = await subscribe(cluster.nodes[0], ola, service);
  await say(cluster.nodes[2], '@ola tea?');
  await until('it is pushed', () => device.pushes.length === 1);
});

test('status names the nodes that need a restart, and a new node needs none', limit, async () => {
  assert.match(await config('set ui.title Kettle'), /Restart each node/);
  await names(/tea-1 needs a restart .* The same goes for tea-2, tea-3\./);
  for (const node of cluster.nodes) {
    await names(new RegExp(`${node.name} needs a restart to use the shared ui.title`));
    if (node === cluster.nodes[0]) {
      const token = (await cluster.cli(['members', 'invite', '-n', node.url])).out.trim();
      const fourth = new Node(cluster, 4, ...await freePorts(2));
      fourth.options = () => ['--node-name', fourth.name, '--node-data-dir', fourth.dataDir, '--http-listen', `127.0.0.1:${fourth.httpPort}`,
        '--cluster-listen', `127.0.0.1:${fourth.clusterPort}`, '--cluster-join-token', token];
      cluster.joined = fourth;
      await fourth.start().ready();
      assert.match(await titleOf(fourth), /Kettle/);
    }
    await restart(node);
    assert.match(await titleOf(node), /Kettle/);
  }
  cluster.nodes.push(cluster.joined);
  await isQuiet();
});

test('a shared value overrides the copy that came with a token', limit, async () => {
  await config('unset chat.message_max');
  await config('set accounts.oidc_name Teapot');
  await onAll('has the new name', async node => (await request(`${node.url}/-/sign-in`)).text.includes('Teapot'));
  assert.match(fs.readFileSync(path.join(cluster.joined.dataDir, 'joined/settings'), 'utf8'), /message_max=50/);
  await isQuiet();
  assert.match((await run(['check-config', ...cluster.joined.options()])).out, /message_max = 4000 /);
});

test("a node's own value wins, and status names it", limit, async () => {
  const node = cluster.nodes[1];
  await restart(node, ['--files-max-size', '2KiB']);
  await names(/files.max_size differs between tea-1 and tea-2/);
  await config('set files.max_size 4KiB');
  await names(/tea-2 has a value of its own that differs from the shared files.max_size\.(?!.*config set)/);
  assert.deepEqual([await uploadOf(node, 3000), await uploadOf(cluster.nodes[0], 3000)], [413, 201]);
  await config('set files.max_size 2KiB');
  await isQuiet();
});

test('a shared value that does not fit a node does not keep it from starting', limit, async () => {
  const [first, second] = cluster.nodes;
  await restart(first, ['--http-behind-proxy', 'true', '--http-public-url', first.url]);
  await config(`set http.trusted_proxies 192.0.2.0/24 -n ${first.url}`);
  await names(/tea-2 cannot use the shared http.trusted_proxies.*needs behind_proxy/);
  await exitsWith(1);
  await config(`set chat.message_max 3000 -n ${second.url}`);
  await restart(second);
  assert.match(await titleOf(second), /Kettle/);
  await config('unset http.trusted_proxies');
  await isQuiet();
  await exitsWith(0);
});

test('secrets are in no list, log, feed or export, and an import says what it lacks', limit, async () => {
  const exported = path.join(cluster.dir, 'export.ndjson');
  assert.equal((await cluster.cli(['export', exported])).code, 0);
  const lines = fs.readFileSync(exported, 'utf8'), feed = await askOnce(cluster.up[0], 'GET /api/events?after=0&wait=0s', cluster.token());
  assert.match(lines, /"settings_shared"/);
  assert.match(feed.text, /fast 1/);
  for (const text of [lines, feed.text, await config('get'), await config('get accounts.oidc_secret'), ...cluster.nodes.map(node => node.log())])
    assert.ok(!text.includes(clientSecret) && !text.includes(key.toString('base64')));
  const imported = await run(['import', exported, '--data-dir', path.join(cluster.dir, 'imported'), '--node-name', 'tea-1']);
  assert.match(imported.out, /An export has no shared settings/, imported.err);
});

test('a restored node has them at its first start, but no replaced secret', limit, async () => {
  const file = path.join(cluster.dir, 'backup'), [node] = elsewhere.nodes;
  assert.equal((await cluster.cli(['backup', file, '-n', cluster.nodes[0].url])).code, 0);
  await Promise.all(cluster.up.map(async one => assert.equal(await one.stop(), 0, one.logTail(40))));
  fs.mkdirSync(node.dir, { recursive: true });
  const restored = await run(['restore', file, '--data-dir', node.dataDir]);
  assert.equal(restored.code, 0, restored.err);
  const history = fs.readFileSync(path.join(node.dataDir, 'history/data.mdb'));
  assert.deepEqual([key, oldKey].map(one => history.includes(one.toString('base64'))), [true, false]);
  for (const dir of [node.dataDir, cluster.nodes[1].dataDir]) assert.equal((await run(['verify', '--data-dir', dir])).code, 0);

  await node.start().ready();
  assert.match(await titleOf(node), /Kettle/);
  assert.equal((await new Visitor({ provider }, node.url).enters('anne')).login, 'anne');
  await must(node, 'POST /api/rooms/ops/messages', await addPerson(elsewhere, 'nora'), { text: 'after the restore' });
  await until('it is delivered', () => delivered.includes('after the restore'), 30_000);
  await config('unset node.hooks accounts.oidc_issuer accounts.oidc_client_id', '', elsewhere);
  await until('the webhook is gone', async () => /no outgoing/.test((await elsewhere.cli(['webhooks'])).out));
  assert.doesNotMatch((await request(`${node.url}/-/sign-in`)).text, /Teapot/);
  assert.equal(await node.stop(), 0, node.logTail(40));
});

// libfaketime sets a variable before main, which moves the list of variables to the heap.
test('a node loads them after a preloaded library has set a variable', { ...limit, skip: skip || NodeClock.skip }, async () => {
  const [node] = elsewhere.nodes;
  node.env = new NodeClock().env;
  await node.start().ready();
  assert.match(await titleOf(node), /Kettle/);
  assert.equal(await node.stop(), 0, node.logTail(40));
});
