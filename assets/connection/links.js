// Links and forms within the chat. Without a connection they wait for one, because the browser
// would replace the chat with its error page. Links lead to the node that serves the page now, and
// open in the same tab; those to messages without a page load. A click on a message's time puts its
// link into the address bar. The manual opens in a new tab, so that forms and chosen files stay.
import { MESSAGE_PATH, PANEL_PATH } from "../base/paths.js";

const HELP_PATH = /^\/-\/help(\/|$)/;

/** @typedef {{path: string, steps: number}} Trip  a way through the history; back is negative */

export class Links {
  /**
   * @param {object} world
   * @param {string[]} world.nodes          origins of all nodes
   * @param {() => string} world.pageAt     origin from which pages are loaded now
   * @param {() => boolean} world.isJoined  the page has a connection
   * @param {() => boolean} world.isLeaving  the client waits for another page
   * @param {(path: string, replace: boolean) => void} world.patch  opens a page over the connection
   * @param {(node: string, path: string) => void} world.load       loads a page
   * @param {(path: string) => void} world.openHelp  opens the manual after a move to another host
   */
  constructor(world) {
    this.world = world;
    /** @type {{path: string, act: () => void} | null} the last click without a connection */
    this.wish = null;
    /** @type {Trip | null} the way of the last popstate event; null unless the client undoes it */
    this.trip = null;
    /** @type {Trip | null} the way of the popstate event before the last one */
    this.lastTrip = null;
    /** Called when `wish` has changed. */
    this.onWish = () => {};
    /** @type {(path: string) => boolean} shows a message, if the page has it */
    this.lead = () => false;
    /** @type {(path: string) => boolean} takes over a change of room, if the page is outdated */
    this.loadInstead = () => false;
    for (const type of ["click", "auxclick", "contextmenu"]) {
      document.addEventListener(type, event => this.direct(event), true);
    }
    // These run before the stock client's handlers, which are on the window.
    document.addEventListener("click", event => this.onClick(event));
    addEventListener("submit", event => this.onSubmit(event), true);
    // Without a connection, Back and Forward wait like links. The client undoes their step.
    addEventListener("phx:before-navigate", event => {
      const { href, pop, direction } = /** @type {CustomEvent} */ (event).detail;
      const path = Links.path(new URL(href));
      if (world.isJoined()) return !pop && this.loadInstead(path) && event.preventDefault();
      event.preventDefault();
      if (pop) this.waitToTraverse(path, direction === "forward" ? 1 : -1);
      else this.open(path);
    });
    addEventListener("popstate", () => {
      [this.lastTrip, this.trip] = [this.trip, null];
      this.show();
    });
  }

  /** The menu of the Back button goes several entries at once. Without the Navigation API, the
   * client undoes that step by step, and reports each entry on its way.
   * @param {string} path @param {number} step */
  waitToTraverse(path, step) {
    const key = window.navigation?.currentEntry?.key;
    if (key) return this.wait({ path, act: () => window.navigation?.traverseTo?.(key) });
    const trip = this.trip = this.lastTrip ?? { path, steps: 0 };
    trip.steps += step;
    this.wait({ path: trip.path, act: () => history.go(trip.steps) });
  }

  /** Opens a page of the chat, now or after reconnecting. @param {string} path */
  open(path, replace = false) {
    const { isJoined, isLeaving, patch } = this.world;
    if (isJoined()) return this.loadInstead(path) || patch(path, replace);
    this.wait({ path, act: () => {
      const isHere = path === location.pathname;
      if (!isHere || isLeaving()) patch(path, replace || isHere);
    } });
  }

  /** Runs `act` now, or after reconnecting. @param {() => void} act */
  run(act) {
    if (this.world.isJoined()) act();
    else this.wait({ path: "", act });
  }

  /** @param {{path: string, act: () => void}} wish */
  wait(wish) {
    this.wish = wish;
    this.show();
    this.onWish();
  }

  /** The stylesheet shows what waits. */
  show() {
    const path = this.wish?.path;
    if (path === undefined || path === location.pathname) delete document.body.dataset.wish;
    else document.body.dataset.wish = path;
  }

  /** Call this after each change of the page. */
  resume() {
    const { wish } = this;
    if (!wish || !this.world.isJoined()) return;
    this.wish = null;
    this.show();
    wish.act();
  }

  /** Returns the link within the chat that was clicked. FileUrls has those to files.
   * @param {Event} event */
  link({ target }) {
    const link = target instanceof Element && target.closest("a[href]:not([href^='#'])");
    const isOurs = link instanceof HTMLAnchorElement && this.nodeOf(link);
    return isOurs && !link.closest(".files, .viewer") ? link : null;
  }

  /** Returns the origin under which this page knows a link's node. The other name of this machine
   * has its own cookies, so the reader would be somebody else there.
   * @param {HTMLAnchorElement} link */
  nodeOf(link) {
    /** @param {string} origin */
    const place = origin => origin.replace(/\/\/localhost(?=:|$)/, "//127.0.0.1");
    return this.world.nodes.find(node => place(node) === place(link.origin));
  }

  /** @param {HTMLAnchorElement | URL} link */
  static path({ pathname, search, hash }) { return pathname.replace(/^\/+/, "/") + search + hash; }

  /** @param {Event} event */
  direct(event) {
    const link = this.link(event);
    if (!link || link.matches("[data-phx-link]")) return; // the client opens it over its connection
    // "Connection lost" names its nodes on purpose.
    const node = link.matches(".lost a") ? this.nodeOf(link) : this.world.pageAt();
    link.target = HELP_PATH.test(link.pathname) ? "_blank" : "";
    // Another origin's storage lacks the chosen theme (help_theme.js).
    const { device } = document.documentElement.dataset;
    if (link.target) link.search = device && node !== location.origin ? `device=${device}` : "";
    if (link.origin !== node) link.href = node + Links.path(link);
  }

  /** @param {MouseEvent} event */
  onClick(event) {
    const { world } = this, { target } = event, link = this.link(event);
    const item = target instanceof HTMLTimeElement && target.closest("#messages > li");
    const room = location.pathname.split("/")[1];
    if (item) history.replaceState(history.state, "", `/${room}/${item.id.slice(2)}`);
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.defaultPrevented) return;
    const button = target instanceof Element && target.closest("[phx-click]");
    if (link) this.follow(link, event);
    else if (button instanceof HTMLElement && !world.isJoined()) {
      this.hold(event, () => button.isConnected && button.click());
    }
  }

  /** @param {HTMLAnchorElement} link @param {Event} event */
  follow(link, event) {
    const { world } = this, path = Links.path(link), isJoined = world.isJoined();
    const isWayOut = link.matches(".lost a"), isPatch = link.hasAttribute("data-phx-link");
    const isMessage = [MESSAGE_PATH, PANEL_PATH].some(one => one.test(link.pathname));
    if (isPatch && isJoined) return;
    if (HELP_PATH.test(link.pathname)) {
      if (link.hostname === location.hostname) return;
      world.openHelp(path);
    } else if (isWayOut || (isJoined && !isMessage)) {
      if (link.origin === location.origin) return;
      world.load(link.origin, path);
    } else if (isPatch) {
      this.open(path, link.dataset.phxLinkState === "replace");
    } else if (!isMessage) {
      this.wait({ path, act: () => world.load(world.pageAt(), path) });
    } else if (isJoined || !this.lead(link.pathname)) {
      this.open(link.pathname + link.search);
    }
    event.preventDefault();
    if (!isJoined) event.stopPropagation();
  }

  /** The message boxes need no connection. @param {SubmitEvent} event */
  onSubmit(event) {
    const form = /** @type {HTMLFormElement} */ (event.target);
    if (this.world.isJoined() || !form.matches("#lt form:not(:has(textarea))")) return;
    // The join resets the fields.
    const typed = [...form.querySelectorAll("input")].filter(({ type }) => type !== "hidden")
      .map(field => ({ field, value: field.value }));
    this.hold(event, () => {
      for (const { field, value } of typed) field.value = value;
      if (form.isConnected) form.requestSubmit();
    });
  }

  /** Stops an event, and runs `act` after reconnecting.
   * @param {Event} event @param {() => void} act */
  hold(event, act) {
    event.preventDefault();
    event.stopImmediatePropagation();
    this.run(act);
  }
}
