// Tests the ways from the chat to the manual, and the manual on a phone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { addPerson, must, operate, password, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, browser;

const follow = (page, name) => page.getByRole('link', { name, exact: true }).click();

before(async () => {
  [cluster, browser] = await Promise.all([startTeam(), Browser.start()]);
  [node] = cluster.nodes;
}, limit);
after(() => tearDown(browser, cluster), limit);

test('the link and /help open the manual, and a bot can still get /help', limit, async () => {
  const tab = (
    await browser.visit(node.url, '/lobby', { name: 'Kari', team: cluster })
  ).expectsLoss();
  const { page } = tab;
  await page.fill('#compose', 'a draft');
  await follow(page, 'Help');
  await page.waitForURL('**/-/help');
  await tab.open(`${node.url}/lobby`);
  await becomes(() => page.inputValue('#compose'), 'a draft');

  await page.fill('#compose', '/help');
  await page.click('#send');
  await page.waitForURL('**/-/help');
  await tab.open(`${node.url}/lobby`);
  assert.equal(await page.inputValue('#compose'), '');

  const { token } = await operate(cluster, 'POST /api/bots', { name: 'butler' });
  await must(node, 'POST /api/rooms/lobby/messages', token, { text: 'At your service' });
  await tab.sees('At your service');
  await page.fill('#compose', '/help');
  await page.click('#send');
  await page.locator('.ask a[href="/-/help"]').waitFor();
  await page.locator('.ask button', { hasText: 'Send' }).click();
  await tab.sees('/help');
});

test('a guest signs in on a phone, and reads the section of a link', limit, async () => {
  await addPerson(cluster, 'gina', { role: 'guest' });
  const phone = { viewport: { width: 320, height: 640 }, colorScheme: 'dark' };
  const tab = (await browser.tab(phone)).expectsLoss();
  const { page } = tab;
  const section = `${node.url}/-/help/markup#share-code`;
  await page.goto(section);
  await page.fill('#login', 'gina');
  await page.fill('#password', password);
  await page.keyboard.press('Enter');
  await page.waitForURL(section);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await tab.accessible();

  await follow(page, 'Back to the chat');
  await page.waitForURL(`${node.url}/`);
  await tab.connected();
  await follow(page, 'Help');
  await page.waitForURL('**/-/help');
  assert.equal(await page.locator('h2').first().textContent(), 'Chatting');
});
