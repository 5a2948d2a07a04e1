// Reads the code blocks of the manual, for tests that type them or compare output with them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { top } from './cluster.mjs';

/**
 * @typedef {object} Block
 * @property {string[]} headings The headings that it is under, beginning with the page's title.
 * @property {string} before The text since the previous block or heading.
 * @property {string} language
 * @property {string} text Without the last newline, and without the indentation of a list.
 */

const headingOrBlock =
  /^(?<level>#+) (?<title>.*)|^(?<indent> *)```(?<language>\w*)\n(?<text>[^]*?)\n *```$/gm;

/**
 * Returns the fenced blocks of a page, or only those under one heading.
 * @param {string} page A path that is relative to docs/.
 * @param {string} [heading]
 * @returns {Block[]}
 */
export function blocksOf(page, heading) {
  const source = fs.readFileSync(path.join(top, 'docs', page), 'utf8');
  const blocks = [];
  let headings = [];
  let end = 0;
  for (const match of source.matchAll(headingOrBlock)) {
    const { level, title, indent, language, text } = match.groups;
    const before = source.slice(end, match.index).trim();
    end = match.index + match[0].length;
    if (level) headings = [...headings.slice(0, level.length - 1), title];
    else if (!heading || headings.includes(heading))
      blocks.push({
        headings,
        before,
        language,
        text: text.replace(RegExp(`^${indent}`, 'gm'), ''),
      });
  }
  assert.ok(blocks.length > 0, `${page} has no code block under ${heading ?? 'any heading'}`);
  return blocks;
}

/**
 * Returns all `sh` blocks under a heading as one script.
 * @param {string} page
 * @param {string} heading
 */
export const commandsOf = (page, heading) =>
  blocksOf(page, heading)
    .filter(block => block.language === 'sh')
    .map(block => block.text)
    .join('\n');
