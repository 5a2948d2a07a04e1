// Shows who reacted: above a reaction under the mouse or with the focus, and all in a dialog.
import { Ask } from "./ask.js";
import { Lines } from "./lines.js";

/** @typedef {{emoji: string, names: string[], count: number}} Reactors  docs/liveview.md */

export class Reactions {
  static HOVER_MS = 200; // a mouse that only passes by causes no request

  /** @param {(number: number) => Promise<Reactors[]>} load */
  constructor(load) {
    this.load = load;
    /** @type {Element | null} the reaction that the tip belongs to */
    this.shown = null;
    this.tip = Ask.add(document.body, "div", "", "tip");
    this.tip.role = "status";
    document.addEventListener("pointerover", ({ target, pointerType }) => { if (pointerType === "mouse") this.point(target); });
    document.addEventListener("focusin", () => this.point(document.querySelector(".re:focus-visible")));
    for (const type of ["click", "wheel", "keydown"]) document.addEventListener(type, () => this.point(null), { capture: true, passive: true });
  }

  /** @param {Element} reaction */
  static emoji(reaction) { return reaction.textContent?.replace(/ \d+$/, "") ?? ""; }

  /** U+FE0F only asks for colour: with or without it, it is one emoji. @param {string} a @param {string} b */
  static isSame(a, b) { return a.replaceAll("\ufe0f", "") === b.replaceAll("\ufe0f", ""); }

  /** "You, Kari and 2 others". The server may know fewer names than the page, or more.
   * @param {Element} reaction @param {Reactors[]} all */
  static people(reaction, all) {
    const count = Number(/\d+$/.exec(reaction.textContent ?? "")?.[0]), { me } = Lines;
    let names = [...all.find(one => Reactions.isSame(one.emoji, Reactions.emoji(reaction)))?.names ?? []];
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

  /** @param {EventTarget | null} target */
  async point(target) {
    const line = Lines.of(target), reaction = line && target instanceof Element ? target.closest(".re") : null, { tip } = this;
    if (reaction === this.shown) return;
    this.shown = reaction;
    tip.textContent = "";
    if (!line || !reaction) return;
    await new Promise(done => { setTimeout(done, Reactions.HOVER_MS); });
    const all = this.shown === reaction ? await this.load(Lines.number(line)) : [];
    if (this.shown !== reaction || !reaction.isConnected) return;
    tip.textContent = `${Reactions.people(reaction, all)} reacted with ${Reactions.emoji(reaction)}`;
    const { top, left } = reaction.getBoundingClientRect();
    Object.assign(tip.style, { bottom: `${innerHeight - top + 6}px`, left: `${Math.min(left, innerWidth - tip.offsetWidth - 8)}px` });
  }

  /** @param {Element} line */
  async list(line) {
    const all = await this.load(Lines.number(line));
    const rows = [...line.querySelectorAll(".re")].map(one => `${Reactions.emoji(one)}\u2002${Reactions.people(one, all)}`);
    Ask.show({ title: "Who reacted", text: rows.join("\n") });
  }
}
