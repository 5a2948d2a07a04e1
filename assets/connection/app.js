// Sets up the stock LiveView client. mover.js takes it to another node when its own fails.
// docs/internals/liveview.md explains the parameters and the topic "say".
import { findReady, firstNodes, nodes, serving } from "./connection.js";
import { FileUrls } from "./file_urls.js";
import { accept, language } from "../base/language.js";
import { Mover } from "./mover.js";
import { nextFrame } from "../base/next_frame.js";
import { Outbox } from "./outbox.js";
import { heartbeatMs, overrideClients, setHeartbeatMs } from "./overrides.js";
import { PushDevice } from "../push/push_device.js";
import { rare } from "./rare.js";
import { release } from "./release.js";
import { Store } from "../base/store.js";
import { decodeAndShowTitle } from "./title.js";
import { isTouched } from "../base/touch.js";
import { Wake } from "./wake.js";
import { tr } from "../base/words.js";
/** @import { Answer, Message } from "./outbox.js" */

/** @param {string} name */
const meta = name => document.querySelector(`meta[name=${name}]`)?.getAttribute("content") ?? "";
export const csrf = meta("csrf-token");
// A restore or an import makes a new cluster, in which a number may belong to another message.
export const cluster = meta("cluster");
let wasOpen = false;
// Only the page's first connection asks for a compressed join: later ones come in storms.
let gzip = meta("join-encoding") === "gzip" && "DecompressionStream" in window;

/** Replaces the text of "Connection lost". @param {string} text */
export function offerSignIn(text) {
  const link = Object.assign(document.createElement("a"), { href: location.pathname + location.search, textContent: tr("Sign in again") });
  link.style.flex = "none";
  const strip = document.querySelector(".lost");
  if (strip?.firstChild?.textContent !== text) strip?.replaceChildren(text, link);
}

/** Did a proxy refuse the request, or send it to a login page? Nodes refuse with JSON.
 * @param {Response} answer */
const wantsLogin = answer => answer.type === "opaqueredirect" ||
  ([401, 403].includes(answer.status) && !answer.headers.get("content-type")?.includes("json"));

// The client cannot tell a refused WebSocket from a lost connection. So request the reason, and
// show it.
async function explain() {
  if (wasOpen && nodes.length && !await findReady([location.origin], PATIENCE_MS)) return;
  const query = new URLSearchParams({ origin: location.origin, _csrf_token: csrf });
  /** @param {RequestCredentials} credentials */
  const probe = credentials => fetch(`/live/websocket?${query}`,
    { credentials, headers: { accept }, redirect: "manual", signal: AbortSignal.timeout(PATIENCE_MS) });
  // A request with credentials opens the password dialog if the proxy responds with a challenge.
  // So find out first whether it does. If so, the page cannot safely test its login.
  // A node responds in the same way if the secret that signed this page is gone.
  let answer = await probe("omit");
  if (wasOpen && answer.status === 401 && answer.headers.has("www-authenticate")) {
    if (!live.isConnected()) offerSignIn(tr("Connection lost. Reconnecting, and what you typed is kept. Your login may have ended."));
    return;
  }
  if (wantsLogin(answer)) answer = await probe("same-origin");
  if (live.isConnected()) return;
  if (wantsLogin(answer)) {
    live.socket.disconnect();
    offerSignIn(tr("Your login has ended. What you typed is kept."));
  } else if (answer.status === 403) {
    document.querySelector(".lost")?.replaceChildren((await answer.json()).message);
  }
}

// Interval of heartbeats. If no other node is ready, a connection counts as dead after two of them.
// On a slow network they are longer.
const PATIENCE_MS = Mover.HEARTBEAT_MS;

/** @param {number} ms */
const bePatient = ms => setHeartbeatMs(live.socket, Math.min(Math.max(ms, PATIENCE_MS), 30_000));

/** A WebSocket that gives up early. A browser would wait minutes for a machine that is gone. */
class Line extends WebSocket {
  /** @param {string} url @param {string[]} [protocols] */
  constructor(url, protocols) {
    super(url, protocols);
    const ms = heartbeatMs(live.socket);
    setTimeout(() => {
      if (this.readyState !== WebSocket.CONNECTING) return;
      bePatient(2 * ms);
      this.close();
    }, ms);
    mover.expect();
  }

  /** @param {string} frame */
  send(frame) {
    super.send(frame);
    mover.expect();
  }
}

// Each setup_*.js makes the objects of one part of the page, and adds its functions here.
export const hooks = {
  /** @type {(() => void)[]} once, before the page connects */
  start: [],
  /** @type {(() => void)[]} on each connection, once messages can be sent */
  joined: [],
  /** @type {(() => object)[]} further parameters for joins */
  params: [],
  /** @type {(() => void)[]} before each change of the page */
  beforePatch: [],
  /** @type {((from: Element, to: Element) => void)[]} before an element is changed */
  beforeUpdate: [],
  /** After each change of the page. Nothing has changed outside `root`.
   * @type {((root: ParentNode) => void)[]} */
  afterPatch: [],
  /** For functions that read positions, which makes the browser compute its layout. They run once
   * for each frame that it draws, not for each change. In the background a timer runs them.
   * @type {(() => void)[]} */
  afterFrame: [],
  /** @type {(() => void)[]} whenever the log is found at the place where its room opens */
  placed: [],
  /** @type {(() => void)[]} when the page is closed, before its uploads stop */
  pageHide: [],
};
/** @param {(() => void)[]} list */
export const run = list => { for (const hook of list) hook(); };

let awaitsFrame = false;
function afterFrame() {
  awaitsFrame = false;
  run(hooks.afterFrame);
}

const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
document.cookie = `livetea-zone=${zone}; path=/; max-age=31536000; samesite=lax`; // for the search

export const store = new Store("localStorage");
export const live = new LiveView.LiveSocket("/live", Phoenix.Socket, {
  localStorage: /** @type {any} */ (store),
  sessionStorage: /** @type {any} */ (new Store("sessionStorage")),
  transport: Line,
  decode: decodeAndShowTitle,
  heartbeatIntervalMs: PATIENCE_MS,
  dom: {
    onPatchStart: () => run(hooks.beforePatch),
    onBeforeElUpdated: (from, to) => { for (const hook of hooks.beforeUpdate) hook(from, to); },
    onPatchEnd: root => {
      for (const hook of hooks.afterPatch) hook(root);
      if (!awaitsFrame) nextFrame(afterFrame);
      awaitsFrame = true;
    },
  },
  // This must be a function. To a plain object the client would add the parameters of joins, and
  // put them into the URL.
  params: () => ({
    _csrf_token: csrf,
    cluster,
    release,
    zone,
    tz: -new Date().getTimezoneOffset(),
    touch: isTouched(),
    language,
    say: true,
    gzip,
    ...Object.assign({}, ...hooks.params.map(hook => hook())),
  }),
  reconnectAfterMs: () => {
    // A failover needs a few tries.
    if (wasOpen ? mover.failures >= 4 : !mover.failures) explain().catch(() => {});
    return mover.failed();
  },
});
/** @type {Mover} */
const mover = new Mover(live.socket);
overrideClients(live);
live.socket.onClose(() => { gzip = false; });

export const wake = new Wake(live.socket);
live.socket.onOpen(() => {
  if (wasOpen) gzip = false; // the client can replace a connection without reporting its close
  wasOpen = true;
  bePatient(2 * heartbeatMs(live.socket)); // until the ping has measured this connection
  live.socket.ping((/** @type {number} */ ms) => {
    bePatient(2 * ms);
    wake.answered(ms);
  });
});

// Everything that the browser stores for a person has keys that start with the id in the page's
// token. The id stays the same when the person changes their name. When another person opens a
// page, their predecessor's data is deleted.
export const person = `livetea ${csrf.slice(0, 22)}`;
for (const key of store.keys("livetea ")) {
  if (!key.startsWith(person)) store.removeItem(key);
}

// These keys name the clusters whose numbers the stored drafts may have (rare_renumbered.js).
export const clusterKeys = () => store.keys(`${person} cluster `);
const noteCluster = () => cluster && store.setItem(`${person} cluster ${cluster}`, "");
noteCluster();
// A page of a newer cluster may have removed the key. After signing out, no key is left.
hooks.pageHide.push(() => clusterKeys().length && noteCluster());

const token = () => document.getElementById("lt")?.dataset.phxSession ?? "";
export const say = live.getSocket().channel("say", () => ({ session: token() }));
// These hooks may add messages, so they must run before the outbox gives up its turn to send.
addEventListener("pagehide", () => run(hooks.pageHide));
export const outbox = new Outbox(store, person, cluster);
export const fileUrls = new FileUrls(serving, origin => firstNodes.includes(origin));
export const device = new PushDevice(store, person, () => rare("subscribe"));
/** @param {string} event @param {object} value @param {() => void} callback */
export function push(event, value, callback) {
  // The client does not update an event's element before the reply, so use an empty one.
  const end = document.getElementById("end");
  if (end) live.js().push(end, event, { value, callback });
}

/** Ends the wait for a reply when the connection breaks. */
let lose = () => {};

/** @param {Message} message @param {number} ms @returns {Promise<Answer | null>} */
export const ask = (message, ms) => new Promise(resolve => {
  lose = () => resolve(null);
  say.push("say", message, ms).receive("ok", resolve).receive("error", () => resolve({ wait: 1000 })).receive("timeout", lose);
});

say.on("stranded", ({ stranded }) => mover.strand(stranded));
say.onError(() => {
  outbox.ask = null;
  outbox.hurry();
  lose();
});

/** Are there drafts or messages that the browser could not store? */
export const hasUnstored = () => [...store.own.keys()].some(key => / (draft|message) /.test(key));
addEventListener("beforeunload", event => {
  if (hasUnstored()) event.preventDefault();
});
