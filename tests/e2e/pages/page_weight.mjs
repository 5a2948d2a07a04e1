// Limits the bytes that a node sends until a room is live, and tests the rules for compression
// (docs/security.md).
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import zlib from 'node:zlib';
import WebSocket from 'ws';
import { request } from '../../lib/http.mjs';
import { must } from '../../lib/team.mjs';
import { hosts, startBrowser, Visits } from '../../lib/visits.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
/* These ceilings include the icons that browsers with windows load. Lower ones would gain little:
 * 30 kB take 0.15 s at 1.6 Mbit/s, once for each release. */
const firstMax = { br: 128_000, gzip: 138_500 };
const NEXT_MAX = 20_500;

let browser;
before(async () => { browser = await startBrowser(); }, limit);
after(() => browser?.stop(), limit);

for (const hasAccounts of [false, true]) {
  describe(hasAccounts ? 'with accounts' : 'without accounts', () => {
    let visits, node, hidden, cookie, tokens;

    before(async () => {
      visits = new Visits(browser);
      ({ node, hidden, cookie, tokens } = await visits.start({ hasAccounts }));
    }, limit);
    after(() => visits?.stop(), limit);

    const get = (path, headers) => request(node.url + path, { headers: { cookie, 'accept-encoding': 'gzip', ...headers } });

    for (const [encoding, host] of Object.entries(hosts)) {
      test(`a room is light on the first visit and on the next, with ${encoding}`, limit, async context => {
        const { first, next } = await visits.weigh(host);
        context.diagnostic(`first visit ${first} bytes, next ${next}`);
        assert.ok(first <= firstMax[encoding], `first visit: ${first}`);
        assert.ok(next <= NEXT_MAX, `next visit: ${next}`);
      });
    }

    test('a compressed page has its tokens uncompressed, and a random length (S-68)', limit, async () => {
      const pages = await Promise.all(Array.from({ length: 8 }, () => get('/launch', { 'sec-fetch-site': 'none' })));
      const [{ bytes }] = pages, html = zlib.gunzipSync(bytes).toString();
      const secrets = [...html.matchAll(/(?:csrf-token" content|_csrf_token" value|data-phx-session)="([^"]+)"/g)].map(match => match[1]);
      assert.equal(secrets.length, hasAccounts ? 5 : 3); // a member's menus have two forms
      secrets.push(html.match(/<style [^>]*nonce="([^"]+)"/)[1]);
      for (const token of secrets) assert.equal(bytes.toString('latin1').split(token).length, html.split(token).length);
      assert.ok(new Set(pages.map(page => page.bytes.indexOf(0, 10))).size > 1, 'the padding varies');
    });

    test('only public rooms are compressed, and not when another site opens them (S-68)', limit, async () => {
      for (const [path, headers] of [['/launch', { 'sec-fetch-site': 'cross-site' }], ['/launch', { 'sec-fetch-site': 'same-site' }],
        ['/launch', { 'accept-encoding': 'identity' }], ['/-/search?q=tea', {}], ['/', {}], ...(hasAccounts ? [[hidden.path, {}]] : [])]) {
        const page = await get(path, headers);
        assert.equal(page.status, 200);
        assert.equal(page.headers['content-encoding'], undefined, `${path} ${JSON.stringify(headers)}`);
        assert.doesNotMatch(page.text, /join-encoding/);
      }
    });

    test('only the first join is compressed, and its token is not (S-68)', limit, async () => {
      const [tab, url] = await visits.newTab(hosts.br), binary = [];
      tab.page.on('websocket', socket => socket.on('framereceived', ({ payload }) => typeof payload === 'string' || binary.push(payload)));
      await tab.open(url);
      await tab.backSince(await tab.expectsLoss().cut());
      await until('both joins are seen', () => tab.received.filter(frame => frame[4].response?.rendered).length === 2);
      const csrf = await tab.page.locator('meta[name=csrf-token]').getAttribute('content');
      await tab.context.close();
      if (tab.kind === 'firefox') return; // it does not report frames
      assert.equal(binary.length, 1);
      assert.ok(binary[0].includes(csrf));
    });

    if (!hasAccounts) return;

    /* Joins as a page's script does, and returns the reply: a Buffer if it is compressed. */
    async function join(path) {
      const { text } = await get(path, { 'accept-encoding': 'identity' });
      const [csrf, session] = [/csrf-token" content="([^"]+)/, /data-phx-session="([^"]+)/].map(pattern => text.match(pattern)[1]);
      const socket = new WebSocket(`${node.url.replace('http', 'ws')}/live/websocket?vsn=2.0.0&_csrf_token=${csrf}`, { headers: { cookie }, origin: node.url });
      await once(socket, 'open');
      socket.send(JSON.stringify(['1', '1', 'lv:lt', 'phx_join', { url: node.url + path, session, params: { _csrf_token: csrf, gzip: true } }]));
      const [data, isBinary] = await once(socket, 'message');
      socket.terminate();
      return isBinary ? data : data.toString();
    }

    test('the join of a private room is not compressed (S-68)', limit, async () => {
      assert.match(await join(hidden.path), /"rendered"/);
    });

    test('lengths do not show whether a guess matches the name of a private room (S-68)', limit, async () => {
      const [guess, other] = ['Plan to buy Kestrel Tea', 'Plan qx7 zwv Jmh4yb Ufg'];
      await must(node, 'POST /api/rooms/lunch/messages', tokens.ola, { text: guess });
      await must(node, 'POST /api/rooms', tokens.ola, { name: `${guess}!`, private: true, members: ['kari'] });
      for (const load of [async () => (await get('/lunch', { 'sec-fetch-site': 'none' })).bytes, () => join('/lunch')]) {
        const sample = async name => {
          await must(node, `PATCH /api/rooms/${hidden.key}`, tokens.kari, { name });
          return until('the sidebar has the name', async () => {
            const bytes = await load(), text = zlib.gunzipSync(bytes).toString();
            return text.split(name).length === (name === guess ? 4 : 2) && { plain: text.length, unpadded: bytes.length - bytes.indexOf(0, 10) };
          });
        };
        // The list of people in the room may change between two samples.
        const [hit, miss] = await until('both texts are equally long', async () => {
          const both = [await sample(guess), await sample(other)];
          return both[0].plain === both[1].plain && both;
        });
        assert.equal(hit.unpadded, miss.unpadded);
      }
    });

    test('a page with 490 rooms in its sidebar is compressed, and so are its messages', limit, async context => {
      await Promise.all(Array.from({ length: 16 }, async (_, part) => {
        for (let i = 0; i < 30; i++) await must(node, 'POST /api/rooms', tokens.kari, { name: `project-${part}-${i}` });
      }));
      await until('the sidebar has all rooms', async () => (await get('/launch', { 'accept-encoding': 'identity' })).text.split('id="/project-').length > 480);
      for (const bytes of [(await get('/launch', { 'sec-fetch-site': 'none' })).bytes, await join('/launch')]) {
        const text = zlib.gunzipSync(bytes).toString(), last = 'remember to close the window';
        context.diagnostic(`${text.length} bytes in ${bytes.length}`);
        assert.ok(text.includes(last) && !bytes.includes(last));
      }
    });
  });
}
