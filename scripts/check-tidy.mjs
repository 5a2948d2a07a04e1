#!/usr/bin/env node
// Runs clang-tidy on the C lines that were added or changed after the commit `base`, including
// tests, uncommitted changes and untracked files. Moved lines do not count, and neither do the
// commits in .git-blame-ignore-revs. It needs the generated headers, so build the dev preset first.
//
//   scripts/check-tidy.mjs [PATH...]     only these files or folders
//
// Exit: 1 if there is a finding.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

// The check takes longer with each changed file, so move this to a later commit that has passed
// it, such as each new release.
const base = '87dbc591';
const ignoreFile = '.git-blame-ignore-revs';

// -w: the compile commands are gcc's, and the build reports warnings. max-nodes: by default the
// analyzer explores 225,000 states of each function, which takes over 15 seconds for some files.
const extraArgs = ['-w', '-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=10000'].map(arg => `--extra-arg=${arg}`);

/** @type {(program: string, args: string[]) => Promise<string>} */
const run = async (program, args) => (await promisify(execFile)(program, args, { maxBuffer: 1 << 28 })).stdout;
/** @type {(...args: string[]) => Promise<string[]>} */
const git = async (...args) => (await run('git', args)).split('\n').filter(Boolean);

/**
 * Calls `work` for each item, on all cores.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => Promise<void>} work
 */
async function inParallel(items, work) {
  const queue = items.values();
  await Promise.all(Array.from({ length: os.availableParallelism() }, async () => {
    for (const item of queue) await work(item);
  }));
}

/**
 * Returns the ranges of lines in `file` that git blames on one of `commits`.
 * @param {string} file
 * @param {Set<string>} commits
 */
async function blamedLines(file, commits) {
  const blame = await run('git', ['blame', '--incremental', '-w', '-M', '-C', '--ignore-revs-file', ignoreFile, `^${base}`, '--', file]);
  return [...blame.matchAll(/^([0-9a-f]{40}) \d+ (\d+) (\d+)$/gm)]
    .filter(([, commit]) => commits.has(commit))
    .map(([, , first, count]) => [Number(first), Number(first) + Number(count) - 1]);
}

/**
 * Checks these ranges of lines, or the whole file if there are none. Each file gets its own
 * process: with several files, clang-tidy 14 reports uninitialised va_lists by mistake.
 * @param {string} file
 * @param {number[][]} [lines]
 */
async function tidy(file, lines) {
  const filter = JSON.stringify([{ name: `/${file}`, lines }]);
  await run('clang-tidy', ['-p', 'build/dev', '--quiet', ...extraArgs, `--line-filter=${filter}`, file]).catch(error => {
    console.log(error.stdout || error.message);
    process.exitCode = 1;
  });
}

const paths = process.argv.slice(2).map(name => path.resolve(name));
process.chdir(path.join(path.dirname(fileURLToPath(import.meta.url)), '..'));

const commits = new Set(await git('rev-list', `${base}..HEAD`).catch(() => {
  console.error(`check-tidy: this clone does not have the commit ${base}; try git fetch --unshallow`);
  process.exit(1);
}));
for (const line of fs.readFileSync(ignoreFile, 'utf8').split('\n')) commits.delete(line);
commits.add('0'.repeat(40)); // uncommitted lines

/** @type {(file: string) => boolean} */
const isC = file => /\.[ch]$/.test(file);
const changed = (await git('diff', '--name-only', '--diff-filter=d', base, '--', ...paths)).filter(isC);
const untracked = (await git('ls-files', '--others', '--exclude-standard', '--', ...paths)).filter(isC);

let checked = untracked.length;
await inParallel(untracked, file => tidy(file));
await inParallel(changed, async file => {
  const lines = await blamedLines(file, commits);
  if (lines.length === 0) return;
  checked++;
  await tidy(file, lines);
});
console.log(`check-tidy: checked ${checked} files`);
