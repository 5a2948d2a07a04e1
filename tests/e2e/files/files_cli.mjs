// Uploaded files on the command line: send, tail and search; backup, export, restore, import,
// verify and recover. The tests share one cluster and build on each other.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { onlyInAll } from '../../lib/scope.mjs';
import { story } from '../../lib/story.mjs';
import { addPerson, enable, must } from '../../lib/team.mjs';
import { through } from '../../lib/through.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const piece = 512 * 1024;
const png = Buffer.from('iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==', 'base64');
const samples = { 'big.bin': randomBytes(9 * piece + 7), 'Отчёт 1.txt': Buffer.from('tea\n'), empty: Buffer.alloc(0), 'whole.bin': randomBytes(piece) };

async function done(running) {
  const result = await running;
  assert.equal(result.code, 0, result.err);
  return result;
}

async function refused(running, code, ...patterns) {
  const result = await running;
  assert.equal(result.code, code, result.err);
  for (const pattern of patterns) assert.match(result.err, pattern);
  return result;
}

const below = dir => fs.readdirSync(dir, { recursive: true }).map(name => path.join(dir, name));
const filesBelow = dir => below(dir).filter(file => fs.statSync(file).isFile());
const copyOf = (dir, bytes) => filesBelow(dir).find(file => fs.readFileSync(file).includes(bytes.subarray(0, 64)));
const nothingAt = dir => assert.equal(fs.existsSync(dir), false, `${dir} exists`);

function damage(file) {
  const bytes = fs.readFileSync(file);
  bytes[bytes.length >> 1] ^= 1;
  fs.writeFileSync(file, bytes);
}

describe('files on the command line', () => {
  let cluster, node, token, first;
  const place = name => path.join(cluster.dir, name);
  const attach = (...names) => names.flatMap(name => ['--file', place(name)]);
  const cli = (args, options) => cluster.cli(args, { env: token ? { LIVETEA_TOKEN: token } : {}, ...options });
  const send = async (...args) => Number((await done(cli(['send', 'lobby', ...args]))).out);
  const restore = (from, to, ...more) => run(['restore', place(from), '--data-dir', place(to), ...more]);
  const verify = (dir, ...more) => run(['verify', '--data-dir', dir, ...more]);
  const messages = async (at = node, as = token) => (await must(at, 'GET /api/rooms/lobby/messages', as)).messages;

  async function download(url, at = node, as = token) {
    const response = await fetch(at.url + url, { headers: as ? { authorization: `Bearer ${as}` } : {} });
    assert.equal(response.status, 200, url);
    return Buffer.from(await response.arrayBuffer());
  }

  async function assertHas(number, names, at, as) {
    const { files } = await until(`message ${number}`, async () => (await messages(at, as)).find(message => message.number === number));
    assert.deepEqual(files.map(file => file.name), names);
    for (const file of files) assert.ok((await download(file.url, at, as)).equals(samples[file.name]), `${file.name} differs`);
  }

  async function sendNew(name) {
    fs.writeFileSync(place(name), samples[name] = randomBytes(3000));
    return send(name, ...attach(name));
  }

  async function remove(number) {
    await done(cli(['remove', 'lobby', `${number}`]));
    for (const one of cluster.up) await until(`${one.name} has removed it`, async () => (await one.admin('GET', `files/${number}/0`)).status === 404);
  }

  /* Runs `use` with a node that has this data directory. */
  async function serving(dataDir, use) {
    const other = await Cluster.prepare({ nodes: 1 });
    other.nodes[0].dataDir = dataDir;
    try {
      await other.nodes[0].start().ready();
      await use(other.nodes[0], other);
    } finally {
      await other.down();
    }
  }

  before(async () => {
    cluster = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0', '--files-max-size', '6MiB', '--files-stranger-per-day', '1GiB', '--files-min-free', '0'] });
    [node] = cluster.nodes;
    await until('the newest data format', async () => (await node.status()).cluster.format >= 3);
    for (const [name, bytes] of Object.entries(samples)) fs.writeFileSync(place(name), bytes);
  }, limit);
  after(() => cluster?.down(), limit);

  const test = story('files are sent, backed up and restored');

  test('a history without files needs no folder and no option', limit, async () => {
    await send('plain', '--as', 'Kari');
    await done(cli(['backup', place('plain.bak'), '--prune']));
    await done(cli(['export', '-']));
    nothingAt(place('plain.bak.files'));
    assert.doesNotMatch((await cli(['status', '-o', 'table'])).out, /Files/);
  });

  test('send refuses what it cannot send, before it uploads anything', limit, async () => {
    execFileSync('mkfifo', [place('pipe')]);
    fs.writeFileSync(place('huge'), '');
    fs.truncateSync(place('huge'), 7 << 20);
    const asked = [];
    await through(node, request => void asked.push(request.method), async url => {
      const attempt = (...names) => cli(['send', 'lobby', 'no', '--as', 'Kari', '-n', url, ...attach('whole.bin', ...names)]);
      await refused(attempt('absent'), 2, /absent: No such file/);
      await refused(attempt('tea-1'), 2, /tea-1: it is a directory/);
      await refused(attempt('pipe'), 2, /pipe: it is a pipe/);
      await refused(attempt(...Array(10).fill('empty')), 2, /at most 10 files/);
      assert.deepEqual(asked, []);
      await refused(attempt('huge'), 1, /6(\.0)? MiB/, /huge: .*The message was not sent/);
    });
    assert.deepEqual(asked, ['POST', 'POST']);
  });

  test('send attaches files, once for each id, and tail and search show them', limit, async () => {
    const args = ['minutes', '--as', 'Kari', '--id', 'first', ...attach(...Object.keys(samples))];
    first = await send(...args);
    assert.equal(await send(...args), first);
    await assertHas(first, Object.keys(samples));

    await done(cli(['send', 'lobby', '--as', 'Kari', ...attach('empty')], { input: 'the next line of a loop' }));

    const shown = 'Kari: minutes\n    [file] big.bin (4.5 MiB)\n    [file] Отчёт 1.txt (4 bytes)\n    [file] empty (0 bytes)\n    [file] whole.bin (512 KiB)\n';
    assert.equal((await done(cli(['tail', 'lobby']))).out.replace(/^\d\S+ /gm, ''), `Kari: plain\n${shown}Kari: [file] empty (0 bytes)\n`);
    const lines = (await done(cli(['tail', 'lobby', '-o', 'json']))).out.trim().split('\n').map(line => JSON.parse(line));
    assert.deepEqual(lines.map(line => line.files), (await messages()).map(message => message.files));
    assert.ok((await done(cli(['search', 'minutes']))).out.endsWith(shown));
    await until('status shows the files', async () => /\nFiles: [\d.]+ MiB\.\n/.test((await cli(['status', '-o', 'table'])).out));
  });

  test('send follows a proxy\'s limit, and uploads again what the nodes have lost', limit, async () => {
    const gone = [410, { error: 'upload_gone' }];
    const setbacks = new Map([[`offset=${2 * piece}`, [409, { error: 'wrong_offset', offset: piece }]], [`offset=${3 * piece}`, gone], ['/messages', gone]]);
    const number = await through(node, (request, body) => {
      if (body.length > 2 * piece) return [413, 'too long'];
      const key = [...setbacks.keys()].find(end => request.url.endsWith(end));
      const answer = setbacks.get(key);
      setbacks.delete(key);
      return answer;
    }, url => send('', '--as', 'Kari', '-n', url, ...attach('big.bin')));
    assert.equal(setbacks.size, 0);
    await assertHas(number, ['big.bin']);
  });

  test('an upload goes on at another node when its node dies', limit, async () => {
    const [victim] = (await cluster.followers()).filter(one => one !== node);
    const offsets = [];
    const number = await through(victim, async request => void (request.url.endsWith(`offset=${4 * piece}`) && await victim.kill()), dying =>
      through(node, request => void offsets.push(/offset=(\d+)/.exec(request.url)?.[1]), next =>
        send('', '--as', 'Kari', '-n', `${dying},${next}`, ...attach('big.bin'))));
    assert.equal(offsets[0], `${4 * piece}`); // a node that lags may then ask for earlier pieces
    await assertHas(number, ['big.bin']);
    await victim.start().ready();
  });

  test('restore and import bring back the same bytes, without those of a removed message', limit, async () => {
    await enable(cluster);
    token = await addPerson(cluster, 'kari', { role: 'admin' });
    for (const body of [Buffer.concat([png, randomBytes(9)]), png]) { // the second erases the first
      const { upload } = await (await fetch(`${node.url}/api/uploads?name=me.png`, { method: 'POST', body, headers: { authorization: `Bearer ${token}` } })).json();
      await must(node, 'PUT /api/me/picture', token, { upload });
    }
    const removed = await sendNew('secret.bin');
    await remove(removed);
    const count = Object.keys(samples).length + 3;

    assert.match((await done(cli(['backup', place('all.bak')]))).out, new RegExp(`${count} files, .*, ${count} new`));
    await done(cli(['export', place('all.json')]));
    const events = fs.readFileSync(place('all.json'), 'utf8').trim().split('\n').map(line => JSON.parse(line));
    const listed = events.flatMap(event => event.files ?? []);
    for (const dir of ['all.bak.files', 'all.json.files']) {
      assert.deepEqual(fs.readdirSync(place(dir)).sort(), listed.map(file => `${file.id}.${file.digest}`).sort());
      for (const file of listed) assert.ok(fs.readFileSync(place(`${dir}/${file.id}.${file.digest}`)).equals(samples[file.name] ?? png));
    }

    await done(restore('all.bak', 'restored', '--node-name', 'tea-1'));
    await done(run(['import', place('all.json'), '--data-dir', place('imported'), '--node-name', 'tea-1']));
    for (const dir of [place('restored'), place('imported')]) {
      assert.match((await done(verify(dir))).out, new RegExp(`digest ${events.at(-1).digest}\n[^]*files +${count} files`));
      assert.equal(filesBelow(`${dir}/files`).length, count);
      await serving(dir, async (one, other) => {
        const ola = await addPerson(other, 'ola');
        await assertHas(first, ['big.bin', 'Отчёт 1.txt', 'empty', 'whole.bin'], one, ola);
        assert.deepEqual(await download(events.findLast(event => event.type === 'picture_set').files[0].url, one, ola), png);
        assert.equal((await messages(one, ola)).find(message => message.number === removed).removed, true);
      });
    }
  });

  test('standard output needs a folder for the files, or --without-files', limit, async () => {
    await refused(cli(['export', '-']), 2, /--files DIR.*--without-files/);
    await done(cli(['backup', '-', '--without-files']));
    const { out } = await done(cli(['export', '-', '--files', place('all.json.files')]));
    const import_ = (...more) => run(['import', '-', '--data-dir', place('piped'), '--node-name', 'tea-1', ...more], { input: out });
    await refused(import_(), 3, /--files DIR/);
    await done(import_('--files', place('all.json.files')));
  });

  test('a missing or damaged copy fails a restore, which then leaves nothing', limit, async () => {
    const copies = place('all.bak.files');
    fs.rmSync(copyOf(copies, samples['Отчёт 1.txt']));
    damage(copyOf(copies, samples['whole.bin']));
    for (const more of [[], ['--files-dir', place('disk')]]) {
      await refused(restore('all.bak', 'partly', ...more), 3, new RegExp(`'Отчёт 1.txt' of message ${first} in lobby: it is missing`),
        /'whole.bin' .*: it is damaged/, /--without-files/);
      nothingAt(place('partly'));
      nothingAt(place('disk'));
    }
    assert.match((await done(restore('all.bak', 'partly', '--without-files'))).out, /lost: 2\./);

    damage(copyOf(place('partly/files'), samples['big.bin']));
    await refused(verify(place('partly')), 3, /'big.bin' .*damaged/, /'whole.bin' .*missing/, /--files DIR/);
    await done(verify(place('partly'), '--without-files'));
    assert.match((await done(verify(place('partly'), '--files', place('all.json.files')))).out, /3 from the backup/);
    await done(verify(place('partly')));
  });

  test('a backup reports the files that no node has', limit, async () => {
    await done(restore('all.bak', 'lossy', '--without-files', '--node-name', 'tea-1'));
    await serving(place('lossy'), async (one, other) => {
      const { err } = await done(other.cli(['backup', place('lossy.bak'), '--quiet']));
      assert.match(err, /'whole.bin' of message \d+ in lobby is lost[^]*lacks 2 of their files/);
      await until('status shows them', async () => /Lost on all nodes: 2\./.test((await other.cli(['status', '-o', 'table'])).out));
    });
  });

  test('files go to files.dir if the settings are for that directory, and get its owner', limit, async () => {
    const home = place('home');
    fs.mkdirSync(home);
    if (process.getuid() === 0) fs.chownSync(home, 61234, 61234);
    fs.writeFileSync(place('node.conf'), `[node]\ndata_dir = ${home}/real\n[files]\ndir = ${place('disk')}\n`);
    const env = { LIVETEA_CONFIG: place('node.conf') };
    const import_ = name => run(['import', place('all.json'), '--data-dir', `${home}/${name}`, '--node-name', 'tea-1'], { env });
    await done(import_('trial'));
    nothingAt(place('disk'));
    await done(import_('real'));
    nothingAt(`${home}/real/files`);
    await done(run(['verify', '--data-dir', `${home}/real`], { env }));
    assert.deepEqual([...below(home), ...below(place('disk'))].filter(file => fs.statSync(file).uid !== fs.statSync(home).uid), []);
  });

  test('a directory with files is not empty, unless a killed restore has left them', limit, async () => {
    const import_ = name => run(['import', place('all.json'), '--data-dir', place(name), '--node-name', 'tea-1']);
    for (const name of ['used', 'mounted', 'unused']) fs.mkdirSync(place(`${name}/files`), { recursive: true, mode: 0o700 });
    await done(import_('mounted'));
    await serving(place('unused'), () => {});
    fs.cpSync(place('mounted/files'), place('used/files'), { recursive: true });
    await refused(import_('used'), 1, /is not empty \(files\)/);
    assert.equal(filesBelow(place('used')).length, filesBelow(place('mounted/files')).length);
    fs.mkdirSync(place('used/history.partial'));
    await done(import_('used'));
  });

  test('nightly backups copy only new files, and keep removed ones while a backup needs them', limit, async () => {
    const dir = place('nightly');
    fs.mkdirSync(dir);
    const options = ['--quiet', '--files', `${dir}/files`, '--prune', '--keep-for', dir];
    const night = async day => {
      let asked = 0;
      await through(node, request => void (asked += request.url.includes('/files/')), url => done(cli(['backup', `${dir}/${day}.bak`, '--force', '-n', url, ...options])));
      return asked;
    };
    await night('Mon');
    const number = await sendNew('brief.bin');
    assert.equal(await night('Tue'), 1);
    await remove(number);
    fs.writeFileSync(`${dir}/files/notes`, 'not ours');
    assert.equal(await night('Mon'), 0);
    await done(restore('nightly/Tue.bak', 'removed again'));
    assert.equal(copyOf(place('removed again/files'), samples['brief.bin']), undefined);
    await done(restore('nightly/Tue.bak', 'tuesday', '--keep-messages'));
    assert.ok(copyOf(place('tuesday/files'), samples['brief.bin']));
    await night('Tue');
    assert.equal(copyOf(`${dir}/files`, samples['brief.bin']), undefined);
    assert.ok(fs.existsSync(`${dir}/files/notes`));
    await done(restore('nightly/Mon.bak', 'monday'));
  });

  test('only --prune deletes a copy', limit, async () => {
    const backup = (...more) => done(cli(['backup', place('one.bak'), '--force', ...more]));
    const number = await sendNew('old.bin');
    await backup();
    await remove(number);
    await backup();
    assert.ok(copyOf(place('one.bak.files'), samples['old.bin']));
    assert.match((await backup('--prune')).out, /0 new, 1 pruned/);
    assert.equal(copyOf(place('one.bak.files'), samples['old.bin']), undefined);
  });

  test('a message that is removed during a backup is restored as removed', limit, async () => {
    const number = await sendNew('late.bin');
    await done(cli(['edit', 'lobby', `${number}`, 'a regretted edit']));
    const { err } = await through(node, async request => {
      if (request.url.includes(`/files/${number}/`)) await remove(number);
    }, url => done(cli(['backup', place('one.bak'), '--force', '-n', url])));
    assert.equal(err, '');
    assert.ok(!fs.readFileSync(place('one.bak')).includes('regretted'));
    await done(restore('one.bak', 'late', '--node-name', 'tea-1'));
    await done(verify(place('late')));
    await serving(place('late'), async (one, other) => {
      const message = (await messages(one, await addPerson(other, 'ola'))).find(found => found.number === number);
      assert.deepEqual([message.removed, message.files], [true, undefined]);
    });
  });

  test('a file that no node can send now fails the command, but its events are saved', { ...limit, ...onlyInAll }, async () => {
    await through(node, request => (request.url.includes(`/files/${first}/1`) ? [503, { error: 'file_away' }] : undefined), url =>
      refused(cli(['backup', place('away.bak'), '-n', url]), 1, /'Отчёт 1.txt' .* was not copied/, /Try again when all nodes are up/));
    assert.match((await done(restore('away.bak', 'away', '--without-files'))).out, /lost: 1\./);
  });

  test('recover lists the files that the survivor lacks, and takes them from a backup', limit, async () => {
    await until('the node has its files', () => ['whole.bin', 'big.bin'].every(name => copyOf(`${node.dataDir}/files`, samples[name])));
    for (const one of cluster.up) await one.stop();
    for (let file; (file = copyOf(`${node.dataDir}/files`, samples['whole.bin']));) fs.rmSync(file);
    const recover = (...more) => run(['recover', '--data-dir', node.dataDir, ...more]);
    assert.match((await refused(recover(), 2, /'whole.bin' of message \d+ in lobby: it is missing/)).out, /lacks: \d.*--files DIR/);
    assert.doesNotMatch((await done(recover('--yes', '--files', place('one.bak.files')))).out, /Files that are lost/);
    await done(verify(node.dataDir));
  });
});
