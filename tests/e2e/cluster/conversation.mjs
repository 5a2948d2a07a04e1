// A team's conversation goes on when the leader dies: two people with accounts write in a real
// browser, each on another node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { differences } from '../../lib/cluster.mjs';
import { operate, password, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
let cluster, browser;

before(async () => {
  browser = await Browser.start();
  cluster = await startTeam({ nodes: 3 });
  await until('the nodes know each other\'s addresses', async () =>
    (await Promise.all(cluster.nodes.map(node => node.status()))).every(({ members }) => members.filter(({ http }) => http).length === 3));
}, limit);

after(() => tearDown(browser, cluster), limit);

/* Creates an account, and signs in through the form of `node`. */
async function enter(node, login) {
  await operate(cluster, 'POST /api/accounts', { login, password });
  await cluster.level();
  const tab = (await browser.tab({ isPatient: true })).expectsLoss();
  await tab.page.goto(`${node.url}/-/sign-in?password`);
  await tab.page.locator('input[name=login]').fill(login);
  await tab.page.locator('input[name=password]').fill(password);
  await tab.page.keyboard.press('Enter');
  await tab.connected();
  return tab.open(`${node.url}/lobby`);
}

test('P1 P2 P8 P9 P10: two people go on writing when the leader is killed, and a draft survives', limit, async () => {
  const leader = await cluster.leader();
  const kari = await enter(leader, 'kari'), ola = await enter(cluster.nodes.find(node => node !== leader), 'ola');
  await kari.say('Tea at three?');
  await ola.sees('Tea at three?');
  await ola.say('Yes');
  await kari.sees('Yes');
  await kari.type('I bring');
  for (const tab of [kari, ola]) await tab.mark();

  const at = Date.now();
  await leader.kill();
  await ola.say('Who brings cups?');
  await kari.backSince(at);
  await kari.sees('Who brings cups?');
  assert.equal(await kari.text, 'I bring');
  await kari.type(' the cups');
  await kari.page.keyboard.press('Enter');

  const said = ['Tea at three?', 'Yes', 'Who brings cups?', 'I bring the cups'];
  for (const tab of [kari, ola]) {
    await tab.sees(said.at(-1));
    assert.deepEqual((await tab.texts()).slice(1), said); // after the welcome
    await tab.assertSamePage();
  }
  await leader.start().ready();
  const upTo = await cluster.level(), histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events({ upTo });
  assert.deepEqual(differences(histories), []);
  assert.deepEqual(histories[leader.name].map(({ text }) => text).filter(text => said.includes(text)), said);
});
