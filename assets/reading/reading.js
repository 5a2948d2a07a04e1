// Reports which messages of the open room the reader has seen: those in sight while somebody is at
// the page (attention.js). The server uses that for the unread counts and the "New" line on all of
// this person's pages, and to hold back pushes.
//
// `look` has the number of the newest message while that is in sight, else 0. Further up, `read`
// has the lowest message that was in sight.
import { Lines } from "./lines.js";
/** @import { Attention } from "./attention.js" */
/** @import { Log } from "./log.js" */

/** @typedef {{number: number, away: boolean, active: boolean}} Look */

export class Reading {
  static EVERY_MS = 1000;
  static END_PX = 40; // the newest message counts as seen within this distance

  /**
   * @param {object} world
   * @param {Log} world.log
   * @param {Attention} world.attention
   * @param {() => boolean} world.isBusy  is the log on its way to its place?
   * @param {() => boolean} world.isLive
   * @param {(state: Look) => void} world.look
   * @param {(id: string) => void} world.read
   */
  constructor(world) {
    this.world = world;
    this.told = ""; // the last `look` in this room, on this connection
    this.toldAt = 0;
    this.lowest = 0; // number of the lowest message that was in sight
    this.toldLowest = 0;
    this.keepsUnread = false; // the reader has marked a message of this room as unread
    /** @type {number | undefined} */
    this.timer = undefined;
    /** @type {Look | undefined} the next `look`, while it waits */
    this.due = undefined;
    // The server applies a report to the open room, so send it before a link or the Back button
    // opens another one.
    for (const type of ["phx:page-loading-start", "popstate", "pagehide"]) addEventListener(type, () => this.flush());
  }

  get isAway() { return !this.world.attention.isActive || !this.world.log.isShown; }
  get isReading() { return !this.isAway && !this.keepsUnread && !this.world.isBusy(); }

  /** Number of the newest message if it is in sight, else 0. */
  get number() {
    const { log, list } = this.world.log, last = list?.lastElementChild;
    return log && last && this.isReading && log.scrollTop >= -Reading.END_PX ? Lines.number(last) : 0;
  }

  /** Number of the lowest message whose end is in sight, or 0. A hole in sight ends the search. */
  get inSight() {
    const { log, lines, edges } = this.world.log;
    if (!log || !this.isReading) return 0;
    const { top, bottom } = log.getBoundingClientRect();
    const below = lines.find(line => {
      const box = line.getBoundingClientRect();
      return box.bottom > bottom + 1 || (edges.has(line) && box.top > top);
    });
    const line = below ? below.previousElementSibling : lines.at(-1);
    return line ? Lines.number(line) : 0;
  }

  /** Nothing counts as seen until the reader opens another room, also on a new connection. */
  keepUnread() {
    this.due = undefined;
    this.lowest = 0;
    this.keepsUnread = true;
    this.look();
  }

  /** Call this when another room has opened. */
  enter() {
    this.due = undefined;
    this.lowest = 0;
    this.keepsUnread = false;
    this.begin();
  }

  /** Call this on a new connection. */
  begin() {
    this.told = "";
    this.toldAt = this.toldLowest = 0;
  }

  /** Call this whenever other messages may be in sight. */
  look() {
    const state = { number: this.number, away: this.isAway, active: this.world.attention.isActive };
    if (!state.number) this.lowest = Math.max(this.lowest, this.inSight);
    clearTimeout(this.timer);
    if (!this.world.isLive()) return;
    if (state.number && this.world.attention.holds(state.number)) return this.flush();
    if (this.due && !state.number) this.send(this.due);
    const isNews = JSON.stringify(state) !== this.told;
    if (isNews && !state.number) {
      this.flush();
      this.send(state);
    } else if (isNews) this.due = state;
    const wait = this.toldAt + Reading.EVERY_MS - Date.now();
    if (wait > 0 && wait <= Reading.EVERY_MS) this.timer = setTimeout(() => this.look(), wait);
    else this.flush();
  }

  /** Sends the waiting reports now, because the reader has seen the messages before looking away. */
  flush() {
    if (this.due) this.send(this.due);
    if (this.lowest <= this.toldLowest || !this.world.isLive()) return;
    this.toldLowest = this.lowest;
    this.toldAt = Date.now();
    this.world.read(`m-${this.lowest}`);
  }

  /** @param {Look} state */
  send(state) {
    this.due = undefined;
    this.told = JSON.stringify(state);
    if (state.number) this.toldAt = Date.now();
    this.toldLowest = Math.max(this.toldLowest, state.number);
    this.world.look(state);
  }
}
