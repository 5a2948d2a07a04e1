// Quotes the messages that links in the log lead to. All readers share a message's HTML, so each
// page requests the quotes itself, and the server returns only what this reader may read.
import style from "style-quotes";
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { Lines } from "../reading/lines.js";
import { Recent } from "../base/recent.js";
import { tr } from "../base/words.js";
import { unmarked } from "../base/direction.js";
/** @import { Links } from "../connection/links.js" */

addStyle(style);

/**
 * @typedef {object} Quote
 * @property {number} number
 * @property {string} id      its end, as in a link's stamp (link_stamp.h)
 * @property {string} paths   of its room under each of its names, with blanks between them
 * @property {string} title   of its room, for this reader
 * @property {string} sender
 * @property {string} html    its first lines and thumbnails
 */

/** Says whether a node is the last of its line in this direction.
 * @param {Node} node @param {"previousSibling" | "nextSibling"} side @returns {boolean} */
function isAtEdge(node, side) {
  const next = node[side];
  if (!next) return true;
  if (next instanceof Element) return next.matches(`${Lines.BLOCKS}, ${Lines.OTHER}`);
  const sign = unmarked(next).replaceAll(" ", "").at(side === "nextSibling" ? 0 : -1);
  return sign ? sign === "\n" : isAtEdge(next, side);
}

/** Says whether a link is a URL on a line of its own. @param {HTMLAnchorElement} link */
function isAlone(link) {
  if (!link.matches(":is(.body, .clip) > a") || link.querySelector(".host")) return false;
  return isAtEdge(link, "previousSibling") && isAtEdge(link, "nextSibling");
}

/** Hides a URL that is a line of its own, with its line break. Copied text still has both.
 * Returns false for any other link. @param {HTMLAnchorElement} link */
function hideIfAlone(link) {
  if (link.matches(".forwarded")) return true;
  if (!isAlone(link)) return false;
  const next = link.nextSibling;
  if (next instanceof Text && next.data.includes("\n")) {
    next.splitText(next.data.indexOf("\n") + 1);
    link.append(next);
  }
  link.classList.add("forwarded");
  return true;
}

/** @param {HTMLAnchorElement} link */
const numberOf = link => Number(link.pathname.split("/").pop());
/** @param {HTMLAnchorElement} link */
const stampedId = link => new URLSearchParams(link.search).get("at")?.split("-")[1];

/** Was the link made for another message, which had this number before a merge or a restore?
 * @param {HTMLAnchorElement} link @param {Quote} quote */
function isOutdated(link, quote) {
  const id = stampedId(link);
  return !!id && id !== quote.id;
}

/** @param {Element} box @param {Quote} quote @param {HTMLAnchorElement} source  in the text */
function addQuote(box, quote, source) {
  const link = Object.assign(Ask.add(box, "a", ""), { href: source.pathname + source.search });
  if (!hideIfAlone(source)) link.tabIndex = -1; // the link in the text leads to the same place
  const head = Ask.add(link, "small", "");
  for (const part of tr("%1$s in %2$s", "{by}", "{room}").split(/(\{\w+\})/)) {
    if (part === "{by}") Ask.add(head, "bdi", quote.sender, "by");
    else if (part === "{room}") Ask.add(head, "bdi", quote.title);
    else if (part) head.append(part);
  }
  const content = Ask.add(link, "span", "");
  content.dir = "auto";
  content.innerHTML = quote.html;
  // A click leads to the message, not to a person's card.
  for (const mention of content.querySelectorAll(".mention")) mention.className = "mentioned";
}

export class Quotes {
  static BATCH = 20; // the server's limit
  static PER_MESSAGE = 3;
  static RECHECK_MS = 60_000; // the server reports changes only for some rooms (cached_rooms.h)

  /**
   * @param {object} world
   * @param {() => HTMLAnchorElement[]} world.links  those to messages of this chat
   * @param {(event: string, payload: {numbers: number[]}) => Promise<any>} world.askServer
   * @param {Links} world.opener
   * @param {() => void} world.redraw  calls `show`, and keeps the reader's place in the log
   */
  constructor(world) {
    this.world = world;
    /** @type {Map<number, Quote | false>} false = removed, or not for this reader */
    this.known = new Map();
    /** @type {WeakMap<Element, string>} the quotes from which each box was made */
    this.shown = new WeakMap();
    /** @type {Set<number>} numbers that were requested since the last recheck */
    this.asked = new Set();
    /** @type {Set<number>} a reply that was under way may still have their text */
    this.removed = new Recent();
    /** @type {Map<number, number>} the last event of the merge that has reused a number */
    this.merged = new Map();
    this.isAsking = false;
    setInterval(() => this.recheck(), Quotes.RECHECK_MS);
    document.body.addEventListener("click", event => this.onClick(event));
  }

  /** May the link be from before a merge that has reused its number? The merge has corrected the
   * links of its own time, and a forward's link is as new as its message.
   * @param {HTMLAnchorElement} link */
  mayPredateMerge(link) {
    const line = Lines.of(link), merged = this.merged.get(numberOf(link));
    return !!line && !!merged && Lines.number(line) > merged && link.hash !== "#forwarded";
  }

  /** Nobody can know which message such a link means. @param {HTMLAnchorElement} link */
  isAmbiguous(link) {
    return this.mayPredateMerge(link) && !stampedId(link);
  }

  /** The server warns of an ambiguous link only when a page is loaded. @param {MouseEvent} event */
  onClick(event) {
    const { links, opener } = this.world;
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    const link = opener.link(event);
    if (!link || !this.isAmbiguous(link) || !links().includes(link)) return;
    event.preventDefault();
    opener.run(() => opener.world.load(opener.world.pageAt(), link.pathname));
  }

  /** Call this after each change of the page. */
  show() {
    /** @type {Map<Element, Map<number, HTMLAnchorElement>>} */
    const bodies = new Map();
    for (const link of this.world.links()) {
      const body = /** @type {Element} */ (link.closest(".body"));
      const links = bodies.get(body) ?? new Map();
      if (links.size < Quotes.PER_MESSAGE) links.set(numberOf(link), link);
      bodies.set(body, links);
    }
    for (const [body, links] of bodies) this.fill(body, links);
    const numbers = new Set([...bodies.values()].flatMap(links => [...links.keys()]));
    for (const kept of [this.known, this.asked, this.merged]) {
      for (const number of kept.keys()) if (!numbers.has(number)) kept.delete(number);
    }
    this.request([...numbers].filter(number => !this.asked.has(number)).slice(-Quotes.BATCH));
  }

  /** @param {Element} body @param {Map<number, HTMLAnchorElement>} links */
  fill(body, links) {
    const old = body.querySelector(".linked");
    const shown = JSON.stringify(
      [...links.keys()].map(number => [this.known.get(number), this.merged.get(number)]));
    if (old && this.shown.get(old) === shown) return;
    const box = Object.assign(document.createElement("div"), { className: "linked" });
    box.setAttribute("aria-live", "off");
    this.shown.set(box, shown);
    for (const [number, link] of links) {
      const quote = this.known.get(number), room = `/${link.pathname.split("/")[1]}`;
      const isOwn = quote && !isOutdated(link, quote) && !this.isAmbiguous(link);
      if (isOwn && quote.paths.toLowerCase().split(" ").includes(room.toLowerCase())) {
        addQuote(box, quote, link);
      } else if (quote === false && !this.mayPredateMerge(link) && hideIfAlone(link)) {
        Ask.add(box, "p", tr("The forwarded message was removed, or you have no access to it."));
      } else {
        link.classList.remove("forwarded");
      }
      // A hidden link keeps these words for the copies of its line, which have no quotes.
      const isReplaced = quote === undefined ? isAlone(link) : link.matches(".forwarded");
      if (isReplaced) link.dataset.awaited ??= tr("Forwarded a message");
      else delete link.dataset.awaited;
    }
    old?.remove();
    const below = body.querySelector(":scope > :is(.reactions, .thread:not(.above))");
    if (box.firstChild) body.insertBefore(box, below);
  }

  /** @param {number[]} numbers */
  async request(numbers) {
    if (this.isAsking || !numbers.length) return;
    for (const number of numbers) this.asked.add(number);
    this.isAsking = true;
    /** @type {{quotes?: Quote[], reused?: {number: number, merged: number}[]}} empty = failed */
    const { quotes, reused = [] } = await this.world.askServer("quotes", { numbers }) ?? {};
    this.isAsking = false;
    for (const { number, merged } of reused) this.merged.set(number, merged);
    if (quotes) for (const number of numbers) this.known.set(number, false);
    for (const quote of quotes ?? []) {
      if (!this.removed.has(quote.number)) this.known.set(quote.number, quote);
    }
    this.world.redraw();
  }

  /** Requests all quotes again. */
  recheck() {
    this.asked.clear();
    this.show();
  }

  /** Drops the quote of a removed message. @param {number} number */
  forget(number) {
    this.removed.add(number);
    if (!this.known.has(number)) return;
    this.known.set(number, false);
    this.world.redraw();
  }
}
