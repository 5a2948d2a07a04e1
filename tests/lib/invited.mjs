// Nodes that join with nothing but a token, and keep the secret in their data directory.
import { Node, freePorts } from './cluster.mjs';
import { outputOf } from './requests.mjs';
import { until } from './wait.mjs';

/* Starts a new node with a token of `issuer`. Resolves to it at once. */
export async function startInvited(issuer, number) {
  const { cluster } = issuer,
    node = new Node(cluster, number, ...(await freePorts(2)));
  const token = await outputOf(cluster.cli(['members', 'invite', '-n', issuer.url]));
  node.options = (more = []) => [
    '--node-name',
    node.name,
    '--node-data-dir',
    node.dataDir,
    '--http-listen',
    `127.0.0.1:${node.httpPort}`,
    '--cluster-listen',
    node.address,
    '--cluster-advertise',
    node.address,
    '--log-format',
    'text',
    ...more,
  ];
  return node.start(['--cluster-join-token', token]);
}

/* The same, but waits until the node votes. */
export async function addInvited(issuer) {
  const { nodes } = issuer.cluster,
    node = await startInvited(issuer, nodes.length + 1);
  nodes.push(node);
  await until(
    `${node.name} votes`,
    async () => (await node.member(node.name)).role === 'voter',
    30_000,
    100,
  );
  return node.ready();
}
