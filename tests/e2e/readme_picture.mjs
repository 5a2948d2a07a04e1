// Makes the README's pictures, docs/room.png, phone.png and failover.png, on real clusters:
//
//     node tests/e2e/readme_picture.mjs
//
// They need Debian's fonts-inter and fonts-noto-color-emoji.
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Browser } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { readUpTo } from '../lib/read_positions.mjs';
import { startCompany } from '../lib/tea_company.mjs';
import { pause, until } from '../lib/wait.mjs';

const docs = fileURLToPath(new URL('../../docs', import.meta.url));
// At these heights no line of text is cut off at the top.
const desk = { width: 1280, height: 768 }, phone = { width: 390, height: 656 };
const company = await startCompany(), browser = await Browser.start();
const room = `${company.node.url}/launch`, thread = `${room}/thread/${company.thread}`;

/* Scrolls to the room's end and waits until that counts as read. */
async function read(tab) {
  const { id: person } = await company.ask('kari', 'GET /api/me');
  const { messages } = await company.ask('kari', 'GET /api/rooms/launch/messages');
  await tab.open(room);
  await until('the room is read', async () => {
    await tab.page.evaluate(() => { document.getElementById('log').scrollTop = 0; });
    return readUpTo(company.node, { person, room: 'launch' }) >= messages.at(-1).seq;
  }, 30_000);
}

async function makeDesktop() {
  const kari = await company.signIn(browser, 'kari', { viewport: desk, deviceScaleFactor: 1.25 });
  await read(kari);
  await kari.open(thread);
  await kari.page.locator('#reply').fill('Lovely, thank you');
  await kari.page.getByRole('link', { name: /Mei Chen ?, online/ }).waitFor();
  await kari.page.screenshot({ path: path.join(docs, 'room.png') });
}

async function makePhones() {
  const kari = await company.signIn(browser, 'kari', { viewport: phone, hasTouch: true, isMobile: true }), screens = [];
  for (const [url, colorScheme] of [[company.node.url, 'light'], [room, 'light'], [thread, 'dark']]) {
    await kari.page.emulateMedia({ colorScheme });
    await kari.open(url);
    await kari.drawn();
    screens.push(`<img src="data:image/png;base64,${(await kari.page.screenshot()).toString('base64')}">`);
  }
  const { page } = await browser.tab({ viewport: { width: 1400, height: 800 } });
  await page.setContent(`<style>body { margin: 0 } div { display: flex; gap: 32px; width: fit-content; padding: 4px }
    img { width: ${phone.width}px; border-radius: 20px; box-shadow: 0 0 0 2px #8f8775 }</style><div>${screens.join('')}</div>`);
  await page.locator('div').screenshot({ path: path.join(docs, 'phone.png'), omitBackground: true });
}

/* People write for a minute, which fills the charts. Then the leader is killed. */
async function makeFailover() {
  const cluster = await Cluster.start({ options: ['--chat-rate', '0'] });
  const leader = await cluster.leader(), [node] = await cluster.followers();
  const tab = await browser.tab({ viewport: { width: 1280, height: 1070 } });
  const write = async ms => {
    for (const end = Date.now() + ms; Date.now() < end; await pause(200 * Math.random()))
      await node.say('lobby', 'More tea?');
  };
  try {
    await tab.open(`${node.url}/-/cluster`);
    await write(55_000);
    await Promise.all([leader.kill(), write(5000)]);
    await tab.page.screenshot({ path: path.join(docs, 'failover.png') });
  } finally {
    await tab.page.close();
    await cluster.down();
  }
}

try {
  await makeFailover();
  for (const login of ['mei', 'ola']) await (await company.signIn(browser, login)).open(room);
  await makeDesktop();
  await makePhones();
} finally {
  await browser.stop();
  await company.cluster.down();
}
