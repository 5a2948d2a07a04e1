// The message box, and the messages that are still being sent.
/* exported Box */

/**
 * What the text in the box is about: a message that it answers, or replaces. `text` is the text
 * before an edit. For a reply it is empty, so that the browser stores nobody else's words.
 * @typedef {{kind: string, number: number, name: string, text: string}} About
 */

class Box {
  /**
   * @param {object} world
   * @param {Store} world.store
   * @param {string} world.person         prefix of this person's keys in the store
   * @param {() => void} world.onTyping   called at most once every TYPING_MS
   * @param {Outbox} world.outbox
   */
  constructor({ store, person, onTyping, outbox }) {
    this.store = store;
    this.person = person;
    this.onTyping = onTyping;
    this.outbox = outbox;
    /** @type {HTMLTextAreaElement | null} null if the page has no message box */
    this.area = null;
    /** @type {string | undefined} path of the open room; undefined before the first page */
    this.room = undefined;
    this.typedAt = 0;
    /** @type {Element | null} the element that show() has filled */
    this.list = null;
    this.ids = ""; // of the messages in it
    // Release 0.2.0 stored the text that a reply quotes.
    for (const { key, about } of this.abouts) {
      if (about.kind !== "message_edited" && about.text) store.setItem(key, JSON.stringify({ ...about, text: "" }));
    }
    // These run before the stock client's handlers, which are on the window.
    document.addEventListener("keydown", event => this.onKey(event), true);
    document.addEventListener("submit", event => this.onSubmit(event), true);
    document.addEventListener("input", event => this.onInput(event));
    // Tabs share the draft. Show what was typed in another one, or this tab would overwrite it.
    addEventListener("storage", ({ key }) => {
      if (key !== this.key && key !== this.aboutKey) return;
      this.write();
      this.showAbout();
    });
    // The stock client would prevent text from being dropped.
    for (const type of /** @type {const} */ (["dragover", "drop"])) {
      document.addEventListener(type, event => {
        const isText = !event.dataTransfer?.types.includes("Files");
        if (isText && event.target instanceof Element && event.target.matches("textarea, input")) event.stopPropagation();
      });
    }
  }

  static TYPING_MS = 2000;

  /** An edit has a draft of its own, so that the room's draft is there again afterwards. */
  get key() {
    const { about } = this;
    return `${this.person} draft ${this.room}${about?.kind === "message_edited" ? ` ${about.number}` : ""}`;
  }

  get aboutKey() { return `${this.person} about ${this.room}`; }
  /** @returns {About | null} */
  get about() { return JSON.parse(this.store.getItem(this.aboutKey) ?? "null"); }

  /** The replies and edits that were begun in any room.
   * @returns {{key: string, room: string, about: About}[]} */
  get abouts() {
    const start = `${this.person} about `;
    return this.store.keys(start).map(key => ({ key, room: key.slice(start.length), about: JSON.parse(this.store.getItem(key) ?? "{}") }));
  }

  /** Ends the replies to a removed message, and deletes its edits. The text of a reply stays in the
   * box. @param {number} number */
  forget(number) {
    for (const { key, room, about } of this.abouts) {
      if (about.number !== number) continue;
      this.store.removeItem(`${this.person} draft ${room} ${number}`);
      this.store.removeItem(key);
    }
    for (const message of this.outbox.messages) {
      if (message.kind === "message_edited" && message.about === number) this.outbox.drop(message);
    }
    this.write();
    this.showAbout();
  }

  /** Begins an answer or an edit. @param {About} about */
  answer(about) {
    this.cancel();
    this.store.setItem(this.aboutKey, JSON.stringify(about));
    if (about.kind === "message_edited") this.text = about.text;
    else this.write();
    this.showAbout();
    this.area?.focus({ preventScroll: true });
    this.area?.setSelectionRange(this.text.length, this.text.length);
  }

  /** Ends it. The text of an answer stays in the box. */
  cancel() {
    if (this.about?.kind === "message_edited") this.text = "";
    this.store.removeItem(this.aboutKey);
    this.write();
    this.showAbout();
  }

  /** Shows above the box what the text is about. */
  showAbout() {
    const { about } = this, place = document.querySelector("#answering");
    if (!place) return;
    const shown = about ? Box.describeAbout(about) : "";
    if ((place.firstElementChild?.textContent ?? "") === shown) return;
    place.replaceChildren();
    if (!about) return;
    const words = document.createElement("span"), end = document.createElement("button");
    words.textContent = shown;
    end.type = "button";
    end.className = "quiet";
    end.textContent = "Cancel";
    end.onclick = () => {
      this.cancel();
      this.area?.focus();
    };
    place.append(words, end);
  }

  /** A reply quotes its message only while the page has it. @param {About} about */
  static describeAbout({ kind, number, name }) {
    if (kind === "message_edited") return "Editing your message";
    const line = document.getElementById(`m-${number}`);
    return line ? `Replying to ${name}: ${Lines.text(line).slice(0, 200)}` : `Replying to ${name}`;
  }

  get text() { return this.store.getItem(this.key) ?? ""; }

  /** @param {string} text */
  set text(text) {
    if (text) this.store.setItem(this.key, text);
    else this.store.removeItem(this.key);
    this.write();
  }

  write() {
    if (this.area && this.area.value !== this.text) this.area.value = this.text;
    this.grow();
  }

  /** Fits the height to the text. Firefox before 152 and Safari before 26.2 lack field-sizing. */
  grow() {
    const { area } = this;
    if (!area || getComputedStyle(area).getPropertyValue("field-sizing") === "content") return;
    area.style.height = "";
    area.style.height = `${area.scrollHeight}px`;
  }

  /** Call this after each change of the page. It may show another room, and the client may have
   * changed the box's text. */
  settle() {
    const area = /** @type {HTMLTextAreaElement | null} */ (document.querySelector("textarea#compose"));
    const room = area?.form ? new URL(area.form.action).pathname : "";
    const isFirst = this.room === undefined, isEntered = room !== this.room;
    const typed = isFirst && area ? area.value : ""; // before this script was loaded
    this.area = area;
    this.room = room;
    if (area && typed && typed !== this.text) this.text = [this.text, typed].filter(Boolean).join("\n");
    if (isEntered || area?.value !== this.text) this.write();
    this.showAbout();
    const isBusy = document.activeElement?.matches("input, textarea:not(#compose)");
    if (area && isEntered && !isBusy && !Box.isTouched()) area.focus({ preventScroll: true });
  }

  /** Is it a device without a mouse? Most of them have no Shift key either. */
  static isTouched() { return matchMedia("(hover: none)").matches; }

  /** Does this key write or paste text while no field has the focus? Then the text is meant for the
   * message box. @param {KeyboardEvent} event */
  static isLost(event) {
    const { target, key } = event;
    if (!(target instanceof Element) || target.closest("input, textarea, dialog")) return false;
    const hasModifier = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
    return hasModifier ? key === "v" && !event.altKey : key.length === 1 && key !== " ";
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    if (Box.isLost(event)) this.area?.focus({ preventScroll: true });
    const isComposing = event.isComposing || event.keyCode === 229; // Enter ends the composition
    if (event.target === this.area && event.key === "Escape" && !isComposing && this.about) this.cancel();
    if (event.target === this.area && /^Page(Up|Down)$/.test(event.key)) this.page(event);
    if (event.target !== this.area || event.key !== "Enter" || event.shiftKey || isComposing || Box.isTouched()) return;
    event.preventDefault();
    event.stopPropagation();
    this.send();
  }

  /** Turns a page of the log, unless the box itself has more than one. @param {KeyboardEvent} event */
  page(event) {
    const { area } = this, log = document.querySelector("#log");
    if (!area || !log || event.shiftKey || area.scrollHeight > area.clientHeight) return;
    event.preventDefault();
    log.scrollBy({ top: (event.key === "PageUp" ? -0.9 : 0.9) * log.clientHeight });
  }

  /** @param {Event} event */
  onSubmit(event) {
    if (!this.area || event.target !== this.area.form) return;
    event.preventDefault();
    event.stopPropagation();
    this.send();
  }

  send() {
    const text = this.text.replace(/^[\r\n]+/, "").trimEnd();
    const { about } = this;
    this.text = "";
    this.typedAt = 0;
    this.area?.focus({ preventScroll: true });
    if (!text && about?.kind !== "message_edited") return;
    this.cancel();
    const isSame = about?.kind === "message_edited" && text === about.text;
    if (text && !isSame) this.outbox.add(this.room ?? "", text, about ? { kind: about.kind, about: about.number } : {});
    if (about?.kind === "message_edited") return;
    document.querySelector("#log")?.scrollTo({ top: 0 }); // its end
  }

  /** Adds keys that were typed before the box was there. @param {string} keys  "\n" is Enter */
  type(keys) {
    for (const [i, line] of keys.split("\n").entries()) {
      if (i) this.send();
      this.text += line;
    }
  }

  /** @param {Event} event */
  onInput(event) {
    if (!this.area || event.target !== this.area) return;
    this.text = this.area.value;
    if (!this.text.trim() || Date.now() - this.typedAt < Box.TYPING_MS) return;
    this.typedAt = Date.now();
    this.onTyping();
  }

  /** Shows this room's unsent messages after the log. When a message appears in the log, it has a
   * class with the last digits of its id, and is no longer shown here. */
  show() {
    const log = document.querySelector("#messages");
    const list = document.querySelector("#outgoing");
    if (!list) return;
    const lines = this.outbox.messages.filter(({ id, room }) => room === this.room && !log?.querySelector(`.c-${id.slice(-8)}`));
    const ids = lines.map(({ id, refused }) => id + refused).join();
    if (list === this.list && ids === this.ids) return; // the user may be clicking a button in it
    this.list = list;
    this.ids = ids;
    list.replaceChildren(...lines.map(message => this.line(message)));
    const last = log?.lastElementChild, first = list.querySelector(".m:not(.change)");
    if (first && !(last && Lines.isOwn(last))) Box.addHead(first);
  }

  /** Adds the sender's name and picture, without which the line would belong to the person above.
   * @param {Element} line */
  static addHead(line) {
    const own = Lines.me && document.querySelector(`#messages .first.${Lines.me} .ava`);
    const picture = own ? own.cloneNode(true) : null;
    const head = document.createElement("div"), name = document.createElement("span");
    head.className = "meta";
    name.className = "who";
    name.textContent = Lines.name(Lines.me) || "You";
    head.append(name);
    line.classList.add("first");
    line.prepend(...picture ? [picture] : [], head);
  }

  /** @param {Message} message */
  static describe({ kind, text }) {
    if (kind === "message_edited") return `Your edit: ${text}`;
    if (kind === "reaction_changed") return `Your reaction ${text.slice(1)}`;
    return kind === "message_removed" ? "Removing your message" : `New description: ${text}`;
  }

  /** @param {Message} message */
  line(message) {
    const item = document.createElement("li"), body = document.createElement("div");
    const isMessage = (message.kind ?? "message_sent") === "message_sent";
    item.className = isMessage ? "m" : "m change"; // a change appears only if it takes long
    body.className = "body";
    body.textContent = isMessage ? message.text : Box.describe(message);
    item.append(body);
    if (!message.refused) return item;
    const edit = document.createElement("button"), why = document.createElement("span");
    why.className = "err";
    why.textContent = message.refused;
    edit.type = "button";
    edit.textContent = "Edit";
    edit.onclick = () => {
      const { kind = "message_sent", about } = message;
      if (about) this.answer({ kind, number: about, name: "a message", text: "" });
      this.text = [message.text, this.text].filter(Boolean).join("\n");
      this.outbox.drop(message);
      this.area?.focus();
    };
    item.append(why, edit);
    return item;
  }
}
