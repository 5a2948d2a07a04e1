// Each way to a room says so if its name is reserved, and keeps its status and error code.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { request } from '../lib/http.mjs';
import { deadline } from '../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, url, token;

before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [{ url }] = cluster.nodes;
  token = (await cluster.cli(['bots', 'add', 'ci'])).out.trim();
}, limit);
after(() => cluster?.down());

async function refuses(path, body, status, code, why = /name is reserved/) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  const response = await request(url + path,
    body ? { method: 'POST', headers, body: JSON.stringify({ text: 'down', ...body }) } : {});
  assert.equal(response.status, status, `${path}: ${response.text}`);
  assert.ok(response.text.includes(`"${code}"`), response.text);
  assert.match(response.text, why);
}

test('the API', limit, async () => {
  for (const name of ['status', 'API', 'metrics', 'live']) {
    await refuses(`/api/rooms/${name}/messages`, {}, 422, 'invalid_room');
    await refuses(`/api/rooms/${name}/messages`, null, 404, 'no_room');
  }
  await refuses('/api/rooms/a!/messages', {}, 422, 'invalid_room', /Use only letters/);
});
