// Adds the pictures of the team's own emoji to their names, such as :shipit:. The server sends only
// the text, so older messages get a picture as soon as its name exists.
import style from "style-team_emoji";
import { addStyle } from "../base/add_style.js";
import { Options } from "../dialogs/options.js";
import { TeamList } from "./team_list.js";
import { definePicture } from "./team_picture.js";

/** People's statuses: on a card, in the head of a conversation, in lists, and in the own menu. */
const STATUSES = ".person-card .status, #partner > span, .options bdi > small, .own-menu small";
/** Messages, their previews and quotes, the people who reacted, and lists to choose from. */
const PLACES = `.body, .last, .excerpt, #answering, #reply-answering, #toast span.name,
  .tip, .reactors, .options i, .emoji :is(nav, footer), ${STATUSES}`;
/** Code, links and the names of people and files stay as they are. */
const LITERAL = "team-emoji, code, a[rel], .link, .mention, bdi, .sr, .quote > b, .files";
/** A name, without its last colon, which may begin the next one. Previews and unsent messages have
 * no elements for code and addresses, so those are matched first. */
const NAMES = /(`+)[^]*?\1|(?:https?:\/\/|www\.)\S*|:([\w+\-\P{ASCII}]+)(?=:)/gu;

/** The parts of a message's body other than its text. */
const BESIDE_TEXT = ".sr, .pinned, .quote, .files, .edited, .reactions, .thread";
const FEW_EMOJI =
  /^\s*(?:(?:\p{Extended_Pictographic}(?:\u200d.|[\ufe0f\p{Emoji_Modifier}])*|\p{Regional_Indicator}{2})\s*){1,3}$/u;

/** Is a name part of something like 10:30:45, fe80:ab:1 or std::vector::at?
 * @param {string} before @param {string} name @param {string} after */
const isInside = (before, name, after) =>
  (/\w$/.test(before) && /^\w/.test(after)) ||
  (/\w:$/.test(before) && /^:\w/.test(after)) ||
  (/\d$/.test(before) && /^\d+$/.test(name));

/** Is it a whole message of one to three emoji? The server makes only standard ones large.
 * @param {Text} node @param {(string | Element)[]} parts */
function standsAlone(node, parts) {
  const body = node.parentElement;
  if (!body?.matches(".m > .body")) return false;
  const isText = (/** @type {Node} */ one) =>
    one instanceof Element ? !one.matches(BESIDE_TEXT) : one.textContent?.trim();
  const plain = parts.map(part => (typeof part === "string" ? part : "🍵")).join("");
  return [...body.childNodes].filter(isText).length === 1 && FEW_EMOJI.test(plain);
}

/** @param {Text} node @param {Map<string, string>} paths */
function wrapNames(node, paths) {
  const text = node.data;
  /** @type {(string | Element)[]} */
  const parts = [];
  let done = 0;
  for (const { index = 0, 2: name } of text.matchAll(NAMES)) {
    if (index < done || !paths.has(name)) continue;
    const before = text.slice(done, index);
    const end = index + name.length + 2;
    if (isInside(before.slice(-2), name, text.slice(end))) continue;
    const emoji = document.createElement("team-emoji");
    emoji.setAttribute("name", name);
    emoji.append(`:${name}:`);
    parts.push(before, emoji);
    done = end;
  }
  if (!done) return;
  const all = [...parts, text.slice(done)].filter(Boolean);
  if (standsAlone(node, all)) node.replaceWith(Options.make("span", { className: "big" }, ...all));
  else node.replaceWith(...all);
}

/** @param {Element | null} element */
const isLiteral = element => element?.closest(element.closest(STATUSES) ? "team-emoji" : LITERAL);

/** @param {ParentNode} root @param {Map<string, string>} paths */
function decorate(root, paths) {
  if (!paths.size) return;
  const isInPlace = root instanceof Element && root.closest(PLACES);
  /** @type {Text[]} */
  const texts = [];
  for (const place of isInPlace ? [root] : root.querySelectorAll(PLACES)) {
    const walker = document.createTreeWalker(place, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const text = /** @type {Text} */ (walker.currentNode);
      if (text.data.includes(":") && !isLiteral(text.parentElement)) texts.push(text);
    }
  }
  for (const text of texts) wrapNames(text, paths);
}

/** Returns the list, which is also a decorator (assets/messages/setup_lines.js).
 * @param {import("./team_list.js").World & {redraw: () => void}} world */
export function start(world) {
  addStyle(style);
  const list = new TeamList(world);
  const drawPictures = definePicture(name => list.paths.get(name), world.fileUrls);
  world.fileUrls.onRevive = drawPictures;
  list.addEventListener("reply", () => {
    drawPictures();
    if (list.paths.size) world.redraw();
  });
  // Scripts add dialogs, unsent messages and rows of lists without a patch.
  const added = new MutationObserver(records => {
    for (const node of records.flatMap(({ addedNodes }) => [...addedNodes])) {
      const root = node instanceof Element ? node : node.parentElement;
      if (root?.isConnected) decorate(root, list.paths);
    }
    added.takeRecords();
  });
  added.observe(document.body, { childList: true, subtree: true });
  return Object.assign(list, {
    decorate: (/** @type {ParentNode} */ root) => decorate(root, list.paths),
  });
}
