// A set of message numbers that forgets the oldest, because a page may stay open for weeks.

/** @extends {Set<number>} */
export class Recent extends Set {
  static MAX = 1000;

  /** @param {number} number */
  add(number) {
    const [oldest] = super.add(number);
    if (this.size > Recent.MAX) this.delete(oldest);
    return this;
  }
}
