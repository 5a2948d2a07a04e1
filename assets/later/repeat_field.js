// The field Repeat, with a box for each day of the week. A day is a number as in Date.getDay.
import { locale } from "../base/language.js";
import { Options } from "../dialogs/options.js";
import { tr } from "../base/words.js";

const { make } = Options;
const WEEK = [1, 2, 3, 4, 5, 6, 0];

/** @param {number} day @param {"short" | "long"} weekday */
const nameOf = (day, weekday) => new Date(2023, 0, 1 + day).toLocaleDateString(locale, { weekday });

export class RepeatField {
  constructor() {
    this.boxes = WEEK.map(day =>
      make("input", {
        type: "checkbox",
        name: `day${day}`,
        value: `${day}`,
        title: nameOf(day, "long"),
      }),
    );
    const labels = this.boxes.map(box => make("label", {}, box, nameOf(+box.value, "short")));
    // Translators: the label of a field with the days of the week.
    const legend = make("legend", {}, tr("Repeat"));
    this.element = make("fieldset", { className: "repeat" }, legend, ...labels);
  }

  get days() {
    return this.boxes.filter(box => box.checked).map(box => +box.value);
  }

  /** @param {number[]} days */
  set days(days) {
    for (const box of this.boxes) box.checked = days.includes(+box.value);
  }
}
