// Runs a test file in a network namespace that has only loopback, so that the programs which it
// starts cannot reach any other machine. Needs no root where the kernel has user namespaces.
//
//   const skip = goOffline(import.meta.url);      // first; false, or why there is no namespace
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';

const namespace = () => fs.readlinkSync('/proc/self/ns/net');

/* Starts the file again in the namespace, and exits with its exit code. Returns false in there. */
export function goOffline(url) {
  const outer = process.env.LIVETEA_OUTER_NETWORK;
  if (outer) {
    assert.notEqual(namespace(), outer);
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    return false;
  }
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin`, LIVETEA_OUTER_NETWORK: namespace() };
  const inside = (command, stdio) => spawnSync('setpriv',
    ['--pdeathsig', 'KILL', 'unshare', '--net', ...(process.getuid() === 0 ? [] : ['--map-root-user']), ...command], { env, stdio });
  const probe = inside(['ip', 'link', 'set', 'lo', 'up'], 'pipe');
  if (probe.status !== 0) return `no network namespace: ${probe.error?.message ?? String(probe.stderr).trim()}`;
  process.exit(inside([process.execPath, ...process.execArgv, fileURLToPath(url)], 'inherit').status ?? 1);
}
