// A node that lacks the event of a token or a link never refuses it for good.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { postForm } from '../../lib/http.mjs';
import { goOn } from '../../lib/members.mjs';
import { Relay } from '../../lib/relay.mjs';
import { Guest, addPerson, ask, askOnce, enable, must, operate } from '../../lib/team.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const small = { channel: 'lobby', text: 'alert' },
  large = { ...small, more: 'x'.repeat(70_000) };
let cluster, relays;

before(async () => {
  cluster = await Cluster.prepare({
    options: [
      '--chat-rate',
      '0',
      '--http-behind-proxy',
      'true',
      '--http-public-url',
      'http://127.0.0.1',
      '--http-user-header',
      'X-Remote-User',
    ],
  });
  const ports = await freePorts(3),
    { nodes } = cluster;
  relays = await Promise.all(nodes.map((node, i) => Relay.open(ports[i], node.clusterPort)));
  for (const [i, node] of nodes.entries())
    Object.defineProperty(node, 'address', { value: `127.0.0.1:${ports[i]}` });
  cluster.peers = cluster.members();
  for (const node of nodes) node.start(['--cluster-advertise', node.address]);
  await cluster.ready();
  await enable(cluster);
}, limit);
after(async () => {
  await cluster?.down();
  for (const relay of relays) relay.close();
}, limit);

/* The arguments of `ask` for each way in which a bot sends its token. */
const requestsOf = token => [
  ['POST /api/rooms/lobby/messages', token, { text: 'alert' }],
  ['GET /api/by-token/api/rooms', token],
  ['POST /api/uploads?name=a.json', token, small],
  ...[small, large].flatMap(body => [
    [`POST /api/hooks/lobby/${token}`, null, body],
    [`POST /hooks/${token}`, null, body],
    ['POST /api/chat.postMessage', token, body],
  ]),
];

test('a node that lags takes the first requests of a new bot', limit, async () => {
  const leader = await cluster.leader(),
    [node] = await cluster.followers();
  const release = relays[cluster.nodes.indexOf(node)].hold();
  const { token } = await must(leader, 'POST /api/bots', cluster.token(), {
    name: 'a',
    read: true,
  });
  const answers = Promise.all(requestsOf(token).map(question => ask(node, ...question)));
  await pause(100); // a chance to refuse them
  release();
  for (const { status, text, value } of await answers)
    assert.ok(status < 300 && value?.ok !== false, `${status} ${text}`);
});

test('a revoked token is still refused for good', limit, async () => {
  const { token } = await operate(cluster, 'POST /api/bots', { name: 'b' });
  await operate(cluster, 'DELETE /api/bots/b');
  await cluster.level();
  const [node] = await cluster.followers();
  for (const question of requestsOf(token)) {
    const { status, text, value } = await ask(node, ...question);
    assert.ok(status === 401 || (status === 200 && value.ok === false), `${status} ${text}`);
  }
});

test('a cut-off node answers 503 to each token and link that it may lack', limit, async () => {
  const node = cluster.nodes[2],
    headers = { 'x-remote-user': 'proxied' };
  await node.stop();
  await cluster.leader();
  const { token } = await operate(cluster, 'POST /api/bots', { name: 'c', read: true });
  const kari = await addPerson(cluster, 'kari');
  await new Guest(cluster.up[0], { headers }).open('/lobby');
  const links = [];
  for (const what of ['POST /api/invitations', 'POST /api/accounts/proxied/reset'])
    links.push(new URL((await operate(cluster, what)).url).pathname);
  await Promise.all(cluster.up.map(other => other.kill()));
  node.start(['--cluster-advertise', node.address]);
  await goOn(node);
  await until(
    'it serves pages',
    async () => (await askOnce(node, 'GET /-/sign-in').catch(() => null))?.status === 200,
  );

  const questions = [
    ...requestsOf(token),
    ['GET /api/me', kari],
    ['GET /api/rooms', null, undefined, { headers }],
    ...links.map(link => [`GET ${link}`]),
  ];
  const answers = await Promise.all([
    ...questions.map(question => askOnce(node, ...question)),
    ...links.map(link => postForm(node.url + link, { do: 'let-in' })),
    postForm(`${node.url}/api/chat.postMessage`, { token, ...small }),
  ]);
  assert.deepEqual(
    answers.map(({ status }) => status),
    answers.map(() => 503),
  );
  for (const answer of answers) assert.ok(answer.headers['retry-after'], answer.text);
  assert.equal((await askOnce(node, 'GET /api/rooms', 'lvt_no_token')).status, 401);
});
