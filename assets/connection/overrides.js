// The functions that we replace in the stock Phoenix and LiveView clients, and the private state
// that we use (docs/decisions/0004). tests/e2e/pages/stock_clients.mjs fails if an upgrade removes
// one.
/** @import { Push, Socket } from "phoenix" */
/** @import { LiveSocket } from "phoenix_live_view" */

// ---- replaced functions ----

/** The server may compress a join, which the client cannot read. A binary frame is a text frame in
 * gzip. Later frames wait until it is decompressed. @param {Socket} socket */
function decodeGzip(socket) {
  const { decode } = socket;
  /** @type {Promise<void> | null} */
  let decoding = null;
  socket.decode = (data, deliver) => {
    if (typeof data === "string" && !decoding) return decode(data, deliver);
    const read = () => typeof data === "string" ? data :
      new Response(new Blob([data]).stream().pipeThrough(new DecompressionStream("gzip"))).text();
    const done = Promise.resolve(decoding).then(read).then(text => decode(text, deliver), () => socket.conn?.close(4001))
      .catch(reportError).then(() => { if (decoding === done) decoding = null; });
    decoding = done;
  };
}

/** If the connection breaks during a change of rooms, the client would load the new room from this
 * page's node, which may be gone. Repeat the request after the next join instead. `push` remembers
 * the request, and `reloadWithJitter` queues it again. It gets `log` for a request that has timed
 * out. Without a connection, the page then waits for the next one. @param {LiveSocket} live */
function repeatPatches(live) {
  /** @type {Push[]} requests for another page; the last one counts */
  let patches = [];
  let repeats = 0;
  const { push } = Phoenix.Channel.prototype, reload = live.reloadWithJitter.bind(live);
  Phoenix.Channel.prototype.push = function (event, ...rest) {
    const request = push.call(this, event, ...rest);
    if (event === "live_patch") [patches, repeats] = [[...patches.filter(one => !one.receivedResp), request], 0];
    return request;
  };
  live.reloadWithJitter = (view, log) => {
    const last = patches.at(-1), waiting = last?.channel.pushBuffer;
    if ((log && !live.isConnected()) || (last && waiting?.includes(last))) return;
    if (log || !last || last.receivedResp || ++repeats > 3) return reload(view, log);
    for (const request of patches) request.cancelTimeout();
    patches = [last];
    waiting?.push(last);
  };
}

const RECONNECT_MS = 1000; // the longest pause before a connection is replaced

/** The client would also reload the page after a request or a join has timed out, and when a proxy
 * closes the socket with 1000. Somebody may be typing, and a new connection helps as well. A page
 * that waits for another one may still load that. @param {LiveSocket} live */
function reconnectInPlaceOfReload(live) {
  const { socket } = live, reload = live.reloadWithJitter.bind(live);
  live.reloadWithJitter = (view, log) => {
    if (live.hasPendingLink()) return reload(view, log);
    const isJoinRepeated = !log && live.isConnected(); // by the channel, with a backoff
    if (isJoinRepeated || isClosedOnPurpose(socket)) return;
    const { conn } = socket;
    setTimeout(() => {
      if (isClosedOnPurpose(socket) || (socket.conn ?? conn) !== conn) return;
      socket.disconnect();
      socket.connect();
    }, RECONNECT_MS * Math.random());
  };
}

const RESPONSE_MS = 10_000; // the longest that a redirect waits for the response to a form

/** The client loads the page again by going to its address. With a fragment, that would only
 * scroll. A posted form may have ended the session, and going elsewhere would cancel its response.
 * @param {LiveSocket} live */
function redirectWithoutFragment(live) {
  const redirect = live.redirect.bind(live);
  live.redirect = (to, ...rest) => {
    const go = () => redirect(to.split("#")[0], ...rest);
    if (document.querySelector("form[method=post][aria-busy]")) setTimeout(go, RESPONSE_MS);
    else go();
  };
}

/** The client would put a parameter into the socket's URL too, which proxies log.
 * @param {Socket} socket @param {() => object} more  further members for each join's payload */
export function addToJoins(socket, more) {
  /** @type {(frame: object, channel: unknown) => void} */
  const push = socket.push.bind(socket);
  /** The client needs the channel to rejoin it, and to drop its outdated frames.
   * @param {any} frame @param {unknown} [channel] */
  socket.push = (frame, channel) => push(frame.event !== "phx_join" ? frame :
    { ...frame, payload: { ...frame.payload, ...more() } }, channel);
}

/** Call this once, before the client connects. @param {LiveSocket} live */
export function overrideClients(live) {
  decodeGzip(live.socket);
  reconnectInPlaceOfReload(live);
  repeatPatches(live);
  redirectWithoutFragment(live);
  takeFramesAsPongs(live.socket);
}

// ---- private state ----

/** On a slow network a heartbeat may wait behind other frames, and the client would close a
 * connection that still delivers. @param {Socket} socket */
function takeFramesAsPongs(socket) {
  socket.onMessage(() => { if (socket.pendingHeartbeatRef) socket.resetHeartbeat(); });
}

/** The client knows only one server, but reads its URL at each attempt to connect.
 * @param {Socket} socket @param {string} origin */
export function connectNextTo(socket, origin) { socket.endPoint = `${origin.replace(/^http/, "ws")}/live/websocket`; }

/** The client's interval is fixed, but it reads it at each heartbeat. Ours follows the network.
 * @param {Socket} socket @param {number} ms */
export function setHeartbeatMs(socket, ms) { socket.heartbeatIntervalMs = ms; }

/** @param {Socket} socket */
export const heartbeatMs = socket => socket.heartbeatIntervalMs;

/** The WebSocket, which the client may replace without reporting it. @param {Socket} socket */
export const connectionOf = socket => socket.conn;

/** Was the socket closed by `disconnect`? Then it must stay closed. @param {Socket} socket */
export const isClosedOnPurpose = socket => socket.closeWasClean;

/** Does the client wait for another page? It reports no loading for Back and Forward.
 * @param {LiveSocket} live */
export const hasPendingLink = live => live.hasPendingLink();

/** The client's number for the history entry that the page shows. Only this number tells Back from
 * Forward. @param {LiveSocket} live */
export const historyPosition = live => live.currentHistoryPosition;

/** Changes the URL of the open page without a request. The client sends it with its next join.
 * @param {LiveSocket} live @param {string} path */
export function replaceAddress(live, path) {
  history.replaceState(history.state, "", path);
  Object.assign(live.main ?? {}, { href: location.href });
}

/** The state that makes the client open a history entry of ours as a patch.
 * @param {number} position */
export const historyState = position => ({ type: "patch", id: "lt", position });
