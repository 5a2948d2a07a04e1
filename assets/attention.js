// Is somebody at this page? It must be visible, have the focus, and have had input in the last
// three minutes. Otherwise an unattended screen would read all messages, and silence the phone.

export class Attention {
  static IDLE_MS = 180_000;

  /** @param {() => void} onChange  called when the page becomes idle, and at the next input */
  constructor(onChange) {
    this.onChange = onChange;
    this.inputAt = Date.now();
    /** @type {number | undefined} */
    this.timer = undefined;
    const input = () => this.input();
    // Not "scroll": new messages cause it, too. Screen readers may send only "click".
    for (const type of ["pointermove", "pointerdown", "click", "wheel", "keydown", "input", "visibilitychange"]) {
      addEventListener(type, input, { capture: true, passive: true });
    }
    addEventListener("focus", input);
    this.wait();
  }

  get isIdle() { return Date.now() - this.inputAt >= Attention.IDLE_MS; }
  get isActive() { return !document.hidden && document.hasFocus() && !this.isIdle; }

  input() {
    const wasIdle = this.isIdle;
    this.inputAt = Date.now();
    if (!wasIdle) return;
    this.wait();
    this.onChange();
  }

  wait() {
    clearTimeout(this.timer);
    if (this.isIdle) this.onChange();
    else this.timer = setTimeout(() => this.wait(), this.inputAt + Attention.IDLE_MS - Date.now());
  }
}
