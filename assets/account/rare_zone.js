// Offers to move the reader's quiet hours to this device's time zone. The server renders the place
// while the two zones differ (src/pages/people/person.h). A device remembers that it has declined.
import style from "style-zone";
import { addStyle } from "../base/add_style.js";
import { Options } from "../dialogs/options.js";
import { saveOwn } from "./save_own.js";
import { isTouched } from "../base/touch.js";
import { tr } from "../base/words.js";
/** @import { Store } from "../base/store.js" */
/** @import { FormsWorld } from "../forms/setup_forms.js" */

addStyle(style);

const { make } = Options;
const HELP = "/-/help/using#keep-nights-and-weekends-quiet";

/** Call this after each change of the page.
 * @param {FormsWorld} world @param {Store} store @param {string} person */
export function offer(world, store, person) {
  const place = document.getElementById("zone-offer");
  if (!place) return;
  const { quiet = "", device = "" } = place.dataset;
  const key = `${person} kept zone`;
  const zones = `${quiet} ${device}`;
  if (store.getItem(key) === zones) return place.replaceChildren();
  if (place.querySelector("section")?.dataset.zones === zones) return;

  // Translators: both are time zones, such as Europe/Oslo.
  const sentence = tr("Your quiet hours follow %1$s, but this device is in %2$s.", quiet, device);
  const text = make("span", { role: "status" }, sentence);
  const accept = make("button", {}, tr("Use %s", device));
  // Translators: %s is a time zone, such as Europe/Oslo.
  const decline = make("button", { className: "quiet" }, tr("Keep %s", quiet));
  const help = make("a", { className: "help", href: HELP, target: "_blank" }, tr("Help"));
  const returnFocus = () => isTouched() || document.getElementById("compose")?.focus();
  accept.onclick = async () => {
    returnFocus();
    const error = await saveOwn(world, { do: "notifications", time_zone: device });
    if (error) text.textContent = error;
  };
  decline.onclick = () => {
    returnFocus();
    store.setItem(key, zones);
    place.replaceChildren();
  };
  const strip = make("section", { className: "strip on ok", ariaLabel: tr("Time zone") });
  strip.dataset.zones = zones;
  strip.append(make("p", {}, text, " ", help), make("div", {}, accept, decline));
  place.replaceChildren(strip);
}
