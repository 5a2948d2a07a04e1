// The first wipe of a long history, and what it costs somebody who writes meanwhile.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { outputOf } from '../lib/requests.mjs';
import { pause } from '../lib/wait.mjs';
import { awaitProjections } from './history.mjs';
import { setting, withNodes } from './nodes.mjs';

const SECRET = 'the cake is under the stairs';
const USUAL_MESSAGES = 500;

/** @param {import('../lib/cluster.mjs').Node} node */
const bytesRead = ({ pid }) =>
  Number(/^rchar: (\d+)/m.exec(fs.readFileSync(`/proc/${pid}/io`, 'utf8'))[1]);

/**
 * Sends about 50 messages a second, at random times so that they meet every part of a step.
 * @param {import('../lib/cluster.mjs').Node} node
 * @param {(count: number) => boolean} isDone
 */
async function writeUntil(node, isDone) {
  const times = [];
  while (!isDone(times.length)) {
    const from = performance.now();
    await node.post('tea', 'One more cup?');
    times.push(performance.now() - from);
    await pause(Math.random() * 40);
  }
  times.sort((a, b) => a - b);
  return { p50: times[times.length >> 1], p99: times[Math.floor(times.length * 0.99)] };
}

/** @param {import('../lib/cluster.mjs').Cluster} cluster */
async function measureOn(cluster) {
  const [node] = cluster.nodes;
  const file = path.join(node.dataDir, 'history/data.mdb');
  const { number } = await node.post('tea', SECRET);
  const limits = await writeUntil(node, count => count === USUAL_MESSAGES);
  const before = { logged: node.log().length, read: bytesRead(node), ms: performance.now() };
  await outputOf(cluster.cli(['remove', 'tea', String(number)]));
  const isWiped = () => node.log().includes('removed texts are overwritten', before.logged);
  const times = await writeUntil(node, isWiped);
  const seconds = (performance.now() - before.ms) / 1000;
  const { size } = fs.statSync(file);
  const values = { seconds, reads: (bytesRead(node) - before.read) / size, ...times };
  const isGone = spawnSync('grep', ['-qaF', SECRET, file]).status === 1;
  return { raw: { size }, faults: isGone ? [] : ['the text is left'], values, limits };
}

export const wipe = {
  what: 'a single node overwrites the first removed message of a long history',
  figures: {
    seconds: { says: 'until it is done, s' },
    reads: { says: 'bytes read for each byte of the history' },
    p50: { says: 'p50 of a message meanwhile, ms' },
    p99: { says: 'p99 of a message meanwhile, ms' },
  },
  /** @param {{wipedEvents: number}} sizes */
  run({ wipedEvents: events }) {
    Object.assign(setting, { people: 0, populate: awaitProjections });
    const env = { TEA_TEST_WIPE_AFTER_MS: '100' };
    const options = ['--log-level', 'info'];
    return withNodes(1, { events, isCopied: true, options, env }, measureOn);
  },
};
