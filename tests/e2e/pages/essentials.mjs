// The most important actions in Chromium and Firefox: enter a room, send, read on
// another node, continue after a node's death. People in both browsers share a room.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { panelEdgeAfterClick } from '../../lib/held_frames.mjs';
import { addPerson, addRooms, must, operate, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const people = [{ kind: 'chromium', name: 'Kari' }, { kind: 'firefox', name: 'Ola' }];
let cluster, maja, tomas; // with the tokens of two more people

const send = async (tab, text) => {
  await tab.type(text);
  await tab.page.keyboard.press('Enter');
};

before(async () => {
  cluster = await startTeam({ nodes: 3 });
  maja = await addPerson(cluster, 'maja', { name: 'Maja' });
  tomas = await addPerson(cluster, 'tomas', { name: 'Tomás Silva' });
  await addRooms(cluster, 'Ola', ['garden']);
  await Promise.all(people.map(async (person, i) => {
    person.node = cluster.nodes[i];
    person.browser = await Browser.start({ kind: person.kind });
    person.tab = await person.browser.visit(person.node.url, '/lobby', { name: person.name, team: cluster });
  }));
}, limit);

after(() => tearDown(...people.map(person => person.browser), cluster), limit);

for (const person of people) {
  test(`${person.kind}: sends one line, and two`, limit, async () => {
    await person.tab.say(`hello from ${person.name}`);
    await person.tab.type('first');
    await person.tab.page.keyboard.press('Shift+Enter');
    await send(person.tab, 'second');
    await person.tab.sees('first\nsecond');
  });
}

test('each person reads the other\'s messages from another node', limit, async () => {
  const [kari, ola] = people.map(person => person.tab);
  await ola.say('Tea?');
  await kari.sees('Tea?');
  await kari.say('Yes');
  await ola.sees('Yes');
  assert.deepEqual(await ola.messages(), await kari.messages());
});

for (const person of people) {
  test(`${person.kind}: a click leads a reader from older messages to the newest, at the same address`, limit, async () => {
    const { page } = person.tab, log = page.locator('#log');
    for (let i = 0; i < 10; i++) await must(person.node, 'POST /api/rooms/lobby/messages', maja, { text: 'one\ntwo\nthree\nfour' });
    await until('there is something to scroll', () => log.evaluate(element => element.scrollHeight > element.clientHeight + 300));
    const url = page.url();
    assert.equal(await page.locator('.jump a').isVisible(), false);
    await log.evaluate(element => { element.scrollTop = -300; });
    await page.locator('.jump a').waitFor();
    const { x, y, width, height } = await page.locator('.jump a').boundingBox();
    // Locator.click() may scroll the link into view first.
    await page.mouse.click(x + width / 2, y + height / 2);
    await until('the newest message is in sight', () => log.evaluate(element => element.scrollTop === 0));
    await page.locator('.jump a').waitFor({ state: 'hidden' });
    assert.equal(page.url(), url);
  });
}

// Other files test these in Chromium, and start a Firefox of their own only with LIVETEA_ALL=1.
describe('firefox', () => {
  let tab;
  const press = async (...keys) => { for (const key of keys) await tab.page.keyboard.press(key); };
  const reaches = room => tab.page.locator(`#compose-form[action="/${room}"]`).waitFor();
  const find = async (text, room) => {
    await press('Control+k');
    await tab.page.keyboard.type(`${text}\n`);
    await reaches(room);
  };
  /* The distance of a message from the top of the log, or null if it is out of sight. */
  const place = number => tab.page.locator(`#m-${number}`).evaluate(line => {
    const log = line.closest('#log').getBoundingClientRect(), { top, bottom } = line.getBoundingClientRect();
    return bottom > log.top && bottom <= log.bottom + 1 ? top - log.top : null;
  });
  const post = async text => (await must(people[1].node, 'POST /api/rooms/garden/messages', tomas, { text })).number;

  before(() => { ({ tab } = people[1]); });

  test('keys find a room, complete a name and an emoji, and react', limit, async () => {
    const number = await post('Roses?');
    await tab.page.locator('.side a[href="/garden"]').waitFor();
    await find('gard', 'garden');
    await tab.type('@silva');
    await tab.page.getByRole('option', { name: /silva/i }).waitFor();
    await tab.type('\n:tada:');
    await until('both are completed', async () => await tab.text === '@tomas 🎉');
    await tab.box.fill('');
    await tab.page.evaluate('livetea.outbox.isSending = true'); // holds the reaction back
    await press('Shift+Tab', 'Enter', 'Enter');
    await tab.page.locator(`#m-${number} .re.expected`, { hasText: '👍 1' }).waitFor();
    await tab.page.evaluate('livetea.outbox.isSending = false; livetea.outbox.send()');
    await tab.page.locator(`#m-${number} .re:not(.expected)`, { hasText: '👍 1' }).waitFor();
    await press('Escape');
    await find('lob', 'lobby');
  });

  test('a thread opens at its place and closes before the answer', limit, async () => {
    const { page } = tab, write = message => must(people[1].node, 'POST /api/rooms/lobby/messages', tomas, message);
    const { number } = await write({ text: 'Which tea?' });
    await write({ text: 'Green', thread: number });
    await page.locator(`#m-${number} .thread`).waitFor();
    const edge = await page.evaluate(panelEdgeAfterClick, `#m-${number} .thread`);
    await page.locator('#panel').waitFor();
    assert.equal(await page.evaluate(panelEdgeAfterClick, '#panel h2'), edge);
    assert.equal(await page.evaluate(panelEdgeAfterClick, '#panel .close'), 0);
    await page.locator('#panel').waitFor({ state: 'detached' });
  });

  test('reads a typed time, lists a draft, and opens a menu of the administration', limit, async () => {
    const { page } = tab, { node } = people[1];
    await operate(cluster, 'POST /api/accounts/ola/role', { role: 'admin' });
    await must(node, 'POST /api/rooms', maja, { name: 'attic', members: ['ola'] });
    await tab.open(`${node.url}/attic`);
    await send(tab, '/remind me on 5/5/2087 at 3pm to pay');
    await page.locator('.remind .typed', { hasText: '2087' }).waitFor();
    await press('Escape');
    await must(node, 'PATCH /api/rooms/attic', maja, { archived: true });
    await page.locator('.drafts', { hasText: 'to pay' }).getByRole('button', { name: 'Discard' }).click();
    await tab.open(`${node.url}/-/admin`);
    await page.getByRole('button', { name: 'Actions: Maja' }).click();
    await page.getByRole('button', { name: 'Deactivate' }).waitFor();
    await tab.open(`${node.url}/lobby`);
  });

  test('a room opens at the first unread message, and Back returns to the same place', limit, async () => {
    const numbers = [];
    for (let i = 0; i < 20; i++) numbers.push(await post('one\ntwo\nthree\nfour'));
    await find('gard', 'garden');
    await until('the first unread message is in sight', async () => await place(numbers[0]) !== null);
    await until('the rest is unread', async () => /^\(\d+\)/.test(await tab.title));
    await tab.page.locator('#log').evaluate(log => log.scrollBy({ top: 300 }));
    await tab.drawn();
    const top = await place(numbers[6]);
    assert.notEqual(top, null);
    await find('lob', 'lobby');
    await tab.page.evaluate(() => history.back());
    await until('the place is the same', async () => Math.abs(await place(numbers[6]) - top) <= 1);
    await find('lob', 'lobby');
  });
});

for (const { kind, ...person } of people) {
  test(`${kind}: the page's node is killed, and the draft is sent from another`, limit, async context => {
    const { tab, name, node } = people.find(one => one.name === person.name);
    for (const one of people) one.tab.expectsLoss();
    const shown = await tab.messages();
    await tab.mark();
    await tab.type('a draft');
    const at = Date.now();
    await node.kill();
    context.diagnostic(`live again after ${await tab.backSince(at) - at} ms`);
    await until('the draft is there', async () => await tab.text === 'a draft');
    await tab.assertSamePage();
    assert.deepEqual((await tab.messages()).slice(0, shown.length), shown);
    await send(tab, ` of ${name}`);
    for (const one of people) await one.tab.sees(`a draft of ${name}`);
    node.start();
    await cluster.ready();
  });
}
