// A room with 60 everyday messages, and a meter for the bytes that a node sends until it is live.
import net from 'node:net';
import { Browser } from './browser.mjs';
import { Cluster, freePorts } from './cluster.mjs';
import { readUpTo } from './read_positions.mjs';
import { addPerson, enable, Guest, must } from './team.mjs';
import { until } from './wait.mjs';

/* Browsers offer Brotli to this machine's address and over https, and only gzip to other names. */
export const hosts = { br: '127.0.0.1', gzip: 'tea.test' };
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

/* Returns the first WebSocket frame, or null if it is incomplete. */
function firstFrame(bytes) {
  const short = bytes[1] & 127, head = { 126: 4, 127: 10 }[short] ?? 2;
  if (bytes.length < head) return null;
  const end = head + (head === 2 ? short : bytes.readUIntBE(head === 4 ? 2 : 4, head === 4 ? 2 : 6));
  return bytes.length < end ? null : bytes.subarray(0, end);
}

/* Pings and replies to heartbeats come with time, so a slow load would weigh more. */
const isHeartbeat = frame => (frame[0] & 15) === 9 || frame.includes('"phoenix","phx_reply"');

/* A compressed page or join has 0 to 255 random letters as its file name. They count as 128. */
function weightOf(bytes) {
  const header = bytes.indexOf('1f8b080800000000', 'hex'), name = header + 10;
  const end = header < 0 ? -1 : bytes.indexOf(0, name);
  return end < 0 ? bytes.length : bytes.length - (end - name) + 128;
}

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
      else meter.bytes += weightOf(bytes);
      for (let frame; frames && (frame = firstFrame(frames)); frames = frames.subarray(frame.length)) {
        if (load === meter.load && !isHeartbeat(frame)) meter.bytes += weightOf(frame);
      }
    });
    for (const [one, other] of [[client, server], [server, client]]) one.on('error', () => other.destroy()).pipe(other);
  });
  await new Promise(resolve => { meter.listen(port, '127.0.0.1', resolve); });
  return meter;
}

export const startBrowser = () => Browser.start({ hosts: [hosts.gzip] });

export class Visits {
  cookie = '';
  tokens = {};

  constructor(browser) { this.browser = browser; }

  /* `program` is another release. Call `stop` also if this fails. */
  async start({ hasAccounts, program }) {
    [this.port] = await freePorts(1);
    const origins = Object.values(hosts).map(host => `http://${host}:${this.port}`).join(',');
    const cluster = this.cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0', '--http-allowed-origins', origins] });
    const node = this.node = Object.assign(cluster.nodes[0], { program }), { tokens } = this, logins = Object.keys(people);
    node.start();
    await cluster.ready();
    this.meter = await startMeter(this.port, node);
    if (hasAccounts) {
      await enable(cluster);
      for (const login of logins) tokens[login] = await addPerson(cluster, login, { name: people[login] });
      for (const name of rooms) await must(node, 'POST /api/rooms', tokens.kari, { name });
      const { room } = await must(node, 'POST /api/rooms', tokens.kari, { name: 'Plans', private: true });
      this.hidden = { key: encodeURIComponent(room), path: `/${room}` };
      this.cookie = (await new Guest(node).signIn('kari')).cookie;
    }
    const say = (login, room, text) => (hasAccounts ? must(node, `POST /api/rooms/${room}/messages`, tokens[login], { text })
      : node.post(room, text, { sender: people[login] }));
    for (const room of rooms) await say('maja', room, 'Welcome');
    for (const [i, text] of texts.entries()) await say(logins[i % logins.length], 'launch', text);
    if (hasAccounts) await this.#readAll();
    return this;
  }

  async stop() {
    this.meter?.close();
    await this.cluster?.down();
  }

  /* Resolves to a tab with an empty cache, and the room's URL. */
  async newTab(host) {
    const tab = await this.browser.tab({ isPatient: true }), url = `http://${host}:${this.port}`;
    const [, name, value] = this.cookie.match(/^([^=]+)=([^;]+)/) ?? [];
    if (name) await tab.context.addCookies([{ name, value, url }]);
    return [tab, `${url}/launch`];
  }

  /* Otherwise the page would load the messages around the first unread one, once it is live. */
  async #readAll() {
    const [tab, url] = await this.newTab(hosts.br);
    await tab.open(url);
    await tab.sees(texts[0]);
    await tab.page.locator('.jump a').click();
    await until('only the other rooms are unread', async () => {
      await tab.page.evaluate(() => document.getElementById('gap')?.click());
      return !/^\(\d\d/.test(await tab.title);
    });
    const { id: person } = await must(this.node, 'GET /api/me', this.tokens.kari);
    await until('the node has the marker', () => readUpTo(this.node, { person, room: 'launch' }) > texts.length);
    await tab.context.close();
  }

  /* Resolves to the bytes of a `first` and a `next` visit. */
  async weigh(host) {
    const [tab, url] = await this.newTab(host);
    const bytesOf = async load => {
      Object.assign(this.meter, { bytes: 0, load });
      await load();
      await tab.connected();
      await tab.sees(texts.at(-1));
      return this.meter.bytes;
    };
    const first = await bytesOf(() => tab.page.goto(url));
    if (!this.cookie) await tab.giveName('Ingrid');
    const next = await bytesOf(() => tab.page.reload());
    await tab.context.close();
    return { first, next };
  }
}

/* Resolves to the weights with each encoding. */
export async function weighAll(how) {
  const browser = await startBrowser(), visits = new Visits(browser);
  try {
    await visits.start(how);
    return { br: await visits.weigh(hosts.br), gzip: await visits.weigh(hosts.gzip) };
  } finally {
    await browser.stop();
    await visits.stop();
  }
}
