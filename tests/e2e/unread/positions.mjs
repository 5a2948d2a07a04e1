// Read positions on all nodes, also after crashes, damage and changes of members. The tests read
// them from the nodes' files.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { admit } from '../../lib/members.mjs';
import { readUpTo, writePositions } from '../../lib/read_positions.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const kari = '0a'.repeat(16), ola = 'b1'.repeat(16);

describe('read positions', () => {
  let cluster, one, two, three;

  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    [one, two, three] = cluster.nodes;
    for (let i = 1; i <= 5; i++) await one.post('tea', `message ${i}`);
    await cluster.level();
  }, limit);
  after(() => cluster?.down(), { timeout: deadline(30_000) });

  const areKnown = (nodes, person, room, seq) => until(`${nodes.map(node => node.name)} know that somebody has read ${room} up to ${seq}`, () => {
    const known = nodes.map(node => readUpTo(node, { person, room }));
    if (known.every(position => position === seq)) return true;
    throw new Error(known.join(' '));
  });

  test('all nodes know the positions, even after all were killed', limit, async () => {
    await one.kill();
    writePositions(one, [{ person: kari, room: 'tea', seq: 3 }, { person: ola, room: 'tea', seq: 1 }, { person: ola, room: 'tea', seq: 4 }]);
    await one.start().ready();
    await areKnown([two, three], kari, 'tea', 3);
    await areKnown([two, three], ola, 'tea', 4);
    await Promise.all(cluster.nodes.map(node => node.kill()));
    for (const node of cluster.nodes) node.start();
    await cluster.ready();
    await areKnown(cluster.nodes, kari, 'tea', 3);
  });

  test('a damaged or missing file does no harm', limit, async () => {
    await Promise.all([two, three].map(node => node.kill()));
    fs.writeFileSync(path.join(two.dataDir, 'reads'), 'damaged');
    fs.rmSync(path.join(three.dataDir, 'reads'));
    for (const node of [two, three]) node.start();
    await cluster.ready();
    assert.match(two.log(), /read positions are missing reason=".*its beginning is damaged"/);
    await areKnown([two, three], kari, 'tea', 3);
    await areKnown([two, three], ola, 'tea', 4);
  });

  test('a new member gets them', limit, async () => {
    const four = await cluster.startNode();
    await admit(cluster, four);
    await areKnown([four], kari, 'tea', 3);
    await areKnown([four], ola, 'tea', 4);
  });

  test('a backup has them, as far as its history reaches', limit, async t => {
    const source = await Cluster.start({ nodes: 1 });
    t.after(() => source.down());
    const [node] = source.nodes;
    await until('it uses the newest format', async () => (await node.status()).cluster.format >= 3);
    for (let i = 1; i <= 5; i++) await node.post('tea', `message ${i}`);
    await node.stop();
    // More than one response holds.
    const crowd = Array.from({ length: 60_000 }, (_, i) => ({ person: i.toString(16).padStart(4, '0').padEnd(32, 'c'), room: 'tea', seq: 2 }));
    writePositions(node, [...crowd, { person: kari, room: 'tea', seq: 3 }, { person: ola, room: 'tea', seq: 9 }, { person: ola, room: 'gone', seq: 2 }]);
    await node.start().ready();
    const file = path.join(source.dir, 'tea.backup');
    assert.equal((await source.cli(['backup', file])).code, 0);
    await node.stop();

    node.dataDir = path.join(source.dir, 'restored');
    const restore = input => run(['restore', '-', '--data-dir', node.dataDir], { input });
    const whole = fs.readFileSync(file), flipped = Buffer.from(whole);
    flipped[whole.length - 40] ^= 1;
    assert.match((await restore(flipped)).err, /a read marker is invalid/);
    assert.match((await restore(whole.subarray(0, -40))).err, /it is cut off/);
    assert.equal(fs.existsSync(node.dataDir), false);
    assert.equal((await restore(whole)).code, 0);
    await node.start().ready();
    await node.stop();
    assert.match((await run(['verify', '--data-dir', node.dataDir])).out, /^reads +60,002 read positions$/m);
    assert.equal(readUpTo(node, { person: kari, room: 'tea' }), 3);
    assert.equal(readUpTo(node, { person: ola, room: 'tea' }), 6);
  });

  test('the last remaining node takes them into its new cluster, as far as its history reaches', limit, async () => {
    await Promise.all(cluster.nodes.map(node => node.kill()));
    writePositions(one, [{ person: kari, room: 'tea', seq: 3 }, { person: ola, room: 'tea', seq: 9 }, { person: ola, room: 'gone', seq: 2 }]);
    const verified = await run(['verify', '--data-dir', one.dataDir]);
    assert.equal(verified.code, 0, verified.err);
    assert.match(verified.out, /^reads +3 read positions$/m);
    const recovered = await run(['recover', '--data-dir', one.dataDir, '--yes']);
    assert.deepEqual([recovered.code, recovered.err], [0, '']);
    const before = one.log().length;
    await one.start().ready();
    assert.doesNotMatch(one.log().slice(before), /read positions are missing/);
    assert.equal(await one.stop(), 0);
    assert.equal(readUpTo(one, { person: kari, room: 'tea' }), 3);
    assert.equal(readUpTo(one, { person: ola, room: 'tea' }), 6);
    assert.equal(readUpTo(one, { person: ola, room: 'gone' }), 0);
  });
});
