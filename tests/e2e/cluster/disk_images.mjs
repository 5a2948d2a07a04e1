// Machines lose power, and operators restore images of whole disks or clone machines. A node goes
// on by evidence, and otherwise waits. The cases that take minutes are in rescue.mjs and
// tests/sim/test_pulse.c.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { test } from 'node:test';
import { Cluster, differences, freePorts, Node } from '../../lib/cluster.mjs';
import { request } from '../../lib/http.mjs';
import { boot, bootImage, copyDisk, havePulses, takeImage } from '../../lib/images.mjs';
import { admit } from '../../lib/members.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };

async function start(t, settings) {
  const cluster = await Cluster.start(settings);
  t.after(() => cluster.down());
  return cluster;
}

async function allHave(cluster, texts) {
  await cluster.ready();
  const upTo = await cluster.nodes[0].barrier();
  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events({ upTo });
  assert.deepEqual(differences(histories), []);
  const said = histories['tea-1'].filter(event => event.room === 'tea').map(event => event.text);
  assert.deepEqual(said, texts);
}

/* Afterwards the witness knows that the node had the message. */
async function postAndRemember(witness, node, text) {
  const { number } = await witness.post('tea', text);
  await until(
    'it has reported that',
    async () => (await witness.member(node.name)).number >= number,
  );
}

const read = async node => (await request(`${node.url}/api/rooms/tea/messages`)).status;

const waits = (node, cause, other) =>
  until(`${node.name} waits for ${other.name}`, async () => {
    const { healing } = (await node.status()).members.find(one => one.name === node.name);
    const wait = healing?.find(one => one.cause === cause && one.step === 'waiting');
    return wait?.detail.includes(`waits for ${other.name}.`);
  });

for (const options of [[], ['--cluster-boot-wait', 'forever']]) {
  test(`P1: an image waits for the only witness: ${options[1] ?? 'default'}`, limit, async t => {
    const cluster = await start(t, { options });
    const [witness, old, away] = cluster.nodes;
    await takeImage(old);
    await away.kill();
    await witness.post('tea', 'on two disks');
    await Promise.all([old.kill(), witness.kill()]);
    bootImage(old);
    away.start();
    await waits(old, 'boot', witness);
    assert.equal((await old.say('tea', 'too early', { ms: 0 })).status, 503);
    witness.start();
    await allHave(cluster, ['on two disks']);
  });
}

test('P1: a clone gets no vote, and ends', limit, async t => {
  const cluster = await start(t);
  const [witness, original, away] = cluster.nodes;
  await takeImage(original);
  await away.kill();
  await witness.post('tea', 'on two disks');
  for (const node of [witness, original]) node.pause();
  const clone = new Node(cluster, 4, ...(await freePorts(2)));
  Object.assign(clone, { name: original.name, join: `${away.name}=${away.address}` });
  t.after(() => clone.isUp && clone.kill());
  bootImage(clone, original);
  clone.expectedEnd = true;
  away.start();
  // The third node may remember that the original had more.
  await until('the clone waits or ends', () => !clone.isUp || /may be a clone/.test(clone.log()));
  await until('the third node runs', () => away.status());
  assert.equal((await away.say('tea', 'beside the clone', { ms: 0 })).status, 503);
  for (const node of [witness, original]) node.resume();
  assert.equal(await clone.end(), 3, clone.logTail());
  await allHave(cluster, ['on two disks']);
});

test('P1: an image of a single server waits to be asked', limit, async t => {
  const cluster = await start(t, { nodes: 1 });
  const [first] = cluster.nodes;
  await first.post('tea', 'alone');
  await takeImage(first);
  for (let i = 0; i < 2; i++) await admit(cluster, await cluster.startNode());
  await first.post('tea', 'together');
  await first.kill();
  bootImage(first);
  const id = randomUUID();
  await until('it accepts a message', () => first.post('tea', 'at once', { id }));
  await allHave(cluster, ['alone', 'together', 'at once']);
});

test('three restored machines go on from the newest image', limit, async t => {
  const cluster = await start(t);
  for (const node of cluster.nodes) {
    await node.post('tea', node.name);
    await cluster.level();
    await takeImage(node);
  }
  await Promise.all(cluster.nodes.map(node => node.kill()));
  for (const node of cluster.nodes) bootImage(node);
  await allHave(cluster, ['tea-1', 'tea-2', 'tea-3']);
});

test('an old directory serves no reads until it has caught up', limit, async t => {
  const cluster = await start(t);
  const [witness, old, away] = cluster.nodes;
  await takeImage(old);
  await postAndRemember(witness, old, 'new');
  await Promise.all([old.kill(), away.kill()]);
  fs.rmSync(old.dataDir, { recursive: true });
  fs.cpSync(`${old.dataDir}.image`, old.dataDir, { recursive: true });
  await waits(old.start(), 'old', away);
  await Promise.all([old.kill(), witness.kill()]); // now only its own disk knows
  old.start();
  const reads = ['/api/rooms/tea/messages', '/api/events', '/api/search?q=new', '/tea', '/readyz'];
  for (const where of reads) {
    const { status } = await until('it answers', () => request(old.url + where));
    assert.equal(status, 503, where);
  }
  for (const node of [witness, away]) node.start();
  await allHave(cluster, ['new']);
  await witness.kill();
  await old.post('tea', 'with its vote');
});

for (const kind of ['an image', 'a copied directory']) {
  test(`${kind} that starts alone serves no reads while it waits`, limit, async t => {
    const cluster = await start(t, { options: ['--cluster-boot-wait', '0'] });
    const [old] = cluster.nodes;
    await old.post('tea', 'perhaps removed since');
    await takeImage(old);
    await Promise.all(cluster.nodes.map(node => node.kill()));
    if (kind === 'an image') {
      bootImage(old);
    } else {
      fs.rmSync(old.dataDir, { recursive: true });
      fs.cpSync(`${old.dataDir}.image`, old.dataDir, { recursive: true });
      old.start();
    }
    await until('it waits', () => /step=waiting/.test(old.log()));
    await until('the grace is over', async () => (await old.status()).node.uptime_seconds >= 7);
    assert.equal(await read(old), 503);
    const rescue = await cluster.cli(['backup', `${cluster.dir}/rescued.bak`, '--stale']);
    assert.equal(rescue.code, 0, rescue.err);
    assert.equal((await cluster.cli(['go-on', '--yes', '-n', old.url])).code, 0);
    await until('the wait is over', async () => (await read(old)) === 200);
  });
}

/* ---- going on without a machine ---- */

const short = { options: ['--cluster-boot-wait', '1s'] };

for (const size of [3, 5]) {
  test(`P10: ${size} machines return from a power cut without a minority`, limit, async t => {
    const cluster = await start(t, { nodes: size, ...short });
    const dead = cluster.nodes.slice(0, size >> 1);
    const rest = cluster.nodes.slice(size >> 1);
    await dead[0].post('tea', 'before');
    await havePulses(cluster.nodes);
    await Promise.all(cluster.nodes.map(node => node.kill()));
    for (const node of rest) boot(node);
    await until('the chat is back', () => rest[0].isReady());
    await rest[0].post('tea', 'after');
    assert.ok((await rest[0].status()).raft.term > 10_000);
    const { out } = await cluster.cli(['status', '-o', 'table', '-n', rest[0].url]);
    assert.match(out, /went on without tea-1 at \d{4}-.*Z\. Start it with its data if you can/);
    for (const node of dead) boot(node);
    await allHave(cluster, ['before', 'after']);
    await until('nobody is left out', async () => !(await rest[0].member('tea-1')).left_out_at);
  });
}

test('P1: a node that returns with lost messages brings them back', limit, async t => {
  const cluster = await start(t, short);
  const [witness, old, away] = cluster.nodes;
  await witness.post('tea', 'on all disks');
  await havePulses(cluster.nodes);
  await Promise.all([old.kill(), away.kill()]);
  copyDisk(old);
  await old.start().ready();
  await witness.post('tea', 'first');
  await witness.post('tea', 'second');
  await witness.committedNumber(); // stores them
  await Promise.all([old.kill(), witness.kill()]);
  bootImage(old);
  boot(away);
  await until('the chat is back', () => old.isReady());
  await old.post('tea', 'instead');
  boot(witness);
  await until('they are back', async () => (await old.events()).at(-1).text === 'second');
  await allHave(cluster, ['on all disks', 'instead', 'first', 'second']);
});

test('P1: without evidence, only go-on ends a wait', limit, async t => {
  const cluster = await start(t, short);
  const [dead, node, other] = cluster.nodes;
  const goOn = (...more) => cluster.cli(['go-on', '-n', node.url, ...more]);
  await node.post('tea', 'before');
  assert.match((await goOn('--yes')).err, /does not wait/);
  await havePulses(cluster.nodes);
  await Promise.all(cluster.nodes.map(one => one.kill()));
  fs.rmSync(`${other.dataDir}/PULSE`); // as if it had been away for long
  other.start();
  boot(node);
  await until('the grace is over', async () => (await node.status()).node.uptime_seconds >= 8);
  await waits(node, 'boot', dead);
  assert.equal(await read(node), 503);
  assert.match((await request(`${node.url}/tea`)).text, /livetea go-on/);
  assert.match(
    (await cluster.cli(['status', '-o', 'table', '-n', other.url])).out,
    /livetea go-on on tea-2/,
  );
  assert.equal((await request(`${node.url}/api/cluster/go-on`, { method: 'POST' })).status, 401);

  const asked = await goOn();
  assert.equal(asked.code, 2);
  assert.match(
    asked.out,
    /^tea-2's disk ends at \d{4}-.*Z\. tea-1 may have later messages, and is down/,
  );
  assert.equal(await read(node), 503);
  const { code, out, err } = await goOn('--yes');
  assert.equal(code, 0, err);
  assert.match(out, /This node goes on without tea-1\.\n$/);
  await until('the chat is back', () => node.isReady());
  await node.post('tea', 'after');
  dead.start();
  await allHave(cluster, ['before', 'after']);
});

test('go-on lets old data catch up from a voter with more', limit, async t => {
  const cluster = await start(t);
  const [witness, old, dead] = cluster.nodes;
  await takeImage(old);
  await postAndRemember(witness, old, 'new');
  await Promise.all([old.kill(), dead.kill()]);
  bootImage(old);
  await waits(old, 'old', dead);
  const { code, out, err } = await cluster.cli(['go-on', '--yes', '-n', old.url]);
  assert.equal(code, 0, err);
  assert.match(out, /^tea-1 has newer data, and the chat goes on from that\.$/m);
  await old.post('tea', 'after');
  dead.start();
  await allHave(cluster, ['new', 'after']);
});

test('P12: a node ends if a clone has taken its place', limit, async t => {
  const cluster = await start(t);
  const [other, original] = cluster.nodes;
  await cluster.level();
  await original.stop();
  copyDisk(original);
  const clone = new Node(cluster, 4, ...(await freePorts(2)));
  Object.assign(clone, { name: original.name, join: `${other.name}=${other.address}` });
  cluster.nodes.push(clone); // so that it ends before its directory is deleted
  bootImage(clone, original);
  await clone.ready();
  assert.equal(await original.start().end(), 3, original.logTail());
  assert.ok(original.log().includes(`hears tea-2=${clone.address}. Switch one of the two off`));
});
