// Names the people who reacted, for reactions.js.
import { Ask } from "./ask.js";
import { Lines } from "./lines.js";
import { emojiOf, isSameEmoji } from "./reaction.js";
/** @import { Reactors } from "./reactions.js" */

/** "You, Kari and 2 others". The server may know fewer names than the page, or more.
 * @param {Element} reaction @param {Reactors[]} all */
function people(reaction, all) {
  const count = Number(/\d+$/.exec(reaction.textContent ?? "")?.[0]), { me } = Lines;
  let names = [...all.find(one => isSameEmoji(one.emoji, emojiOf(reaction)))?.names ?? []];
  for (const mark of reaction.classList) {
    const name = mark !== "re" && Lines.name(mark);
    if (name && names.length < count && !names.includes(name)) names.push(name);
  }
  if (reaction.classList.contains(me)) {
    const own = names.indexOf(Lines.name(me) || "");
    if (own >= 0 || !all.length) names = ["You", ...names.filter((_, i) => i !== own)];
  }
  const others = count - names.length;
  if (others > 0) names.push(names.length ? `${others} other${others === 1 ? "" : "s"}` : `${others} ${others === 1 ? "person" : "people"}`);
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** @param {HTMLElement} tip @param {Element} reaction @param {Reactors[]} all */
export function showTip(tip, reaction, all) {
  tip.textContent = `${people(reaction, all)} reacted with ${emojiOf(reaction)}`;
  const { top, left } = reaction.getBoundingClientRect();
  tip.style.bottom = `${innerHeight - top + 6}px`;
  tip.style.left = `${Math.min(left, innerWidth - tip.offsetWidth - 8)}px`;
}

/** @param {Element} line @param {Reactors[]} all */
export function showAll(line, all) {
  const rows = [...line.querySelectorAll(".re")]
    .map(one => `${emojiOf(one)}\u2002${people(one, all)}`);
  Ask.show({ title: "Who reacted", text: rows.join("\n") });
}
