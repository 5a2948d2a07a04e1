// Data directories created by an earlier release: tests/fixtures/FORMAT/KIND.tar.gz, each with the
// history that this release reported. tests/fixtures/make.mjs creates them.
//
//   const { cluster, history } = await fromRelease('format-1', 'three');   // no node runs yet
//
// The raft log contains the members' addresses, so the nodes of a fixture always use the same ones:
// port 17077 on 127.77.1.1 to 127.77.1.3. That port is below those that the kernel assigns (from
// 32768), so no other connection gets it by chance.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import zlib from 'node:zlib';
import { commitOf, hasCommit } from '../../scripts/releases.mjs';
import { Cluster, top } from './cluster.mjs';
import { until } from './wait.mjs';

const kinds = { alone: 1, three: 3, team: 1, rescued: 3 };
export const fixtures = path.join(top, 'tests/fixtures');

/* Test files run at the same time, but only one cluster can have the addresses. Resolves to a
 * server that reserves them until it is closed, or null. */
const reserveAddresses = () => new Promise(resolve => {
  const server = net.createServer().once('error', () => resolve(null));
  server.listen(17077, '127.77.1.254', () => resolve(server.unref()));
});

/* Prepares a cluster with the fixtures' addresses, but without data. */
export async function prepareFixture(kind, options = {}) {
  const lock = await until('no other test uses the addresses of the fixtures', reserveAddresses, 60_000, 50);
  const cluster = await Cluster.prepare({ nodes: kinds[kind], ...options });
  const down = cluster.down.bind(cluster);
  cluster.down = how => down(how).finally(() => lock.close());
  for (const node of cluster.nodes) {
    const own = node.address;
    const before = node.options.bind(node);
    node.options = more => before(more).map(word => (word === own ? node.address : word));
    Object.defineProperty(node, 'address', { value: `127.77.1.${node.number}:17077` });
  }
  cluster.peers = cluster.members();
  return cluster;
}

export const historyOf = (format, kind) =>
  fs.readFileSync(path.join(fixtures, format, `${kind}.ndjson`), 'utf8').split('\n').filter(Boolean).map(line => JSON.parse(line));

/* What the maker of a fixture has noted, such as the bots' tokens. */
export const notesOf = (format, kind) =>
  JSON.parse(fs.readFileSync(path.join(fixtures, format, `${kind}.json`), 'utf8'));

/* The data format that a node's directory has now. */
export const formatOf = node =>
  Number(/^format (\d+)$/m.exec(fs.readFileSync(path.join(node.dataDir, 'VERSION'), 'utf8'))[1]);

/* Prepares such a cluster with the data of the old release. */
export async function fromRelease(format, kind, options = {}) {
  const cluster = await prepareFixture(kind, options);
  const from = path.join(fixtures, format, kind);
  const archive = zlib.gunzipSync(fs.readFileSync(`${from}.tar.gz`));
  execFileSync('tar', ['-xpf', '-', '-C', cluster.dir], { input: archive, stdio: ['pipe', 'ignore', 'inherit'] });
  return { cluster, history: historyOf(format, kind) };
}

/* The option for the fixtures' outgoing webhook, which sends the room ops to `url`. */
export function hooksOption(cluster, url) {
  const file = path.join(cluster.dir, 'hooks');
  fs.writeFileSync(file, `archive ${url} whsec_${'A'.repeat(32)} ops\n`, { mode: 0o600 });
  return ['--node-hooks-file', file];
}

/* Returns the program of a release, built from this clone. Throws if it does not build. Returns
 * null if the release's commit is missing. */
export function programOf(release) {
  if (!hasCommit(commitOf(release))) return null;
  const script = path.join(top, 'scripts/old-release');
  return execFileSync(script, [release], { encoding: 'utf8' }).trim();
}

/* The stock client warns of a node whose release has another version of it. */
export const otherClient = /^LiveView asset version mismatch/;

/* Why tests are skipped if programOf returns null. */
export const noOldRelease = 'needs an earlier release, which only a full git clone has';

/* Saves the data of a cluster's nodes, none of which runs. */
export function keepDirectories(cluster, format, kind) {
  const to = path.join(fixtures, format, kind);
  fs.mkdirSync(path.dirname(to), { recursive: true });
  const parts = ['secret', ...cluster.nodes.map(node => `${node.name}/data`)];
  const archive = execFileSync('tar', ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--format=ustar',
    '-C', cluster.dir, '-cf', '-', ...parts], { maxBuffer: 1 << 30, stdio: ['ignore', 'pipe', 'inherit'] });
  fs.writeFileSync(`${to}.tar.gz`, zlib.gzipSync(archive, { level: 9 }));
}

export function keepHistory(format, kind, history) {
  const lines = history.map(event => `${JSON.stringify(event)}\n`);
  fs.writeFileSync(path.join(fixtures, format, `${kind}.ndjson`), lines.join(''));
}

/* Saves the data of a cluster's stopped nodes, and their history, as a fixture. */
export function keepAsFixture(cluster, format, kind, history) {
  keepDirectories(cluster, format, kind);
  keepHistory(format, kind, history);
}
