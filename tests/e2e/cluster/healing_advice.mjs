// What visitors and operators read while a node cannot heal must be true, and safe to follow.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { request } from '../../lib/http.mjs';
import { bootImage, takeImage } from '../../lib/images.mjs';
import { admit, remove } from '../../lib/members.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { enable } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };

async function start(t, settings) {
  const cluster = await Cluster.start(settings);
  t.after(() => cluster.down());
  return cluster;
}

const healings = async node => (await node.member(node.name)).healing;
const reports = (node, step) =>
  until(step, async () => (await healings(node)).find(one => one.step === step), 20_000, 100);

/* Ends all nodes, and starts the first one without its data. */
async function emptyFirst({ nodes }) {
  await Promise.all(nodes.map(node => node.kill()));
  fs.rmSync(nodes[0].dataDir, { recursive: true });
  return nodes[0].start();
}

describe('a node that cannot heal yet', { concurrency: 2 }, () => {
  test('shows no open chat as an emptied founder that reaches nobody', limit, async t => {
    const cluster = await start(t);
    await enable(cluster);
    const node = await emptyFirst(cluster);
    await until('it has waited', async () => (await node.status()).node.uptime_seconds > 2);
    for (const where of ['/lobby', '/-/sign-in', '/api/rooms/lobby/messages', '/api/rooms'])
      assert.equal((await request(node.url + where)).status, 503, where);
  });

  test('brings its messages back after a fork of two voters', limit, async t => {
    const cluster = await start(t, { nodes: 1 });
    const [first] = cluster.nodes;
    await first.post('tea', 'shared');
    await takeImage(first);
    const second = await cluster.startNode();
    await admit(cluster, second);
    await second.post('tea', 'only on tea-2');
    await cluster.level();
    await Promise.all([first.kill(), second.kill()]);
    bootImage(first);
    await (await first.ready()).post('tea', 'only on tea-1');
    second.start();
    await until(
      'it has saved its message, and the status names the way out',
      async () =>
        fs.existsSync(`${first.dataDir}/RESCUE`) &&
        /run livetea recover on tea-2/.test((await second.status()).cluster.sentence),
    );

    await second.stop();
    await outputOf(cluster.cli(['recover', '--data-dir', second.dataDir, '--yes']));
    second.start();
    assert.equal(await first.end(), 3);
    assert.match(first.logTail(1), /content aside, but keep RESCUE there/);
    for (const name of fs.readdirSync(first.dataDir).filter(one => one !== 'RESCUE'))
      fs.rmSync(`${first.dataDir}/${name}`, { recursive: true });
    await second.ready();
    const token = await outputOf(cluster.cli(['members', 'invite']));
    first.start(['--cluster-join-token', token]);
    assert.deepEqual(
      (await second.events({ upTo: 3 })).map(event => event.text),
      ['shared', 'only on tea-2', 'only on tea-1'],
    );
  });

  test('does not advise emptying the only nodes that have the history', limit, async t => {
    const cluster = await start(t, { nodes: 1 });
    const second = await cluster.startNode();
    await admit(cluster, second);
    await second.post('tea', 'years of messages');
    const first = await emptyFirst(cluster);
    await (await first.ready()).post('tea', 'where is everybody?');
    second.start();
    await until('they meet', async () => (await first.status()).cluster.rivals.length > 0);
    assert.match((await first.status()).cluster.sentence, /Keep the cluster that has your/);
  });

  test('says how to end the wait after a boot, and then drops the report', limit, async t => {
    const [node, other] = (await start(t, { nodes: 2 })).nodes;
    await Promise.all([node.kill(), other.kill()]);
    node.env.LIVETEA_BOOT_ID = randomUUID();
    const { detail } = await reports(node.start(), 'waiting');
    await other.start().ready();
    await until('the report is gone', async () => (await healings(node)).length === 0);
    assert.match(detail, /run livetea go-on on tea-1/);
    assert.doesNotMatch(detail, /delete/);
  });

  test('is stuck after a removal, until a join token lets it in', limit, async t => {
    const cluster = await start(t);
    const [node, other] = await cluster.followers();
    await node.kill();
    await remove(cluster, node.name);
    fs.rmSync(`${node.dataDir}/VERSION`);
    assert.match((await reports(node.start(), 'stuck')).detail, /livetea members add/);
    await node.stop();
    const token = (await cluster.cli(['members', 'invite', '-n', other.url])).out.trim();
    cluster.size = 1; // no `peers`
    await node.start(['--cluster-advertise', node.address, '--cluster-join-token', token]).ready();
    await reports(node, 'done');
  });
});
