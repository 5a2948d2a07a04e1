// An emptied node heals beside what was made for release 0.4.0: an operator's script, and members
// that still run that release.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { transferTo, votersAre } from '../../lib/members.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const old = programOf('0.4.0');

async function emptyThird(cluster) {
  await cluster.nodes[0].post('lobby', 'before');
  await cluster.nodes[2].kill();
  const node = await cluster.startNode({ number: 3 });
  await node.ready(30_000);
  return node;
}

async function assertVotes(cluster, node) {
  const [first, second] = cluster.nodes;
  await node.ready(30_000);
  await votersAre(cluster, 'tea-1 tea-2 tea-3');
  await second.kill();
  const say = () => node.say('lobby', 'after', { id: 'after' });
  await until('it writes', async () => (await say()).status === 201, 30_000);
  await cluster.level();
  assert.deepEqual(differences({ first: await first.events(), healed: await node.events() }), []);
}

test('a script may remove and add an emptied node that has just healed', limit, async t => {
  const cluster = await Cluster.start();
  t.after(() => cluster.down());
  const node = await emptyThird(cluster);
  await transferTo(cluster, cluster.nodes[0]);
  for (const words of ['remove tea-3', `add tea-3=${node.address} --promote`]) {
    const command = ['members', ...words.split(' '), '-n', cluster.nodes[0].url];
    const { code, err } = await cluster.cli(command);
    assert.equal(code, 0, err);
  }
  await assertVotes(cluster, node);
});

test(
  'a node heals while release 0.4.0 leads',
  { ...limit, skip: !old && noOldRelease },
  async t => {
    const cluster = await Cluster.prepare();
    t.after(() => cluster.down());
    cluster.nodes[0].program = old;
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await transferTo(cluster, cluster.nodes[0]);
    await assertVotes(cluster, await emptyThird(cluster));
  },
);
