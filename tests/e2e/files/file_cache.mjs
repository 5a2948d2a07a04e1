// A browser keeps nothing private in its disk cache: docs/security.md.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { chromium } from 'playwright-core';
import { filesWith } from '../../lib/erasure.mjs';
import { png, sendFiles, upload } from '../../lib/files.mjs';
import { Guest, addPerson, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const marked = mark => Buffer.concat([png(40, 30), Buffer.from(mark)]);

test("a browser's profile keeps no page, file or picture of a private room", { timeout: deadline(120_000) }, async t => {
  const cluster = await startTeam(), [node] = cluster.nodes, profile = { dir: path.join(cluster.dir, 'profile') };
  let context = null;
  t.after(async () => {
    await context?.close();
    await cluster.down();
  });
  const [ola] = await Promise.all(['ola', 'kari'].map(login => addPerson(cluster, login)));
  const { room } = await must(node, 'POST /api/rooms', ola, { name: 'Payroll', private: true, members: ['kari'] });
  await must(node, 'PUT /api/me/picture', ola, { upload: (await upload(node, 'me', marked('classified face'), { token: ola })).upload });
  const { files } = await sendFiles(node, room, { 'a.png': marked('classified picture'), 'b.txt': 'classified file' }, { token: ola, text: 'classified text' });

  // The contexts of lib/browser.mjs have no disk cache.
  context = await chromium.launchPersistentContext(profile.dir, { executablePath: process.env.LIVETEA_CHROMIUM ?? '/usr/bin/chromium', timeout: deadline(60_000),
    args: ['--headless', '--no-sandbox', '--disable-gpu', '--disable-background-networking', '--disable-component-update'] });
  const { cookie } = await new Guest(node).signIn('kari');
  await context.addCookies(cookie.split('; ').map(pair => ({ name: pair.split('=')[0], value: pair.slice(pair.indexOf('=') + 1), url: node.url })));
  const page = await context.newPage();
  await page.goto(`${node.url}/${room}`);
  for (const kind of ['.files', '.ava'])
    await until(`${kind} shows its picture`, () => page.locator(`#messages ${kind} img`).first().evaluate(img => img.naturalWidth === 40));
  for (const url of [files[1].url, `/api/rooms/${room}/messages`, '/api/search?q=text'])
    assert.match(await page.evaluate(async where => (await fetch(where)).text(), url), /classified/, url);
  await context.close();
  assert.notDeepEqual(filesWith(profile, '/assets/').filter(file => file.includes('Cache')), [], 'the cache is on disk');
  assert.deepEqual(filesWith(profile, 'classified'), []);
});
