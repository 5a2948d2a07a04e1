// `scripts/bench page`: the processor time of Chromium's main thread for the most frequent things
// that happen to a page, in turns with the last release.
//
// The reader has an account and 65 rooms, ten of them unread. The log ends each row with nearly 200
// lines, above which the page would remove some. A figure is the mean of several events, with all
// that follows them, such as frames and reports of what was read. Nothing polls the page meanwhile.
import { Command } from './command.mjs';
import { say, spread, table } from './nodes.mjs';

// After nodes.mjs has chosen the build.
const { Browser, Tab } = await import('../lib/browser.mjs');
const { BusyTeam, untilPatched } = await import('../lib/busy_team.mjs');
const { pause, until } = await import('../lib/wait.mjs');

const ROOMS = 65;
const UNREAD_ROOMS = 10;
const LINES = 200;
const REPLIES = 30;

const wide = { viewport: { width: 1280, height: 800 } };
const narrow = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true };
/* A row has `events` in each round. The page gets `quietMs` to finish each of them. */
const screens = {
  desktop: { options: wide, slowdown: 1, events: 8, quietMs: 100 },
  phone: { options: narrow, slowdown: 4, events: 4, quietMs: 200 },
  thread: { options: wide, slowdown: 1, events: 8, quietMs: 100, hasThread: true },
};

/* Runs in the page. */
function appendByHand() {
  const list = document.querySelector('#messages');
  list.insertAdjacentHTML('beforeend', list.children[list.children.length - 12].outerHTML);
  list.lastElementChild.dataset.byHand = '';
}

/* Runs in the page. Returns the number of lines. */
function keepLines(count) {
  const lines = document.querySelector('#messages').children;
  for (const line of document.querySelectorAll('[data-by-hand]')) line.remove();
  while (lines.length > count) lines[0].remove();
  return lines.length;
}

/* Runs in the page. Resolves when the chooser has drawn its emoji. */
async function openEmoji() {
  document.querySelector('[aria-label="Add an emoji"]').click();
  do await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
  while (!document.querySelector('dialog[open] [role=option]'));
}

/* Only `act` is measured. The frame that it causes matches `awaits`. A row that `leaves` the
 * room has only the 50 lines with which a room opens. A costly row has fewer `events`. */
const rows = {
  receive: { awaits: /"stream"/, act: ({ team }) => team.post('lobby') },
  limit: { act: ({ page }) => page.evaluate(appendByHand) },
  count: {
    awaits: /--n:/,
    act: ({ team }) => team.post(`room-${1 + (team.posted % UNREAD_ROOMS)}`),
  },
  key: { act: ({ page }) => page.keyboard.press('a') },
  send: {
    awaits: /"stream"/,
    prepare: ({ page }) => page.keyboard.insertText('A reply of about the usual length'),
    act: ({ page, button }) =>
      button ? page.touchscreen.tap(button.x + 9, button.y + 9) : page.keyboard.press('Enter'),
  },
  emoji: {
    events: 2,
    act: ({ page }) => page.evaluate(openEmoji),
    undo: ({ page }) => page.keyboard.press('Escape'),
  },
  room: {
    leaves: true,
    act({ page }, i) {
      const room = i % 2 ? '/lobby' : `/room-${ROOMS - 1}`;
      const open = () => page.evaluate(to => window.liveSocket.js().patch(to), room);
      return untilPatched(page, open, `#log[data-room="${room}"]`);
    },
  },
};

async function startTeam(program) {
  const team = await BusyTeam.start({ rooms: ROOMS, lines: 100, program });
  await team.fill(`room-${ROOMS - 1}`, 50);
  team.thread = await team.post('lobby');
  await team.fill('lobby', REPLIES, { thread: team.thread });
  return team;
}

/* A room with unread messages would open in the middle, and load more lines. */
async function catchUp(tab, team) {
  await tab.open(`${team.node.url}/-/mentions`);
  await tab.page.click('[phx-click=read_all]');
  await tab.page.waitForSelector('.phx-click-loading', { state: 'detached' });
}

/* Not browser.tab(), whose observers would add to the page's work. */
async function openReader(browser, team, { options, hasThread, ...screen }) {
  const context = await browser.driven.newContext(options);
  const page = await context.newPage();
  const tab = new Tab(context, page);
  await tab.signIn(team.cluster, team.node.url, 'Kari');
  await catchUp(tab, team);
  for (let i = 1; i <= UNREAD_ROOMS; i++) await team.post(`room-${i}`);
  await tab.open(`${team.node.url}/lobby${hasThread ? `/thread/${team.thread}` : ''}`);
  const session = await context.newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const button = options.hasTouch && (await page.locator('#send').boundingBox());
  return { ...screen, team, tab, page, session, button };
}

async function fillLog({ team, page, tab, events }) {
  const wanted = LINES - events;
  const count = () => page.evaluate(keepLines, wanted);
  await page.evaluate(() => document.querySelector('#log').scrollTo(0, 0));
  await team.fill('lobby', wanted - (await count()));
  await until('the log is full', async () => (await count()) === wanted, 60_000);
  await tab.box.focus();
  await page.keyboard.press('Shift'); // somebody is reading
}

async function usedMs({ session }) {
  const { metrics } = await session.send('Performance.getMetrics');
  return 1000 * metrics.find(({ name }) => name === 'TaskDuration').value;
}

/* Resolves to the mean time of an event. */
async function measure(reader, { prepare, act, undo, awaits, leaves, events = reader.events }) {
  const slow = rate => reader.session.send('Emulation.setCPUThrottlingRate', { rate });
  const settle = () => pause(reader.quietMs);
  if (!leaves) await fillLog(reader);
  await slow(reader.slowdown);
  await settle();
  let ms = -(await usedMs(reader));
  const unmeasured = async step => {
    ms += await usedMs(reader);
    await step(reader);
    await settle();
    ms -= await usedMs(reader);
  };
  for (let i = 0; i < events; i++) {
    if (prepare) await unmeasured(prepare);
    const { received } = reader.tab;
    const frames = received.length;
    await act(reader, i);
    const hasCome = () => awaits.test(JSON.stringify(received.slice(frames)));
    if (awaits) await until(`a frame has ${awaits}`, hasCome, 15_000, 5);
    await settle();
    if (undo) await unmeasured(undo);
  }
  ms += await usedMs(reader);
  await slow(1);
  return ms / events;
}

/* ---- the command ---- */

const command = new Command('page', { rounds: 5, known: Object.keys({ ...screens, ...rows }) });
const browser = await Browser.start({ kind: 'chromium' });
const results = [];
for (const screen of command.chosen(screens, ['desktop', 'phone'])) {
  const teams = await Promise.all([undefined, command.oldProgram].map(startTeam));
  const readers = await Promise.all(teams.map(team => openReader(browser, team, screens[screen])));
  for (const row of command.chosen(rows)) {
    say(`${screen}, ${row}`);
    const times = [[], []];
    for (let round = 0; round < command.rounds; round++) {
      for (const i of round % 2 ? [1, 0] : [0, 1])
        times[i].push(await measure(readers[i], rows[row]));
    }
    results.push({ screen, row, now: times[0], old: times[1] });
  }
  for (const { tab } of readers) await tab.context.close();
  for (const { cluster } of teams) await cluster.down();
}
await browser.stop();

const cellsOf = ({ screen, row, now, old }) => [
  `${screen}, ${row}`,
  ...[now, old, now.map((ms, i) => ms / old[i])].map(spread),
];
console.log(
  table([['ms: median (range)', 'now', command.oldTitle, 'ratio'], ...results.map(cellsOf)]),
);
command.save(results);
