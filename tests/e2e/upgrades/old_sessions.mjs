// Signed-in pages move between a node of release 0.4.0, which has no resume tokens, and newer ones.
import { after, afterEach, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { BrowserLink } from '../../lib/browser_link.mjs';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { enable, password } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const program = programOf('0.4.0'),
  clock = new NodeClock();
let cluster, browser, old, near, far, deadPort;

/* Browsers reach only this node from now on. Returns the time. */
function reach(only) {
  for (const node of cluster.nodes) {
    node.link.node = node === only ? node : { httpPort: deadPort };
    node.link.restore();
  }
  return Date.now();
}

async function visit(node, path) {
  reach(node);
  const tab = await browser.visit(node.link.url, path, { name: 'Kari', team: cluster });
  tab.expectsLoss().expected.push(/Failed to load resource|unauthorized live_redirect/);
  return tab;
}

describe('beside release 0.4.0', { skip: NodeClock.skip || (!program && noOldRelease) }, () => {
  before(async () => {
    [deadPort] = await freePorts(1);
    cluster = await Cluster.prepare({ nodes: 3, env: clock.env });
    [old, near, far] = cluster.nodes;
    old.program = program;
    for (const node of cluster.nodes) {
      node.link = await BrowserLink.open(node, node === far ? 'far.localhost' : 'tea.localhost');
      node.start(['--http-public-url', node.link.url]);
    }
    await cluster.ready();
    for (const node of cluster.nodes)
      await until('it has all URLs', async () => (await node.status()).members.every(m => m.http));
    await enable(cluster);
    browser = await Browser.start();
  });
  afterEach(() => Promise.all(browser.tabs.map(tab => tab.context.close())));
  after(() => Promise.all([browser?.stop(), cluster?.down()]));

  test('an old page needs a sign-in only at another host, and keeps its draft', limit, async () => {
    const tab = await visit(old, '/lobby');
    await tab.type('half');
    await tab.mark();
    clock.pass(16);
    await tab.backSince(reach(near));
    await tab.assertSamePage();
    reach(far);
    await tab.page.fill('#login', 'kari');
    await tab.page.fill('#password', password);
    await tab.page.press('#password', 'Enter');
    await until('the draft is there', async () => (await tab.text) === 'half');
  });

  test('a new page saves its settings at the old node', limit, async () => {
    const tab = await visit(near, '/-/settings'),
      since = reach(old);
    await tab.backSince(since);
    await until('the page knows the node', () =>
      tab.named('resume_token').some(frame => frame.at > since && tab.reply(frame)),
    );
    await tab.page.fill('#status-text', 'moved');
    await tab.page.press('#status-text', 'Enter');
    await tab.page.getByText('Your status is saved').waitFor();
  });
});
