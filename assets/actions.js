// What people can do with a message: react, reply, edit, remove, copy its link.
//
// One toolbar serves all messages, so they cost no more bytes. It appears beside the message under
// the mouse, or beside the one that has the focus: the arrow keys lead from message to message, and
// Tab into the toolbar. On a touch screen, a long press shows it at the bottom of the screen.
/* exported Actions */

class Actions {
  static EMOJI = ["👍", "❤️", "😂", "🎉", "👀", "✅"];
  static EMOJI_FEW = 3; // in narrow windows, and beside the further buttons of an account
  static NARROW_PX = 900;
  static MORE = ["👍", "👎", "❤️", "😂", "😮", "😢", "🎉", "🙏", "👀", "✅", "❌", "🔥", "💯", "🚀", "🍵", "👋"];
  static PRESS_MS = 500;
  static PRESS_PX = 10; // a finger that moves further scrolls
  static NOTE_MS = 6000;

  /** @param {{box: Box, outbox: Outbox, markUnread: (id: string) => void,
   *   source: (number: number) => Promise<string | undefined>}} world
   * `source` resolves to the text of a message as it was typed. */
  constructor({ box, outbox, markUnread, source }) {
    this.box = box;
    this.outbox = outbox;
    this.source = source;
    /** @type {HTMLElement | null} the message that the toolbar belongs to */
    this.line = null;
    /** @type {number | undefined} */
    this.pressing = undefined;
    this.bar = document.createElement("div");
    this.bar.className = "actions";
    this.bar.role = "toolbar";
    this.bar.ariaLabel = "Message actions";
    this.bar.hidden = true;
    this.note = document.createElement("div");
    this.note.className = "note";
    this.note.role = "status";
    document.body.append(this.bar, this.note);
    for (const [i, emoji] of Actions.EMOJI.entries()) {
      this.add(emoji, line => this.react(line, emoji), { name: `React with ${emoji}`, for: i < Actions.EMOJI_FEW ? "named" : "wide" });
    }
    this.add("＋", line => this.choose(line), { name: "React with another emoji" });
    this.add("Reply", line => this.reply(line));
    this.add("Edit", line => this.edit(line), { for: "own" });
    this.add("Remove", line => this.remove(line), { for: "removable" });
    this.add("Mark unread", line => markUnread(line.id), { for: "account" });
    this.add("Copy text", line => this.copy(line, Lines.text(line), "Text copied."), { for: "touch" });
    this.add("Copy link", line => this.copy(line, `${location.origin}${box.room}/${Lines.number(line)}`, "Link copied."), { for: "all" });
    this.listen();
  }

  /** @param {string} text @param {(line: HTMLElement) => void} act
   * @param {{name?: string,
   *   for?: "named" | "wide" | "own" | "removable" | "account" | "touch" | "all"}} [options] */
  add(text, act, options = {}) {
    const button = document.createElement("button");
    button.type = "button";
    button.textContent = text;
    if (options.name) button.ariaLabel = button.title = options.name;
    button.dataset.for = options.for ?? "named";
    button.onclick = () => {
      const { line } = this;
      if (this.hasFocus) this.focus(line); // a key has clicked it
      else this.hide();
      if (line) act(line);
    };
    this.bar.append(button);
  }

  listen() {
    document.addEventListener("pointerover", ({ target, pointerType }) => {
      if (pointerType !== "mouse" || this.bar.contains(/** @type {Node} */ (target)) || this.hasFocus) return;
      const line = Lines.of(target);
      if (line) this.show(line);
      else this.hide();
      if (target instanceof Element && target.matches("#messages .re")) /** @type {HTMLElement} */ (target).title = Lines.people(target);
    });
    document.addEventListener("focusin", ({ target }) => {
      if (target instanceof HTMLElement && target.matches("#messages > li")) this.show(target);
      else if (!this.hasFocus && !Box.isTouched()) this.hide();
    });
    document.addEventListener("scroll", () => { if (!this.hasFocus) this.hide(); }, { capture: true, passive: true });
    document.addEventListener("click", ({ target }) => {
      const reaction = target instanceof Element && target.closest("#messages .re"), line = Lines.of(target);
      if (reaction && line) this.react(line, Lines.emoji(reaction));
    });
    document.addEventListener("keydown", event => this.onKey(event));
    for (const type of /** @type {const} */ (["paste", "drop"])) {
      document.addEventListener(type, event => {
        const data = event instanceof DragEvent ? event.dataTransfer : event.clipboardData;
        if (data?.files.length && !data.types.includes("text/plain")) this.tell("Files cannot be sent yet. Send a link instead.");
      });
    }
    // A click leaves the focus where it is, so that people can type on.
    this.bar.addEventListener("mousedown", event => event.preventDefault());
    this.listenForPress();
  }

  listenForPress() {
    let start = { x: 0, y: 0 }, isPressed = false;
    const end = () => clearTimeout(this.pressing);
    document.addEventListener("pointerdown", ({ target, pointerType, clientX, clientY }) => {
      const line = Lines.of(target);
      if (!this.bar.contains(/** @type {Node} */ (target))) this.hide();
      if (pointerType === "mouse" || !line) return;
      start = { x: clientX, y: clientY };
      end();
      this.pressing = setTimeout(() => {
        isPressed = true;
        this.show(line);
      }, Actions.PRESS_MS);
    });
    // The finger that goes up after a long press does not click what is below it.
    document.addEventListener("click", event => {
      if (isPressed && Lines.of(event.target)) {
        event.preventDefault();
        event.stopPropagation();
      }
      isPressed = false;
    }, true);
    document.addEventListener("pointermove", ({ clientX, clientY }) => {
      if (Math.hypot(clientX - start.x, clientY - start.y) > Actions.PRESS_PX) end();
    }, { passive: true });
    for (const type of ["pointerup", "pointercancel", "scroll"]) document.addEventListener(type, end, { capture: true, passive: true });
    // The browser's own menu would cover ours. Links keep theirs.
    document.addEventListener("contextmenu", event => {
      if (Box.isTouched() && Lines.of(event.target) && !(event.target instanceof Element && event.target.closest("a"))) event.preventDefault();
    });
  }

  get hasFocus() { return this.bar.contains(document.activeElement); }

  /** The buttons that can be used now. @returns {HTMLButtonElement[]} */
  get buttons() { return [...this.bar.querySelectorAll("button")].filter(button => !button.hidden); }

  /** @param {HTMLElement} line */
  show(line) {
    if (Lines.isRemoved(line)) return this.hide();
    if (this.line === line) return;
    this.line = line;
    const isTouched = Box.isTouched(), isNamed = !!this.box.area;
    /** @type {Record<string, boolean>} */
    const has = { all: true, account: People.haveAccounts, touch: isTouched, named: isNamed, own: isNamed && Lines.isOwn(line),
      removable: isNamed && (Lines.isOwn(line) || !!document.querySelector("[data-admin]")),
      wide: isNamed && (isTouched || (innerWidth > Actions.NARROW_PX && !People.haveAccounts)) };
    for (const button of this.bar.querySelectorAll("button")) button.hidden = !has[button.dataset.for ?? ""];
    this.bar.hidden = false;
    const { right } = line.getBoundingClientRect(), log = document.querySelector("#log")?.getBoundingClientRect();
    const text = line.querySelector(".body")?.getBoundingClientRect().top ?? 0; // stays readable
    this.bar.style.setProperty("--top", `${Math.max(text - this.bar.offsetHeight, log?.top ?? 0)}px`);
    this.bar.style.setProperty("--right", `${innerWidth - right + 12}px`);
  }

  hide() {
    this.bar.hidden = true;
    this.line = null;
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const { target, key } = event, line = target instanceof HTMLElement && target.matches("#messages > li") ? target : null;
    const isUp = key === "ArrowUp", isDown = key === "ArrowDown";
    if (target === this.box.area && isUp && !this.box.text && !this.box.about) {
      const own = [...document.querySelectorAll("#messages > li")].reverse().find(one => !Lines.isRemoved(one) && Lines.isOwn(one));
      if (own) this.edit(/** @type {HTMLElement} */ (own));
    } else if (this.hasFocus) {
      const { buttons } = this, at = buttons.indexOf(/** @type {HTMLButtonElement} */ (document.activeElement));
      const step = key === "ArrowRight" || (key === "Tab" && !event.shiftKey) ? 1 : key === "ArrowLeft" || key === "Tab" ? -1 : 0;
      if (key === "Escape" || at + step < 0) this.focus(this.line);
      else if (step) buttons[(at + step) % buttons.length].focus();
      else return;
    } else if ((target instanceof Element && target.id === "log") && isUp) {
      this.focus(document.querySelector("#messages > li:last-child"));
    } else if (line && (isUp || isDown)) {
      this.focus(isUp ? line.previousElementSibling : line.nextElementSibling ?? this.box.area);
    } else if (line && !this.bar.hidden && ((key === "Tab" && !event.shiftKey) || key === "Enter")) {
      this.buttons[0].focus();
    } else {
      return;
    }
    event.preventDefault();
  }

  /** @param {Element | null} element */
  focus(element) {
    if (!(element instanceof HTMLElement)) return;
    if (element !== this.box.area) element.tabIndex = -1;
    element.focus({ preventScroll: true });
    element.scrollIntoView({ block: "nearest" });
  }

  /** Adds or removes this person's reaction. @param {HTMLElement} line @param {string} emoji */
  react(line, emoji) {
    if (!this.box.area) return;
    const given = [...line.querySelectorAll(".re")].find(one => Lines.emoji(one) === emoji);
    const sign = given?.classList.contains(Lines.me) ? "-" : "+";
    this.send("reaction_changed", line, sign + emoji);
  }

  /** @param {string} kind @param {HTMLElement} line @param {string} text */
  send(kind, line, text) { this.outbox.add(this.box.room ?? "", text, { kind, about: Lines.number(line) }); }

  /** @param {HTMLElement} line */
  async choose(line) {
    const emoji = await Ask.show({ title: "Which emoji?", yes: "React", field: { label: "Emoji", value: "", max: 32, choices: Actions.MORE } });
    if (emoji) this.react(line, emoji);
  }

  /** @param {HTMLElement} line */
  reply(line) {
    this.box.answer({ kind: "message_sent", number: Lines.number(line), name: Lines.sender(line), text: "" });
  }

  /** @param {HTMLElement} line */
  async edit(line) {
    const text = await this.source(Lines.number(line));
    if (text === undefined) this.tell("This message cannot be edited now. Try again in a moment.", line);
    else this.box.answer({ kind: "message_edited", number: Lines.number(line), name: "", text });
  }

  /** @param {HTMLElement} line */
  async remove(line) {
    const answer = await Ask.show({ title: "Remove this message?", yes: "Remove", isBad: true,
      text: "Its text and reactions disappear for everybody. This cannot be undone." });
    if (answer === null) return;
    this.hide();
    this.send("message_removed", line, "");
  }

  /** @param {HTMLElement} line @param {string} text @param {string} done */
  copy(line, text, done) {
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    const field = document.createElement("textarea"); // browsers have no clipboard over plain HTTP
    field.className = "sr";
    field.value = text;
    document.body.append(field);
    field.select();
    const isCopied = document.execCommand("copy");
    field.remove();
    before?.focus({ preventScroll: true });
    this.tell(isCopied ? done : text, line);
  }

  /** Shows a sentence beside a message, or above the message box.
   * @param {string} sentence @param {Element | null} [line] */
  tell(sentence, line) {
    const place = (line ?? document.querySelector(".composer"))?.getBoundingClientRect();
    const top = Math.min(Math.max(line ? place?.bottom ?? 0 : (place?.top ?? 0) - 40, 60), innerHeight - 60);
    this.note.style.top = `${top}px`;
    this.note.textContent = sentence;
    clearTimeout(this.noting);
    this.noting = setTimeout(() => { this.note.textContent = ""; }, Actions.NOTE_MS);
  }

  /** @type {number | undefined} */
  noting = undefined;

  /** The server has refused a command other than a message or an edit.
   * @param {Message} message @param {string} sentence */
  refused({ about }, sentence) { this.tell(sentence, document.getElementById(`m-${about}`)); }
}
