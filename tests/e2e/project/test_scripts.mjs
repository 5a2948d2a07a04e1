// The scripts that build and test. They run on a tiny project, so that nothing is compiled.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { top } from '../../lib/cluster.mjs';

const cmake = `
cmake_minimum_required(VERSION 3.25)
project(tiny NONE)
if(LIVETEA_TESTS AND EXISTS \${CMAKE_SOURCE_DIR}/no-cmocka)
  message(FATAL_ERROR "needs cmocka")
endif()
enable_testing()
add_custom_target(core_programs ALL COMMAND cat \${CMAKE_SOURCE_DIR}/source)
function(add name)
  add_test(NAME \${name} COMMAND test ! -e \${CMAKE_SOURCE_DIR}/\${name})
  set_tests_properties(\${name} PROPERTIES LABELS "\${ARGN}")
endfunction()
add(unit.json unit core)
add(e2e.threads e2e messages browser)
add(e2e.threads_api e2e messages nodes)
add(e2e.search e2e messages core)
add(e2e.static.search e2e system release)
add(e2e.setup e2e system)
add(e2e.idle_threads long)
`;

// A folder with a space, the given scripts, and `bin` first on the path.
function project(t, ...scripts) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'live tea-'));
  t.after(() => fs.rmSync(cwd, { recursive: true }));
  const put = (name, text = '') => {
    fs.mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    fs.writeFileSync(path.join(cwd, name), text, { mode: 0o755 });
  };
  const fake = (name, text) => put(name, `#!/bin/sh\n${text}\n`);
  const sh = (command, expected = 0) => {
    const options = { cwd, env: { PATH: `${cwd}/bin:${process.env.PATH}` }, encoding: 'utf8' };
    const { status, stdout } = spawnSync('sh', ['-ec', `exec 2>&1; ${command}`], options);
    assert.equal(status, expected, stdout);
    return stdout;
  };
  put('CMakeLists.txt', cmake);
  put('source');
  fake('scripts/setup', 'echo "$1" >installed');
  for (const name of [
    'CMakePresets.json',
    'scripts/test',
    'scripts/build',
    'scripts/jobs',
    'scripts/forget-moved-builds',
    ...scripts,
  ])
    put(name, fs.readFileSync(path.join(top, name)));
  return { put, fake, sh };
}

const passed = output =>
  output
    .match(/\S+(?= \.+ +Passed)/g)
    .sort()
    .join(' ');

test('scripts/test selects by tier, subject, word or name, and installs for that', t => {
  const { sh } = project(t);
  for (const [command, tests, installed] of [
    ['scripts/test', 'e2e.search unit.json', '--core'],
    ['scripts/test messages', 'e2e.search e2e.threads e2e.threads_api', '--browser'],
    ['scripts/test threads', 'e2e.threads e2e.threads_api', '--browser'],
    ['scripts/test e2e.threads_api unit', 'e2e.threads_api unit.json', '--nodes'],
    ['scripts/test system', 'e2e.setup', '--tests'],
    ['LIVETEA_RELEASE=1 scripts/test system', 'e2e.setup e2e.static.search', '--tests'],
  ])
    assert.deepEqual([passed(sh(command)), sh('cat installed').trim()], [tests, installed]);
  assert.match(sh('scripts/test threads thraeds', 2), /is called 'thraeds'/);
});

test('a failed test or build fails the command, with its cause', t => {
  const { sh } = project(t);
  assert.match(sh('touch unit.json; scripts/test', 8), /unit\.json \(Failed\)/);
  assert.match(sh('rm source; scripts/test', 1), /No such file.*build\/plain\/build\.log/s);
});

test('the tests still run after their folder has moved', t => {
  const { sh } = project(t);
  sh('scripts/test; mkdir .moved; mv * .moved');
  assert.equal(passed(sh('.moved/scripts/test')), 'e2e.search unit.json');
});

test('without root, it names the missing package, and CMake decides', t => {
  const { put, fake, sh } = project(t, 'scripts/setup');
  for (const name of ['package-lock.json', 'node_modules/.livetea-lock']) put(name, '{}');
  fake('bin/id', 'echo 1000');
  fake('bin/sudo', 'exit 1');
  fake('bin/apt-get', 'exit 1');
  fake('bin/dpkg', 'exit 0');
  fake('bin/dpkg-query', '[ "$4" != mold ] && echo installed 0.22.1-1');
  assert.match(sh('scripts/test'), /are missing: mold\..*100% tests passed/s);
  assert.match(sh('touch no-cmocka; scripts/test', 69), /needs cmocka.*in-debian --test\n$/s);
  sh('scripts/build plain'); // as the demo does
});

test('scripts/in-debian --test runs the tests on a copy, and fails if they do', t => {
  const { put, fake, sh } = project(t, 'scripts/in-debian', 'scripts/sources', '.gitignore');
  put('node_modules/client.js');
  // This stand-in runs the container's command in a folder of the project.
  put('bin/podman', '#!/bin/bash\n[ "$1" = info ] || { shift 4; "${@//\\/livetea/build/copy}"; }');
  fake('scripts/setup', 'test -e node_modules/client.js');
  assert.equal(passed(sh('scripts/in-debian --test')), 'e2e.search unit.json');
  assert.equal(sh('ls build'), 'copy\n');
  sh('touch unit.json; scripts/in-debian --test', 8);
});

test('the number of jobs follows the cores, the memory and LIVETEA_JOBS', t => {
  const { fake, sh } = project(t);
  fake('bin/nproc', 'echo 4');
  assert.equal(sh('scripts/jobs 3 1'), '12\n');
  assert.equal(sh(`scripts/jobs 3 ${Math.ceil(os.totalmem() / 2 ** 20)}`), '1\n');
  assert.match(sh('LIVETEA_JOBS=7 scripts/test'), /7 at once/);
  assert.match(sh('LIVETEA_JOBS=many scripts/test', 2), /must be a number/);
});

test('CI goes on after a failed part, and then fails with its name', t => {
  const { fake, sh } = project(t, '.ci/run');
  fake('scripts/races', 'exit 0');
  fake('scripts/check.sh', 'exit 3');
  const output = sh('.ci/run', 3);
  assert.match(
    output,
    /e2e\.setup .*the whole run\nci: this part failed: scripts\/check\.sh --ci\n$/s,
  );
  assert.doesNotMatch(output, /e2e\.static\.search/);
  fake('scripts/check.sh', 'exit 0');
  assert.match(sh('.ci/run --release'), /e2e\.static\.search/);
});

test("clang-tidy's base advances only to a commit that has passed", t => {
  const scripts = ['check-tidy.mjs', 'releases.mjs', 'releases.txt', 'tidy-base.txt'];
  const { put, fake, sh } = project(t, ...scripts.map(name => `scripts/${name}`));
  const commit = 'git add .; git -c user.name=test -c user.email=test@localhost commit -qm all';
  const tidy = 'XDG_CACHE_HOME=.git scripts/check-tidy.mjs';
  for (const name of ['.clang-tidy', '.git-blame-ignore-revs']) put(name);
  fake('bin/clang-tidy', '! grep finding a.c');
  sh(`git init -q; ${commit}; echo finding >a.c; ${commit}`);
  assert.match(sh(`${tidy} --advance`, 1), /finding/);
  assert.match(sh(`echo fine >a.c; ${tidy} --advance`, 1), /commit your C files/);
  assert.equal(sh('git diff scripts'), '');
  sh(`${commit}; ${tidy} --advance`);
  assert.equal(sh('tail -n 1 scripts/tidy-base.txt'), sh('git rev-parse HEAD'));
  assert.match(sh(tidy), /checked 0 files/);
  assert.match(sh(`touch $(seq -f %g.c 201); ${commit}; ${tidy}`, 1), /201 files .* --advance/);
});
