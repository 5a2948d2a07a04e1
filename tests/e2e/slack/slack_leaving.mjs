// `livetea export slack`: what stays out, which backups work, and how it fails. docs/leaving.md.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, program, run } from '../../lib/cluster.mjs';
import { crc32c } from '../../lib/crc32c.mjs';
import { PIECE, sendFiles } from '../../lib/files.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { fixtures } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { message, room, ts, user, writeFolder } from '../../lib/slack_export.mjs';
import { SmallDisk } from '../../lib/small_disk.mjs';
import { addPerson, must, operate, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-leaving-'));
process.once('exit', () => fs.rmSync(scratch, { recursive: true, force: true }));
const newPath = (name = 'out') => path.join(fs.mkdtempSync(`${scratch}/`), name);
const fixture = format => `${fixtures}/format-${format}/alone.backup`;
const textsOf = messages => messages.map(one => one.text);

const pathsIn = dir =>
  fs.readdirSync(dir, { withFileTypes: true }).flatMap(entry => {
    const where = path.join(dir, entry.name);
    return entry.isDirectory() ? [where, ...pathsIn(where)] : [where];
  });

function saved(bytes) {
  const file = newPath('chat.bak');
  fs.writeFileSync(file, bytes);
  return file;
}

async function backUp(cluster, ...options) {
  const file = newPath('chat.bak');
  await outputOf(cluster.cli(['backup', file, ...options]));
  return file;
}

/* Exports, and checks what holds for every export. `all` has all names and bytes. */
async function exported(backup, options = [], { dir = newPath(), input } = {}) {
  const { code, out, err } = await run(['export', 'slack', backup, dir, ...options], { input });
  assert.equal(code, 0, err);
  assert.deepEqual(fs.readdirSync(path.dirname(dir)), ['out']);
  const paths = pathsIn(dir),
    files = paths.filter(one => fs.statSync(one).isFile());
  for (const one of [dir, ...paths]) assert.equal(fs.statSync(one).mode & 0o77, 0, one);
  const read = name => fs.readFileSync(path.resolve(dir, name), 'utf8');
  const list = name => JSON.parse(read(`${name}.json`));
  const days = name => files.filter(one => path.dirname(one) === `${dir}/${name}`).sort();
  const messages = name => days(name).flatMap(day => JSON.parse(read(day)));
  const users = new Map(list('users').map(one => [one.id, one]));
  const nameOf = id => users.get(id).profile.display_name;
  const all = [...paths.map(one => path.relative(dir, one)), ...files.map(read)].join('\n');
  for (const [, id] of all.matchAll(/"user":"(\w+)"/g)) assert.ok(users.has(id), id);
  return { dir, out, err, read, list, days, messages, nameOf, all };
}

async function refused(backup, status, cause, options = []) {
  const dir = newPath(),
    env = { TMPDIR: path.dirname(dir) };
  const { code, out, err } = await run(['export', 'slack', backup, dir, ...options], { env });
  assert.match(err, cause);
  assert.deepEqual([code, out, fs.readdirSync(env.TMPDIR)], [status, '', []]);
}

function eventsOf(bytes) {
  const events = [];
  for (let at = bytes.readUInt32LE(12); bytes.readInt32LE(at) > 0; at += events.at(-1).length)
    events.push(bytes.subarray(at, at + 4 + bytes.readUInt32LE(at)));
  return events;
}

/* Makes the backup of the moment of an event, with nothing scrubbed since the `early` backup. It is
 * dated years ahead, as by a wrong clock. The format is in src/store/backup.h. */
function unscrubbed(early, late, type) {
  const bytes = fs.readFileSync(late),
    head = bytes.subarray(0, bytes.readUInt32LE(12));
  const events = Object.assign(eventsOf(bytes), eventsOf(fs.readFileSync(early)));
  events.length = events.findLastIndex(event => event.includes(type)) + 1;
  const end = Buffer.alloc(32, 0xff),
    digest = events.at(-1).subarray(-20, -4);
  head.writeBigUInt64LE(head.readBigUInt64LE(40) + 10n ** 11n, 40);
  for (const [part, numberAt, digestAt] of [
    [head, 32, 48],
    [end, 4, 12],
  ]) {
    part.writeBigUInt64LE(BigInt(events.length), numberAt);
    digest.copy(part, digestAt);
    part.writeUInt32LE(crc32c(part.subarray(0, -4)), part.length - 4);
  }
  return saved(Buffer.concat([head, ...events, end]));
}

describe('a team', () => {
  let cluster, node, kari, ola, siri;
  const create = async (name, more) =>
    (await must(node, 'POST /api/rooms', kari, { name, ...more })).room;
  const say = async (token, key, text, more) =>
    (
      await must(node, `POST /api/rooms/${encodeURIComponent(key)}/messages`, token, {
        text,
        ...more,
      })
    ).number;
  before(async () => {
    cluster = await startTeam();
    [node] = cluster.nodes;
    kari = await addPerson(cluster, 'kari', { role: 'admin' });
    ola = await addPerson(cluster, 'ola');
    siri = await addPerson(cluster, 'siri');
  }, limit);
  after(() => cluster?.down(), limit);

  test('private rooms need the flag, and secrets never leave', limit, async () => {
    const { token } = await operate(cluster, 'POST /api/bots', { name: 'helper' });
    const keys = [await create('Hush title', { private: true, members: ['ola'] })];
    for (const people of [['ola'], ['ola', 'siri'], ['kari']])
      keys.push((await must(node, 'POST /api/direct', kari, { with: people })).room);
    await must(node, `PATCH /api/rooms/${keys[0]}`, kari, { description: 'hush topic' });
    for (const key of keys) {
      const { number } = await sendFiles(
        node,
        key,
        { 'hush.txt': 'hush bytes' },
        { token: kari, text: 'hush text' },
      );
      await say(kari, 'lobby', `forwarded: ${node.url}/${key}/${number}`);
    }
    const backup = await backUp(cluster),
      open = await exported(backup);
    assert.doesNotMatch(
      open.all,
      new RegExp(['hush', '__uploads', ...keys.map(key => key.slice(1))].join('|'), 'i'),
    );
    assert.match(open.all, /forwarded/);
    assert.match(open.out, /Private rooms and direct conversations, left out: 4\./);

    const whole = await exported(backup, ['--private']);
    const rooms = ['groups', 'dms', 'mpims'].flatMap(whole.list);
    assert.deepEqual(
      rooms.map(one => one.members.map(whole.nameOf).sort().join()),
      ['kari,ola', 'kari,ola', 'kari,kari', 'kari,ola,siri'],
    );
    for (const one of rooms) {
      const [{ text, files }] = whole.messages(one.name ?? one.id);
      assert.deepEqual(
        [text, whole.read(`__uploads/${files[0].id}/hush.txt`)],
        ['hush text', 'hush bytes'],
      );
    }
    assert.equal(rooms[0].topic.value, 'hush topic');
    assert.ok(fs.readFileSync(backup).includes('argon2'));
    assert.doesNotMatch(whole.all, new RegExp(`argon2|[0-9a-f]{64}|${token}|${kari}`));
  });

  test('deleted things stay gone, also if the backup still has them', limit, async () => {
    const leaver = await addPerson(cluster, 'doomed', { name: 'Doomed Person' });
    for (const name of ['talk', 'brief', 'doomed-room'])
      await create(name, { members: ['doomed'] });
    const upload = (key, token) =>
      sendFiles(node, key, { 'doomed.txt': 'doomed bytes' }, { token, text: 'doomed text' });
    const { number: removed } = await upload('talk', kari);
    await say(ola, 'talk', 'a reply', { thread: removed });
    await say(siri, 'talk', 'doomed reply', { thread: removed });
    await say(ola, 'talk', 'a quote', { reply_to: removed });
    const edited = await say(kari, 'talk', 'doomed version');
    await must(node, `PATCH /api/rooms/talk/messages/${edited}`, kari, {
      text: 'for @Doomed Person',
    });
    await must(
      node,
      `PUT /api/rooms/talk/messages/${edited}/reactions/${encodeURIComponent('👍')}`,
      leaver,
      {},
    );
    await say(leaver, 'talk', 'goodbye');
    await must(node, 'POST /api/rooms', siri, { name: 'ads' });
    await must(node, 'PATCH /api/rooms/ads', siri, { description: 'doomed topic' });
    for (const [key, token] of [
      ['talk', siri],
      ['brief', kari],
      ['doomed-room', kari],
    ])
      await upload(key, token);
    const early = await backUp(cluster),
      options = ['--private', '--files', `${early}.files`];
    assert.equal((await exported(early)).all.match(/doomed bytes/g).length, 4);

    await must(node, `DELETE /api/rooms/talk/messages/${removed}`, kari);
    await operate(cluster, 'POST /api/rooms/doomed-room/delete', { confirm: true });
    await operate(cluster, 'POST /api/accounts/doomed/deactivate', {});
    await operate(cluster, 'DELETE /api/accounts/doomed');
    await operate(cluster, 'POST /api/rooms/brief/retention', { keep: '1s', confirm: true });
    await operate(cluster, 'POST /api/rooms/talk/retention', { keep: '30d', confirm: true });
    await until(
      'it has expired',
      async () => (await must(node, 'GET /api/rooms/brief/messages', kari)).messages.length === 0,
    );
    await operate(cluster, 'POST /api/senders/siri/purge', { confirm: true });
    const result = await exported(unscrubbed(early, await backUp(cluster), 'purge_began'), options);
    assert.doesNotMatch(result.all, /doomed/i);
    assert.match(result.out, /Deleted or expired messages, left out: 5\./);
    const talk = result.messages('talk'),
      former = talk.at(-1).user;
    assert.deepEqual(textsOf(talk), ['', 'a reply', 'a quote', `for <@${former}>`, 'goodbye']);
    assert.deepEqual(
      [talk[0].subtype, talk[0].replies],
      ['tombstone', [{ user: talk[1].user, ts: talk[1].ts }]],
    );
    assert.deepEqual(talk[3].reactions[0].users.map(result.nameOf), ['Former member']);
  });

  test('a new room has nothing of a deleted one with its name', limit, async () => {
    await say(kari, 'ads', 'old');
    await operate(cluster, 'POST /api/rooms/ads/delete', { confirm: true });
    const since = Math.floor(Date.now() / 1000);
    await say(kari, await create('ads'), 'new');
    await must(node, 'PATCH /api/rooms/ads', kari, { name: 'offers' });
    const result = await exported(await backUp(cluster));
    const { created, members } = result.list('channels').find(one => one.name === 'offers');
    assert.deepEqual(
      [textsOf(result.messages('offers')), members.map(result.nameOf)],
      [['new'], ['kari']],
    );
    assert.ok(created >= since);
  });

  test('names neither escape nor collide, and the import finds everything', limit, async () => {
    const long = '𠀀'.repeat(63),
      texts = [];
    const titles = [
      'twin',
      'TWIN',
      'twin-2',
      '..',
      '../up',
      'a/b',
      'a\\b',
      'Users.json',
      '__uploads',
      '_unfinished',
      `${long}a`,
      `${long}b`,
    ];
    for (const [names, isPrivate] of [
      [titles, true],
      [['twin', 'users.json', 'integration_logs.json'], false],
    ])
      for (const name of names) {
        texts.push(`text ${texts.length}`);
        await say(kari, await create(name, { private: isPrivate }), texts.at(-1));
      }
    const names = [
      '..',
      '../../up',
      '.DS_Store',
      'users.json',
      'channels.json',
      'a.txt',
      'A.txt',
      'a #1?',
      'x'.repeat(255),
    ];
    await sendFiles(node, 'twin', Object.fromEntries(names.map(name => [name, name])), {
      token: kari,
    });
    const result = await exported(await backUp(cluster), ['--private']);
    const rooms = [
      ...result.list('groups').slice(-titles.length),
      ...result.list('channels').slice(-3),
    ];
    assert.deepEqual(
      rooms.map(one => result.messages(one.name)[0].text),
      texts,
    );
    const top = fs.readdirSync(result.dir);
    assert.equal(new Set(top.map(name => name.toLowerCase())).size, top.length);
    assert.deepEqual(
      result.messages('twin')[1].files.map(one => result.read(one.url_private)),
      names,
    );
    const report = await outputOf(
      run(['import', 'slack', result.dir, '--data-dir', newPath(), '--node-name', 'tea']),
    );
    for (const row of ['rooms', 'messages', 'files'])
      assert.match(report, new RegExp(`^${row} +(\\d+) +\\1 +0$`, 'm'));
  });

  test('a backup with its files in place takes them from the node', limit, async () => {
    await sendFiles(node, 'lobby', { kept: 'bytes in place' }, { token: kari });
    const files = `${node.dataDir}/files`,
      backup = await backUp(cluster, '--in-place', files);
    assert.match((await exported(backup, ['--files', files])).all, /bytes in place/);
  });

  test('the export of NDJSON keeps its arguments and errors', limit, async () => {
    for (const [args, cause] of [
      [[], 'into which file?'],
      [['a', 'b'], "unexpected argument 'b'"],
      [['a', 'b', '--bogus'], "unexpected argument 'b'"],
      [['a', '--privat'], "unknown option '--privat'\n"],
      [['a', '--private=1'], "unknown option '--private'"],
      [['--private', 'slack', '--bogus', 'a', 'b'], "unknown option '--bogus'"],
      [['slack', '--private'], "unknown option '--private'"],
      [['slack', 'a'], "'slack' needs BACKUP DIR"],
      [['slack', 'a', 'b', 'c'], "unexpected argument 'c'"],
      [['slack', 'a', 'b', '--prune'], "--prune is not for 'slack'"],
    ]) {
      const { code, err } = await cluster.cli(['export', ...args]);
      assert.ok(code === 2 && err.startsWith(`livetea export: ${cause}`), err);
    }
    process.chdir(scratch);
    await outputOf(cluster.cli(['export', 'slack']));
    assert.match(fs.readFileSync('slack', 'utf8'), /^\{.*"number":1,/);
  });
});

for (const release of ['0.1.0', '0.2.0'])
  test(`a backup of release ${release} keeps its senders' names`, limit, async () => {
    const result = await exported(`${fixtures}/backups/${release}`);
    const lines = result.messages('lobby').map(one => `${result.nameOf(one.user)}: ${one.text}`);
    assert.deepEqual(lines.slice(0, 2), ['Maja: Is there tea?', 'Kari: There is.']);
  });

for (const format of [3, 4, 5])
  test(`a backup of format ${format} keeps threads, pins, reactions and files`, limit, async () => {
    const result = await exported(fixture(format)),
      ops = result.messages('ops');
    const { id, topic } = result.list('channels').find(one => one.name === 'ops');
    const first = ops.find(one => one.text === 'release 3 is out');
    assert.deepEqual(
      [topic.value, first.pinned_to, result.nameOf(first.user)],
      ['What the machines say', [id], 'deploy'],
    );
    assert.deepEqual(
      first.reactions.map(one => one.users.map(result.nameOf)),
      [['Ola']],
    );
    assert.deepEqual(textsOf(ops.filter(one => one.thread_ts === first.ts)), [
      first.text,
      'in the thread',
      'in the room, too',
    ]);
    const [, large, empty] = ops
      .find(one => one.files)
      .files.map(one => result.read(one.url_private));
    assert.ok(large === ''.padEnd(PIECE + 1, 'tea') && empty === '');
  });

test('the files that release 0.3.0 failed to delete stay gone', limit, async () => {
  const from = `${fixtures}/leftovers-0.3.0`,
    { all } = await exported(`${from}/backup`);
  assert.doesNotMatch(all, /doomed/);
  for (const { parts } of JSON.parse(fs.readFileSync(`${from}/messages.json`)).kept)
    assert.ok(all.includes(parts.at(-1)), parts.at(-1));
});

test('an imported chat keeps its ids, times, guests and addresses', limit, async t => {
  const cluster = await Cluster.prepare({ nodes: 1 }),
    [node] = cluster.nodes,
    source = newPath();
  t.after(() => cluster.down());
  const profile = { display_name: 'Zora', real_name: 'Zora Berg', email: 'zora@example.com' };
  const crowd = Array.from({ length: 60 }, (_, i) => `UC${i}`);
  writeFolder(source, {
    'users.json': [
      user('U1', 'zora', { profile, is_restricted: true }),
      ...crowd.map(id => user(id, id)),
    ],
    'channels.json': [room('C1', 'tea', ['U1'])],
    'dms.json': [{ id: 'D1', members: ['U1', 'UC1'] }],
    'tea/2024-03-04.json': [
      message(0, 'U1', 'hello', { reactions: [{ name: 'tada', users: crowd }] }),
    ],
    'D1/2024-03-04.json': [null, '\x1b'].map((bad, i) =>
      message(1 + i, 'U1', 'direct', { livetea_text: bad }),
    ),
  });
  fs.mkdirSync(node.dataDir, { recursive: true, mode: 0o700 });
  await outputOf(
    run(['import', 'slack', source, '--data-dir', node.dataDir, '--node-name', node.name]),
  );
  await node.start().ready();
  const result = await exported(await backUp(cluster), ['--private']);
  const [sent] = result.list('tea/2024-03-04'),
    zora = result.list('users').find(one => one.id === 'U1');
  assert.deepEqual([sent.user, sent.ts, sent.reactions[0].users], ['U1', ts(0), crowd]);
  assert.deepEqual(zora, {
    ...zora,
    is_restricted: true,
    profile: { ...zora.profile, ...profile },
  });
  assert.deepEqual(textsOf(result.messages('D1')), ['direct', 'direct']);
});

test(
  'a time that goes back to an earlier day loses nothing',
  { ...limit, skip: NodeClock.skip },
  async t => {
    const clock = new NodeClock();
    clock.pass(36 * 60 - new Date().getUTCHours() * 60); // noon, so that the day does not end
    const cluster = await Cluster.start({ nodes: 1, env: clock.env }),
      [node] = cluster.nodes;
    t.after(() => cluster.down());
    await sendFiles(node, 'lobby', { a: '' }, { text: 'before' }); // waits for the newest format
    clock.pass(20 * 60);
    await node.post('lobby', 'ahead');
    clock.pass(-20 * 60);
    await until(
      'the time is set back',
      async () => (await node.events()).some(one => one.type === 'time_set_back'),
      60_000,
    );
    await node.post('lobby', 'after');
    const result = await exported(await backUp(cluster));
    assert.deepEqual(
      result.days('lobby').map(day => textsOf(JSON.parse(result.read(day)))),
      [['before', 'after'], ['ahead']],
    );
    const stamps = result.messages('lobby').map(one => one.ts);
    assert.deepEqual(stamps, [...stamps].sort());
  },
);

test('a backup may be a folder or a pipe, and DIR may exist', limit, async () => {
  const input = fs.readFileSync(fixture(4)),
    options = ['--files', `${fixtures}/format-4/files`],
    dir = newPath();
  const { all } = await exported(fixture(4));
  fs.mkdirSync(dir, 0o755);
  assert.ok((await exported('-', options, { input, dir })).all === all);
  assert.ok((await exported(path.dirname(saved(input)), options)).all === all);
});

test('missing and damaged files are named', limit, async () => {
  const files = newPath(),
    options = ['--files', files];
  fs.cpSync(`${fixtures}/format-4/files`, files, { recursive: true });
  for (const file of pathsIn(files)) {
    const { size } = fs.statSync(file);
    if (size === 0) fs.rmSync(file);
    if (size > PIECE) fs.writeFileSync(file, Buffer.alloc(size, 'rotten'));
  }
  const named = /'two pieces' .* in ops: it is damaged.*\n.*'empty' .* it is missing/;
  await refused(fixture(4), 3, named, options);
  const result = await exported(fixture(4), [...options, '--without-files']);
  assert.match(result.err, named);
  assert.match(result.out, /Files: 1\.[^]*Missing or damaged files, left out: 2\./);
  assert.ok(!result.all.includes('rotten'));
});

test('a bad backup or a used DIR changes nothing', limit, async () => {
  const bytes = fs.readFileSync(fixture(4));
  const changed = at => saved(Buffer.from(bytes).fill(bytes[at] ^ 64, at, at + 1));
  await refused(newPath(), 1, /cannot open/);
  await refused(saved(''), 3, /backup/);
  await refused(`${fixtures}/format-4/alone.export`, 3, /no backup of Live Tea/);
  await refused(saved(bytes.subarray(0, -40)), 3, /cut off/);
  await refused(changed(bytes.indexOf('release 3')), 3, /is damaged after event/);
  await refused(changed(8), 3, /newer/);
  const file = saved('mine');
  for (const [dir, cause] of [
    [path.dirname(file), /is not empty/],
    [file, /Not a directory/],
  ]) {
    const { code, err } = await run(['export', 'slack', fixture(4), dir]);
    assert.match(err, cause);
    assert.deepEqual([code, pathsIn(path.dirname(file))], [1, [file]]);
  }
});

test(
  'a failed export deletes only its own files, also if nobody reads its errors',
  limit,
  async t => {
    const dir = newPath(),
      child = spawn(program, ['export', 'slack', '-', dir]),
      ended = once(child, 'close');
    t.after(() => child.kill('SIGKILL'));
    child.stderr.destroy();
    await until('it has begun', () => fs.existsSync(`${dir}/_unfinished`));
    fs.writeFileSync(`${dir}/notes`, 'mine');
    child.stdin.end(fs.readFileSync(fixture(4))); // its files are missing
    await ended;
    assert.deepEqual(fs.readdirSync(dir), ['notes']);
  },
);

test('Ctrl-C leaves nothing behind', limit, async t => {
  const dir = newPath(),
    child = spawn(program, ['export', 'slack', '-', dir]),
    ended = once(child, 'close');
  t.after(() => child.kill('SIGKILL'));
  let err = '';
  child.stderr.on('data', text => (err += text));
  await until('it has begun', () => fs.existsSync(`${dir}/_unfinished`));
  await until('it has ended', () => !child.kill('SIGINT'));
  assert.deepEqual(
    [await ended, err, fs.existsSync(dir)],
    [[1, null], 'livetea export: the export was interrupted.\n', false],
  );
});

test(
  'a full disk leaves nothing behind',
  { ...limit, skip: SmallDisk.problem(scratch) ?? false },
  async t => {
    const disk = SmallDisk.make(newPath(), 8);
    t.after(() => disk.remove());
    disk.fillTo(0.25);
    const { code, err } = await run(['export', 'slack', fixture(4), `${disk.path}/out`]);
    assert.match(err, /^livetea export: cannot write to .*: No space left on device\.\n$/);
    assert.deepEqual([code, fs.existsSync(`${disk.path}/out`)], [1, false]);
  },
);
