// Back and Forward return to the same place in a list or in the panel. Places does that for rooms.
import { Places } from "./places.js";

export class Scrolls {
  static BOXES = ".page, #panel-log";

  /** @param {() => boolean} isLeaving  the address is already that of the next page */
  constructor(isLeaving) {
    this.isLeaving = isLeaving;
    /** @type {number | undefined} where to scroll once the page is there */
    this.wanted = undefined;
    /** @type {number | undefined} */
    this.timer = undefined;
    document.addEventListener("scroll", ({ target }) => {
      if (target !== this.box) return;
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.save(), Places.SAVE_MS);
    }, { capture: true, passive: true });
    document.addEventListener("click", () => this.save(), true);
    addEventListener("popstate", () => {
      clearTimeout(this.timer);
      this.wanted = history.state?.scrolled;
    });
  }

  get box() { return document.querySelector(Scrolls.BOXES); }

  save() {
    const { box } = this;
    if (box && this.wanted === undefined && !this.isLeaving()) history.replaceState({ ...history.state, scrolled: box.scrollTop }, "");
  }

  /** Call this when a page has loaded. */
  show() {
    if (this.wanted === undefined || this.isLeaving()) return;
    this.box?.scrollTo({ top: this.wanted });
    this.wanted = undefined;
  }
}
