// Finds the releases of releases.txt in the history of this clone.
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';

const repository = `--git-dir=${fileURLToPath(new URL('../.git', import.meta.url))}`;
const list = fs.readFileSync(new URL('releases.txt', import.meta.url), 'utf8');
const commits = new Map([...list.matchAll(/^(\d\S*) (\w+)$/gm)].map(row => [row[1], row[2]]));

/** Their versions, the oldest first. */
export const releases = [...commits.keys()];

/** @param {string} release such as '0.3.0' */
export function commitOf(release) {
  const commit = commits.get(release);
  if (!commit) throw new Error(`scripts/releases.txt has no release ${release}`);
  return commit;
}

/**
 * Returns false in a source archive, and if a shallow clone ends after this commit.
 * @param {string} commit
 */
export const hasCommit = commit =>
  spawnSync('git', [repository, 'cat-file', '-e', `${commit}^{commit}`]).status === 0;

/**
 * Returns the text that a file had in a release.
 * @param {string} release
 * @param {string} file
 */
export const fileOf = (release, file) =>
  execFileSync('git', [repository, 'show', `${commitOf(release)}:${file}`], { encoding: 'utf8' });
