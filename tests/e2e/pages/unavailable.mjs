// The page with status 503 leads to other nodes under the host name that has the visitor's cookie.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { request } from '../../lib/http.mjs';
import { cookiesOf, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

test('its links keep localhost and 127.0.0.1 apart', { timeout: deadline(90_000) }, async t => {
  // Two of five nodes see each other, but cannot find out whether a room exists.
  const cluster = await startTeam({ nodes: 5 }),
    [node, other, ...rest] = cluster.nodes;
  t.after(() => cluster.down());
  const cookie = await cookiesOf(cluster, 'Kari', node.url);
  await Promise.all(rest.map(one => one.kill()));
  await Promise.all(
    ['localhost', '127.0.0.1'].map(async name => {
      const [, link] = await until(
        'the page names the other node',
        async () => {
          const headers = { cookie, host: `${name}:${node.httpPort}` };
          const { status, text } = await request(`${node.url}/plans`, { headers });
          return status === 503 && new RegExp(`href="([^"]+)">${other.name}<`).exec(text);
        },
        40_000,
      );
      assert.equal(link, `http://${name}:${other.httpPort}/plans`);
    }),
  );
});
