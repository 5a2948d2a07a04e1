// Code for the installed app, shared by the chat and the account pages. Over plain HTTP
// browsers have neither a service worker nor a badge, and the chat works without them.

// The worker's URL names the page's translations, so another language installs another worker.
const words = document.querySelector("script[src*=words-]")?.getAttribute("src");
const url = words ? `/assets/sw.js?${words}` : "/assets/sw.js";

/** Installs the service worker, which has the offline page in it. Resolves to nothing if that
 * fails. */
export const install = async () =>
  navigator.serviceWorker?.register(url, { scope: "/" }).catch(() => {});
