// Reads the image's and Compose's files in deploy/, as far as tests without an engine need them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { top } from './cluster.mjs';

/** @typedef {Record<string, string>} Variables */

const read = name => fs.readFileSync(path.join(top, 'deploy', name), 'utf8');

/**
 * @param {string[]} pairs Each is NAME=VALUE.
 * @returns {Variables}
 */
export const variablesOf = pairs =>
  Object.fromEntries(pairs.map(pair => /^(\w+)=(.*)/.exec(pair).slice(1)));

export const imageVariables = variablesOf(/^ENV (.*)/m.exec(read('Containerfile'))[1].split(' '));

/* Replaces the innermost ${...} first. */
function interpolate(text, variables) {
  const filled = text.replaceAll(/\$\{(\w+)(?::([-+?])([^{}]*))?\}/g, (_, name, sign, word) => {
    if (sign === '+') return variables[name] ? word : '';
    return variables[name] || (sign === '-' ? word : assert.fail(`${name} is not set`));
  });
  return filled === text ? text : interpolate(filled, variables);
}

/**
 * Merges the files of COMPOSE_FILE, like `docker compose config`.
 * @param {Variables} saved The content of .env.
 * @param {Variables} [shell] The shell's variables, which take precedence.
 */
export function projectOf(saved, shell = {}) {
  const variables = { COMPOSE_FILE: 'compose.yaml', ...saved, ...shell };
  const project = { profile: variables.COMPOSE_PROFILES };
  const services = {};
  for (const file of variables.COMPOSE_FILE.split(':')) {
    const part = parse(interpolate(read(file), variables), { merge: true });
    Object.assign(project, part);
    for (const [name, more] of Object.entries(part.services)) {
      const passed = more.env_file?.some(one => one.path === '.env') ? saved : {};
      const environment = { ...passed, ...services[name]?.environment, ...more.environment };
      services[name] = { ...services[name], ...more, environment };
    }
  }
  return { ...project, services };
}
