// A list of options that belongs to a text field. The field keeps the focus, and its arrow keys
// move through the list. Completion, the finder, the picker and the emoji chooser use it.
import { tr } from "../base/words.js";

/**
 * @typedef {object} Choice
 * @property {string} value     identifies the option
 * @property {string} label
 * @property {string} [sign]    a character or an emoji before the label
 * @property {string} [icon]    or the class of an icon
 * @property {string} [face]    or a person's picture, as HTML from the server
 * @property {string} [login]
 * @property {string} [id]      names that person in a form, even if their login changes
 * @property {string} [title]   a person's job title
 * @property {string} [detail]
 * @property {string} [note]    a line below the label
 * @property {string} [group]   a heading above the option
 */

const AHEAD = 128; // rows that are made at a time: more than a list can show

/** @template {Choice} T */
export class Options {
  /** @param {string} id @param {string} name @param {(choice: T) => void} onChoose */
  constructor(id, name, onChoose) {
    this.onChoose = onChoose;
    this.list = Options.make("ul", { id, className: "options", role: "listbox", ariaLabel: name });
    /** @type {T[]} */
    this.choices = [];
    /** @type {HTMLElement[]} for the first choices; scrolling adds more */
    this.rows = [];
    this.at = 0;
    this.isMoved = false; // by the user, whose choice then survives a late answer
    /** @type {Element | null} */
    this.field = null;
    /** @type {(choice: T) => void} */
    this.onSelect = () => {};
    const place = (/** @type {any} */ { target }) => this.rows.indexOf(target.closest("li"));
    this.list.onmousedown = event => event.preventDefault(); // the field keeps the focus
    this.list.onscroll = () => {
      const { scrollTop, scrollHeight, clientHeight } = this.list;
      if (scrollTop + 3 * clientHeight > scrollHeight) this.reach(this.rows.length);
    };
    this.list.onclick = event => { if (place(event) >= 0) onChoose(this.choices[place(event)]); };
    this.list.onmousemove = event => { if (place(event) >= 0 && (event.movementX || event.movementY)) this.move(place(event)); };
  }

  /** @template {keyof HTMLElementTagNameMap} K
   * @param {K} tag @param {Record<string, unknown>} properties
   * @param {...(Node | string)} children @returns {HTMLElementTagNameMap[K]} */
  static make(tag, properties, ...children) {
    const element = document.createElement(tag);
    Object.assign(element, properties).append(...children);
    return element;
  }

  /** Letters that have no mark to drop, and how people type them (src/base/fold.c).
   * @type {Record<string, string>} */
  static BARE = {
    "ß": "ss", "ð": "d", "đ": "d", "ø": "o", "ħ": "h", "ı": "i", "ł": "l", "ς": "σ",
    "’": "'", "\u0629": "\u0647", "\u0649": "\u064a", "\u06cc": "\u064a", "\u0671": "\u0627",
    "\u06a9": "\u0643", "\u0640": "", "æ": "ae", "œ": "oe", "þ": "th", "\u05f3": "'", "\u05f4": '"',
  };

  /** Drops case and accents, and treats all separators as blanks. @param {string} text */
  static fold(text) {
    return text.normalize("NFKD").replace(/[\p{M}\p{Cf}]/gu, "").toLowerCase()
      .replace(/[^ -~]/g, one => Options.BARE[one] ?? one).replace(/[-_.]/g, " ");
  }

  /** A person in any list. The value mentions them.
   * @param {import("../people/directory.js").Entry} entry @returns {Choice} */
  static person({ name, login, face, bot, guest, title, status, paused, quiet }) {
    const kind = bot && guest ? tr("Guest bot") : bot ? tr("Bot") : tr("Guest");
    const value = `@${login ?? name}`, detail = bot || guest ? `${value} · ${kind}` : login && value;
    const note = [title, paused && tr("Notifications paused"), quiet && tr("Quiet hours"), status].filter(Boolean).join(" · ");
    return { value, icon: "i-user", label: name, detail, note, login, title, face };
  }

  /** Makes what comes before a choice's label. @param {Choice} choice */
  static sign({ sign = "", icon, face }) {
    if (face) return Options.make("span", { className: "with-face", innerHTML: face });
    return Options.make("i", { className: icon ? `icon ${icon}` : "", ariaHidden: "true" }, sign);
  }

  /** 4 if the name is the wanted one, 3 if it begins with it, 2 if one of its words does, 1 if it
   * contains it, else 0. @param {string} name @param {string} wanted  folded */
  static rank(name, wanted) {
    name = Options.fold(name);
    // People type East Asian names without their blank (src/pages/people/directory.c).
    if (!name.includes(wanted)) name = name.replace(/ (?=[\u1000-\uffff])/g, "");
    return name === wanted ? 4 : name.startsWith(wanted) ? 3 : name.includes(` ${wanted}`) ? 2 : Number(name.includes(wanted));
  }

  /** The best rank of a choice's label and login. A word of its title gives 1.
   * @param {Choice} choice @param {string} wanted  folded */
  static rankChoice({ label, login = "", title = "" }, wanted) {
    const { rank } = Options;
    return Math.max(rank(label, wanted), rank(login, wanted), Number(rank(title, wanted) > 1));
  }

  /** The choices that reach the least rank, best first, and each value once.
   * @template {Choice} C @param {C[]} all @param {(choice: C) => number} rank
   * @param {number} [least] */
  static best(all, rank, least = 1) {
    const seen = new Set();
    return all.map(choice => ({ choice, rank: rank(choice) })).filter(one => one.rank >= least).sort((a, b) => b.rank - a.rank)
      .map(one => one.choice).filter(({ value }) => !seen.has(value) && seen.add(value));
  }

  /** @returns {T | undefined} */
  get chosen() { return this.choices[this.at]; }

  /** @param {T[]} choices @param {boolean} [isLate]  more choices for the same text */
  show(choices, isLate = false) {
    const kept = isLate && this.isMoved && this.chosen?.value;
    this.isMoved &&= isLate;
    this.choices = choices;
    this.rows = [];
    this.list.replaceChildren();
    this.list.scrollTop = 0;
    this.select(Math.max(0, choices.findIndex(({ value }) => value === kept)));
  }

  /** Makes the missing rows up to this one, and those that may be in sight with it.
   * @param {number} at */
  reach(at) {
    const { make } = Options, { list, rows, choices } = this;
    for (const choice of choices.slice(rows.length, at + AHEAD)) {
      const row = make("li", { id: `${list.id}-${rows.length}`, role: "option",
        ariaPosInSet: rows.length + 1, ariaSetSize: choices.length },
        Options.sign(choice), make("bdi", {}, choice.label));
      if (choice.note) row.children[1].append(make("small", { dir: "auto" }, choice.note));
      if (choice.detail) row.append(make("small", { dir: "auto" }, choice.detail));
      if (row.querySelector(".online")) row.append(make("span", { className: "sr" }, tr("online")));
      if (choice.group) list.append(make("li", { ariaHidden: "true" }, choice.group));
      list.append(row);
      rows.push(row);
    }
  }

  /** @param {number} at */
  select(at) {
    this.reach(at);
    this.rows[this.at]?.removeAttribute("aria-selected");
    this.at = at;
    this.rows[at]?.setAttribute("aria-selected", "true");
    if (this.field) this.describe(this.field);
    if (this.chosen) this.onSelect(this.chosen);
  }

  /** @param {number} at */
  move(at) {
    this.isMoved = true;
    this.select(at);
  }

  /** Links the field to the list, for screen readers. @param {Element} field */
  describe(field) {
    const links = { controls: this.list.id, autocomplete: "list", activedescendant: this.rows[this.at]?.id };
    for (const [name, value] of Object.entries(links)) {
      if (this.chosen) field.setAttribute(`aria-${name}`, value);
      else field.removeAttribute(`aria-${name}`);
    }
  }

  /** Handles the arrows and Enter. Returns true if it has used the key.
   * @param {KeyboardEvent} event @param {boolean} [isGrid] */
  onKey({ key, shiftKey, altKey, ctrlKey, metaKey }, isGrid = false) {
    const { rows, chosen } = this, from = rows[this.at], step = /Up|Left/.test(key) ? -1 : 1, isVertical = /^Arrow(Up|Down)/.test(key);
    if (!chosen || shiftKey || altKey || ctrlKey || metaKey) return false;
    if (key === "Enter") this.onChoose(chosen);
    if (!isVertical && !(isGrid && key.startsWith("Arrow"))) return key === "Enter";
    const after = (/** @type {number} */ at) => {
      const { length } = this.choices, next = (at + step + length) % length;
      if (!rows[next]) this.reach(next);
      return next;
    };
    let at = after(this.at);
    if (isVertical) {
      // Go to the next line, and along it to the same column.
      while (at !== this.at && rows[at].offsetTop === from.offsetTop) at = after(at);
      while (step * (from.offsetLeft - rows[at].offsetLeft) > 0 && rows[after(at)].offsetTop === rows[at].offsetTop) at = after(at);
    }
    this.move(at);
    rows[at].scrollIntoView({ block: "nearest" });
    return true;
  }
}
