// A node fetches its missing events from others. One of these is killed meanwhile, or finds that
// its own events are damaged. The node still gets a complete, correct history.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { fill } from '../../lib/long_history.mjs';
import { deadline, slow, until } from '../../lib/wait.mjs';

// A node reads its last 2^17 events when it starts, so it notices damage before these only when it
// sends them.
const events = slow ? 200_000 : 300_000;
const limit = { timeout: deadline(240_000) };
const rounds = 6; // on a fast machine the node may have sent everything before it is killed

const digestOf = async (node, number) => (await node.events({ after: number - 1, upTo: number })).at(-1).digest;

/* Deletes a stopped node's history, as a replaced disk would. raft's log still knows how long it
 * was. */
function loseHistory(node) {
  const history = path.join(node.dataDir, 'history');
  for (const name of fs.readdirSync(history)) fs.rmSync(path.join(history, name));
}

/* Flips a bit in one of the first events of a stopped node. */
function damage(node) {
  const file = path.join(node.dataDir, 'history/data.mdb');
  const bytes = fs.readFileSync(file);
  const at = bytes.indexOf('message_sent', Math.floor(bytes.length / 8));
  assert.ok(at > 0);
  const fd = fs.openSync(file, 'r+');
  const place = at + 'message_sent'.length + 80;
  fs.writeSync(fd, Buffer.of(bytes[place] ^ 1), 0, 1, place);
  fs.closeSync(fd);
}

describe('a node without its history', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.prepare({ nodes: 3 });
    await fill(cluster, events);
    for (const node of cluster.nodes) node.start();
    await cluster.ready(60_000);
  }, limit);
  after(() => cluster?.down(), { timeout: deadline(30_000) });

  /* All three nodes get the same history and know each other, then stop. */
  beforeEach(async () => {
    for (const node of cluster.up) assert.equal(await node.stop(), 0, node.logTail());
  }, limit);

  test('P1: gets it from another node when the first one is killed', limit, async context => {
    const { nodes } = cluster;
    const [lacking, ...giving] = [nodes[2], nodes[0], nodes[1]];
    let fromOther = 0;
    for (let round = 1; fromOther === 0; round++) {
      assert.ok(round <= rounds, 'what was left came from nobody else');
      for (const node of nodes) if (node.isUp) await node.kill();
      loseHistory(lacking);
      for (const node of nodes) node.start();
      const given = await until('it is given events', async () => {
        const { backfill, node } = await lacking.status();
        return (backfill?.peer && backfill.number < backfill.goal && backfill) || (node.ready && 'all of them');
      }, 60_000, 1);
      if (given === 'all of them') continue;
      const { number, peer } = given;
      await nodes.find(node => node.name === peer).kill();
      await lacking.ready(deadline(60_000));
      const other = giving.find(node => node.name !== peer);
      assert.equal(await digestOf(lacking, events), await digestOf(other, events));
      assert.ok(await lacking.lastNumber() >= events);
      fromOther = await other.metric('livetea_backfill_events_total{direction="out"}');
      context.diagnostic(`${peer} was killed when ${number} of ${events} had come; ${fromOther} came from ${other.name}`);
    }
  });

  test('P12: never gets a damaged event: without healing, the damaged node ends', limit, async () => {
    const [damaged, sound, lacking] = cluster.nodes;
    loseHistory(lacking);
    damage(damaged);
    damaged.start(['--cluster-heal=false']);
    lacking.start();
    assert.equal(await damaged.end(60_000), 3, damaged.logTail());
    assert.match(damaged.log(), /the history in \S+ is damaged: an event after \d+ cannot be read/);
    assert.match(damaged.log(), /livetea members remove tea-1.*cluster\.join.*livetea members add tea-1=\S+ --promote/);
    await until('it says that it is not ready', async () => (await lacking.status()).node.ready === false);

    sound.start();
    await lacking.ready(deadline(60_000));
    assert.equal(await digestOf(lacking, events), await digestOf(sound, events));
  });
});
