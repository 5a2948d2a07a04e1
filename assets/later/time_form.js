// The form that asks for a time: it offers the usual ones, and has a field for any other.
import { Ask } from "../dialogs/ask.js";
import { checkTime, fieldValue, firstOn, presets } from "./later_times.js";
import { Options } from "../dialogs/options.js";
import { labelled, OwnForm, timeField } from "./own_form.js";
import { RepeatField } from "./repeat_field.js";
import { fullTime, timeIn } from "./typed_time.js";
import { tr } from "../base/words.js";
/** @import { LaterWorld } from "./setup_later.js" */
/** @import { Reading } from "./time_fields.js" */
/** @import { Result } from "./own_form.js" */

/** @typedef {{name: string, zone: string}} Partner */
/**
 * @typedef {object} Parts
 * @property {string} title
 * @property {string} yes  the label of the button that saves
 * @property {Node[]} [content]  comes before the times
 * @property {Date | null} [start]  the field's first value; with null it begins empty
 * @property {boolean} [canRepeat]  it has the field Repeat
 * @property {number[]} [days]  that field's first value
 * @property {Partner} [partner]  it also shows each time in this person's zone
 * @property {() => void} [done]  called when the time is saved
 */

const { make } = Options;

export class TimeForm extends OwnForm {
  /** Opens the form.
   * @param {LaterWorld} world @param {Parts} parts
   * @param {(form: TimeForm) => Result} save  The user may choose another time while it waits, so
   *   it reads `due` last. */
  constructor({ shortTime }, parts, save) {
    const { title, yes, content = [], start, canRepeat, days = [], partner, done } = parts;
    const list = make("div", { className: "presets" });
    const time = Object.assign(timeField(), { name: "time" });
    const repeat = new RepeatField();
    const summary = make("p", { className: "summary", role: "status" });
    const fields = [...content, list, labelled(tr("Another date and time"), time)];
    if (canRepeat) fields.push(repeat.element, summary);
    super(title, fields, { [yes]: () => this.takeField() || save(this) }, done);
    this.list = list;
    this.time = time;
    this.repeat = repeat;
    this.summary = summary;
    this.partner = partner;
    this.save = save;
    if (start !== undefined) time.value = start ? fieldValue(start) : "";
    repeat.days = days;
    list.hidden = days.length > 0;
    this.due = new Date(time.value);
    /** @type {Reading} what was read from a text */
    this.typed = {};
    time.oninput = repeat.element.oninput = () => {
      if (!checkTime(this.first, new Date())) this.due = new Date(this.first);
      this.show();
    };
    for (const [name, dueAt] of Object.entries(presets())) {
      // The form may stay open for a while. "Tomorrow" then still means the day that it shows.
      const shown = dueAt(new Date());
      const isFixed = +dueAt(new Date(Date.now() + 1000)) === +shown;
      const due = () => (isFixed && +shown > Date.now() ? shown : dueAt(new Date()));
      this.addPreset(name, shortTime(shown), due);
    }
    this.dialog.classList.add("remind");
    this.show();
    this.warn([]);
  }

  get days() {
    return this.repeat.days;
  }

  /** The field's value. For a repeat, it is the first of its times from then on. */
  get first() {
    const { days, time } = this;
    const from = new Date(time.value);
    if (!days.length || Number.isNaN(+from)) return time.value;
    const [hours, minutes] = time.value.slice(-5).split(":");
    const after = new Date(Math.max(+from - 1, Date.now()));
    return (
      fieldValue(firstOn(days, 60 * +hours + +minutes, after)).slice(0, -5) + time.value.slice(-5)
    );
  }

  /** Whether the chosen time is the one that was read from a text. */
  get isAsTyped() {
    return !!this.typed.due && fieldValue(this.typed.due) === fieldValue(this.due);
  }

  /** A restored repeat turns off the preset that has the focus.
   * @param {Parameters<OwnForm["keep"]>} given */
  keep(...given) {
    const hadFocus = this.list.contains(document.activeElement);
    super.keep(...given);
    if (hadFocus && this.list.inert) this.time.focus();
  }

  /** Returns what is wrong with the field, or "". */
  takeField() {
    const problem = checkTime(this.first, new Date());
    if (problem) this.time.focus();
    else this.due = new Date(this.first);
    return problem;
  }

  /** Returns the time on the partner's clock, or "" if it is the same. @param {Date} date */
  theirs(date) {
    const { partner } = this;
    const time = partner && timeIn(date, partner.zone);
    // Translators: %1$s is a day and a time, and %2$s a person in another time zone.
    return time && time !== timeIn(date) ? tr("%1$s for %2$s", time, partner.name) : "";
  }

  /** Says what the fields mean. A repeat turns off the times that are offered for a single day.
   * They keep their space, or the boxes would move away while the user ticks them. */
  show() {
    const { days, first, list, time, summary } = this;
    const date = new Date(first);
    list.inert = days.length > 0;
    const label = /** @type {Text} */ (time.previousSibling);
    label.data = list.inert ? tr("Starting from") : tr("Another date and time");
    // Translators: %s is a date with a time.
    const lines = +date ? [list.inert && tr("First on %s", fullTime(date)), this.theirs(date)] : [];
    summary.textContent = lines.filter(Boolean).join("\n");
  }

  /** @param {string} name @param {string} shown @param {() => Date} due */
  addPreset(name, shown, due) {
    const button = Ask.button(this.list, name, () => {
      this.due = due();
      this.run(() => this.save(this));
    });
    Ask.add(button, "span", `${shown}\n${this.theirs(due())}`.trim());
    return button;
  }

  /** Offers the time from a text first, in place of an earlier one. It also fills the fields,
   * unless the user has. @param {Reading} reading */
  offer(reading) {
    const { list, time, typed } = this;
    const { due, days = [] } = reading;
    if (time.value === (typed.due ? fieldValue(typed.due) : ""))
      time.value = due ? fieldValue(due) : "";
    if (days.length || typed.days) this.repeat.days = days;
    list.hidden = days.length > 0;
    this.typed = reading;
    this.show();
    list.querySelector(".typed")?.remove();
    if (!due || days.length) return;
    // Translators: a button for the time that was typed after /remind.
    const button = this.addPreset(tr("As you typed"), fullTime(due), () => due);
    button.className = "typed";
    list.prepend(button);
  }

  /** Shows what the user must know before choosing. The warning gets the focus, so that screen
   * readers read it, and a second Enter chooses nothing. @param {string[]} sentences */
  warn(sentences) {
    const first = this.list.inert ? this.time : this.list.querySelector("button");
    if (!sentences.length) return void first?.focus();
    const warning = make("p", { className: "caveat", tabIndex: -1 }, sentences.join("\n"));
    this.dialog.querySelector("h2")?.after(warning);
    warning.focus();
  }
}
