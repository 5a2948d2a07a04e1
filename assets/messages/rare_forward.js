// Forwards a message: adds its link to the draft of another room. Only those who may read the
// message see it quoted there (rare_quotes.js), unless the user chooses to copy its text instead.
import style from "style-forward";
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { Chooser } from "../dialogs/chooser.js";
import { Lines } from "../reading/lines.js";
import { Options } from "../dialogs/options.js";
import { People } from "../people/people.js";
import { roomPath } from "../base/paths.js";
import { tr } from "../base/words.js";
/** @import { Box } from "../box/box.js" */
/** @import { Destination, Finder } from "../rooms/finder.js" */

addStyle(style);

const { make } = Options;
const PRIVATE = tr("This message is private. Only people who can read it here will see it there.");
const GUESTS = tr("Guests will see this message only if they are in the room that it comes from.");
const NAMED = tr("But the link shows everybody the name of that room.");
const COPIED = tr("Everybody there will be able to read the text. Files are not copied.");

/** Returns the quote of a public message if the line consists only of its link. A quote of such a
 * line would show nothing but that link. @param {HTMLElement} line */
function originalOf(line) {
  const quote = line.querySelector(".linked a");
  if (!(quote instanceof HTMLAnchorElement) || quote.pathname.startsWith("/~")) return null;
  const hasFiles = line.querySelector(".files:not(.brief)");
  return /^https?:\S+$/.test(Lines.text(line)) && !hasFiles ? quote : null;
}

/** @param {HTMLElement} line */
function hasText(line) {
  const copy = /** @type {Element} */ (line.cloneNode(true));
  copy.querySelector(".files:not(.brief)")?.remove();
  return !!Lines.text(copy);
}

export class Forward {
  /**
   * Opens the dialog.
   * @param {HTMLElement} line
   * @param {string} link  to the message; that of a private room has its key, not its title
   * @param {{finder: Finder, box: Box}} world
   */
  constructor(line, link, { finder, box }) {
    this.line = line;
    this.sender = Lines.sender(line);
    this.original = originalOf(line);
    // Previews recognise a forward by this ending (src/pages/message/forwards.h).
    this.link = `${this.original?.href ?? link}#forwarded`;
    this.finder = finder;
    this.box = box;
    /** @type {Options<Destination>} */
    this.options = new Options("forward-to", tr("Rooms and people"), choice => this.choose(choice));
    const name = People.haveAccounts
      ? tr("Forward to a room or a person")
      : tr("Forward to a room");
    this.field = Chooser.field(this.options, name);
    this.field.oninput = () => this.find();
    this.refusal = make("p", { className: "refusal", role: "alert" });
    this.copy = make("input", { type: "checkbox" });
    /** @type {Promise<void> | undefined} until the server has answered */
    this.finding = undefined;
    const text = `${this.sender}: ${Lines.excerpt(line)}`;
    this.about = make("div", {});
    Ask.addExcerpt(this.about, text, Lines.number(line), Lines.excerpt(line));
    if (new URL(this.link).pathname.startsWith("/~")) this.warn(PRIVATE);
    /** @type {{closed?: string[], with_guests?: string[]}} paths of rooms */
    this.rooms = {};
    this.loading = finder.directory.request("destinations", {}).then(rooms => {
      this.rooms = rooms;
    });
    const content = [Chooser.head(this.field), this.about, this.refusal, this.options.list];
    this.dialog = Chooser.open("forward", tr("Forward"), content, event => this.onKey(event));
    finder.directory.found = {};
    this.find();
  }

  /** Says who will not see the message, and offers to copy its text. @param {string} warning */
  warn(warning) {
    if (this.field.hasAttribute("aria-describedby")) return;
    const readers = make("p", { id: "forward-readers", role: "status" }, warning);
    this.field.setAttribute("aria-describedby", readers.id);
    this.copy.onchange = () => readers.replaceChildren(this.copy.checked ? COPIED : warning);
    this.about.append(readers);
    if (this.original || !hasText(this.line)) return; // it has no words of its own
    this.about.append(make("label", { className: "check" }, this.copy, tr("Copy the text too")));
  }

  /** The matching rooms and people that the user can write to. @param {string} text */
  places(text) {
    const { closed = [], with_guests: withGuests = [] } = this.rooms;
    return this.finder
      .places(text)
      .filter(({ value }) => !closed.includes(value))
      .map(one =>
        // Translators: beside a room.
        !one.login && withGuests.includes(one.value) ? { ...one, detail: tr("has guests") } : one,
      );
  }

  find() {
    const { finder, options } = this;
    const text = this.field.value.trim().normalize("NFKC");
    this.refusal.textContent = "";
    options.show(this.places(text));
    const found = finder.directory.find(text.replace(/^[#@]/, ""));
    const finding = Promise.all([found, this.loading]).then(() => {
      if (finding !== this.finding) return;
      this.finding = undefined;
      if (this.rooms.with_guests?.length || finder.directory.people.some(one => one.guest))
        this.warn(`${GUESTS} ${NAMED}`);
      options.show(this.places(text), true);
      if (!options.chosen)
        this.refusal.textContent = tr("Nothing with that name was found where you can post.");
    });
    this.finding = finding;
  }

  /** Returns true if it has used the key. @param {KeyboardEvent} event */
  onKey(event) {
    const { finding, options } = this;
    if (event.target !== this.field && event.target !== this.copy) return false;
    if (event.key !== "Enter" || !finding || options.isMoved) return options.onKey(event);
    // The server may know a better match than the page.
    finding.then(() => this.dialog.open && !this.finding && options.onKey(event));
    return true;
  }

  /** Resolves to the server's reply, which makes the copy from the text as it was typed.
   * @returns {Promise<{copy?: string, removed?: boolean}>} */
  requestCopy() {
    // Translators: %s is a person of any gender. Their message follows.
    const head = tr("%s wrote:", this.sender);
    const number = Lines.number(this.line);
    return this.finder.directory.request("source", { room: roomPath(), number, head });
  }

  /** @param {Destination} choice */
  async choose(choice) {
    const [line = this.line] = Lines.find(Lines.number(this.line));
    const { copy: text, removed } = this.copy.checked
      ? await this.requestCopy()
      : { copy: this.link, removed: Lines.isRemoved(line) };
    if (!this.dialog.open) return;
    if (removed || !text) {
      this.refusal.textContent = removed
        ? tr("This message has been removed.")
        : tr("The text cannot be copied now. Try again in a moment.");
      return;
    }
    this.dialog.close();
    this.box.addLines(new URL(choice.value, location.href).pathname, text);
    this.box.settle(); // that room may be the open one
    this.finder.choose(choice);
  }
}
