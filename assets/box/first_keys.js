// Every page runs this script before it is drawn, so it applies the theme.
//
// A page is drawn before app.js runs. Until then, this script focuses the message box when the
// user types. The autofocus attribute is not used, because it could open a phone's keyboard.
// It also notes where Enter has ended a message, and app.js then sends that (box.js).
import { followDevice } from "../base/apply_device.js";
import { startsLine } from "../base/device.js";
import { isLost } from "../base/keys.js";

followDevice();

/** @param {KeyboardEvent} event */
function onKey(event) {
  const box = document.getElementById("reply") ?? document.getElementById("compose");
  if (isLost(event)) box?.focus({ preventScroll: true });
  const { key, target, shiftKey, isComposing } = event;
  const isEnd = key === "Enter" && !shiftKey && !isComposing && !startsLine(event);
  if (isEnd && target instanceof HTMLTextAreaElement && !target.value.includes("```"))
    target.dataset.ends = `${target.dataset.ends ?? ""} ${target.value.length} `;
}

addEventListener("keydown", onKey);
addEventListener("DOMContentLoaded", () => removeEventListener("keydown", onKey));

// The sidebar's sections must also be folded before they are drawn (setup_attention.js).
const { dataset } = document.documentElement;
const csrf = document.querySelector("meta[name=csrf-token]")?.getAttribute("content");
try {
  dataset.folded = localStorage.getItem(`livetea ${csrf?.slice(0, 22)} folded`) ?? "";
} catch {
  dataset.folded = ""; // the user has blocked the storage
}
