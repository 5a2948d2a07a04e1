// Each file that people save gives the same result as a clean one, or an error that names the line.
// Lists of addresses are in mail_invitations.mjs, the provider's secret is in oidc.mjs, and the
// bucket's settings are in bucket_key.mjs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { run } from '../../lib/cluster.mjs';
import { Site } from '../../lib/import_site.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { doubtfulForms, savedForms } from '../../lib/saved.mjs';
import { message, room, user } from '../../lib/slack_export.mjs';
import { enable, must, password, signIn } from '../../lib/team.mjs';

const hook = `alarm http://127.0.0.1:9/a whsec_${Buffer.alloc(24, 1).toString('base64')}`;
let site, cluster;

before(async () => {
  site = await Site.open();
  ({ cluster } = site);
  await site.node.start().ready();
  await enable(cluster);
});
after(() => cluster?.down());

function save(bytes, name = 'saved') {
  fs.writeFileSync(site.at(name), bytes, { mode: 0o600 });
  return site.at(name);
}

/* `use` gets a file's bytes, and resolves to the result of a command. Its output must match. */
async function tryForms(text, use, expected) {
  for (const [name, bytes] of savedForms(text)) {
    const { code, out, err } = await use(bytes);
    assert.equal(code, 0, `${name}: ${err}`);
    assert.match(out, expected, name);
  }
  for (const [name, bytes] of doubtfulForms(text)) {
    const { code, err } = await use(bytes);
    assert.notEqual(code, 0, name);
    assert.match(err, /line [12]\b|saved:1: /, name);
  }
}

const check = (...more) =>
  run(['check-config', '--node-data-dir', site.at('unused'), '--node-name', 'tea-1', ...more]);

test('the settings', async () => {
  const use = bytes => check('--config', save(bytes));
  await tryForms('[ui]\ntitle = Bø 茶\n[chat]\nrate = 3\n', use, /^title = Bø 茶( |$)/m);
  const { err } = await use('[node]\n  name = a\n  data_dir = b\n');
  assert.match(err, /saved:3: .* remove the indentation/);
});

test('the secret', async () => {
  const use = bytes =>
    cluster.cli(['accounts', 'list'], { env: { LIVETEA_NODE_SECRET_FILE: save(bytes) } });
  await tryForms(fs.readFileSync(cluster.secretFile, 'utf8'), use, /^/);
});

test('the webhooks, in their file and as a shared setting', async () => {
  const use = bytes => check('--node-hooks-file', save(bytes));
  await tryForms(`${hook} lobby ops\n`, use, /hooks_file/);
  const share = input => cluster.cli(['config', 'set', 'node.hooks', '-'], { input });
  await tryForms(`${hook} *\n`, share, /node.hooks/);
  for (const [rooms, error] of [
    ['lobby, ops', /line 1 has the invalid room 'lobby,'. Separate rooms with blanks/],
    ['#lobby', /'#lobby'.* write no '#'/],
    [`lobby ${hook} ops`, /a URL or a key among its rooms/],
  ])
    assert.match((await use(`${hook} ${rooms}\n`)).err, error);
});

test('a shared text, and a shared secret', async () => {
  const share = name => input => cluster.cli(['config', 'set', name, '-'], { input });
  for (const [name, bytes] of savedForms('Bø 茶 🍵\n'))
    assert.match((await share('ui.title')(bytes)).out, /= Bø 茶 🍵$/m, name);
  await tryForms('secret\n', share('mail.password'), /mail.password/);
});

test('a token', async () => {
  const token = await site.cli('bots', 'add', 'deploy');
  const use = bytes => cluster.cli(['send', 'lobby', 'done', '--token-file', save(bytes)]);
  await tryForms(`${token.trim()}\n`, use, /^\d+$/m);
});

test('a message, an edit and a description', async () => {
  const token = await site.cli('bots', 'add', 'disks', '--read');
  const use = (input, ...args) =>
    outputOf(cluster.cli([...args, '--token-file', save(token)], { input }));
  const read = () => must(site.node, 'GET /api/rooms/lobby/messages', token);
  const lastText = async () => (await read()).messages.at(-1).text;
  const text = 'Диск заполнен 🍵\n/var';
  const forms = savedForms(text).filter(([name]) => name !== 'trailing blanks');
  for (const [name, bytes] of forms) {
    await use(bytes, 'send', 'lobby');
    assert.equal(await lastText(), text, name);
  }
  const wide = typed => Buffer.from(`\ufeff${typed}`, 'utf16le');
  const number = await use('a diff \n \n\0has blanks', 'send', 'lobby');
  assert.equal(await lastText(), 'a diff \n \nhas blanks');
  await use(wide('Готово\r\n'), 'edit', 'lobby', number);
  await use(wide('Диски\r\n'), 'describe', 'lobby');
  assert.deepEqual([await lastText(), (await read()).description], ['Готово', 'Диски']);
  const cut = await cluster.cli(['send', 'lobby'], {
    input: wide('a\r\nb').subarray(0, -1),
    env: { USER: 'cron' },
  });
  assert.match(cut.err, /line 2 has a character that cannot be read/);
  assert.equal(cut.code, 2);
});

test('a password', async () => {
  let count = 0;
  const use = async input => {
    const login = `person${count++}`;
    const result = await cluster.cli(['accounts', 'add', login, '--password-stdin'], { input });
    if (result.code === 0) assert.ok(await signIn(site.node, login));
    return result;
  };
  await tryForms(`${password}\n`, use, /^/);
});

const table = 'slack_id\tlogin\trole\tactive\tname\nU1\tk.n\tadmin\tyes\tKåri 🍵\n';
const exportOf = (...others) =>
  site.zip({
    'users.json': [user('U1', 'kari'), ...others],
    'channels.json': [room('C1', 'general', ['U1'])],
    'general/2024-03-04.json': [message(1, 'U1', 'Hello')],
  });

function dryRun(...args) {
  const { status, stdout, stderr } = site.run(['import', 'slack', ...args, '--dry-run']);
  return { code: status, out: stdout + stderr, err: stderr };
}

test('people.tsv', async () => {
  const zip = exportOf();
  await tryForms(table, bytes => dryRun(zip, '--people', save(bytes)), /k\.n .* an active admin/);
});

test('people.tsv needs a line for each active person', () => {
  const zip = exportOf(user('U2', 'ola'), user('U3', 'per'), user('U4', 'pia', { deleted: true }));
  const { code, err } = dryRun(zip, '--people', save(table));
  assert.deepEqual(err.match(/U\d/g), ['U2', 'U3']);
  assert.match(err, /write no into the column active/);
  assert.equal(code, 3);
});

test('a dry run adds newcomers to people.tsv in any form', async () => {
  const args = [exportOf(user('U2', 'ola')), ...(await site.backUp())];
  for (const [name, bytes] of savedForms(table)) {
    const file = save(bytes, 'people.tsv');
    assert.match(dryRun(...args).out, /Check the logins/, name);
    const lines = fs.readFileSync(file, 'utf8');
    assert.ok(lines.startsWith(table), name);
    assert.match(lines, /^U2\tola\tmember\tyes\t/m, name);
  }
});
