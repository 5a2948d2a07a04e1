// A restored chat is the one that its node starts, also with the variables of the container image.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { program } from '../../lib/cluster.mjs';
import { Site } from '../../lib/import_site.mjs';
import { must } from '../../lib/team.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let site, backup;

before(async () => {
  site = await Site.open();
  await site.node.start().ready();
  await must(site.node, 'POST /api/rooms/lobby/messages', null, { sender: 'Kari', text: 'kept' });
  await site.cli('export', site.at('chat.ndjson'));
  [, backup] = await site.backUp();
}, limit);
after(() => site?.cluster.down());

function run(status, args, dir, more = {}) {
  const env = { LIVETEA_NODE_NAME: site.node.name, LIVETEA_NODE_DATA_DIR: dir, ...more };
  const ran = spawnSync(program, args, {
    cwd: site.cluster.dir,
    env,
    encoding: 'utf8',
    timeout: deadline(10_000),
  });
  assert.equal(ran.status, status, ran.stderr);
  return ran.stdout + ran.stderr;
}

async function textsIn(dir) {
  site.node.dataDir = site.at(dir);
  await site.node.start().ready();
  const texts = await site.texts('lobby');
  await site.node.stop();
  return texts;
}

test("commands take the node's directory from its settings", limit, async () => {
  run(0, ['restore', backup], 'restored');
  assert.deepEqual(await textsIn('restored'), ['kept']);
  assert.match(run(1, ['restore', backup], 'restored'), /is not empty/);
  assert.match(run(2, ['restore', backup], 'x'.repeat(2000)), /which directory/);
  fs.writeFileSync(site.at('tea.conf'), '[node]\ndata_dir = imported\n');
  run(0, ['import', 'chat.ndjson'], '', { LIVETEA_CONFIG: 'tea.conf' });
  assert.match(run(0, ['verify'], 'imported'), /All is well/);
});

test('a node begins no new chat inside a data directory', limit, async () => {
  run(0, ['restore', backup, '--data-dir', 'volume'], 'volume/data');
  fs.mkdirSync(site.at('volume/a/b'), { recursive: true, mode: 0o700 });
  fs.symlinkSync('volume/a/b', site.at('link'));
  for (const dir of ['volume/data', site.at('volume/data/'), 'link']) {
    assert.match(
      run(3, ['serve', '--http-listen', new URL(site.node.url).host], dir),
      /inside the data directory \S+volume\. .* set node\.data_dir/,
    );
  }
  assert.equal(fs.existsSync(site.at('volume/data')), false);
  assert.deepEqual(await textsIn('volume'), ['kept']);
});

test('a chat that is inside one already still starts', limit, async () => {
  for (const dir of ['outer', 'outer/data']) run(0, ['restore', backup, '--data-dir', dir], '');
  assert.deepEqual(await textsIn('outer/data'), ['kept']);
});

test("another program's file VERSION does not keep a new chat out", limit, async () => {
  fs.mkdirSync(site.at('project'));
  fs.writeFileSync(site.at('project/VERSION'), '1.0\n');
  assert.deepEqual(await textsIn('project/data'), []);
});
