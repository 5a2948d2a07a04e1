// A page gets a notice of each mention, also if its node receives thousands at once.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPage } from '../../lib/subscribers.mjs';
import { addPerson, Guest, must, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const MENTIONS = 2000, OTHER_PAGES = 100;

test('a node that catches up sends every notice, in order', { timeout: deadline(120_000) }, async t => {
  const cluster = await startTeam({ nodes: 3, options: ['--http-threads', '1'] });
  t.after(() => cluster.down());
  const [token] = [await addPerson(cluster, 'kari'), await addPerson(cluster, 'ola')];
  await must(cluster.up[0], 'POST /api/rooms', token, { name: 'alerts' });
  await cluster.level();
  const leader = await cluster.leader(), late = cluster.nodes.find(node => node !== leader);
  const page = await openPage(await new Guest(late).signIn('ola'), '/lobby'), kari = await new Guest(late).signIn('kari');
  // Each notice is checked against all pages, so these make notices wait.
  for (let i = 0; i < OTHER_PAGES; i++) await openPage(kari, '/lobby');

  late.pause();
  const numbers = [];
  while (numbers.length < MENTIONS) {
    const sent = await Promise.all(Array.from({ length: 25 }, () => must(leader, 'POST /api/rooms/alerts/messages', token, { text: '@ola wake up' })));
    numbers.push(...sent.map(({ number }) => number));
  }
  late.resume();
  await cluster.level();
  const noticed = () => page.socket.frames.filter(frame => frame[3] === 'notice').map(frame => frame[4].number);
  await until('all notices have come', () => {
    assert.equal(noticed().length, MENTIONS);
    return true;
  }, 30_000);
  assert.deepEqual(noticed(), numbers.sort((a, b) => a - b));
});
