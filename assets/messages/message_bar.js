// The toolbar of the message that is under the mouse or has the focus. One toolbar serves all
// messages, so they cost no more bytes.
import { Actions } from "./actions.js";
import { Ask } from "../dialogs/ask.js";
import { Lines } from "../reading/lines.js";
import { Sheet } from "./sheet.js";
import { tr } from "../base/words.js";

export class MessageBar {
  /** @param {Actions} actions */
  constructor(actions) {
    const sheet = new Sheet(actions);
    this.actions = actions;
    /** @type {HTMLElement | null} the message that it belongs to */
    this.line = null;
    this.isHeld = false; // its menu or the emoji chooser is open
    this.bar = Object.assign(Ask.add(document.body, "div", "", "actions"), { role: "toolbar", ariaLabel: tr("Message actions"), hidden: true });
    // Translators: %s is an emoji.
    for (const emoji of Actions.EMOJI.slice(0, 3)) this.add(emoji, "", line => actions.react(line, emoji)).ariaLabel = tr("React with %s", emoji);
    this.add(tr("React with another emoji"), "icon i-smile-plus", (line, button) => actions.choose(line, button));
    // Translators: verbs, on a message's button.
    this.add(tr("Reply in thread"), "icon i-message-square-reply", line => actions.reply(line));
    this.more = Object.assign(this.add(tr("More actions"), "icon i-ellipsis", (line, button) => sheet.show(line, button)), { ariaHasPopup: "menu" });
    // Scrolling with the keys moves other messages under a resting mouse. That is a pointerover.
    for (const type of /** @type {const} */ (["pointerover", "pointermove"])) {
      document.addEventListener(type, ({ target, pointerType }) => {
        if (pointerType !== "mouse" || this.hasFocus || this.bar.contains(/** @type {Node} */ (target))) return;
        if (type === "pointermove" || !Lines.of(document.activeElement)) this.show(Lines.of(target));
      }, { passive: true });
    }
    document.addEventListener("focusin", () => { if (!this.hasFocus) this.show(Lines.of(document.querySelector(":focus-visible"))); });
    document.addEventListener("scroll", () => this.place(), { capture: true, passive: true });
    addEventListener("resize", () => this.place());
    this.sizes = new ResizeObserver(() => this.place()); // a growing box moves the messages up
    // A click leaves the focus where it is, so that people can type on.
    this.bar.addEventListener("mousedown", event => event.preventDefault());
  }

  /** @param {string} name @param {string} icon @param {(line: HTMLElement, button: Element) => unknown} act */
  add(name, icon, act) {
    const button = Ask.button(this.bar, name, async () => {
      const { line } = this;
      if (!line) return;
      if (this.hasFocus) line.focus({ preventScroll: true }); // a key has clicked it
      this.isHeld = true;
      await act(line, button);
      this.isHeld = false;
      if (Lines.of(document.activeElement) !== line && !this.hasFocus) this.show(null);
    }, icon);
    return button;
  }

  get hasFocus() { return this.bar.contains(document.activeElement); }
  get buttons() { return [...this.bar.querySelectorAll("button")].filter(button => !button.hidden); }

  /** @param {HTMLElement | null} line  null hides the toolbar */
  show(line) {
    if (this.isHeld || this.line === line) return;
    this.line = line;
    const scroller = Lines.scroller(line);
    if (scroller) this.sizes.observe(scroller);
    const mayWrite = line && this.actions.boxOf(line).area;
    for (const button of this.bar.querySelectorAll("button")) button.hidden = !mayWrite && button !== this.more;
    this.place();
  }

  /** Puts it above the text of its message. Call this whenever the message may have moved. */
  place() {
    const { line, bar } = this, view = line?.isConnected && !Lines.isRemoved(line) && Lines.scroller(line)?.getBoundingClientRect();
    const own = line?.getBoundingClientRect();
    bar.hidden = !view || !own || (!this.hasFocus && (own.bottom < view.top || own.top > view.bottom));
    if (!view || !own) return;
    const text = line?.querySelector(".body")?.getBoundingClientRect().top ?? 0;
    Object.assign(bar.style, { top: `${Math.max(text - bar.offsetHeight, view.top)}px`, right: `${innerWidth - own.right + 12}px` });
  }
}
