// No draft is out of reach, whatever has happened to its room or thread.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { addRooms, must, operate, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
let cluster, node, browser, tab, page;

const asOla = async (what, body) => must(node, what, await tokenOf(cluster, 'Ola'), body);
const write = (room, text, more) => asOla(`POST /api/rooms/${room}/messages`, { text, ...more });
const open = path => tab.open(`${node.url}/${path}`);
const lists = (texts, where = page) =>
  becomes(async () => (await where.locator('.drafts p:visible').allInnerTexts()).sort(), texts);
const discard = (where = page) => where.getByRole('button', { name: 'Discard' }).first().click();
const signOf = link => page.locator(link).evaluate(one => getComputedStyle(one, '::after').content);

async function beginReply(room) {
  await addRooms(cluster, 'Kari', [room]);
  const { number } = await write(room, 'When?');
  await open(`${room}/thread/${number}`);
  await page.fill('#reply', 'At <three>');
  return number;
}

before(async () => {
  [cluster, browser] = await Promise.all([startTeam(), Browser.start()]);
  [node] = cluster.nodes;
  tab = await browser.visit(node.url, '/lobby', { name: 'Kari', team: cluster });
  ({ page } = tab);
}, limit);
after(() => tearDown(browser, cluster), limit);

test("a thread's draft is marked on the thread, and listed under Threads", limit, async () => {
  const thread = await beginReply('marked');
  await page.click('#panel .close');
  await becomes(() => signOf(`#m-${thread} .thread`), '"Draft"');
  await tab.accessible('the mark');
  await write('marked', 'Soon, @kari?', { thread });
  await page.locator('.thread[data-draft]', { hasText: '1 reply' }).waitFor();
  await page.click('#side .to-threads[data-draft]');
  await lists(['At <three>']);
  await page.getByRole('button', { name: 'Copy' }).focus();
  await write('marked', 'Or later?', { thread });
  await page.locator('.results').getByText('Or later?').waitFor();
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Copy');
  await page.getByRole('link', { name: 'Thread in #marked' }).click();
  await becomes(() => page.inputValue('#reply'), 'At <three>');
  await page.fill('#reply', '');
  await page.click('#panel .close');
  await page.locator('#panel').waitFor({ state: 'detached' });
  assert.equal(await page.locator('[data-draft], .drafts').count(), 0);
});

test("on a phone's home page, the sign is inside the link to Threads", limit, async t => {
  const thread = await beginReply('signed');
  const size = page.viewportSize();
  t.after(async () => {
    await page.setViewportSize(size);
    await open(`signed/thread/${thread}`);
    await page.fill('#reply', '');
  });
  await page.setViewportSize({ width: 390, height: 800 });
  await open('');
  const [top, bottom, nameMiddle] = await page.locator('#ways [data-draft]').evaluate(link => {
    const sign = getComputedStyle(link, '::after');
    const { offsetTop, offsetHeight } = link.querySelector('.name');
    return [parseFloat(sign.top), parseFloat(sign.bottom), offsetTop + offsetHeight / 2];
  });
  assert.ok(top > nameMiddle && bottom >= 0, `${top}, ${bottom}, ${nameMiddle}`);
});

test('the reply to a removed message can be copied and discarded', limit, async () => {
  const thread = await beginReply('removed');
  await page.click('#panel .close');
  await asOla(`DELETE /api/rooms/removed/messages/${thread}`);
  await lists(['At <three>']);
  await open(`removed/thread/${thread}`);
  await page.locator('#panel .drafts').getByRole('button', { name: 'Copy' }).click();
  await tab.accessible('the thread');
  await tab.box.press('Control+v');
  await becomes(() => tab.text, 'At <three>');
  await tab.box.fill('');
  await page.click('#side .to-threads');
  await page.locator('#thread-drafts').getByRole('button', { name: 'Discard' }).click();
  await lists([]);
  assert.equal(await signOf('[id="/removed"] a'), 'none');
});

test('a reply stays in sight when its thread expires', limit, async () => {
  await beginReply('expired');
  await operate(cluster, 'POST /api/rooms/expired/retention', { keep: '1s', confirm: true });
  await lists(['At <three>']);
  await page.setViewportSize({ width: 390, height: 800 }); // the panel covers the room
  await discard();
  await lists([]);
  await page.setViewportSize({ width: 1280, height: 800 });
});

test('drafts outlast an archived, a deleted and a lost room, and a partner', limit, async () => {
  const create = more => asOla('POST /api/rooms', { members: ['kari'], ...more });
  await create({ name: 'deleted' });
  await create({ name: 'archived' });
  const { room: lost } = await create({ name: 'Plans', private: true });
  const maja = await tokenOf(cluster, 'Maja');
  const { room: direct } = await must(node, 'POST /api/direct', maja, { with: ['kari'] });
  const rooms = { direct, lost, deleted: 'deleted', archived: 'archived' };
  for (const [text, room] of Object.entries(rooms)) await (await open(room)).box.fill(text);
  await asOla('PATCH /api/rooms/archived', { archived: true });
  await lists(['archived']);
  await operate(cluster, 'POST /api/accounts/maja/deactivate');
  await open(direct);
  await becomes(() => tab.text, 'direct');
  await tab.box.fill('');
  await operate(cluster, 'POST /api/rooms/deleted/delete', { confirm: true });
  await asOla(`DELETE /api/rooms/${lost}/members/kari`);
  await page.click('#side .brand[data-draft]');
  await lists(['archived', 'deleted', 'lost']);
  await page.getByRole('link', { name: 'Plans' }).waitFor();
  await tab.accessible('the home page');
  for (let i = 0; i < 3; i++) await discard();
  await lists([]);
});

test('an edit outlasts its room only if it has changed the text', limit, async () => {
  for (const name of ['opened', 'changed']) {
    await asOla('POST /api/rooms', { name, members: ['kari'] });
    await (await open(name)).say(`The ${name} secret`);
    await tab.box.press('ArrowUp');
    await becomes(() => tab.text, `The ${name} secret`);
  }
  await tab.box.fill('New words');
  // A new page requests the messages of its edits. After the deletion, that would log a 404.
  const rechecks = ['opened', 'changed'].map(name =>
    page.waitForResponse(new RegExp(`/api/rooms/${name}/messages/`)),
  );
  await Promise.all([open(''), ...rechecks]);
  for (const name of ['changed', 'opened'])
    await operate(cluster, `POST /api/rooms/${name}/delete`, { confirm: true });
  const stored = () => page.evaluate(() => JSON.stringify(localStorage));
  await becomes(async () => (await stored()).includes('opened secret'), false);
  await lists(['New words']);
  await discard();
  assert.doesNotMatch(await stored(), /secret/);
});

test("a renamed room's draft is marked in its row, and outlasts archiving", limit, async () => {
  await asOla('POST /api/rooms', { name: 'before', members: ['kari'] });
  await (await open('before')).box.fill('Half a thought');
  await open('');
  await asOla('PATCH /api/rooms/before', { name: 'after' });
  await becomes(() => signOf('[id="/after"] a'), '"Draft"');
  await page.waitForFunction(() => window.liveteaRare?.drafts);
  await lists([]);
  const size = page.viewportSize();
  await page.setViewportSize({ width: 360, height: 700 }); // a phone has no sidebar
  const signs = await page
    .locator('#home .last:visible')
    .evaluateAll(all =>
      all
        .filter(one => getComputedStyle(one, '::before').content === '"Draft"')
        .map(one => one.parentElement.pathname),
    );
  if (process.env.LIVETEA_PICTURES)
    await page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/home-draft.png` });
  await page.setViewportSize(size);
  assert.deepEqual(signs, ['/after']);
  await open('after');
  await asOla('PATCH /api/rooms/after', { archived: true });
  await lists(['Half a thought']);
  await discard();
});

test('an edit that an archived room has refused stays in that room', limit, async () => {
  await asOla('POST /api/rooms', { name: 'closing', members: ['kari'] });
  await (await open('closing')).say('Green');
  await tab.box.press('ArrowUp');
  await becomes(() => tab.text, 'Green');
  await page.waitForFunction(() => !window.livetea.outbox.isSending);
  await page.evaluate('livetea.outbox.isSending = true'); // holds the edit back
  await tab.box.fill('Oolong');
  await tab.box.press('Enter');
  await asOla('PATCH /api/rooms/closing', { archived: true });
  await tab.box.waitFor({ state: 'detached' });
  await page.evaluate('livetea.outbox.isSending = false; livetea.outbox.send()');
  await lists(['Oolong']);
  assert.equal(await page.locator('#outgoing li').count(), 0);
  await discard();
});

test('in an open chat, a second tab follows a draft and a refused reply', limit, async t => {
  const chat = await Cluster.start({ nodes: 1 });
  const [{ url }] = chat.nodes;
  const first = await browser.visit(url, '/garden', { name: 'Alice' });
  t.after(() => first.context.close().then(() => chat.down()));
  const second = await browser.visit(url, '/-/threads', { like: first });
  const body = { sender: 'Bob', text: 'When?' };
  const { number } = await must(chat.nodes[0], 'POST /api/rooms/garden/messages', undefined, body);
  await first.open(`${url}/garden/thread/${number}`);
  await first.page.fill('#reply', 'Now');
  await lists(['Now'], second.page);
  await discard(second.page);
  await becomes(() => first.page.inputValue('#reply'), '');

  await first.page.fill('#reply', 'tea '.repeat(5000));
  await first.page.press('#reply', 'Enter');
  await second.page.locator('.drafts small', { hasText: 'too long' }).waitFor();
  await discard(second.page);
  await becomes(() => first.page.locator('#reply-outgoing li').count(), 0);
});
