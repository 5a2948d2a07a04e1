// A tool posts to a webhook through the Caddy site of `livetea setup`, ten times a second, while
// the nodes restart. It never repeats a post.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { secure } from '../../lib/authority.mjs';
import { Network, apart, problem } from '../../lib/network.mjs';
import { must, operate, tokenOf } from '../../lib/team.mjs';
import { deadline, pause } from '../../lib/wait.mjs';

const EVERY_MS = 100;

/* Posts through the machine whose node restarts, and through each of the others in turn. */
async function postDuringRestarts(t, size, restarts) {
  const options = ['--chat-rate', '0'];
  const network = await Network.start({ size, hasAccounts: true, hasCaddy: true, options });
  t.after(() => network.down());
  const { token } = await operate(network, 'POST /api/bots', { name: 'alerts' });
  const ca = fs.readFileSync(network.certificate);
  const { nodes } = network;
  const posts = [];
  let [restarting] = nodes;

  const timer = setInterval(() => {
    const text = `alert ${posts.length}`;
    const { site, host } = posts.length % 2 ? restarting : nodes[(posts.length / 2) % size];
    const response = secure(`${site}/api/hooks/lobby/${token}`, {
      address: host,
      method: 'POST',
      body: JSON.stringify({ text }),
      ca,
      ms: deadline(15_000),
    }).catch(error => ({ status: error.message }));
    posts.push(response.then(({ status, text: body }) => ({ text, status, body })));
  }, EVERY_MS);
  try {
    for (let i = 0; i < restarts; i++) {
      restarting = nodes[i % size];
      await pause((i * 170) % 500); // so that the stops meet Caddy's checks at different moments
      assert.equal(await restarting.stop(), 0);
      await restarting.start().ready();
    }
  } finally {
    clearInterval(timer);
  }

  const results = await Promise.all(posts);
  t.diagnostic(`${results.length} posts in ${restarts} restarts`);
  assert.deepEqual(
    results.filter(({ status }) => status !== 200),
    [],
  );
  const reader = await tokenOf(network, 'Ola');
  const stored = async () => {
    const texts = [];
    for (let after = 0, page; page?.length !== 0; after = page.at(-1)?.number) {
      const where = `GET /api/rooms/lobby/messages?after=${after}&limit=500`;
      ({ messages: page } = await must(nodes[0], where, reader));
      texts.push(...page.map(message => message.text));
    }
    return texts.filter(text => text.startsWith('alert ')).sort();
  };
  assert.deepEqual(await stored(), results.map(({ text }) => text).sort());
}

const limit = { timeout: deadline(240_000) };
const why = problem();
if (why) test('planned stops', { skip: why }, () => {});
else if (apart(import.meta.url)) {
  test('no post fails while three machines restart in turn', limit, t =>
    postDuringRestarts(t, 3, 20),
  );
  test('posts wait for the node of a single server', limit, t => postDuringRestarts(t, 1, 4));
}
