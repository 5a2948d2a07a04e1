// The surroundings of `scripts/bench growth sidebars`: 1,000 rooms with messages, idle pages in
// them, and mentions. F1 and F7 use bench-0, which is not one of these rooms.
import { once } from 'node:events';
import fs from 'node:fs';
import { createInterface } from 'node:readline';
import { pause } from '../lib/wait.mjs';
import { create, forEachNumber, keepSending, loginOf, makeTeam, postTo } from './team.mjs';

const half = 500; // rooms 1 to 500 are public; with accounts, the next 500 are private
const joined = 15; // rooms of one person in each half
const messagesPerSecond = 20, mentions = 5;
const message = { sender: 'Bench sender', text: 'some words '.repeat(10).slice(0, 100) };

/* The first room of a person is the one that their idle page shows. The step to their next rooms
 * changes every 500 people, so no two people have the same rooms. */
function planRooms(people) {
  const rooms = Array.from({ length: 1 + 2 * half }, (_, number) => ({ name: `bench-${number}`, private: number > half, members: [] }));
  for (let person = 0; person < people; person++) {
    const step = 1 + Math.floor(person / half);
    for (let i = 0; i < joined; i++) {
      const number = 1 + (person + i * step) % half;
      for (const room of [rooms[number], rooms[half + number]]) room.members.push(loginOf(person));
    }
  }
  return rooms;
}

/* Like makeTeam, with a message in each room. With 0 people the cluster stays open. */
export async function makeSidebars(cluster, people) {
  const leader = await cluster.leader(), rooms = planRooms(people);
  const team = people > 0 ? await makeTeam(cluster, people, rooms) : { args: [], rooms: rooms.map(({ name }) => ({ key: name })) };
  await forEachNumber(rooms.length, number => create(leader, `rooms/${team.rooms[number].key}/messages`, team.rooms[number].token, message));
  return team;
}

/* Mentions the first person in one of their private rooms, on the first node. Resolves to the
 * longest time in ms until their page on the last node got the badge. */
async function slowestBadge({ nodes }, { cookies, rooms }) {
  const { Page, View } = await import('../lib/phoenix.mjs'); // the other parts need no npm package
  const { key, token } = rooms[half + 1], times = [];
  const view = await View.join(await Page.open(nodes.at(-1).url, '/lobby', cookies ? { cookie: cookies[0] } : { name: loginOf(0) }));
  try {
    for (let count = 1; count <= mentions; count++) {
      await pause(200); // spreads them over the second between two updates of the lists
      const from = performance.now();
      await create(nodes[0], `rooms/${key}/messages`, token, { ...message, text: `@${loginOf(0)} look` });
      const frame = await view.socket.frame('badge', ({ text }) => text.includes(`--md:inline;--m:\\"${count}\\"`));
      times.push(frame.at - from);
    }
  } finally {
    await view.socket.cut();
  }
  return Math.max(...times);
}

/* User and system time of each node, in seconds. */
const cpuTimes = nodes => nodes.map(({ pid }) => {
  const fields = fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
});

/* Calls `use` while the rooms get messages and idle pages are open. `startLoad` starts bench_load
 * for those pages. Resolves to the result of `use`, and to the figures of the surroundings. */
export async function amongSidebars(cluster, team, startLoad, use) {
  const stopSending = keepSending(cluster, messagesPerSecond, (number, node) => {
    const { key, token } = team.rooms[1 + number * 387 % (2 * half)]; // visits each room in turn
    return postTo(node, `rooms/${key}/messages`, token, message);
  });
  const pages = startLoad(['join', '--rooms', String(half), '--stages', '2', '--stay']);
  const ended = once(pages, 'close');
  try {
    const { value: line } = await createInterface(pages.stdout)[Symbol.asyncIterator]().next();
    if (line === undefined) throw new Error('the idle pages did not open');
    const idle = JSON.parse(line), from = performance.now(), before = cpuTimes(cluster.nodes);
    const result = await use();
    const cpu = cpuTimes(cluster.nodes).map((time, i) => time - before[i]), seconds = (performance.now() - from) / 1000;
    const badge = await slowestBadge(cluster, team);
    const statuses = await stopSending();
    if (pages.exitCode !== null || pages.signalCode !== null) throw new Error('the idle pages did not stay open');
    if (Object.keys(statuses).join() !== '201') throw new Error(`responses in the other rooms: ${JSON.stringify(statuses)}`);
    return { result, figures: { each: idle.bytes_each, slope: idle.slope_bytes_each, badge, cpu, seconds } };
  } finally {
    await stopSending();
    pages.kill();
    await ended;
  }
}
