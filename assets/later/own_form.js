// The dialog for one's own status, pause or reminder. Unlike a question (ask.js), it stays open
// until its action has succeeded, so an error loses nothing that was typed.
import style from "style-own-form";
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { Chooser } from "../dialogs/chooser.js";
import { fieldValue, morningIn } from "./later_times.js";
import { KeptFields } from "./kept_fields.js";
import { Options } from "../dialogs/options.js";
import { tr } from "../base/words.js";
/** @import { Keeper } from "./kept_fields.js" */

addStyle(style);

const { make } = Options;

/** An action gives its error, or "". With null, the form stays open without an error.
 * @typedef {string | Promise<string | null>} Result
 * @typedef {() => Result} Action */

/** @param {string} text @param {HTMLElement} control */
export const labelled = (text, control) => make("label", {}, text, control);

/** Makes a field for a time in the future. Check its value with `checkTime`. */
export const timeField = () =>
  make("input", {
    type: "datetime-local",
    value: fieldValue(morningIn(new Date(), 1)),
    min: fieldValue(new Date()),
    max: "9999-12-31T23:59", // so that the year takes four digits
  });

export class OwnForm {
  /** Opens the dialog.
   * @param {string} title @param {Node[]} content
   * @param {Record<string, Action>} buttons  by label; Enter presses the last one
   * @param {() => void} [done]  called when an action has succeeded */
  constructor(title, content, buttons, done) {
    const row = make("div", { className: "row" });
    this.done = done;
    /** @type {KeptFields | null} */
    this.kept = null;
    this.refusal = make("p", { className: "refusal", role: "alert" });
    this.form = make("form", { method: "dialog", noValidate: true }, make("h2", {}, title));
    this.form.append(...content, this.refusal, row);
    this.dialog = Chooser.open("", title, [this.form]);
    this.dialog.className = "ask own-form";
    this.dialog.onclick = null; // a stray click must not discard what was typed
    let last = Ask.button(row, tr("Cancel"), () => this.end(), "quiet");
    for (const [name, act] of Object.entries(buttons))
      last = Ask.button(row, name, () => this.run(act), "quiet");
    Object.assign(last, { type: "submit", className: "" });
    this.form.onsubmit = event => {
      event.preventDefault();
      event.stopPropagation();
    };
  }

  /** Lets the named fields outlast Escape and a reload. Call it once the form is filled in.
   * @param {Keeper} keeper @param {string} name @param {string} origin  see kept_fields.js */
  keep(keeper, name, origin) {
    this.kept = new KeptFields(keeper, name);
    this.kept.follow(this.form, origin);
  }

  /** Closes the dialog, and discards what was typed. */
  end() {
    this.kept?.forget();
    this.dialog.close();
  }

  /** @param {string} sentence */
  explain(sentence) {
    this.refusal.textContent = sentence;
    if (sentence) this.refusal.scrollIntoView({ block: "nearest" });
  }

  /** Runs an action, unless one is running already. @param {Action} act */
  async run(act) {
    if (this.form.ariaBusy) return;
    this.form.ariaBusy = "true";
    const error = await act();
    this.form.ariaBusy = null;
    this.explain(error ?? "");
    if (error !== "") return;
    this.end();
    this.done?.();
  }
}
