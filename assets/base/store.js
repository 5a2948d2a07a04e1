// Browser storage for the page.

/** Local or session storage. If that is blocked or full, values stay in the page's memory. */
export class Store {
  /** @param {"localStorage" | "sessionStorage"} name */
  constructor(name) {
    /** @type {Map<string, string>} values that the browser did not store */
    this.own = new Map();
    /** @type {Storage | null} */
    this.kept = null;
    try {
      this.kept = window[name];
    } catch {
      // The user has blocked it.
    }
  }

  /** @param {string} key */
  getItem(key) { return this.own.get(key) ?? this.kept?.getItem(key) ?? null; }

  /** @param {string} key @param {string} value */
  setItem(key, value) {
    this.own.set(key, value);
    try {
      if (!this.kept) return;
      this.kept.setItem(key, value);
      this.own.delete(key);
    } catch {
      // It is full.
    }
  }

  /** @param {string} key */
  removeItem(key) {
    this.own.delete(key);
    this.kept?.removeItem(key);
  }

  /** @param {string} start @returns {string[]} the keys with this prefix, sorted */
  keys(start) {
    const all = new Set([...this.own.keys(), ...Object.keys(this.kept ?? {})]);
    return [...all].filter(key => key.startsWith(start)).sort();
  }
}
