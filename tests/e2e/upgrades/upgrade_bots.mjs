// An upgrade from 0.4.0 leads no private alert into a public room.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { addPerson, ask, enable, must, operate } from '../../lib/team.mjs';
import { deadline } from '../../lib/wait.mjs';

const old = programOf('0.4.0');
const limit = { timeout: deadline(120_000), skip: !old && noOldRelease };

test('adding a bot ends a doubt only after the upgrade', limit, async t => {
  const cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] });
  const [node, other] = cluster.nodes;
  t.after(() => cluster.down());
  for (const one of cluster.nodes) Object.assign(one, { program: old }).start();
  await cluster.ready();
  await enable(cluster);
  const kari = await addPerson(cluster, 'kari', { role: 'admin' });
  const eve = await addPerson(cluster, 'eve');
  const { token } = await operate(cluster, 'POST /api/bots', { name: 'ci' });
  const post = async () =>
    (await ask(node, `POST /api/hooks/wages/${token}`, null, { text: 'alert' })).status;
  const { room } = await must(node, 'POST /api/rooms', eve, {
    name: 'wages',
    private: true,
    members: ['ci'],
  });
  assert.equal(await post(), 200);
  await must(node, `PATCH /api/rooms/${room}`, eve, { name: 'pay' });
  await must(node, 'POST /api/rooms', kari, { name: 'wages', members: ['ci'] });
  assert.equal(await post(), 404);

  await node.stop();
  await Object.assign(node, { program: undefined }).start().ready();
  await cluster.ready();
  assert.equal(await post(), 404);
  await must(node, 'PUT /api/rooms/wages/members/ci', kari);
  assert.equal(await post(), 200);
  await must(other, 'POST /api/rooms/wages/messages', kari, { text: 'an old node goes on' });
});
