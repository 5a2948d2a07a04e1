// Scrolling, and what the reader has seen.
/* exported markUnread, links, showEarly */

/** After Back, the address is already the next page's while the last one is still shown. */
const isLeaving = () => /** @type {any} */ (live).hasPendingLink();
const isLive = () => !!document.querySelector("#lt.phx-connected") && !isLeaving();

/** @type {Log} */
const log = new Log({
  isLive,
  request: (event, id, done) => push(event, { id }, done),
  onRoom: () => {
    places.enter();
    reading.enter();
  },
  onSkip: () => places.skip(),
  onIdle: showLog,
});
/** @type {Missed} */
const missed = new Missed(() => places.toUnread());
const places = new Places({ log, missed, isLive, isLeaving });
const attention = new Attention(() => {
  showLog();
  panel.look();
});
const reading = new Reading({
  log,
  attention,
  isLive,
  isBusy: () => places.isBusy,
  look: state => {
    if (outbox.ask) say.push("look", state);
    closeRead("m", state.number);
  },
  read: id => {
    push("read", { id }, () => {});
    closeRead("m", Number(id.slice(2)));
  },
});
const scrolls = new Scrolls(isLeaving);
const days = new Days();
const links = new Links({ nodes: nodes.length ? nodes : [location.origin], serving, open: path => {
  if (live.isConnected()) live.js().patch(path);
  return live.isConnected() || places.lead(path);
} });

/** Closes the notifications of loaded messages up to this one.
 * @param {"m" | "t"} prefix  of their ids: in the room, or in the thread @param {number} last */
function closeRead(prefix, last) {
  if (last) device.close(number => number <= last && !!document.getElementById(`${prefix}-${number}`));
}

/** @param {string} id */
function markUnread(id) {
  reading.keepUnread();
  push("mark_unread", { id }, () => {});
}

function showLog() {
  scrolls.show();
  places.show();
  if (!isLeaving() && !early.isWaiting && !places.isBusy) {
    kept.copies.delete(log.room);
    kept.hide();
  }
  days.fit();
  missed.show(places.isBusy);
  reading.look();
  if (!places.isBusy || !log.list?.firstElementChild) log.more();
}

/** Waits for the end of a patch, because one within a room may change nothing on the page. */
function showLogSoon() { requestAnimationFrame(isLeaving() ? showLogSoon : showLog); }

document.addEventListener("scroll", ({ target }) => {
  if (target !== log.log) return;
  log.scrolled(true);
  places.scrolled();
  showLog();
}, { capture: true, passive: true });
document.addEventListener("visibilitychange", showLog);
for (const type of ["focus", "blur", "resize"]) addEventListener(type, showLog);
for (const type of ["phx:page-loading-stop", "popstate"]) addEventListener(type, () => requestAnimationFrame(showLogSoon));

hooks.start.push(showLog);
hooks.joined.push(() => {
  reading.begin();
  reading.look();
});
hooks.params.push(() => ({
  read: reading.number,
  line: missed.line,
  seen: Number(log.list?.lastElementChild?.id.slice(2)) || 0,
}));
hooks.beforePatch.push(() => log.hold());
hooks.afterPatch.push(() => log.restore());
hooks.afterFrame.push(() => {
  if (!places.isBusy) log.cut();
  days.show();
  showLog();
});

const panel = new Panel(attention, number => {
  push("thread_seen", { number: String(number) }, () => {});
  closeRead("t", number);
});
hooks.start.push(() => panel.show());
hooks.joined.push(() => {
  panel.begin();
  panel.look();
});
hooks.beforePatch.push(() => panel.hold());
hooks.afterPatch.push(() => panel.show());
hooks.afterFrame.push(() => panel.look());

const kept = new Kept({
  log,
  unread: () => Math.max(missed.line || Infinity, reading.keepsUnread ? 0 : reading.toldLowest + 1),
  request: take => { if (outbox.ask) say.push("keep", {}, Kept.WAIT_MS).receive("ok", ({ id }) => id && take(id)); },
});

/** Call this before the client requests a page. @param {string} href @param {Place} [place] */
function navigate(href, place) {
  const { pathname } = new URL(href, location.href), isOther = `/${pathname.split("/")[1]}` !== log.room;
  const wasCovered = kept.cover.isConnected;
  early.turnTo(pathname);
  kept.hide();
  // Stale lines may have been removed while the page had no connection.
  if (isOther && isLive() && !log.stale.size) kept.leave();
  if (isOther) kept.show(pathname, place);
  showEarly(wasCovered);
}

/** Blocks the boxes while the cover shows another room. On a phone no keys wait for that room. */
function blockBoxes() {
  kept.block(kept.cover.isConnected && (early.isWaiting || kept.room !== log.room));
}

/** While keys wait for another page, the cover hides the room that is being left, and shows them.
 * @param {boolean} [isUrgent]  show the cover without its delay */
function showEarly(isUrgent) {
  const { room, path, isThread, isEmpty, typed } = early;
  if (!early.isWaiting) return kept.room ? blockBoxes() : kept.hide();
  if (kept.room && kept.room !== room) kept.hide(); // the finder has chosen another room
  const isStaying = path && room === (log.room ?? "");
  if (isStaying && (isEmpty || !room)) return;
  const name = document.getElementById(room)?.querySelector(".name")?.textContent || early.name ||
    (/^\/[^~]/.test(room) ? decodeURI(room.slice(1)) : "Opening…");
  kept.showEmpty(isThread ? `Thread in ${name}` : name, !!room || !path);
  document.getElementById(room)?.classList.add("next");
  if (isUrgent || !isEmpty) kept.cover.classList.remove("late");
  const draft = isThread ? { text: "", files: [] } : box.draftIn(room);
  typed[0] = { text: draft.text + typed[0].text, files: [...draft.files, ...typed[0].files] };
  const unsent = outbox.messages.filter(one => one.room === room && !one.thread && !isThread && Unsent.isNew(one));
  kept.write([...unsent.map(({ text, parts }) => ({ text, files: parts?.filter(part => !part.isPreview) ?? [] })), ...typed]);
}

/** Without a connection the page would not learn of removals. @param {number} [id]  only this copy */
function dropCopies(id) {
  const wasCopy = !!kept.room;
  kept.forget(id);
  showEarly(wasCopy);
}

addEventListener("phx:page-loading-start", event => {
  const { kind, to } = /** @type {CustomEvent} */ (event).detail;
  if (kind === "patch") navigate(to);
  else dropCopies();
});
// The client reports no loading for Back and Forward.
addEventListener("phx:navigate", event => {
  const { pop, href } = /** @type {CustomEvent} */ (event).detail;
  if (!pop) return;
  navigate(href, history.state?.place);
  early.holdUnreported();
});
addEventListener("pagehide", () => {
  early.turnTo("");
  early.drop();
  dropCopies();
});
// A copy may still cover a room that has opened. It must not hide what the reader writes there.
for (const type of ["input", "paste", "drop"]) addEventListener(type, () => { if (!early.isWaiting && !isLeaving()) kept.hide(); });
say.onError(() => dropCopies());
say.on("forget", ({ id }) => dropCopies(id));
hooks.beforePatch.push(() => kept.save());
hooks.afterPatch.push(() => {
  blockBoxes();
  if (early.isWaiting && isLeaving()) showEarly(); // a join has shown the room that is being left
});
