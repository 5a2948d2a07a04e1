// The button that leads to the first missed message, if that is further up or not loaded yet.
import { trn } from "../base/words.js";

export class Missed {
  /** @param {() => void} onClick */
  constructor(onClick) {
    this.reached = 0; // number of the missed message that was in sight
    this.button = document.createElement("button");
    this.button.type = "button";
    this.button.onclick = () => {
      document.getElementById("log")?.focus({ preventScroll: true }); // the button disappears
      onClick();
    };
  }

  get place() { return document.getElementById("missed"); }

  /** Number of the message below the "New" line; 0 = there is no line, or it is not loaded. */
  get line() { return Number(this.place?.dataset.line) || 0; }
  get count() { return Number(this.place?.dataset.count) || 0; }
  get isReached() { return !!this.line && this.line === this.reached; }

  /** Call this after each change of the page and while the user scrolls.
   * @param {boolean} isBusy  the log is on its way to another place */
  show(isBusy) {
    const { place, line, count, button } = this, log = document.querySelector("#log");
    if (!place || !log) return;
    const item = document.getElementById(`m-${line}`);
    if (!isBusy && item && item.getBoundingClientRect().bottom > log.getBoundingClientRect().top) this.reached = line;
    const isOver = isBusy || !count || this.isReached;
    const text = isOver ? "" : trn("%s new message", "%s new messages", count) + (item ? " ↑" : "");
    if (button.textContent !== text) button.textContent = text;
    if (!text) button.remove();
    else if (!button.isConnected) place.append(button);
  }
}
