// The formatting keys and the row of buttons in a message box. styling.js says what they do.
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { changeOf, replace } from "./draft.js";
import { finish, link, list, quote, toggle, widen } from "./styling.js";
import { Format } from "./format.js";
import style from "style-format";
import { tr, trc } from "../base/words.js";
/** @import { Draft, Pair } from "./draft.js" */
/** @import { Press } from "./format_keys.js" */

addStyle(style);

const BOXES = ".composer textarea";
const KNOWN_MAX = 200;

/** @type {Map<string, Pair[]>} By text, so that they return with a room's draft, and after Undo. */
const known = new Map();
/** @type {WeakMap<EventTarget, string>} each box's text before its next change */
const previous = new WeakMap();
let isShowing = false;

/** @param {Pick<Draft, "text" | "pairs">} draft */
function remember({ text, pairs }) {
  if (text) known.set(text, pairs);
  const [oldest] = known.keys();
  if (known.size > KNOWN_MAX) known.delete(oldest);
}

/** @param {string} text @returns {Draft} */
const draftOf = (text, start = 0, end = 0) => ({ text, start, end, pairs: known.get(text) ?? [] });
/** @param {HTMLTextAreaElement} area */
const draftIn = area => draftOf(area.value, area.selectionStart, area.selectionEnd);

/** @param {HTMLTextAreaElement} area @param {Draft} draft */
function show(area, draft) {
  remember(draftIn(area));
  remember(draft);
  area.focus({ preventScroll: true });
  isShowing = true;
  if (draft.text !== area.value) Format.replace(area, ...changeOf(area.value, draft.text));
  isShowing = false;
  area.setSelectionRange(draft.start, draft.end);
}

/** @param {Event} event */
const isUndo = event => event instanceof InputEvent && event.inputType.startsWith("history");

/** Moves the known marks with an edit. @param {HTMLTextAreaElement} area @param {Event} event */
function follow({ value, selectionEnd }, event) {
  const before = (event.target && previous.get(event.target)) ?? "";
  if (isShowing || !known.has(before) || (isUndo(event) && known.has(value))) return;
  const draft = replace(draftOf(before), ...changeOf(before, value, selectionEnd));
  known.delete(before);
  remember(draft);
}

/** Moves the marks that typing has put inside a word. That would end a composition, and repeat what
 * Undo has taken back. @param {HTMLTextAreaElement} area @param {Event} event */
function widenSoon(area, event) {
  const mustWait = event instanceof InputEvent && (event.isComposing || isUndo(event));
  if (isShowing || mustWait) return;
  // A paste edits the box by execCommand, which cannot be nested.
  queueMicrotask(() => {
    const draft = widen(draftIn(area));
    if (draft.text !== area.value && area === document.activeElement) show(area, draft);
  });
}

/** @param {HTMLTextAreaElement} area */
function complete(area) {
  const text = known.has(area.value) ? finish(draftIn(area)) : area.value;
  known.delete(area.value);
  if (text === area.value) return;
  area.value = text;
  area.dispatchEvent(new Event("input", { bubbles: true }));
}

// A box gets another room's draft without an event, so `previous` is also set before each edit.
// It dispatches "sending" itself.
for (const type of ["keydown", "beforeinput", "input", "compositionend", "sending"]) {
  const onEvent = (/** @type {Event} */ event) => {
    const { target: area } = event;
    if (!(area instanceof HTMLTextAreaElement && area.matches(BOXES))) return;
    if (type === "input") follow(area, event);
    if (type === "input" || type === "compositionend") widenSoon(area, event);
    if (type === "sending") complete(area);
    previous.set(area, area.value);
  };
  addEventListener(type, onEvent, true);
}
// The next page will not know the marks.
addEventListener("pagehide", () => {
  for (const area of document.querySelectorAll("textarea")) complete(area);
});

/** Applies formatting keys. If they have waited for this script, it repeats what was typed after
 * each. A key has no effect if the user has done anything else since.
 * @param {HTMLTextAreaElement} area @param {Press[]} presses */
export function press(area, presses) {
  const states = [...presses.map(one => draftOf(one.text, one.start, one.end)), draftIn(area)];
  let [draft] = states;
  for (const [i, { style: chosen, text, start, end }] of presses.entries()) {
    const next = states[i + 1];
    const typed = next.text.slice(start, next.end);
    draft = toggle(draft, chosen);
    if (next.text === text && next.start === start && next.end === end) continue;
    const isTyped = next.text === text.slice(0, start) + typed + text.slice(end);
    draft = isTyped ? replace(draft, [draft.start, draft.end], typed) : next;
  }
  show(area, widen(draft));
}

/** @type {[string, string, (draft: Draft) => Draft][]} */
const BUTTONS = [
  [tr("Bold"), "i-bold", draft => toggle(draft, "bold")],
  [tr("Italic"), "i-italic", draft => toggle(draft, "italic")],
  [tr("Strikethrough"), "i-strikethrough", draft => toggle(draft, "struck")],
  [trc("text style", "Code"), "i-code", draft => toggle(draft, "code")],
  // Translators: a noun, on a button that formats text.
  [trc("text style", "Link"), "i-link", link],
  // Translators: a noun, on a button that formats text.
  [trc("text style", "List"), "i-list", list],
  // Translators: a noun, on a button that formats text.
  [trc("text style", "Quote"), "i-text-quote", quote],
];

/** Tab stops once in the row, and the arrow keys move within it.
 * @param {HTMLTextAreaElement} area */
function makeRow(area) {
  const row = document.createElement("div");
  Object.assign(row, { role: "toolbar", ariaLabel: tr("Formatting") });
  const buttons = BUTTONS.map(([name, icon, format]) =>
    Ask.button(row, name, () => show(area, format(draftIn(area))), `icon ${icon}`),
  );
  for (const button of buttons.slice(1)) button.tabIndex = -1;
  row.addEventListener("focusin", ({ target }) => {
    for (const button of buttons) button.tabIndex = button === target ? 0 : -1;
  });
  row.onkeydown = event => {
    const at = buttons.findIndex(button => button === event.target);
    const next = {
      ArrowLeft: buttons.at(at - 1),
      ArrowRight: buttons[(at + 1) % buttons.length],
      Home: buttons[0],
      End: buttons.at(-1),
      Escape: area,
    }[event.key];
    if (!next) return;
    event.preventDefault();
    event.stopPropagation();
    next.focus();
  };
  return row;
}

/** Opens or closes the row. @param {HTMLElement} button  "Formatting" in a message box */
export function toggleRow(button) {
  const area = button.closest(".box")?.querySelector("textarea");
  if (!area) return;
  const open = button.previousElementSibling;
  const hasFocus = button.parentElement?.contains(document.activeElement);
  button.ariaExpanded = String(!open);
  if (open) open.remove();
  else button.before(makeRow(area));
  if (hasFocus) (open ? area : button.parentElement?.querySelector("button"))?.focus();
}
