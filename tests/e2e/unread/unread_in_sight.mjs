// Whatever is for a reader with 40 rooms stays in sight: in the sidebar, on the home page, in the
// tab's title and icon, and in a notice. Each case begins with nothing unread.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { addPerson, must, password, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const DESK = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 844 };
const tokens = {};
let browser, cluster, tab, page, direct;

const call = (login, what, body) => must(cluster.up[0], what, tokens[login], body);
const say = async (room, text, more, login = 'ola') =>
  (await call(login, `POST /api/rooms/${room}/messages`, { text, ...more })).number;
const button = name => page.getByRole('button', { name, exact: true });
const row = name => page.locator(`#side a[href="/${name}"]`);
const topOf = async locator => (await locator.boundingBox()).y;
const hasTitle = (title, one = tab) => becomes(() => one.title, `${title} - Live Tea`);
const hasIcon = name =>
  becomes(
    () =>
      page.locator('link[rel=icon]').evaluate(async ({ href }) => {
        await Object.assign(new Image(), { src: href }).decode();
        return new URL(href).pathname;
      }),
    `/assets/${name}.svg`,
  );
const listsRooms = names =>
  becomes(() => page.locator('#side-rooms .name:visible').allTextContents(), names);
const hasBadge = (selector, count) =>
  becomes(
    () =>
      page.locator(selector).evaluate(element => {
        const { display, content } = getComputedStyle(element, '::after');
        return display !== 'none' && content;
      }),
    `"${count}"`,
  );

/* Neither scrolled away nor covered. */
const isInSight = locator =>
  locator.evaluate(element => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return width > 0 && element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });
const sees = locator => until(`${locator} is in sight`, () => isInSight(locator));

async function begin(path, size = DESK) {
  await page.setViewportSize(size);
  await page.mouse.move(size.width - 1, 0);
  await page.evaluate(() => localStorage.clear());
  await tab.open(`${cluster.up.at(-1).url}/-/mentions`);
  await button('Mark all as read').press('Enter');
  await hasTitle('Mentions');
  await go(path);
}

async function go(path) {
  await page.evaluate(to => window.liveSocket.js().patch(to), path);
  await becomes(() => tab.path(), path);
  await tab.drawn();
}

before(async () => {
  [browser, cluster] = await Promise.all([Browser.start(), startTeam({ nodes: 3 })]);
  for (const name of ['Kari', 'Ola'])
    tokens[name.toLowerCase()] = await addPerson(cluster, name.toLowerCase(), { name });
  const names = [
    'backend',
    'design',
    'zoo',
    ...Array.from({ length: 36 }, (_, i) => `project-${i + 10}`),
  ];
  await Promise.all(names.map(name => call('ola', 'POST /api/rooms', { name, members: ['kari'] })));
  direct = (await call('ola', 'POST /api/direct', { with: ['kari'] })).room;
  await say(direct, 'hello');
  tab = (await browser.tab()).expectsLoss();
  ({ page } = tab);
  await page.goto(`${cluster.up.at(-1).url}/lobby`);
  await page.fill('#login', 'kari');
  await page.fill('#password', password);
  await page.keyboard.press('Enter');
  await tab.connected();
}, limit);
after(() => tearDown(browser, cluster), limit);

test(
  'a mention in a room that is scrolled away gets a badge, a sign and a notice',
  limit,
  async () => {
    await begin(`/${direct}`);
    await page.locator('#side .scroll').evaluate(list => list.scrollTo(0, list.scrollHeight));
    await say('design', 'news');
    await sees(button('More unread above'));
    const number = await say('backend', '@kari <b>the disk</b>');
    await page.locator('#toast').hover();
    assert.match(await page.textContent('#toast'), /^Ola in #backend @Kari <b>the disk<\/b>/);
    await sees(page.locator('#side .to-mentions .badge'));
    await sees(button('More for you above'));
    await tab.accessible();
    await button('More for you above').press('Enter');
    await sees(row('backend').locator('.badge'));
    assert.ok(await tab.hasFocus('#side a[href="/backend"]'));
    await say(direct, 'this one is in sight');
    await say('zoo', '@kari the next notice waits for the pointer');
    await sees(button('More for you below'));
    await page.locator('#toast button').first().press('Enter');
    await becomes(() => tab.path(), `/backend/${number}`);
  },
);

test('a notice closes with Escape, and when its message is removed', limit, async () => {
  await begin('/lobby');
  await tab.box.focus();
  await say(direct, 'lunch?');
  await button('Dismiss').press('Escape');
  assert.equal(await page.locator('#toast').count(), 0);
  assert.ok(await tab.hasFocus());
  const number = await say(direct, 'a secret');
  await button('Dismiss').focus(); // so that it does not close by itself
  await hasTitle('(2) 2 for you · #lobby');
  await call('ola', `DELETE /api/rooms/${direct}/messages/${number}`);
  await page.locator('#toast').waitFor({ state: 'detached' });
});

test('the title and the icon show what is for the reader, also beyond 99+', limit, async () => {
  await begin('/lobby');
  await hasIcon('favicon');
  for (let i = 0; i < 10; i++)
    await Promise.all(Array.from({ length: 10 }, () => say('zoo', 'noise')));
  await hasTitle('(99+) #lobby');
  await hasIcon('favicon-unread');
  for (const count of [1, 2]) {
    await say(direct, 'are you there?');
    await hasTitle(`(99+) ${count} for you · #lobby`);
    await hasIcon('favicon-for-you');
  }
  await go(`/${direct}`);
  await hasTitle('(99+) Ola');
  await hasIcon('favicon-unread');
});

test('a followed reply that is also sent to the room counts once', limit, async () => {
  const thread = await say('design', 'tin or paper?', {}, 'kari');
  await begin('/lobby');
  await say('design', 'tin', { thread, in_room: true });
  await sees(page.locator('#side .to-threads .badge'));
  await sees(row('design').locator('.count'));
  await hasTitle('(1) 1 for you · #lobby');
});

test('a due reminder is for the reader until it is done', limit, async () => {
  const number = await say('design', 'order the tins');
  await begin('/lobby');
  await call('kari', `PUT /api/me/later/${number}`, {
    due: new Date(Date.now() + 2000).toISOString(),
  });
  await hasTitle('(1) 1 for you · #lobby');
  await hasIcon('favicon-for-you');
  await sees(page.locator('#side .to-later .badge'));
  await page.setViewportSize(PHONE);
  await sees(page.locator('.back .badge'));
  await go('/');
  await sees(page.locator('#home .to-later .badge'));
  await call('kari', `DELETE /api/me/later/${number}`);
  await hasTitle('Rooms');
});

test('the sidebar scrolls to a room that the keyboard opens, and only then', limit, async () => {
  await begin('/backend');
  await page.keyboard.press('Alt+ArrowUp');
  await hasTitle('Ola');
  await sees(row(direct));
  await page.locator('#side .scroll').evaluate(list => list.scrollTo(0, 0));
  await say('design', 'news');
  await hasTitle('(1) Ola');
  await tab.drawn();
  assert.ok(await isInSight(row('backend')));
  await tab.open(page.url());
  await sees(row(direct));
});

test('a screen reader hears that a room is muted', limit, async () => {
  await begin('/project-10');
  await page.click('.head h1 button');
  await button('Mute').click();
  await page
    .locator('#side')
    .getByRole('link', { name: /^project-10 ?, muted$/ })
    .waitFor();
});

test(
  "a phone's home page begins with what is unread, and its rows keep their places",
  limit,
  async () => {
    await begin('/lobby', PHONE);
    await call('ola', 'POST /api/rooms', { name: 'not-joined' });
    const secret = (
      await call('ola', 'POST /api/rooms', { name: 'secret', private: true, members: ['kari'] })
    ).room;
    for (const [room, text] of [
      [direct, 'lunch?'],
      ['not-joined', 'ask @kari'],
      [secret, 'the budget'],
      ['zoo', 'news'],
    ])
      await say(room, text);
    await hasTitle('(4) 2 for you · #lobby');
    const unread = () => page.locator('#unread .name bdi').allTextContents();
    const unreadAtNextVisit = async () => {
      await go('/lobby');
      await go('/');
      return unread();
    };
    const places = () =>
      page
        .locator('#home li')
        .evaluateAll(rows => rows.map(one => `${one.id} ${one.offsetTop - rows[0].offsetTop}`));
    // The order comes from the list of rooms, which is up to a second late.
    await becomes(unreadAtNextVisit, ['Ola', 'not-joined', 'zoo', 'secret']);
    await sees(page.locator('#unread .badge').first());
    await tab.accessible();
    const first = await places();
    await button('Mark as read: not-joined').press('Enter');
    await hasTitle('(3) 1 for you · Rooms');
    await say('project-45', 'far down, @kari');
    await button('More for you below').press('Enter');
    await sees(page.locator('[id="home/project-45"] .badge'));
    await sees(page.locator('#home .to-mentions .badge'));
    assert.deepEqual(await places(), first);
    await call('ola', `DELETE /api/rooms/${secret}/members/kari`);
    await becomes(unread, ['Ola', 'not-joined', 'zoo']);
    assert.deepEqual(await unreadAtNextVisit(), ['Ola', 'project-45', 'zoo']);

    // The node's table of read positions does not have this one yet.
    await button('Mark as read: zoo').press('Enter');
    assert.deepEqual(await unreadAtNextVisit(), ['Ola', 'project-45']);
  },
);

test('a phone shows a badge in a thread, and in a room that is scrolled up', limit, async () => {
  const thread = await say('project-20', 'line\n'.repeat(10));
  for (let i = 0; i < 8; i++) await say('project-20', 'line\n'.repeat(10));
  await begin('/project-20', PHONE);
  await page.mouse.move(200, 500);
  await page.mouse.wheel(0, -900);
  await sees(page.locator('.jump a'));
  await say('project-20', 'down here, @kari');
  await page.locator('#toast', { hasText: 'down here' }).waitFor();
  await hasBadge('.jump a', 1);
  await go(`/project-20/thread/${thread}`);
  await say(direct, 'lunch?');
  await hasBadge('#panel .close', 2);
});

test("an open chat's home page also begins with what is unread", limit, async t => {
  const open = await Cluster.start({ nodes: 1 });
  const [node] = open.nodes;
  t.after(() => open.down());
  for (const room of ['ant', 'zoo']) await node.post(room, 'hello', { sender: 'Ola' });
  const per = await browser.visit(node.url, '/ant', { name: 'Per' });
  await node.post('zoo', 'look, @Per', { sender: 'Ola' });
  await per.page.locator('#side a[href="/zoo"] .badge').waitFor();
  await per.page.click('#side .brand');
  const names = () => per.page.locator('#home .name bdi:visible').allTextContents();
  await becomes(names, ['zoo', 'ant']);
  const { number } = await node.post('zoo', 'a mistake', { sender: 'Ola' });
  await per.page.locator('#unread', { hasText: 'a mistake' }).waitFor();
  await open.cli(['remove', 'zoo', `${number}`]);
  await per.page.locator('#unread', { hasText: 'was removed' }).waitFor();
  await per.page.getByRole('button', { name: 'Mark as read: zoo' }).click();
  await hasTitle('Rooms', per);
  assert.deepEqual(await names(), ['zoo', 'ant']);
  await per.context.close();
});

test(
  'the row under the pointer stays in place while rows above it come and go',
  limit,
  async () => {
    await begin('/lobby');
    await button('Rooms').click();
    await row(direct).hover();
    await page.waitForFunction(() => window.liveteaRare?.lists);
    const top = await topOf(row(direct));
    const staysWith = async names => {
      await listsRooms(names);
      await tab.drawn();
      assert.ok(Math.abs((await topOf(row(direct))) - top) <= 1, `with ${names}`);
    };
    await row(direct).click();
    await staysWith([]);
    for (const room of ['backend', 'design', 'zoo']) await say(room, 'news');
    await staysWith(['backend', 'design', 'zoo']);
    await page.mouse.move(800, 400);
    await sees(button('Rooms'));
  },
);

test(
  'a folded section keeps its unread rows through diffs, a reload and a failover',
  limit,
  async () => {
    await begin('/lobby');
    await button('Rooms').press('Enter');
    await listsRooms(['lobby']);
    await say('zoo', 'old news');
    await listsRooms(['lobby', 'zoo']);
    await page.keyboard.press('Alt+ArrowDown');
    await until('another room is open', async () => (await tab.path()) !== '/lobby');
    assert.equal(await tab.path(), '/zoo', 'the key skips folded rooms');
    await row('lobby').waitFor({ state: 'hidden' });
    await page.goBack();
    await row('lobby').waitFor();
    await say('zoo', 'news');
    await call('ola', 'POST /api/rooms', { name: 'empty', members: ['kari'] });
    await row('empty').waitFor({ state: 'attached' });
    await listsRooms(['lobby', 'zoo']);
    await tab.accessible();

    // The page is drawn before app.js runs.
    let release;
    const held = new Promise(resolve => {
      release = resolve;
    });
    await page.route('**/app.js*', async route => route.continue(await held), { times: 1 });
    await page.reload({ waitUntil: 'commit' });
    await listsRooms(['lobby', 'zoo']);
    release();
    await tab.connected();

    const since = Date.now();
    await cluster.up.at(-1).kill();
    await tab.backSince(since);
    await until('the others take messages', () =>
      say('backend', 'still there, @kari?', { id: 'after-the-kill' }),
    );
    await listsRooms(['backend', 'lobby', 'zoo']);
    await hasIcon('favicon-for-you');
    assert.equal(await button('Rooms').getAttribute('aria-expanded'), 'false');

    // The settings are loaded from the new node, whose origin has its own storage.
    const { origin } = new URL(page.url());
    await page.evaluate(() => window.liveSocket.js().patch('/-/settings'));
    await page.waitForURL(url => url.origin !== origin && url.pathname === '/-/settings');
    await tab.connected();
    await listsRooms(['backend', 'zoo']);
    await button('Rooms').press('Space');
    await sees(row('design'));
    assert.equal(await button('Rooms').getAttribute('aria-expanded'), 'true');
  },
);
