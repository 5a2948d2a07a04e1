// Warnings for operators: backups without room, lost files, and changes that a restore undoes.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { PIECE, download, sendFiles } from '../../lib/files.mjs';
import { addPerson, ask, must, operate, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };

async function using(starting, use) {
  const cluster = await starting;
  try {
    await use(cluster, ...cluster.nodes);
  } finally {
    await cluster.down();
  }
}

test('every node warns of a backup without room, which keeps the reserve of any node on its disk', limit, () => using(Cluster.prepare({ nodes: 2 }), async (cluster, one, two) => {
  one.start(['--files-min-free', '0']);
  two.start(['--files-min-free', '15TiB']);
  await cluster.ready();
  await one.post('lobby', 'hello');
  await until('tea-1 warns', async () => /tea-2 needs about \d+ MiB more disk space for its next backup/.test((await one.status()).cluster.sentence));
  for (const command of ['backup', 'export']) {
    const { code, err } = await cluster.cli([command, path.join(cluster.dir, 'copy')]);
    assert.match(err, /must stay free for a node's messages/);
    assert.equal(code, 1);
  }
  assert.deepEqual(fs.readdirSync(cluster.dir).filter(name => name.startsWith('copy')), []);

  await two.stop();
  const result = path.join(two.dataDir, 'check-backup');
  fs.writeFileSync(result, '0');
  two.env = { KUBERNETES_SERVICE_HOST: '127.0.0.1' };
  await two.start(['--files-min-free', '15TiB']).ready();
  const lacks = async () => (await two.member(two.name)).backup_lacks_bytes;
  await until('a pod that has made a backup warns', async () => await lacks() > 0);
  fs.rmSync(result);
  await until('a pod without backups does not', async () => await lacks() === 0);
}));

test('files that vanish or get damaged on a running node count as lost, until they are back or removed', limit, () => using(Cluster.start({ nodes: 1, options: ['--files-min-free', '0'] }), async (cluster, node) => {
  const dir = path.join(node.dataDir, 'files');
  const stored = () => fs.readdirSync(dir, { recursive: true }).map(name => path.join(dir, name)).filter(file => fs.statSync(file).isFile());
  const fails = file => download(node, file.url).then(({ bytes }) => bytes.length !== file.size, () => true);
  async function assertLost(count) {
    await until(`${count} are lost`, async () => {
      const member = await node.member(node.name);
      return member.files_lost === count && !member.lacks_files;
    });
    assert.equal((await cluster.cli(['status'])).code, count === 0 ? 0 : 1);
  }

  const first = await sendFiles(node, 'lobby', { 'a.bin': randomBytes(3 * PIECE) });
  await until('its upload is gone', () => stored().length === 1);
  const [file] = stored(), sound = fs.readFileSync(file), damaged = Buffer.from(sound);
  damaged[PIECE + 100] ^= 1;
  fs.writeFileSync(file, damaged);
  for (let i = 0; i < 2; i++) assert.ok(await fails(first.files[0]));
  await assertLost(1);
  assert.match(node.log(), new RegExp(`a file is lost number=${first.number} `));
  fs.writeFileSync(file, sound);
  await assertLost(0);

  const second = await sendFiles(node, 'lobby', { 'b.bin': randomBytes(100), 'c.bin': randomBytes(100) });
  await until('their uploads are gone', () => stored().length === 3);
  fs.rmSync(dir, { recursive: true });
  assert.ok(await fails(second.files[1]));
  await assertLost(3);
  for (const { number } of [first, second]) assert.equal((await cluster.cli(['remove', 'lobby', `${number}`])).code, 0);
  await assertLost(0);
}));

test('every node logs the changes to access that a restore undoes, and restore says so', limit, () => using(startTeam({ nodes: 2, options: ['--files-min-free', '0'] }), async (cluster, node) => {
  const kari = await addPerson(cluster, 'kari', { role: 'admin' });
  await addPerson(cluster, 'olav');
  const { room } = await must(node, 'POST /api/rooms', kari, { name: 'Layoffs', private: true, members: ['olav'] });
  await must(node, 'POST /api/me/token', kari, {});
  const ids = Object.fromEntries((await operate(cluster, 'GET /api/accounts')).accounts.map(({ login, id }) => [login, id]));
  const backup = path.join(cluster.dir, 'a.bak');
  assert.equal((await cluster.cli(['backup', backup])).code, 0);

  const change = async (what, body) => assert.ok((await ask(node, what, kari, body)).status < 300, what);
  const removals = 7; // more than the log keeps of other repeated lines
  for (let i = 0; i < removals; i++) {
    if (i > 0) await change(`PUT /api/rooms/${room}/members/olav`);
    await change(`DELETE /api/rooms/${room}/members/olav`);
  }
  await change('DELETE /api/me/token');
  await change('POST /api/accounts/olav/deactivate', {});
  const history = (await cluster.cli(['export', '-'])).out.trim().split('\n').map(line => JSON.parse(line));
  const enabled = history.find(event => event.type === 'accounts_enabled');
  for (const one of cluster.nodes) {
    await until(`${one.name} has logged it`, () => one.log().includes('account_deactivated'));
    assert.deepEqual([...one.log().matchAll(/access changed event=(.*) number=\d+ at=\d{4}-/g)].map(match => match[1]), [
      `accounts_enabled account=${enabled.account}`, ...Array(removals).fill(`member_removed account=${ids.olav} room="${room}"`),
      `credential_ended account=${ids.kari}`, `account_deactivated account=${ids.olav}`]);
    assert.doesNotMatch(one.log(), /layoffs|olav/i);
  }
  const { err } = await run(['restore', backup, '--data-dir', path.join(cluster.dir, 'new')]);
  assert.match(err, /taken from people's access after event \d+ is back.*'access changed'/s);
}));
