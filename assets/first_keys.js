// A page is drawn before app.js runs. Until then, this script leads keys to the message box, where
// box.js finds their text. The attribute autofocus could open the keyboard of a phone.
import { isLost } from "./keys.js";

/** @param {KeyboardEvent} event */
function focusBox(event) {
  const box = document.getElementById("reply") ?? document.getElementById("compose");
  if (isLost(event)) box?.focus({ preventScroll: true });
}

addEventListener("keydown", focusBox);
addEventListener("DOMContentLoaded", () => removeEventListener("keydown", focusBox));
