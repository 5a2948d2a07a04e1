// The Debian package of the program under test.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { program } from './cluster.mjs';

export const buildDir = path.join(path.dirname(program), '../..');

/* Makes the package in `dir`, from the files of `build`. Returns its path. Under ctest, several
 * tests share the one in the folder LIVETEA_PACKED. */
export function pack(dir, build = buildDir) {
  const packed = process.env.LIVETEA_PACKED, into = packed ?? path.join(dir, 'package');
  if (!packed) execFileSync('cpack', ['--config', path.join(build, 'CPackConfig.cmake'), '-B', into], { stdio: 'ignore' });
  return path.join(into, fs.readdirSync(into).find(name => name.endsWith('.deb')));
}

/* The same package with another version, and perhaps another `program` in it. */
export function repack(file, dir, version, other) {
  const tree = path.join(dir, version), to = `${tree}.deb`;
  execFileSync('dpkg-deb', ['-R', file, tree]);
  if (other) {
    fs.copyFileSync(other, path.join(tree, 'usr/bin/livetea'));
    // Earlier releases do not notify systemd.
    execFileSync('find', [tree, '-name', 'livetea.service', '-exec', 'sed', '-i', 's/^Type=notify/Type=exec/', '{}', '+']);
  }
  const control = path.join(tree, 'DEBIAN/control');
  fs.writeFileSync(control, fs.readFileSync(control, 'utf8').replace(/^Version: .*/m, `Version: ${version}`));
  execFileSync('dpkg-deb', ['-Znone', '-b', tree, to], { stdio: 'ignore' });
  return to;
}
