// A stand-by beside nodes on HTTPS: the manual's settings, and the addresses that pages offer.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { blocksOf } from '../../lib/manual.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };

test("the manual's stand-by has the chat's URL, and no open HTTP port", limit, async t => {
  const cluster = await Cluster.prepare({ nodes: 1 });
  t.after(() => cluster.down());
  const file = `${cluster.dir}/livetea.conf`;
  const recipe = blocksOf('operations.md', 'Add a stand-by').find(one => one.language === 'ini');
  fs.writeFileSync(file, `${recipe.text.replace('/var/lib/livetea', cluster.dir)}\n`);
  const places = ['--node-secret-file', cluster.secretFile];
  const { code, out, err } = await run([
    'check-config',
    '-c',
    file,
    '--node-name',
    'tea-4',
    ...places,
  ]);
  assert.equal(code, 0, err);
  assert.match(out, /^listen = 127\.0\.0\.1:4000 /m);
  assert.match(out, /^public_url = https:\/\/chat\.example\.com /m);
});

test('a page on HTTPS offers no node on plain HTTP', limit, async t => {
  const cluster = await Cluster.prepare();
  t.after(() => cluster.down());
  const [one, two, plain] = cluster.nodes;
  for (const node of [one, two]) node.start(['--http-public-url', `https://${node.name}.example`]);
  plain.start();
  await cluster.ready();
  await until('it knows the plain URL', async () => (await one.member(plain.name)).http);
  const pageWithLink = node =>
    until(`${node.name} offers tea-2`, async () => {
      const html = await (await fetch(`${node.url}/lobby`)).text();
      return html.includes('href="https://tea-2.example/lobby"') && html;
    });
  await pageWithLink(plain);
  assert.ok(!(await pageWithLink(one)).includes(plain.url));
});
