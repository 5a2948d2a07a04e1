// The card that offers a file for download.
import { Options } from "../dialogs/options.js";

/** As in src/pages/message/attachments.c. @param {string} href @param {string} name @param {string} size */
export function makeCard(href, name, size) {
  const { make } = Options;
  const icon = make("span", { className: "icon i-download", ariaHidden: "true" });
  const link = { className: "file", href, target: "_blank", download: "" };
  return make("a", link, icon, make("bdi", {}, name), " ", make("small", {}, size));
}
