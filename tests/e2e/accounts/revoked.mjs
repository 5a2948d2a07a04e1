// Nothing is stored after the revocation of a session or token, even if a cut-off node took it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { makeToken } from '../../lib/assistant.mjs';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { View } from '../../lib/phoenix.mjs';
import { Relay } from '../../lib/relay.mjs';
import { addPerson, askOnce, enable, Guest, must, signIn } from '../../lib/team.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const messages = '/api/rooms/lobby/messages';
const oldProgram = programOf('0.7.0');

/* Starts three nodes behind relays. The first one leads, and runs `program` if that is given. */
async function start(t, program) {
  const cluster = await Cluster.prepare({ options: ['--chat-rate', '0'] });
  const { nodes } = cluster;
  const ports = await freePorts(nodes.length);
  const relays = await Promise.all(nodes.map((node, i) => Relay.open(ports[i], node.clusterPort)));
  t.after(async () => {
    await cluster.down();
    for (const relay of relays) relay.close();
  });
  // A link must not be replaced while it is held.
  cluster.electionTimeout = '3000ms';
  for (const [i, node] of nodes.entries())
    Object.defineProperty(node, 'address', { value: `127.0.0.1:${ports[i]}` });
  cluster.peers = cluster.members();
  nodes[0].program = program;
  for (const node of nodes) node.start(['--cluster-advertise', node.address]);
  await cluster.ready();
  await until('the first node leads', async () => {
    await cluster.cli(['transfer', nodes[0].name]);
    return (await cluster.leader()) === nodes[0];
  });
  await enable(cluster);
  return { cluster, leader: nodes[0], node: nodes[2], cutOff: () => relays[2].hold() };
}

/* Makes one credential of each kind. Resolves to each token and the request that revokes it. */
async function makeCredentials({ cluster, leader }, owner) {
  const make = (where, body, token = owner) => must(leader, `POST ${where}`, token, body);
  const session = await signIn(leader, 'kari');
  const named = await make('/api/me/tokens', { name: 'Reports', access: 'full' });
  const bot = await make('/api/bots', { name: 'alerts', read: true }, cluster.token());
  return [
    [session, ['DELETE /api/sessions/current', session]],
    [(await make('/api/me/token')).token, ['DELETE /api/me/token', owner]],
    [named.token, [`DELETE /api/me/tokens/${named.id}`, owner]],
    [bot.token, ['DELETE /api/bots/alerts', cluster.token()]],
  ];
}

/* Makes an assistant's token and an app. Resolves to the ways in which they write beside the
 * messages' route, and to the requests that revoke them. */
async function makeTools({ cluster, leader, node }, owner) {
  const assistant = await makeToken(leader, owner, { access: 'write', rooms: ['lobby'] });
  const app = await must(leader, 'POST /api/bots', cluster.token(), { name: 'parrot', app: true });
  const call = text => ({
    jsonrpc: '2.0',
    id: 1,
    method: 'tools/call',
    params: { name: 'send_message', arguments: { room: 'lobby', text } },
  });
  return {
    write: text =>
      Promise.all([
        askOnce(node, 'POST /api/mcp', assistant.token, call(text)),
        askOnce(node, `POST /api/hooks/lobby/${app.token}`, null, { text }),
        askOnce(node, 'POST /api/chat.postMessage', app.token, { channel: 'lobby', text }),
      ]),
    revocations: [
      [`DELETE /api/me/tokens/${assistant.id}`, owner],
      ['DELETE /api/bots/parrot', cluster.token()],
    ],
  };
}

async function race(t, program) {
  const team = await start(t, program);
  const { cluster, leader, node } = team;
  const owner = await addPerson(cluster, 'kari');
  const credentials = await makeCredentials(team, owner);
  const tools = await makeTools(team, owner);
  const browser = await new Guest(leader).signIn('kari');
  await cluster.level();
  const view = await View.join(await browser.open('/lobby'), { base: node.url });
  const say = (token, text) => askOnce(node, `POST ${messages}`, token, { text, id: randomUUID() });
  for (const [token] of credentials) assert.equal((await say(token, 'before')).status, 201);
  await view.say('before');
  await tools.write('before');
  await browser.open('/-/settings');

  const repair = team.cutOff();
  await Promise.all([
    ...credentials.map(([, revocation]) => must(leader, ...revocation)),
    ...tools.revocations.map(revocation => must(leader, ...revocation)),
    browser.post({ do: 'end-session', id: 'current' }),
  ]);
  for (const [token] of credentials)
    assert.equal((await askOnce(node, `GET ${messages}`, token)).status, 200, 'it is cut off');
  const late = Promise.all(credentials.map(([token]) => say(token, 'too late')));
  const fromPage = view.say('too late').catch(() => 'its socket is closed');
  const fromTools = tools.write('too late');
  const valid = say(owner, 'still valid');
  await pause(500); // a chance to store them
  repair();

  assert.deepEqual(
    (await late).map(({ status }) => status),
    [401, 401, 401, 401],
  );
  await Promise.all([fromPage, fromTools]);
  assert.equal((await valid).status, 201);
  await cluster.level();
  const texts = (await must(leader, `GET ${messages}`, owner)).messages.map(({ text }) => text);
  assert.deepEqual(texts.slice(1), [...Array(8).fill('before'), 'still valid']);
}

test('revoked sessions and tokens write nothing under a leader of this release', limit, t =>
  race(t),
);

test(
  'revoked sessions and tokens write nothing under a leader of 0.7.0',
  { ...limit, skip: !oldProgram && noOldRelease },
  t => race(t, oldProgram),
);
