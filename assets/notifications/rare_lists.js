// The lists of rooms in the sidebar and on the home page. A button at each edge leads to unread
// rows that are out of sight. The row under the pointer stays in place when others come or go.
import style from "style-lists";
import { addStyle } from "../base/add_style.js";
import { tr } from "../base/words.js";

addStyle(style);

const LISTS = "#side .scroll, #home";

/** Returns the two empty elements that stick to a list's top and bottom. @param {Element} list */
const edgesOf = list => /** @type {NodeListOf<HTMLElement>} */ (list.querySelectorAll(".rim"));

/** @param {Element} element */
const topOf = element => element.getBoundingClientRect().top;

// ---- unread rows out of sight ----

/** The reader's private style marks the rows (src/pages/sidebar/my_rooms.c).
 * @param {Element} row @param {string} name */
const hasMark = (row, name) => getComputedStyle(row).getPropertyValue(name) !== "";

/** @param {HTMLElement} edge @param {HTMLElement[]} rows  the unread ones beyond it, nearest first
 * @param {boolean} isTop */
function showSign(edge, rows, isTop) {
  const forYou = rows.find(row => hasMark(row, "--m"));
  const row = forYou ?? rows[0];
  if (!row) return edge.replaceChildren();
  const button = edge.querySelector("button") ?? edge.appendChild(document.createElement("button"));
  const texts = forYou
    ? // Translators: leads to rooms with mentions or direct messages.
      [tr("More for you above"), tr("More for you below")]
    : [tr("More unread above"), tr("More unread below")];
  const text = texts[isTop ? 0 : 1];
  if (button.textContent !== text) button.textContent = text;
  button.classList.toggle("for-you", !!forYou);
  button.onclick = () => {
    row.scrollIntoView({ block: "center" });
    row.focus({ preventScroll: true });
  };
}

function showSigns() {
  for (const list of document.querySelectorAll(LISTS)) {
    const [top, bottom] = edgesOf(list);
    if (!bottom) continue;
    const links = /** @type {NodeListOf<HTMLElement>} */ (list.querySelectorAll("li > a"));
    const rows = [...links].filter(row => hasMark(row, "--w") && row.offsetHeight > 0);
    // A row counts as out of sight once a quarter of it is, because that may cut its badge.
    const above = rows.filter(row => topOf(row) + row.offsetHeight * 0.25 < topOf(top));
    const below = rows.filter(row => topOf(row) + row.offsetHeight * 0.75 > topOf(bottom));
    showSign(top, above.reverse(), true);
    showSign(bottom, below, false);
  }
}

// ---- the row under the pointer ----

/** @type {{list: HTMLElement, row: Element, top: number, scrolled: number} | undefined} */
let held;
let gap = 0; // pixels of blank space above the rows of the held list

function release() {
  for (const edge of held ? edgesOf(held.list) : []) edge.style.margin = "";
  held = undefined;
  gap = 0;
}

/** @param {EventTarget | null} target  the element under the pointer */
function hold(target) {
  const list = target instanceof Element && target.closest(LISTS);
  if (list !== held?.list) release();
  const row = list && target.closest("li, h2, .fold");
  if (row && list instanceof HTMLElement) {
    held = { list, row, top: topOf(row), scrolled: list.scrollTop };
  }
}

/** Scrolls the held row back to its place. Where the list cannot scroll that far, it gets blank
 * space until the pointer leaves. */
function keepRow() {
  if (!held?.row.clientHeight) return release();
  const { list, row } = held;
  const [top, bottom] = edgesOf(list);
  const moved = topOf(row) - held.top;
  const hasOnlyScrolled = Math.abs(moved + list.scrollTop - held.scrolled) < 1;
  if (!bottom || hasOnlyScrolled) return hold(row);
  const wanted = list.scrollTop + moved - gap;
  gap = Math.max(-wanted, 0);
  top.style.margin = `0 0 ${gap}px`;
  const needed = wanted + gap + list.clientHeight;
  bottom.style.margin = `${needed}px 0 0`; // too much; the next line takes the excess back
  bottom.style.margin = `${Math.max(2 * needed - list.scrollHeight, 0)}px 0 0`;
  list.scrollTop = wanted;
  hold(row);
}

// ---- both ----

/** @param {{afterFrame: (() => void)[]}} hooks */
export function watch(hooks) {
  const show = () => {
    keepRow();
    showSigns();
  };
  const sizes = new ResizeObserver(show);
  /** @type {Element[]} */
  let parts = [];
  /** @type {string | null | undefined} */
  let counts;
  // Most changes of the page are messages in the open room, which change nothing here.
  const check = () => {
    const now = [...document.querySelectorAll("#side .scroll, #side .rooms, #home, #home .list")];
    if (now.length !== parts.length || now.some((part, i) => part !== parts[i])) {
      sizes.disconnect();
      for (const part of now) sizes.observe(part);
      parts = now;
    }
    const rules = document.getElementById("count-rules")?.textContent;
    if (rules !== counts) showSigns();
    counts = rules;
    keepRow();
  };
  hooks.afterFrame.push(check);
  check();

  hold([...document.querySelectorAll(":hover")].pop() ?? null);
  for (const type of ["pointermove", "pointerdown"]) {
    addEventListener(type, ({ target }) => hold(target));
  }
  addEventListener("pointerout", ({ relatedTarget }) => relatedTarget || release());
  addEventListener("keydown", release, true);
  document.addEventListener(
    "scroll",
    ({ target }) => {
      if (!(target instanceof Element && target.matches(LISTS))) return;
      show();
    },
    true,
  );
}
