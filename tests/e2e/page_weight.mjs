// Counts the bytes that a node sends until a room is live (F17 in docs/performance.md), and tests
// the rules for compression (docs/security.md).
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { after, before, describe, test } from 'node:test';
import zlib from 'node:zlib';
import WebSocket from 'ws';
import { Browser } from '../lib/browser.mjs';
import { Cluster, freePorts } from '../lib/cluster.mjs';
import { readUpTo } from '../lib/read_positions.mjs';
import { request } from '../lib/http.mjs';
import { addPerson, Guest, must, startTeam } from '../lib/team.mjs';
import { deadline, until } from '../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
/* Browsers offer Brotli to this machine's address and over https, and only gzip to other names. */
const hosts = { br: '127.0.0.1', gzip: 'tea.test' };
/* The goal for the first visit is 90 kB. These limits keep it from growing, and leave room for
 * the icons that browsers with windows load. */
const firstMax = { br: 115_000, gzip: 125_000 };
const NEXT_MAX = 20_000;
const people = { kari: 'Kari Moe', maja: 'Maja Lind', ola: 'Ola Berg', mei: 'Mei Chen', tariq: 'Tariq Haddad' };
const rooms = 'announcements design ops random shop support tasting lunch hiring launch'.split(' ');
const texts = `Good morning! The samples from Uji arrived, they are on the table by the window.
Did anybody look at the checkout error that two customers reported last night?
Yes, it only happens with a gift card and a discount code together. I have a fix in review.
Nice, thanks
The review is at https://git.example.com/shop/pull/4182 if somebody has ten minutes
I can take it after the stand-up
Reminder: the **price list** for January must go to the printer by Thursday at noon.
Which paper did we choose in the end, the matte one or the recycled one?
Recycled. It costs 4 % more, but the photos looked much warmer on it.
@Kari Moe could you confirm the delivery address for the pallet from Hamburg?
Storgata 14, back entrance. The driver should call first because the gate is locked.
👍
Deploying \`shop 2.14.1\` to staging now
Staging looks fine on my phone, but the basket icon overlaps the logo on a narrow tablet.
Can you send a screenshot? I cannot reproduce it in Firefox.
It is Safari, in portrait, with larger text turned on
Ah, found it. The header has a fixed width that nobody has touched since spring.
Lunch at the noodle place, anyone? Leaving in five minutes.
Coming!
I brought soup today, have fun
The newsletter draft is ready: https://docs.example.com/d/9fK2mQx7/edit Comments are welcome until three.
I would shorten the second paragraph and move the tasting event to the top.
Agreed, most people never scroll that far
We have 38 registrations so far, and room for 45.
Should we open a waiting list, or just book the larger hall?
The larger hall is taken that evening by a choir. Waiting list, then.
Support had 61 tickets this week, mostly about late parcels in the north.
The carrier says that the mountain road was closed for two days because of snow.
Let's put a note on the order page, so people know before they pay.
Done. It shows for postcodes from 8000 upwards and disappears on Monday.
Does anyone know why the nightly stock import took 50 minutes instead of 5?
The supplier changed their file from commas to semicolons, _again_, and every row was retried.
I will write to them. Politely.
😂
Our accountant needs the receipts from the trade fair. Please upload yours before the weekend.
Mine are in the shared folder, except for one taxi ride that I paid in cash.
That is fine, write the date and the amount on a sheet and sign it.
The new oolong is wonderful, by the way. Try it at 85 degrees, and give it three minutes.
How much of it did we order?
Twelve kilos for now. The farm can send another twenty in April if it sells.
Production is on 2.14.1, and no errors so far
Great work, everyone. That bug has annoyed me for weeks.
I am at the dentist tomorrow morning and will be in around eleven.
Who has the key to the storage room? The spare is not on its hook.
Sorry, it was in my coat. It is back now.
The candidate for the warehouse job accepted, and starts on the first of February!
Wonderful news. I will order a laptop and a pair of safety shoes.
Next week's plan: finish the labels, count the stock, and test the subscription page.
Could we move the count to Wednesday? On Tuesday two large deliveries come at once.
Wednesday works for me
The label printer is jammed again. I have turned it off and called the technician.
He comes at half past eight. Until then, please use the small one in the office.
A café in Bergen asks whether we sell matcha in bags of one kilo. Do we?
Not yet, but we could. Ask how much they need each month and I will work out a price.
About six kilos, more in summer
Then it is worth it. I will send them an offer tonight.
Search on the site now finds "earl gray" as well as "earl grey".
Finally! That was our most common search without results.
Heading home, see you all tomorrow
Good night, and remember to close the window in the tasting room.`.split('\n');

let browser;
before(async () => { browser = await Browser.start({ hosts: [hosts.gzip] }); }, limit);
after(() => browser?.stop(), limit);

/* Returns the first WebSocket frame, or null if it is incomplete. */
function firstFrame(bytes) {
  const short = bytes[1] & 127, head = { 126: 4, 127: 10 }[short] ?? 2;
  if (bytes.length < head) return null;
  const end = head + (head === 2 ? short : bytes.readUIntBE(head === 4 ? 2 : 4, head === 4 ? 2 : 6));
  return bytes.length < end ? null : bytes.subarray(0, end);
}

/* Pings and replies to heartbeats come with time, so a slow load would weigh more. */
const isHeartbeat = frame => (frame[0] & 15) === 9 || frame.includes('"phoenix","phx_reply"');

/* Passes connections on to the node, and counts all bytes that it sends. */
async function startMeter(port, node) {
  const { hostname, port: to } = new URL(node.url);
  const meter = net.createServer(client => {
    const server = net.connect(Number(to), hostname);
    let frames = null, load; // of a WebSocket: its unread bytes, and the load that opened it
    server.on('data', bytes => {
      if (!frames && bytes.toString('latin1', 0, 12) === 'HTTP/1.1 101') {
        const end = bytes.indexOf('\r\n\r\n') + 4;
        [frames, load] = [bytes.subarray(end), meter.load];
        meter.bytes += end;
      } else if (frames) frames = Buffer.concat([frames, bytes]);
      else meter.bytes += bytes.length;
      for (let frame; frames && (frame = firstFrame(frames)); frames = frames.subarray(frame.length)) {
        if (load === meter.load && !isHeartbeat(frame)) meter.bytes += frame.length;
      }
    });
    for (const [one, other] of [[client, server], [server, client]]) one.on('error', () => other.destroy()).pipe(other);
  });
  await new Promise(resolve => { meter.listen(port, '127.0.0.1', resolve); });
  return meter;
}

for (const hasAccounts of [false, true]) {
  describe(hasAccounts ? 'with accounts' : 'without accounts', () => {
    let cluster, node, meter, port, hidden, cookie = '';
    const tokens = {};

    before(async () => {
      [port] = await freePorts(1);
      const options = ['--http-allowed-origins', Object.values(hosts).map(host => `http://${host}:${port}`).join(',')];
      cluster = await (hasAccounts ? startTeam({ options }) : Cluster.start({ nodes: 1, options: ['--chat-rate', '0', ...options] }));
      [node] = cluster.nodes;
      meter = await startMeter(port, node);
      const logins = Object.keys(people);
      if (hasAccounts) {
        for (const login of logins) tokens[login] = await addPerson(cluster, login, { name: people[login] });
        for (const name of rooms) await must(node, 'POST /api/rooms', tokens.kari, { name });
        const { room } = await must(node, 'POST /api/rooms', tokens.kari, { name: 'Plans', private: true });
        hidden = { key: encodeURIComponent(room), path: `/${room}` };
        ({ cookie } = await new Guest(node).signIn('kari'));
      }
      const say = (login, room, text) => (hasAccounts ? must(node, `POST /api/rooms/${room}/messages`, tokens[login], { text })
        : node.post(room, text, { sender: people[login] }));
      for (const room of rooms) await say('maja', room, 'Welcome');
      for (const [i, text] of texts.entries()) await say(logins[i % logins.length], 'launch', text);
      if (hasAccounts) await readAll();
    }, limit);

    after(async () => {
      meter?.close();
      await cluster?.down();
    }, limit);

    const get = (path, headers) => request(node.url + path, { headers: { cookie, 'accept-encoding': 'gzip', ...headers } });

    async function newTab(host) {
      const tab = await browser.tab({ isPatient: true }), url = `http://${host}:${port}`;
      const [, name, value] = cookie.match(/^([^=]+)=([^;]+)/) ?? [];
      if (name) await tab.context.addCookies([{ name, value, url }]);
      return [tab, `${url}/launch`];
    }

    /* Otherwise the page would load the messages around the first unread one, once it is live. */
    async function readAll() {
      const [tab, url] = await newTab(hosts.br);
      await tab.open(url);
      await tab.sees(texts[0]);
      await tab.page.locator('.jump a').click();
      await until('only the other rooms are unread', async () => !/^\(\d\d/.test(await tab.title));
      const { id: person } = await must(node, 'GET /api/me', tokens.kari);
      await until('the node has the marker', () => readUpTo(node, { person, room: 'launch' }) > texts.length);
      await tab.context.close();
    }

    for (const [encoding, host] of Object.entries(hosts)) {
      test(`a room is light on the first visit and on the next, with ${encoding}`, limit, async context => {
        const [tab, url] = await newTab(host);
        const weigh = async load => {
          Object.assign(meter, { bytes: 0, load });
          await load();
          await tab.connected();
          await tab.sees(texts.at(-1));
          return meter.bytes;
        };
        const first = await weigh(() => tab.page.goto(url));
        if (!hasAccounts) await tab.giveName('Ingrid');
        const next = await weigh(() => tab.page.reload());
        await tab.context.close();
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
      secrets.push(html.match(/<style nonce="([^"]+)"/)[1]);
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
      const [tab, url] = await newTab(hosts.br), binary = [];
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
  });
}
