// An import names what it cannot use as given: columns of people.tsv, and reserved names.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Site } from '../../lib/import_site.mjs';
import { room, user } from '../../lib/slack_export.mjs';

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
