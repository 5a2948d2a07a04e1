// Uploads one file, piece by piece, at whichever node is there (docs/http-api.md).
import { accept } from "../base/language.js";
import { PIECE } from "./pieces.js";
import { tr } from "../base/words.js";

/**
 * @typedef {object} UploadState  with this, another tab or the next visit can continue
 * @property {string} [ticket]
 * @property {number} [offset]  bytes that the cluster has
 * @property {string} [token]   set at the end
 *
 * @typedef {object} UploadWorld
 * @property {(file: {name: string, size: number}) =>
 *   Promise<{ticket?: string, refused?: string, code?: string, wait?: number}>} ask
 *   requests a ticket
 * @property {() => string} [base]  the URL of the node to use
 * @property {EventTarget} [moves]  gets "move" when the page leaves that node
 * @property {(trouble: string) => void} [report]  called after each request; "" = it succeeded
 * @property {() => unknown} [isOnline]  the chat itself can be reached
 * @property {AbortSignal} [signal]
 */

export class Upload {
  static PATIENCE_MS = 15_000; // a request without progress is repeated after this time
  static BLOCKED_MAX = 8;      // requests in a row that reach no node, although the chat works

  /**
   * @param {string} name
   * @param {{size: number, slice: (from: number, to: number) => Blob | Promise<ArrayBuffer>}} bytes
   * @param {UploadWorld} world
   * @param {UploadState} [state]
   */
  constructor(name, bytes, world, state = {}) {
    this.name = name;
    this.bytes = bytes;
    this.world = world;
    this.state = state;
    this.patience = Upload.PATIENCE_MS;
  }

  /** @param {number} ms */
  static pause(ms) { return new Promise(done => { setTimeout(done, ms); }); }

  /** Gets a ticket. The node checks all limits for it, before any byte is sent. */
  async begin() {
    const { name, state, world } = this;
    while (!state.ticket) {
      world.signal?.throwIfAborted();
      const { ticket, refused, wait = 1000 } = await world.ask({ name, size: this.bytes.size });
      if (refused) throw new Error(refused);
      Object.assign(state, { ticket, offset: 0 });
      if (!ticket) await Upload.pause(wait);
    }
  }

  /** Resolves to the file's token. Rejects with a sentence for people if the file is refused. */
  async send() {
    const { state, world } = this;
    for (let failures = 0, blocked = 0; !state.token;) {
      await this.begin();
      const from = state.offset ?? 0, { status, response } = await this.put(from, await this.bytes.slice(from, from + PIECE));
      const { upload, offset = from, error, message } = response ?? {};
      Object.assign(state, { token: upload, offset: upload ? this.bytes.size : offset });
      const isGood = upload || offset > from, mayPass = [0, 408, 409, 410, 502, 503, 504].includes(status);
      const trouble = isGood ? "" : message ?? Upload.explain(status);
      if (error === "upload_gone" || !(isGood || mayPass)) state.ticket = undefined;
      if (!isGood && !mayPass) throw new Error(trouble);
      // Some proxies answer 502 to a body over their limit, or just close the connection.
      blocked = !response && world.isOnline?.() ? blocked + 1 : 0;
      if (blocked >= Upload.BLOCKED_MAX)
        // Translators: %s is a sentence about the failure.
        throw new Error(tr("%s A proxy or firewall may limit the size of uploads.", trouble));
      failures = isGood ? 0 : failures + 1;
      // A node may ask once for another offset or a new ticket, which users need not see.
      // Translators: %s is a sentence about the failure.
      world.report?.(failures > (error ? 1 : 0) ? tr("%s Trying again…", trouble) : "");
      if (failures) await Upload.pause(Math.min(100 * 2 ** failures, 5000));
    }
    return state.token;
  }

  /** Explains a response that is not a node's. @param {number} status */
  static explain(status) {
    if (status === 413) return tr("A proxy in front of the chat refuses uploads of this size (413). Ask your administrator to raise its limit.");
    // Translators: %s is an HTTP status, such as 502.
    return status ? tr("A proxy answered in place of the chat (%s).", status) :
      tr("The upload was interrupted.");
  }

  /** fetch reports no progress, so it could not tell a slow request from a stalled one.
   * @param {number} offset @param {Blob | ArrayBuffer} piece @returns {Promise<XMLHttpRequest>} */
  put(offset, piece) {
    const { base, moves, signal } = this.world;
    const request = new XMLHttpRequest(), abort = () => request.abort();
    let timer = 0;
    const watch = () => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        this.patience *= 2; // the network may be slow
        abort();
      }, this.patience);
    };
    signal?.throwIfAborted();
    signal?.addEventListener("abort", abort);
    moves?.addEventListener("move", abort);
    request.open("PUT", `${base?.() ?? ""}/api/uploads/${this.state.ticket}?offset=${offset}`);
    request.setRequestHeader("accept", accept);
    request.responseType = "json";
    request.upload.onprogress = watch;
    request.send(piece);
    watch();
    return new Promise(resolve => {
      request.onloadend = () => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        moves?.removeEventListener("move", abort);
        resolve(request);
      };
    });
  }
}
