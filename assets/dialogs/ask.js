// A small dialog: a question, perhaps with a field, and two buttons.
import { direct } from "../base/direction.js";
import { tr } from "../base/words.js";

export class Ask {
  /**
   * Resolves to the text of the field, or "" without one. Resolves to null if the user cancels.
   * @param {object} question
   * @param {string} question.title
   * @param {string} [question.text]    what happens
   * @param {string} [question.help]    a page of the manual to link to
   * @param {string} [question.quote]   the message that it is about
   * @param {number} [question.number]  of that message, so that the quote goes if it is removed
   * @param {string} [question.yes]     name of the button that does it; without it, only "Close"
   * @param {boolean} [question.isBad]  it cannot be undone
   * @param {string} [question.refused] why the last try failed
   * @param {{label: string, value: string, max: number}} [question.field]
   * @returns {Promise<string | null>}
   */
  static show({ title, text = "", quote = "", number, yes = "", isBad = false, refused = "", field, help }) {
    const dialog = document.createElement("dialog"), form = document.createElement("form");
    const heading = Ask.add(form, "h2", title);
    heading.id = "ask-title";
    dialog.setAttribute("aria-labelledby", heading.id);
    dialog.className = "ask";
    if (quote) Ask.addExcerpt(form, quote, number);
    if (text) Ask.add(form, "p", text);
    if (help) Ask.add(form, "a", tr("Open the manual")).setAttribute("href", help);
    const input = document.createElement("input");
    if (field) {
      Object.assign(input, { type: "text", ariaLabel: field.label, value: field.value, maxLength: field.max, autocomplete: "off" });
      form.append(input);
    }
    if (refused) Ask.add(form, "p", refused, "refusal").role = "alert";
    const buttons = Ask.add(form, "div", "", "row");
    const cancel = Ask.button(buttons, yes ? tr("Cancel") : tr("Close"), () => dialog.close(), "quiet");
    if (yes) Ask.add(buttons, "button", yes, isBad ? "bad" : "");
    dialog.append(form);
    document.body.append(dialog);
    dialog.showModal();
    (field ? input : cancel).focus();
    return new Promise(resolve => {
      // Closing returns the focus at once, but the event "close" may come after the next key.
      /** @param {string | null} answer */
      const finish = answer => {
        dialog.close();
        dialog.remove();
        resolve(answer);
      };
      form.addEventListener("submit", event => {
        event.stopPropagation();
        event.preventDefault();
        finish(field ? input.value.trim() : "");
      });
      dialog.addEventListener("close", () => finish(null));
    });
  }

  /** @param {Element} parent @param {string} text @param {number} [number]  of the message
   * @param {string} [words]  the part of `text` that decides its direction */
  static addExcerpt(parent, text, number, words = text) {
    const excerpt = direct(Ask.add(parent, "blockquote", text, "excerpt"), words);
    if (number) excerpt.dataset.of = `${number}`; // for setup_removed.js
  }

  /** @param {Element} parent @param {string} tag @param {string} text @param {string} [className] */
  static add(parent, tag, text, className = "") {
    const element = document.createElement(tag);
    element.textContent = text;
    element.className = className;
    parent.append(element);
    return element;
  }

  /** @param {Element} parent @param {string} name @param {(() => void) | null} onclick
   * @param {string} [className]  "icon i-NAME" shows that icon instead of the name */
  static button(parent, name, onclick, className = "") {
    const isIcon = className.startsWith("icon ");
    const button = Object.assign(Ask.add(parent, "button", isIcon ? "" : name, isIcon ? "" : className), { type: "button", onclick });
    if (isIcon) {
      button.ariaLabel = button.title = name;
      Ask.add(button, "span", "", className).ariaHidden = "true";
    }
    return button;
  }
}
