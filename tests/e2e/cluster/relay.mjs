// Three nodes with a relay between them that changes, repeats, drops and reorders data. The links
// end, the nodes accept nothing false, and the cluster continues.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, differences, freePorts } from '../../lib/cluster.mjs';
import { Relay } from '../../lib/relay.mjs';
import { deadline } from '../../lib/wait.mjs';

let cluster, relays;
const said = [];

before(async () => {
  cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] });
  const ports = await freePorts(3);
  relays = await Promise.all(cluster.nodes.map((node, i) => Relay.open(ports[i], node.clusterPort)));
  cluster.nodes.forEach((node, i) => Object.defineProperty(node, 'address', { value: `127.0.0.1:${ports[i]}` }));
  cluster.peers = cluster.members();
  for (const node of cluster.nodes) node.start(['--cluster-advertise', node.address]);
  await cluster.ready();
}, { timeout: deadline(60_000) });

after(async () => {
  await cluster?.down();
  for (const relay of relays ?? []) relay.close();
}, { timeout: deadline(60_000) });

/* Sends a message to each node. All nodes must then have all messages unchanged. */
async function goesOn(text) {
  for (const node of cluster.nodes) {
    await node.post('room', `${text} at ${node.name}`);
    said.push(`${text} at ${node.name}`);
  }
  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events({ upTo: said.length });
  assert.deepEqual(differences(histories), []);
  for (const events of Object.values(histories)) assert.deepEqual(events.map(event => event.text), said);
}

test('S-46 a relay cannot change messages', { timeout: deadline(60_000) }, async () => {
  for (const relay of relays) relay.change = part => [Buffer.from(part.toString('latin1').replaceAll('original', 'tampered'), 'latin1')];
  await goesOn('original');
  for (const relay of relays) relay.change = part => [part];
});

/* Each function returns an attack on one link, which gets the data piece by piece. */
const harms = {
  changed: () => part => { part[part.length - 1] ^= 1; return [part]; },
  repeated: () => part => [part, part],
  dropped: () => {
    let count = 0;
    return part => (count++ === 0 ? [] : [part]);
  },
  reordered: () => {
    let held = null;
    return part => {
      const pieces = held ? [part, held] : [];
      held = held ? null : part;
      return pieces;
    };
  },
};

for (const [what, make] of Object.entries(harms)) {
  test(`S-46 a link on which data are ${what} ends, and the cluster continues`, { timeout: deadline(60_000) }, async () => {
    // These are at least the heartbeats of the other two nodes.
    await Promise.all(relays.map(relay => relay.harm(make, 2)));
    await goesOn(what);
  });
}
