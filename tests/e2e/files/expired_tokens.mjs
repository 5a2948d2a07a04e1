// Pages that have moved to another node, whose clock then jumps past the end of their file tokens.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { download, png, upload } from '../../lib/files.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { addRooms, cookiesOf, must, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const WIDTH = 37;
const limit = { timeout: deadline(90_000) };
const clock = new NodeClock();
const tabs = {}; // by room
let cluster, browser, node, ola;

const uploaded = async () =>
  (await upload(node, 'leaf.png', png(WIDTH, 32), { token: ola })).upload;
const post = (room, body) => must(node, `POST /api/rooms/${room}/messages`, ola, body);
const firstFileToken = tab =>
  tab.received.find(one => one[4]?.response?.seconds)?.[4].response.token;
const shows = (tab, selector) =>
  becomes(
    () =>
      tab.page.locator(selector).evaluateAll(all => all.map(one => one.naturalWidth ?? one.width)),
    [WIDTH],
  );

/* As if the nodes had different host names. The page learns of the expiry from a failed request. */
async function dropCookie(tab) {
  await tab.context.clearCookies();
  tab.expected.push(/^Failed to load resource/);
}

describe('file tokens that end early', { skip: NodeClock.skip }, () => {
  before(async () => {
    [cluster, browser] = await Promise.all([
      startTeam({ nodes: 3, env: clock.env }),
      Browser.start(),
    ]);
    const [own] = cluster.nodes;
    node = own;
    const rooms = ['cookie', 'picture', 'emoji'];
    ola = await tokenOf(cluster, 'Ola');
    await tokenOf(cluster, 'Kari');
    await addRooms(cluster, 'Kari', rooms);
    await must(node, 'PUT /api/emoji/leaf', ola, { upload: await uploaded() });
    await cluster.level();
    for (const room of rooms) {
      const tab = (tabs[room] = (await browser.tab()).expectsLoss());
      await tab.signIn(cluster, own.url, 'Kari');
      await tab.open(`${own.url}/${room}`);
    }
    await own.kill();
    [node] = cluster.up;
    for (const room of rooms)
      await until('it has a token', () => firstFileToken(tabs[room]), 30_000);
    clock.pass(20);
  }, limit);
  after(() => tearDown(browser, cluster), limit);

  test('with a cookie for that node, no request fails', limit, async () => {
    await post('cookie', { files: [await uploaded()] });
    await shows(tabs.cookie, '.shot img');
    assert.deepEqual(tabs.cookie.complaints, []);
  });

  test("the token reads nothing alone, and does not help another person's cookie", async () => {
    const { number } = await post('lobby', { files: [await uploaded()] });
    const { files } = await must(node, `GET /api/rooms/lobby/messages/${number}`, ola);
    const url = `${files[0].url}?token=${firstFileToken(tabs.cookie)}`;
    assert.equal((await download(node, url)).status, 401);
    const cookie = await cookiesOf(cluster, 'Ola', node.url);
    const { status, headers } = await download(node, url, { headers: { cookie } });
    assert.deepEqual([status, headers['cross-origin-resource-policy']], [200, 'same-site']);
  });

  test('without a cookie, a picture loads with a new token', limit, async () => {
    await dropCookie(tabs.picture);
    await post('picture', { files: [await uploaded()] });
    await shows(tabs.picture, '.shot img');
  });

  test('a file that fails for another reason does not restart the others', limit, async () => {
    const { page } = tabs.picture;
    const link = () => page.locator('.shot').first().getAttribute('href');
    const before = await link();
    await page.route('**/files/**', route => route.abort());
    await post('picture', { files: [await uploaded()] });
    await page.locator('.files .file').waitFor();
    assert.equal(await link(), before);
  });

  test('without a cookie, an emoji loads with a new token', limit, async () => {
    await dropCookie(tabs.emoji);
    await post('emoji', { text: 'A :leaf: fell' });
    await shows(tabs.emoji, '#messages team-emoji [part=picture]');
  });
});
