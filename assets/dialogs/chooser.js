// A modal dialog for the finder, the emoji chooser and the list of keys.
import { Options } from "./options.js";
import { tr } from "../base/words.js";

export class Chooser {
  /**
   * Shows the dialog. When it closes, it leaves the page and the browser returns the focus.
   * @param {string} className @param {string} name @param {Node[]} content
   * @param {(event: KeyboardEvent) => unknown} [onKey]  returns true if it has used the key
   */
  static open(className, name, content, onKey) {
    const dialog = Options.make("dialog", { className: `chooser ${className}`, ariaLabel: name }, ...content);
    // The page's other keys must not act behind the dialog.
    const listener = (/** @type {KeyboardEvent} */ event) => {
      if (!dialog.open) return;
      event.stopPropagation();
      if (!Chooser.isComposing(event) && onKey?.(event)) event.preventDefault();
    };
    addEventListener("keydown", listener, true);
    dialog.onclick = ({ target }) => { if (target === dialog) dialog.close(); }; // the backdrop
    dialog.addEventListener("close", () => {
      removeEventListener("keydown", listener, true);
      dialog.remove();
    });
    document.body.append(dialog);
    dialog.showModal();
    return dialog;
  }

  /** Does the key belong to an input method? @param {KeyboardEvent} event */
  static isComposing(event) { return event.isComposing || event.keyCode === 229; }

  /** Makes the text field for a list. @param {Options<any>} options @param {string} name */
  static field(options, name) {
    return options.field = Options.make("input", { type: "text", role: "combobox", ariaExpanded: "true", ariaLabel: name, placeholder: name,
      maxLength: 200, autocomplete: "off", autocapitalize: "none", spellcheck: false });
  }

  /** Makes a dialog's first line, which ends with a button that closes it. @param {...Node} content */
  static head(...content) {
    const close = Options.make("button", { ariaLabel: tr("Close"), onclick: () => close.closest("dialog")?.close() },
      Options.make("span", { className: "icon i-x" }));
    return Options.make("header", {}, ...content, close);
  }
}
