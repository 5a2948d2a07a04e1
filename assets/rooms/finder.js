// Ctrl+K: a dialog that opens a room, a direct conversation or the search.
// Rooms, people and a new room need no connection. The other rows come from rare_finder.js.
import { helpLink } from "../box/commands.js";
import { Chooser } from "../dialogs/chooser.js";
import { Directory } from "../people/directory.js";
import { Options } from "../dialogs/options.js";
import { People } from "../people/people.js";
import { exportsOf, rare } from "../connection/rare.js";
import { Shortcuts } from "./shortcuts.js";
import { tr } from "../base/words.js";
/** @import { Early } from "./early.js" */
/** @import { Choice } from "../dialogs/options.js" */

/** @typedef {Choice & {act?: () => void, exists?: boolean}} Destination  its value is a path */

const SCRIPT_MS = 2000; // for rare_finder.js; after that, the server's answer appears without it

/** @returns {typeof import("./rare_finder.js") | undefined} */
const script = () => exportsOf("finder");

export class Finder {
  /**
   * @param {object} world
   * @param {Directory} world.directory
   * @param {Early} world.early
   * @param {(path: string) => void} world.go
   */
  constructor({ directory, early, go }) {
    this.directory = directory;
    this.early = early;
    this.go = go;
    /** @type {Options<Destination>} */
    this.options = new Options("found", tr("Rooms and people"), choice => this.choose(choice));
    this.field = Chooser.field(this.options,
      People.haveAccounts ? tr("Find a room or a person, or search") : tr("Find a room, or search"));
    this.field.oninput = () => this.find();
    this.refusal = Options.make("p", { className: "refusal", role: "alert" });
    /** @type {HTMLDialogElement | undefined} */
    this.dialog = undefined;
    /** @type {Promise<void> | undefined} until the server has answered */
    this.finding = undefined;
    // The link and the home page's field are there for browsers without JavaScript.
    for (const type of ["click", "input"]) addEventListener(type, event => {
      const opener = event.target instanceof Element && event.target.closest(".find, #room");
      if (!opener) return;
      event.preventDefault();
      event.stopPropagation();
      this.open(opener instanceof HTMLInputElement ? opener.value : "");
      if (opener instanceof HTMLInputElement) opener.value = "";
    }, true);
  }

  /** Names that no room can have, because routes begin with them (src/chat/rooms/room.c). */
  static RESERVED = /^(api|assets|cluster|favicon\.ico|livez?|metrics|readyz|rooms|robots\.txt|session|status)$/;

  /** @type {import("./rare_finder.js").OwnMenu | undefined} only accounts have one */
  static ownMenu;

  open(text = "", refusal = "") {
    const { field, options } = this;
    if (this.dialog?.open) return;
    field.value = text;
    this.directory.found = {};
    // Translators: the name of the dialog that finds rooms and people.
    this.dialog = Chooser.open("finder", tr("Find"), [Chooser.head(field), this.refusal, options.list], event => event.target === field && options.onKey(event));
    this.find();
    this.refusal.textContent = refusal;
  }

  get text() { return this.field.value.trim().replace(/^[＃＠]/, sign => sign.normalize("NFKC")); }
  get typed() { return this.text.replace(/^[#@]/, ""); }

  /** The name of the room that the text could create. */
  get name() { return this.typed.normalize().toLowerCase().replace(/[\s・･]+/g, "-"); }

  get isNameValid() {
    const { name } = this;
    return /^[\p{L}\p{N}][\p{L}\p{M}\p{N}\u05f3\u05f4_.-]{0,63}$/u.test(name) && !Finder.RESERVED.test(name);
  }

  find() {
    this.refusal.textContent = "";
    this.options.show(this.list());
    const loading = Promise.race([rare("finder"), new Promise(done => { setTimeout(done, SCRIPT_MS); })]);
    const finding = this.finding = Promise.all([this.directory.find(this.typed), loading]).then(() => {
      if (finding !== this.finding) return;
      this.finding = undefined;
      this.options.show(this.list(), true);
      script()?.explain(this, Finder.RESERVED);
    });
  }

  /** The rooms and people that match, best first.
   * @param {string} text  may begin with "#" or "@" @returns {Destination[]} */
  places(text) {
    const { directory } = this, wanted = Options.fold(text.replace(/^[#@]/, ""));
    const rooms = directory.rooms.filter(({ isDirect }) => text[0] !== (isDirect ? "#" : "@"))
      .map(({ name, path, face, mark, isDirect, isUnread, isOpen }) => ({
        value: path, label: name, face, isOpen, isUnread,
        // Translators: beside a room that has unread messages.
        detail: [mark, isUnread && !isOpen && tr("unread")].filter(Boolean).join(" · "),
        icon: isDirect ? "i-user" : path[1] === "~" ? "i-lock" : "i-hash" }));
    const people = text[0] === "#" ? [] : directory.people.filter(({ login }) => login)
      .map(one => ({ ...Options.person(one), value: one.path, exists: one.exists }));
    /** @param {Destination & {isOpen?: boolean, isUnread?: boolean}} choice */
    const rank = choice => {
      const { label, login, isOpen, isUnread } = choice;
      if (!wanted) return isOpen ? 1 : isUnread ? 3 : 2;
      // A person comes before the groups that they are in.
      const own = Options.rankChoice(choice, wanted);
      if (!login && label.includes(", ") && own > 1) return own - 0.5;
      const hasAllWords = wanted.split(" ").every(word => Options.rank(label, word) > 1);
      return Math.max(own, Number(hasAllWords));
    };
    return Options.best([...rooms, ...people], rank).slice(0, wanted ? 12 : 8);
  }

  /** @returns {Destination[]} */
  list() {
    const { text } = this, more = script();
    const list = [...this.places(text), ...more?.pages(this, Finder.ownMenu, helpLink()) ?? []];
    // Enter takes the first row, which must never create a room.
    if (text) list.push({ value: `/-/search?q=${encodeURIComponent(text)}`, icon: "i-search",
      // Translators: %s is what was typed.
      label: tr("Search messages for “%s”", text) });
    const { name } = this, query = encodeURIComponent(name);
    const isFree = this.isNameValid && text[0] !== "@" &&
      !this.directory.rooms.some(room => room.name === name && !(room.isDirect && text[0] === "#"));
    // An open cluster's page lists only the most active rooms, so the room may exist.
    if (isFree && !People.haveAccounts) list.push({ value: `/${query}`, icon: "i-plus",
      // Translators: %s is a room.
      label: tr("Create or open #%s", name) });
    if (isFree && document.querySelector("[data-create]")) list.push({ value: `/-/rooms?create=${query}`, icon: "i-plus",
      // Translators: %s is a room.
      label: tr("Create #%s", name) });
    if (more) list.push(...more.keys(this, Shortcuts));
    return list;
  }

  /** @param {Destination} choice */
  async choose(choice) {
    const { options, early, finding } = this;
    this.dialog?.close();
    if (choice.act) return choice.act();
    // Keys that follow are meant for the room's message box.
    early.holdFor(choice.icon === "i-search" ? "" : choice.label);
    // Enter was faster than the server, which may know a match that the page does not have.
    if (finding && !options.isMoved && choice === options.choices[0] && choice.icon === "i-search") {
      await finding;
      choice = options.choices[0];
    }
    if (choice.act) {
      early.drop();
      return choice.act();
    }
    const { login, value, exists } = choice;
    const isNew = login && !exists && !Directory.listed.some(({ path }) => path === value);
    early.turnTo(new URL(value, location.href).pathname);
    const answer = isNew ? await this.directory.request("direct", { login }) : { exists: true };
    if (answer.exists || answer.number) return this.go(value);
    early.drop(); // they must not reach the room that is still open
    this.open(this.field.value, answer.refused ?? tr("That conversation cannot be opened right now. Try again."));
  }
}
