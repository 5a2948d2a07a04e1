// The data formats of this release, and which of their fixtures are frozen.
import fs from 'node:fs';

/** @param {string} name a path from this folder */
const read = name => fs.readFileSync(new URL(name, import.meta.url), 'utf8');

/** @param {string} name */
const formatCalled = name =>
  Number(new RegExp(`${name} = (\\d+)`).exec(read('../../src/chat/data_formats.h'))[1]);

export const NEWEST_FORMAT = formatCalled('DATA_FORMAT_NEWEST');
/** That of the previous release. Older data migrates to it. */
export const OLDEST_FORMAT = formatCalled('DATA_FORMAT_OLDEST');

/**
 * Returns the folders in tests/fixtures of a format and all later ones.
 * @param {number} first
 */
export const formatsFrom = first =>
  Array.from({ length: NEWEST_FORMAT - first + 1 }, (_, i) => `format-${first + i}`);

/** @returns {Record<string, string>} the SHA-256 of each frozen file in tests/fixtures */
export const frozenFiles = () => Object.fromEntries(
  read('../fixtures/frozen.sha256').trim().split('\n').map(line => line.split('  ').reverse()));

/** @param {string} format a folder, such as format-1 */
export const isFrozen = format =>
  Object.keys(frozenFiles()).some(file => file.startsWith(`${format}/`));
