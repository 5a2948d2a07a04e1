// Open pages during a rolling upgrade from 0.7.0, and on the way back. A page of either release
// works at the nodes of the other, offers to reload, and reloads itself. A page of this release
// waits with that until it is hidden.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { leaveUnseen } from '../../lib/background.mjs';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { noOldRelease, otherClient, programOf } from '../../lib/old_release.mjs';
import { story } from '../../lib/story.mjs';
import { enable } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const old = programOf('0.7.0');
const limit = { timeout: deadline(90_000) };
const test = story('open pages go through an upgrade from 0.7.0, and back', {
  ...limit,
  skip: old === null && noOldRelease,
});

let cluster, browser, oldPage, newPage;
after(() => tearDown(browser, cluster), limit);

/* A page of 0.7.0 reloads itself after this time without input. */
const setIdleTime = (tab, ms) =>
  tab.page.evaluate(time => {
    window.livetea.Reload.IDLE_MS = time;
  }, ms);

async function visit(name, draft) {
  const tab = await browser.visit(cluster.nodes[0].url, '/lobby', { name, team: cluster });
  tab.expectsLoss().expected.push(/ERR_CONNECTION_REFUSED|status of 404|Refused to execute/);
  tab.expected.push(otherClient);
  await tab.type(draft);
  await tab.mark();
  await setIdleTime(tab, Infinity);
  return tab;
}

async function assertReloads(tab, draft) {
  await until('the page has reloaded itself', () => tab.loads > tab.loadsAtMark);
  await tab.connected();
  await becomes(() => tab.text, draft);
  assert.equal(await offer(tab).count(), 0);
}

/* Restarts these nodes in turn with `program`, which is this release if undefined. */
async function roll(nodes, program) {
  for (const node of nodes) {
    await node.stop();
    node.program = program;
    node.start(['--http-public-url', node.url]);
    await cluster.ready();
  }
}

const offer = tab => tab.page.locator('#updated button');

async function act(tab, text, ...names) {
  await tab.page.mouse.move(5, 5);
  await tab.page.locator('#messages > li', { hasText: text }).last().hover();
  for (const [i, name] of names.entries())
    await tab.page.getByRole(i ? 'menuitem' : 'button', { name, exact: true }).click();
}

/* Sends the draft `word`, replies to it in a thread, pins it and finds it. Leaves a new draft. */
async function use(tab, word, draft) {
  const { page } = tab;
  await tab.connected();
  assert.equal(await tab.text, word);
  await tab.box.press('Enter');
  await tab.sees(word);
  await act(tab, word, 'Reply in thread');
  await page.fill('#reply', 'a reply');
  await page.press('#reply', 'Enter');
  await page.locator('#replies > li', { hasText: 'a reply' }).waitFor();
  await page.locator('#panel .close').click();
  await page.locator('#panel').waitFor({ state: 'detached' });
  await act(tab, word, 'More actions', 'Pin');
  await page.locator('#messages > li', { hasText: word }).locator('.pinned').waitFor();
  await tab.settled();
  await page.evaluate(q => window.liveSocket.js().patch(`/-/search?q=${q}`), word);
  await page.locator('#found mark', { hasText: word }).waitFor();
  await page.goBack();
  await tab.box.fill(draft);
  await tab.assertSamePage();
}

test('pages open at 0.7.0', async () => {
  browser = await Browser.start();
  cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] });
  for (const node of cluster.nodes) {
    node.program = old;
    node.start(['--http-public-url', node.url]);
  }
  await cluster.ready();
  await until('the first node knows the addresses of all', async () => {
    const { members } = await cluster.nodes[0].status();
    return members.length === 3 && members.every(({ http }) => http);
  });
  await enable(cluster);
  oldPage = await visit('Kari', 'sencha');
});

test('a page of 0.7.0 works while the releases are mixed', async () => {
  await roll(cluster.nodes.slice(0, 2));
  await use(oldPage, 'sencha', 'matcha');
});

test('it works after the upgrade, and offers to reload', async () => {
  await roll(cluster.nodes.slice(2));
  await offer(oldPage).waitFor();
  await use(oldPage, 'matcha', 'oolong');
});

test('it runs no script of this release, and reloads itself', async () => {
  const response = oldPage.page.waitForResponse(/rare_viewer\.js/);
  await oldPage.page.evaluate(() => void window.livetea.rare('viewer'));
  assert.equal((await response).status(), 404);
  await setIdleTime(oldPage, 0);
  await assertReloads(oldPage, 'oolong');
  await oldPage.close();
});

test('a page of this release works on the way back', async () => {
  newPage = await visit('Ola', 'assam');
  await roll(cluster.nodes.slice(0, 2), old);
  await use(newPage, 'assam', 'ceylon');
  await roll(cluster.nodes.slice(2), old);
  await offer(newPage).waitFor();
  await use(newPage, 'ceylon', 'a last draft');
});

test('it reloads itself once it is hidden', async () => {
  await leaveUnseen(newPage);
  await assertReloads(newPage, 'a last draft');
});
