// Browser notifications while no tab of the chat has the focus: for mentions, and for all messages
// of the rooms that the reader has chosen with the bell. The server sends them whichever page is
// open. They show the text without formatting. rare_open_bell.js draws an open cluster's bell.
// With accounts, the server draws it and stores the choices.
import { rare } from "../connection/rare.js";
import { Recent } from "../base/recent.js";
import { isTouched } from "../base/touch.js";
/** @import { Store } from "../base/store.js" */

/** @typedef {{number: number, room: string, sender: string, text: string, title?: string,
 * reminder?: number, pushed?: boolean, isReplay?: boolean}} Notice
 * room: a path. title: of the room, with accounts; empty for a direct conversation.
 * isReplay: it is about something that happened before this connection */

const SHOWN_MAX = 20; // open notifications; one more closes the oldest

export class Notices {
  static WAIT_MS = 300; // for another tab to report that it has the focus

  /**
   * @param {object} world
   * @param {Store} world.store
   * @param {string} world.person                      prefix of this person's keys in the store
   * @param {(path: string) => void} world.open
   * @param {(rooms: string[]) => void} world.onFollow  gets the rooms whose messages all notify
   */
  constructor({ store, person, open, onFollow }) {
    this.store = store;
    this.start = `${person} notify `;
    this.open = open;
    this.onFollow = onFollow;
    /** @type {(pushed: boolean) => boolean} true on a device that gets a push instead */
    this.isSilent = () => false;
    /** @type {((notice: Notice) => Promise<boolean>) | undefined} from rare_sound.js */
    this.ring = undefined;
    this.room = "";
    this.told = new Recent(); // the server repeats unread messages on a new connection
    this.seen = new Recent(); // messages that a tab with the focus has shown
    /** @type {Map<number, {room: string, notification?: Notification}>} open, or about to be */
    this.shown = new Map();
    this.tabs = new BroadcastChannel("livetea notices");
    this.tabs.onmessage = ({ data }) => this.seen.add(data);
    /** @type {Element | null} */
    this.place = null;
    addEventListener("storage", ({ key }) => { if (key?.startsWith(this.start)) this.follow(); });
    // Once the page is gone, nobody could close them when their message is removed.
    addEventListener("pagehide", () => { for (const number of this.shown.keys()) this.forget(number); });
  }

  /** Call this on a new connection and when a choice has changed. */
  follow() { this.onFollow(this.store.keys(this.start).map(key => key.slice(this.start.length))); }

  /** Browsers do not allow notifications over plain HTTP, and most phones do not have them. */
  get isPossible() { return isSecureContext && "Notification" in window && !isTouched(); }
  get isAllowed() { return this.isPossible && Notification.permission === "granted"; }
  get wantsAll() { return this.store.getItem(this.start + this.room) !== null; }

  /** @param {boolean} wantsAll */
  choose(wantsAll) {
    if (wantsAll) this.store.setItem(this.start + this.room, "all");
    else this.store.removeItem(this.start + this.room);
    this.follow();
  }

  /** Call this after each change of the page. */
  show() {
    const place = document.querySelector("#notify"), room = document.querySelector("#compose-form")?.getAttribute("action") ?? "", isSame = this.room === room;
    this.room = room;
    if (place && !(isSame && this.place === place)) this.draw(place);
    this.place = place;
  }

  /** Draws the bell and its menu, unless the server has. @param {Element} place */
  async draw(place) {
    const isDue = () => place.isConnected && !document.getElementById("bell-button");
    if (!this.isPossible || !isDue()) return;
    /** @type {typeof import("./rare_open_bell.js")} */
    const { drawBell } = await rare("open_bell");
    if (isDue()) drawBell(place, () => this.wantsAll, wantsAll => this.choose(wantsAll));
  }

  /** @param {Notice} notice */
  async tell(notice) {
    const { number, reminder, room, pushed = false } = notice;
    const id = reminder ?? number; // of the event, because a message can come back many times
    if (this.told.has(id)) return;
    this.told.add(id);
    const isSilent = this.isSilent(pushed), isWatched = !document.hidden && document.hasFocus();
    if (isWatched) return this.tabs.postMessage(id);
    this.forget(number);
    this.shown.set(number, { room });
    if (this.shown.size > SHOWN_MAX) this.forget([...this.shown.keys()][0]);
    await new Promise(done => { setTimeout(done, Notices.WAIT_MS); });
    if (this.seen.has(id)) this.forget(number);
    // Not `silent: false`, which would override the device's own setting.
    const silent = (this.shown.has(number) && await this.ring?.(notice)) || null;
    if (isSilent || !this.isAllowed) this.forget(number);
    if (!this.shown.has(number)) return;
    /** @type {typeof import("./rare_notify.js")} */
    const { notify } = await rare("notify");
    if (this.shown.has(number)) notify(this, notice, silent);
  }

  /** Closes the notification of a message. @param {number} number */
  forget(number) {
    this.shown.get(number)?.notification?.close();
    this.shown.delete(number);
  }
}
