// The one offer of notifications on a device. setup_push.js decides whether it is due.
import style from "style-offer";
import { addStyle } from "./add_style.js";

addStyle(style);

/** @typedef {object} World
 * @property {() => boolean} isWanted
 * @property {boolean} hasNotices  an open page can notify on this device
 * @property {() => Promise<boolean>} hasPushes  does the cluster send pushes?
 * @property {() => Promise<void>} turnOn
 * @property {() => void} end  the offer is not made again */

/** @type {Promise<boolean> | undefined} */
let pushes;

// An iPad calls itself a Mac. Only Apple's devices have `standalone`.
const isInAppleTab = navigator.maxTouchPoints > 0 && !("PushManager" in window) &&
  (/iPhone|iPad/.test(navigator.userAgent) || "standalone" in navigator);

/** @param {World} world */
export async function show({ isWanted, hasNotices, hasPushes, turnOn, end }) {
  const mayPush = isInAppleTab || "PushManager" in window;
  if (!hasNotices && !(mayPush && await (pushes ??= hasPushes()))) return;
  const place = document.getElementById("offer");
  if (!place || place.firstChild || !isWanted()) return;
  place.innerHTML = `<section class="strip ok" aria-label="Offer of notifications">
<span role="status"></span>
<button>Turn on</button><button class="quiet">Not now</button></section>`;
  const [text, accept, decline] = /** @type {NodeListOf<HTMLElement>} */ (
    place.querySelectorAll("span, button"));
  const close = () => {
    const hadFocus = place.contains(document.activeElement);
    end();
    if (hadFocus && hasNotices) document.getElementById("compose")?.focus();
  };
  text.textContent = !isInAppleTab ? "Get notified of mentions and direct messages on this device?"
    : "For notifications, tap Share, then Add to Home Screen, and open the chat from there.";
  decline.onclick = close;
  accept.onclick = () => turnOn().then(close, error => { text.textContent = error.message; });
  if (isInAppleTab) accept.remove();
}
