// The ways to a reminder or a scheduled message: a message's menu, /remind, the arrow beside Send,
// and the page Later. See rare_later.js.
import { hooks, live, outbox, say } from "../connection/app.js";
import { features } from "../box/commands.js";
import { People } from "../people/people.js";
import { rare, whenLoaded } from "../connection/rare.js";
import { actions, boxes } from "../messages/setup_messages.js";
import { shortTime } from "../base/times.js";
import { tr } from "../base/words.js";

const world = {
  boxes,
  hooks,
  live,
  outbox,
  say,
  shortTime,
  tell: (/** @type {string} */ sentence) => actions.tell(sentence),
};
/** @typedef {typeof world} LaterWorld */

actions.remindOf = (room, number) =>
  whenLoaded("later", later => later.remindOf(world, room, number));
features["/remind"] = typed =>
  People.haveAccounts && whenLoaded("later", later => later.remind(world, typed));
document.addEventListener("click", ({ target }) => {
  const button = target instanceof Element && target.closest("[data-later]");
  if (button) whenLoaded("later", later => later.press(world, button));
});

const { onSent, onRefused } = outbox;
outbox.onSent = (message, number) => {
  onSent(message, number);
  if (message.kind === "later_set" || message.fields)
    rare("later").then(later => later.confirm(world, message));
};
outbox.onRefused = (message, sentence) => {
  if (message.draft) boxes[0].addLines(message.draft, message.text);
  onRefused(message, message.draft ? `${sentence} ${tr("The text is in your draft.")}` : sentence);
};
