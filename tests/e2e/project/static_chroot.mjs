// `scripts/demo up` in a fresh copy of the source, on a system without apt-get, a compiler or our
// libraries. It makes a Debian chroot, so this test needs Debian's mirror, and takes minutes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { top } from '../../lib/cluster.mjs';
import { problem } from '../../lib/machines.mjs';

// The system is a layer over this machine's disk.
const script = `
mkdir work root livetea
"$0/scripts/sources" | tar -cC "$0" -T - | tar -xC livetea
mount -t tmpfs none work
mkdir work/upper work/work
mount -t overlay -o lowerdir=/,upperdir=$PWD/work/upper,workdir=$PWD/work/work none root
mkdir root/livetea
mount --bind livetea root/livetea
mount --bind /dev root/dev
mount -t proc proc root/proc
cp --remove-destination /etc/resolv.conf /etc/hosts root/etc
rm -f root/usr/bin/{apt-get,dpkg-query,cmake,ninja,cc,gcc,*-gcc,pkg-config,esbuild,podman,docker} root/etc/os-release
rm root/usr/lib/*/lib{raft,wslay,cjose,lmdb}.so*
chroot root bash -ec 'cd /livetea
  scripts/demo up
  build/static/livetea send --as ann "#lobby" "from a chroot" -n 127.0.0.1:$((DEMO_HTTP_BASE + 1))
  curl -s --noproxy "*" http://127.0.0.1:$((DEMO_HTTP_BASE + 1))/lobby | grep -o "from a chroot"
  scripts/demo down --wipe'`;

test('the demo builds the static program in a Debian chroot', { skip: problem() ?? false }, t => {
  const dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-chroot-'));
  t.after(() => fs.rmSync(dir, { recursive: true }));
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('LIVETEA_')));
  const { status, stdout, stderr } = spawnSync('unshare', ['--mount', '--pid', '--fork', '--kill-child', 'bash', '-ec', script, top],
    { cwd: dir, encoding: 'utf8', env: { ...env, DEMO_HTTP_BASE: 11_400, DEMO_CLUSTER_BASE: 11_700 } });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stderr, /installing Debian 12 in build\/debian/);
  assert.match(stdout, /Live Tea is up.*from a chroot/s);
});
