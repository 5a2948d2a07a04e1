// All readers get the same HTML of a message. What needs a script, or differs between readers, is
// added here.
import { hooks, outbox } from "./app.js";
import { Lines } from "./lines.js";
import { actions, boxes, messageBar, replyBox, uploads } from "./setup_messages.js";

const showMessages = () => {
  for (const one of boxes) one.settle();
  Lines.tint();
  actions.addButtons();
  outbox.arrived(id => Number(Lines.sent(id)?.id.slice(2)));
};
hooks.start.push(showMessages, () => uploads.look());
hooks.afterPatch.push(showMessages);
hooks.afterFrame.push(() => messageBar.place());
hooks.beforeUpdate.push((from, to) => {
  // A message that has the focus keeps it, and with it the place of somebody without a mouse.
  if (from === document.activeElement && from.matches(Lines.ALL)) to.setAttribute("tabindex", "-1");
  if (from === replyBox.inRoom) /** @type {HTMLInputElement} */ (to).checked = replyBox.inRoom.checked;
});
