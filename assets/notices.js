// Browser notifications while the tab is in the background: for mentions, and for all messages of
// the rooms that the reader has chosen. The server sends them whichever room is open. They show the
// text without formatting.
/* exported Notices */

/** @typedef {{number: number, room: string, sender: string, text: string, title?: string}} Notice
 * room: a path. title: of the room, with accounts; empty for a direct conversation */

class Notices {
  static WAIT_MS = 300; // for another tab to report that it is visible
  static SHOWN_MAX = 20; // open notifications; one more closes the oldest

  /**
   * @param {object} world
   * @param {Store} world.store
   * @param {string} world.person                      prefix of this person's keys in the store
   * @param {(room: string) => void} world.open
   * @param {(rooms: string[]) => void} world.onFollow  gets the rooms whose messages all notify
   */
  constructor({ store, person, open, onFollow }) {
    this.store = store;
    this.start = `${person} notify `;
    this.open = open;
    this.onFollow = onFollow;
    this.room = "";
    this.told = new Set(); // message numbers; the server repeats unread ones on a new connection
    this.seen = new Set(); // message numbers that a visible tab has shown
    /** @type {Map<number, {room: string, notification?: Notification}>} open, or about to be */
    this.shown = new Map();
    this.tabs = new BroadcastChannel("livetea notices");
    this.tabs.onmessage = ({ data }) => this.seen.add(data);
    this.button = document.createElement("button");
    this.button.type = "button";
    this.button.className = "chip";
    this.button.onclick = () => this.choose();
    /** @type {Element | null} */
    this.place = null;
    addEventListener("storage", ({ key }) => { if (key?.startsWith(this.start)) this.follow(); });
    // Once the page is gone, nobody could close them when their message is removed.
    addEventListener("pagehide", () => { for (const number of this.shown.keys()) this.forget(number); });
  }

  /** Call this on a new connection and when a choice has changed. */
  follow() { this.onFollow(this.store.keys(this.start).map(key => key.slice(this.start.length))); }

  /** Browsers do not allow notifications over plain HTTP, and most phones do not have them. */
  get isPossible() { return isSecureContext && "Notification" in window && !Box.isTouched(); }
  get wantsAll() { return this.store.getItem(this.start + this.room) !== null; }

  async choose() {
    if (Notification.permission === "default") await Notification.requestPermission();
    else if (this.wantsAll) this.store.removeItem(this.start + this.room);
    else this.store.setItem(this.start + this.room, "all");
    this.follow();
    if (this.place) this.draw(this.place);
  }

  /** Call this after each change of the page. */
  show() {
    const place = document.querySelector("#notify"), room = document.querySelector("#compose-form")?.getAttribute("action") ?? "", isSame = this.room === room;
    this.room = room;
    if (place && !(isSame && this.place === place)) this.draw(place);
    this.place = place;
  }

  /** Draws the button. Do not call this at each change: Chromium blocks the page while it reads
   * the permission.
   * @param {Element} place */
  draw(place) {
    if (!this.isPossible || Notification.permission === "denied") return;
    const [text, title] = Notification.permission === "default"
      ? ["Notify me of mentions", "While this tab is in the background"]
      : this.wantsAll ? ["Notifies: all messages", "Click for mentions only"] : ["Notifies: mentions", "Click for all messages in this room"];
    if (this.button.textContent !== text) this.button.textContent = text;
    this.button.title = title;
    if (!this.button.isConnected) place.append(this.button);
  }

  /** @param {Notice} notice */
  async tell({ number, room, sender, text, title = `#${decodeURIComponent(room.slice(1))}` }) {
    if (this.told.has(number)) return;
    this.told.add(number);
    if (!document.hidden) this.tabs.postMessage(number);
    if (!document.hidden || !this.isPossible || Notification.permission !== "granted") return;
    this.shown.set(number, { room });
    if (this.shown.size > Notices.SHOWN_MAX) this.forget([...this.shown.keys()][0]);
    await new Promise(done => { setTimeout(done, Notices.WAIT_MS); });
    if (this.seen.has(number)) this.forget(number);
    if (!this.shown.has(number)) return;
    const notification = new Notification(title ? `${sender} in ${title}` : sender, { body: text, tag: `livetea ${number}` });
    this.shown.set(number, { room, notification });
    notification.onclose = () => this.shown.delete(number);
    notification.onclick = () => {
      window.focus();
      notification.close();
      this.open(room);
    };
  }

  /** Closes the notification of a message. @param {number} number */
  forget(number) {
    this.shown.get(number)?.notification?.close();
    this.shown.delete(number);
  }
}
