// A team's cluster goes from release 0.3.0 to this one, node by node, and one node goes back.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, differences } from '../lib/cluster.mjs';
import { releaseAt } from '../lib/old_release.mjs';
import { addPerson, ask, enable, must, operate } from '../lib/team.mjs';
import { deadline, until } from '../lib/wait.mjs';

const old = releaseAt('87dbc591');

test('an upgraded node protects the names that bots used under 0.3.0', { timeout: deadline(180_000), skip: !old && 'this clone lacks commit 87dbc591' }, async t => {
  const cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] }), [first] = cluster.nodes;
  t.after(() => cluster.down());
  for (const node of cluster.nodes) Object.assign(node, { program: old }).start();
  await cluster.ready();
  await enable(cluster);
  const [kari, eve] = [await addPerson(cluster, 'kari'), await addPerson(cluster, 'eve')];
  const { token } = await operate(cluster, 'POST /api/bots', { name: 'alerts' });
  const create = async (by, name, more) => (await must(first, 'POST /api/rooms', by, { name, ...more })).room;
  const post = async (node, name, text) => (await ask(node, `POST /api/hooks/${name}/${token}`, null, { text })).status;
  const texts = async room => (await must(first, `GET /api/rooms/${room}/messages`, kari)).messages.map(one => one.text);
  const restart = async (node, program) => {
    await node.stop();
    await Object.assign(node, { program }).start().ready();
    await cluster.ready();
  };

  const hr = await create(kari, 'hr', { private: true, members: ['alerts'] });
  const payroll = await create(kari, 'payroll', { private: true, members: ['alerts'] });
  for (const name of ['hr', 'payroll', 'builds']) assert.equal(await post(first, name, 'before'), 200);
  await create(eve, 'hr');
  await must(first, `PATCH /api/rooms/${payroll}`, kari, { name: 'salaries' });

  for (const node of cluster.nodes) {
    await restart(node, undefined);
    assert.deepEqual([await post(node, 'hr', node.name), await post(node, 'payroll', node.name), await post(node, 'builds', node.name)], [200, 404, 200]);
    await until('status is green', async () => (await cluster.cli(['status'])).code === 0);
  }
  await restart(first, old);
  await cluster.level();
  const all = ['before', ...cluster.nodes.map(node => node.name)];
  assert.deepEqual([await texts(hr), await texts('builds'), await texts('hr'), await texts('payroll')], [all, all, [], []]);
  const events = async node => (await must(node, 'GET /api/events?kinds=all', cluster.token())).split('\n').filter(Boolean).map(line => JSON.parse(line));
  await until('all nodes have the same history', async () => {
    const histories = Object.fromEntries(await Promise.all(cluster.nodes.map(async node => [node.name, await events(node)])));
    assert.ok(histories[first.name].length >= all.length);
    assert.deepEqual(differences(histories), []);
    return true;
  });
});
