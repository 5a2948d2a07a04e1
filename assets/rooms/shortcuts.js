// Keys that work on every page, and the dialog that lists all keys.
import { Chooser } from "../dialogs/chooser.js";
import { Directory } from "../people/directory.js";
import { latinKey } from "../base/keys.js";
import { Options } from "../dialogs/options.js";
import { rare } from "../connection/rare.js";
import { tr, trc } from "../base/words.js";
/** @import { Finder } from "./finder.js" */

export class Shortcuts {
  /** @param {{finder: Finder, go: (path: string) => void}} world */
  constructor({ finder, go }) {
    addEventListener("keydown", event => {
      const { altKey, shiftKey } = event, key = latinKey(event);
      const hasControl = Shortcuts.isApple ? event.metaKey : event.ctrlKey;
      const step = altKey && !hasControl && { ArrowDown: 1, ArrowUp: -1 }[key];
      // Some keyboards need Shift for "/".
      if (!step && !(hasControl && !altKey && (key === "/" || (key === "k" && !shiftKey)))) return;
      const dialog = /** @type {HTMLDialogElement | null} */ (document.querySelector("dialog:modal"));
      if (step && dialog) return;
      event.preventDefault();
      event.stopImmediatePropagation();
      if (dialog) return;
      if (!step) return key === "/" ? Shortcuts.show() : finder.open();
      const rooms = step > 0 ? Directory.listed : Directory.listed.reverse(), at = rooms.findIndex(({ isOpen }) => isOpen);
      const next = [...rooms.slice(at + 1), ...rooms.slice(0, Math.max(at, 0))]
        .find(({ isUnread, isFolded }) => isUnread || !(shiftKey || isFolded));
      if (next) go(next.path);
    }, true);
  }

  static isApple = /Mac|iP/.test(navigator.platform);

  /** The keys as this device labels them. @param {string} keys */
  static name(keys) {
    return keys.replace("Ctrl", Shortcuts.isApple ? "⌘" : trc("key", "Ctrl"))
      .replace("Alt", Shortcuts.isApple ? "⌥" : trc("key", "Alt"));
  }

  /** The dialog opens at once, so that it gets the next keys. */
  static async show() {
    const { make } = Options, title = tr("Keyboard shortcuts");
    // Translators: those of a keyboard.
    const section = make("section", { tabIndex: 0, ariaLabel: tr("Keys"), autofocus: true },
      tr("Loading…"));
    Chooser.open("shortcuts", title, [Chooser.head(make("h2", {}, title)), section]);
    /** @type {typeof import("./rare_keys.js")} */
    const { listKeys } = await rare("keys");
    section.replaceChildren(...listKeys(Shortcuts.name));
  }
}
