// `scripts/demo up` on systems that have none of our libraries to offer. They have no network, so
// they use what e2e.pack_static has built. static_chroot.mjs starts with nothing.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { before, describe, test } from 'node:test';
import { top } from '../../lib/cluster.mjs';
import { Machine, apart, lab, problem } from '../../lib/machines.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(240_000) };
let machine;

const run = commands => machine.run(`cd '${top}'\n${commands}`);
async function must(commands) {
  const { code, out } = await run(commands);
  assert.equal(code, 0, out);
  return out;
}

async function assertDemoWorks() {
  const said = await must('scripts/demo up');
  assert.match(said, /Building the static program.*Live Tea is up/s);
  await must("build/static/livetea send --as ann '#lobby' 'no libraries' -n 127.0.0.1:4001; scripts/demo kill leader; scripts/demo heal");
  assert.match(await must('curl -s --noproxy "*" http://127.0.0.1:4002/lobby'), /no libraries/);
  assert.doesNotMatch(await must('scripts/demo down; scripts/demo up'), /Building/);
  await must('scripts/demo down --wipe; rm -r build/static/livetea build/static/demo');
  return said;
}

const why = process.env.LIVETEA_MACHINES ? null : problem();
if (why) test('the demo without our libraries', { skip: why }, () => {});
else if (apart(import.meta.url)) describe('the demo without our libraries', () => {
  before(async () => {
    for (const part of ['upper', 'work', 'copy']) fs.mkdirSync(`${lab}/${part}`);
    execFileSync('mount', ['-t', 'overlay', '-o', `lowerdir=${top},upperdir=${lab}/upper,workdir=${lab}/work`, 'copy', `${lab}/copy`]);
    machine = await Machine.start('other', '10.0.0.11');
    await machine.must(`mkdir -p '${top}'; mount --bind /run/lab/copy '${top}'`);
    await must(`rm -rf run build/plain/build.ninja build/static/livetea /etc/apt/sources.list{,.d/*} /usr/bin/{podman,docker}
      rm -f /etc/os-release; printf 'ID=other\\nVERSION_ID=1\\n' >/etc/os-release
      dpkg --no-triggers --purge --force-depends libraft-dev libwslay-dev libcjose-dev liblmdb-dev
      rm /usr/lib/*/lib{raft,wslay,cjose,lmdb}.so*`);
  }, limit);

  test('setup names what is not on offer, and installs nothing', limit, async () => {
    const { code, out } = await run('scripts/setup --build');
    assert.match(out, /^setup: this system does not offer all packages \(.*lib.*\)\n$/);
    assert.equal(code, 69);
  });

  test('with a compiler, it builds the static program itself', limit, assertDemoWorks);

  test('without apt, a compiler and a way to Debian, it names the shortest way', limit, async () => {
    await must('mkdir /aside; mv /usr/bin/{apt-get,cmake} /aside; rm -f /usr/sbin/debootstrap');
    const { code, out } = await run('scripts/demo up');
    assert.match(out, /\nThis system cannot build Live Tea: install podman, and run this again\.\n$/);
    assert.equal(code, 1);
  });

  test('without apt, the tests and the package name a way that works', limit, async () => {
    for (const [command, advice] of [['scripts/test', /in Debian: scripts\/in-debian --test\n$/],
      ['scripts/package', /Run this in a Debian container, or .* scripts\/package --static/]]) {
      const { code, out } = await run(command);
      assert.match(out, advice);
      assert.equal(code, 69);
    }
  });

  // No container engine runs here. This one shows the command an empty folder, in which
  // scripts/package only copies the finished file. That is not /livetea, where this clone may be.
  test('with podman, it sends the source to a Debian container', limit, async () => {
    await machine.must('cat >/usr/bin/podman; chmod 755 /usr/bin/podman', { input: `#!/bin/bash -e
      [ "$1" != info ] || exit 0
      [ "$1 $2 $3 $4" = 'run --rm -i docker.io/library/debian:12-slim' ]
      mkdir /sent && tar -xC /sent && cd /sent
      ls CMakeLists.txt scripts/package src/app/main.c node_modules/phoenix/priv >/dev/null
      echo 'mkdir "\${@: -1}"; cp "${top}"/build/static/package/livetea-* "\${@: -1}"' >scripts/package
      shift 4; tar -c . | "\${@//\\/livetea//container}"` });
    assert.match(await assertDemoWorks(), /building in Debian 12/);
  });
});
