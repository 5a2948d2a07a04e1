// The service worker: shows pushes (src/node/push/payload.h), and opens their messages.
//
// It has no fetch handler and no cache, because stored pages would have stale tokens and an old
// client. It is a bundle of its own.

/** TypeScript knows only the types of pages here.
 * @type {Record<string, any> &
 *   {addEventListener: (type: string, listener: (event: any) => void) => void}} */
const worker = self;

const ANSWER_MS = 3000; // for a page that wakes from sleep
const NOT_CHAT = /^\/(api\/|assets\/|-\/(settings|admin|sign-in|join|reset|people|rooms\/))/;

/** Tags since this worker started. A new leader repeats the last pushes within seconds. */
const shownTags = new Set();

worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("activate", event => event.waitUntil(worker.clients.claim()));

/** @param {{json: () => any} | null} data */
function readPayload(data) {
  try {
    return data?.json() ?? {};
  } catch {
    return {};
  }
}

/** Every push must show a notification: Safari ends the subscription after silent ones.
 * @param {any} payload */
async function showPush({ notification, app_badge: count }) {
  const { title, body, tag, navigate, timestamp } = notification ?? {};
  const isRepeated = shownTags.has(tag);
  if (tag) shownTags.add(tag);
  // Not `silent: false`, which would override the device's own setting.
  const options = { body, tag, timestamp, data: navigate, silent: isRepeated || null, icon: "/assets/icon-192.png", badge: "/assets/badge-96.png" };
  await worker.registration.showNotification(title || "New message", options);
  if (Number.isInteger(count)) await worker.navigator.setAppBadge?.(count).catch(() => {});
  // Safari does not replace a notification that has the same tag.
  if (tag) for (const older of (await worker.registration.getNotifications({ tag })).slice(0, -1)) older.close();
}
worker.addEventListener("push", event => event.waitUntil(showPush(readPayload(event.data))));

/** Returns the path of a URL on this origin, else that of the start page. @param {string} url */
function ownPath(url) {
  const path = String(url).startsWith(`${worker.origin}/`) ? new URL(url).pathname : "/";
  return path.startsWith("//") ? "/" : path;
}

/** Resolves to false if the page does not respond (setup_push.js), such as an error page.
 * @param {any} page @param {string} path */
const askToOpen = (page, path) => new Promise(resolve => {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => resolve(true);
  setTimeout(() => resolve(false), ANSWER_MS);
  page.postMessage({ open: path }, [port2]);
});

/** Prefers the page that had the focus last. It opens the message without a load.
 * @param {string} path */
async function openPath(path) {
  /** @type {any[]} */
  const pages = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const isChat = !NOT_CHAT.test(path);
  const page = pages.find(({ url }) => isChat ? !NOT_CHAT.test(ownPath(url)) : ownPath(url) === path);
  if (!page) return worker.clients.openWindow(path);
  await page.focus().catch(() => {});
  if (isChat && !await askToOpen(page, path)) await page.navigate(path).catch(() => worker.clients.openWindow(path));
}
worker.addEventListener("notificationclick", event => {
  event.notification.close();
  event.waitUntil(openPath(ownPath(event.notification.data)));
});

/** Only for a session that has a subscription: by now the cookie may be another person's. In all
 * other cases the next page decides (push_device.js). */
async function resubscribe() {
  const { subscription, key } = await (await fetch("/api/me/push")).json();
  if (!subscription) return;
  const fresh = await worker.registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
  const body = JSON.stringify({ endpoint: fresh.endpoint, ...fresh.toJSON().keys, origin: worker.origin });
  await fetch("/api/me/push", { method: "PUT", headers: { "content-type": "application/json" }, body });
}
worker.addEventListener("pushsubscriptionchange", event => event.waitUntil(resubscribe()));
