// Reloads an outdated page. A page is outdated if its node has another release, or if its reader
// has chosen another language. A key that is pressed during a reload reaches no page, so a page
// that somebody sees never reloads by itself. It waits until it is hidden, or for a change of room.
//
// The drafts, the cookie and the place belong to the page's own address, which may be dead, or run
// the page's release still. So the page first requests itself there, and reads its edition.
// Behind a proxy the reload may yet reach another node. A note of each attempt prevents a loop.
import { release } from "../connection/release.js";
import { Store } from "../base/store.js";

const TRIED_KEY = "livetea-reloaded-for";
/** A page's edition is its language and its release. */
const EDITION = /<html lang="(.*?)"[^]*?name="release" content="(\d+)"/;
const edition = `${document.documentElement.lang} ${release}`;

/** Waits about this long, so that pages do not all act at once. @param {number} ms */
const pause = ms =>
  new Promise(done => {
    setTimeout(done, ms * (0.5 + Math.random()));
  });

export class Reload {
  static HIDDEN_MS = 15_000; // somebody who only looks something up is back by then
  static CHECK_MS = 2000;
  static RETRY_MS = 20_000; // after a request that has brought no other edition
  static PATIENCE_MS = 10_000; // for that request
  static CLICK_MS = 1000; // a change of room waits this long, plus twice the last request's time
  static TRIED_MS = 3_600_000; // an upgrade may be taken back and repeated, so a note expires

  /**
   * @param {object} world
   * @param {() => boolean} world.isOutdated
   * @param {() => boolean} world.isSafe  a reload would lose nothing
   * @param {() => void} world.reload
   */
  constructor(world) {
    this.world = world;
    this.notes = new Store("sessionStorage");
    this.isWatching = false;
    /** The page's own address had another edition when it was last requested. */
    this.isOffered = false;
    this.requestMs = 0;
    this.notes.removeItem(`${TRIED_KEY} ${edition}`); // that attempt has succeeded
    this.seenAt = Date.now();
    document.addEventListener("visibilitychange", () => {
      this.seenAt = Date.now();
    });
  }

  get isUnseen() {
    return document.hidden && Date.now() - this.seenAt >= Reload.HIDDEN_MS && this.world.isSafe();
  }

  /** Call this after each change of the page. */
  async watch() {
    if (this.isWatching) return;
    this.isWatching = true;
    while (this.world.isOutdated()) {
      await pause(Reload.CHECK_MS);
      if (this.isOffered && !this.isUnseen) continue;
      const begunAt = Date.now();
      const next = await this.nextEdition(location.href, Reload.PATIENCE_MS);
      this.requestMs = Date.now() - begunAt;
      this.isOffered = !!next;
      if (next && !this.isUnseen) continue;
      if (next && this.noteAttempt(next)) this.world.reload();
      await pause(Reload.RETRY_MS);
    }
    this.isOffered = this.isWatching = false;
  }

  /** For a change of room: loads its page if that has another edition. Resolves only if this page
   * stays, so that the room must open in it.
   *
   * A key between the two pages would be lost. So any key until then gives the load up.
   * @param {string} path @param {() => boolean} isWanted  is asked after the request */
  async load(path, isWanted) {
    const key = new Promise(resolve => {
      addEventListener("keydown", () => resolve(""), { capture: true, once: true });
    });
    const request = this.nextEdition(path, Reload.CLICK_MS + 2 * this.requestMs);
    const next = await Promise.race([request, key]);
    if (next && isWanted() && this.noteAttempt(next)) {
      location.assign(path);
      await key;
      window.stop();
      this.notes.removeItem(`${TRIED_KEY} ${next}`);
    }
    this.isOffered = false;
  }

  /** Resolves to the edition that a page would have. That is "" if it is this page's edition, if
   * this tab has tried it already, or if the response is no page of the chat.
   * @param {string} url @param {number} ms */
  async nextEdition(url, ms) {
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(ms), redirect: "manual" });
      const found = EDITION.exec(await response.text());
      const next = response.ok && found ? `${found[1]} ${found[2]}` : edition;
      const triedAt = Number(this.notes.getItem(`${TRIED_KEY} ${next}`));
      return next === edition || Date.now() - triedAt < Reload.TRIED_MS ? "" : next;
    } catch {
      return "";
    }
  }

  /** Returns false if this tab cannot keep the note. @param {string} next */
  noteAttempt(next) {
    const key = `${TRIED_KEY} ${next}`;
    this.notes.setItem(key, String(Date.now()));
    return !this.notes.own.has(key);
  }
}
