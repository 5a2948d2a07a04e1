// Web Push on chat pages: the subscription, this device's part of the bell's menu, and clicks on
// notifications (sw.js).
import { device, hooks, live, say } from "./app.js";
import { PushDevice } from "./push_device.js";
import { isLive } from "./setup_reading.js";
import { notices } from "./setup_shell.js";

// A tab may stay open for days, while the push service forgets the subscription.
notices.isSilent = pushed => {
  if (device.isOn && !pushed) device.renew().catch(() => {});
  return device.isOn && pushed;
};
hooks.start.push(() => { device.renew().catch(() => {}); }); // the next page tries again
say.on("removed", ({ number }) => device.close(one => one === number));

/** Says in the bell's menu what this device gets. @param {string} [problem] */
async function showDevice(problem) {
  const place = document.getElementById("bell-device"), note = place?.querySelector("p"), button = place?.querySelector("button");
  if (!note || !button) return;
  const permission = window.Notification?.permission, isOn = device.isOn && permission === "granted";
  const hasNotices = notices.isPossible && permission === "granted";
  note.textContent = problem ?? (isOn ? "Notifications are on for this device."
    : hasNotices ? "This device is notified only while the chat is open."
      : `This device gets no notifications${isSecureContext && permission === "denied" ? ": your browser blocks them" : ""}.`);
  button.onclick = () => device.turnOn().then(() => showDevice(), error => showDevice(error.message));
  // Without pushes, the permission still allows the page's own notifications.
  const isOffered = !isOn && permission !== "denied" && ((notices.isPossible && !hasNotices) ||
    (PushDevice.isPossible && (await PushDevice.ask("GET").catch(() => null))?.enabled !== false));
  if (!isOffered && button === document.activeElement) place?.querySelector("a")?.focus();
  button.hidden = !isOffered;
}
document.addEventListener("beforetoggle", event => {
  if (/** @type {Element} */ (event.target).id === "bell" && event.newState === "open") showDevice();
}, true);

// After sleep, a dead connection looks alive, and a patch over it would reload the page. So the
// clicked message waits until the server responds.
let clicked = "";
function openClicked() {
  if (!clicked) return;
  live.socket.ping(() => {
    if (!clicked || !isLive()) return;
    live.js().patch(clicked);
    clicked = "";
  });
}
hooks.afterPatch.push(openClicked);
navigator.serviceWorker?.addEventListener("message", ({ data, ports }) => {
  clicked = data.open;
  ports[0].postMessage(true);
  openClicked();
});
