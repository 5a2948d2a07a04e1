// F7 while a retention time deletes a long history, beside F7 on the same nodes before that.
import { spawnSync } from 'node:child_process';
import { outputOf } from '../lib/requests.mjs';
import { faultsOf, loadProgram, measure, median, nodesOf, pidsOf, postsOf, say, short, withNodes } from './nodes.mjs';

const USUAL_RUNS = 5;

/* The files with a word that most texts of bench_fill have. */
const filesWithTexts = cluster =>
  spawnSync('grep', ['-rlaF', '-e', ' kettle ', '-e', ' green ', ...cluster.nodes.map(node => node.dataDir)], { encoding: 'utf8' }).stdout.trim();

const isWiped = node => ['overwritten', 'deleted'].every(word => node.log().includes(`removed texts are ${word}`));

async function compare(cluster, events) {
  const [a, b] = cluster.nodes, before = [], meanwhile = [];
  const cross = () => measure(loadProgram, ['fanout', '--browsers', '50', '--rooms', '1', '--rate', '100', '--seconds', '5', '--warm', '0.3',
    ...nodesOf([b]), ...postsOf([a]), ...pidsOf(cluster.nodes)]);
  const faults = filesWithTexts(cluster) === '' ? ['no file had the texts before'] : [];
  while (before.length < USUAL_RUNS) before.push(await cross());
  await outputOf(cluster.cli(['retention', 'forever', '--room', 'bench-0', '--yes']));
  const from = performance.now();
  const [said, first] = await Promise.all([outputOf(cluster.cli(['retention', '10s', '--yes'])), cross()]);
  say(`  ${said.split('\n')[0]}`);
  for (meanwhile.push(first); !cluster.nodes.every(isWiped) && meanwhile.length < 10 + events / 20_000;) meanwhile.push(await cross());
  const seconds = (performance.now() - from) / 1000, left = filesWithTexts(cluster);
  if (left !== '') faults.push(`texts are left in ${left}`);
  faults.push(...[...before, ...meanwhile].flatMap(run => faultsOf(run, '100/s')));
  const p99s = runs => runs.map(run => run.p99_ms);
  const line = (name, runs) => `${name.padEnd(10)} p50 ${short(median(runs.map(run => run.p50_ms)))} ms, p99 ${short(median(p99s(runs)))} ms; ` +
    `p99 of each run: ${p99s(runs).map(short).join(' ')}`;
  return { before, meanwhile, seconds, faults, text: [
    `F7, medians of runs of 5 s, with ${events.toLocaleString('en-US')} messages in the store`, line('before', before), line('meanwhile', meanwhile),
    `p99 is ${short(median(p99s(meanwhile)) / median(p99s(before)))} times as high (goal: at most 2)`,
    `after ${Math.round(seconds)} s the texts were in ${left === '' ? 'no file' : 'some files'}`].join('\n') };
}

/* The wipe begins after 3 s instead of half an hour. */
export const retention = events =>
  withNodes(3, { events, options: ['--log-level', 'info'], env: { TEA_TEST_WIPE_AFTER_MS: '3000' } }, cluster => compare(cluster, events));
