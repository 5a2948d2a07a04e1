// The fields of a poll. They read and write a text of the shape that src/chat/messages/poll.h
// describes.
import { Options } from "../dialogs/options.js";
import { labelled } from "./own_form.js";
import { tr } from "../base/words.js";

/** @typedef {{question: string, options: string[], isMultiple?: boolean}} Poll */

const { make } = Options;
const DIGITS = [..."123456789"].map(digit => `${digit}\ufe0f\u20e3`).concat("🔟");
const ROWS = 5;

/** @param {string} text */
export const linesOf = text => text.split("\n").flatMap(line => line.trim() || []);

/** Returns the text after an emoji and a blank, or "". Variation selectors do not matter.
 * @param {string} line @param {string} emoji */
function labelAfter(line, emoji) {
  const bare = (/** @type {string} */ text) => text.replace(/[\ufe0e\ufe0f]/g, "");
  const [first] = line.split(" ", 1);
  return bare(first) === bare(emoji) ? line.slice(first.length).trim() : "";
}

/** Returns null if the text is not a poll. @param {string} text @returns {Poll | null} */
export function readPoll(text) {
  const [heading, ...lines] = text.split("\n");
  if (lines.length < 2 || lines.length > DIGITS.length) return null;
  const multiple = labelAfter(heading, "🗳️☑️");
  const question = multiple || labelAfter(heading, "🗳️");
  const options = lines.map((line, i) => labelAfter(line, DIGITS[i]));
  return question && options.every(Boolean) ? { question, options, isMultiple: !!multiple } : null;
}

export class PollFields {
  /** @param {Poll} poll */
  constructor({ question, options, isMultiple = false }) {
    this.question = make("input", {
      type: "text",
      name: "question",
      value: question,
      dir: "auto",
      autocomplete: "off",
    });
    const rows = options.length ? Math.min(options.length + 1, ROWS) : ROWS;
    this.options = make("textarea", {
      name: "options",
      rows,
      value: options.join("\n"),
      dir: "auto",
    });
    this.several = make("input", { type: "checkbox", name: "several", checked: isMultiple });
    this.elements = [
      labelled(tr("Question"), this.question),
      labelled(tr("Options, one on each line"), this.options),
      make("label", { className: "several" }, this.several, tr("Allow several answers")),
    ];
  }

  get text() {
    const heading = `🗳️${this.several.checked ? "☑️" : ""} ${this.question.value.trim()}`;
    const lines = linesOf(this.options.value).map((option, i) => `${DIGITS[i]} ${option}`);
    return [heading, ...lines].join("\n");
  }

  /** Returns what is wrong with the fields, or "". */
  check() {
    const { length } = linesOf(this.options.value);
    if (!this.question.value.trim()) {
      this.question.focus();
      return tr("Write a question.");
    }
    if (length >= 2 && length <= DIGITS.length) return "";
    this.options.focus();
    return tr("Write 2 to 10 options, each on its own line.");
  }

  /** @param {() => void} listener */
  onChange(listener) {
    for (const element of this.elements) element.addEventListener("input", listener);
  }

  focus() {
    (this.question.value ? this.options : this.question).focus();
  }
}
