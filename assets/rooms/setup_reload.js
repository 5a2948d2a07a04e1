// Loads an outdated page again while it is hidden, or in place of a change of room (reload.js).
import { hasUnstored, hooks } from "../connection/app.js";
import { pageAt } from "../connection/connection.js";
import { isLoaded, loadAllScripts } from "../connection/rare.js";
import { isHomeReady, links, load } from "../connection/setup_links.js";
import { boxes, uploads } from "../messages/setup_messages.js";
import {
  attention,
  isLive,
  loadPanel,
  log,
  panel,
  reading,
  scrolls,
} from "../reading/setup_reading.js";
import { Reload } from "./reload.js";
import { coverWith, early } from "./setup_leaving.js";

const isFormPage = () => !!document.getElementById("form-page");
const address = () => location.pathname + location.search;

// ---- what a reload would lose ----

/** @param {HTMLInputElement} field  or a text area */
const isChanged = field =>
  /^(checkbox|radio)$/.test(field.type)
    ? field.checked !== field.defaultChecked
    : field.value !== field.defaultValue;

/** Is there something that only this page has, and that a change of room would keep? */
function holdsFiles() {
  // Only a reload brings the script for uploads if no node has that of this release.
  const isUploading = uploads.job?.stop.signal.aborted === false && isLoaded("upload");
  return (
    isUploading ||
    hasUnstored() ||
    uploads.held.size > 0 ||
    boxes.some(({ chosen }) => chosen.hasAny) ||
    early.typed.some(({ files }) => files.length > 0)
  );
}

/** Would a reload lose or interrupt something, or mark as read what the reader has marked as
 * unread? A page with the forms of the settings may show a secret once, or be the response to a
 * form. */
function isInUse() {
  /** @type {NodeListOf<HTMLInputElement>} the store has the text of the message boxes */
  const fields = document.querySelectorAll("input, textarea:not(#compose, #reply)");
  /** @type {NodeListOf<HTMLMediaElement>} */
  const media = document.querySelectorAll("audio, video");
  return (
    isFormPage() ||
    reading.keepsUnread ||
    !!panel?.keepsUnread ||
    !!document.querySelector("dialog[open], :is(:popover-open, .popover-open)") ||
    [...fields].some(field => field.getClientRects().length && isChanged(field)) ||
    [...media].some(({ paused }) => !paused)
  );
}

// ---- in place ----

/** Places keeps the place in the room. This adds the place in a list or thread, and the focus. */
function reloadInPlace() {
  const active = /** @type {HTMLTextAreaElement | null} */ (document.activeElement);
  const beforeReload = {
    scrolled: scrolls.box?.scrollTop,
    focusId: active?.id,
    selection: [active?.selectionStart, active?.selectionEnd],
  };
  history.replaceState({ ...history.state, beforeReload }, "");
  location.reload();
}

/** @param {{focusId?: string, selection: [number, number]}} before */
function restoreFocus({ focusId, selection }) {
  const element = document.getElementById(focusId ?? "");
  element?.focus({ preventScroll: true });
  if (element instanceof HTMLTextAreaElement) element.setSelectionRange(...selection);
}

const { beforeReload, ...state } = history.state ?? {};
if (beforeReload) {
  history.replaceState(state, "");
  const { inputAt } = attention;
  hooks.start.push(async () => {
    if (document.getElementById("panel")) await loadPanel(); // it scrolls to the thread's end
    scrolls.box?.scrollTo({ top: beforeReload.scrolled });
    // A thread's box takes the focus in a timer of its own. The person may be back by then.
    setTimeout(() => attention.inputAt === inputAt && restoreFocus(beforeReload));
  });
}

// ---- when ----

const isUpdated = () => !!document.getElementById("updated");
/** The person may choose another language on another device. */
const chosenLanguage = () => document.getElementById("strips")?.dataset.language;
const ownLanguages = [chosenLanguage(), document.documentElement.lang];

const reload = new Reload({
  isOutdated: () => isUpdated() || !ownLanguages.includes(chosenLanguage()),
  isSafe: () => isLive() && !holdsFiles() && !isInUse(),
  reload: reloadInPlace,
});
hooks.afterPatch.push(() => {
  reload.watch();
  if (isUpdated()) loadAllScripts(); // while some node still has them
});

/** @param {string} path */
async function loadRoom(path) {
  coverWith(path);
  const shown = early.path;
  const isAwaited = () => early.path === shown; // the person may go on meanwhile
  await reload.load(path, () => isAwaited() && !holdsFiles());
  if (isAwaited()) links.open(path);
}

// Somebody who changes the room with the keyboard may type on before the new page takes keys.
let usesKeys = false;
for (const type of ["keydown", "pointerdown"])
  addEventListener(type, () => (usesKeys = type === "keydown"), true);

links.loadInstead = path => {
  const [, name] = path.split(/[/?#]/);
  const isOtherRoom = name && name !== "-" && `/${name}` !== log.room;
  if (!reload.isOffered || !isOtherRoom || usesKeys || holdsFiles()) return false;
  loadRoom(path);
  return true;
};

// The button "Reload" also works if the page's own address is dead.
addEventListener(
  "submit",
  async event => {
    if (event.target !== document.getElementById("updated")) return;
    event.preventDefault();
    const node = pageAt() === location.origin ? pageAt() : (await isHomeReady()) || pageAt();
    if (node === location.origin && !isFormPage()) reloadInPlace();
    else load(node, address());
  },
  true,
);
