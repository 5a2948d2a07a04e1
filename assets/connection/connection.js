// Knows the cluster's nodes, which of them serves the page, and how to find one that is ready.
// It needs no socket, so pages without the LiveView client can use it too.

const { origin: home } = location;
const listed = (document.querySelector("meta[name=nodes]")?.getAttribute("content") ?? "")
  .split(" ").filter(Boolean);
/** @param {string[]} members */
const withHome = members => (members.includes(home) ? [...members] : [home, ...members]);

/** The origins that the page's security policy names. It may connect to nodes that join later, but
 * it takes no scripts or pictures from them, and sends them no forms. */
export const firstNodes = withHome(listed);

/** The origins of the present nodes, including the page's own. Empty if the page knows only its own
 * address, as behind a proxy. @type {string[]} */
export const nodes = listed.length ? withHome(listed) : [];

let originQuery = "";
let isRemoved = false; // the page's own node is no longer a member

/** Takes what a node reports about the members.
 * @param {string[]} members  their origins
 * @param {string} token  for nodes that do not know the page's origin: src/chat/accounts/token.h */
export function setMembers(members, token) {
  if (nodes.length) nodes.splice(0, nodes.length, ...withHome(members));
  isRemoved = listed.includes(home) && !members.includes(home);
  originQuery = token && `?origin_token=${token}`;
}

/** Returns a path for a request to another node. @param {string} path */
export const withOriginToken = path => path + originQuery;

/** Can the browser open pages at the other nodes? Behind a proxy, a machine's own name serves only
 * the socket and files. */
export const hasPages = !document.querySelector("meta[name=machine-names]");

/** Gets the event "move" when the page leaves a node. Requests to that node may never end. */
export const moves = new EventTarget();

let current = location.origin;

/** Returns the origin of the node that serves the page now. */
export const serving = () => current;

/** Returns the origin for links and forms. */
export const pageAt = () => (hasPages ? current : location.origin);

/** Sets the node for the next connection, and for files. @param {string} origin */
export function setServing(origin) {
  current = origin;
  moves.dispatchEvent(new Event("move"));
}

/** Resolves to the first of `origins` that reports that it is ready, or to "" if none does within
 * `ms`. @param {string[]} origins @param {number} ms
 * @param {boolean} [orRunning]  if none is ready, accept one that runs
 * @returns {Promise<string>} */
export async function findReady(origins, ms, orRunning) {
  const stop = new AbortController(), timer = setTimeout(() => stop.abort(), ms);
  let running = "";
  const found = await Promise.any(origins.map(async origin => {
    // A node of 0.7.0 rejects the parameter, so a probe has it only if it must.
    const response = await fetch(origin + (isRemoved ? withOriginToken("/readyz") : "/readyz"),
      { signal: stop.signal, credentials: "omit", cache: "no-store", redirect: "manual" });
    const text = await response.text();
    if (text === "ready\n") return origin;
    // A proxy that hides this route, or wants a login for it, says nothing against its nodes.
    if (orRunning && (text === "not ready\n" || response.status < 500)) running ||= origin;
    throw new Error(text);
  })).catch(() => running);
  clearTimeout(timer);
  stop.abort();
  return found;
}
