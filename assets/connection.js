// Knows the cluster's nodes, which of them serves the page, and how to find one that is ready.
// It needs no socket, so pages without the LiveView client can use it too.

/** The origins of the nodes, including the page's own. Empty if the page knows only its own
 * address, as behind a proxy. @type {string[]} */
export const nodes = (document.querySelector("meta[name=nodes]")?.getAttribute("content") ?? "")
  .split(" ").filter(Boolean);
if (nodes.length && !nodes.includes(location.origin)) nodes.unshift(location.origin);

let current = location.origin;

/** Returns the origin of the node that serves the page now. */
export const serving = () => current;

/** Sets the node for the next connection, and for files. @param {string} origin */
export function setServing(origin) { current = origin; }

/** Resolves to the first of `origins` that reports that it is ready, or to "" if none does within
 * `ms`. @param {string[]} origins @param {number} ms @returns {Promise<string>} */
export async function findReady(origins, ms) {
  const stop = new AbortController(), timer = setTimeout(() => stop.abort(), ms);
  const found = await Promise.any(origins.map(async origin => {
    const { ok } = await fetch(`${origin}/readyz`,
      { signal: stop.signal, credentials: "omit", cache: "no-store" });
    return ok ? origin : Promise.reject(new Error("not ready"));
  })).catch(() => "");
  clearTimeout(timer);
  stop.abort();
  return found;
}
