// A page of another release reloads while it is hidden, or in place of a change of room. The test
// makes such a page by changing the release in its script. typing.mjs and upgrades/old_pages.mjs
// have real releases.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, afterEach, before, test } from 'node:test';
import WebSocket from 'ws';
import { leaveUnseen, setHidden } from '../../lib/background.mjs';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { png } from '../../lib/file_sender.mjs';
import { request } from '../../lib/http.mjs';
import { admit, remove, transferTo } from '../../lib/members.mjs';
import { Page, Socket, View } from '../../lib/phoenix.mjs';
import { addPerson, addRooms, cookiesOf, must, password, startTeam } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const CHANCE_MS = 1000; // for a reload that must not happen
const picture = { name: 'hills.png', mimeType: 'image/png', buffer: png(64, 48) };
let cluster, node, browser, ola;

before(async () => {
  const options = ['--chat-rate', '0', '--files-min-free', '1MiB'];
  [cluster, browser] = await Promise.all([startTeam({ nodes: 3, options }), Browser.start()]);
  [node] = cluster.nodes;
  ola = await addPerson(cluster, 'ola');
}, limit);
afterEach(() => browser.closeTabs());
after(() => tearDown(browser, cluster), limit);

const post = (text, more) => must(node, 'POST /api/rooms/lobby/messages', ola, { text, ...more });
const offer = tab => tab.page.locator('#updated');

/* Opens an outdated page. Its next load is current, unless it `staysOld`. If it `hasScripts`, some
 * node still has the rarely used scripts of its release. */
async function visitOutdated(path, { staysOld = false, hasScripts = true, ...options } = {}) {
  const tab = await browser.tab({ isNew: true, ...options });
  const { page } = tab;
  tab.probes = 0;
  page.on('request', request => {
    if (request.resourceType() === 'fetch' && request.url() === page.url()) tab.probes++;
  });
  await page.route('**/assets/app.js*', async route => {
    if (tab.loads > 0 && !staysOld) return route.continue();
    const release = await page.locator('meta[name=release]').getAttribute('content');
    const script = (await (await route.fetch()).text()).replaceAll(release, '1');
    const body = `${script};Object.assign(livetea.Reload, { HIDDEN_MS: 0, CHECK_MS: 50, RETRY_MS: 50 })`;
    return route.fulfill({ body, contentType: 'text/javascript' });
  });
  if (hasScripts) {
    await page.route(/\.js@1\?/, route =>
      route.continue({ url: route.request().url().replace('@1', '') }),
    );
  } else {
    tab.expected.push(/status of 404/, /Refused to execute script/);
  }
  await tab.signIn(cluster, node.url, 'Kari');
  await tab.open(node.url + path);
  await offer(tab).waitFor();
  await tab.mark();
  await until('the page has seen the other release', () => tab.probes > 0);
  return tab;
}

async function reloads(tab) {
  await until('the page has reloaded itself', () => tab.loads > tab.loadsAtMark, 20_000);
  await tab.connected();
}

async function stays(tab) {
  const { probes } = tab;
  await leaveUnseen(tab);
  await pause(CHANCE_MS);
  assert.equal(tab.probes, probes, 'the page has prepared to reload');
  await tab.assertSamePage();
}

async function choose(tab, file) {
  const chooser = tab.page.waitForEvent('filechooser');
  await tab.page.locator('.attach:not(.camera)').first().click();
  await (await chooser).setFiles(file);
  await tab.page.locator('#chosen > *').first().waitFor();
}

test(
  'it keeps its drafts, an unsent message, the caret, and its place in room and thread',
  limit,
  async () => {
    const { number: thread } = await post('a question');
    await Promise.all(Array.from({ length: 40 }, (_, i) => post(`reply\n${i}`, { thread })));
    await Promise.all(Array.from({ length: 45 }, (_, i) => post(`line\n${i}`)));
    const tab = await visitOutdated(`/lobby/thread/${thread}`);
    const { page } = tab;
    await page.waitForFunction(() => window.livetea.outbox.ask);
    await page.evaluate(() => {
      window.livetea.outbox.ask = null;
    });
    await tab.type('not sent yet');
    await page.keyboard.press('Enter');
    await tab.type('a draft');
    await page.fill('#reply', 'half a reply');
    await tab.box.evaluate(box => {
      box.focus();
      box.setSelectionRange(1, 1);
    });
    const lines = [];
    for (const list of ['#messages', '#replies']) {
      const id = await page.locator(`${list} > li`).nth(20).getAttribute('id');
      lines.push(page.locator(`#${id}`));
      await lines.at(-1).evaluate(line => line.scrollIntoView({ block: 'center' }));
    }
    await page.locator('html.up').waitFor();
    // The strip moves the upper edge of the room.
    const places = () =>
      Promise.all(
        lines.map(line =>
          line.evaluate(one => {
            const { top } = one.closest('#log, #panel-log').getBoundingClientRect();
            return one.getBoundingClientRect().top - top;
          }),
        ),
      );
    const before = await places();
    assert.ok(!(await tab.texts()).includes('not sent yet'));

    await leaveUnseen(tab);
    await reloads(tab);
    await tab.sees('not sent yet');
    assert.equal(await tab.path(), `/lobby/thread/${thread}`);
    assert.equal(await tab.text, 'a draft');
    assert.equal(await page.inputValue('#reply'), 'half a reply');
    for (const [i, top] of (await places()).entries())
      assert.ok(Math.abs(top - before[i]) < 2, `line ${i} moved from ${before[i]} to ${top}`);
    assert.equal(await offer(tab).count(), 0);
    await becomes(() => tab.hasFocus(), true);
    await page.keyboard.type(' long');
    assert.equal(await tab.text, 'a long draft');
  },
);

test('it stays while somebody sees it, or has only just left it', limit, async () => {
  const tab = await visitOutdated('/lobby');
  await tab.page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 60_000;
    window.livetea.Reload.HIDDEN_MS = 15_000;
  });
  await pause(CHANCE_MS);
  await setHidden(tab, true);
  await pause(CHANCE_MS);
  await tab.assertSamePage();
  await leaveUnseen(tab);
  await reloads(tab);
});

test('a click on another room loads it, and Back returns to the draft', limit, async () => {
  await addRooms(cluster, 'Kari', ['design']);
  const tab = await visitOutdated('/lobby');
  await tab.type('for the lobby');
  await tab.page.evaluate('livetea.Reload.CLICK_MS = 60_000');
  await tab.page.locator('.side a[href="/design"]').click();
  await reloads(tab);
  assert.deepEqual([await tab.path(), await offer(tab).count()], ['/design', 0]);
  await tab.page.goBack();
  await becomes(() => tab.text, 'for the lobby');
});

/* Clicks a room, and resolves to its first request of this type, which is held. */
async function clickAndHold(tab, path, type) {
  const held = new Promise(resolve => {
    tab.page.route(node.url + path, route =>
      route.request().resourceType() === type ? resolve(route) : route.continue(),
    );
  });
  await tab.page.evaluate('livetea.Reload.CLICK_MS = 60_000');
  await tab.page.locator(`.side a[href="${path}"]`).click({ noWaitAfter: true });
  return held;
}

const reasonsToStay = {
  'somebody types during the first request': (tab, path) => clickAndHold(tab, path, 'fetch'),
  'somebody types during the load': (tab, path) => clickAndHold(tab, path, 'document'),
  'its page cannot be loaded': async (tab, path) => {
    tab.expected.push(/ERR_FAILED/);
    await (await clickAndHold(tab, path, 'fetch')).abort();
    await tab.page.locator(`#log[data-room="${path}"]`).waitFor();
  },
  'the keyboard has chosen it': async (tab, path) => {
    await tab.page.locator(`.side a[href="${path}"]`).press('Enter');
    await tab.page.locator(`#log[data-room="${path}"]`).waitFor();
  },
};
for (const [i, [reason, change]] of Object.entries(reasonsToStay).entries()) {
  test(`a room opens without a load if ${reason}`, limit, async () => {
    await addRooms(cluster, 'Kari', [`room-${i}`]);
    const tab = await visitOutdated('/lobby', { serviceWorkers: 'block' });
    tab.expected.push(/Service Worker registration blocked/);
    await change(tab, `/room-${i}`);
    await tab.page.keyboard.type('hello\nand then', { delay: 10 });
    await tab.page.locator(`#log[data-room="/room-${i}"]`).waitFor();
    await tab.sees('hello');
    await becomes(() => tab.text, 'and then');
    await tab.assertSamePage();
  });
}

test('it waits for a chosen file, and for its upload', limit, async () => {
  const tab = await visitOutdated('/lobby');
  let release;
  const held = new Promise(resolve => {
    release = resolve;
  });
  await tab.page.route('**/api/uploads/*', async route => route.continue(await held));
  const upload = tab.page.waitForRequest('**/api/uploads/*');
  await choose(tab, picture);
  await stays(tab);
  await tab.type('the hills');
  await tab.page.keyboard.press('Enter');
  await upload;
  await stays(tab);
  release();
  await reloads(tab);
  await tab.page.locator('#messages > li', { hasText: 'the hills' }).locator('.shot').waitFor();
});

const escape = page => page.keyboard.press('Escape');
const obstacles = {
  'a dialog': ['/lobby', page => page.keyboard.press('Control+k'), escape],
  'a menu': ['/lobby', page => page.locator('.head [popovertarget]').first().click(), escape],
  'text in a form': [
    '/-/rooms',
    page => page.locator('#lt input[name=q]:visible').last().fill('x'),
    page => page.locator('#lt input[name=q]:visible').last().fill(''),
  ],
};
for (const [name, [path, begin, end]] of Object.entries(obstacles)) {
  test(`it waits for ${name}`, limit, async () => {
    const tab = await visitOutdated(path);
    await begin(tab.page);
    await stays(tab);
    await end(tab.page);
    await reloads(tab);
  });
}

test('the settings only offer to reload', limit, async () => {
  const tab = await visitOutdated('/-/settings');
  await stays(tab);
  await offer(tab).getByRole('button').click();
  await reloads(tab);
  assert.equal(await offer(tab).count(), 0);
});

test(
  'it reloads once for a release, although a proxy brings the old script again',
  limit,
  async () => {
    const tab = await visitOutdated('/lobby', { staysOld: true });
    await leaveUnseen(tab);
    await reloads(tab);
    await offer(tab).waitFor();
    await tab.mark();
    const { probes } = tab;
    await leaveUnseen(tab);
    await until('the page has looked three times', () => tab.probes >= probes + 3);
    await tab.assertSamePage();
  },
);

test('it runs no script of another release, and says so after a click', limit, async () => {
  const tab = await visitOutdated('/lobby', { hasScripts: false });
  const refused = tab.page.waitForResponse(/rare_forward\.js/);
  await tab.page.locator('#messages > li').last().hover();
  await tab.page.getByRole('button', { name: 'More actions' }).click();
  await tab.page.getByRole('menuitem', { name: 'Forward' }).click();
  assert.equal((await refused).status(), 404);
  await offer(tab).getByText('Your last click needs the new version.').waitFor();
  if (process.env.LIVETEA_PICTURES)
    await tab.page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/outdated.png` });
  await tab.assertSamePage();
});

test('it loads all its scripts while some node has them', limit, async () => {
  const tab = await visitOutdated('/lobby');
  await tab.hasAllScripts();
  await tab.page.route(/rare_/, route => route.fulfill({ status: 404 }));
  await tab.page.locator('#messages > li').last().hover();
  await tab.page.getByRole('button', { name: 'More actions' }).click();
  await tab.page.getByRole('menuitem', { name: 'Forward' }).click();
  await tab.page.locator('dialog[open]').waitFor();
});

test('a file that waits for such a script is sent after the reload', limit, async () => {
  const tab = await visitOutdated('/lobby', { hasScripts: false });
  await tab.page.route(/rare_prepare\.js@1\?/, route =>
    route.continue({ url: route.request().url().replace('@1', '') }),
  );
  await choose(tab, picture);
  await tab.type('more hills');
  await tab.page.keyboard.press('Enter');
  await leaveUnseen(tab);
  await reloads(tab);
  await tab.page.locator('#messages > li', { hasText: 'more hills' }).locator('.shot').waitFor();
});

/* Kills the page's node, and waits until the page has moved. */
async function losesNode(tab) {
  tab.expectsLoss().expected.push(/ERR_CONNECTION_REFUSED|status of 503/);
  await tab.type('a draft');
  const since = Date.now();
  await node.kill();
  await tab.backSince(since);
}

test('after a move, it waits until its own address works again', limit, async () => {
  const tab = await visitOutdated('/lobby');
  await losesNode(tab);
  const { probes } = tab;
  await leaveUnseen(tab);
  await until('the page has looked three times', () => tab.probes >= probes + 3);
  await tab.assertSamePage();
  await node.start().ready();
  await reloads(tab);
  assert.equal(tab.page.url(), `${node.url}/lobby`);
  assert.equal(await tab.text, 'a draft');
});

/* Resolves to the new node once the page has moved there. */
async function replaceOnlyNode(grown, tab) {
  const [first] = grown.nodes;
  const second = await grown.startNode();
  await admit(grown, second);
  await tab.hasAllScripts();
  await transferTo(grown, second);
  first.expectedEnd = true;
  await remove(grown, first.name);
  await first.ended;
  // After a restart, the second node knows nothing of the page's origin.
  await second.stop();
  const since = Date.now();
  await second.start().ready();
  await tab.backSince(since);
  return second;
}

test('a page outlives the only node that it was loaded with', limit, async t => {
  const grown = await startTeam({ nodes: 1 });
  t.after(() => grown.down());
  const [first] = grown.nodes;
  const tab = await browser.visit(first.url, '/lobby', { name: 'Kari', team: grown, isNew: true });
  const { page } = tab;
  tab.expectsLoss().expected.push(/Failed to load resource/);
  await tab.mark();
  await tab.type('a draft');
  const second = await replaceOnlyNode(grown, tab);
  await tab.assertSamePage();

  // That node takes no form from this page, so the draft stays in this tab.
  await page.locator('.foot .me').click();
  const opened = tab.context.waitForEvent('page');
  await page.getByRole('button', { name: 'Settings', exact: true }).click();
  await (await opened).waitForURL(`${second.url}/-/settings`);
  assert.equal(await tab.text, 'a draft');

  const { origin_token: token } = tab.received.findLast(frame => frame[4].response?.nodes)[4]
    .response;
  const allows = async (origin, shown) =>
    'access-control-allow-origin' in
    (await request(`${second.url}/readyz?origin_token=${shown}`, { headers: { origin } })).headers;
  assert.equal(await allows(first.url, token), true);
  assert.equal(await allows(first.url, token.slice(0, -2)), false);
  assert.equal(await allows('http://stranger.example', token), false);
});

test('a visitor can sign out after that, too', limit, async t => {
  const grown = await Cluster.start({ nodes: 1 });
  t.after(() => grown.down());
  const tab = await browser.visit(grown.nodes[0].url, '/', { name: 'Kari', isNew: true });
  tab.expectsLoss().expected.push(/Failed to load resource/);
  const second = await replaceOnlyNode(grown, tab);
  await tab.page.locator('#rename summary').click();
  await tab.page.getByRole('button', { name: 'Sign out' }).click();
  await tab.page.waitForURL(`${second.url}/`);
  await tab.page.locator('#name-form').waitFor();
});

test('only the address of a member gets an origin token', limit, async () => {
  const page = await Page.open(node.url, '/lobby', {
    cookie: await cookiesOf(cluster, 'Kari', node.url),
  });
  async function tokenFor(host) {
    const headers = { host, origin: `http://${host}`, cookie: page.cookie };
    const ws = new WebSocket(node.url.replace('http', 'ws') + page.socketPath, { headers });
    await once(ws, 'open');
    const view = await View.join(page, { socket: new Socket(node.url, ws) });
    const replies = [];
    ws.on('message', frame => replies.push(JSON.parse(frame)));
    ws.send(JSON.stringify(['90', '90', 'say', 'phx_join', { session: page.session }]));
    await until('the topic is joined', () => replies.some(frame => frame[1] === '90'));
    ws.send(JSON.stringify(['90', '91', 'say', 'resume_token', {}]));
    const reply = await until('the reply', () => replies.find(frame => frame[1] === '91'));
    await view.close();
    return reply[4].response.origin_token;
  }
  assert.notEqual(await tokenFor(new URL(node.url).host), '');
  assert.equal(await tokenFor('127.0.0.9:8000'), '');
});

test('a page that was signed with a deleted secret offers to sign in', limit, async () => {
  const tab = await browser.visit(node.url, '/lobby', { name: 'Kari', team: cluster });
  tab.expectsLoss().expected.push(/ERR_CONNECTION|status of (401|503)/);
  await tab.type('a draft');
  for (const one of cluster.nodes) await one.stop();
  fs.writeFileSync(cluster.secretFile, `${'5e'.repeat(32)}\n`);
  for (const one of cluster.nodes) one.start();
  await cluster.ready();
  await tab.page.locator('.strip.lost').getByRole('link', { name: 'Sign in again' }).click();
  await tab.page.fill('#login', 'kari');
  await tab.page.fill('#password', password);
  await tab.page.keyboard.press('Enter');
  await tab.connected();
  await becomes(() => tab.text, 'a draft');
});

// This one is last, because it leaves a node dead.
test('if its own address is dead, the button reloads it at another node', limit, async () => {
  const tab = await visitOutdated('/lobby', { hasScripts: false });
  await losesNode(tab);
  const url = `http://${await tab.server()}/lobby`;
  await offer(tab).getByRole('button').click();
  await tab.page.waitForURL(url);
  await tab.connected();
  await becomes(() => tab.text, 'a draft');
});
