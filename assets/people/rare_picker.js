// The picker of a field with the attribute data-people: a list of the people who match, and a chip
// for each one chosen. The form still sends one text, as it does without JavaScript.
//
// The field must be in an element with phx-update="ignore". The server empties the picker by giving
// that element another id.
import style from "style-picker";
import { addStyle } from "../base/add_style.js";
import { Chooser } from "../dialogs/chooser.js";
import { Options } from "../dialogs/options.js";
import { tr } from "../base/words.js";
/** @import { Choice } from "../dialogs/options.js" */

addStyle(style);

/**
 * @typedef {object} World
 * @property {(event: string, payload: object) => Promise<any>} request
 * @property {((root: ParentNode) => void)[]} afterPatch
 */

const { make } = Options;
/** @type {Map<unknown, Picker>} by its field */
const pickers = new Map();
let isListening = false;

class Picker {
  /** @param {HTMLInputElement} field @param {World["request"]} request */
  constructor(field, request) {
    this.field = field;
    this.request = request;
    /** @type {Choice[]} */
    this.chosen = [];
    /** @type {Promise<boolean> | null} until the server has answered; false if it could not */
    this.finding = null;
    /** @type {Options<Choice>} */
    this.options = new Options(`${field.id}-found`, tr("People"), choice => this.choose(choice));
    this.options.field = field;
    this.options.list.classList.add("picker");
    this.chips = make("ul", { className: "picked", ariaLabel: tr("Chosen people") });
    this.status = make("span", { className: "sr", role: "status" });
    for (const type of ["input", "click"]) field.addEventListener(type, () => this.find());
    field.addEventListener("blur", () => this.close());
    this.reset();
  }

  reset() {
    this.field.before(this.chips);
    this.field.after(this.options.list, this.status);
    this.setChosen([], "");
  }

  /** The text after the last comma. The server gets earlier names as they were typed. */
  get typed() { return this.field.value.split(",").at(-1) ?? ""; }

  /** The length of the text that a choice replaces. It includes the commas of "Lee, Sam".
   * @param {Choice} choice */
  lengthFor({ label }) {
    const parts = this.field.value.split(",").slice(-label.split(",").length);
    const bare = (/** @type {string} */ text) => Options.fold(text).replace(/[\s@]/g, "");
    while (parts.length > 1 && !bare(label).includes(bare(parts.join()))) parts.shift();
    return parts.join().length;
  }

  /** @param {Choice[]} choices @param {boolean} [isLate] */
  show(choices, isLate) {
    this.options.show(choices, isLate);
    this.options.list.hidden = !choices.length;
    this.field.setAttribute("role", "combobox");
    this.field.setAttribute("aria-expanded", String(choices.length > 0));
    this.place();
  }

  close() {
    this.finding = null;
    this.show([]);
  }

  /** Places the list below the field, or above it if there is little room. */
  place() {
    if (!this.options.chosen) return;
    const { left, top, bottom, width } = this.field.getBoundingClientRect();
    const { offsetTop = 0, height = innerHeight } = visualViewport ?? {};
    const below = offsetTop + height - bottom, isAbove = below < 200 && top > below;
    Object.assign(this.options.list.style, {
      left: `${left}px`,
      width: `${width}px`,
      top: `${isAbove ? top - 4 : bottom + 4}px`,
      translate: isAbove ? "0 -100%" : "",
      maxHeight: `${(isAbove ? top : below) - 12}px`,
    });
  }

  find() {
    const text = this.typed.trim().replace(/^[@＠]/, "");
    const outsiders = this.field.dataset.people === "outsiders";
    const answer = this.request("find", { text, outsiders });
    this.options.isMoved = false;
    const finding = this.finding = answer.then(({ people }) => {
      if (finding !== this.finding) return false;
      this.finding = null;
      /** @type {Choice[]} */
      const found = (people ?? []).map((/** @type {any} */ one) =>
        ({ ...Options.person(one), id: one.id }));
      found.sort((a, b) => this.lengthFor(b) - this.lengthFor(a));
      this.show(found.filter(one => !this.chosen.some(({ value }) => value === one.value)), true);
      this.status.textContent = people && !this.options.chosen ? tr("Nobody else was found.") : "";
      return !!people;
    });
  }

  /** @param {Choice[]} chosen @param {string} status  for screen readers */
  setChosen(chosen, status) {
    this.chosen = chosen;
    this.status.textContent = status;
    this.chips.hidden = !chosen.length;
    this.chips.replaceChildren(...chosen.map(one => make("li", {},
      Options.sign(one), make("bdi", {}, one.label), make("small", { dir: "ltr" }, one.value),
      make("button", { type: "button", ariaLabel: tr("Remove %s", one.label),
        onclick: () => this.remove(one) }, make("span", { className: "icon i-x" })))));
    this.close();
  }

  /** @param {Choice} choice */
  choose(choice) {
    const { field } = this;
    field.value = field.value.slice(0, field.value.length - this.lengthFor(choice));
    // Translators: %s is a person of any gender.
    this.setChosen([...this.chosen, choice], tr("%s is chosen.", choice.label));
  }

  /** @param {Choice} choice */
  remove(choice) {
    this.field.focus();
    // Translators: %s is a person, who is no longer among the chosen ones.
    this.setChosen(this.chosen.filter(one => one !== choice), tr("%s is removed.", choice.label));
  }

  /** Returns true if it has used the key. @param {KeyboardEvent} event */
  onKey(event) {
    const { key } = event, { options, finding, field } = this, last = this.chosen.at(-1);
    if (key === "Enter" && finding && !options.isMoved) {
      // The list is still that of an earlier text.
      finding.then(isAnswered => {
        if (isAnswered && options.chosen) this.choose(options.chosen);
        else if (isAnswered) field.form?.requestSubmit();
      });
    } else if (key === "Escape" && (options.chosen || finding)) {
      this.close();
    } else if (key === "ArrowDown" && !options.chosen) {
      this.find();
    } else if (key === "Backspace" && last && !field.value && !event.repeat) {
      this.remove(last);
    } else {
      return options.onKey(event);
    }
    return true;
  }

  /** @param {FormDataEvent} event */
  onFormData({ target, formData }) {
    const { field, chosen } = this;
    if (target !== field.form || !chosen.length) return;
    formData.set(field.name, [...chosen.map(one => one.id ?? one.value), field.value].join(","));
  }

  afterPatch() {
    if (!this.field.isConnected) pickers.delete(this.field);
    else if (!this.chips.isConnected) this.reset();
    else this.place();
  }
}

/** @param {World["afterPatch"]} afterPatch */
function listen(afterPatch) {
  const place = () => pickers.forEach(picker => picker.place());
  addEventListener("keydown", event => {
    if (Chooser.isComposing(event) || !pickers.get(event.target)?.onKey(event)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }, true);
  addEventListener("formdata", event => pickers.forEach(picker => picker.onFormData(event)), true);
  addEventListener("scroll", place, true);
  visualViewport?.addEventListener("resize", place);
  afterPatch.push(() => pickers.forEach(picker => picker.afterPatch()));
}

/** Gives the field its picker, unless it has one.
 * @param {HTMLInputElement} field @param {World} world @param {boolean} isClicked */
export function upgrade(field, { request, afterPatch }, isClicked) {
  if (pickers.has(field) || !field.isConnected) return;
  if (!isListening) listen(afterPatch);
  isListening = true;
  const picker = new Picker(field, request);
  pickers.set(field, picker);
  if (field === document.activeElement && (isClicked || field.value)) picker.find();
}
