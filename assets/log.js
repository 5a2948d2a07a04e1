// Loads older messages, and keeps the reader's place among them.
//
// When a page joins again, it gets the room's newest messages, and the stock client removes all
// others. If the reader has scrolled up, this script puts them back, loads those between the two,
// and then the old ones again, because they may have changed.
//
// A page at /room/123 begins with the messages around that one. The newest ones follow after an
// edge. When the edge comes near, the messages there are loaded from the side that the reader sees.
//
// The client walks over the whole page at each change. So this script removes the oldest messages
// when there are many and the reader is at the newest. They are loaded again when needed.
/* exported Log */

class Log {
  static RETRY_MS = 1000; // after a busy node returned no messages
  static AHEAD_PX = 200;
  static EDGE_PX = 1500; // so that nobody scrolls past the edge before the messages are there
  static FAR_PX = 80; // from the newest message, a button appears that leads back
  static LINES_MAX = 200;
  static LINES_KEPT = 100;
  static PAGE = 50; // messages that the server sends at once

  /** @param {(id: string, done: () => void, event?: "older" | "newer") => void} load  requests the
   * messages before that one, or those from it on */
  constructor(load) {
    this.load = load;
    this.isLoading = false;
    /** @type {Element[]} the lines before a change of the page */
    this.lines = [];
    /** @type {{line: Element, top: number} | undefined} the topmost visible line, if isUp */
    this.place = undefined;
    /** @type {Element[]} lines with missing messages above them */
    this.gaps = [];
    this.isPlace = !!document.querySelector("#later"); // the page has not joined yet
    /** @type {Element | undefined} first line after the edge */
    this.edge = undefined;
    this.emptyCount = 0; // replies without new messages at the edge
    /** @type {Element | undefined} the lines above this one may have changed */
    this.stale = undefined;
    this.day = document.createElement("div"); // of the first line after the edge
    this.day.className = "day";
    this.day.append(document.createElement("span"));
    /** @type {string | null | undefined} */
    this.room = this.isPlace ? document.querySelector(".head h1")?.textContent : undefined;
    this.gone = 0; // the room's messages up to this number were deleted
    this.isUp = false; // the reader has scrolled up
    /** @type {string | undefined} id of the room's first line, if cut() has removed it */
    this.start = undefined;
    document.addEventListener("scroll", () => {
      this.isUp = (this.log?.scrollTop ?? 0) < 0;
      this.mark();
      this.more();
    }, { capture: true, passive: true });
    // To follow the link would add an entry to the browser's history.
    document.addEventListener("click", event => {
      if (!(event.target instanceof Element && event.target.closest(".jump"))) return;
      event.preventDefault();
      this.log?.scrollTo({ top: 0 });
    });
    // A request of an earlier connection will not be answered.
    addEventListener("phx:page-loading-stop", () => {
      this.isLoading = false;
      this.more();
    });
  }

  get log() { return document.querySelector("#log"); }
  get list() { return document.querySelector("#messages"); }
  get top() { return this.log?.getBoundingClientRect().top ?? 0; }

  /** Call this before each change of the page. */
  hold() {
    this.lines = [...this.list?.children ?? []];
    const isHeld = this.isUp || this.isPlace, top = isHeld ? this.top : 0;
    const line = isHeld ? this.lines.find(one => one.getBoundingClientRect().bottom > top) : undefined;
    this.place = line && { line, top: line.getBoundingClientRect().top };
  }

  /** Call this after each change of the page. */
  restore() {
    const { list, lines, log, place } = this;
    const room = document.querySelector(".head h1")?.textContent;
    const first = list?.firstElementChild;
    if (room !== this.room) {
      this.gaps = [];
      this.start = this.stale = undefined;
      this.setEdge(undefined);
      // The client keeps the element of the room before, which the reader may have scrolled up.
      if (log && this.room) log.scrollTop = 0; // its end
    }
    else if (list && first && lines.length) this.mend(list, first);
    const gone = Number(log?.getAttribute("data-gone") ?? 0);
    if (gone !== this.gone) Lines.cut(gone);
    this.gone = gone;
    this.room = room;
    this.isPlace = false;
    if (log && place?.line.isConnected) log.scrollTop += place.line.getBoundingClientRect().top - place.top;
  }

  /** Puts back lines that the client has removed, and fills gaps.
   * @param {Element} list @param {Element} first */
  mend(list, first) {
    const { lines, gaps } = this;
    const at = lines.indexOf(first);
    if (!lines[0].isConnected) {
      if (!this.place) return;
      list.prepend(...(at > 0 ? lines.slice(0, at) : lines));
      if (at > 0) this.stale = first;
      else if (this.isPlace) this.setEdge(first);
      else gaps.push(first);
    } else if (this.edge && this.isLoadingEdge && at < 0) {
      const all = [...list.children], fresh = all.slice(0, all.indexOf(lines[0]));
      this.edge.before(...fresh);
      if (this.isLoadingEdge === "older") this.setEdge(fresh[0]);
      this.emptyCount = -1;
    } else if (gaps.length && at < 0) { // the client has put the older messages at the top
      const all = [...list.children];
      const fresh = all.slice(0, all.indexOf(lines[0]));
      gaps.pop()?.before(...fresh);
      gaps.push(fresh[0]);
    }
  }

  /** @type {"older" | "newer" | undefined} the request at the edge that is being answered */
  isLoadingEdge = undefined;

  /** The first line after the edge names its day, because the line above it is not the one before.
   * @param {Element | undefined} line */
  setEdge(line) {
    const time = line?.querySelector("time");
    this.edge = line;
    this.day.remove();
    if (!time || line?.querySelector(".day")) return;
    Days.write(this.day.children[0], time);
    line?.prepend(this.day);
  }

  /** Loads messages at the edge if it is near. */
  bridge() {
    const { log, edge } = this, above = edge?.previousElementSibling;
    if (!log || !edge?.isConnected || !above) return false;
    const { top, bottom } = log.getBoundingClientRect(), at = edge.getBoundingClientRect().top;
    if (at < top - Log.EDGE_PX || at > bottom + Log.EDGE_PX) return false;
    this.isLoading = true;
    this.isLoadingEdge = at > top ? "newer" : "older"; // is a line above the edge in sight?
    this.load(this.isLoadingEdge === "newer" ? above.id : edge.id, () => {
      this.isLoading = false;
      this.isLoadingEdge = undefined;
      // A busy node returns nothing, so only the second empty reply means that none are missing.
      if (++this.emptyCount > 1) this.setEdge(undefined);
      setTimeout(() => this.more(), this.emptyCount ? Log.RETRY_MS : 0);
    }, this.isLoadingEdge);
    return true;
  }

  /** Loads the lines above `stale` again, a page at a time. */
  renew() {
    const { stale } = this, lines = [...this.list?.children ?? []], at = stale ? lines.indexOf(stale) : -1;
    if (!stale || at < 1) return false;
    this.isLoading = true;
    this.load(stale.id, () => {
      this.stale = lines[at - Log.PAGE];
      this.isLoading = false;
      setTimeout(() => this.more());
    });
    return true;
  }

  /** Removes the oldest lines if there are too many. The first one that stays names its sender. */
  cut() {
    const lines = [...this.list?.children ?? []];
    if (lines.length > Log.LINES_MAX && !this.isUp && !this.gaps.length && !this.edge) {
      if (this.isAtStart()) this.start = lines[0].id;
      const end = lines.findIndex((line, i) => i >= lines.length - Log.LINES_KEPT && line.querySelector(".who"));
      for (const line of lines.slice(0, Math.max(end, 0))) line.remove();
    }
    this.mark();
  }

  /** Sets classes for the stylesheet. */
  mark() {
    const { classList } = document.documentElement;
    classList.toggle("cut", !this.isAtStart());
    classList.toggle("up", (this.log?.scrollTop ?? 0) < -Log.FAR_PX);
  }

  /** Is the room's first message on the page? The server only knows that it was there once. */
  isAtStart() {
    return !!document.querySelector("#log .start") && (!this.start || this.start === this.list?.firstElementChild?.id);
  }

  /** Requests messages to fill a gap, or older ones if the first line is almost in sight. */
  more() {
    const first = this.list?.firstElementChild, gap = this.gaps.at(-1);
    if (!first || this.isLoading) return;
    if (!gap && (this.renew() || this.bridge())) return;
    const isFar = first.getBoundingClientRect().bottom < this.top - Log.AHEAD_PX;
    if (!gap && (isFar || this.isAtStart())) return;
    this.isLoading = true;
    this.load((gap ?? first).id, () => {
      const isNew = gap ? gap !== this.gaps.at(-1) : first !== this.list?.firstElementChild;
      if (gap && !isNew) this.stale = this.gaps.pop();
      this.isLoading = false;
      setTimeout(() => this.more(), isNew || gap ? 0 : Log.RETRY_MS);
    });
  }
}
