// A page is drawn before its scripts have loaded. Keys from that time must reach the message box.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };

let cluster, node, browser;

before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  [node] = cluster.nodes;
  browser = await Browser.start({ kind: 'chromium' });
}, limit);

after(() => tearDown(browser, cluster), limit);

/* Runs `act` while the next page waits for its main script. Then waits until that page is live. */
async function beforeScript(tab, act) {
  let release;
  const held = new Promise(resolve => {
    release = resolve;
  });
  await tab.page.route('**/app.js*', async route => route.continue(await held), { times: 1 });
  await act().finally(release);
  await tab.connected();
}

async function typeOnSight(tab, box, text) {
  await tab.page.locator(box).waitFor();
  await tab.drawn();
  await tab.page.keyboard.type(text);
}

/* Playwright cannot hold requests that pass a service worker. */
async function visit(path, options) {
  const tab = await browser.visit(node.url, path, { serviceWorkers: 'block', ...options });
  tab.expected.push(/Service Worker registration blocked/);
  return tab;
}

test('the first letters after Continue reach the box', limit, async () => {
  const tab = await visit('/lobby');
  await beforeScript(tab, async () => {
    await tab.type('Kari\n');
    await typeOnSight(tab, 'textarea#compose', 'Good mor');
  });
  await tab.page.keyboard.type('ning');
  assert.equal(await tab.text, 'Good morning');
});

test('beside a thread, they reach the box of the thread', limit, async () => {
  const { number } = await node.post('lobby', 'Tea?');
  const tab = await visit(`/lobby/thread/${number}`, { name: 'Ola' });
  await beforeScript(tab, async () => {
    await tab.page.reload({ waitUntil: 'commit' });
    await typeOnSight(tab, '#reply', 'Yes, pl');
  });
  await tab.page.keyboard.type('ease');
  assert.deepEqual([await tab.page.inputValue('#reply'), await tab.text], ['Yes, please', '']);
});

test('they go on where a draft ends, and Enter sends', limit, async () => {
  const tab = await visit('/early', { name: 'Mei' });
  await tab.type('sounds go');
  await beforeScript(tab, async () => {
    await tab.page.reload({ waitUntil: 'commit' });
    await typeOnSight(tab, 'textarea#compose', 'od\nok\nand th');
  });
  await tab.page.keyboard.type('en');
  await tab.sees('ok');
  assert.deepEqual([await tab.texts(), await tab.text], [['sounds good', 'ok'], 'and then']);
});

test('a phone does not open its keyboard', limit, async () => {
  const tab = await visit('/lobby', { name: 'Maja', hasTouch: true, isMobile: true });
  await tab.drawn();
  assert.equal(await tab.hasFocus(), false);
});
