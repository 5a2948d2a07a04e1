// Damage to the files around a join token passes without a command.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { addInvited, startInvited } from '../../lib/invited.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, first, second;

before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [first] = cluster.nodes;
  second = await addInvited(first);
}, limit);
after(() => cluster?.down(), limit);

test('the settings from a token are restored, unless cluster.heal is off', limit, async () => {
  const file = path.join(second.dataDir, 'joined/settings'),
    whole = fs.readFileSync(file, 'utf8');
  await second.kill();
  fs.writeFileSync(file, whole.replace('rate=0', 'rate=p'));
  assert.equal(await second.start(['--cluster-heal=false']).end(), 2);
  await second.start().ready();
  await second.kill();
  fs.rmSync(file);
  await second.start().ready();
  assert.equal(fs.readFileSync(file, 'utf8'), whole);
  assert.match(second.log(), /joined was damaged, and is restored/);
});

test('a valid edit of these settings stays, but a bad bit does not', limit, async () => {
  const file = path.join(second.dataDir, 'joined/settings');
  const edited = fs.readFileSync(file, 'utf8').replace('rate=0', 'rate=8');
  for (const text of [edited, edited.replace('rate=8', 'rate=9')]) {
    await second.kill();
    fs.writeFileSync(file, text);
    fs.utimesSync(file, 1e9, 1e9); // a bad bit leaves the time as it was
    await second.start().ready();
    assert.equal(fs.readFileSync(file, 'utf8'), edited);
  }
});

test('with TOKENS damaged, tokens work again once all used ones have expired', limit, async () => {
  const file = path.join(first.dataDir, 'TOKENS'),
    old = new Date(Date.now() - 25 * 3600_000);
  await first.kill();
  fs.truncateSync(file, 5);
  await first.start().ready();
  const refused = await startInvited(first, 9);
  assert.equal(await refused.end(), 2);
  assert.match(refused.log(), /Make a token on another member/);
  await first.kill();
  fs.utimesSync(file, old, old);
  await first.start().ready();
  await addInvited(first);
});
