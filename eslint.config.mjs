// Rules for our JavaScript and styles. `scripts/check.sh --form` checks them.
import fs from 'node:fs';
import css from '@eslint/css';
import js from '@eslint/js';
import globals from 'globals';
import assetOrder from './scripts/asset-order.mjs';
import browsers from './scripts/browser-rules.mjs';
import texts from './scripts/text-rules.mjs';

const exempt = fs.readFileSync(new URL('scripts/eslint-exempt.txt', import.meta.url), 'utf8')
  .split('\n').filter(line => line !== '' && !line.startsWith('#'));

const rules = {
  'arrow-body-style': 'error',
  'arrow-parens': ['error', 'as-needed'],
  eqeqeq: 'error',
  'max-lines': ['error', 600],
  'no-var': 'error',
  'object-shorthand': 'error',
  'prefer-const': 'error',
  'prefer-template': 'error',
  semi: 'error',
};

export default [
  { ignores: ['build/', 'results/', ...exempt] },
  {
    files: ['**/*.{js,cjs,mjs}'],
    rules: { ...js.configs.recommended.rules, ...rules, quotes: ['error', 'single', { avoidEscape: true }] },
    // Tests pass functions to pages, so they use browser globals, too.
    languageOptions: { globals: { ...globals.node, ...globals.browser } },
  },
  {
    // Debian 12 has Node.js 18, which lacks these. file_cases.mjs uses crypto only in a page.
    files: ['{tests,scripts}/**/*.mjs'],
    ignores: ['tests/lib/file_cases.mjs'],
    rules: {
      'no-restricted-globals': ['error', 'crypto'],
      'no-restricted-properties': ['error', ...['toSorted', 'toReversed', 'toSpliced'].map(property => ({ property }))],
    },
  },
  {
    files: ['assets/**/*.js'],
    // tsc checks names.
    rules: { quotes: ['error', 'double', { avoidEscape: true }], 'no-undef': 'off' },
  },
  {
    files: ['assets/**/*.js'],
    plugins: { browsers, texts },
    languageOptions: { ecmaVersion: 2022 },
    rules: { 'browsers/scripts': 'error', 'texts/extracted': 'error', 'texts/marked': 'error' },
  },
  ...assetOrder,
  {
    // The styles of rarely used views are in their templates. Blank lines keep the line numbers.
    files: ['src/pages/*.heex'],
    processor: {
      preprocess: text => [...text.matchAll(/(?<=<style [^>]*>)\n[^]*?(?=<\/style>)/g)].map(found => ({
        text: text.slice(0, found.index).replace(/[^\n]/g, '') + found[0], filename: 'style.css' })),
      postprocess: messages => messages.flat(),
    },
  },
  {
    files: ['assets/**/*.css', 'src/pages/*.heex/*.css'],
    plugins: { browsers, css, texts },
    language: 'css/css',
    rules: { 'browsers/styles': 'error', 'texts/content': 'error' },
  },
];
