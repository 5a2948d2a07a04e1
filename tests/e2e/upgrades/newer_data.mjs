// Intact data of a newer release, in a directory whose VERSION does not announce it. The node and
// the offline commands ask for that release. They neither skip the data nor repair it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { crc32c } from '../../lib/crc32c.mjs';
import { NEWEST_FORMAT } from '../../lib/formats.mjs';
import { fromRelease } from '../../lib/old_release.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const ASKS = /made by a newer Live Tea\. Install a newer release/;
const REPAIRS = /damaged|members remove|livetea re(store|cover) -|repairs this/;

/* libraft's checksum: see cluster/raft/log_check.h. */
function crc32(bytes) {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte << 24;
    for (let bit = 0; bit < 8; bit++) crc = crc < 0 ? (crc << 1) ^ 0x04c11db7 : crc << 1;
  }
  return Buffer.from(Int32Array.of(crc).buffer);
}

const u64s = (...numbers) => Buffer.from(BigUint64Array.from(numbers, BigInt).buffer);
const fileOf = (node, name) => path.join(node.dataDir, name);

/* Runs `use` with a stopped node of a cluster that has run with this release. */
async function withNode(kind, use) {
  const { cluster } = await fromRelease('format-5', kind);
  try {
    await Promise.all(cluster.nodes.map(node => node.start().ready()));
    const [node] = cluster.nodes;
    assert.equal(await node.stop(), 0, node.logTail());
    const terms = [1, 2].map(n =>
      fs.readFileSync(fileOf(node, `raft/metadata${n}`)).readUInt32LE(16),
    );
    await use({ cluster, node, term: Math.max(...terms) });
  } finally {
    await cluster.down();
  }
}

async function assertRefused(cluster, node, commands) {
  const version = fs.readFileSync(fileOf(node, 'VERSION'), 'utf8');
  for (const command of commands) {
    const { code, err } = await cluster.cli([...command, '--data-dir', node.dataDir]);
    assert.equal(code, 3, err);
    assert.match(err, ASKS);
    assert.doesNotMatch(err, REPAIRS);
  }
  // The second start shows that the first has left the data in place.
  for (let start = 0; start < 2; start++) {
    node.start();
    assert.equal(await node.end(), 3, node.logTail());
    assert.match(node.log(), ASKS);
    assert.doesNotMatch(node.log(), REPAIRS);
  }
  assert.equal(fs.readFileSync(fileOf(node, 'VERSION'), 'utf8'), version);
}

function addBatch(node, term) {
  const batch = Buffer.alloc(32);
  batch.write('LTEB');
  batch.writeUInt32LE(NEWEST_FORMAT + 1, 8);
  batch.writeUInt32LE(crc32c(batch.subarray(8)), 4);
  const head = u64s(1, term, 1); // one entry, its term, a command
  head.writeUInt32LE(batch.length, 20);
  const segment = Buffer.concat([u64s(1), crc32(head), crc32(batch), head, batch]);
  fs.writeFileSync(fileOf(node, 'raft/open-1'), segment);
}

function addSnapshot(node, term) {
  const manifest = Buffer.alloc(80);
  manifest.write('LTEAMAN1');
  manifest.writeUInt32LE(9, 8);
  manifest.writeUInt32LE(crc32c(manifest.subarray(0, 76)), 76);
  const members = u64s(1, 8, 0);
  const file = fileOf(node, `raft/snapshot-${term}-100000-1`);
  fs.writeFileSync(file, manifest);
  fs.writeFileSync(
    `${file}.meta`,
    Buffer.concat([u64s(1, crc32(members).readUInt32LE()), members]),
  );
}

/* Gives the plain messages an unknown type. */
function renameEvents(node) {
  const file = fileOf(node, 'history/data.mdb');
  const bytes = fs.readFileSync(file);
  const events = /\x8e\xa4type\xacmessage_sent.*?\xa6digest\xc4.{17}/gs;
  let count = 0;
  for (const { 0: text, index } of bytes.toString('latin1').matchAll(events)) {
    const end = index + text.length;
    if (bytes.readUInt32LE(end) !== crc32c(bytes.subarray(index, end))) continue;
    bytes.write('sung', index + text.indexOf('sent'));
    bytes.writeUInt32LE(crc32c(bytes.subarray(index, end)), end);
    count++;
  }
  assert.ok(count > 0);
  fs.writeFileSync(file, bytes);
}

const recover = ['recover', '--yes'];

test('an entry of the log is not skipped', limit, () =>
  withNode('alone', ({ cluster, node, term }) => {
    addBatch(node, term);
    return assertRefused(cluster, node, [recover]);
  }),
);

test('a snapshot is not healed', limit, () =>
  withNode('three', ({ cluster, node, term }) => {
    addSnapshot(node, term);
    return assertRefused(cluster, node, [['verify'], recover]);
  }),
);

for (const kind of ['alone', 'three']) {
  test(`stored events are not healed: ${kind}`, limit, () =>
    withNode(kind, ({ cluster, node }) => {
      renameEvents(node);
      return assertRefused(cluster, node, [['verify'], ['verify', '--rebuild'], recover]);
    }),
  );
}
