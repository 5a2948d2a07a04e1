// An import names what it cannot use as given: columns of people.tsv, reserved names, and what a
// merge leaves in doubt.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Site } from '../../lib/import_site.mjs';
import { fixtures } from '../../lib/old_release.mjs';
import { savedForms } from '../../lib/saved.mjs';
import { message, room, user } from '../../lib/slack_export.mjs';
import { addPerson, enable, must } from '../../lib/team.mjs';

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

test('a merge is refused until same_as decides each likely match', async t => {
  const site = await Site.open(t);
  await site.node.start().ready();
  await enable(site.cluster);
  await addPerson(site.cluster, 'kim');
  await must(site.node, 'PATCH /api/me', await addPerson(site.cluster, 'al'), { name: 'Ann Lee' });
  const named = real_name => ({ profile: { real_name } });
  const zip = site.zip({
    'users.json': [
      user('U1', 'Kim'),
      user('U2', 'ann', named('Ann Lee')),
      user('U3', 'lee', { ...named('Ann Lee'), deleted: true }),
      user('U4', 'ola'),
    ],
    'channels.json': [],
  });
  const args = [zip, ...(await site.backUp())];
  const withTable = [...args, '--people', 'people.tsv'];
  const dry = words => site.run(['import', 'slack', ...words, '--dry-run']);
  const doubts = ({ stderr }) => stderr.match(/U\d\) may be \w+/g)?.join() ?? '';
  site.refuses(args, /kim-2 .* may be kim\.[^]*cannot be merged later/);
  const first = dry(args);
  assert.deepEqual(
    [first.status, doubts(first)],
    [0, 'U1) may be kim,U2) may be al,U3) may be al'],
  );
  site.refuses(withTable, /may be kim/);

  const [headings, ...lines] = fs.readFileSync(site.at('people.tsv'), 'utf8').split('\n');
  const table = cells => [headings, ...lines.map((line, i) => line + (cells[i] ?? ''))].join('\n');
  const decide = bytes => {
    fs.writeFileSync(site.at('people.tsv'), bytes);
    const run = dry(withTable);
    return [run.status, doubts(run)];
  };
  assert.deepEqual(decide(table(['kim', '-'])), [3, 'U3) may be al']);
  // Once an account has its person, it is nobody else's.
  for (const [name, bytes] of savedForms(table(['"-"', 'al'])))
    assert.deepEqual(decide(bytes), [0, ''], name);
  assert.equal(site.import(withTable).report.people.imported, 3);
});

test('a merge warns of a likely match that users.json does not list', async t => {
  const site = await Site.open(t);
  const zip = site.zip({
    'users.json': [user('U1', 'nobody-else')],
    'channels.json': [{ id: 'C1', name: 'visits', created: 1, members: ['U1'] }],
    'visits/2024-03-04.json': [
      {
        type: 'message',
        ts: '1709550000.000100',
        user: 'W1',
        text: 'hello',
        user_profile: { name: 'liv' },
      },
    ],
  });
  const backup = `${fixtures}/format-7/team.backup`;
  const { stderr } = site.run(['import', 'slack', zip, '--backup', backup, '--dry-run']);
  assert.match(stderr, /may be liv, but is not in users\.json/);
});

test('a confirmed email address is a likely match too', async t => {
  const site = await Site.open(t);
  const users = [user('U1', 'nina', { profile: { email: 'Liv@tea.example' } })];
  const zip = site.zip({ 'users.json': users, 'channels.json': [] });
  site.refuses([zip, '--backup', `${fixtures}/format-7/team.backup`], /nina \(U1\) may be liv\./);
});
