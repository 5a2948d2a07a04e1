// `scripts/soak busy|lossy|far`: nothing fails, but the machine or the network is bad. Each node
// has a real page, and they write in turns, with rests of up to 8 s. Fails if there is an election,
// if a page joins again, or if a page does not show a message.
import { spawn } from 'node:child_process';
import os from 'node:os';
import { Network, apart, problem } from '../lib/network.mjs';
import { topic } from '../lib/phoenix.mjs';
import { pause, until } from '../lib/wait.mjs';

const [condition, seconds, route] = process.argv.slice(2);
const PATIENCE_MS = 120_000;

if (problem()) throw new Error(problem());
apart(import.meta.url); // all its processes end with this one

const network = await Network.start(
  { hasAccounts: true, hasCaddy: route !== 'direct', hasMachineNames: route === 'names' });
if (condition === 'lossy') await network.slowDown({ ms: 40, loss: 0.02 });
if (condition === 'far') await network.slowDown({ ms: 1500, isOnlyPages: true });
const tabs = [];
for (const node of network.nodes)
  tabs.push(await network.visit(node, '/lobby', { name: `Kari${node.number}`, ms: PATIENCE_MS }));
const ping = () => new Promise(done => { window.liveSocket.socket.ping(done); });
const trips = await Promise.all(tabs.map(tab => tab.page.evaluate(ping)));
const { term } = await network.standing();
const loops = Array.from({ length: condition === 'busy' ? 2 * os.availableParallelism() : 0 },
  () => spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' }));
console.log(`${condition}, ${route}: ${loops.length} busy loops, and pages with round trips of ` +
  `${trips.join(', ')} ms, for ${seconds} s`);

const joins = tab => tab.named('phx_join').filter(frame => frame[2] === topic).length;
const before = tabs.map(joins), begun = performance.now(), waits = [], wrong = [];
const report = text => {
  wrong.push(text);
  console.log(`WRONG  after ${Math.round((performance.now() - begun) / 1000)} s: ${text}`);
};
let lastTerm = term;
async function look() {
  const terms = await Promise.all(network.nodes.map(async node => (await node.status()).cluster.term));
  if (Math.max(...terms) > lastTerm) report(`an election, for term ${lastTerm = Math.max(...terms)}`);
  tabs.forEach((tab, i) => {
    if (joins(tab) > before[i]) report(`page ${i + 1} joined again`);
    before[i] = joins(tab);
  });
}

while (performance.now() - begun < seconds * 1000) {
  const tab = tabs[waits.length % tabs.length], text = `tea ${waits.length}`;
  await tab.type(text);
  const from = performance.now();
  await tab.page.keyboard.press('Enter');
  await until(`all pages show "${text}"`, async () =>
    (await Promise.all(tabs.map(one => one.texts()))).every(texts => texts.includes(text)),
  PATIENCE_MS, 100).catch(error => report(error.message));
  waits.push(Math.round(performance.now() - from));
  await pause(1000 + Math.random() * 7000); // /status is up to a second old
  await look();
}
for (const loop of loops) loop.kill();
waits.sort((a, b) => a - b);
console.log(`${waits.length} messages showed after ${waits[waits.length >> 1]} ms (median), ` +
  `${waits.at(-1)} ms (worst); ${wrong.length > 0 ? 'FAILED' : 'no election and no move'}`);
await network.down();
process.exit(wrong.length > 0 ? 1 : 0);
