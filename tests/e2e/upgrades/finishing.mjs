// An upgrade finishes by itself after three days and a backup, and not before.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../../lib/formats.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { Guest, addPerson, enable } from '../../lib/team.mjs';
import { becomes, deadline, pause, until } from '../../lib/wait.mjs';

const old = programOf('0.7.0');
const options = { timeout: deadline(180_000), skip: NodeClock.skip || (!old && noOldRelease) };
const DAY = 24 * 60; // minutes

test('an upgrade finishes after three days and a backup, and not before', options, async t => {
  const clock = new NodeClock();
  // The days really pass for the nodes, so their monotonic clocks move too.
  const cluster = await Cluster.prepare({ env: { ...clock.env, DONT_FAKE_MONOTONIC: '0' } });
  t.after(() => cluster.down());
  const [one, two] = cluster.nodes;
  const { env } = clock; // commands sign their requests with the time

  const status = async () => (await cluster.cli(['status', '-o', 'table', '-n', one.url])).out;
  const formats = () =>
    Promise.all(cluster.nodes.map(async node => (await node.status()).cluster.format));
  const backUp = () =>
    outputOf(cluster.cli(['backup', path.join(cluster.dir, 'backup'), '--force'], { env }));

  async function adminPage() {
    const kari = await new Guest(one).signIn('kari');
    return (await kari.open('/-/admin')).html;
  }

  async function restart(node, more) {
    assert.equal(await node.stop(), 0, node.logTail());
    await node.start(more).ready();
  }

  async function pass(minutes) {
    clock.pass(minutes);
    const hasPassed = ({ uptime_seconds }) => uptime_seconds >= minutes * 60;
    await until('all have noticed', async () => (await one.status()).members.every(hasPassed));
    await cluster.ready();
  }

  /* Waits until all nodes name this reason, and gives the leader a chance to finish anyway. */
  async function waitsFor(reason) {
    for (const node of cluster.nodes)
      await becomes(async () => (await node.status()).upgrade?.waits_for, reason);
    await cluster.leader();
    await pause(1500);
    assert.deepEqual(await formats(), Array(3).fill(OLDEST_FORMAT));
    assert.equal(await one.metric(`livetea_upgrade_waits{for="${reason}"}`), 1);
  }

  for (const node of cluster.nodes) Object.assign(node, { program: old }).start();
  await cluster.ready();
  await enable(cluster);
  await addPerson(cluster, 'kari', { role: 'admin' });
  await backUp();
  for (const node of cluster.nodes) await restart(Object.assign(node, { program: undefined }));

  // Three days are not enough, with a backup from before the upgrade.
  await waitsFor('backup');
  assert.match(await adminPage(), /New features start in 2 d 23 h, if a backup is made by then/);
  await pass(3 * DAY);
  await waitsFor('backup');
  assert.match(await status(), /waits for a backup.*you can go back/s);
  assert.match(await adminPage(), /New features start after the next backup\./);

  // One member's own setting holds all back.
  await restart(two, ['--cluster-finish-upgrade', 'by_hand']);
  await backUp();
  await pass(3 * DAY);
  await waitsFor('by_hand');
  assert.match(await status(), /tea-2 has cluster\.finish_upgrade = by_hand/);

  // A backup is not enough either.
  await restart(two);
  await backUp();
  await pass(3 * DAY - 30);
  await waitsFor('time');
  const at = Date.parse((await one.status()).upgrade.earliest_at);
  const minutesLeft = (at - Date.now()) / 60_000 - clock.minutes;
  assert.ok(minutesLeft > 20 && minutesLeft <= 30, `${minutesLeft} minutes are left`);
  const seconds = await one.metric('livetea_upgrade_earliest_timestamp_seconds');
  assert.ok(Math.abs(seconds - at / 1000) < 5);
  assert.match(await status(), /New features start on \d{4}-.*you can go back/s);

  await pass(30);
  await becomes(formats, Array(3).fill(NEWEST_FORMAT));
  assert.equal((await one.status()).upgrade, null);
  assert.doesNotMatch(await adminPage(), /New features/);
});
