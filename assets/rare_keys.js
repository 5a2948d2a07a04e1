// The list of all keys, for the dialog in shortcuts.js.
import style from "style-keys";
import { addStyle } from "./add_style.js";
import { Options } from "./options.js";

addStyle(style);

const ALL = {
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

/** @param {(keys: string) => string} name  returns the keys as this device labels them */
export function listKeys(name) {
  const { make } = Options;
  return Object.entries(ALL).flatMap(([place, rows]) => [
    make("h3", {}, place),
    make("dl", {}, ...rows.flatMap(([does, ...keys]) =>
      [make("dt", {}, does), make("dd", {}, ...keys.map(one => make("kbd", {}, name(one))))]))]);
}
