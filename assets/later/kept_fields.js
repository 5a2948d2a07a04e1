// Keeps what was typed into a dialog in the browser's store, for the dialog's next opening.
/** @import { Store } from "../base/store.js" */

/** @typedef {HTMLInputElement | HTMLTextAreaElement} Field */
/** @typedef {{store: Store, person: string}} Keeper  such as a message box */

/** @param {Field} field @returns {field is HTMLInputElement} */
const isCheckbox = field => field.type === "checkbox";
/** @param {Field} field */
const valueOf = field => (isCheckbox(field) ? field.checked : field.value);

export class KeptFields {
  /** @param {Keeper} keeper
   * @param {string} name  of the dialog, with the room or the message that it is about */
  constructor({ store, person }, name) {
    this.store = store;
    this.key = `${person} form ${name}`;
  }

  /** Restores the form's named fields, and from then on stores those that the user changes.
   * @param {HTMLFormElement} form
   * @param {string} origin  what the form was filled from. If that has changed, it is newer than
   *   the stored values, which then go only into empty fields. Those of an unrelated text stay
   *   out. */
  follow(form, origin) {
    const fields = /** @type {Field[]} */ ([...form.querySelectorAll("[name]")]);
    const initial = fields.map(valueOf);
    const kept = JSON.parse(this.store.getItem(this.key) ?? '{"values":{}}');
    const before = kept.origin ?? "";
    const isRelated = origin.includes(before) || before.includes(origin);
    for (const field of isRelated ? fields : []) {
      const value = kept.values[field.name];
      if (value === undefined || (kept.origin !== origin && valueOf(field) !== "")) continue;
      if (isCheckbox(field)) field.checked = value;
      else field.value = value;
      field.dispatchEvent(new Event("input", { bubbles: true }));
    }
    form.addEventListener("input", () => {
      const changed = fields.filter((field, i) => valueOf(field) !== initial[i]);
      const values = Object.fromEntries(changed.map(field => [field.name, valueOf(field)]));
      this.store.setItem(this.key, JSON.stringify({ origin, values }));
    });
  }

  forget() {
    this.store.removeItem(this.key);
  }
}
