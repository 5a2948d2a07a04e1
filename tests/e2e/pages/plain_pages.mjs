// Pages for browsers without JavaScript: cookies, forms, headers and assets. Also the host names
// that can open a page.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import zlib from 'node:zlib';
import { Browser } from '../../lib/browser.mjs';
import { Cluster, top } from '../../lib/cluster.mjs';
import { attribute, element, escape, tags, textOf } from '../../lib/html.mjs';
import { assertError, cookieOf, json, postForm, postJson, raw, request, statusOf } from '../../lib/http.mjs';
import { Page, View } from '../../lib/phoenix.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline } from '../../lib/wait.mjs';

let cluster, node; // a node without a rate limit
let other, limited; // a node of another cluster
before(async () => {
  [cluster, other] = await Promise.all([
    Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] }),
    Cluster.start({ nodes: 1, options: [] })]);
  [node] = cluster.nodes;
  [limited] = other.nodes;
}, { timeout: deadline(60_000) });
after(() => tearDown(cluster, other), { timeout: deadline(30_000) });

const say = (room, fields, headers) => postJson(`${node.url}/api/rooms/${room}/messages`, fields, headers);
const get = (where, options) => request(node.url + where, options);

test('the stylesheet has each icon that the server can render', async () => {
  const { text: style } = await get('/assets/livetea.css');
  const icons = fs.readdirSync(path.join(top, 'src'), { recursive: true })
    .filter(name => /\.(c|h|heex)$/.test(name))
    .flatMap(name => fs.readFileSync(path.join(top, 'src', name), 'utf8').match(/(?<=[ "])i-[a-z][a-z0-9-]*/g) ?? []);
  assert.ok(icons.includes('i-image'));
  assert.deepEqual(icons.filter(icon => !new RegExp(`\\.${icon}[{,:]`).test(style)), []);
});

describe('the host name of a page', () => {
  test('a short host name works; a name that strangers could point here gets an explanation (S-37)', { timeout: deadline(60_000) }, async () => {
    const browser = await Browser.start({ hosts: ['tea-7', 'tea.stranger.example'] });
    try {
      const tab = await browser.visit(`http://tea-7:${node.httpPort}`, '/by-name', { name: 'Kari' });
      await tab.say('opened by a short name');
      const refused = await browser.tab();
      refused.expected.push(/status of 421/);
      const answer = await refused.page.goto(`http://tea.stranger.example:${node.httpPort}/by-name`);
      assert.equal(answer.status(), 421);
      assert.match(await refused.page.locator('body').innerText(), /^This server does not know the name tea\.stranger\.example:\d+\. Open http:\/\/127\.0\.0\.1:\d+ instead.*http\.allowed_origins/);
      // A script on that page cannot read the API, whichever headers it sets.
      const seen = await refused.page.evaluate(() => fetch('/api/events', { referrerPolicy: 'no-referrer',
        headers: { 'User-Agent': 'curl/8', 'Accept-Language': '', Accept: '', 'Sec-Fetch-Mode': 'cors' } }).then(got => got.status));
      assert.equal(seen, 421);
      assert.match(node.log(), /unknown host name.*tea\.stranger\.example.*http\.allowed_origins/);
    } finally {
      await browser.stop();
    }
  });

  test('behind a proxy that hides the name, a page explains why it cannot connect (S-1)', { timeout: deadline(60_000) }, async () => {
    const proxy = net.createServer(client => {
      const inside = net.connect(node.httpPort, '127.0.0.1');
      client.on('data', bytes => inside.write(bytes.toString('latin1').replace(/^Host: .*/m, `Host: 127.0.0.1:${node.httpPort}`), 'latin1'));
      inside.pipe(client);
      for (const [one, other] of [[client, inside], [inside, client]]) one.on('error', () => {}).on('close', () => other.destroy());
    });
    await new Promise(resolve => proxy.listen(0, '127.0.0.1', resolve));
    const browser = await Browser.start({ hosts: ['tea.stranger.example'] });
    try {
      const tab = (await browser.tab()).expectsLoss();
      tab.expected.push(/status of 403/);
      await tab.page.goto(`http://tea.stranger.example:${proxy.address().port}/by-name`);
      await tab.page.locator('.strip.lost', { hasText: 'allowed_origins' }).waitFor();
      assert.match(await tab.page.locator('.strip.lost').innerText(), /^The server does not know the address .*Open http:\/\/127\.0\.0\.1:\d+ instead/);
      assert.match(node.log(), /tea\.stranger\.example.*http\.allowed_origins/);
    } finally {
      await browser.stop();
      proxy.close();
    }
  });

  test('the WebSocket\'s address tells pages whether they may connect, and others its purpose', async () => {
    const ask = (origin, host) => get(`/live/websocket?origin=${encodeURIComponent(origin)}`, { headers: { host } });
    assert.equal((await ask('http://192.0.2.9:4000', '192.0.2.9:4000')).status, 204);
    assertError(await ask('http://192.0.2.9:4000', '192.0.2.8:4000'), 403, 'foreign_origin');
    assertError(await ask('http://a.example"\xff', 'a.example'), 403, 'foreign_origin');
    const answer = await get('/live/websocket');
    assertError(answer, 426, 'upgrade_required');
    assert.equal(answer.headers.upgrade, 'websocket');
  });
});

describe('pages without JavaScript', () => {
  test('a first visit sets a cookie, and every page has the security headers (S-4, S-9)', async () => {
    for (const where of ['/', '/lobby', '/-/cluster']) {
      const answer = await get(where);
      assert.equal(answer.status, 200, where);
      assert.match(answer.headers['content-type'], /^text\/html; ?charset=utf-8$/i);
      const [cookie] = answer.headers['set-cookie'];
      assert.match(cookie, /^livetea=[A-Za-z0-9_-]{40,};/);
      for (const part of ['HttpOnly', 'SameSite=Lax', 'Path=/', 'Max-Age=31536000']) {
        assert.ok(cookie.split('; ').includes(part), `${part} in ${cookie}`);
      }
      assert.ok(!/Secure/.test(cookie));
      const csp = answer.headers['content-security-policy'];
      for (const part of ["default-src 'none'", "base-uri 'none'", "frame-ancestors 'none'",
        "font-src 'none'"]) {
        assert.ok(csp.split('; ').includes(part), `${part} in ${csp}`);
      }
      const nonce = /style-src 'self' 'nonce-([^']+)'/.exec(csp)[1];
      assert.match(csp, /script-src 'self'( https?:\/\/[\w.:-]+\/assets\/)*;/);
      assert.match(csp, /img-src 'self' data: blob:( https?:\/\/[\w.:-]+)*;/);
      assert.match(csp, /connect-src 'self'/);
      assert.match(csp, /form-action 'self'( https?:\/\/[\w.:-]+)*;/);
      assert.ok(tags(answer.text, 'style').every(tag => attribute(tag, 'nonce') === nonce));
      assert.equal(answer.headers['x-content-type-options'], 'nosniff');
      assert.equal(answer.headers['referrer-policy'], 'same-origin');
      assert.equal(answer.headers['cache-control'], 'no-store');
      assert.equal(answer.headers['x-livetea-node'], 'tea-1');
      assert.equal(answer.headers.server, undefined);
      assert.ok(!/ style="/.test(answer.text) && !/<script(?![^>]* src=)/.test(answer.text), 'nothing inline');
      assert.ok(!/ on[a-z]+="/.test(answer.text), 'no handler attributes');
    }
  });

  test('a valid cookie is kept, an invalid one is replaced (S-3)', async () => {
    const page = await Page.open(node.url, '/', { name: 'Kari' });
    const again = await get('/', { headers: { cookie: page.cookie } });
    assert.match(textOf(again.text), /You are Kari/);
    const [name, value] = page.cookie.split('=');
    for (const bad of [value.slice(0, -1), value.slice(1), `${value}A`, value.replace(/.$/, c => (c === 'A' ? 'B' : 'A')), '', 'x'.repeat(4000), '"', '%00']) {
      const answer = await get('/', { headers: { cookie: `${name}=${bad}` } });
      assert.equal(answer.status, 200);
      assert.doesNotMatch(textOf(answer.text), /You are Kari/, bad);
      assert.ok(answer.headers['set-cookie'], 'a new identity');
    }
    for (let at = 0; at < value.length; at += 5) {
      const other = value.slice(0, at) + (value[at] === 'A' ? 'B' : 'A') + value.slice(at + 1);
      assert.doesNotMatch(textOf((await get('/', { headers: { cookie: `${name}=${other}` } })).text), /You are Kari/, `character ${at}`);
    }
  });

  test('a browser can have different names at two clusters on one host', async () => {
    let cookie = '';
    const visit = async (one, name) => {
      const page = await Page.open(one.url, '/', { cookie, ...(name ? { name } : {}) });
      cookie = page.cookie;
      return textOf(page.html);
    };
    assert.match(await visit(node, 'Kari'), /You are Kari/);
    assert.doesNotMatch(await visit(limited), /You are/);
    assert.match(await visit(limited, 'Ola'), /You are Ola/);
    assert.match(await visit(node), /You are Kari/);
    assert.match(await visit(limited), /You are Ola/);
  });

  test('a form sets a name, which is kept in the cookie and shown', async () => {
    const page = await Page.open(node.url, '/');
    assert.match(textOf(page.html), /What should we call you\?/);
    const answer = await page.postForm('/session', { name: '  Kari Nordmann ', back: '/lobby' });
    assert.equal(answer.status, 303);
    assert.equal(answer.headers.location, '/lobby');
    const home = await Page.open(node.url, '/', { cookie: cookieOf(answer, page.cookie) });
    assert.match(textOf(home.html), /You are Kari Nordmann/);
  });

  test('people can delete their identity, but only with the page\'s own form (S-3)', async () => {
    const page = await Page.open(node.url, '/', { name: 'Kari' });
    const foreign = await postForm(`${node.url}/session`, { forget: '1', _csrf_token: 'x' }, { cookie: page.cookie });
    assert.equal(foreign.status, 403);
    assert.equal(foreign.headers['set-cookie'], undefined);
    const { inner } = await Page.open(node.url, '/', { cookie: page.cookie });
    const form = element(inner, 'form', tag => attribute(tag, 'id') === 'forget-form');
    const fields = Object.fromEntries(tags(form, 'input').map(tag => [attribute(tag, 'name'), attribute(tag, 'value')]));
    assert.match(textOf(form), /Sign out/);
    const answer = await page.postForm('/session', { ...fields, back: '/lobby' });
    assert.equal(answer.status, 303);
    assert.equal(answer.headers.location, '/lobby');
    const removed = answer.headers['set-cookie'];
    assert.ok(removed.every(line => /^livetea(-[0-9a-f]{12})?=; Path=\/; Max-Age=0;/.test(line)), removed.join());
    assert.equal(removed.length, 2);
    assert.match(textOf((await get('/', { headers: { cookie: cookieOf(answer, page.cookie) } })).text), /What should we call you\?/);
  });

  test('invalid names are refused with an explanation', async () => {
    const page = await Page.open(node.url, '/');
    for (const name of ['', '   ', 'x'.repeat(41), 'a\u0000b', 'a\u202eb', 'a\nb', '\u200d']) {
      const answer = await page.postForm('/session', { name });
      assert.ok([303, 422].includes(answer.status), `${JSON.stringify(name)}: ${answer.status}`);
      const cookie = cookieOf(answer, page.cookie);
      assert.doesNotMatch(textOf((await get('/', { headers: { cookie } })).text), /You are /, JSON.stringify(name));
    }
    for (const back of ['/lobby', '/']) { // returns to the previous page, which shows the error
      const { headers } = await page.postForm('/session', { name: 'a\nb', back: `${back}?x=1` });
      assert.equal(headers.location, `${back}?e=invalid_name`);
      assert.match(textOf((await get(headers.location, { headers: { cookie: page.cookie } })).text), /A name has 1 to 40 characters/, back);
    }
    for (const [name, shown] of [['x'.repeat(40), 'x'.repeat(40)], ['Å', 'Å'], ['A\u030a', 'Å'], ['👩‍💻', '👩‍💻']]) {
      const cookie = await page.takeName(name);
      assert.ok(textOf((await get('/', { headers: { cookie } })).text).includes(`You are ${shown}`), name);
    }
  });

  test('the redirect after a name stays on this host', async () => {
    const page = await Page.open(node.url, '/');
    for (const back of ['http://evil.example/', '//evil.example', '/\\evil.example', 'javascript:alert(1)', '/a\r\nSet-Cookie: x=1', '\t//evil.example']) {
      const answer = await page.postForm('/session', { name: 'Kari', back });
      assert.equal(answer.status, 303);
      assert.match(answer.headers.location, /^\/(?![/\\])[^\r\n]*$/, back);
      assert.ok(!(answer.headers['set-cookie'] ?? []).some(cookie => cookie.startsWith('x=')));
    }
  });

  test('plain forms open rooms and send messages', async () => {
    const page = await Page.open(node.url, '/', { name: 'Kari' });
    const opened = await page.postForm('/rooms', { room: 'By Post' });
    assert.equal(opened.status, 303);
    assert.equal(opened.headers.location, '/by-post');
    const room = await Page.open(node.url, '/by-post', { cookie: page.cookie });
    const form = element(room.inner, 'form', tag => attribute(tag, 'id') === 'compose-form');
    const nonce = attribute(tags(form, 'input').find(tag => attribute(tag, 'name') === 'nonce'), 'value');
    const action = attribute(tags(form, 'form')[0], 'action');
    assert.equal(action, '/by-post');
    for (let i = 0; i < 2; i++) { // reloading the answer sends the form twice
      const sent = await room.postForm(action, { message: 'by <post>', nonce });
      assert.equal(sent.status, 303);
      assert.equal(sent.headers.location.split(/[?#]/)[0], '/by-post');
    }
    const read = await get('/by-post', { headers: { cookie: page.cookie } });
    assert.equal(read.text.split('by &lt;post&gt;').length - 1, 1);
    const { value } = await json(`${node.url}/api/rooms/by-post/messages`);
    assert.deepEqual(value.messages.map(message => [message.sender, message.text]), [['Kari', 'by <post>']]);
  });

  test('P6: the next page explains why a message was refused', async () => {
    const page = await Page.open(node.url, '/by-post', { name: 'Kari' });
    const sent = await page.postForm('/by-post', { message: 'x'.repeat(4001), nonce: '018f0000-0000-7000-8000-000000000001' });
    assert.equal(sent.status, 303);
    const follow = await get(sent.headers.location, { headers: { cookie: page.cookie } });
    assert.match(textOf(follow.text), /too long/);
    for (const room of ['cluster', '', '../x', 'x'.repeat(65), '-a']) {
      const answer = await page.postForm('/rooms', { room });
      assert.ok([303, 422].includes(answer.status), room);
      if (answer.status === 303) assert.match(answer.headers.location, /^\/(\?.*)?$/, room);
    }
  });

  test('a form without a valid token is refused (S-29)', async () => {
    const kari = await Page.open(node.url, '/', { name: 'Kari' });
    const ola = await Page.open(node.url, '/', { name: 'Ola' });
    const bad = { none: undefined, empty: '', wrong: kari.csrf.replace(/^./, c => (c === 'A' ? 'B' : 'A')), 'of somebody else': ola.csrf };
    for (const [what, token] of Object.entries(bad)) {
      for (const [where, fields] of [['/session', { name: 'Mallory' }], ['/rooms', { room: 'x' }], ['/lobby', { message: 'forged', nonce: '018f0000-0000-7000-8000-000000000002' }]]) {
        const answer = await postForm(node.url + where, { ...fields, ...(token === undefined ? {} : { _csrf_token: token }) }, { cookie: kari.cookie });
        assert.equal(answer.status, 403, `${where}, token ${what}`);
      }
    }
    await node.post('lobby', 'genuine');
    const texts = (await json(`${node.url}/api/rooms/lobby/messages`)).value.messages.map(({ text }) => text);
    assert.deepEqual(texts.filter(text => ['forged', 'genuine'].includes(text)), ['genuine']);
    const noCookie = await postForm(`${node.url}/lobby`, { message: 'forged', nonce: '018f0000-0000-7000-8000-000000000003', _csrf_token: kari.csrf });
    assert.equal(noCookie.status, 403, 'a token without its cookie');
  });

  test('a page from another host name can set a name only with its own session (S-5)', async () => {
    const kari = await Page.open(node.url, '/', { name: 'Kari' });
    const ola = await Page.open(node.url, '/', { name: 'Ola' });
    const fields = { name: 'Kari N.', _csrf_token: kari.csrf, session: kari.session }, origin = node.url;
    const renamed = await postForm(`${node.url}/session`, fields, { origin });
    assert.equal(renamed.status, 303, renamed.text);
    assert.match((await Page.open(node.url, '/', { cookie: cookieOf(renamed) })).html, /You are <b>Kari N\.<\/b>/);
    for (const [what, other, headers] of [
      ['of somebody else', { session: ola.session }, { origin }],
      ['changed', { session: kari.session.replace(/^./, c => (c === 'A' ? 'B' : 'A')) }, { origin }],
      ['from another site', {}, { origin: 'http://evil.example' }],
      ['from nowhere', {}, {}],
    ]) {
      assert.equal((await postForm(`${node.url}/session`, { ...fields, ...other }, headers)).status, 403, what);
    }
    assert.equal((await postForm(`${node.url}/rooms`, { ...fields, room: 'x' }, { origin })).status, 403, 'another form');
  });

  test('rooms have one canonical path; reserved words and invalid names are not rooms', async () => {
    const moved = await get('/Lobby');
    assert.equal(moved.status, 301);
    assert.equal(moved.headers.location, '/lobby');
    for (const where of ['/api', '/assets', '/live', '/session', '/favicon.ico/x', '/a/b', '/.hidden', '/-x', '/a%2Fb', '/%00', '/%FF', `/${'x'.repeat(65)}`, '/a%20b%0A']) {
      const answer = await get(where);
      assert.ok([404, 400, 405].includes(answer.status), `${where}: ${answer.status}`);
    }
    const missing = await get('/a/b', { headers: { accept: 'text/html' } });
    assert.equal(missing.status, 404);
    assert.ok(tags(missing.text, 'a').some(tag => attribute(tag, 'href') === '/'), 'a link home');
    assert.equal((await get('/robots.txt')).status, 200);
    assert.equal((await get('/favicon.ico')).status < 400, true);
  });

  test('messages and names are shown as text (S-8)', async () => {
    const nasty = ['<script>alert(1)</script>', '"><img src=x onerror=alert(1)>', '</textarea><b>', '[x](javascript:alert(1))', '&#x3c;b&#x3e;',
      '\u2028</script>', '![x](http://evil.example/x.png)', '<http://a"onmouseover="x>', '[a](http://b "c\' onload=x")', '`<i>`', 'http://x.example/"><script>', `a${'\u0301'.repeat(1000)}`];
    for (const [i, text] of nasty.entries()) {
      assert.equal((await say('nasty', { sender: '<b>"Bobby\'', text, id: `nasty-${i}` })).status, 201, text);
    }
    const page = await Page.open(node.url, '/nasty', { name: '<i>Kari' });
    const view = await View.join(page);
    for (const html of [page.inner, view.html]) {
      assert.doesNotMatch(html, /<script(?! defer| src="\/assets\/first_keys\.js\?)/i);
      assert.ok(!/<img/i.test(html) && !/<b>"Bobby/.test(html) && !/<i>Kari/.test(html));
      for (const tag of tags(html, 'a')) {
        const href = attribute(tag, 'href') ?? '';
        assert.match(href, /^(\/|#|https?:\/\/|mailto:)/, tag);
        assert.ok(!/ on[a-z]+=/.test(tag.replace(/"[^"]*"/g, '""')), tag);
      }
      assert.ok(html.includes('&lt;b&gt;&quot;Bobby&#39;'));
    }
    await view.close();
    for (const text of ['a\u0000b', 'a\u001bb', 'a\u0085b', 'x\u202ey']) {
      const answer = await say('nasty', { sender: 'a', text, id: `control-${escape(text)}` });
      if (answer.status === 201) assert.ok(text.includes('\u202e'), JSON.stringify(text));
      else assertError(answer, text.includes('\u0000') ? 400 : 422);
    }
  });
});

describe('assets', () => {
  test('a name with a release is served only by that release', async () => {
    const [, release] = /name="release" content="(\d+)"/.exec((await Page.open(node.url, '/')).html);
    assert.equal((await get(`/assets/rare_viewer.js@${release}`)).status, 200);
    assert.equal((await get(`/assets/rare_viewer.js@${release}1`)).status, 404);
  });

  test('are the built files in three encodings, and never expire', async () => {
    const page = await Page.open(node.url, '/');
    const links = [...tags(page.html, 'script').map(tag => attribute(tag, 'src')),
      ...tags(page.html, 'link').map(tag => attribute(tag, 'href'))].filter(link => link?.startsWith('/assets/'));
    assert.ok(links.some(link => link.includes('.css')));
    // An installed app remembers the addresses of its manifest and icons (installed.mjs).
    for (const link of links.filter(one => !/(manifest\.json|\.png)$/.test(one))) {
      assert.match(link, /\?v=/, 'its version is in the address');
      const plain = await get(link);
      assert.equal(plain.status, 200, link);
      assert.match(plain.headers['cache-control'], /public, max-age=31536000, immutable/);
      assert.equal(plain.headers['x-content-type-options'], 'nosniff');
      assert.equal(plain.headers['content-encoding'], undefined);
      for (const [encoding, decode] of [['gzip', zlib.gunzipSync], ['br', zlib.brotliDecompressSync]]) {
        const packed = await get(link, { headers: { 'accept-encoding': encoding } });
        assert.match(packed.headers.vary ?? '', /accept-encoding/i);
        if (packed.headers['content-encoding'] === undefined) continue;
        assert.equal(packed.headers['content-encoding'], encoding);
        assert.ok(decode(packed.bytes).equals(plain.bytes), `${link} in ${encoding}`);
        assert.ok(packed.bytes.length < plain.bytes.length);
      }
    }
    for (const name of ['phoenix', 'phoenix_live_view']) {
      const stock = fs.readFileSync(path.join(top, `node_modules/${name}/priv/static/${name}.min.js`));
      assert.ok((await get(links.find(link => link.startsWith(`/assets/${name}.min.js`)))).bytes.equals(stock), name);
    }
    const unversioned = await get('/assets/app.js');
    assert.doesNotMatch(unversioned.headers['cache-control'] ?? '', /immutable/);
  });

  test('no path reaches a file that is not built in (S-14)', async () => {
    for (const where of ['/assets/../etc/passwd', '/assets/%2e%2e/etc/passwd', '/assets/..%2fetc/passwd', '/assets/%00', '//etc/passwd', '/assets//app.js',
      '/assets/..\\etc\\passwd', '/assets/', '/assets', '/assets/app.js/', '/assets/app.js%00.css', `/assets/${'a/'.repeat(2000)}x`, '/../../etc/passwd', '/assets/nothing.js',
      '/assets/app.jsx', '/assets/xapp.js', '/assets/app.js;x', '/assets/APP.JS', '/assets/app.js%20', '/assets/app']) {
      const answer = await raw(node.httpPort, `GET ${where} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
      assert.ok([404, 400].includes(statusOf(answer.text)), `${where}: ${answer.text.slice(0, 40)}`);
      assert.ok(!answer.text.includes('root:'));
    }
  });
});
