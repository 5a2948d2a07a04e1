// The bytes of unsent files, in IndexedDB. They are ArrayBuffers, because Safari's private windows
// refuse Blobs. A piece's key is [message id, place of the file, offset].

export const PIECE = 512 * 1024; // bytes; one request uploads one piece

export class Pieces {
  /** Runs one transaction. Rejects if the storage is blocked or full. Only a write creates the
   * database, so that it stays deleted after signing out.
   * @template T @param {(pieces: IDBObjectStore) => IDBRequest<T>} work @param {boolean} [writes]
   * @returns {Promise<T>} */
  static use(work, writes) {
    return new Promise((resolve, reject) => {
      const opening = indexedDB.open("livetea");
      opening.onupgradeneeded = () =>
        writes ? opening.result.createObjectStore("pieces") : opening.transaction?.abort();
      opening.onerror = event => {
        event.preventDefault(); // or Firefox reports it as uncaught
        reject(event);
      };
      opening.onsuccess = () => resolve(opening.result);
      setTimeout(reject, 10_000); // Safari may never answer
    }).then(base => new Promise((resolve, reject) => {
      const transaction = base.transaction("pieces", "readwrite");
      base.close(); // after the transaction; an open connection would block signing out
      const request = work(transaction.objectStore("pieces"));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = reject;
    }));
  }

  /** @param {string} id @param {Blob[]} blobs @param {() => unknown} isWanted */
  static async write(id, blobs, isWanted) {
    for (const [place, blob] of blobs.entries()) {
      for (let offset = 0; offset < blob.size; offset += PIECE) {
        const piece = await blob.slice(offset, offset + PIECE).arrayBuffer();
        if (!isWanted()) return;
        await Pieces.use(pieces => pieces.put(piece, [id, place, offset]), true);
      }
    }
  }

  /** @param {string} id @param {number} place @param {number} offset
   * @returns {Promise<ArrayBuffer | undefined>} */
  static read(id, place, offset) { return Pieces.use(pieces => pieces.get([id, place, offset])); }

  /** Deletes the pieces of all other messages. @param {(id: string) => unknown} isWanted */
  static sweep(isWanted) {
    Pieces.use(pieces => {
      const request = pieces.getAllKeys();
      request.onsuccess = () => {
        for (const key of /** @type {string[][]} */ (request.result)) if (!isWanted(key[0])) pieces.delete(key);
      };
      return request;
    }).catch(() => {});
  }
}
