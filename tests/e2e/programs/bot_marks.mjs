// A bot's messages on the pages: its label, the colours of its alerts, and whom they mention.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { addPerson, must, password, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, browser, tab, kari, bot;

const hook = (room, payload) => must(node, `POST /api/hooks/${room}/${bot}`, null, payload);
const say = (token, room, text, more) => must(node, `POST /api/rooms/${room}/messages`, token, { text, ...more });
const count = (selector, number) => until(`${number} of ${selector}`, async () => await tab.page.locator(selector).count() === number);
const bars = () => tab.page.locator('#messages > li').evaluateAll(lines => lines.map(line => line.querySelector('.tint')?.classList[1] ?? null));

before(async () => {
  [cluster, browser] = await Promise.all([startTeam(), Browser.start()]);
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari', { name: 'alarm Bot', role: 'admin' });
  ({ token: bot } = await must(node, 'POST /api/bots', kari, { name: 'alarm' }));
  for (const name of ['ops', 'logs']) await must(node, 'POST /api/rooms', kari, { name });
  tab = await browser.tab();
  await tab.page.goto(`${node.url}/-/sign-in`);
  await tab.page.fill('[name=login]', 'kari');
  await tab.page.fill('[name=password]', password);
  await tab.page.keyboard.press('Enter');
  await tab.connected();
}, limit);
after(() => tearDown(browser, cluster), limit);

test('<!channel> mentions the room, and the same word in a log does not', limit, async () => {
  await hook('logs', { text: 'quiet @channel', mrkdwn: false });
  await hook('logs', { text: `\`\`\`\n${'quiet @kari\n'.repeat(600)}\`\`\`` });
  await hook('logs', { text: 'Fire<!channel>now' });
  await tab.open(`${node.url}/-/mentions`);
  await count('.results li:has-text("Fire") .bot', 1);
  await count('.results li', 1);
});

test('each alert has a head, a label and its colour; a person gets none of them', limit, async () => {
  await tab.open(`${node.url}/ops`);
  await hook('ops', { username: 'Grafana', attachments: [{ color: 'good', text: 'kettle on' }, { color: '#d00', text: 'pot off' }] });
  const { number } = await say(bot, 'ops', '🟡 kettle slow');
  await hook('ops', { text: 'no colour' });
  for (const text of ['🔴 kettle mine', 'more']) await say(kari, 'ops', text);
  await count('#messages > li', 5);
  assert.deepEqual(await bars(), ['h0', 'h4', null, null, null]);
  await count('#messages .first', 4);
  await count('#messages .bot', 3);

  await must(node, `PATCH /api/rooms/ops/messages/${number}`, bot, { text: '🟢 kettle fine' });
  await count('.tint.h8', 1);
  await say(kari, 'ops', 'thanks', { thread: number });
  await say(bot, 'ops', 'a reply', { thread: number });
  await must(node, 'DELETE /api/bots/alarm', kari); // its messages stay a bot's
  await tab.open(`${node.url}/ops/thread/${number}`);
  await count('#panel .bot', 2);
  await tab.accessible('alerts');
  await tab.open(`${node.url}/-/threads`);
  await count('.results .bot', 2);
  await tab.open(`${node.url}/-/search?q=kettle`);
  await count('.results li', 3);
  await count('.results .bot', 2);
});

test('a person completes, finds and writes to a bot, and learns if it cannot read', limit, async () => {
  const { page } = tab;
  const add = async (name, read) => (await must(node, 'POST /api/bots', kari, { name, read })).token;
  const offer = text => page.locator('.composer .offer', { hasText: text }).waitFor();
  const looksRight = async name => {
    for (const [width, colorScheme] of [[390, 'dark'], [390, 'light'], [1440, 'dark'], [1440, 'light']]) {
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      if (process.env.LIVETEA_PICTURES) await page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/${name}-${width}-${colorScheme}.png` });
    }
    await tab.accessible(name);
  };
  const helper = await add('Tea_Helper', true);
  await add('pager', false);
  await tab.open(`${node.url}/ops`);
  await tab.box.focus();
  await page.keyboard.type('@tea_h');
  await page.locator('[role=option]', { hasText: '@Tea_Helper · Bot' }).waitFor();
  await looksRight('completion');
  await page.keyboard.press('Tab');
  await page.keyboard.type('and @pager look');
  await page.keyboard.press('Enter');
  await offer(/^@pager reached nobody. That bot only writes/);

  await page.locator('#messages .mention', { hasText: '@pager' }).click();
  await page.locator('#card', { hasText: 'Bot that cannot read' }).waitFor();
  await looksRight('card');
  await page.locator('#card button', { hasText: 'Message' }).click();
  await offer('pager only writes, and cannot read this.');
  await looksRight('writer');

  await page.keyboard.press('Control+k');
  await page.keyboard.type('tea_h');
  await page.locator('#found [role=option]', { hasText: '@Tea_Helper' }).waitFor();
  await page.keyboard.press('Enter');
  await page.locator('#compose[placeholder="Message Tea_Helper"]').waitFor();
  await count('.composer .offer', 0);
  await tab.say('just for you');
  await until('the bot has both', async () => /@Tea_Helper and[^]*just for you/.test(await must(node, 'GET /api/me/events', helper)));

  await must(node, 'DELETE /api/bots/Tea_Helper', kari);
  await offer('Tea_Helper was removed, and cannot read this.');
  await add('Tea_Helper', true);
  await offer('Tea_Helper has a new token, and cannot read this.');
  await looksRight('again');
});
