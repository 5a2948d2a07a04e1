// Operators restore images of whole disks, and clone machines. No acknowledged message may be lost,
// and nobody types a command. LIVETEA_BOOT_ID stands for the boot of a machine.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { test } from 'node:test';
import { Cluster, differences, freePorts, Node } from '../../lib/cluster.mjs';
import { request } from '../../lib/http.mjs';
import { admit } from '../../lib/members.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { isAll } from '../../lib/scope.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };

async function start(t, settings) {
  const cluster = await Cluster.start(settings);
  t.after(() => cluster.down());
  return cluster;
}

/* In an image, MEMBERS is the same file as before. A hard link has that effect. */
async function takeImage(node) {
  const image = `${node.dataDir}.image`;
  await node.stop();
  fs.cpSync(node.dataDir, image, { recursive: true });
  if (fs.existsSync(`${image}/MEMBERS`)) {
    fs.rmSync(`${image}/MEMBERS`);
    fs.linkSync(`${node.dataDir}/MEMBERS`, `${image}/MEMBERS`);
  }
  await node.start().ready();
}

function bootImage(node, original = node) {
  fs.rmSync(node.dataDir, { recursive: true, force: true });
  fs.mkdirSync(node.dir, { recursive: true });
  fs.renameSync(`${original.dataDir}.image`, node.dataDir);
  node.env.LIVETEA_BOOT_ID = randomUUID();
  node.start();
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
  await witness.post('tea', 'new');
  await cluster.level();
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
    const cluster = await start(t, { options: ['--cluster-boot-wait', 'forever'] });
    const [old] = cluster.nodes;
    const read = async () => (await request(`${old.url}/api/rooms/tea/messages`)).status;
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
    assert.equal(await read(), 503);
    const rescue = await cluster.cli(['backup', `${cluster.dir}/rescued.bak`, '--stale']);
    assert.equal(rescue.code, 0, rescue.err);
    if (kind !== 'an image') return;
    await old.kill();
    old.start(['--cluster-boot-wait', '1s']);
    await until('the wait is over', async () => (await read()) === 200);
  });
}

if (isAll) {
  test('beside 0.4.0, an upgrade does not wait, and an image catches up', limit, async t => {
    const release = programOf('0.4.0');
    if (!release) return t.skip(noOldRelease);
    const cluster = await Cluster.prepare();
    t.after(() => cluster.down());
    const [witness, old, away] = cluster.nodes;
    for (const node of cluster.nodes) Object.assign(node, { program: release }).start();
    await cluster.ready();
    await Promise.all([old.stop(), away.kill()]);
    old.program = undefined;
    await old.start(['--cluster-boot-wait', 'forever']).ready();
    away.start();
    await takeImage(old);
    await witness.post('tea', 'new');
    await cluster.level();
    await old.kill();
    bootImage(old);
    await allHave(cluster, ['new']);
    await Promise.all([old.stop(), away.kill()]);
    await Object.assign(old, { program: release }).start().ready();
    await old.post('tea', 'after going back');
  });
}
