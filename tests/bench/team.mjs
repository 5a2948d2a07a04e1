// Clusters with accounts for the benchmarks: many people who are signed in, and wrong passwords.
import fs from 'node:fs';
import path from 'node:path';
import { request } from '../lib/http.mjs';
import { pause } from '../lib/wait.mjs';

/* People come in through a proxy's header, because hashing their passwords would take minutes. */
export const fillOptions = ['--http-behind-proxy', 'true', '--http-public-url', 'http://127.0.0.1:1',
  '--http-user-header', 'X-Remote-User'];
export const teamOptions = ['--http-inside', '127.0.0.1'];

const loginOf = number => `person${String(number).padStart(6, '0')}`; // as long as a visitor's name

async function must(command) {
  const { code, err } = await command;
  if (code !== 0) throw new Error(err);
}

async function signIn(node, number) {
  const answer = await request(`${node.url}/-/sign-in`, { headers: { 'x-remote-user': loginOf(number) } });
  if (answer.status !== 303) throw new Error(`signing in: ${answer.status}`);
  return answer.headers['set-cookie'][0].split(';')[0];
}

/* Enables accounts and signs `count` people in. Resolves to the arguments for bench_load. */
export async function makeTeam(cluster, count) {
  const leader = await cluster.leader(), cookies = [];
  const password = 'a password for the sender';
  await must(cluster.cli(['accounts', 'enable']));
  await must(cluster.cli(['accounts', 'add', 'bench-sender', '--password-stdin'], { input: password }));
  let next = 0;
  await Promise.all(Array.from({ length: 8 }, async () => {
    while (next < count) {
      const number = next++;
      cookies[number] = await signIn(leader, number);
    }
  }));
  const session = await request(`${leader.url}/api/sessions`, { method: 'POST', headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ login: 'bench-sender', password }) });
  const file = path.join(cluster.dir, 'cookies');
  fs.writeFileSync(file, `${cookies.join('\n')}\n`);
  return ['--cookies', file, '--token', JSON.parse(session.text).token];
}

/* Sends `rate` wrong passwords a second to the nodes in turn, until the returned function is
 * called. Each has another address and login, so no limit on guessing saves the nodes work. */
export function keepGuessing(cluster, rate) {
  const statuses = {}, open = new Set();
  let isDone = false;
  const guess = number => request(`${cluster.nodes[number % cluster.nodes.length].url}/api/sessions`, {
    method: 'POST', headers: { 'content-type': 'application/json' }, ms: 60_000,
    localAddress: `127.1.${(number >> 7) & 255}.${1 + (number & 127)}`,
    body: JSON.stringify({ login: loginOf(number), password: 'not the right one' }),
  }).then(({ status }) => status, () => 'failed').then(status => { statuses[status] = (statuses[status] ?? 0) + 1; });
  const guessing = (async () => {
    const start = performance.now();
    for (let number = 0; !isDone; number++) {
      open.add(guess(number));
      await pause(Math.max(0, start + (number + 1) * 1000 / rate - performance.now()));
    }
    await Promise.all(open);
    return statuses;
  })();
  return () => { isDone = true; return guessing; };
}
