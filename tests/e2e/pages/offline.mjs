// The chat without a connection: clicks, the offline page, and drafts on their way to another node.
// Browsers allow a service worker on names below localhost, and treat each as a site of its own.
import assert from 'node:assert/strict';
import http from 'node:http';
import { after, afterEach, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { BrowserLink } from '../../lib/browser_link.mjs';
import { Cluster, freePorts } from '../../lib/cluster.mjs';
import { postForm } from '../../lib/http.mjs';
import { onlyInRelease } from '../../lib/scope.mjs';
import { addRooms, enable, must, password, tokenOf } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const phone = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
const hosts = [1, 2, 3].map(number => `tea-${number}.localhost`), plainHost = 'plain.test';
const failedRequest = /Failed to load resource|Cross-Origin Request Blocked|ServiceWorker/;
let cluster, browser, one, two, three, front, plainUrl, asked, deadPort;

/* A proxy in front of the first node. It records requests, and `front.answer` may take them. */
async function startFront() {
  const server = http.createServer((request, response) => {
    if (server.answer?.(request, response)) return;
    const { url: path, method, headers } = request;
    request.pipe(http.request({ port: one.httpPort, host: '127.0.0.1', path, method, headers }, got => {
      asked.push({ path, headers, encoding: got.headers['content-encoding'] });
      got.pipe(response.writeHead(got.statusCode, got.headers));
    }).on('error', () => response.destroy()));
  });
  await new Promise(done => { server.listen(0, '127.0.0.1', done); });
  return Object.assign(server, { httpPort: server.address().port });
}

/* New connections to these nodes go to `target`, and the open ones end. */
function lead(nodes, target) {
  for (const node of nodes) {
    node.link.node = target ?? node;
    node.link.latency = 0;
    node.link.restore();
  }
}
const cut = (...nodes) => lead(nodes, { httpPort: deadPort });
const mend = (...nodes) => lead(nodes);

before(async () => {
  [deadPort] = await freePorts(1);
  cluster = await Cluster.prepare({ nodes: 3, options: ['--chat-rate', '0'] });
  [one, two, three] = cluster.nodes;
  for (const [i, node] of cluster.nodes.entries()) node.link = await BrowserLink.open(node, hosts[i]);
  plainUrl = one.link.url.replace(hosts[0], plainHost);
  for (const node of cluster.nodes) node.start(['--http-public-url', node.link.url, '--http-allowed-origins', plainUrl]);
  await cluster.ready();
  await until("the nodes know each other's addresses", async () =>
    (await Promise.all(cluster.nodes.map(node => node.status()))).every(({ members }) => members.every(member => member.http)));
  asked = [];
  front = await startFront();
}, limit);

after(async () => {
  front?.closeAllConnections();
  front?.close();
  await cluster?.down();
}, limit);

function inBrowser(kind) {
  before(async () => { browser = await Browser.start({ kind, hosts: [plainHost] }); }, limit);
  after(() => browser?.stop(), limit);
  afterEach(async () => {
    for (const tab of browser.tabs) await tab.context.close().catch(() => {});
    front.answer = null;
    mend(one, two, three);
  }, limit);
}

/* Opens a page on the first node, and waits for its service worker if it can have one. */
async function visit(path, { base = one.link.url, name = 'Kari', ...options } = {}) {
  const tab = await browser.visit(base, path, { name, team: cluster.hasAccounts && cluster, ...options });
  tab.expectsLoss().expected.push(failedRequest);
  await until('the worker runs', () => tab.page.evaluate(() => !navigator.serviceWorker || !!navigator.serviceWorker.controller));
  return tab;
}

async function lose(tab) {
  cut(one, two, three);
  await tab.page.locator('.lost').waitFor();
}

const reload = tab => tab.page.evaluate(() => location.reload());
const isOffline = tab => tab.page.locator('#offline').waitFor();
const reaches = (tab, url) => until(`the page is ${url}`, async () => assert.equal(await tab.page.evaluate(() => location.href.split('?')[0]), url) ?? true, 30_000);
const hasDraft = (tab, text) => until(`the box has "${text}"`, async () => assert.equal(await tab.text, text) ?? true);
const stored = tab => tab.page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
const post = async (room, text, more) => must(two, `POST /api/rooms/${room}/messages`, await tokenOf(cluster, 'Ola'), { text, ...more });

async function copiesOf(text, room = 'lobby') {
  const { messages } = await must(two, `GET /api/rooms/${room}/messages`, cluster.hasAccounts && await tokenOf(cluster, 'Ola'));
  return messages.filter(message => message.text === text).length;
}

/* A page waits only briefly for the node that has its drafts, and the next one tries again. */
const fetchesDraft = (tab, url, text) => until(`"${text}" has returned`, async () => {
  await tab.open(url);
  return await tab.text === text;
}, 30_000);

async function signIn(tab, login) {
  await tab.page.fill('#login', login);
  await tab.page.fill('#password', password);
  await tab.page.getByRole('button', { name: 'Sign in', exact: true }).click();
  await tab.connected();
}

/* Leaves an unsent message and a draft, and reloads while only the second node lives. */
async function moveToSecond(tab, message, draft) {
  await lose(tab);
  await tab.type(`${message}\n${draft}`);
  await reload(tab);
  await isOffline(tab);
  mend(two);
}

describe('without accounts', () => {
  inBrowser('chromium');

  test('a visitor gets their drafts at another host under the same name', limit, async () => {
    const tab = await visit('/lobby');
    await moveToSecond(tab, 'from a visitor', 'half');
    await reaches(tab, `${two.link.url}/lobby`);
    await hasDraft(tab, 'Kari'); // the form for the name
    await tab.page.getByRole('button', { name: 'Continue' }).click();
    await tab.sees('from a visitor');
    await hasDraft(tab, 'half');
    // The first host still has the message, and there the visitor has another id.
    mend(one);
    await fetchesDraft(tab, `${one.link.url}/lobby`, 'half');
    await until('it is not shown as failed', async () => !(await stored(tab)).includes(' message '));
    assert.equal(await copiesOf('from a visitor'), 1);
  });

  test('a visitor with another name gets none of them', limit, async () => {
    const tab = await visit('/lobby');
    await tab.takeName(two.link.url, 'Ola');
    await moveToSecond(tab, 'not for Ola', 'secret');
    await reaches(tab, `${two.link.url}/lobby`);
    await tab.connected();
    await tab.say('by Ola');
    assert.doesNotMatch(await stored(tab), /not for Ola|secret/);
    assert.equal(await copiesOf('not for Ola'), 0);
  });

  test('a name that is given without a connection is taken after reconnecting', limit, async () => {
    const tab = (await browser.visit(plainUrl, '/lobby')).expectsLoss();
    tab.expected.push(failedRequest);
    await lose(tab);
    await tab.type('Ingrid\n');
    await tab.page.locator('[data-wish]').waitFor();
    mend(two);
    await tab.page.locator('.foot .me', { hasText: 'Ingrid' }).waitFor();
  });
});

let thread;
async function withAccounts() {
  if (cluster.hasAccounts) return;
  await enable(cluster);
  await addRooms(cluster, 'Kari', ['design', 'ops']);
  ({ number: thread } = await post('lobby', 'Lunch?'));
  await post('lobby', 'At noon', { thread });
  await post('design', 'A new logo');
}

describe('clicks', () => {
  before(withAccounts, limit);
  inBrowser('chromium');

  test('each click stays in the chat, and its page opens after reconnecting', limit, async () => {
    const tab = await visit('/lobby', { base: plainUrl }), { page } = tab;
    await tab.mark();
    for (const [act, path] of [
      [() => page.locator(`#messages a[href$="/thread/${thread}"]`).first().click(), `/lobby/thread/${thread}`],
      [() => page.locator('.seek').click(), '/-/search'],
      [() => page.keyboard.press('Control+k').then(() => page.keyboard.type('ops\n')), '/ops'],
      [() => page.locator('.side a[href="/design"]').click(), '/design'],
      [() => page.evaluate(() => history.back()), '/ops']]) {
      await lose(tab);
      await act();
      await tab.assertSamePage();
      mend(one);
      await page.locator('[data-wish], .opening').first().waitFor({ state: 'detached' });
      await tab.connected();
      await reaches(tab, plainUrl + path);
      await tab.assertSamePage();
    }
    await page.locator('.head h1', { hasText: 'ops' }).waitFor();
    await page.locator('.seek').click();
    await page.locator('#q').waitFor();
    await lose(tab);
    await page.locator('#q').fill('logo');
    await page.keyboard.press('Enter');
    mend(one);
    await page.waitForURL(/q=logo/);
    await tab.assertSamePage();
    await lose(tab);
    await page.locator('.foot .me').click();
    await tab.assertSamePage();
    mend(one);
    await page.waitForURL('**/-/settings'); // the first node has two names, and either may win
  });

  test('a visited room is shown without a connection, and takes messages', limit, async () => {
    const tab = await visit('/design', { base: plainUrl }), { page } = tab;
    await page.locator('.side a[href="/lobby"]').click();
    await page.locator('#messages', { hasText: 'Lunch?' }).waitFor();
    await lose(tab);
    await page.locator('.side a[href="/design"]').click();
    assert.match(await coverText(tab), /A new logo/);
    await page.keyboard.type('typed on the copy\n');
    assert.match(await coverText(tab), /A new logo.*(Kari|You)typed on the copy/s);
    mend(one);
    await tab.sees('typed on the copy');
    assert.deepEqual([await copiesOf('typed on the copy', 'design'), await copiesOf('typed on the copy')], [1, 0]);
  });

  for (const hasApi of [true, false]) {
    test(`Back's menu waits for its entry, ${hasApi ? 'with' : 'without'} the Navigation API`, limit, async () => {
      const tab = await visit('/-/threads', { base: plainUrl }), { page } = tab;
      if (!hasApi) await page.addInitScript(() => Object.defineProperty(window, 'navigation', { value: undefined }));
      await tab.open(`${plainUrl}/lobby`);
      for (const path of ['/design', '/-/threads', '/-/later', '/ops']) {
        await page.locator(`.side a[href="${path}"]`).click();
        await reaches(tab, plainUrl + path);
      }
      await lose(tab);
      await page.evaluate(() => history.go(-4));
      await page.locator('[data-wish="/lobby"]').waitFor();
      await reaches(tab, `${plainUrl}/ops`);
      mend(one);
      await page.locator('#log[data-room="/lobby"]').waitFor();
      await reaches(tab, `${plainUrl}/lobby`);
    });
  }

  test('Back without a connection adds no entry to the history', limit, async () => {
    const tab = await visit('/lobby', { base: plainUrl }), { page } = tab;
    for (const path of ['/design', '/ops']) {
      await page.locator(`.side a[href="${path}"]`).click();
      await reaches(tab, plainUrl + path);
    }
    await lose(tab);
    await page.evaluate(() => history.back());
    await page.locator('[data-wish]').waitFor();
    await reaches(tab, `${plainUrl}/ops`);
    mend(one);
    await tab.sees('A new logo');
    await page.locator('.cover').waitFor({ state: 'detached' });
    await page.evaluate(() => history.back());
    await reaches(tab, `${plainUrl}/lobby`);
  });

  test('a message for a room that waits outlasts a reload, and is not held up', limit, async () => {
    const { room } = await must(two, 'POST /api/rooms', await tokenOf(cluster, 'Ola'),
      { name: 'Plans', private: true, members: ['kari'] });
    await cluster.level();
    const tab = await visit('/lobby'), { page } = tab;
    await lose(tab);
    await page.locator(`.side a[href="/${room}"]`).click();
    await page.keyboard.type('for the plans\n');
    await reload(tab);
    await isOffline(tab);
    assert.doesNotMatch(await stored(tab), / sender/, 'the old page keeps its turn to send');
    assert.deepEqual(await page.locator('h2').allInnerTexts(), ['lobby', 'Plans']);
    mend(one);
    await until('it is sent', () => copiesOf('for the plans', room));
  });

  test('writing on cancels a click that waits', limit, async () => {
    const tab = await visit('/lobby', { base: plainUrl });
    await lose(tab);
    await tab.page.locator('.foot .me').click();
    await tab.type('I stay\n');
    mend(one);
    await tab.sees('I stay');
    await tab.say('still here');
  });

  test('a phone reaches its rooms without a connection, and can return', limit, async () => {
    const tab = await visit('/lobby', { base: plainUrl, ...phone }), { page } = tab;
    await tab.mark();
    await lose(tab);
    await page.locator('.back').tap();
    await page.locator('.side a[href="/ops"]').tap();
    assert.match(await coverText(tab), /ops/);
    await page.touchscreen.tap(20, 28); // the cover's arrow
    await page.locator('.side a[href="/design"]').tap();
    mend(one);
    await tab.sees('A new logo');
    await page.locator('.cover').waitFor({ state: 'detached' });
    await tab.assertSamePage();
  });

  test('on a slow link, a tap on a room shows its name before the answer', limit, async () => {
    const tab = await visit('/', { base: plainUrl, isPatient: true, ...phone });
    one.link.losesAnswers = true;
    await tab.page.locator('#home a[href="/design"]').tap();
    assert.match(await coverText(tab), /design/);
    assert.equal(await tab.page.locator('body.opening').count(), 1);
    mend(one);
    await tab.sees('A new logo');
    await tab.page.locator('.cover, body.opening').first().waitFor({ state: 'detached' });
  });

  test('a page that has lost its room meanwhile loads from the living node', limit, async () => {
    const ola = await tokenOf(cluster, 'Ola');
    const { room } = await must(two, 'POST /api/rooms', ola, { name: 'brief', private: true, members: ['kari'] });
    await cluster.level();
    const tab = await visit(`/${room}`, { base: plainUrl });
    await lose(tab);
    await must(two, `DELETE /api/rooms/${room}/members/kari`, ola);
    mend(two);
    await reaches(tab, `${two.link.url}/-/sign-in`);
    assert.equal(new URL(tab.page.url()).searchParams.get('back'), `/${room}`);
  });

  test('after a move, Settings and the way back keep the draft', limit, async () => {
    const tab = await visit('/design', { base: plainUrl }), { page } = tab;
    await tab.signIn(cluster, two.link.url, 'Kari');
    await tab.type('a draft "<b>" 茶');
    cut(one, three);
    await until('the page has moved', async () => await tab.server() === two.link.host);
    await tab.connected();
    await page.locator('.foot .me').click();
    await page.getByRole('button', { name: 'Settings', exact: true }).click();
    await reaches(tab, `${two.link.url}/-/settings`);
    await page.evaluate(() => history.back());
    await reaches(tab, `${two.link.url}/design`);
    await hasDraft(tab, 'a draft "<b>" 茶');
    mend(one);
    await fetchesDraft(tab, `${plainUrl}/design`, 'a draft "<b>" 茶');
  });
});

/* The cover is a closed shadow tree, which only the browser's tools can read. */
async function coverText({ context, page }) {
  await page.locator('.cover').waitFor();
  const tools = await context.newCDPSession(page), { root } = await tools.send('DOM.getDocument', { depth: -1, pierce: true });
  const textOf = (node, isIn) => (isIn ? node.nodeValue : '') + [...node.children ?? [], ...node.shadowRoots ?? []]
    .map(child => textOf(child, isIn || child.shadowRootType === 'closed')).join('');
  return textOf(root, false);
}

for (const kind of ['chromium', 'firefox']) describe(`the offline page in ${kind}`, kind === 'firefox' ? onlyInRelease : {}, () => {
  before(withAccounts, limit);
  inBrowser(kind);

  test('it shows drafts and unsent messages, and stores no other text and no token', limit, async () => {
    const tab = await visit('/lobby'), { page } = tab;
    const tokens = await page.evaluate(() => [document.querySelector('#lt').dataset.phxSession, document.querySelector('[name=csrf-token]').content]);
    await lose(tab);
    await tab.type(`unsent in ${kind}\nhalf <b>`);
    await reload(tab);
    await isOffline(tab);
    assert.match(await page.locator('li').innerText(), new RegExp(`unsent in ${kind}\\s+Not sent yet`));
    assert.equal(await page.locator('textarea').inputValue(), 'half <b>');
    await page.locator('textarea').fill(`written offline in ${kind}`);
    await page.keyboard.press('Enter');
    await page.keyboard.type('more');
    const all = await stored(tab);
    for (const text of ['Lunch?', ...tokens]) assert.ok(!all.includes(text), text);
    assert.deepEqual(await page.evaluate(() => caches.keys()), []);
    mend(one);
    await tab.connected();
    await tab.sees(`written offline in ${kind}`);
    assert.deepEqual((await tab.texts()).slice(-2), [`unsent in ${kind}`, `written offline in ${kind}`]);
    await hasDraft(tab, 'more');
  });

  test('it goes to a living node, where the drafts outlast signing in', limit, async () => {
    const tab = await visit('/lobby');
    await tab.page.evaluate(() => localStorage.setItem('livetea-device', 'dark'));
    await moveToSecond(tab, `carried in ${kind}`, 'half');
    await reaches(tab, `${two.link.url}/-/sign-in`);
    await tab.page.locator('html[data-device=dark]').waitFor();
    await signIn(tab, 'kari');
    await tab.sees(`carried in ${kind}`);
    await hasDraft(tab, 'half');
    mend(one);
    await fetchesDraft(tab, `${one.link.url}/lobby`, 'half');
    await until('the first node has confirmed it too', async () => !(await stored(tab)).includes(' message '));
    assert.deepEqual([await tab.text, await copiesOf(`carried in ${kind}`)], ['half', 1]);
    await tab.open(`${two.link.url}/lobby`);
    assert.equal(await tab.text, '', 'the draft has returned, and left no copy');
  });

  test('drafts return from two nodes further on, but not one that was sent', limit, async () => {
    const tab = await visit('/lobby');
    for (const node of [two, three]) await tab.signIn(cluster, node.link.url, 'Kari');
    await moveToSecond(tab, `first in ${kind}`, `second in ${kind}`);
    await reaches(tab, `${two.link.url}/lobby`);
    await tab.connected();
    await tab.box.press('Enter');
    await tab.sees(`second in ${kind}`);
    await tab.open(`${two.link.url}/design`);
    await tab.type('begun at the second');
    await until('the worker runs', () => tab.page.evaluate(() => !!navigator.serviceWorker.controller));
    cut(two);
    mend(three);
    await reload(tab);
    await reaches(tab, `${three.link.url}/design`);
    await hasDraft(tab, 'begun at the second');
    // While the second node is down, the first address works without those drafts.
    mend(one);
    await tab.open(`${one.link.url}/design`);
    assert.equal(await tab.text, '');
    mend(two);
    await fetchesDraft(tab, `${one.link.url}/design`, 'begun at the second');
    await tab.open(`${one.link.url}/lobby`);
    assert.deepEqual([await tab.text, await copiesOf(`second in ${kind}`)], ['', 1]);
  });

  test('the search for drafts ends if two nodes name each other', limit, async () => {
    const tab = await visit('/lobby');
    // So it is after a move from the third node to the second, and a way back that failed.
    for (const [node, next] of [[three, two], [two, three], [one, two]]) {
      await tab.signIn(cluster, node.link.url, 'Kari');
      await tab.open(`${node.link.url}/lobby`);
      if (node === three) await tab.type('at the third');
      await tab.page.evaluate(url => {
        const key = Object.keys(localStorage).find(name => name.endsWith(' offline'));
        localStorage.setItem(key.replace(/offline$/, 'away'), url);
      }, next.link.url);
    }
    await fetchesDraft(tab, `${one.link.url}/lobby`, 'at the third');
  });

  test('it takes the place of a silent node and of the error page of a proxy', limit, async () => {
    const tab = await visit('/design');
    await tab.type('kept');
    for (const status of [0, 502, 503]) {
      front.answer = (request, response) => !status || response.writeHead(status, { 'content-type': 'text/html' }).end('<h1>Sorry</h1>');
      cut(two, three);
      lead([one], front);
      await reload(tab);
      await isOffline(tab);
      mend(one);
      await tab.connected(30_000);
      await hasDraft(tab, 'kept');
    }
  });

  test('a page that another site opens through the worker is not compressed (S-68)', limit, async () => {
    const tab = await visit('/lobby'), { page } = tab;
    front.answer = ({ url }, response) => url === '/outside' &&
      response.writeHead(200, { 'content-type': 'text/html' }).end(`<a rel=noreferrer href="${one.link.url}/design">go</a>`);
    lead([one], front);
    const encodingAfter = async act => {
      asked.length = 0;
      await act();
      return (await until('the room is requested', () => asked.find(({ path }) => path === '/design'))).encoding;
    };
    const fromOutside = async () => {
      await page.goto(`http://127.0.0.1:${front.httpPort}/outside`);
      await page.locator('a').click();
    };
    if (kind === 'chromium') assert.equal(await encodingAfter(() => page.goto(`${one.link.url}/design`)), 'gzip');
    assert.equal(await encodingAfter(fromOutside), undefined);
    // The same if the offline page was shown on the way.
    cut(one, two, three);
    await fromOutside();
    await isOffline(tab);
    assert.equal(await encodingAfter(() => lead([one], front)), undefined);
  });

  test('a form in the settings stays, and says that it was not sent', limit, async () => {
    const tab = await visit('/lobby'), { page } = tab;
    await page.goto(`${one.link.url}/-/settings`);
    const field = page.locator('#name'), save = () => field.press('Enter', { noWaitAfter: true });
    await field.fill('Kari Moe');
    cut(one, two, three);
    await save();
    await page.getByText('The server did not respond').waitFor();
    assert.equal(await field.inputValue(), 'Kari Moe');
    mend(one);
    await field.fill('Kari');
    await save();
    await page.locator('.said:not(.bad)').first().waitFor();
  });

  if (kind === 'firefox') return;

  test('an app that starts offline on a phone has a box for its last room', limit, async () => {
    const first = await visit('/design', phone), tab = await browser.tab({ like: first }), { page } = tab;
    tab.expectsLoss().expected.push(failedRequest);
    await first.page.close();
    cut(one, two, three);
    await page.goto(one.link.url);
    await page.getByLabel('Message to design').tap();
    await page.keyboard.type('two\nlines');
    await tab.accessible();
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), phone.viewport.width);
    await page.getByRole('button', { name: 'Send' }).tap();
    await page.locator('li', { hasText: 'Not sent yet' }).waitFor();
    mend(one);
    await until('it is sent', () => copiesOf('two\nlines', 'design'));
  });

  test('a slow node still opens its page', limit, async () => {
    const tab = await visit('/lobby');
    cut(two, three);
    one.link.latency = 2500;
    await tab.mark();
    await reload(tab);
    await isOffline(tab);
    await tab.page.locator('#messages').waitFor({ timeout: deadline(40_000) });
  });

  test('another person gets no drafts, at the other node or on the offline page', limit, async () => {
    const tab = await visit('/lobby');
    await moveToSecond(tab, 'only as Kari', 'secret');
    await reaches(tab, `${two.link.url}/-/sign-in`);
    await signIn(tab, 'ola');
    await tab.say('as Ola');
    assert.doesNotMatch(await stored(tab), /only as Kari|secret/);
    // Her session ends at the first node, which still has the message.
    await tab.context.clearCookies();
    mend(one);
    await tab.page.goto(`${one.link.url}/lobby`);
    await tab.page.waitForURL(/sign-in/);
    cut(one, two);
    await tab.page.goto(`${one.link.url}/lobby`);
    await isOffline(tab);
    assert.equal(await tab.page.locator('section').count(), 0);
    assert.equal(await copiesOf('only as Kari'), 0);
  });

  test('drafts are taken only from a page of the cluster (S-69)', limit, async () => {
    const fields = { back: '//elsewhere.test', drafts: '"><script>' };
    for (const headers of [{}, { origin: 'null' }, { origin: 'http://elsewhere.test' }]) {
      assert.equal((await postForm(`${two.url}/session`, fields, headers)).status, 403);
    }
    const { status, text, headers } = await postForm(`${two.url}/session`, fields, { origin: one.link.url });
    assert.deepEqual([status, headers['set-cookie']], [200, undefined]);
    assert.match(text, /id="arrival" href="\/" data-drafts="&quot;&gt;&lt;script&gt;"/);
  });

  test('drafts arrive with an invalid token too, but the session does not', limit, async () => {
    const fields = { drafts: 'half', _csrf_token: 'stale', session: 'expired' };
    const { status, text, headers } = await postForm(`${two.url}/session`, fields, { origin: one.link.url });
    assert.deepEqual([status, headers['set-cookie']], [200, undefined]);
    assert.match(text, /data-drafts="half"/);
  });

  test('the page after the drafts have arrived is not compressed (S-68)', limit, async () => {
    const tab = await visit('/design', { base: two.link.url });
    await tab.signIn(cluster, one.link.url, 'Kari');
    lead([one], front);
    cut(two, three);
    asked.length = 0;
    await reload(tab);
    const { encoding } = await until('the room is requested', () => asked.find(({ path }) => path === '/design'));
    assert.equal(encoding, undefined);
  });

  test('a new release brings its own offline page', limit, async () => {
    const tab = await visit('/lobby'), worker = await (await fetch(`${one.url}/assets/sw.js`)).text();
    front.answer = ({ url }, response) => url === '/assets/sw.js' && response.writeHead(200,
      { 'content-type': 'text/javascript; charset=utf-8', 'service-worker-allowed': '/' }).end(worker.replace('No connection', 'Newer'));
    cut(two, three);
    lead([one], front);
    await tab.page.addInitScript(() => navigator.serviceWorker.addEventListener('controllerchange', () => { window.isNew = true; }));
    await tab.page.goto(`${one.link.url}/-/settings`);
    await until('the new worker runs', () => tab.page.evaluate(() => window.isNew), 30_000);
    cut(one);
    await reload(tab);
    await tab.page.getByRole('heading', { name: 'Newer' }).waitFor();
  });
});
