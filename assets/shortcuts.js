// Keys that work on every page, and the dialog that lists all keys.
import { Chooser } from "./chooser.js";
import { Directory } from "./directory.js";
import { latinKey } from "./keys.js";
import { Options } from "./options.js";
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
      const next = [...rooms.slice(at + 1), ...rooms.slice(0, Math.max(at, 0))].find(({ isUnread }) => isUnread || !shiftKey);
      if (next) go(next.path);
    }, true);
  }

  static isApple = /Mac|iP/.test(navigator.platform);

  static ALL = {
    "Anywhere": [
      ["Find a room or a person, or search", "Ctrl+K"],
      ["Next or previous room", "Alt+↓", "Alt+↑"],
      ["Next or previous unread room", "Alt+Shift+↓", "Alt+Shift+↑"],
      ["This list", "Ctrl+/"]],
    "In the message box": [
      ["Send", "Enter"],
      ["New line", "Shift+Enter"],
      ["Complete a person, a room or an emoji", "@", "#", ":"],
      ["Bold", "Ctrl+B"],
      ["Italic", "Ctrl+I"],
      ["Strikethrough", "Ctrl+Shift+X"],
      ["Code", "Ctrl+Shift+C"],
      ["Edit your last message", "↑"],
      ["Scroll the messages", "Page Up", "Page Down"],
      ["Go to the messages", "Shift+Tab"]],
    "In the messages": [
      ["Next or previous message", "↓", "↑"],
      ["Open its actions", "Enter"],
      ["Return to the box, or close the thread", "Esc"]],
  };

  /** The keys as this device labels them. @param {string} keys */
  static name(keys) { return Shortcuts.isApple ? keys.replace("Ctrl", "⌘").replace("Alt", "⌥") : keys; }

  static show() {
    const { make } = Options;
    Chooser.open("shortcuts", "Keyboard shortcuts", [Chooser.head(make("h2", {}, "Keyboard shortcuts")),
      make("section", { tabIndex: 0, ariaLabel: "Keys", autofocus: true }, ...Object.entries(Shortcuts.ALL).flatMap(([place, rows]) => [
        make("h3", {}, place),
        make("dl", {}, ...rows.flatMap(([does, ...keys]) => [make("dt", {}, does), make("dd", {}, ...keys.map(one => make("kbd", {}, Shortcuts.name(one))))]))]))]);
  }
}
