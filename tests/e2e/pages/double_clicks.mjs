// A double click is one click, on every button and switch of the sample team's pages. The test
// finds them on the pages, and in the menus and dialogs that they open. An ordinary run tries one
// of each kind, and a release run all of them.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { DoubleClicker } from '../../lib/double_clicker.mjs';
import { isRelease } from '../../lib/scope.mjs';
import { startCompany } from '../../lib/tea_company.mjs';
import { Guest } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const DEPTH = 3; // clicks that may lead to a control
let company, node, browser, tab, page, clicker;

/* Runs in each page. No control may depend on the drafts and choices that another has left. */
function forget() {
  for (const storage of [localStorage, sessionStorage]) storage.clear();
}

/* Brings back the sample as it was before the first click, and signs Kari in. */
async function reset() {
  const copy = `${node.dataDir}-sample`;
  await page.goto('about:blank');
  await node.stop();
  if (!fs.existsSync(copy)) fs.cpSync(node.dataDir, copy, { recursive: true });
  fs.rmSync(node.dataDir, { recursive: true });
  fs.cpSync(copy, node.dataDir, { recursive: true });
  await node.start().ready();
  const { cookie } = await new Guest(node).signIn('kari');
  const pairs = cookie.split('; ').map(one => /^([^=]+)=(.*)$/.exec(one));
  await tab.context.addCookies(pairs.map(([, name, value]) => ({ url: node.url, name, value })));
}

before(async () => {
  [company, browser] = await Promise.all([startCompany({ nodes: 1 }), Browser.start()]);
  ({ node } = company);
  tab = await browser.tab({ isPatient: true });
  ({ page } = tab.expectsLoss());
  await page.addInitScript(`if (location.host) (${forget})()`);
  clicker = new DoubleClicker(tab);
  await reset();
}, limit);
after(() => tearDown(browser, company?.cluster), limit);

/* The pages, some with a step that shows more controls. */
async function findPlaces() {
  const { rooms: all } = await company.ask('kari', 'GET /api/rooms');
  const rooms = all.filter(({ name }) => isRelease || name === 'design');
  const tabs = ['people', 'invitations', 'bots', 'deleting', 'log', 'sign-ins'];
  const lists = ['unread', 'mentions', 'threads', 'later', 'search?q=sencha', 'people', 'rooms'];
  const forms = ['rooms?create=', 'settings', 'security', 'emoji', 'cluster'];
  const paths = [
    '/',
    ...[...lists, ...forms, ...tabs.map(name => `admin?show=${name}`)].map(path => `/-/${path}`),
    ...[`thread/${company.thread}`, 'members', 'pins'].map(panel => `/launch/${panel}`),
    ...rooms.flatMap(({ room }) => [`/${room}`, `/-/rooms/${room}`]),
  ];
  const type = text => () => tab.type(text);
  return [
    ...paths.map(path => ({ path })),
    { path: '/shop', reveal: () => page.locator('#messages > li').last().hover() },
    { path: '/shop', reveal: type('Tea?') },
    { path: '/shop', reveal: type('/poll "Tea?" "Yes" "No"\n') },
  ];
}

/* Resolves to false if one of the controls is missing. */
async function goTo({ path, reveal }, way = []) {
  await clicker.open(node.url + path);
  if (reveal) await reveal().then(() => clicker.settle());
  for (const control of way) if (!(await clicker.click(control))) return false;
  return true;
}

/* An earlier click may have removed the control, or the session. */
async function tryControl(place, way, control) {
  const attempt = async () => (await goTo(place, way)) && clicker.clickTwice(control);
  return (await attempt()) || reset().then(attempt);
}

test(
  'no button or switch acts twice, or undoes itself',
  { timeout: deadline(isRelease ? 1_800_000 : 300_000) },
  async t => {
    const seen = new Set();
    const faults = [];
    const missing = [];
    const takeNew = async keyOf =>
      (await clicker.controls()).filter(one => !seen.has(keyOf(one)) && seen.add(keyOf(one)));
    let count = 0;

    async function tryAll(place, way, controls) {
      for (const control of controls) {
        const name = [place.path, ...[...way, control].map(one => one.label)].join(' > ');
        const changes = await tryControl(place, way, control);
        if (!changes) {
          missing.push(name);
          continue;
        }
        count++;
        if (changes.length) faults.push(`${name}: ${changes.join('; ')}`);
        if (changes.length || way.length === DEPTH) continue;
        const revealed = await takeNew(one => (isRelease ? one.sort : one.kind));
        await tryAll(place, [...way, control], revealed);
      }
    }

    const places = await findPlaces();
    for (const place of places) {
      await goTo(place);
      place.controls = await takeNew(one => (isRelease ? one.id : one.kind));
      if (isRelease) for (const { sort } of place.controls) seen.add(sort);
    }
    for (const place of places) {
      if (place.reveal) await reset(); // it needs the room and the session
      await tryAll(place, [], place.controls);
    }
    t.diagnostic(`double-clicked ${count} controls on ${places.length} pages`);
    assert.deepEqual({ faults, missing }, { faults: [], missing: [] });
    assert.ok(count >= 30);
  },
);

test('a later click, a key and the selection of a word still work', limit, async () => {
  await reset();
  await clicker.open(`${node.url}/design`);
  const option = name => page.getByRole('button', { name });
  const hasVoted = async wanted => {
    await clicker.settle();
    const chosen = await page.locator('.vote[aria-pressed=true]').allInnerTexts();
    assert.deepEqual(
      chosen.map(text => /green|silver/.exec(text)[0]),
      wanted,
    );
  };
  await option('Forest green').click();
  await option('Plain silver').dblclick();
  await hasVoted(['silver']);
  // A finger's second tap may land far from the first.
  const { x, y } = await option('Plain silver').boundingBox();
  await page.mouse.click(x + 10, y + 10);
  await page.mouse.move(x + 40, y + 10);
  for (const way of ['down', 'up']) await page.mouse[way]({ clickCount: 2 });
  await hasVoted([]);
  for (const wanted of [['silver'], []]) {
    await option('Plain silver').press('Enter');
    await hasVoted(wanted);
  }
  await page.getByText('The front page, as promised').dblclick({ position: { x: 8, y: 8 } });
  await becomes(() => page.evaluate(() => `${getSelection()}`.trim()), 'The');
  await page.fill('#compose', '/poll ');
  await page.press('#compose', 'Enter');
  const question = page.locator('dialog[open] label :is(input, textarea)').first();
  await question.fill('Wonderful tea');
  await question.dblclick({ position: { x: 20, y: 12 } });
  await page.keyboard.type('Green');
  assert.equal(await question.inputValue(), 'Green tea');
});
