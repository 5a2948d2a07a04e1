// Applies the formatting buttons and keys to a draft. Each function returns a new draft, and none
// needs a browser.
import {
  ADDRESS,
  blocksOf,
  cellsOf,
  isJoined,
  newCells,
  PREFIX,
  stylesOf,
  textOf,
} from "./cells.js";
import { readMarks } from "./read_marks.js";
import { replace } from "./draft.js";
import { Writer } from "./write_marks.js";
/** @import { Cell } from "./cells.js" */
/** @import { Draft, Pair, Range, Style } from "./draft.js" */

const LABEL_MAX = 400; // bytes, as in src/chat/markup/links.c
const SCHEME = "https://";

/** Adds the typed marks to the draft's pairs. @param {Draft} draft @returns {Draft} */
const withTyped = draft => ({ ...draft, pairs: [...draft.pairs, ...readMarks(draft)] });

/** The same, but only in lines that have a pair already. @param {Draft} draft @returns {Draft} */
const withTypedBeside = draft => ({
  ...draft,
  pairs: withTyped({ ...draft, start: -1, end: -1 }).pairs,
});

/** @param {Cell[]} cells @param {Cell[]} selected  at least one @returns {Draft} */
function written(cells, selected, isTyping = false) {
  const { text, pairs, places } = new Writer(cells, isTyping);
  const last = selected[selected.length - 1];
  const end = (places.get(last) ?? text.length) + last.text.length;
  return { text, pairs, start: places.get(selected[0]) ?? end, end };
}

/** Inserts a cell for the cursor. @param {Cell[]} cells @param {Draft} draft */
function addCursor(cells, { end, pairs }) {
  const i = cells.filter(({ at }) => at < end).length;
  const isInUrl = cells[i - 1]?.link === "close" && cells[i]?.link === "close";
  /** @type {Cell} */
  const cursor = { text: "", at: end, styles: stylesOf(pairs, end, end) };
  if (isInUrl) cursor.link = "close";
  cells.splice(i, 0, cursor);
  return cursor;
}

/** The selected cells, with the rest of their words. A cursor inside a word selects that word.
 * @param {Cell[]} cells @param {Draft} draft @param {Style} style */
function selectedOf(cells, { start, end }, style) {
  let [from, to] = [start, end].map(edge => cells.filter(({ at }) => at < edge).length);
  if (start === end && (cells[from - 1]?.at !== start - 1 || cells[from]?.at !== start)) return [];
  const isEdge = (/** @type {Cell} */ cell) => cell.isFixed || !cell.text.trim();
  while (from < to && isEdge(cells[from])) from++;
  while (from < to && isEdge(cells[to - 1])) to--;
  if (from === to && start < end) return [];
  while (isJoined(cells, from, style)) from--;
  while (isJoined(cells, to, style)) to++;
  return cells.slice(from, to);
}

/** The blocks of code that the selection touches. @param {Draft} draft */
const selectedBlocks = ({ text, start, end }) =>
  blocksOf(text).filter(([from, to]) => from < end && start < to);

/** Makes a block of the code that has got a second line. @param {Draft} draft */
function withFences(draft) {
  const hasLines = (/** @type {Pair} */ { style, open, close }) =>
    style === "code" && draft.text.slice(open[1], close[0]).includes("\n");
  if (!draft.pairs.some(hasLines)) return draft;
  const all = withTypedBeside(draft);
  const cells = cellsOf(all);
  const selected = cells.filter(({ at }) => at >= draft.start && at < draft.end);
  return written(cells, selected.length ? selected : [addCursor(cells, all)], true);
}

// ---- styles ----

/** Removes the fences of the selected blocks. @param {Draft} draft */
function withoutFences(draft) {
  for (const [start, end] of selectedBlocks(draft).reverse()) {
    const block = draft.text.slice(start, end);
    const quote = /(^|\n)> $/.test(draft.text.slice(0, start)) ? "> " : "";
    const open = new RegExp(`^\`+([a-z\\d+#-]*\\n${quote})?`).exec(block)?.[0] ?? "";
    const close = new RegExp(`(\\n${quote})?\`{3,}$`).exec(block.slice(open.length))?.[0] ?? "";
    if (close) draft = replace(draft, [end - close.length, end], "");
    draft = replace(draft, [start, start + open.length], "");
  }
  return draft;
}

/** Makes a range code. Marks that were typed inside it become part of that code.
 * @param {Draft} draft @param {Range} range */
function withCode(draft, [start, end]) {
  const isInside = (/** @type {Pair} */ { open, close }) => open[0] >= start && close[1] <= end;
  /** @type {Pair[]} */
  const pairs = [
    ...draft.pairs.filter(pair => pair.style !== "link" || !isInside(pair)),
    ...readMarks(draft).filter(pair => !isInside(pair)),
    { style: "code", open: [start, start], close: [end, end] },
  ];
  const cells = cellsOf({ ...draft, pairs });
  return written(
    cells,
    cells.filter(({ at }) => at >= start && at < end),
  );
}

/** The range that becomes code: the selection with the rest of its words. Only a block includes its
 * first line's indentation and prefix.
 * @param {Draft} draft @param {Cell[]} selected @returns {Range} */
function codeRange({ text, start, end }, selected) {
  const from = Math.min(selected[0].at, text.length - text.slice(start).trimStart().length);
  const to = Math.max(selected[selected.length - 1].at + 1, text.slice(0, end).trimEnd().length);
  const line = text.slice(0, from).lastIndexOf("\n") + 1;
  const words = line + (PREFIX.exec(text.slice(line))?.[0].length ?? 0);
  if (!text.slice(from, to).includes("\n")) return [Math.max(from, words), to];
  return [text.slice(words, from).trim() ? from : line, to];
}

/** Gives the selection a style, or takes it away if all of it has that style. Without a selection,
 * it does so for what is typed next. @param {Draft} draft @param {Style} style @returns {Draft} */
export function toggle(draft, style) {
  const { start, end } = draft;
  if (start < end) draft = withFences(draft);
  else if (blocksOf(draft.text).some(([, to]) => to === end))
    draft = replace(draft, [end, end], "\n");
  const all = withTyped(draft);
  const cells = cellsOf(all);
  const selected = selectedOf(cells, draft, style);
  if (style === "code" && selectedBlocks(draft).length) {
    const bare = withoutFences(draft);
    // Text beside the blocks joins them. An odd fence would end the new block.
    return selected.length && !selectedBlocks(bare).length ? toggle(bare, style) : bare;
  }
  if (!selected.length) {
    const cursor = addCursor(cells, all);
    if (cursor.link || selectedBlocks(draft).length) return draft;
    if (!cursor.styles.delete(style)) cursor.styles.add(style);
    return written(cells, [cursor], true);
  }
  const free = selected.filter(({ isFixed, text }) => !isFixed && text.trim());
  const words = free.filter(({ text }) => /[\p{L}\p{N}]/u.test(text)); // marks skip some signs
  const hasStyle = (words.length ? words : free).every(({ styles }) => styles.has(style));
  if (!hasStyle && style === "code") return withCode(draft, codeRange(draft, selected));
  for (const cell of selected) {
    if (hasStyle && cell.styles.delete(style)) cell.lost = style;
    if (!hasStyle) cell.styles.add(style);
  }
  return written(cells, selected);
}

/** Marks count only at the edges of words. If typing has put one inside a word, this moves it to
 * where `finish` will, so that the box shows what is sent. @param {Draft} draft @returns {Draft} */
export function widen(draft) {
  if (!draft.pairs.length || draft.start < draft.end) return draft;
  const all = withTypedBeside(draft);
  const [cells, sent] = [cellsOf(all), cellsOf(all)];
  const { pairs, places } = new Writer([...sent], false);
  let hasGained = false;
  for (const [i, cell] of cells.entries()) {
    const at = places.get(sent[i]) ?? NaN;
    for (const style of stylesOf(pairs, at, at + 1)) {
      hasGained ||= !cell.styles.has(style);
      cell.styles.add(style);
    }
  }
  if (!hasGained) return draft;
  const cursor = addCursor(cells, all);
  const [before, after] = [-1, 1].map(step => cells[cells.indexOf(cursor) + step]);
  for (const style of before?.styles ?? []) if (after?.styles.has(style)) cursor.styles.add(style);
  return written(cells, [cursor], true);
}

// ---- links ----

/** Makes the selection a label or a URL, and selects the part that is missing. In a link, it
 * selects the URL. @param {Draft} draft @returns {Draft} */
export function link(draft) {
  draft = withFences(draft);
  const all = withTyped(draft);
  const { close } =
    all.pairs.find(
      one => one.style === "link" && one.open[0] < draft.end && draft.start < one.close[1],
    ) ?? {};
  if (close) return { ...draft, start: close[0] + "](".length, end: close[1] - ")".length };
  const cells = cellsOf(all);
  const selected = selectedOf(cells, draft, "link");
  if (!selected.length && selectedBlocks(draft).length) return draft;
  const end = selected.findIndex(({ isFixed }) => isFixed); // a label has one line
  const words = end < 0 ? selected : selected.slice(0, end);
  if (!words.length) words.push(addCursor(cells, all));
  const text = words.map(cell => cell.text).join("");
  const isUrl = text.match(ADDRESS)?.[0] === text;
  const label = isUrl ? [{ text: "", at: NaN, styles: words[0].styles }] : words;
  const closing = newCells(`](${isUrl ? text : SCHEME})`, { link: "close" });
  const opening = newCells("[", { link: "open" });
  cells.splice(cells.indexOf(words[0]), words.length, ...opening, ...label, ...closing);
  return written(cells, text && !isUrl ? closing.slice(2, -1) : label, !text);
}

/** Returns a URL that the chat reads to its end, or "" if the text is not an address.
 * @param {string} typed  over or after "https://" */
function urlOf(typed) {
  const text = typed.trim().replace(/^https:\/\/\s*(?=https?:|mailto:)/i, "");
  const bare = text.replace(/^https:\/\/\s*/i, "");
  if (/^[^\s/:@]+@[^\s/:@]+$/.test(bare)) return `mailto:${bare}`;
  const hasScheme = /^(https?:\/\/|mailto:)/i.test(text);
  const url = hasScheme && bare === text ? text : SCHEME + bare;
  const isHost = (hasScheme ? /^\w+:(\/\/)?[\p{L}\p{N}[]/u : /^\w+:\/\/[\p{L}\p{N}-]+[.:]\S/u).test(
    url,
  );
  if (!isHost) return "";
  const isBalanced = /^([^()]|\([^()]*\))*$/.test(url);
  const unsafe = isBalanced ? /[\s"<>\\^`|]|[*~_]$/g : /[\s"<>\\^`|()]|[*~_]$/g;
  return url.replace(unsafe, sign =>
    /[()*~_]/.test(sign) ? `%${sign.charCodeAt(0).toString(16)}` : encodeURIComponent(sign),
  );
}

/** Completes a link's URL. What cannot be a link with a label loses its brackets.
 * @param {Draft} draft @param {Pair} pair */
function completeLink(draft, { open, close }) {
  const typed = draft.text.slice(close[0] + "](".length, close[1] - ")".length);
  const url = urlOf(typed);
  const marked = draft.text.slice(open[1], close[0]);
  const label = textOf(cellsOf(draft).filter(({ at }) => at >= open[1] && at < close[0])).trim();
  const isLabel =
    /^([^[\]\n]|\[[^[\]\n]*\])+$/.test(label) &&
    !label.match(ADDRESS) &&
    new TextEncoder().encode(marked).length <= LABEL_MAX;
  if (url && isLabel) return replace(draft, [close[0] + "](".length, close[1] - ")".length], url);
  const rest = url || typed.replace(SCHEME, "").trim();
  return replace(replace(draft, close, rest && label ? ` (${rest})` : rest), open, "");
}

// ---- lists and quotes ----

/** The selected lines, with all lines of the selected blocks. @param {Draft} draft */
function selectedLines({ text, start, end }) {
  const blocks = blocksOf(text);
  // A selection that ends with a line break does not include the next line.
  const last = Math.max(start, end - 1);
  const lines = [...text.matchAll(/(?<=^|\n)[^\n]*/g)].map(({ index: at, 0: line }) => ({
    at,
    line,
    block: blocks.find(([from, to]) => from <= at + line.length && at < to),
    isSelected: at <= last && start <= at + line.length,
  }));
  const chosen = lines.filter(one => one.isSelected);
  const all = lines.filter(
    one => one.isSelected || (one.block && chosen.some(({ block }) => block === one.block)),
  );
  // An empty line between others would be an empty item.
  return all.filter(({ line, block }) => block || line.trim() || all.length === 1);
}

/** Makes the selected lines a quote, or ends it if all are in one. @param {Draft} draft */
export function quote(draft) {
  draft = withFences(draft);
  const lines = selectedLines(draft);
  // Code can begin with ">" itself, so a block's first line decides.
  const isQuoted = (/** @type {(typeof lines)[0]} */ one) =>
    /^>( |$)/.test((lines.find(({ block }) => block && block === one.block) ?? one).line);
  const isOff = lines.every(isQuoted);
  for (const one of [...lines].reverse()) {
    const mark = /^(> ?)?/.exec(one.line)?.[0] ?? "";
    if (isOff) draft = replace(draft, [one.at, one.at + mark.length], "");
    else if (!isQuoted(one)) draft = replace(draft, [one.at, one.at], "> ");
  }
  return draft;
}

/** Makes the selected lines list items, or plain lines if all are such items. A dash takes the
 * place of a number or a heading's mark. @param {Draft} draft */
export function list(draft) {
  draft = withFences(draft);
  const items = selectedLines(draft)
    .filter(({ line, block }) => !block && !/^(> )?\|/.test(line))
    .map(({ at, line }) => {
      const [, before, mark = ""] = /^((?:> )?[ \t]*)([-*] |\d+[.)] |#{2,4} )?/.exec(line) ?? [];
      return { at: at + before.length, mark };
    });
  const dash = items.every(({ mark }) => /^[-*]/.test(mark)) ? "" : "- ";
  for (const { at, mark } of items.reverse()) draft = replace(draft, [at, at + mark.length], dash);
  return draft;
}

// ---- sending ----

/** Returns the text to send, in which all marks from buttons count. It has no marks around nothing,
 * and no empty list items. @param {Draft} draft */
export function finish(draft) {
  const links = draft.pairs.filter(({ style }) => style === "link");
  // From the end, so that the earlier pairs keep their places.
  for (const pair of links.sort((a, b) => b.open[0] - a.open[0])) draft = completeLink(draft, pair);
  const { text } = new Writer(cellsOf(withTypedBeside(draft)), false);
  const blocks = blocksOf(text);
  return text.replace(/^(?:> +(?:- +)?| *- +)$/gm, (line, at) =>
    blocks.some(([from, to]) => from <= at && at < to) ? line : "",
  );
}
