// Web Push on chat pages: the subscription, the offer, this device's part of the bell, and clicks
// on notifications (sw.js).
import { device, hooks, live, person, say, store } from "../connection/app.js";
import { rare } from "../connection/rare.js";
import { notices } from "./setup_notices.js";
import { isLive, reading } from "../reading/setup_reading.js";

// A tab may stay open for days, while the push service forgets the subscription.
notices.isSilent = pushed => {
  if (device.isOn && !pushed) device.renew().catch(() => {});
  return device.isOn && pushed;
};
// After a failure, the next page tries again.
hooks.start.push(() => { device.renew().catch(() => {}).then(showBell); });
say.on("notice", notice => { if (notice.has_device) reading.world.attention.notice(); });
say.on("removed", ({ number }) => device.close(one => one === number));

/** Crosses the bell out if this device gets no notifications, and offers them once. */
function showBell() {
  const permission = window.Notification?.permission, key = `${person} offered`;
  const isOff = permission !== "granted" || !(device.isOn || notices.isPossible);
  const place = document.getElementById("offer");
  document.documentElement.classList.toggle("unnotified", isOff);
  const isUnasked = (permission ?? "default") === "default" && !store.getItem(key);
  isOffering = !!place && isSecureContext && isUnasked;
  if (!isOffering) place?.replaceChildren();
  else showOffer();
}

let isOffering = false;
function showOffer() {
  if (!isOffering) return;
  rare("offer").then((/** @type {typeof import("./rare_offer.js")} */ offer) => offer.show({
    isWanted: () => isOffering,
    hasNotices: notices.isPossible,
    hasPushes: () => fetch("/api/me/push").then(answer => answer.json())
      .then(state => state.enabled, () => false),
    turnOn: () => device.turnOn(),
    end: () => {
      store.setItem(`${person} offered`, "yes");
      showBell();
    },
  }));
}
hooks.afterPatch.push(showOffer); // another page may have replaced its place
addEventListener("focus", showBell); // the user may have changed the permission

document.addEventListener("beforetoggle", event => {
  if (/** @type {Element} */ (event.target).id !== "bell" || event.newState !== "open") return;
  if (!document.getElementById("bell-device")) return;
  rare("bell").then((/** @type {typeof import("./rare_bell.js")} */ { showDevice }) =>
    showDevice({ device, mayNotify: notices.isPossible, showBell }));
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
