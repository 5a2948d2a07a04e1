// The form of /poll.
import { Options } from "../dialogs/options.js";
import { OwnForm } from "../later/own_form.js";
import { linesOf, PollFields } from "../later/poll_fields.js";
import { tr } from "../base/words.js";
/** @import { TypedCommand } from "../box/commands.js" */

const { make } = Options;

/** The question and the options that follow the command: each on a line, or each in quotes.
 * @param {string} rest */
function partsOf(rest) {
  const quoted = /["“”„]([^"“”„\n]+)["“”]\s*/g;
  return rest.replace(quoted, "") ? linesOf(rest) : linesOf(rest.replace(quoted, "$1\n"));
}

/** @param {TypedCommand} typed */
export function open({ rest, box }) {
  const { place } = box;
  const [question = "", ...options] = partsOf(rest);
  const poll = new PollFields({ question, options });
  const check = () =>
    place === box.place ? poll.check() : tr("Open the poll's room again, and then send it.");
  const arrow = () => box.area?.form?.querySelector("[data-later=send]");
  let isLater = false;
  /** @param {boolean} later */
  const choose = later => () => {
    isLater = later;
    return check();
  };
  // The box sends it, so that it asks before a mention of many, and adds its quote and files.
  const send = () => {
    box.text = poll.text;
    if (isLater) /** @type {HTMLElement | null} */ (arrow())?.click();
    else box.submit();
  };
  const content = [
    ...poll.elements,
    make("p", {}, tr("Votes are not anonymous. Everybody who reads this room can see them.")),
  ];
  const later = arrow() ? { [tr("Send later")]: choose(true) } : {}; // it needs an account
  const buttons = { ...later, [tr("Send")]: choose(false) };
  new OwnForm(tr("New poll"), content, buttons, send).keep(box, `poll ${place}`, rest);
  poll.focus();
}
