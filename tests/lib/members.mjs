// Changes the members of a running cluster through the API, like an administrator.
import assert from 'node:assert/strict';
import { deadline, pause, until } from './wait.mjs';

// Temporary refusals: another node leads, or a node was not heard for a second.
const passing = ['busy', 'behind', 'catching_up', 'change_running', 'not_healthy', 'not_ready', 'not_taken', 'transfer_running'];
export const passes = answer => answer.status === 503 || answer.status === 504 || passing.includes(answer.value?.error);

/* Sends one change to the leader, and repeats it after temporary refusals. Resolves to the last
 * answer. `isUnknown` in it means that an earlier attempt may have succeeded. */
export async function change(cluster, method, where, body, { ms = 60_000 } = {}) {
  const until_ = performance.now() + deadline(ms);
  for (let isUnknown = false; ; await pause(100)) {
    // The node may die before it answers.
    const lost = error => ({ status: 504, value: null, text: error.message });
    const answer = await (await cluster.leader()).admin(method, where, body).catch(lost);
    if (!passes(answer) || performance.now() > until_) return { ...answer, isUnknown };
    isUnknown ||= answer.status === 504;
  }
}

/* Accepts success, and the refusal `already` if an earlier attempt may have succeeded. */
const done = (answer, already) => {
  if (answer.isUnknown && answer.value?.error === already) return;
  assert.equal(answer.status, 200, answer.text);
};

/* Admits a node that asks to join, and gives it a vote once it has caught up. */
export async function admit(cluster, node) {
  done(await change(cluster, 'POST', 'members', { name: node.name, address: node.address }));
  await promote(cluster, node);
  await node.ready(60_000);
}

/* Gives a node a vote. Repeats it while the reason for a refusal may pass. */
export async function promote(cluster, node) {
  let isUnknown = false;
  await until(`${node.name} can be given a vote`, async () => {
    const answer = await change(cluster, 'POST', `members/${node.name}`, { role: 'voter' }, { ms: 10_000 });
    isUnknown ||= answer.isUnknown || answer.status === 504;
    done({ ...answer, isUnknown }, 'already_voter');
    return true;
  }, 60_000, 100);
}

export async function remove(cluster, name) {
  done(await change(cluster, 'DELETE', `members/${name}`), 'unknown_member');
}

const votersOf = ({ members }) => members.filter(member => member.role === 'voter').map(member => member.name).sort().join(' ');

/* The names of the voters, according to one node. */
export const voters = async node => votersOf(await node.status());

/* Waits until all running members report these voters. /status is up to a second old. */
export async function votersAre(cluster, names) {
  await until(`all nodes name the voters ${names}`, async () => {
    const all = await Promise.all(cluster.up.map(node => node.status()));
    const said = all.filter(status => status.node.joining === null).map(votersOf);
    if (said.every(one => one === names)) return true;
    throw new Error(said.join(' | '));
  }, 20_000);
}

export async function transferTo(cluster, node) {
  await until(`${node.name} leads`, async () => {
    const leader = await cluster.leader();
    if (leader === node) return true;
    const answer = await leader.admin('POST', 'transfer', { to: node.name });
    if (answer.status !== 200) throw new Error(`${answer.status} ${answer.text}`);
    return await cluster.leader() === node;
  }, 20_000, 100);
}

export const say = (node, room, text, id = text) => node.say(room, text, { id });

/* Lets a node that has started without a majority serve what it has. Resolves to the output. */
export async function goOn(node) {
  await until(`${node.name} waits`, async () =>
    (await node.status()).members.some(member => member.awaited),
  );
  const { code, out, err } = await node.cluster.cli(['go-on', '--yes', '-n', node.url]);
  assert.equal(code, 0, err);
  return out;
}
