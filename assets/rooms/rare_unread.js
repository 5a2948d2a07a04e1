// The page Unread (src/pages/unread_page.c): keeps its state in the URL, and moves the focus on.
import { replaceAddress } from "../connection/overrides.js";
/** @import { LiveSocket } from "phoenix_live_view" */

/** @returns {HTMLElement | null} */
const findPage = () => document.querySelector(".catch-up");

/** @param {Element | null | undefined} element */
function focus(element) {
  if (!(element instanceof HTMLElement)) return;
  element.focus({ preventScroll: true });
  element.scrollIntoView({ block: "nearest" });
}

/** The heading of the first room from this one on that has messages, or else the link below all.
 * @param {Element} page @param {Element | null} room */
function nextStop(page, room) {
  let next = room;
  while (next && !next.querySelector("li")) next = next.nextElementSibling;
  return next ? next.querySelector("h2") : page.querySelector("#marked button, .ways a");
}

/** A button has changed this room, or all rooms. Keeps its Undo in sight.
 * @param {Element} page @param {Element | null} room */
function goOn(page, room) {
  if (room && room.getBoundingClientRect().top < page.getBoundingClientRect().top)
    room.scrollIntoView();
  focus(nextStop(page, room ?? page.querySelector("section")));
}

/** Back returns to the link that was followed. Otherwise the page begins with its first room.
 * @param {Element} page */
function arrive(page) {
  const { opened, ...state } = history.state ?? {};
  if (opened) {
    history.replaceState(state, "");
    focus(page.querySelector(`a[href="${CSS.escape(opened)}"]`));
  } else if (!page.scrollTop && document.activeElement?.matches("body, .to-unread, .ways a")) {
    focus(nextStop(page, page.querySelector("section")));
  }
}

/**
 * @param {LiveSocket} live
 * @param {() => boolean} isLeaving  the client waits for another page
 * @param {((root: ParentNode) => unknown)[]} afterPatch
 */
export function start(live, isLeaving, afterPatch) {
  /** @type {Element | null} */
  let known = null;
  /** @type {{button: Element, room: Element | null, address?: string} | null} until its reply */
  let pressed = null;

  function update() {
    const page = findPage();
    if (!page || isLeaving() || location.pathname !== "/-/unread") return;
    const { address } = page.dataset;
    // The page of a GET is not the one that the join will bring.
    if (!document.querySelector("#lt.phx-connected")) return;
    if (address && address !== location.pathname + location.search) replaceAddress(live, address);
    if (page !== known) arrive(page);
    known = page;
    if (!pressed || (pressed.button.isConnected && pressed.address === address)) return;
    if (pressed.room?.isConnected !== false) goOn(page, pressed.room);
    pressed = null;
  }

  /** @param {MouseEvent} event */
  function onClick({ target }) {
    const page = findPage();
    if (!page || !(target instanceof Element)) return;
    const opened = target.closest(".catch-up a")?.getAttribute("href");
    if (opened) history.replaceState({ ...history.state, opened }, "");
    const button = target.closest(".main [phx-click]");
    if (!button) return;
    pressed = { button, room: button.closest(".results > *"), address: page.dataset.address };
  }

  document.addEventListener("click", onClick, true);
  addEventListener("phx:navigate", event => {
    if (!(/** @type {CustomEvent} */ (event).detail.pop)) findPage()?.scrollTo(0, 0);
    known = null;
  });
  // The client changes the history and its classes after the patch.
  afterPatch.push(() => findPage() && setTimeout(update));
  update();
}
