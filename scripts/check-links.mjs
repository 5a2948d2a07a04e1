#!/usr/bin/env node
// Checks that every link within the project resolves. It does not follow links to other sites.
//
// - In Markdown, each link and picture needs its file and its anchor. If a link to source code has
//   a name in backticks as its text, that file must define a function of that name.
// - Other files may name a page, as in docs/settings.md#warnings or "Warnings" in docs/settings.md.
//   The page and the heading must exist. Tests are left out, because they make up file names.
//
//   scripts/check-links.mjs [FILE...]     these files, or the whole project
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import querystring from 'node:querystring';
import { fileURLToPath } from 'node:url';
import { anchorOf, blank, headingsOf, proseOf } from './markdown.mjs';

const top = fileURLToPath(new URL('..', import.meta.url));

const CODE_SPAN = /(?<![`\\])(`+)(?!`)(?:[^\n]|\n(?!\n))+?(?<!`)\1(?!`)/g;
/** The label in [text][label]. */
const LABEL = /(?<=\])\[[^\]\n]+\]/g;
/** The target of an inline link, of a link's definition, or of an HTML element. */
const TARGET = /(?<=\]\(\s*|^ *\[[^\]\n]+\]:\s*|\b(?:src|srcset|href)=")[^\s)"]+/gm;
const FUNCTION_LINK = /\[`(\w+)`\]\(([^)]+\.(?:c|m?js))\)/g;
const PAGE_NAME = /(?:"([^"\\\n]+)\\?" (?:in|of) )?(?<![\w./:-])([\w./:-]*\w\.md)\b(#[\w-]+)?/g;
const INSTALLED = /^(file:\/\/)?\/usr\/share\/doc\/livetea\//;
const OTHER_SITE = /^[a-z]+:/;

/** @param {string} file */
const read = file => fs.readFileSync(file, 'utf8');

/** @param {string} page */
const anchorsOf = page => new Set(headingsOf(read(page)).map(({ anchor }) => anchor));

/**
 * @param {string} file
 * @param {string} [anchor]
 */
const resolves = (file, anchor) =>
  fs.existsSync(file) && (!anchor || (file.endsWith('.md') && anchorsOf(file).has(anchor)));

/**
 * @param {string} file in C or JavaScript
 * @param {string} name
 */
const defines = (file, name) =>
  new RegExp(`^(\\w[\\w *]*[ *]| *(async )?(function )?)${name}\\([^;{]*\\)\\s\\{`, 'm').test(
    read(file),
  );

/**
 * @param {string} page
 * @param {string} text
 * @returns {Generator<[number, string]>} each problem, after its position
 */
function* brokenLinks(page, text) {
  const prose = proseOf(text);
  const words = prose.replace(CODE_SPAN, blank);
  for (const { 0: target, index } of words.matchAll(TARGET)) {
    if (OTHER_SITE.test(target)) continue;
    const [name, anchor] = target.split('#').map(part => querystring.unescape(part));
    const file = name ? path.join(path.dirname(page), name) : page;
    if (!resolves(file, anchor)) yield [index, `${target} does not exist`];
  }
  for (const { 0: label, index } of words.matchAll(LABEL)) {
    const isDefined = words.toLowerCase().includes(`${label.toLowerCase()}:`);
    if (!isDefined) yield [index, `${label} is not defined`];
  }
  for (const { 1: name, 2: target, index } of prose.matchAll(FUNCTION_LINK)) {
    const file = path.join(path.dirname(page), target);
    if (resolves(file) && !defines(file, name)) yield [index, `${target} does not define ${name}`];
  }
}

/**
 * @param {string} text
 * @returns {Generator<[number, string]>} each problem, after its position
 */
function* brokenNames(text) {
  for (const { 0: all, 1: heading, 2: name, 3: hash, index } of text.matchAll(PAGE_NAME)) {
    const page = name.replace(INSTALLED, 'docs/');
    const anchor = heading ? anchorOf(heading) : hash?.slice(1);
    const isFound = ['.', 'docs'].some(dir => resolves(path.join(top, dir, page), anchor));
    if (!isFound && !OTHER_SITE.test(page)) yield [index, `${all} does not exist`];
  }
}

function projectFiles() {
  process.chdir(top);
  const files = execFileSync('scripts/sources', { encoding: 'utf8' }).trimEnd().split('\n');
  return files.filter(file => file.endsWith('.md') || !/^tests\/|^node_modules|\.png$/.test(file));
}

for (const file of process.argv.length > 2 ? process.argv.slice(2) : projectFiles()) {
  const text = read(file);
  const problems = file.endsWith('.md') ? brokenLinks(file, text) : brokenNames(text);
  for (const [index, problem] of problems) {
    console.error(`${file}:${text.slice(0, index).split('\n').length}: ${problem}`);
    process.exitCode = 1;
  }
}
