// While a node does not answer, administrators learn what it may miss, and how to replace it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { change, votersAre } from '../../lib/members.mjs';
import { Guest, addPerson, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster;

before(async () => {
  cluster = await startTeam({ nodes: 3 });
}, limit);
after(() => cluster?.down(), limit);

test('commands and the page name a silent voter, until a stand-by replaces it', limit, async () => {
  const [node, , lost] = cluster.nodes,
    spare = await cluster.startNode();
  const run = async line => {
    const { code, err } = await cluster.cli([...line.split(' '), '-n', node.url]);
    assert.equal(code, 0, err);
    return err;
  };
  await addPerson(cluster, 'kari', { role: 'admin' });
  const ola = await addPerson(cluster, 'ola'),
    kari = await new Guest(node).signIn('kari');
  const { number } = await must(node, 'POST /api/rooms/lobby/messages', ola, { text: 'oops' });
  await run('bots add ci');
  await change(cluster, 'POST', 'members', { name: spare.name, address: spare.address });
  await spare.ready();
  await lost.kill();
  await until('it is away', async () => (await node.member(lost.name)).state === 'away');
  await cluster.leader();

  for (const line of [
    `remove lobby ${number}`,
    'accounts deactivate ola',
    'bots remove ci',
    'retention 90d --yes',
  ])
    assert.match(await run(line), /tea-3 may not know this yet/, line);
  assert.match((await kari.open('/-/admin')).html, /tea-3.* may not know of recent changes/);

  const [, ...lines] = await until('the status has two commands', async () =>
    /run livetea (.* tea-3), then livetea (.*?)\./.exec((await node.status()).cluster.sentence),
  );
  assert.match(await run(lines[0]), /tea-3 may not know of its removal.*Switch it off/);
  await run(lines[1]);
  await votersAre(cluster, 'tea-1 tea-2 tea-4');
  assert.doesNotMatch(await run('accounts activate ola'), /tea-3/);
});
