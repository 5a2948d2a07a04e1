// The driver of scripts/damage: runs the cases side by side, and prints their table.
import { parseArgs } from 'node:util';
import { runCase } from './damage_case.mjs';
import { damages, rows } from './damage_files.mjs';

function readArguments() {
  const text = { type: 'string' },
    flag = { type: 'boolean' };
  const {
    only = '',
    seed = '1',
    jobs = '8',
    ...flags
  } = parseArgs({
    options: { only: text, seed: text, jobs: text, founder: flag, check: flag },
  }).values;
  if (!/^\d+$/.test(seed)) throw new Error('--seed must be a number');
  if (!/^[1-9]\d?$/.test(jobs)) throw new Error('--jobs must be from 1 to 99');
  const cases = rows
    .flatMap(row => (row.only ?? Object.keys(damages)).map(damage => ({ row, damage })))
    .filter(({ row, damage }) => new RegExp(only).test(`${row.name} ${damage}`))
    .filter(({ row }) => !(flags.founder && row.isFromToken));
  if (cases.length === 0) throw new Error('--only matches no case');
  return { ...flags, cases, seed, jobs: Number(jobs) };
}

function printTable(cases) {
  const kinds = Object.keys(damages),
    lines = [['file', ...kinds]];
  for (const row of new Set(cases.map(one => one.row))) {
    const find = kind => cases.find(one => one.row === row && one.damage === kind);
    lines.push([row.name, ...kinds.map(kind => find(kind)?.outcome ?? '-')]);
  }
  const widths = lines[0].map((_, i) => Math.max(...lines.map(line => line[i].length)));
  lines.splice(
    1,
    0,
    widths.map(width => '-'.repeat(width)),
  );
  for (const line of lines)
    console.log(`| ${line.map((cell, i) => cell.padEnd(widths[i])).join(' | ')} |`);
}

let options;
try {
  options = readArguments();
} catch (error) {
  console.error(`damage: ${error.message}`);
  process.exit(2);
}
if (options.check) process.exit(0);

const { cases } = options,
  queue = cases.values();
let messages = 0,
  failures = 0;
await Promise.all(
  Array.from({ length: options.jobs }, async () => {
    for (const one of queue) {
      const title = `${one.row.name} ${one.damage}`;
      try {
        const result = await runCase(one, options);
        one.outcome = result.outcome;
        messages += result.messages;
        if (process.env.LIVETEA_VERBOSE === '1') console.error(`${title}: ${one.outcome}`);
      } catch (error) {
        one.outcome = 'FAILED';
        failures++;
        console.error(`FAILED ${title}: ${error.message}\n`);
      }
    }
  }),
);
printTable(cases);
console.log(
  `\n${cases.length - failures} of ${cases.length} cases passed in ` +
    `${Math.round(process.uptime())} s, and kept ${messages} acknowledged messages.`,
);
process.exit(failures === 0 ? 0 : 1);
