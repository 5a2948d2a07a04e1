// `scripts/soak idle`: what a signed-in page sends while nobody does anything, beside a page of
// release 0.7.0. The machines' packet filters count it, so requests of a service worker count too.
// Fails if the page sends more.
import { fileOf } from '../../scripts/releases.mjs';
import { Network, apart, problem } from '../lib/network.mjs';
import { pause } from '../lib/wait.mjs';

const [seconds, route] = process.argv.slice(2);
const SETTLE_MS = 10_000; // a new page still loads things
const PHASE = 2; // packets: a heartbeat and a pong may fall just inside or outside of the time

if (problem()) throw new Error(problem());
apart(import.meta.url);

const how = { hasAccounts: true, hasCaddy: route !== 'direct' };
const template = fileOf('0.7.0', 'deploy/setup.caddy.in');
const networks = [await Network.start({ ...how, program: process.env.LIVETEA_OLD_BIN, template }),
  await Network.start({ ...how, hasMachineNames: route === 'names' })];
for (const network of networks) await network.visit(network.nodes[0], '/lobby', { name: 'Kari' });
await pause(SETTLE_MS);

// Packets with data, and those that open a connection. Rules without a target only count.
const rules = ['PSH', 'SYN'].map(flag => `-A INPUT -s 10.0.0.1 -p tcp --tcp-flags ${flag} ${flag}\n`);
for (const node of networks.flatMap(({ nodes }) => nodes))
  node.run(['iptables-restore', '-w'], `*filter\n${rules.join('')}COMMIT\n`);
await pause(seconds * 1000);
const [old, now] = networks.map(({ nodes }) => {
  const counters = nodes.flatMap(node =>
    [...node.run(['iptables-save', '-c']).matchAll(/^\[(\d+):(\d+)\] -A/gm)]);
  const [packets, bytes] = [1, 2].map(at => counters.reduce((sum, one) => sum + Number(one[at]), 0));
  return { packets, bytes, text: `${packets} packets with ${bytes} bytes` };
});
console.log(`an idle page in ${seconds} s, ${route}: now ${now.text}; 0.7.0 ${old.text}`);
const allowed = (old.packets + PHASE) / old.packets;
const problems = [[now.packets === 0 || old.packets === 0, 'a page sent nothing at all'],
  [now.packets > old.packets + PHASE || now.bytes > old.bytes * allowed, 'it sends more']]
  .filter(([isSo]) => isSo);
for (const [, text] of problems) console.log(`WRONG  ${text}`);
for (const network of networks) await network.down();
process.exit(problems.length > 0 ? 1 : 0);
