// Going to another page: the copy that covers the room, and keys that are typed meanwhile.
import { hooks, live, outbox, say } from "../connection/app.js";
import { Early } from "./early.js";
import { historyState } from "../connection/overrides.js";
import { Kept } from "./kept.js";
import { links, remember } from "../connection/setup_links.js";
import { box, boxes, expected } from "../messages/setup_messages.js";
import { isLeaving, isLive, log, missed, reading } from "../reading/setup_reading.js";
import { Unsent } from "../box/unsent.js";
import { tr } from "../base/words.js";
/** @import { Place } from "../reading/places.js" */

const REACTION_MS = 300; // a tap so soon after a change was aimed at what was there before
let isSidebarHome = false;
let isHomeSkipped = false; // the home page was requested, and has no history entry yet

const kept = new Kept({
  log,
  unread: () => Math.max(missed.line || Infinity, reading.keepsUnread ? 0 : reading.toldLowest + 1),
  request: take => { if (outbox.ask) say.push("keep", {}, Kept.WAIT_MS).receive("ok", ({ id }) => id && take(id)); },
  open: path => links.open(path),
});

/** Call this before the client requests a page. @param {string} href @param {Place} [place] */
function navigate(href, place) {
  const { pathname, search } = new URL(href, location.href), isOther = `/${pathname.split("/")[1]}` !== log.room;
  const wasCovered = kept.cover.isConnected || isSidebarHome;
  early.turnTo(pathname);
  kept.hide();
  // Stale lines may have been removed while the page had no connection.
  if (isOther && isLive() && !log.stale.size) kept.leave();
  if (pathname + search === "/") kept.showHome();
  else if (isOther && early.room) kept.show(pathname, place);
  // Links to threads have the first name of a renamed room, as the box does.
  if (!isOther || early.room === box.room) kept.showThread(pathname);
  showEarly(wasCovered);
}

/** Shows another room early, and holds the keys for it, while the browser loads its page.
 * @param {string} path */
export function coverWith(path) {
  early.loading = null;
  navigate(path);
  early.hold();
}

/** Makes space for the panel, or hides it, as the server's answer will (threads.css). */
function fitPanel() {
  const app = document.getElementById("app"), { path, room } = early;
  if (!app) return;
  const wasOpen = app.hasAttribute("data-panel");
  const isClosed = path && (room === log.room ? path === room : !wasOpen);
  const isOpen = kept.isThread || (!isClosed && !!document.getElementById("panel"));
  if (isOpen !== wasOpen) {
    log.hold();
    app.toggleAttribute("data-panel", isOpen);
    log.settle();
  }
  if (kept.isThread) kept.cover.style.setProperty("--top", `${app.querySelector("main")?.getBoundingClientRect().bottom}px`);
}

/** On a phone, the sidebar stands in for a home page that has no copy (shell.css). */
function fitSidebar() {
  const home = document.querySelector("#home > *"), path = links.wish?.path ?? early.path;
  // The home page has other rows in the same places.
  if (isSidebarHome) home?.animate({ pointerEvents: ["none", "none"] }, REACTION_MS);
  isSidebarHome = path === "/" && !home && !kept.path && innerWidth <= Kept.PHONE_PX;
  if (path === "/") isHomeSkipped = true;
  if (path === location.pathname) isHomeSkipped = false;
  document.body.classList.toggle("to-home", isSidebarHome);
}

/** Blocks the boxes while the cover shows another room. On a phone no keys wait for that room. */
function blockBoxes() {
  kept.block(kept.cover.isConnected && (early.isWaiting || kept.path !== log.room));
}

/** While keys wait for another page, the cover hides the room that is being left, and shows them.
 * @param {boolean} [isUrgent]  show the cover without its delay */
function showEarly(isUrgent) {
  const { room, path, isThread, isEmpty, typed } = early;
  document.body.classList.toggle("opening", !!path);
  if (kept.isThread && kept.path !== path) kept.hide();
  fitPanel();
  fitSidebar();
  if (kept.isThread) {
    // The replies will move the box, so it appears only for somebody who types.
    kept.root.querySelector(".composer")?.toggleAttribute("hidden", isEmpty);
    return write(typed);
  }
  if (path === "/" && (kept.path === path || isSidebarHome)) return;
  // On a phone no keys wait, so the cover has only the room's name. A room that is already out of
  // sight must not come back while a page such as Mentions loads.
  const needsCover = room ? room !== log.room : path && (isUrgent || kept.cover.isConnected);
  const isNamed = early.isWaiting || (needsCover && !kept.path);
  if (!isNamed) return kept.path ? blockBoxes() : kept.hide();
  if (kept.path && kept.path !== room) kept.hide(); // the finder has chosen another room
  const isStaying = path && room === (log.room ?? "");
  if (isStaying && (isEmpty || !room)) return;
  const name = document.getElementById(room)?.querySelector(".name")?.textContent || early.name ||
    (/^\/[^~]/.test(room) ? decodeURI(room.slice(1)) : tr("Opening…"));
  kept.showEmpty(isThread ? tr("Thread in %s", name) : name, early.isWaiting && (!!room || !path));
  Kept.markNext(room);
  if (isUrgent || !isEmpty) kept.cover.classList.remove("late");
  const draft = isThread ? { text: "", files: [] } : box.draftIn(room);
  typed[0] = { text: draft.text + typed[0].text, files: [...draft.files, ...typed[0].files] };
  const unsent = outbox.messages.filter(one => one.room === room && !one.thread && !isThread && Unsent.isNew(one));
  write([...unsent.map(({ text, parts }) => ({ text, files: parts?.filter(part => !part.isPreview) ?? [] })), ...typed]);
}

/** Shows unsent messages on the cover, below their sender's name. @type {Kept["write"]} */
function write(typed) {
  kept.write(typed);
  const last = kept.root.querySelector(":is(#messages, #replies) > li:last-child");
  const first = kept.root.querySelector("#outgoing > li");
  if (first && last && !Unsent.goesOn(last)) Unsent.addHead(first);
}

/** @param {number} [id]  only this copy */
function dropCopies(id) {
  const wasCopy = !!kept.path;
  kept.forget(id);
  showEarly(wasCopy);
}

addEventListener("phx:page-loading-start", event => {
  const { kind, to } = /** @type {CustomEvent} */ (event).detail;
  if (kind === "patch") navigate(to);
  else if (live.isConnected()) dropCopies();
});

// Without a connection, another room covers the page as on a slow link. Otherwise the page stays.
let wasJoined = false;
hooks.joined.push(() => { wasJoined = true; });
links.onWish = () => {
  const { wish } = links, path = wish?.path ?? "", [, name] = path.split(/[/?#]/);
  early.loading = null;
  early.turnTo(path.split(/[?#]/)[0]);
  if (early.room && `/${name}` !== log.room) {
    navigate(path);
    early.hold(true);
    remember();
  } else {
    kept.hide();
    early.drop();
  }
  // A page that has never had a connection may be behind a proxy that refuses WebSockets.
  if (path && !wasJoined) fetch("/assets/robots.txt", { cache: "no-store" }).then(({ ok }) => {
    if (ok && links.wish === wish) location.assign(path);
  }, () => {});
};
kept.cover.onclick = event => {
  if (kept.isHit(event, ".box")) early.field.focus({ preventScroll: true });
  if (early.isWaiting && kept.isHit(event, ".i-send-horizontal")) early.end();
};
// The user has stayed, and writes. The page must not change in the middle of that.
addEventListener("input", ({ target }) => {
  if (links.wish && boxes.some(({ area }) => area === target)) links.open(location.pathname);
});
// The client reports no loading for Back and Forward.
addEventListener("phx:navigate", event => {
  const { pop, href } = /** @type {CustomEvent} */ (event).detail;
  // The client adds no history entry for a page that another one has overtaken. But a phone shows
  // the home page early, so Back must return there. Its position is between its neighbours'.
  if (isHomeSkipped && !pop && location.pathname !== "/") {
    const { state } = history;
    history.replaceState(historyState(state.position - 0.5), "", "/");
    history.pushState(state, "", href);
  }
  isHomeSkipped = false;
  if (!pop) return;
  navigate(href, history.state?.place);
  early.holdUnreported();
});
hooks.pageHide.push(() => {
  early.turnTo("");
  early.drop();
  dropCopies();
});
// A copy may still cover a room that has opened. It must not hide what the reader writes there.
for (const type of ["input", "paste", "drop"]) addEventListener(type, () => { if (!early.isWaiting && !isLeaving()) kept.hide(); });
// Copies stay readable without a connection, as the open room does. A new connection would not
// report removals in them.
say.onError(() => { if (live.isConnected()) dropCopies(); });
live.socket.onOpen(() => dropCopies());
say.on("forget", ({ id }) => dropCopies(id));
say.on("removed", ({ number }) => { if (kept.root.getElementById(`t-${number}`)) dropCopies(); });
expected.onRefused = dropCopies; // a copy may show that change
hooks.beforePatch.push(() => kept.save());
hooks.afterPatch.push(() => {
  if (kept.isThread && !isLeaving() && document.getElementById("panel")) kept.hide();
  blockBoxes();
  if (early.path && isLeaving()) showEarly(); // a join has shown the room that is being left
});
hooks.placed.push(() => {
  if (early.isWaiting) return;
  kept.copies.delete(log.room);
  kept.hide();
});

// Its listeners must run after those above, which tell it the page that is loading.
export const early = new Early({ isLeaving, boxes, onChange: () => showEarly() });
