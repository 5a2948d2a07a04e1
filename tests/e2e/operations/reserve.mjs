// Backups, exports, restores and logs leave a node's reserve on its disk. The test mounts small
// disks, which needs root and loop devices. Otherwise it is skipped and says why.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { sendFiles } from '../../lib/files.mjs';
import { SmallDisk } from '../../lib/small_disk.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const tryDir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-disk-'));
const problem = SmallDisk.problem(tryDir);
fs.rmSync(tryDir, { recursive: true });
const limit = { timeout: deadline(60_000) };
const MiB = 1024 * 1024;
const reserve = 250; // MiB

describe('the reserve on a disk', { skip: problem === null ? false : `no small disk can be made here: ${problem}` }, () => {
  let cluster, node, disk, backups;
  beforeEach(async () => {
    cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0', '--files-min-free', `${reserve}MiB`, '--files-stranger-per-day', '1GiB'] });
    [node] = cluster.nodes;
    disk = SmallDisk.make(path.join(node.dir, 'disk'), 1024);
    node.dataDir = path.join(disk.path, 'data');
    node.logFile = path.join(disk.path, 'log');
    backups = path.join(disk.path, 'backups');
    fs.mkdirSync(backups);
    await node.start().ready();
    await until('the newest data format', async () => (await node.status()).cluster.format >= 3);
  }, limit);
  afterEach(async () => {
    await Promise.all(cluster.up.map(one => one.kill()));
    disk.remove();
    await cluster.down();
  }, limit);

  const nightly = day => cluster.cli(['backup', '--force', `${backups}/${day}.bak`, '--files', `${backups}/files`, '--prune', '--keep-for', backups]);
  const listing = () => fs.readdirSync(backups, { recursive: true }).sort();
  const restore = (day, to, options) => run(['restore', `${backups}/${day}.bak`, '--data-dir', to], options);
  const sentence = async () => JSON.parse((await cluster.cli(['status'])).out).cluster.sentence;

  async function done(running) {
    const { code, err } = await running;
    assert.equal(code, 0, err);
  }

  async function refused(running, words = /no room for \d+ MiB more.* 250 MiB must stay free.*files\.min_free/) {
    const { code, err } = await running;
    assert.match(err, words);
    assert.equal(code, 1);
  }

  /* Sends files of 4 MiB each. */
  async function addFiles(count) {
    const bytes = async () => (await node.member(node.name)).files_bytes, before = await bytes();
    const message = await sendFiles(node, 'lobby', Object.fromEntries(Array.from({ length: count }, (_, i) => [`${i}.bin`, randomBytes(4 * MiB)])));
    await until('they are counted', async () => await bytes() >= before + count * 4 * MiB);
    return message;
  }

  test('P12: status warns, and a backup or export that would take the reserve refuses at its start', limit, async () => {
    await addFiles(3);
    await done(nightly('Mon'));
    disk.fillTo(reserve + 20);
    await addFiles(3);
    await until('status warns', async () => /tea-1 needs about \d MiB more disk space for its next backup/.test(await sentence()));
    await done(cluster.cli(['status']));
    const before = listing();
    await refused(nightly('Mon'), /no room for 13 MiB more/);
    await refused(cluster.cli(['export', `${backups}/all.ndjson`]));
    assert.deepEqual(listing(), before);
    await node.post('lobby', 'the chat goes on');
    await done(restore('Mon', `${cluster.dir}/try`));

    disk.free();
    await done(nightly('Tue'));
    await until('the node has noted it', () => Number(fs.readFileSync(`${node.dataDir}/backup-files`, 'utf8')) >= 24 * MiB);
    disk.fillTo(reserve + 8);
    await node.stop();
    await node.start().ready();
    await until('it has measured', async () => (await node.status()).node.uptime_seconds >= 3);
    assert.doesNotMatch(await sentence(), /backup/, 'files that are copied already need no room');
    await done(nightly('Wed'));
  });

  test('a backup stops when others fill the disk meanwhile, and deletes only its own copies', limit, async () => {
    await addFiles(1);
    await done(nightly('Mon'));
    await addFiles(3);
    const before = listing();
    const holder = spawn('flock', [`${backups}/files`, 'sh', '-c', 'echo; cat']);
    await once(holder.stdout, 'data');
    const running = nightly('Tue');
    try {
      const waiter = new RegExp(`-> FLOCK.*:${fs.statSync(`${backups}/files`).ino} `);
      await until('the backup waits for the folder', () => waiter.test(fs.readFileSync('/proc/locks', 'utf8')));
      disk.fillTo(reserve + 6);
    } finally {
      holder.stdin.end();
    }
    await refused(running, /no room for 4 MiB more/);
    assert.deepEqual(listing(), before);
    await done(restore('Mon', `${cluster.dir}/try`));
  });

  test('a backup makes room by deleting what no backup needs, also the rest of a killed one', limit, async () => {
    await addFiles(1);
    await done(nightly('Mon'));
    const { number } = await addFiles(2);
    await done(nightly('Tue'));
    fs.truncateSync(`${backups}/Tue.bak`, fs.statSync(`${backups}/Tue.bak`).size - 40);
    fs.renameSync(`${backups}/Tue.bak`, `${backups}/Tue.bak.partial`);
    fs.writeFileSync(`${backups}/notes.partial`, 'not ours');
    await done(cluster.cli(['remove', 'lobby', `${number}`]));
    await until('its files are deleted', async () => (await node.member(node.name)).files_bytes < 5 * MiB);
    await addFiles(2);
    disk.fillTo(reserve + 4);
    await done(nightly('Wed'));
    assert.deepEqual(fs.readdirSync(backups).sort(), ['Mon.bak', 'Wed.bak', 'files', 'notes.partial']);
    assert.ok(disk.freeBytes >= reserve * MiB);
    for (const day of ['Mon', 'Wed']) await done(restore(day, `${cluster.dir}/${day}`));
  });

  test('a disk without a node needs no reserve, and a backup that fills it cleans up', limit, async () => {
    const other = SmallDisk.make(path.join(node.dir, 'other'), 32);
    try {
      await addFiles(3);
      disk.fillTo(reserve - 10);
      other.fillTo(6);
      await refused(cluster.cli(['backup', `${other.path}/a.bak`]), /No space left/);
      assert.deepEqual(fs.readdirSync(other.path).sort(), ['ballast', 'lost+found']);
      other.free();
      await done(cluster.cli(['backup', `${other.path}/a.bak`]));
    } finally {
      other.remove();
    }
  });

  test('a trial restore beside a node leaves its reserve, and nothing else', limit, async () => {
    await addFiles(3);
    await done(nightly('Mon'));
    disk.fillTo(reserve + 6);
    await refused(restore('Mon', `${disk.path}/try`, { env: { LIVETEA_NODE_DATA_DIR: node.dataDir, LIVETEA_FILES_MIN_FREE: `${reserve}MiB` } }));
    disk.fillTo(206);
    await refused(restore('Mon', `${disk.path}/try`), /200 MiB must stay free/);
    assert.equal(fs.existsSync(`${disk.path}/try`), false);
  });

  test('a log on a disk that is nearly full keeps its errors and drops debug lines', limit, async () => {
    await node.stop();
    disk.fillTo(150);
    await node.start(['--log-level', 'debug']).ready();
    await until('the error is logged', () => /disk nearly full/.test(node.log()));
    await once(net.connect(node.httpPort, '127.0.0.1').resume().end('not HTTP\r\n\r\n'), 'close');
    await node.post('lobby', 'the chat goes on');
    assert.doesNotMatch(node.log(), /^\S+ debug /m);
    disk.free();
    node.child.kill('SIGHUP');
    await until('the gap is reported', () => /log lines dropped on a full disk lines=[1-9]/.test(node.log()));
  });
});
