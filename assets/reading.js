// Reports which messages of the open room the reader has seen.
//
// While the newest message is in sight, it sends that message's number, else 0. The server uses it
// for the unread counts and the "New" line on all of this person's pages.
/* exported Reading */

class Reading {
  static EVERY_MS = 1000;
  static END_PX = 40; // the newest message counts as seen within this distance

  /** @param {(state: {number: number, away: boolean}) => void} tell */
  constructor(tell) {
    this.tell = tell;
    this.told = ""; // the last report on this connection
    this.toldAt = 0;
    this.unreadAt = ""; // the room in which the reader has marked a message as unread
    /** @type {number | undefined} */
    this.timer = undefined;
    /** @type {{number: number, away: boolean} | undefined} the next report, while it waits */
    this.due = undefined;
    const look = () => this.look();
    for (const type of ["visibilitychange", "scroll"]) document.addEventListener(type, look, { capture: true, passive: true });
    addEventListener("focus", look);
    // The server applies a report to the open room, so send it before a link or the Back button
    // opens another one.
    for (const type of ["phx:page-loading-start", "popstate"]) addEventListener(type, () => this.flush());
  }

  /** Number of the newest message if it is in sight, else 0. */
  get number() {
    const log = document.querySelector("#log"), last = document.querySelector("#messages")?.lastElementChild;
    if (this.unreadAt !== location.pathname.split("/")[1]) this.unreadAt = "";
    if (!log || !last || this.unreadAt || document.hidden || log.scrollTop < -Reading.END_PX) return 0;
    return Number(last.id.slice(2));
  }

  /** Nothing counts as seen until the reader opens another room, also on a new connection. */
  keepUnread() {
    this.due = undefined;
    this.unreadAt = location.pathname.split("/")[1];
    this.look();
  }

  /** Call this on a new connection. */
  begin() {
    this.told = "";
    this.look();
  }

  look() {
    const state = { number: this.number, away: document.hidden };
    const wait = this.toldAt + Reading.EVERY_MS - Date.now();
    clearTimeout(this.timer);
    if (!state.number) this.flush();
    if (JSON.stringify(state) === this.told) return;
    if (state.number && wait > 0 && wait <= Reading.EVERY_MS) {
      this.due = state;
      this.timer = setTimeout(() => this.look(), wait);
    } else {
      this.send(state);
    }
  }

  /** Sends the waiting report now, because the reader has seen the messages before looking away. */
  flush() {
    if (this.due) this.send(this.due);
  }

  /** @param {{number: number, away: boolean}} state */
  send(state) {
    this.due = undefined;
    this.told = JSON.stringify(state);
    this.toldAt = Date.now();
    this.tell(state);
  }
}
