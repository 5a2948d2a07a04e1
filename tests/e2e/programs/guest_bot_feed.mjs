// Tests that a guest bot that catches up gets each message and edit, but no replaced text.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { AppSocket } from '../../lib/app_socket.mjs';
import { addPerson, must, operate, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const MESSAGES = '/api/rooms/acme/messages';

/* Restarts the node with the outgoing webhook "helper", which responds only after `open`. */
async function startEndpoint(t, cluster) {
  const endpoint = { texts: new Map() };
  const opened = new Promise(resolve => (endpoint.open = resolve));
  const server = http.createServer(async (request, response) => {
    const { number, text } = await json(request);
    endpoint.texts.set(number, text);
    await opened;
    response.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const file = path.join(cluster.dir, 'hooks');
  const line = `helper http://127.0.0.1:${server.address().port}/ whsec_${'A'.repeat(32)} acme\n`;
  fs.writeFileSync(file, line, { mode: 0o600 });
  await cluster.nodes[0].stop();
  await cluster.nodes[0].start(['--node-hooks-file', file]).ready();
  return endpoint;
}

test('its feed, socket and webhook have only present texts and reactions', limit, async t => {
  const cluster = await startTeam();
  t.after(() => cluster.down());
  const endpoint = await startEndpoint(t, cluster);
  const [node] = cluster.nodes;
  const kari = await addPerson(cluster, 'kari', { role: 'admin' });
  const as = (what, body) => must(node, what, kari, body);
  const bot = { name: 'helper', read: true, guest: true };
  const { token } = await operate(cluster, 'POST /api/bots', bot);
  await as('POST /api/rooms', { name: 'acme' });
  await as('PUT /api/rooms/acme/members/helper');
  const first = await AppSocket.open(node, token);
  const { number: hello } = await until('the webhook has begun', async () => {
    const sent = await as(`POST ${MESSAGES}`, { text: 'Hello' });
    return endpoint.texts.size > 0 && sent;
  });
  await first.hears('Hello');
  await first.close();

  for (const [text, ...edits] of [
    ['@helper floor', '@helper kept'],
    ['@helper floor', 'dropped'],
    ['floor', '@helper floor', '@helper added'],
  ]) {
    const { number } = await as(`POST ${MESSAGES}`, { text });
    for (const edit of edits) await as(`PATCH ${MESSAGES}/${number}`, { text: edit });
  }
  for (const method of ['PUT', 'DELETE'])
    await as(`${method} ${MESSAGES}/${hello}/reactions/${encodeURI('🤡')}`);
  const { number: last } = await as(`POST ${MESSAGES}`, { text: 'Bye' });
  await until('it is stored', () => as(`GET /api/events?after=${last - 1}&wait=5s`));

  const app = await AppSocket.open(node, token);
  await app.hears('Bye');
  await app.close();
  assert.doesNotMatch(JSON.stringify(app.events), /floor|reaction/);
  assert.equal(app.events.filter(event => event.type === 'app_mention').length, 2);

  const own = (await must(node, 'GET /api/me/events', token)).trim().split('\n');
  assert.deepEqual(
    own.map(line => JSON.parse(line).text),
    ['@helper kept', '@helper added'],
  );

  endpoint.open();
  await until('the webhook has all', () => endpoint.texts.has(last), 60_000);
  const words = [...endpoint.texts.values()].map(text => text.replace('@helper ', ''));
  assert.match(words.join(' '), /^(Hello )+kept kept dropped dropped added added added Bye$/);
});
