// The one offer of notifications on a device. setup_push.js decides whether it is due.
import style from "style-offer";
import { addStyle } from "../base/add_style.js";
import { tr } from "../base/words.js";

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
  place.innerHTML = `<section class="strip ok">
<span role="status"></span>
<button></button><button class="quiet"></button></section>`;
  const [text, accept, decline] = /** @type {NodeListOf<HTMLElement>} */ (
    place.querySelectorAll("span, button"));
  place.children[0].ariaLabel = tr("Offer of notifications");
  accept.textContent = tr("Turn on");
  decline.textContent = tr("Not now");
  const close = () => {
    const hadFocus = place.contains(document.activeElement);
    end();
    if (hadFocus && hasNotices) document.getElementById("compose")?.focus();
  };
  text.textContent = !isInAppleTab ? tr("Get notified of mentions and direct messages on this device?")
    // Translators: use the labels of iOS.
    : tr("For notifications, tap Share, then Add to Home Screen, and open the chat from there.");
  decline.onclick = close;
  accept.onclick = () => turnOn().then(close, error => { text.textContent = error.message; });
  if (isInAppleTab) accept.remove();
}
