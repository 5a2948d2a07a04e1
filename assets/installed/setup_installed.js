// Makes the page behave like an app, above all on a phone's home screen.
import { hooks, live } from "../connection/app.js";
import { Back } from "./back.js";
import { install } from "./installed.js";
import { historyPosition } from "../connection/overrides.js";
import { countForYou } from "../notifications/setup_attention.js";

// The worker's download must not delay the room. If it fails, the next join tries again.
const INSTALL_MS = 1000;
let installing = 0;
hooks.joined.push(() => {
  installing ||= setTimeout(async () => { if (!await install()) installing = 0; }, INSTALL_MS);
});

new Back(() => historyPosition(live));
if (matchMedia("(display-mode: standalone)").matches) {
  Back.addWayHome();
  // A file that is shown in the app's window would have no button to leave it.
  document.addEventListener("click", ({ target }) => /** @type {Element} */ (target).closest("a.file")?.setAttribute("download", ""));
}

// The number on the app's icon.
let badge = -1;
const showBadge = () => {
  const count = countForYou();
  if (count !== badge) navigator.setAppBadge?.(badge = count).catch(() => {});
};
// A push may have set another number while the page slept.
const correctBadge = () => {
  badge = -1;
  showBadge();
};
document.addEventListener("visibilitychange", () => document.hidden || correctBadge());
hooks.joined.push(correctBadge);
hooks.afterPatch.push(showBadge);

// Android shrinks the page for its keyboard (interactive-widget). iOS covers the page, and
// scrolls its head out of sight.
const root = document.documentElement, view = visualViewport;
const fit = () => {
  if (!view) return;
  const covered = Math.round(root.clientHeight - view.height * view.scale);
  const isCovered = covered > 40; // more than a scroll bar
  root.style.setProperty("--keyboard", isCovered ? `${covered}px` : "");
  if (isCovered && view.scale < 1.01) scrollTo(0, 0);
};
for (const type of ["resize", "scroll"]) view?.addEventListener(type, fit);
