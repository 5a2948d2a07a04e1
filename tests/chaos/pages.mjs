// People in Chromium, one for each node, who write in two rooms and mention each other. Nothing
// but the page's own script moves a page to another node. The checker judges their messages like
// any client's; `problemsAtTheEnd` judges what the pages show.
import { isDeepStrictEqual } from 'node:util';
import { Browser } from '../lib/browser.mjs';
import { positionsOf, roomKey } from '../lib/read_positions.mjs';
import { countUnread } from '../lib/unread_oracle.mjs';
import { pause, until } from '../lib/wait.mjs';

export const pageRooms = ['north', 'south'];
const names = ['Kari', 'Ola', 'Per', 'Lisa', 'Mei'];
const EVERY_MS = 1000, POLL_MS = 100;
const SHOWN_MIN = 50, BADGE_MAX = 99;

/* Runs in a page. Returns the room, its messages' numbers, and each room's marks in the sidebar. */
function read(rooms) {
  if (!document.getElementById('lt')) throw new Error(`it shows ${location}: ${document.body.innerText}`);
  const marks = rooms.map(room => {
    const row = document.querySelector(`.side .rooms a[href="/${room}"]`);
    const badge = row.querySelector('.badge'), { content } = getComputedStyle(badge, '::before');
    return { room, isBold: getComputedStyle(row.querySelector('.name')).fontWeight === '700',
      mentions: badge.checkVisibility() ? Math.min(99, parseInt(content.slice(1), 10)) : 0 };
  });
  return { room: location.pathname.slice(1), marks,
    node: document.querySelector('#lt.phx-connected .health b')?.textContent,
    numbers: [...document.querySelectorAll('#messages > li')].map(({ id }) => Number(id.slice(2))) };
}

/* Runs in a page. Returns the number of the stored message with this text, or 0. */
const numberOf = text => Number([...document.querySelectorAll('#messages > li')]
  .findLast(item => item.textContent.includes(text))?.id.slice(2) ?? 0);

class Person {
  count = 0;

  constructor(options) { Object.assign(this, options); }

  /* Sends the next message when the page shows the last one, and one more after `finish`. */
  async write() {
    for (let isLast = false; !isLast && !this.isGone;) {
      await pause(this.random() * 2 * EVERY_MS);
      isLast = this.isStopping;
      await this.#send().catch(error => this.onProblem(`${this.name}: ${error.message}`));
    }
  }

  async #send() {
    const { tab, sub, others, random, history } = this, seq = ++this.count;
    // A change of rooms moves the read markers. Without it all badges would soon say 99+.
    if (random() < 0.15 && !this.cluster.nodes.some(node => node.isTroubled))
      await this.enter(pageRooms.find(room => room !== this.room));
    const id = `@${others[Math.floor(random() * others.length)]} ${sub}x0-${seq}.`;
    const record = { op: 'send', id, c: sub, seq, sub, try: 1 };
    await tab.box.fill(id, { timeout: 120_000 });
    history.add({ ...record, type: 'invoke' });
    await tab.box.press('Enter', { timeout: 120_000 });
    let number = 0;
    while (number === 0 && !this.isGone) {
      await pause(POLL_MS);
      number = await tab.page.evaluate(numberOf, id).catch(() => 0); // the page may be reloading
    }
    history.add(number ? { ...record, type: 'ok', number } : { ...record, type: 'info' });
    if (number === 0) {
      const [draft, unsent] = [await tab.text, await tab.page.locator('#outgoing').textContent()];
      throw new Error(`"${id}" never showed. The box has "${draft}", and unsent is "${unsent}"`);
    }
  }

  /* Clicks again if a fault has swallowed the click, as a person would. */
  async enter(room) {
    const { page } = this.tab;
    await until(`${this.name} is in ${room}`, async () => {
      await page.locator(`#lt.phx-connected .side .rooms a[href="/${room}"]`).click();
      await page.locator(`#log[data-room="/${room}"]`).waitFor({ timeout: 5000 });
      return true;
    }, 120_000);
    this.room = room;
  }

  finish() { this.isStopping = true; }
  giveUp() { this.isGone = true; }
}

/* The rooms as tests/lib/unread_oracle.mjs needs them, for a visitor who has opened both at the
 * start. Mentions count from the event `from` on. */
function oracleRooms(events, name, from) {
  const members = new Map([[name, { since: 0, joinedAt: 0 }]]);
  return pageRooms.map(key => ({ key, members, left: new Map(),
    messages: events.filter(({ room }) => room === key).map(({ number, seq, sender, text }) =>
      ({ number, seq, sender,
        words: new Map(number >= from && text.startsWith(`@${name} `) ? [[name, number]] : []) })) }));
}

/* Returns the event from which a visitor's mentions count. After a loss of markers, pages may have
 * begun more than once: see marker_of_start in src/chat/messages/read_marker.h. */
function startOf(all, tables) {
  const starts = tables.flatMap(table => [...table.keys()]).filter(key => key.endsWith('c2547e'))
    .map(key => Buffer.from(key, 'hex').readUIntLE(0, 5));
  return all === Math.max(...starts) ? Math.min(...starts) : all;
}

export class Pages {
  static async open({ cluster, history, ...shared }) {
    const pages = Object.assign(new Pages(), { cluster, people: [] });
    // A page of 0.7.0 reloads itself, and its node can die meanwhile. Without HTTPS the browser
    // then shows its error page. Chromium retries that by itself, but its headless shell does not.
    pages.browser = await Browser.start({ kind: 'chromium', isWhole: true });
    for (const [seq, room] of pageRooms.entries()) {
      const record = { op: 'send', id: room, c: 'host', seq, sub: 'a0', try: 1 };
      history.add({ ...record, type: 'invoke' });
      history.add({ ...record, type: 'info' });
      await cluster.nodes[0].post(room, room);
    }
    const all = names.slice(0, cluster.nodes.length);
    for (const [i, name] of all.entries()) {
      const tab = await pages.browser.visit(cluster.nodes[i].url, `/${pageRooms[i % 2]}`, { name });
      const person = new Person({ ...shared, cluster, history, tab, name, sub: `r${i}`,
        others: all.filter(other => other !== name) });
      await person.enter(pageRooms[(i + 1) % 2]);
      pages.people.push(person);
    }
    return pages;
  }

  /* Throws unless the page has the newest messages of its room without a gap, and the badges that
   * follow from the history and the nodes' read markers. */
  async #judge({ tab, name }, events) {
    const { room, numbers, marks, node } = await tab.page.evaluate(read, pageRooms);
    if (!node) throw new Error('it is not connected');
    const person = events.find(({ sender }) => sender === name).sender_id;
    const tables = this.cluster.nodes.map(one => positionsOf(one, person));
    const markerAt = key => Math.max(...tables.map(table => table.get(key.toString('hex')) ?? 0));
    const all = markerAt(Buffer.alloc(8)); // marker_of_all
    const rooms = oracleRooms(events, name, startOf(all, tables));
    const newest = rooms.find(({ key }) => key === room).messages.map(({ number }) => number)
      .slice(-Math.max(SHOWN_MIN, numbers.length));
    if (!isDeepStrictEqual(numbers, newest)) {
      // A room that opened at its first unread message has a hole until the reader comes near.
      const below = numbers.findLastIndex((number, i) => number !== newest[i]) + 1;
      if (numbers.length - below >= SHOWN_MIN)
        await tab.page.locator(`#m-${numbers[below]}`).scrollIntoViewIfNeeded();
      throw new Error(`it shows ${numbers}, not ${newest}`);
    }
    const counts = countUnread(rooms, name, markerAt);
    // A power cut can take a room's marker. The room then stands out if it has a mention, or a
    // message since the visitor came.
    const isBold = key => (markerAt(roomKey(key)) > 0 ? counts[key]?.messages > 0
      : counts[key]?.mentions > 0 || (all > 0 && events.findLast(event => event.room === key).number >= all));
    const right = pageRooms.map(key => ({ room: key, isBold: isBold(key),
      mentions: Math.min(BADGE_MAX, counts[key]?.mentions ?? 0) }));
    if (!isDeepStrictEqual(marks, right)) {
      const markers = JSON.stringify(tables.map(table => Object.fromEntries(table)));
      throw new Error(`${node} shows ${JSON.stringify(marks)} in ${room}, not ` +
        `${JSON.stringify(right)}. The nodes' markers are ${markers}`);
    }
    return right.reduce((sum, { mentions }) => sum + mentions, 0);
  }

  /* Resolves to sentences, and sets `figures`. */
  async problemsAtTheEnd(events) {
    const problems = [];
    const sent = this.people.reduce((sum, { count }) => sum + count, 0);
    this.figures = { count: this.people.length, sent, mentions: 0 };
    await Promise.all(this.people.map(person => until(`${person.name}'s page is right`, async () => {
      const mentions = await this.#judge(person, events);
      this.figures.mentions += mentions;
      return true;
    }, 15_000).catch(error => problems.push(error.message))));
    const thrown = this.browser.tabs.flatMap(tab => tab.heard.filter(text => /^exception/.test(text)));
    return [...problems, ...new Set(thrown)];
  }

  close() { return this.browser.driven.close(); }
}
