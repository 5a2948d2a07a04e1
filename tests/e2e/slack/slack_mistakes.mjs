// An import names what it cannot use as given: columns of people.tsv, reserved names, and what a
// merge leaves in doubt.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Site } from '../../lib/import_site.mjs';
import { message, room, user } from '../../lib/slack_export.mjs';
import { must } from '../../lib/team.mjs';

const files = { 'users.json': [user('U1', 'kari')], 'channels.json': [room('C1', 'status', [])] };

test('no column of people.tsv is ignored silently', async t => {
  const site = await Site.open(t),
    zip = site.zip(files);
  const table = (headings, cell = 'k') => {
    fs.writeFileSync(
      site.at('people.tsv'),
      `slack_id\tlogin\trole\tactive\t${headings}\nU1\tkari\tmember\tyes\t${cell}\n`,
    );
    return [zip, '--people', 'people.tsv'];
  };
  for (const typed of ['same as', 'SameAs']) site.refuses(table(typed), /same_as is misspelt/);
  site.refuses(table('proxy-login'), /line 1: the heading proxy_login is misspelt/);
  site.refuses(table('login'), /login is repeated/);
  site.refuses(table('x'.repeat(5000)), /longer than 4096 bytes/);
  assert.match(site.import(table('notes')).stderr, /unknown column 'notes' is ignored/);
  assert.match(site.import(table('')).stderr, /column without a heading is ignored/);
  assert.doesNotMatch(site.import(table('"Same_As"\t\t', '\t\t')).stderr, /column/);
});

test('a warning says why #status gets another name', async t => {
  const site = await Site.open(t);
  assert.match(site.import([site.zip(files)]).stderr, /#status-2 .* reserved .* Tools must/);
});

test('a merge into a room in the bin is refused until the room has left it', async t => {
  const site = await Site.open(t);
  const first = {
    'users.json': [user('U1', 'kari')],
    'channels.json': [],
    'groups.json': [room('G1', 'board', ['U1'])],
    'board/2024-03-04.json': [message(1, 'U1', 'old board')],
  };
  const later = site.zip({
    ...first,
    'channels.json': [room('C1', 'sales', ['U1'])],
    'sales/2024-03-04.json': [message(2, 'U1', 'an offer')],
    'board/2024-03-05.json': [message(3, 'U1', 'new board')],
  });
  site.import([site.zip(first)]);
  await site.start();
  const board = site.sent('old board').room;
  await must(site.node, 'POST /api/rooms', await site.claim('kari'), { name: 'sales' });
  for (const key of ['sales', board]) await site.cli('delete-room', key, '--bin', '--yes');
  await site.cli('backup', site.at('binned.bak'));
  const lines = `In the bin: ${board}, the private room board\nIn the bin: sales\n`;
  site.refuses([later, '--backup', 'binned.bak'], RegExp(`${lines}.*delete-room ROOM --undo`));
  site.refuses([later, '--backup', 'binned.bak', '--dry-run'], /In the bin: sales/);

  await site.cli('delete-room', board, '--undo');
  await site.cli('delete-room', 'sales', '--yes');
  site.import([later, ...(await site.backUp())]);
  await site.start();
  assert.deepEqual([site.sent('new board').room, site.sent('an offer').room], [board, 'sales-2']);
});
