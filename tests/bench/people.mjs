// `scripts/bench people`: the processor time that single acts cost one node, as the number of
// accounts grows. There is a room for every five people, and ten people have a page open.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { deflated, message, room, user, writeEntries } from '../lib/slack_export.mjs';
import { pause } from '../lib/wait.mjs';
import { call, calm, enter, openPage, options } from './company.mjs';
import { slackId } from './company_export.mjs';
import { cpuMs, say, spread, table, whole } from './nodes.mjs';
import { fillOptions, forEachNumber, loginOf, teamOptions } from './team.mjs';

// After nodes.mjs has chosen the build.
const { Cluster, program } = await import('../lib/cluster.mjs');

const SIZES = [500, 5000, 49_900];
const READERS = 10;
const REPLIES = 50;
const GROUPS = 8;
const ACTS = 20;
const GAP_MS = 150; // so that no two acts share a rendering or a write

const numbersBelow = count => [...Array(count).keys()];

function* entries(people) {
  const profile = number => ({ real_name: `Person Number${number}` });
  const users = numbersBelow(people).map(number =>
    user(slackId(number), loginOf(number), { is_admin: number === 0, profile: profile(number) }),
  );
  const rooms = numbersBelow(Math.ceil(people / 5)).map(number => {
    const members = numbersBelow(READERS).map(place => slackId((5 * number + place) % people));
    return room(
      `C${number}`,
      `${number > 0 && number <= GROUPS ? 'group' : 'room'}-${number}`,
      members,
    );
  });
  yield ['users.json', deflated(users)];
  yield ['channels.json', deflated(rooms)];
  yield ['room-0/2024-03-04.json', deflated([message(0, slackId(0), 'Hello')])];
}

function importPeople(cluster, people) {
  const [node] = cluster.nodes;
  const [zip, list] = ['export.zip', 'people.tsv'].map(name => path.join(cluster.dir, name));
  const lines = numbersBelow(people).map(number =>
    [
      slackId(number),
      loginOf(number),
      number === 0 ? 'admin' : 'member',
      'yes',
      loginOf(number),
    ].join('\t'),
  );
  writeEntries(zip, entries(people));
  fs.writeFileSync(list, `slack_id\tlogin\trole\tactive\tproxy_login\n${lines.join('\n')}\n`);
  fs.mkdirSync(node.dir, { recursive: true });
  const place = ['--data-dir', node.dataDir, '--node-name', node.name];
  execFileSync(program, ['import', 'slack', zip, '--people', list, ...place], { stdio: 'pipe' });
}

/* Resolves to the node's processor time for one act, in ms. That includes its idle work. */
async function costOf(node, act) {
  const before = cpuMs(node);
  for (let number = 0; number < ACTS; number++) {
    await act(number);
    await pause(GAP_MS);
  }
  return (cpuMs(node) - before) / ACTS;
}

async function measure(node, readers) {
  const as = (number, ...request) => call(node, readers[number % READERS].token, ...request);
  const write = (number, more) =>
    as(number, 'POST', 'rooms/room-0/messages', { text: 'some words', ...more });
  const { number: thread } = await write(0);
  for (let number = 0; number < REPLIES; number++) await write(number, { thread });
  const pages = await Promise.all(
    readers.map(({ cookie }) => openPage(node, cookie, `/room-0/thread/${thread}`)),
  );
  const find = text => async number => {
    const answer = await pages[number % READERS].ask('1', `${text}${number}`, 'say', 'find', {
      text,
      mention: true,
    });
    if (answer[4].status !== 'ok') throw new Error(`completion: ${JSON.stringify(answer)}`);
  };
  await calm(node);
  const costs = {
    'a reply in a thread': await costOf(node, number => write(number, { thread })),
    'a reply with a mention': await costOf(node, number =>
      write(number, { thread, text: `@${loginOf((number + 1) % READERS)} look` }),
    ),
    'a plain message': await costOf(node, write),
    'a key in completion': await costOf(node, find('per')),
    'the same, matching eight groups': await costOf(node, find('gro')),
    'a new status': await costOf(node, number =>
      as(number, 'PUT', 'me/status', { text: `away ${thread + number}` }),
    ),
    'a new name': await costOf(node, number =>
      as(number, 'PATCH', 'me', { name: `Reader ${thread + number}` }),
    ),
  };
  for (const page of pages) await page.cut();
  return costs;
}

/* Resolves to a column for each program: its title, and the costs of each round. */
async function columnsFor(people, programs, rounds) {
  const cluster = await Cluster.prepare({ nodes: 1, options });
  const [node] = cluster.nodes;
  try {
    say(`importing ${whole(people)} people`);
    importPeople(cluster, people);
    await node.start(fillOptions).ready(120_000);
    const readers = await forEachNumber(READERS, number => enter(node, number));
    for (let number = 1; number <= GROUPS; number++)
      await call(node, readers[0].token, 'PATCH', `rooms/group-${number}`, { group: true });
    const columns = programs.map((_, place) => ({
      title: `${whole(people)}${place > 0 ? ', other' : ''}`,
      rounds: [],
    }));
    for (let round = 1; round <= rounds; round++) {
      say(`round ${round} of ${rounds}`);
      for (const [place, one] of programs.entries()) {
        await node.stop(120_000);
        await Object.assign(node, { program: one }).start(teamOptions).ready(120_000);
        columns[place].rounds.push(await measure(node, readers));
      }
    }
    return columns;
  } finally {
    await cluster.down();
  }
}

/* `size` and `other`, a program to compare with, may be undefined. */
export async function people(size, other, rounds) {
  const programs = other === undefined ? [program] : [program, path.resolve(other)];
  const columns = [];
  for (const count of size === undefined ? SIZES : [size])
    columns.push(...(await columnsFor(count, programs, rounds)));
  const rows = Object.keys(columns[0].rounds[0]).map(act => [
    act,
    ...columns.map(column => spread(column.rounds.map(costs => costs[act]))),
  ]);
  return {
    text: table([['ms, with this many people', ...columns.map(({ title }) => title)], ...rows]),
    faults: [],
    columns,
  };
}
