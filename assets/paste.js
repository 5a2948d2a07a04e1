// Keeps the links, lists and tables of what is pasted into a message box. The browser pastes the
// plain text, and this script then replaces it. So Ctrl+Z leads back to the plain text.
import { Format } from "./format.js";
import { rare } from "./rare.js";

export class Paste {
  static PATIENCE_MS = 5000; // for the script that converts
  static UNDO_MAX = 8000; // characters; longer text is inserted without undo, for speed

  /** @param {(sentence: string) => void} tell */
  constructor(tell) {
    /** @type {Promise<void> | null} a conversion is under way, for which sending must wait */
    this.pending = null;
    addEventListener("paste", event => {
      const { target: area, clipboardData: data } = event;
      if (event.defaultPrevented || !data || !(area instanceof HTMLTextAreaElement)) return;
      const html = data.getData("text/html"), plain = data.getData("text/plain");
      if (!area.matches(".composer *, .sr") || !plain || !(html || plain.includes("\t"))) return;
      if (Format.isInCode(area) || area.value[area.selectionStart - 1] === "`") return;
      const start = area.selectionStart, stop = new AbortController();
      area.addEventListener("input", () => {
        const pending = this.pending = Paste.convert(area, start, html, plain)
          .catch(() => tell("Only the plain text was pasted, without links and formatting."))
          .then(() => { if (this.pending === pending) this.pending = null; });
      }, { once: true, signal: stop.signal });
      setTimeout(() => stop.abort());
    });
  }

  /** @param {HTMLTextAreaElement} area @param {number} start  of the text that was just pasted
   * @param {string} html @param {string} plain */
  static async convert(area, start, html, plain) {
    const end = area.selectionEnd, pasted = area.value.slice(0, end), path = location.pathname;
    /** @type {typeof import("./rare_paste.js")} */
    const { convert } = await new Promise((resolve, reject) => {
      // A command cannot run while the browser's own is under way.
      setTimeout(() => rare("paste").then(resolve));
      setTimeout(reject, Paste.PATIENCE_MS);
    });
    let text = convert(html, plain);
    if (!text) return;
    const { value, selectionStart, selectionEnd } = area;
    if (!area.isConnected || path !== location.pathname || !value.startsWith(pasted)) {
      throw new Error("the text has changed");
    }
    // Lists, quotes and code need lines of their own. Other text keeps the blanks around it.
    const own = pasted.slice(start), lines = text.split("\n"), BLOCK = /^(```| *(-|>|\d+\.) )/;
    const isAtStart = !start || value[start - 1] === "\n";
    if (BLOCK.test(text)) text = (isAtStart ? "" : "\n") + text;
    else if (own.startsWith(" ") && !text.startsWith(" ")) text = ` ${text}`;
    if (BLOCK.test(lines.at(-1) ?? "")) text += value[end] === "\n" ? "" : "\n";
    else if (/\s$/.test(own)) text += own.at(-1);
    if (text === own) return;
    if (document.activeElement === area && text.length <= Paste.UNDO_MAX) {
      Format.replace(area, start, end, text, "", "");
    } else {
      area.setRangeText(text, start, end);
      area.dispatchEvent(new Event("input", { bubbles: true }));
    }
    const moved = (/** @type {number} */ at) => at < end ? at : at + text.length - own.length;
    area.setSelectionRange(moved(selectionStart), moved(selectionEnd));
  }
}
