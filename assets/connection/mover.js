// Moves the page's socket to another node when its own cannot serve it.
//
// The page searches when its connection has ended, when the node leaves a request and then a ping
// unanswered, and when the node reports that it is stranded. It keeps its socket until another node
// says that it is ready. On a slow network the ping's reply comes before that, and the page stays.
import { findReady, hasPages, nodes, serving, setServing } from "./connection.js";
import { connectNextTo, connectionOf, heartbeatMs, isClosedOnPurpose } from "./overrides.js";
/** @import { Socket } from "phoenix" */

/** @param {number} ms */
const pause = ms => new Promise(done => { setTimeout(done, ms); });
/** Keeps thousands of pages from acting at the same time. @param {number} ms */
const about = ms => ms * (0.5 + Math.random());

export class Mover {
  static HEARTBEAT_MS = 4000; // on a fast network; the next two limits grow with the heartbeat
  static REPLY_MS = 300;      // from a request without a reply to the ping, plus two round trips
  static PONG_MS = 500;       // from that ping to the search, plus two round trips
  static JITTER_MS = 250;
  static SETTLED_MS = 5000;   // a connection that has worked for this long ends the backoff
  // Before each attempt to connect, except that every node is first tried once in quick succession.
  // After many have failed, Chromium delays an attempt by up to 5 s, and Firefox by up to a minute.
  // So attempts soon become rare, and the search finds the node that is back.
  static WAITS_MS = [10, 100, 300, 1000, 3000, 10_000, 30_000, 60_000];

  /** @param {Socket} socket */
  constructor(socket) {
    this.socket = socket;
    this.failures = 0; // attempts to connect since the last connection
    this.moves = 0;    // since a connection last settled, except those that ended an outage
    this.wasDown = false; // the last move began without a socket, and its own has not opened yet
    this.openedAt = 0;
    this.askedAt = 0;  // of the oldest request since the last frame; 0 = none
    this.timer = 0;
    this.isStranded = false;
    /** @type {number[]} the last round trips of this connection, in ms */
    this.trips = [];
    /** @type {AbortController | null} ends the search that is under way */
    this.searching = null;
    socket.onOpen(() => {
      if (this.wasDown) this.moves--;
      Object.assign(this, { failures: 0, wasDown: false, openedAt: Date.now(), trips: [] });
      this.rest();
    });
    socket.onMessage(message => this.heard(/** @type {{topic: string}} */ (message)));
  }

  /** Call this when the page sends a frame, or begins to connect. */
  expect() {
    const { socket } = this;
    if (this.timer || this.searching) return;
    this.askedAt = Date.now();
    const search = () => this.search(), { REPLY_MS, PONG_MS } = Mover;
    // The first pong comes after the join, which may take long on a slow network.
    const ping = () => this.trips.length && socket.ping(() => {}) && this.after(PONG_MS, search);
    if (socket.isConnected()) this.after(REPLY_MS, ping);
    else this.after(REPLY_MS + PONG_MS, search);
  }

  /** @param {number} ms @param {() => void} then */
  after(ms, then) {
    // The shortest round trip counts, because the others may have waited for a large frame.
    const trip = this.trips.length ? Math.min(...this.trips) : 0;
    const backoff = 2 ** Math.min(Math.max(this.moves - 1, 0), 4);
    const slowness = heartbeatMs(this.socket) / Mover.HEARTBEAT_MS;
    this.timer = setTimeout(then, ms * backoff * slowness + 2 * trip);
  }

  /** Any frame shows that the node lives. @param {{topic: string}} message */
  heard({ topic }) {
    const now = Date.now();
    if (topic === "phoenix" && (this.askedAt || !this.trips.length)) {
      this.trips = [...this.trips.slice(-2), now - (this.askedAt || this.openedAt)];
    }
    if (this.isStranded) return;
    if (now - this.openedAt > Mover.SETTLED_MS) this.moves = 0;
    this.rest();
  }

  rest() {
    clearTimeout(this.timer);
    this.searching?.abort();
    Object.assign(this, { timer: 0, askedAt: 0, searching: null, isStranded: false });
  }

  /** Call this when the node reports whether it is stranded. @param {boolean} isStranded */
  strand(isStranded) {
    this.rest();
    this.isStranded = isStranded;
    // A proxy may lead the page to a stranded node again and again.
    if (isStranded && this.moves > 1) this.after(Mover.PONG_MS, () => this.search());
    else if (isStranded) this.search();
  }

  /** Call this when a connection or an attempt has failed. Chooses the node for the next attempt,
   * and returns the time until then in ms. */
  failed() {
    const { WAITS_MS } = Mover, earlier = this.failures++;
    const level = Math.max(earlier + 1 - (nodes.length || 1), 0);
    if (!earlier) this.rest();
    this.expect();
    // The shared name has no place in the ring of machines, so its pages spread over all.
    const isShared = !hasPages && serving() === location.origin;
    const step = 1 + Math.floor(isShared ? Math.random() * (nodes.length - 1) : 0);
    if (nodes.length) this.choose(nodes[(nodes.indexOf(serving()) + step) % nodes.length]);
    return about(earlier && !level ? 50 : WAITS_MS[Math.min(level, WAITS_MS.length - 1)]);
  }

  /** @param {string} node */
  choose(node) {
    setServing(node);
    connectNextTo(this.socket, node);
  }

  /** A round does not wait for the one before, whose requests may hang. The page's own address
   * counts too: a proxy may have another node behind it, or only this socket may be dead. */
  async search() {
    const { socket } = this, { signal } = this.searching = new AbortController();
    const all = nodes.length ? nodes : [location.origin];
    const others = all.filter(node => node !== serving() && (hasPages || node !== location.origin));
    for (let round = 0; !signal.aborted; round++) {
      if (isClosedOnPurpose(socket)) return this.rest();
      this.probe(round || !others.length ? all : others, signal);
      const most = document.hidden ? 30_000 : this.isStranded ? 5000 : 2000;
      await pause(about(Math.min(300 * 1.3 ** round, most)));
    }
  }

  /** @param {string[]} origins @param {AbortSignal} signal */
  async probe(origins, signal) {
    const { socket } = this, begun = Date.now(), state = () => connectionOf(socket)?.readyState;
    const isDown = (state() ?? WebSocket.CLOSED) >= WebSocket.CLOSING;
    const node = await findReady(origins, 2 * heartbeatMs(socket), isDown);
    if (!node) return;
    // The socket gets as long again as the probe took. To open, it needs three round trips.
    const trips = state() === WebSocket.CONNECTING ? 3 : isDown ? 0 : 1;
    await pause(trips * (Date.now() - begun) + Math.random() * Mover.JITTER_MS);
    if (signal.aborted || isClosedOnPurpose(socket)) return;
    this.rest();
    this.moves++;
    this.wasDown = isDown;
    this.choose(node);
    // Without a callback, the client does not wait for the old socket to close.
    socket.disconnect();
    socket.connect();
  }
}
