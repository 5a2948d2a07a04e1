// Code for the installed app, shared by the chat and the account pages. Over plain HTTP
// browsers have neither a service worker nor a badge, and the chat works without them.

/** Installs the service worker, which has the offline page in it. Resolves to nothing if that
 * fails. */
export const install = async () =>
  navigator.serviceWorker?.register("/assets/sw.js", { scope: "/" }).catch(() => {});
