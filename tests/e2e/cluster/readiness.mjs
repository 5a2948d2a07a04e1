// Scripts replace the next node as soon as /readyz passes, so a ready node must have the files.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { download, sendFiles } from '../../lib/files.mjs';
import { request } from '../../lib/http.mjs';
import { change } from '../../lib/members.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const noRoom = ['--files-min-free', '16000GiB']; // a node then fetches no file
const bytes = randomBytes(300_000);

const wipe = (node, name = '') => fs.rmSync(`${node.dataDir}/${name}`, { recursive: true });

async function start(t) {
  const cluster = await Cluster.start();
  t.after(() => cluster.down());
  const { files } = await sendFiles(cluster.nodes[0], 'tea', { 'plan.bin': bytes });
  for (const node of cluster.nodes) {
    await node.stop();
    await node.start().ready();
  }
  return { cluster, url: files[0].url };
}

async function waitsForRoom(node) {
  let wasReady = false;
  await until(`${node.name} says why it is not ready`, async () => {
    const { status, text } = await request(`${node.url}/readyz?verbose`);
    wasReady = status === 200;
    return wasReady || text.includes('does not have all files yet: less room than files.min_free');
  });
  assert.equal(wasReady, false);
}

for (const [what, name] of [
  ['data', ''],
  ['files', 'files'],
]) {
  test(`P13: nodes that lose their ${what} in turn are ready with the files`, limit, async t => {
    const { cluster, url } = await start(t);
    for (const node of cluster.nodes) {
      await node.kill();
      wipe(node, name);
      await waitsForRoom(node.start(noRoom));
      await node.kill();
      await node.start().ready();
    }
    assert.deepEqual((await download(cluster.nodes[0], url)).bytes, bytes);
  });
}

test('a new member is not ready without the files', limit, async t => {
  const { cluster } = await start(t);
  const node = await cluster.startNode({ options: noRoom });
  await change(cluster, 'POST', 'members', { name: node.name, address: node.address });
  await waitsForRoom(node);
});

test('if all lack files they serve, and none may fail', limit, async t => {
  const { cluster } = await start(t);
  const [one] = cluster.nodes;
  await Promise.all(cluster.nodes.map(node => node.stop()));
  for (const node of cluster.nodes) {
    wipe(node, 'files');
    node.start(noRoom);
  }
  await cluster.ready();
  await until('none may fail', async () =>
    /None may fail/.test((await one.status()).cluster.sentence),
  );
});

test('a file that no node has keeps nobody waiting', limit, async t => {
  const { cluster } = await start(t);
  const [one] = cluster.nodes;
  await one.kill();
  for (const node of cluster.nodes) wipe(node, 'files');
  wipe(one);
  await one.start().ready();
  await until('it reports the loss', async () => (await one.member(one.name)).files_lost === 1);
});
