// The sidebar, a room's head, and the pages beside the sidebar.
/* exported describe */
const describe = new Describe({ box, outbox });
const notices = new Notices({ store, person, open: path => live.js().patch(path), onFollow: rooms => { if (outbox.ask) say.push("follow", { rooms }); } });
say.on("notice", notice => notices.tell(notice));

// A search is an address, so Back and a reload return to its results.
document.addEventListener("submit", event => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.role !== "search" || !live.isConnected()) return;
  event.preventDefault();
  event.stopPropagation();
  live.js().patch(`${form.getAttribute("action")}?${new URLSearchParams(/** @type {any} */ (new FormData(form)))}`);
}, true);

// The client keeps elements from one page to the next, and with them what is open and scrolled.
addEventListener("phx:page-loading-stop", event => {
  if (/** @type {CustomEvent} */ (event).detail.kind !== "patch") return;
  for (const drop of document.querySelectorAll(".drop:popover-open")) /** @type {HTMLElement} */ (drop).hidePopover();
  document.querySelector("#found")?.scrollTo(0, 0);
  // Later, because Early gives the focus back first.
  setTimeout(() => /** @type {HTMLElement | null} */ (document.querySelector("#q[autofocus]"))?.focus());
});

hooks.start.push(() => notices.show());
hooks.joined.push(() => notices.follow());
hooks.params.push(() => ({ from: document.querySelector(".foot b")?.textContent ?? "" }));
hooks.afterPatch.push(() => notices.show());
// The search field follows the address, also with the focus. Other updates keep what was typed.
hooks.beforeUpdate.push((from, to) => {
  if (from.id !== "q" || !(from instanceof HTMLInputElement && to instanceof HTMLInputElement)) return;
  if (from.defaultValue === to.defaultValue) to.value = from.value;
  else from.value = from.defaultValue = to.defaultValue;
});
