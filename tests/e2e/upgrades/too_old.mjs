// A node is upgraded in a cluster that still uses data format 6, which this release does not serve.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { transferTo } from '../../lib/members.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const [tooOld, previous] = ['0.6.0', '0.7.0'].map(release => programOf(release));
const options = { timeout: deadline(120_000), skip: !(tooOld && previous) && noOldRelease };

const texts = async node => (await node.events()).map(event => event.text);
const formatOf = async node => (await node.status()).cluster.format;

async function startTooOld(t) {
  const cluster = await Cluster.prepare();
  t.after(() => cluster.down());
  for (const node of cluster.nodes) Object.assign(node, { program: tooOld }).start();
  await cluster.ready();
  await cluster.nodes[0].post('lobby', 'before');
  await cluster.level();
  return cluster;
}

async function restart(node, program) {
  assert.equal(await node.stop(), 0, node.logTail());
  return Object.assign(node, { program }).start();
}

/* Every start of a node may rewrite these. It rebuilds `projections` from the history. */
const isScratch = name => /^(lock\.mdb|projections|clock(\.new)?)$/.test(name);

/* Returns the hash of each file in a data directory, except raft's empty segments. */
function filesOf(dir, prefix = '') {
  const files = {};
  for (const entry of fs.readdirSync(dir, { withFileTypes: true })) {
    const file = path.join(dir, entry.name);
    if (entry.isDirectory()) {
      Object.assign(files, filesOf(file, `${prefix}${entry.name}/`));
    } else if (!isScratch(entry.name)) {
      const bytes = fs.readFileSync(file);
      if (entry.name.startsWith('open-') && bytes.every(byte => byte === 0)) continue;
      files[prefix + entry.name] = createHash('sha256').update(bytes).digest('hex');
    }
  }
  return files;
}

test('beside 0.6.0, a node exits, names the step, and keeps its data', options, async t => {
  const cluster = await startTooOld(t);
  const [one, , three] = cluster.nodes;
  assert.equal(await three.stop(), 0);
  await one.post('lobby', 'meanwhile');
  const standing = await cluster.standing();
  const before = filesOf(three.dataDir);

  assert.equal(await Object.assign(three, { program: undefined }).start().end(), 3);
  assert.match(three.log(), /before 0\.7\.0\. Upgrade all nodes to 0\.7\.0 first, or stop all/);
  assert.deepEqual(filesOf(three.dataDir), before);
  assert.equal((await cluster.standing()).term, standing.term);

  await Object.assign(three, { program: tooOld }).start().ready();
  await becomes(() => texts(three), ['before', 'meanwhile']);
});

test('beside an unfinished upgrade to 0.7.0, a node waits for finish-upgrade', options, async t => {
  const cluster = await startTooOld(t);
  const [one, , three] = cluster.nodes;
  for (const node of cluster.nodes) await (await restart(node, previous)).ready();
  await transferTo(cluster, one);

  await restart(three, undefined);
  const status = async () => (await cluster.cli(['status', '-n', three.url, '-o', 'table'])).out;
  await until('it names the step', async () => /run livetea finish-upgrade/.test(await status()));
  await one.post('lobby', 'meanwhile');
  assert.equal(await three.isReady(), false);

  await outputOf(cluster.cli(['finish-upgrade', '-n', three.url]));
  await three.ready();
  await becomes(() => Promise.all(cluster.nodes.map(formatOf)), [7, 7, 7]);
  await becomes(() => texts(three), ['before', 'meanwhile']);
});
