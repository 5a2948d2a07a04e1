// The checks and the tests work in a shallow clone and in a source archive.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { ESLint } from 'eslint';
import { top } from '../../lib/cluster.mjs';

const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-repository-'));
process.on('exit', () => fs.rmSync(dir, { recursive: true, force: true }));

/** @type {(cwd: string, script: string, expected?: number) => string} */
function sh(cwd, script, expected = 0) {
  const env = { ...process.env, CI: 'true', TOP: top };
  const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], {
    cwd,
    env,
    encoding: 'utf8',
  });
  assert.equal(status, expected, stdout + stderr);
  return stdout;
}

const commit = 'git -c user.name=test -c user.email=test@localhost commit -qm all';
const kinds = {
  'a source archive': ':',
  'a clone with one commit': `git init -q; git add .; ${commit}`,
};

for (const [kind, prepare] of Object.entries(kinds)) {
  test(`in ${kind}, the checks run and old releases are missing`, () => {
    const copy = fs.mkdtempSync(path.join(dir, 'copy-'));
    sh(copy, '"$TOP/scripts/sources" | tar -cC "$TOP" --mtime=2020-01-01 -T - | tar -x');
    sh(copy, `ln -s "$TOP/node_modules" .; mkdir build; touch build/made.c src/.a.swp; ${prepare}`);
    assert.equal(sh(copy, 'scripts/sources'), sh(top, 'scripts/sources'));
    assert.match(sh(copy, 'scripts/check-tidy.mjs'), /checked 0 files/);

    fs.writeFileSync(path.join(copy, 'assets/new.js'), 'export  var tea = 1;\n');
    assert.match(sh(copy, 'node_modules/.bin/eslint assets/new.js', 1), /no-var/);
    assert.equal(sh(copy, 'scripts/sources "*/new.js" LICENSE'), 'LICENSE\nassets/new.js\n');

    const ask =
      "import('./tests/lib/old_release.mjs').then(m => console.log(m.programOf('0.3.0')))";
    assert.equal(sh(copy, `LIVETEA_RELEASE=1 node -e "${ask}"`), 'null\n');
  });
}

test('the lint rejects imports against the order of the folders in assets', async () => {
  const lint = new ESLint({ cwd: top });
  for (const [file, source, ...rules] of [
    ['box/a.js', './box.js'],
    ['box/a.js', '../base/words.js'],
    ['box/a.js', 'style-a'],
    ['start.js', './box/box.js'],
    ['base/a.js', '../box/box.js', 'no-restricted-imports'],
    ['box/a.js', '../rooms/finder.js', 'no-restricted-imports'],
    ['box/a.js', '../base/../rooms/finder.js', 'no-restricted-imports'],
    ['box/a.js', '../start.js', 'no-restricted-imports'],
    ['a.js', './box/box.js', 'no-restricted-syntax'],
    ['unlisted/a.js', '../box/box.js', 'no-restricted-syntax'],
    ['box/deeper/a.js', '../box.js', 'no-restricted-syntax'],
  ]) {
    const filePath = `assets/${file}`;
    const [{ messages }] = await lint.lintText(`import "${source}";`, { filePath });
    const found = messages.map(one => one.ruleId);
    assert.deepEqual(found, rules, `${file} imports ${source}`);
  }
});

test('the build uses every stylesheet in assets', () => {
  const lists = sh(top, 'cat src/web/CMakeLists.txt src/site/CMakeLists.txt');
  for (const file of sh(top, 'scripts/sources "assets/*.css"').match(/.+/g)) {
    const isUsed = file.includes('/rare_')
      ? fs.existsSync(path.join(top, file.replace(/css$/, 'js')))
      : lists.includes(path.relative('assets', file));
    assert.ok(isUsed, `${file} is unused: see "Add a script" in docs/internals/recipes.md`);
  }
});

test('the build rejects a libraft that is newer than the tested one', () => {
  fs.writeFileSync(path.join(dir, 'raft.pc'), 'Name: raft\nDescription: new\nVersion: 0.99.0\n');
  const configure = 'PKG_CONFIG_PATH=$PWD cmake -G Ninja -S "$TOP" -B build 2>&1';
  assert.match(sh(dir, configure, 1), /Live Tea needs libraft \d/);
});
