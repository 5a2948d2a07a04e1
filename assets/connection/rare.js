// Loads rarely used scripts when they are needed (docs/decisions/0028).
//
// The build makes each module rare_NAME.js a bundle of its own, with its own copy of its imports.
// So such a module imports only helpers without state, and gets all else as arguments.
//
// Its URL names this page's release, and nodes of other releases respond with 404. The page also
// takes scripts only from the nodes that it was loaded with. It may outlive both, and nobody must
// have to reload it. So a page that stays open for a while loads all scripts in advance.
import hash from "rare-hash";
import { firstNodes, moves, serving } from "./connection.js";
import { release } from "./release.js";

const NEXT_MS = 2000; // without a response in this time, the next node is tried as well
const SETTLED_MS = 180_000; // after this time, a page loads all scripts

/** @type {Record<string, Promise<any>>} */
const loading = {};
/** @type {object | null} identifies the last call of `whenLoaded`, while it waits */
let wish = null;

/** @param {string} name */
export const exportsOf = name => /** @type {any} */ (window).liveteaRare?.[name];

/** @param {string} name */
export const isLoaded = name => !!exportsOf(name);

/** Resolves to the exports of rare_NAME.js. It never rejects: without a connection it waits.
 * @param {string} name @returns {Promise<any>} */
export function rare(name) {
  return loading[name] ??= new Promise(resolve => {
    let tries = 0, timer = 0;
    const next = () => {
      clearTimeout(timer);
      if (exportsOf(name)) return;
      // The serving node may run another release. The own origin may be in the cache.
      const origins = [...new Set([serving(), location.origin, ...firstNodes])].filter(node => firstNodes.includes(node));
      const script = document.createElement("script"), place = tries++ % origins.length;
      script.src = `${origins[place]}/assets/rare_${name}.js@${release}?v=${hash}`;
      script.onload = script.onerror = () => {
        script.remove();
        if (exportsOf(name)) resolve(exportsOf(name));
        else if (place + 1 < origins.length && place + 1 === tries % origins.length) next();
      };
      document.head.append(script);
      timer = setTimeout(next, NEXT_MS * Math.min(Math.ceil(tries / origins.length), 5));
    };
    moves.addEventListener("move", () => {
      tries = 0;
      next();
    });
    next();
  });
}

/** For a click or a key: calls `then` with the exports, at once if they are loaded. While it waits,
 * the pointer shows it, and a later call replaces this one. So two clicks open one dialog. On an
 * outdated page, the strip that offers to reload explains a long wait.
 * @param {string} name @param {(exports: any) => unknown} then */
export async function whenLoaded(name, then) {
  const mine = wish = {}, { classList } = document.documentElement;
  classList.add("waits");
  const late = setTimeout(() => wish === mine && classList.add("lacks-script"), NEXT_MS);
  const exports = exportsOf(name) ?? await rare(name);
  clearTimeout(late);
  if (wish !== mine) return;
  classList.remove("waits", "lacks-script");
  then(exports);
}

addEventListener("phx:navigate", () => document.documentElement.classList.remove("lacks-script"));

/** Loads one script after the other, so only one is tried again if no node has them. */
export async function loadAllScripts() {
  for (const name of (await rare("all")).names) await rare(name);
}

// The page's policy cannot allow scripts from a node with an IPv6 address or "_" in its name.
setTimeout(loadAllScripts, firstNodes.length > 1 && /[[_]/.test(firstNodes.join()) ? 0 : SETTLED_MS);
