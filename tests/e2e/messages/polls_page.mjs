// Polls in the browser: /poll, voting by mouse, keys and touch, closing, and the voters.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { closeThenPress } from '../../lib/dialogs.mjs';
import { hold, prepare, release } from '../../lib/held_frames.mjs';
import { Page } from '../../lib/phoenix.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';
import { joinAt, tell } from '../../lib/walk.mjs';

const limit = { timeout: deadline(90_000) };
const DIGITS = [...'123456789'].map(digit => `${digit}\ufe0f\u20e3`).concat('🔟');
const textOf = (heading, options) =>
  [heading, ...options.map((option, i) => `${DIGITS[i]} ${option}`)].join('\n');
let cluster, node, browser, desk, phone;

before(async () => {
  const options = ['--chat-rate', '0'];
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1, options }), Browser.start()]);
  [node] = cluster.nodes;
  desk = await browser.tab({ isPatient: true });
  await prepare(desk);
  await desk.takeName(node.url, 'Kari');
  await desk.open(`${node.url}/lobby`);
  phone = await browser.visit(node.url, '/lobby', {
    name: 'Ola',
    viewport: { width: 360, height: 740 },
    hasTouch: true,
    isMobile: true,
    isPatient: true,
  });
}, limit);
after(() => tearDown(browser, cluster), limit);

const pollIn = (tab, question) => tab.page.locator('#messages > li', { hasText: question });
const button = (within, name) => within.getByRole('button', { name });
const isAnswered = tab => becomes(() => tab.page.evaluate('livetea.outbox.messages.length'), 0);

/* Waits for the counts, with "*" after the reader's own choices. */
const shows = (poll, expected) =>
  becomes(
    () =>
      poll.locator('.vote[aria-pressed]').evaluateAll(options => {
        const count = one => one.querySelector('progress').value;
        return options.map(one => count(one) + (one.ariaPressed === 'true' ? '*' : '')).join(' ');
      }),
    expected,
  );

async function press(...keys) {
  for (const key of keys) await desk.page.keyboard.press(key);
}

test('a poll is made, answered and closed by keys, and answered on a phone', limit, async () => {
  const { page } = desk;
  const dialog = page.getByRole('dialog');
  await page.locator('#compose').fill('/poll Which **database**?');
  await press('Enter');
  await becomes(() => dialog.getByLabel('Question').inputValue(), 'Which **database**?');
  await page.keyboard.type('<b>Postgres</b>');
  await press('Tab', 'Enter');
  await becomes(
    () => dialog.getByRole('alert').textContent(),
    'Write 2 to 10 options, each on its own line.',
  );
  await desk.accessible();
  await page.keyboard.type('\n\n MySQL \n');
  await press('Tab', 'Enter');
  const [mine, theirs] = [desk, phone].map(tab => pollIn(tab, 'Which database?'));
  await shows(mine, '0 0');
  await isAnswered(desk);
  assert.equal(await page.locator('#compose').inputValue(), '');
  assert.equal(
    await mine.evaluate(line => window.livetea.Lines.text(line)),
    textOf('🗳️ Which database?', ['<b>Postgres</b>', 'MySQL']),
  );

  await press('ArrowUp'); // it would begin an edit of any other message
  assert.equal(await page.getByText('Editing').count(), 0);
  await press('Shift+Tab', 'ArrowRight', 'Enter');
  await shows(mine, '1* 0');
  await press('ArrowRight', 'Space');
  await shows(mine, '0 1*');
  await shows(theirs, '0 1');
  await button(theirs, 'MySQL').tap();
  await shows(theirs, '0 2*');
  await shows(mine, '0 2*');
  assert.equal(await theirs.locator('.re').count(), 0);
  assert.equal(await button(theirs, 'Close poll').count(), 0);
  for (const tab of [desk, phone]) await tab.accessible();

  await press('ArrowRight', 'Enter');
  await becomes(
    () => dialog.locator('p').textContent(),
    `${DIGITS[0]} <b>Postgres</b>\n0 people\n\n${DIGITS[1]} MySQL\nYou and Ola`,
  );
  await closeThenPress(page, 'ArrowRight');
  assert.equal(await page.locator(':focus').textContent(), 'Close poll');
  await press('Enter');
  await button(dialog, 'Close poll').press('Enter');
  await theirs.getByText('This poll is closed.').waitFor();
  assert.equal(await theirs.locator('.vote[aria-disabled=true]').count(), 2);
  await shows(theirs, '0 2*');
});

test('quick clicks on several answers lose none', limit, async () => {
  await node.post('lobby', textOf('🗳️☑️ Which days?', ['Monday', 'Tuesday', 'Friday']));
  const poll = pollIn(desk, 'Which days?');
  await shows(poll, '0 0 0');
  await hold(desk);
  for (const day of ['Monday', 'Friday', 'Tuesday', 'Monday']) await button(poll, day).click();
  await shows(poll, '0 0* 0*');
  await release(desk);
  await isAnswered(desk);
  await shows(poll, '0 1* 1*');
});

test('a late voter of many keeps their answers after a reload', limit, async () => {
  const teas = DIGITS.map((_, i) => `Tea ${i}${i === 0 ? '"'.repeat(3000) : ''}`);
  const { number } = await node.post('lobby', textOf('🗳️☑️ Which teas?', teas));
  for (let i = 0; i < 20; i++) {
    const view = await joinAt(node, await Page.open(node.url, '/', { name: `Voter ${i}` }), '/');
    const vote = { kind: 'vote_set', about: number, text: '1,2,3,4,5,6,7,8,9,10' };
    const { response } = await tell(view, 'say', { ...vote, id: randomUUID(), room: '/lobby' });
    assert.ok(response.number, JSON.stringify(response));
    await view.close();
  }
  const poll = pollIn(phone, 'Which teas?');
  await shows(poll, '20 20 20 20 20 20 20 20 20 20');
  await button(poll, 'Tea 9').tap();
  await shows(poll, '20 20 20 20 20 20 20 20 20 21*');
  await isAnswered(phone);
  await phone.open(`${node.url}/lobby`);
  await shows(poll, '20 20 20 20 20 20 20 20 20 21*');
  assert.equal(await poll.locator('[data-partial]').count(), 1);
  await button(poll, 'Tea 8').tap();
  await shows(poll, '20 20 20 20 20 20 20 20 21* 21*');
  assert.ok(await poll.evaluate(line => line.scrollWidth <= line.clientWidth));
});
