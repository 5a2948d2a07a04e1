#!/usr/bin/env node
// Runs clang-tidy on the C lines that have changed after the commit in tidy-base.txt, including
// tests, uncommitted changes and untracked files. Moved lines do not count, and neither do the
// commits in .git-blame-ignore-revs. It needs the generated headers, so build the dev preset first.
//
// A shallow clone without that commit is compared with its oldest commit. In a source archive,
// the files of src and cluster that have changed since it was made are checked as a whole.
//
// In a clone, a file that has passed is skipped until it changes, or the checks do. To check all of
// them again, delete ~/.cache/livetea/tidy.
//
//   scripts/check-tidy.mjs [PATH...]     only these files or folders
//   scripts/check-tidy.mjs --advance     all files; if they pass, HEAD becomes the new base
//
// Exit: 1 if there is a finding.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { hasCommit } from './releases.mjs';

const ignoreFile = '.git-blame-ignore-revs';
const baseFile = 'scripts/tidy-base.txt';
const filesMax = 200; // with more changed files, the base must advance, so that CI stays quick
const isAdvancing = process.argv[2] === '--advance';
const cache = path.join(process.env.XDG_CACHE_HOME || path.join(os.homedir(), '.cache'), 'livetea/tidy');

// -w: the compile commands are gcc's, and the build reports warnings. max-nodes: by default the
// analyzer explores 225,000 states of each function, which takes over 15 seconds for some files.
const extraArgs = ['-w', '-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=10000'].map(arg => `--extra-arg=${arg}`);

/** @type {(program: string, args: string[]) => Promise<string>} */
const run = async (program, args) => (await promisify(execFile)(program, args, { maxBuffer: 1 << 28 })).stdout;
/** @type {(...args: string[]) => Promise<string[]>} */
const git = async (...args) => (await run('git', args)).split('\n').filter(Boolean);

/** @param {string} reason */
function stop(reason) {
  console.error(`check-tidy: ${reason}`);
  process.exit(1);
}

/**
 * Calls `work` for each item, on all cores.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => Promise<unknown>} work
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
 * @param {string} base the commit before them
 * @param {Set<string>} commits
 */
async function blamedLines(file, base, commits) {
  const blame = await run('git', ['blame', '--incremental', '-w', '-M', '-C', '--ignore-revs-file', ignoreFile, `^${base}`, '--', file]);
  return [...blame.matchAll(/^([0-9a-f]{40}) \d+ (\d+) (\d+)$/gm)]
    .filter(([, commit]) => commits.has(commit))
    .map(([, , first, count]) => [Number(first), Number(first) + Number(count) - 1]);
}

/**
 * Checks these ranges of lines, or the whole file if there are none. Each file gets its own
 * process: with several files, clang-tidy 14 reports uninitialised va_lists by mistake.
 * Returns whether it passed.
 * @param {string} file
 * @param {number[][]} [lines]
 */
async function tidy(file, lines) {
  const filter = JSON.stringify([{ name: `/${file}`, lines }]);
  return run('clang-tidy', ['-p', 'build/dev', '--quiet', ...extraArgs, `--line-filter=${filter}`, file]).then(() => true, error => {
    console.log(error.stdout || error.message);
    process.exitCode = 1;
    return false;
  });
}

/**
 * Returns the path of an empty file which records that this content of `file` has passed.
 * @param {string} file
 * @param {string} base the commit that it is compared with
 */
function recordOf(file, base) {
  const hash = createHash('sha256').update(`${base} ${file}\n`);
  for (const input of [file, ignoreFile, '.clang-tidy', 'scripts/check-tidy.mjs']) hash.update(fs.readFileSync(input));
  return path.join(cache, hash.digest('hex'));
}

/** @type {(file: string) => boolean} */
const isC = file => /\.[ch]$/.test(file);

/**
 * Checks the new lines below `paths`, and returns the number of their files.
 * @param {string[]} paths
 */
async function checkClone(paths) {
  const passed = fs.readFileSync(baseFile, 'utf8').replace(/^#.*/, '').trim();
  const [base] = hasCommit(passed) ? [passed] : await git('rev-list', '--max-parents=0', 'HEAD');
  const commits = new Set(await git('rev-list', `${base}..HEAD`));
  for (const line of fs.readFileSync(ignoreFile, 'utf8').split('\n')) commits.delete(line);
  commits.add('0'.repeat(40)); // uncommitted lines

  /** @type {(...args: string[]) => Promise<string[]>} */
  const list = async (...args) => (await git(...args, '--', ...paths)).filter(isC);
  const changed = await list('diff', '--name-only', '--diff-filter=d', base);
  const untracked = await list('ls-files', '--others', '--exclude-standard');
  if (changed.length > filesMax && !isAdvancing)
    stop(`${changed.length} files have changed since ${baseFile}. Run scripts/check-tidy.mjs --advance, and commit that file.`);

  let checked = untracked.length;
  fs.mkdirSync(cache, { recursive: true });
  await inParallel(untracked, file => tidy(file));
  await inParallel(changed, async file => {
    const record = recordOf(file, base);
    if (fs.existsSync(record)) return;
    const lines = await blamedLines(file, base, commits);
    if (lines.length > 0) checked++;
    if (lines.length === 0 || await tidy(file, lines)) fs.writeFileSync(record, '');
  });
  return checked;
}

/**
 * Checks the changed files below `paths`, and returns their number. Tests are left out, because
 * their older lines need not pass.
 * @param {string[]} paths
 */
async function checkArchive(paths) {
  const madeAt = fs.statSync('LICENSE').mtimeMs; // `git archive` gives all files the same time
  /** @type {(file: string) => boolean} */
  const isWanted = file =>
    paths.length === 0 || paths.some(name => `${path.resolve(file)}/`.startsWith(`${name}/`));
  const changed = (await run('scripts/sources', ['src/*', 'cluster/*'])).split('\n')
    .filter(file => isC(file) && isWanted(file) && fs.statSync(file).mtimeMs > madeAt);
  await inParallel(changed, file => tidy(file));
  return changed.length;
}

const paths = isAdvancing ? [] : process.argv.slice(2).map(name => path.resolve(name));
process.chdir(path.join(path.dirname(fileURLToPath(import.meta.url)), '..'));
const check = fs.existsSync('.git') ? checkClone : checkArchive;
// An uncommitted change could hide a finding in HEAD.
if (isAdvancing && (await git('status', '--porcelain', '--', '*.c', '*.h')).length > 0)
  stop('commit your C files before --advance.');
console.log(`check-tidy: checked ${await check(paths)} files`);
if (isAdvancing && !process.exitCode) {
  const [head] = await git('rev-parse', 'HEAD');
  fs.writeFileSync(baseFile, fs.readFileSync(baseFile, 'utf8').replace(/^\w+$/m, head));
}
