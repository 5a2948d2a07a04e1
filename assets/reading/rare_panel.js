// The panel beside a room (src/pages/room/panel.h): scrolls it to its place, keeps the reader's
// place in it, and reports which replies of a thread were in sight while somebody was at the page.
import { roomPath } from "../base/paths.js";
import { Seen } from "./seen.js";
/** @import { Attention } from "./attention.js" */
/** @import { LiveSocket } from "phoenix_live_view" */

const END_PX = 40; // within this distance the panel follows new replies
const EVERY_MS = 100; // between reports while it scrolls

export class Panel {
  /** @param {LiveSocket} live @param {Attention} attention
   * @param {(number: number, from: number, to: number) => void} tell  gets the lowest message in
   * sight, and the run that it is in */
  constructor(live, attention, tell) {
    this.live = live;
    this.attention = attention;
    this.tell = tell;
    this.shown = ""; // which panel, at which message
    this.seen = new Seen();
    this.told = "";
    this.isAtEnd = false;
    this.keepsUnread = false; // the reader has marked a reply of this thread as unread
    /** @type {number | undefined} */
    this.timer = undefined;
    /** @type {{id: string, top: number} | undefined} the lowest line in sight before a change */
    this.place = undefined;
    /** @type {HTMLElement | null} the log whose size is observed */
    this.observed = null;
    this.height = 0; // of that log, when it was last measured
    this.sizes = new ResizeObserver(() => this.keepEnd());
    document.addEventListener(
      "scroll",
      ({ target }) => {
        if (target === this.log) this.lookSoon();
      },
      { capture: true, passive: true },
    );
    addEventListener("focus", () => this.look());
  }

  get element() {
    return document.getElementById("panel");
  }
  /** The number of its first message; 0 for the pins. */
  get thread() {
    return Number(this.element?.dataset.thread ?? 0);
  }
  get log() {
    return document.getElementById("panel-log");
  }

  get isNearEnd() {
    const { log } = this;
    return (
      !!log &&
      log.scrollHeight - log.scrollTop - log.clientHeight < END_PX &&
      !log.querySelector(".later")
    );
  }

  /** The lowest line whose end is in sight. */
  get lowest() {
    const bottom = this.log?.getBoundingClientRect().bottom ?? 0;
    return [...document.querySelectorAll("#replies > li")]
      .filter(line => line.getBoundingClientRect().bottom <= bottom + 1)
      .pop();
  }

  /** @param {HTMLElement | null} log */
  observe(log) {
    this.sizes.disconnect();
    this.observed = log;
    this.height = 0;
    if (log) this.sizes.observe(log);
  }

  /** A growing message box makes the log lower, which must not hide the newest replies. */
  keepEnd() {
    const { log } = this,
      height = log?.clientHeight ?? 0,
      lost = this.height - height;
    this.height = height;
    if (log && this.thread && lost > 0 && log.scrollHeight - log.scrollTop - height < END_PX + lost)
      log.scrollTop += lost;
  }

  /** Call this before each change of the page. */
  hold() {
    const { log } = this,
      line = log && this.lowest;
    this.isAtEnd = this.isNearEnd;
    this.place = line ? { id: line.id, top: line.getBoundingClientRect().top } : undefined;
  }

  /** Call this after each change of the page. */
  show() {
    const { element, log, place } = this,
      { thread } = this,
      focus = Number(element?.dataset.focus);
    const shown = element ? `${thread} ${focus}` : "",
      isNew = shown.split(" ")[0] !== this.shown.split(" ")[0];
    const held = place && document.getElementById(place.id),
      wanted = document.getElementById(`t-${focus}`);
    if (log && shown !== this.shown && wanted)
      log.scrollTop +=
        wanted.getBoundingClientRect().top - log.getBoundingClientRect().top - log.clientHeight / 4;
    else if (log && thread && (shown !== this.shown || (this.isAtEnd && !this.isAway)))
      log.scrollTop = log.scrollHeight;
    else if (log && isNew) log.scrollTop = 0;
    else if (log && held) log.scrollTop += held.getBoundingClientRect().top - place.top;
    // After writing, the reader has left the reply in the address. The next join must not return.
    const address = `${roomPath()}/thread/${thread}`;
    if (thread && !focus && !isNew && shown !== this.shown && location.pathname !== address)
      setTimeout(() => this.live.js().patch(address, { replace: true }));
    this.shown = shown;
    if (log !== this.observed) this.observe(log);
    if (!isNew) return;
    this.keepsUnread = false;
    this.seen = new Seen();
    this.begin();
  }

  get isAway() {
    return !this.attention.isActive;
  }

  /** Call this on a new connection. */
  begin() {
    this.told = "";
  }

  /** A panel that is being closed is hidden, and has no height. */
  note() {
    const { log } = this,
      isReading = this.thread && !this.isAway && log?.clientHeight;
    return this.seen.note(
      isReading ? log : null,
      [...document.querySelectorAll("#replies > li")],
      this.isNearEnd,
    );
  }

  lookSoon() {
    this.note();
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.look();
    }, EVERY_MS);
  }

  look() {
    const number = this.note(),
      { from = 0, to = 0 } = this.seen.run ?? {},
      report = `${number} ${from}`;
    if (!number || report === this.told || this.attention.holds(number) || !this.live.isConnected())
      return;
    this.told = report;
    this.tell(number, from, to);
  }
}
