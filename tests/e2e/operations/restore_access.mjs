// A restore repeats the revocations and removals of later backups, and of the replaced data.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { run, top } from '../../lib/cluster.mjs';
import { filesWith } from '../../lib/erasure.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { addPerson, ask, must, operate, password, signIn, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const newPassword = 'a password that no thief has';
const tokens = {};
let cluster, node, secret;
const texts = ['a pasted password', 'by ola', 'by per', 'in old'];

const cli = (...args) => outputOf(cluster.cli(args));
const saved = name => path.join(cluster.dir, name);
const statusOf = async (what, token, body) => (await ask(node, what, token, body)).status;
const signsIn = async (login, word) =>
  (await statusOf('POST /api/sessions', null, { login, password: word })) !== 401;

/* The lines under a heading of the restore's output. */
const linesUnder = (heading, out) =>
  [...out.matchAll(new RegExp(`${heading}.*:\\n((?: {4}.*\\n)+)`, 'g'))].flatMap(([, lines]) =>
    lines.trim().split(/\n */),
  );

async function restored(args, options) {
  const done = await run(['restore', ...args, '--data-dir', node.dataDir], options);
  assert.equal(done.code, 0, done.err);
  await outputOf(run(['verify', '--data-dir', node.dataDir]));
  await node.start().ready();
  const [repeated, commands] = ['repeats from it', 'does not repeat'].map(heading =>
    linesUnder(heading, done.out),
  );
  return { ...done, repeated, commands };
}

/* Restores Mon.bak from a folder with these neighbours: their names and bytes. */
async function restore(neighbours, ...more) {
  const folder = fs.mkdtempSync(saved('backups-'));
  const first = path.join(folder, 'Mon.bak');
  fs.copyFileSync(saved('first'), first);
  for (const [name, bytes] of Object.entries(neighbours))
    fs.writeFileSync(path.join(folder, name), bytes);
  await node.stop();
  fs.rmSync(node.dataDir, { recursive: true });
  return restored([first, ...more]);
}

/* Gives the stopped node the data that it had after the last backup. Returns a new backup.dir. */
async function takeLastData() {
  await node.stop();
  fs.rmSync(node.dataDir, { recursive: true });
  execFileSync('cp', ['-a', saved('last'), node.dataDir]);
  return fs.mkdtempSync(saved('aside-'));
}

/* The backup comes through a pipe, so the restore sees no other. */
const replace = (name, backupDir, ...more) =>
  restored(['-', '--replace', ...more], {
    input: bytesOf(name),
    env: { LIVETEA_BACKUP_DIR: backupDir },
  });

async function textsLeft() {
  const history = await cli('export', '-');
  return texts.filter(text => history.includes(`"${text}"`));
}

async function access() {
  const works = async token => (await statusOf('GET /api/me', token)) === 200;
  return {
    erased: await works(tokens.ola),
    bot: await works(tokens.bot),
    revoked: await works(tokens.kari),
    member: (await statusOf(`GET /api/rooms/${secret}/messages`, tokens.per)) === 200,
    oldPassword: await signsIn('lisa', password),
  };
}

const all = is => ({ erased: is, bot: is, revoked: is, member: is, oldPassword: is });
const bytesOf = name => fs.readFileSync(saved(name));

before(async () => {
  cluster = await startTeam({ env: { TEA_TEST_WIPE_AFTER_MS: '1000' } });
  [node] = cluster.nodes;
  const sessions = {};
  for (const login of ['kari', 'ola', 'per', 'lisa']) {
    sessions[login] = await addPerson(cluster, login, { name: `${login} Nordmann` });
    tokens[login] = (await must(node, 'POST /api/me/token', sessions[login])).token;
  }
  const { kari, lisa } = sessions;
  tokens.bot = (await cli('bots', 'add', 'alarm', '--read')).trim();
  ({ room: secret } = await must(node, 'POST /api/rooms', kari, { name: 'Plans', private: true }));
  for (const login of ['per', 'lisa'])
    await must(node, `PUT /api/rooms/${secret}/members/${login}`, kari);
  await must(node, 'POST /api/rooms', kari, { name: 'old' });
  await must(node, 'POST /api/rooms', kari, { name: 'binned' });
  const say = (login, room, text) =>
    must(node, `POST /api/rooms/${room}/messages`, sessions[login], { text });
  const { number } = await say('kari', 'lobby', 'a pasted password');
  await say('ola', 'lobby', 'by ola');
  await say('per', 'lobby', 'by per');
  await say('kari', 'old', 'in old');
  const edited = await say('kari', 'lobby', 'before an edit');
  await cli('retention', '30d', '--room', secret, '--yes');
  await cli('backup', saved('first'));

  await cli('purge', 'ola', '--yes');
  await cli('accounts', 'role', 'ola', 'guest');
  await cli('accounts', 'deactivate', 'ola');
  await cli('accounts', 'erase', 'ola');
  await cli('bots', 'remove', 'alarm');
  await must(node, `DELETE /api/rooms/${secret}/members/lisa`, kari);
  await cli('backup', saved('second'));

  await must(node, `PUT /api/rooms/${secret}/members/lisa`, kari);
  await must(node, `DELETE /api/rooms/${secret}/members/per`, kari);
  await must(node, 'DELETE /api/me/token', kari);
  await must(node, 'POST /api/me/password', lisa, { password, new_password: newPassword });
  await cli('remove', 'lobby', `${number}`);
  await cli('delete-room', 'old', '--yes');
  await cli('delete-room', 'binned', '--bin', '--yes');
  await must(node, `PATCH /api/rooms/lobby/messages/${edited.number}`, kari, { text: 'edited' });
  await cli('purge', 'per', '--yes');
  await cli('retention', '90d', '--yes');
  await cli('retention', 'forever', '--room', secret, '--yes');
  await cli('retention', '1d', '--room', secret, '--yes');
  await cli('config', 'set', 'files.max_size', '5MB');
  await until('the purges have ended', async () => (await textsLeft()).length === 0);
  await cli('backup', saved('third'));
  await node.stop();
  execFileSync('cp', ['-a', node.dataDir, saved('last')]);
  await node.start().ready();
}, limit);

after(() => cluster.down());

const revocations = [
  'remove ola from #lobby',
  'erase ola',
  'remove the bot alarm',
  'remove per from Plans',
  'revoke the token of kari',
  'give lisa their later password',
];
const changes = [...revocations, 'keep messages forever in Plans'];
const removals = ['remove 1 message', 'remove 1 message of erased people'];

test(
  'what a later backup has taken away stays away, apart from deletions in bulk',
  limit,
  async () => {
    const { repeated, commands, out, err } = await restore({
      'Tue.bak': bytesOf('second'),
      'Wed.bak.old': bytesOf('third'),
    });
    assert.deepEqual(await textsLeft(), ['by per', 'in old']);
    assert.deepEqual(await access(), all(false));
    assert.deepEqual(repeated, [...changes, ...removals]);
    assert.deepEqual(commands, [
      'livetea delete-room old',
      'livetea delete-room --bin binned',
      'livetea purge per',
      'livetea retention 90d',
      `livetea retention 1d --room '${secret}'`,
    ]);
    assert.match(out, /shared settings are undone: files\.max_size\n/);
    assert.match(out, /before a later edit: 1\n/);
    assert.match(out, /If a thief .*\n {4}livetea accounts reset LOGIN --factor\n/);
    const [, last] = /up to event (\d+)/.exec(out);
    assert.match(err, new RegExp(`^livetea restore: what was .* after event ${last} is back`));
    const lisa = await signIn(node, 'lisa', newPassword);
    await must(node, `GET /api/rooms/${secret}/messages`, lisa);
    await must(node, 'GET /api/rooms/old/messages', lisa);
    for (const text of ['ola Nordmann', 'a pasted password', 'by ola'])
      await until(`"${text}" is wiped`, () => filesWith(node, text).length === 0, 40_000);

    fs.writeFileSync(saved('export'), `${(await cli('export', '-')).trimEnd()}\n`);
    await outputOf(run(['import', saved('export'), '--data-dir', saved('imported')]));

    for (const command of commands)
      await cli(...command.replaceAll("'", '').split(' ').slice(1), '--yes');
    await until('the commands have deleted the rest', async () => (await textsLeft()).length === 0);
  },
);

test(
  '--replace repeats from the old data, and --keep-messages undoes the removals',
  limit,
  async () => {
    const backupDir = await takeLastData();
    const first = await replace('first', backupDir);
    assert.deepEqual(first.repeated, [...changes, ...removals]);
    assert.match(first.out, /restore again with --keep-messages/);
    assert.equal(first.err, '');
    assert.deepEqual(await access(), all(false));

    await node.stop();
    const second = await replace('first', backupDir, '--keep-messages');
    assert.deepEqual(second.repeated, changes);
    assert.deepEqual(second.commands, [...new Set(second.commands)]);
    assert.deepEqual(await textsLeft(), texts);
    assert.deepEqual(await access(), all(false));
  },
);

test('a restore of a later backup counts all that came before it', limit, async () => {
  const backupDir = await takeLastData();
  await replace('first', backupDir, '--as-it-was');
  await operate(cluster, 'POST /api/accounts/lisa/deactivate');
  await node.stop();
  const { repeated, err } = await replace('second', backupDir);
  assert.deepEqual(repeated.slice(0, 3), ['deactivate lisa', ...revocations.slice(3, 5)]);
  assert.deepEqual(await access(), all(false));
  assert.match(err, /after event \d+ is back/);
});

test(
  'damaged old data stops nothing, and the restore says what may be missing',
  limit,
  async () => {
    const store = path.join(node.dataDir, 'history/data.mdb');
    const spoil = (file, text) => {
      const bytes = fs.readFileSync(file, 'latin1');
      assert.ok(bytes.includes(text));
      fs.writeFileSync(file, bytes.replaceAll(text, text.toUpperCase()), 'latin1');
    };
    const cases = [
      [() => fs.truncateSync(store, 16_384), /Nothing is repeated from the old data/, []],
      [() => fs.rmSync(store), /Nothing is repeated from the old data/, []],
      [
        () => spoil(store, 'credential_ended'),
        /event \d+ is damaged/,
        revocations.filter(line => !line.includes('kari')),
      ],
      [
        () => fs.rmSync(path.join(node.dataDir, 'raft'), { recursive: true }),
        /Raft log do not fit/,
        revocations,
      ],
    ];
    for (const [damage, note, expected] of cases) {
      const backupDir = await takeLastData();
      damage();
      const { repeated, err } = await replace('first', backupDir);
      assert.deepEqual(
        repeated.filter(line => revocations.includes(line)),
        expected,
      );
      assert.match(err, note);
      assert.match(err, /after event \d+ is back.*'access changed'/s);
    }
  },
);

test('old data beside the backup counts without --replace', limit, async () => {
  const folder = await takeLastData();
  fs.renameSync(node.dataDir, path.join(folder, 'before-2027-01-05'));
  fs.copyFileSync(saved('first'), path.join(folder, 'Mon.bak'));
  assert.deepEqual((await restored([folder])).repeated, [...changes, ...removals]);
});

test('a restore says so if it leaves no administrator', limit, async () => {
  const backupDir = await takeLastData();
  await node.start().ready();
  await cli('accounts', 'role', 'kari', 'admin');
  await cli('backup', saved('with admin'));
  await cli('accounts', 'role', 'lisa', 'admin');
  await cli('accounts', 'deactivate', 'kari');
  await node.stop();
  const { out } = await replace('with admin', backupDir);
  assert.match(out, /No administrator is left.*\n {4}livetea accounts role LOGIN admin\n/);
});

test('the old data of another chat is named, and gives nothing', limit, async () => {
  const backupDir = await takeLastData();
  const other = path.join(top, 'tests/fixtures/format-6/team.backup');
  const args = ['restore', other, '--replace', '--without-files', '--data-dir', node.dataDir];
  const { code, out, err } = await run(args, { env: { LIVETEA_BACKUP_DIR: backupDir } });
  assert.equal(code, 0, err);
  assert.match(err, /before-\S+ does not continue this backup's history/);
  assert.doesNotMatch(out, /repeats/);
  await node.start().ready();
});

test('--as-it-was repeats nothing', limit, async () => {
  const { repeated } = await restore({ 'Wed.bak': bytesOf('third') }, '--as-it-was');
  assert.deepEqual(await access(), all(true));
  assert.deepEqual(await textsLeft(), texts);
  assert.deepEqual(repeated, []);
});

test('each branch that an earlier restore has begun counts', limit, async () => {
  await restore({});
  await operate(cluster, 'POST /api/accounts/per/role', { role: 'guest' });
  await cli('backup', saved('branch'));
  const { repeated } = await restore({ 'Tue.bak.old': bytesOf('third'), Tue: bytesOf('branch') });
  assert.deepEqual(await access(), all(false));
  assert.ok(repeated.includes('make per a guest'), repeated.join());
});

test('damaged and foreign neighbours are named, and stop nothing', limit, async () => {
  const third = bytesOf('third');
  const { err } = await restore({
    'Tue.bak': third.subarray(0, third.indexOf('member_removed', third.indexOf('account_erased'))),
    'Wed.bak': 'no backup',
    'Thu.bak': fs.readFileSync(path.join(top, 'tests/fixtures/format-6/team.backup')),
    notes: 'no backup either',
  });
  assert.match(err, /Tue\.bak is damaged after event \d+: it is cut off/);
  assert.match(err, /Wed\.bak cannot be read as a backup/);
  assert.match(err, /Thu\.bak does not continue this backup's history/);
  assert.doesNotMatch(err, /notes/);
  assert.deepEqual(await access(), { ...all(true), erased: false, bot: false });
});
