// The form of /poll. It writes a text of the shape that src/chat/messages/poll.h describes.
import style from "style-poll_form";
import { addStyle } from "../base/add_style.js";
import { Options } from "../dialogs/options.js";
import { labelled, OwnForm } from "../later/own_form.js";
import { tr } from "../base/words.js";
/** @import { TypedCommand } from "../box/commands.js" */

addStyle(style);

const { make } = Options;
const DIGITS = [..."123456789"].map(digit => `${digit}\ufe0f\u20e3`).concat("🔟");

/** @param {string} text */
const linesOf = text => text.split("\n").flatMap(line => line.trim() || []);

/** The question and the options that follow the command: each on a line, or each in quotes.
 * @param {string} rest */
function partsOf(rest) {
  const quoted = /["“”„]([^"“”„\n]+)["“”]\s*/g;
  return rest.replace(quoted, "") ? linesOf(rest) : linesOf(rest.replace(quoted, "$1\n"));
}

/** @param {TypedCommand} typed */
export function open({ rest, box }) {
  const { place } = box;
  const [first = "", ...others] = partsOf(rest);
  const question = make("input", { type: "text", value: first, dir: "auto", autocomplete: "off" });
  const options = make("textarea", { rows: 5, value: others.join("\n"), dir: "auto" });
  const several = make("input", { type: "checkbox" });
  const check = () => {
    const { length } = linesOf(options.value);
    if (place !== box.place) return tr("Open the poll's room again, and then send it.");
    if (!question.value.trim()) {
      question.focus();
      return tr("Write a question.");
    }
    if (length >= 2 && length <= DIGITS.length) return "";
    options.focus();
    return tr("Write 2 to 10 options, each on its own line.");
  };
  const arrow = () => box.area?.form?.querySelector("[data-later=send]");
  let isLater = false;
  /** @param {boolean} later */
  const choose = later => () => {
    isLater = later;
    return check();
  };
  // The box sends it, so that it asks before a mention of many, and adds its quote and files.
  const send = () => {
    const heading = `🗳️${several.checked ? "☑️" : ""} ${question.value.trim()}`;
    const lines = linesOf(options.value).map((option, i) => `${DIGITS[i]} ${option}`);
    box.text = [heading, ...lines].join("\n");
    if (isLater) /** @type {HTMLElement | null} */ (arrow())?.click();
    else box.submit();
  };
  const content = [
    labelled(tr("Question"), question),
    labelled(tr("Options, one on each line"), options),
    make("label", { className: "several" }, several, tr("Allow several answers")),
    make("p", {}, tr("Votes are not anonymous. Everybody who reads this room can see them.")),
  ];
  const later = arrow() ? { [tr("Send later")]: choose(true) } : {}; // it needs an account
  new OwnForm(tr("New poll"), content, { ...later, [tr("Send")]: choose(false) }, send);
  (first ? options : question).focus();
}
