#!/usr/bin/env node
// Checks that the pages for contributors name only things that exist. Each name in backticks must
// be a file, a folder or a word of the code. In the code map, each list item names modules of the
// folder in the heading above it.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

const CODE_MAP = 'docs/internals/code-map.md';
const PAGES = [
    'CONTRIBUTING.md', 'docs/internals/architecture.md', 'docs/internals/recipes.md',
    'docs/internals/releasing.md', CODE_MAP,
];
/** Names that the reader makes up or adds, as in `src/pages/NAME.c`. */
const EXAMPLE = /NAME|^x_/;

const files = execFileSync('scripts/sources', { encoding: 'utf8' }).split('\n').filter(Boolean);
const code = files.filter(file => /\.(c|h|heex|js|mjs|txt|cmake)$/.test(file));
const words = new Set(code.flatMap(file => fs.readFileSync(file, 'utf8').match(/\w+/g) ?? []));

/**
 * @param {string} name a path, or its last parts. A module needs no extension
 * @returns {boolean}
 */
const isPath = name => files.some(file =>
    ['', '/', '.'].some(next => `/${file}\n`.includes(`/${name}${next || '\n'}`)));

/**
 * @param {string} name
 * @param {string} folder the one that must hold it, or ''
 * @returns {boolean} true also for a command or a phrase, which is not checked
 */
function exists(name, folder) {
    if (EXAMPLE.test(name)) return true;
    if (folder) return isPath(path.join(folder, name));
    if (/^(src|cluster|tests|scripts|assets|docs)\/[\w./-]*$|^[\w/]+\.(c|h|heex|m?js)$/.test(name))
        return isPath(name.replace(/\/$/, ''));
    const word = /^(?:struct |enum )?([A-Za-z]\w*_\w+)$/.exec(name)?.[1];
    return word === undefined || words.has(word) || isPath(word);
}

for (const page of PAGES) {
    let folder = '';
    fs.readFileSync(page, 'utf8').split('\n').forEach((line, index) => {
        if (page === CODE_MAP) folder = /^#+ `(.*?)`/.exec(line)?.[1] ?? folder;
        const modules = /^- (`[^`]+`(, )?)+/.exec(line)?.[0] ?? '';
        for (const found of line.matchAll(/`([^`]+)`/g)) {
            if (exists(found[1], (found.index ?? 0) < modules.length ? folder : '')) continue;
            console.error(`${page}:${index + 1}: \`${found[1]}\` does not exist`);
            process.exitCode = 1;
        }
    });
}
