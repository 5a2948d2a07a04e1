// After sleep or a change of network, a socket may look open although it is dead. This tests it at
// once, and reconnects without waiting for heartbeats or the backoff.
import { connectionOf, isClosedOnPurpose } from "./overrides.js";

export class Wake {
  static ANSWER_MS = 1000; // for a ping, in addition to two round trips

  /** @param {any} socket  Phoenix's */
  constructor(socket) {
    this.socket = socket;
    this.roundTripMs = 0;
    this.timer = 0;
    addEventListener("online", () => this.check());
    // Chromium sometimes reports only "resume". After "pageshow" the client reloads the page.
    for (const type of ["visibilitychange", "resume"]) document.addEventListener(type, () => document.hidden || this.check());
  }

  /** Call this when a ping is answered. @param {number} ms */
  answered(ms) {
    this.roundTripMs = ms;
    clearTimeout(this.timer);
  }

  check() {
    const { socket } = this, conn = connectionOf(socket);
    clearTimeout(this.timer);
    // A connection that is opening gets as long as a ping. Any other is replaced now.
    const isPending = socket.ping((/** @type {number} */ ms) => this.answered(ms)) || conn?.readyState === WebSocket.CONNECTING;
    this.timer = setTimeout(() => {
      // The page closes its socket on purpose when its login has ended.
      if (isClosedOnPurpose(socket) || (connectionOf(socket) ?? conn) !== conn) return;
      socket.disconnect();
      socket.connect();
    }, isPending ? Wake.ANSWER_MS + 2 * Math.min(this.roundTripMs, 5000) : 0);
  }
}
