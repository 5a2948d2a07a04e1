// A page outlasts a long outage that begins while the LiveView client waits for a reply.
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const PUSH_TIMEOUT_MS = 30_000; // the client's

let cluster, browser;

before(async () => {
  cluster = await Cluster.start({ nodes: 1 });
  browser = await Browser.start();
}, limit);

after(() => tearDown(browser, cluster), limit);

/**
 * Runs in the page, and drops the next frame that has the word.
 * @param {string} word
 */
function lose(word) {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (frame) {
    if (!window.hasLost && frame.includes(`"${word}"`)) window.hasLost = true;
    else send.call(this, frame);
  };
}

const causes = {
  cids_will_destroy: page => page.locator('.brand').click(),
  read: page => page.evaluate(() => window.liveSocket.js().push(window.end, 'read')),
};

for (const [word, cause] of Object.entries(causes)) {
  test(`a page that has lost the request ${word} waits for its node`, limit, async () => {
    const [node] = cluster.nodes;
    const tab = (await browser.tab()).expectsLoss();
    const { page } = tab;
    tab.expected.push(/Failed to push/, /when fetching the script/);
    await page.clock.install();
    await tab.takeName(node.url, 'Kari');
    await tab.open(`${node.url}/lobby`);
    await tab.mark();
    await page.evaluate(lose, word);
    await cause(page);
    await until('the request is lost', () => page.evaluate(() => window.hasLost));
    await node.kill();
    await page.locator('#lt.phx-error').waitFor({ state: 'attached' });
    await page.clock.fastForward(PUSH_TIMEOUT_MS);
    await node.start().ready();
    await page.locator('#lt.phx-connected').waitFor({ state: 'attached' });
    await tab.assertSamePage();
    await page.close();
  });
}

// The stock client would reload the page in both cases.
const breaks = {
  'a request that is never answered': async page => {
    await page.evaluate(lose, 'read');
    await causes.read(page);
    await until('the request is lost', () => page.evaluate(() => window.hasLost));
    await page.clock.fastForward(PUSH_TIMEOUT_MS);
  },
  "a proxy's close with 1000": page =>
    page.evaluate(() => {
      const { conn } = window.liveSocket.socket;
      const { onclose } = conn;
      conn.onclose = () => onclose({ code: 1000 });
      conn.close();
    }),
};

for (const [name, cause] of Object.entries(breaks)) {
  test(`after ${name}, a page connects again without a reload`, limit, async () => {
    const tab = await browser.tab({ isPatient: true });
    const { page } = tab;
    tab.expected.push(/Failed to push/);
    await page.clock.install();
    await tab.takeName(cluster.nodes[0].url, 'Kari');
    await tab.open(`${cluster.nodes[0].url}/lobby`);
    await tab.mark();
    await cause(page);
    await until('it has another socket', async () => (await tab.sockets())[1]?.opened);
    await tab.say(name);
    await tab.assertSamePage();
    await page.close();
  });
}
