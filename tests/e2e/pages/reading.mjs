// The lists of people who read and type are correct at once, and pages keep their state when they
// move to another node.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { hosts, startBehindLinks } from '../../lib/browser_link.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, browser, one, two;

before(async () => {
  [cluster, browser] = await Promise.all([startBehindLinks(), Browser.start({ hosts, reusesTabs: true })]);
  [one, two] = cluster.nodes;
}, limit);

after(() => tearDown(browser, cluster), limit);

const visit = (node, room, name) => browser.visit(node.link.url, `/${room}`, { name });

test('people on another node see that somebody types, until the message arrives', limit, async context => {
  const [kari, maja] = [await visit(one, 'typing', 'Kari'), await visit(two, 'typing', 'Maja')];
  await kari.page.locator('.people .name', { hasText: 'Maja' }).waitFor({ state: 'attached' });
  /* Records the hint and the time of each change. */
  await kari.page.evaluate(() => {
    window.said = [];
    const look = () => {
      const texts = [...document.querySelectorAll('#messages .body')].map(body => body.textContent);
      const now = JSON.stringify({ isTyping: /Maja is typing/.test(document.querySelector('.composer .hint').textContent), count: texts.length });
      if (window.said.at(-1)?.now !== now) window.said.push({ now, at: Date.now() });
    };
    new MutationObserver(look).observe(document.querySelector('#lt'), { subtree: true, childList: true, characterData: true });
    look();
  });
  const since = Date.now();
  const typing = maja.type('a sentence that takes its time, without a single pause in it');
  await until('Kari reads that Maja is typing', async () => (await kari.page.evaluate(() => window.said)).some(({ now }) => JSON.parse(now).isTyping));
  await typing;
  await maja.page.keyboard.press('Enter');
  await kari.sees('a sentence that takes its time, without a single pause in it');
  await until('nobody is typing any more', async () => !/typing/.test(await kari.hint), 2_000);
  const [, begun, came, ended] = await kari.page.evaluate(() => window.said);
  context.diagnostic(`seen ${begun.at - since} ms after the first key, gone ${(ended ?? came).at - came.at} ms after the message came`);
  await kari.close();
  await maja.close();
});

test('a new room says who is there, and is in the list', limit, async () => {
  const kari = await visit(one, 'brand-new', 'Kari');
  await kari.page.locator('.head .present', { hasText: '1 here now' }).waitFor();
  assert.equal(await kari.page.locator('.side .rooms a[aria-current=page]').getAttribute('href'), '/brand-new');
  assert.equal(await kari.hasFocus(), true);
  await kari.close();
});

test('a name can be given after a failover, even at another host name', limit, async () => {
  const tab = (await browser.visit(one.link.url, '/late')).expectsLoss();
  const since = Date.now();
  await one.kill();
  await tab.backSince(since);
  await tab.giveName('Kari');
  assert.notEqual(new URL(tab.page.url()).host, one.link.host);
  await tab.say('here I am');
  assert.equal((await tab.messages())[0].sender, 'Kari');
  one.begin();
  await cluster.ready();
  await tab.close();
});

test('after a failover, links within the chat lead to a node that is up, in the same tab', limit, async () => {
  await two.post('links', `see ${one.link.url}/lobby`, { sender: 'Maja' });
  const tabs = [];
  for (const [link, name] of [['.seek', 'Search'], ['#messages a', 'lobby']])
    tabs.push({ link, name, tab: (await visit(one, 'links', 'Kari')).expectsLoss() });
  const since = Date.now();
  await one.kill();
  for (const { link, name, tab } of tabs) {
    await tab.backSince(since);
    await tab.page.locator(link).click();
    await tab.page.getByRole('heading', { level: 1, name }).waitFor();
    // The search opens over the page's connection, so its address keeps the host.
    const host = link === '.seek' ? await tab.server() : await tab.page.evaluate(() => location.host);
    assert.ok(cluster.up.some(node => node.link.host === host), host);
    await tab.close();
  }
  one.begin();
  await cluster.ready();
});

test('a reader of older messages keeps the place when the connection is replaced', limit, async () => {
  const count = 130, room = 'long';
  const post = async (from, to) => { for (let i = from; i <= to; i++) await two.post(room, `message ${i}`, { sender: `filler ${i % 3}` }); };
  await post(1, count);
  const tab = (await visit(one, room, 'Kari')).expectsLoss();
  const ids = async () => (await tab.messages()).map(({ id }) => Number(id.slice(2)));
  const scrollUp = async () => {
    await tab.page.mouse.move(640, 300);
    await tab.page.mouse.wheel(0, -300);
  };
  /* Returns the line at the upper edge of the log, and its place on the screen. */
  const place = id => tab.page.locator('#log').evaluate((log, wanted) => {
    const lines = [...log.querySelectorAll('#messages > li')], { top } = log.getBoundingClientRect();
    const line = wanted ? document.getElementById(wanted) : lines.find(item => item.getBoundingClientRect().bottom > top);
    return { id: line.id, top: Math.round(line.getBoundingClientRect().top) };
  }, id);
  await until('older messages are there', async () => {
    await scrollUp();
    return (await ids()).length > 50;
  }, 20_000, 300);
  let before_;
  await until('the scrolling is over', async () => {
    const now = await place(), isStill = now.top === before_?.top;
    before_ = now;
    return isStill;
  }, 10_000, 300);

  const others = cluster.nodes.slice(1);
  for (const node of others) node.pause();
  await one.kill();
  await tab.page.locator('.strip.lost').waitFor();
  const meanwhile = await place(before_.id);
  for (const node of others) node.resume();
  assert.deepEqual(meanwhile, before_);
  await cluster.leader();
  await post(count + 1, count + 60); // more than a join sends
  await tab.sees(`message ${count + 60}`, 30_000);
  assert.deepEqual(await place(before_.id), before_);
  await until('all that came meanwhile is there, and the rest still is', async () => {
    const all = await ids(), hole = all.findIndex((id, i) => i > 0 && id !== all[i - 1] + 1);
    if (hole > 0) await tab.page.locator(`#m-${all[hole - 1]}`).evaluate(line => line.scrollIntoView());
    return all.length > 110 && hole < 0;
  }, 30_000);
  await until('the first message is there', async () => {
    await scrollUp();
    return (await tab.texts())[0] === 'message 1';
  }, 20_000, 300);
  assert.equal((await ids()).length, count + 60);
  one.begin();
  await cluster.ready();
  await tab.close();
});

test('a page that is open for a long time keeps the newest lines, and can load the others', limit, async () => {
  const room = 'busy';
  const tab = await visit(one, room, 'Kari');
  for (let i = 1; i <= 250; i++) await one.post(room, `message ${i}`, { sender: `filler ${i % 3}` });
  await tab.sees('message 250');
  await until('the oldest lines have gone', async () => (await tab.messages()).length <= 200);
  const left = await tab.messages();
  assert.ok(left.length >= 100, `${left.length} lines are left`);
  assert.ok(left[0].sender, 'the first line names its sender');
  const start = tab.page.locator('#log .start');
  assert.equal(await start.isVisible(), false);
  await until('the first message is back', async () => {
    await tab.page.mouse.move(640, 300);
    await tab.page.mouse.wheel(0, -3000);
    return (await tab.texts())[0] === 'message 1';
  }, 20_000, 300);
  assert.deepEqual(await tab.texts(), Array.from({ length: 250 }, (_, i) => `message ${i + 1}`));
  await start.waitFor();
  await tab.close();
});
