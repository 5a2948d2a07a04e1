// Search through the API, on the page and in the terminal, with a real node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../../lib/cluster.mjs';
import { assertError, json, postJson, request } from '../../lib/http.mjs';
import { deadline, until } from '../../lib/wait.mjs';

let cluster, node;
before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
  for (const [room, sender, text] of [
    ['lobby', 'Kari', 'The <b>kettle</b> is on & ready'],
    ['kitchen', 'Ola Nordmann', 'A new Kettle, please'],
    ['kitchen', 'Ola', 'お茶の時間です'],
    ['lobby', 'Kari', 'nothing of note'],
  ]) assert.equal((await postJson(`${node.url}/api/rooms/${room}/messages`, { sender, text })).status, 201);
  await until('the store has them', async () => (await find('note')).results.length === 1);
}, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(30_000) });

const find = async (words, more = '') => (await json(`${node.url}/api/search?q=${encodeURIComponent(words)}${more}`)).value;

test('programs find messages in all rooms, the newest first', async () => {
  const { results, next } = await find('kettle');
  assert.deepEqual(results.map(({ room, sender }) => `${room} ${sender}`), ['kitchen Ola Nordmann', 'lobby Kari']);
  assert.equal(next, null);
  assert.equal((await find('時間')).results.length, 1);
  assert.equal((await find('kettle in:lobby')).results.length, 1);
  const first = await find('kettle', '&limit=1');
  assert.equal(first.results.length, 1);
  assert.equal((await find('kettle', `&limit=1&before=${first.next}`)).results[0].room, 'lobby');
});

test('an invalid search gets the reason', async () => {
  for (const query of ['', '?q=', '?q=a&limit=0', '?q=a&before=x', '?q=since:now', `?q=${'a+'.repeat(9)}`])
    assertError(await request(`${node.url}/api/search${query}`), 400, 'bad_parameter');
});

test('the page shows results as text, with the way to each message', async () => {
  const page = (await request(`${node.url}/rooms?q=kettle`)).text;
  assert.match(page, /href="\/lobby\/\d+"/);
  assert.match(page, /&lt;b&gt;<mark>kettle<\/mark>&lt;\/b&gt; is on &amp; ready/);
  assert.match((await request(`${node.url}/rooms`)).text, /type="search"/);
  assert.match(page, /<nav class="side"/);
  assert.match((await request(`${node.url}/rooms?q=${encodeURIComponent('"><script>')}`)).text, /value="&quot;&gt;&lt;script&gt;"/);
  assert.match((await request(`${node.url}/rooms?q=missing`)).text, /Nothing was found/);
});

test('the terminal shows each result in a line', async () => {
  const { code, out } = await cluster.cli(['search', 'kettle', '--lines', '1']);
  assert.equal(code, 0);
  assert.match(out, /^\S+Z kitchen\/\d+ Ola Nordmann: A new Kettle, please\n$/);
  const lines = (await cluster.cli(['search', 'kettle', '-o', 'json'])).out.trim().split('\n').map(line => JSON.parse(line));
  assert.equal(lines[1].text, 'The <b>kettle</b> is on & ready');
  const found = async (...words) => (await cluster.cli(['search', ...words])).out.split('\n').length - 1;
  assert.equal(await found('kettle is'), 0, 'the shell has removed the quotes of "kettle is"');
  assert.equal(await found('kettle', 'is'), 1);
  assert.equal(await found('from:Ola Nordmann', 'kettle'), 1);
  assert.equal((await cluster.cli(['search'])).code, 2);
  assert.equal((await cluster.cli(['search', 'since:now'])).code, 1);
});
