// The cluster page and /status tell the same true story on every node: under load, in a handover,
// and after a leader's death. LIVETEA_PICTURES names a directory for screenshots.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { request } from '../../lib/http.mjs';
import { admit, remove, transferTo } from '../../lib/members.mjs';
import { isRelease } from '../../lib/scope.mjs';
import { askOnce } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, browser;

before(async () => {
  const options = ['--chat-rate', '0'];
  [cluster, browser] = await Promise.all([Cluster.start({ options }), Browser.start()]);
}, limit);

after(() => tearDown(browser, cluster), limit);

const elections = async node => (await node.status()).events.filter(one => one.event === 'elected');
const timed = (node, term) => until(`${node.name} knows how term ${term} began`, async () =>
  (await elections(node)).find(one => one.term === term && one.failover
    && one.failover.first_write_ms !== null));
const card = (tab, node) => tab.page.getByRole('region', { name: node.name });
const figure = (tab, node, label) => card(tab, node).locator(`dt:text-is("${label}") + dd`);

test('a follower without writers shows the figures of the cluster', limit, async () => {
  const leader = await cluster.leader(), [writer, watcher] = await cluster.followers();
  const tab = await browser.visit(watcher.url, '/-/cluster');
  const tile = label => tab.page.locator('.tile', { hasText: label }).locator('.big-n').innerText();
  const numbers = new Set();
  let level = 0;
  await until('five reports have come while people write', async () => {
    await writer.post('lobby', 'nine a second');
    const { number, behind } = await watcher.member(leader.name);
    if (!numbers.has(number)) level = behind === 0 ? level + 1 : 0;
    numbers.add(number);
    return level >= 5;
  }, 20_000, 100);
  assert.match(await tile('Send to committed'), /^\d+\.\d ms$/);
  assert.ok(Number(await tile('Messages per second')) > 0);
  assert.match(await tab.page.locator('.chart').first().innerText(), /^\d+\s+0\s+-60 s[^]+now$/);
  await tab.page.close();
});

test('a handover reads as one, with one leader for each term', limit, async () => {
  const old = await cluster.leader(), [heir, third] = await cluster.followers();
  const tab = await browser.visit(third.url, '/-/cluster');
  await transferTo(cluster, heir);
  const { term } = await cluster.standing();
  const row = `Elected leader for term ${term}. ${old.name} handed over. Elected after`;
  await tab.page.getByRole('row', { name: row }).waitFor();
  for (const node of cluster.nodes) {
    assert.equal((await timed(node, term)).failover.handed_over, true);
    const terms = (await elections(node)).map(one => one.term);
    assert.deepEqual(terms, [...new Set(terms)], node.name);
    assert.equal(node.log().match(new RegExp(`leader elected.* term=${term}\\b`, 'g')).length, 1);
  }
  await tab.page.close();
});

test('a failover is drawn and timed, also by the node that missed it', limit, async () => {
  const old = await cluster.leader(), [watcher] = await cluster.followers();
  const tab = await browser.visit(watcher.url, '/-/cluster');
  await tab.page.locator('.wire.leads').nth(1).waitFor({ state: 'attached' });
  await old.kill();
  const { leader, term } = await cluster.standing();
  const { failover, at } = await timed(leader, term);
  assert.equal(failover.old_leader, old.name);
  assert.ok(failover.noticed_ms <= failover.elected_ms, JSON.stringify(failover));
  await tab.page.getByText(`Writes stopped for ${failover.first_write_ms} ms`).waitFor();
  await tab.page.locator('.wire.broken').nth(1).waitFor({ state: 'attached' });
  const { raft } = await leader.status();
  await until('the cards show the new term', async () => {
    for (const node of cluster.up) {
      const shown = await Promise.all(['Term', 'Voted for', 'Log ends at', 'Committed', 'Hears']
        .map(label => figure(tab, node, label).innerText()));
      const other = cluster.up.find(one => one !== node).name;
      const end = String(raft.last_index);
      assert.deepEqual(shown, [String(term), leader.name, end, end, other]);
    }
    return true;
  });
  for (const [width, height] of [[1280, 1100], [360, 1900]]) {
    await tab.page.setViewportSize({ width, height });
    for (const colorScheme of isRelease || process.env.LIVETEA_PICTURES ? ['light', 'dark'] : [width === 360 ? 'dark' : 'light']) {
      await tab.page.emulateMedia({ colorScheme });
      await tab.accessible(`${width} px, ${colorScheme}`);
      const path = `${process.env.LIVETEA_PICTURES}/failover-${width}-${colorScheme}.png`;
      if (process.env.LIVETEA_PICTURES) await tab.page.screenshot({ path });
    }
    assert.ok(await tab.page.locator('.page').evaluate(one => one.scrollWidth <= one.clientWidth));
  }
  await tab.page.close();

  // The node returns to many messages, which must not count as new ones.
  await Promise.all(Array.from({ length: 10 }, async () => {
    for (let i = 0; i < 30; i++) await leader.post('lobby', 'missed');
  }));
  await pause(2000); // so that the time of its return differs from that of the election
  await old.start().ready();
  const late = await timed(old, term);
  assert.deepEqual(late.failover, failover);
  assert.ok(Math.abs(Date.parse(late.at) - Date.parse(at)) <= 1000, `${late.at}, ${at}`);
  await until('it has measured a rate', async () => (await old.status()).node.uptime_seconds >= 4);
  assert.equal((await old.status()).chat.messages_per_second, 0);
});

test('a long role leaves the name of its node on one line', limit, async () => {
  const [node] = cluster.nodes, tab = await browser.visit(node.url, '/-/cluster');
  const [short, long] = await card(tab, node).evaluate(one =>
    ['leader', 'follower, not every node reaches it, serves you'].map(role => {
      one.querySelector('.role').textContent = role;
      return one.querySelector('h2').offsetHeight;
    }));
  assert.equal(long, short);
  await tab.page.close();
});

/* Checks the page in both widths and themes. */
async function look(tab, name) {
  for (const [width, colorScheme] of [[1280, 'light'], [360, 'dark']]) {
    await tab.page.setViewportSize({ width, height: 1000 });
    await tab.page.emulateMedia({ colorScheme });
    await tab.accessible(`${name}, ${width} px`);
    const path = `${process.env.LIVETEA_PICTURES}/${name}-${width}.png`;
    if (process.env.LIVETEA_PICTURES) await tab.page.screenshot({ path });
  }
}

test('a planned stop does not look like a crash, but a crash after it does', limit, async () => {
  const [watcher, node] = await cluster.followers();
  const tab = await browser.visit(watcher.url, '/-/cluster');
  await node.stop();
  await card(tab, node).getByText(/^stopped on purpose/).waitFor();
  await tab.page.getByText(`${node.name} was stopped on purpose.`).waitFor();
  await tab.page.getByRole('row', { name: `${node.name} Stopped on purpose` }).waitFor();
  assert.equal(await tab.page.locator('.page :is(.down, .broken)').count(), 0);
  await look(tab, 'stopped');
  await node.start().ready();
  await card(tab, node).getByText('follower').waitFor();
  await node.kill();
  await card(tab, node).getByText(/^away for/).waitFor();
  await node.start().ready();
  await tab.page.close();
});

test('a node that is added never looks like one that has crashed', limit, async () => {
  const [watcher] = await cluster.followers();
  const tab = await browser.visit(watcher.url, '/-/cluster');
  const seen = tab.received.length, node = await cluster.startNode();
  await admit(cluster, node);
  await card(tab, node).getByText('follower').waitFor();
  const frames = JSON.stringify(tab.received.slice(seen));
  await tab.page.close();
  node.expectedEnd = true;
  await remove(cluster, node.name);
  await node.ended;
  cluster.nodes.pop();
  assert.doesNotMatch(frames, /card down/);
});

test('without a connection, the page says nothing about the present', limit, async () => {
  const tab = (await browser.visit(cluster.nodes[0].url, '/-/cluster')).expectsLoss();
  tab.expected.push(/Failed to load resource/);
  await Promise.all(cluster.nodes.map(node => node.kill()));
  await tab.page.getByText('it does not know how the cluster is now').waitFor();
  await until('no claim is left', async () =>
    assert.doesNotMatch(await tab.page.innerText('body'), /are up|of 3|follower|once a second/) ?? true);
  await look(tab, 'unknown');
  for (const node of cluster.nodes) node.start();
  await tab.page.getByText('All 3 nodes are up.').waitFor();
  assert.doesNotMatch(await tab.page.innerText('body'), /does not know/);
  await tab.page.close();
  await cluster.ready();
});

test('rejected messages do not count as fast commits', limit, async () => {
  const [node, ...others] = cluster.nodes;
  for (const other of others) await other.kill();
  await until('the node has no leader', async () => !(await node.status()).cluster.leader);
  const count = async () => /^livetea_command_duration_seconds_count\S* (\d+)/m
    .exec((await request(`${node.url}/metrics`)).text)[1];
  const before = await count();
  const message = { sender: 'Kari', text: 'in vain' };
  assert.equal((await askOnce(node, 'POST /api/rooms/lobby/messages', null, message)).status, 503);
  await pause(2000); // a report is made each second
  assert.equal(await count(), before);
});
