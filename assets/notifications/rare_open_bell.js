// The bell of a room in an open cluster, and its menu. notices.js stores the choices.
import style from "style-open_bell";
import { addStyle } from "../base/add_style.js";
import { tr } from "../base/words.js";

addStyle(style);

/** Do not call this at each change: Chromium blocks the page while it reads the permission.
 * @param {boolean} wantsAll */
function update(wantsAll) {
  const { permission } = Notification, isOn = permission === "granted";
  const icon = document.querySelector("#notify span"), note = document.querySelector("#bell p");
  if (!icon || !note) return;
  icon.className = !isOn ? "icon i-bell-off" : wantsAll ? "icon i-bell-ring" : "icon i-bell";
  note.textContent = { granted: tr("While you work in another window."), default: tr("Notifications are off. Choose one, and your browser asks you."),
    denied: tr("Your browser blocks notifications. Allow them in its settings for this site.") }[permission];
  for (const [i, radio] of document.querySelectorAll("#bell input").entries()) {
    Object.assign(radio, { checked: isOn && wantsAll === (i === 1), disabled: permission === "denied" });
  }
}

/** @param {Element} place @param {() => boolean} wantsAll  the room's choice
 * @param {(wantsAll: boolean) => void} choose */
export function drawBell(place, wantsAll, choose) {
  place.innerHTML = `<button class="tool" popovertarget="bell"><span aria-hidden="true"></span></button>
<fieldset id="bell" class="drop" popover><legend></legend>
<label><input type="radio" name="notify"> </label><label><input type="radio" name="notify"> </label><p role="status"></p></fieldset>`;
  const title = tr("Notifications");
  Object.assign(place.children[0], { title, ariaLabel: title });
  // Translators: above the choices "Mentions and replies" and "All messages".
  place.querySelector("legend")?.append(tr("Notify me in this room of"));
  for (const [i, radio] of place.querySelectorAll("input").entries()) {
    radio.parentElement?.append(i ? tr("All messages") : tr("Mentions and replies"));
    radio.onclick = async () => {
      choose(i === 1);
      if (Notification.permission === "default") await Notification.requestPermission();
      update(wantsAll());
    };
  }
  place.querySelector("#bell")?.addEventListener("beforetoggle", () => update(wantsAll()));
  update(wantsAll());
}
