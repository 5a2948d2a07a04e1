// Follows the README's "Try it" in one browser profile. The commands, addresses and names come from
// that text. Only the ports differ, and the demo runs the program under test.
// sample_team.mjs follows it with the sample team.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Browser } from '../../lib/browser.mjs';
import { program, top } from '../../lib/cluster.mjs';
import { demoEnv, peopleIn, readTryIt } from '../../lib/demo.mjs';
import { request } from '../../lib/http.mjs';
import { linesOf } from '../../lib/senders.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
let env, browser;

const run = async (file, ...args) =>
  (await promisify(execFile)(file, args, { cwd: top, env })).stdout;
const type = command => run('sh', '-c', command);

const namesItsNode = (tab, count) =>
  until(`the page names its node, and ${count}`, async () => {
    const node = `tea-${(await tab.server())?.split(':')[1] - env.DEMO_HTTP_BASE}`;
    const label = tab.page.locator('.health', { hasText: count }).locator('.serving:visible');
    return (await label.allInnerTexts()).includes(node);
  });

before(async () => {
  env = await demoEnv();
  browser = await Browser.start();
}, limit);

after(async () => {
  try {
    await browser?.stop();
  } finally {
    await type('scripts/demo down --wipe');
  }
}, limit);

test('two people in one browser stay themselves across failovers and reloads', limit, async () => {
  const {
    commands: { up, status, kill, heal, wipe, down },
    people,
    clusterPage,
  } = readTryIt(env);
  assert.deepEqual(peopleIn(await type(up)), people);

  const tabs = [],
    said = [];
  for (const { url } of people) {
    const tab = await browser.tab({ like: tabs[0], isPatient: true });
    tabs.push(await tab.expectsLoss().open(url));
    tab.expected.push(/ERR_CONNECTION_REFUSED/); // a reload asks the dead node first
  }
  for (const [i, tab] of tabs.entries()) await tab.giveName(people[i].name);

  async function bothWrite(words, count) {
    for (const [i, tab] of tabs.entries()) {
      const text = `${words} (${said.length})`;
      await tab.say(text);
      said.push(`${people[i].name}: ${text}`);
      for (const reader of tabs) await reader.sees(text);
    }
    for (const tab of tabs) {
      assert.deepEqual((await linesOf(tab)).slice(-said.length), said);
      await tab.page.locator('#here', { hasText: /^2 here/ }).waitFor();
      await namesItsNode(tab, count);
    }
  }

  await bothWrite('Hello', '3 of 3');
  assert.match(await type(status), /"sentence": .*"leader": .*"voters": 3,/s);
  // Any node may lead. The hard case is that of a tab's own address, so each tab gets it once.
  for (const { page } of [...tabs].reverse()) {
    // People need longer to get here than the worker needs to install itself.
    for (const tab of tabs) await tab.hasWorker();
    const { port } = new URL(page.url());
    await until("the tab's node leads", () =>
      run(
        program,
        'transfer',
        `tea-${port - env.DEMO_HTTP_BASE}`,
        '-n',
        `http://127.0.0.1:${port}`,
        '--secret-file',
        path.join(env.DEMO_RUN, 'secret'),
      ).then(
        () => true,
        ({ stderr }) => stderr.includes('leads already'),
      ),
    );
    await type(kill);
    await bothWrite('Still here', '2 of 3');
    for (const tab of tabs) {
      await tab.page.reload({ waitUntil: 'commit' });
      await tab.connected();
    }
    await bothWrite('Reloaded', '2 of 3');
    await type(heal);
  }
  await type(wipe);
  await bothWrite('Healed', '3 of 3');
  await namesItsNode(await tabs[0].open(clusterPage), '3 of 3');
  await tabs[0].context.close();
  await type(down);
});

test('a node that starts while another is dead accepts the pages of that one', limit, async () => {
  async function isAccepted() {
    const { headers } = await request(`http://127.0.0.1:${env.DEMO_HTTP_BASE + 2}/readyz`, {
      headers: { origin: `http://localhost:${env.DEMO_HTTP_BASE + 1}` },
    });
    return headers['access-control-allow-origin'] === '*';
  }
  await type('scripts/demo up');
  await until('tea-2 has heard the URL of tea-1', isAccepted);
  for (const step of ['kill 1', 'kill 2', 'start 2']) await type(`scripts/demo ${step}`);
  assert.ok(await isAccepted());
});
