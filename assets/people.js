// Completes names: "@Pri" becomes "@Priya" with the Tab key, or with a tap on the suggested name.
// In an open cluster it knows the people in the room and the senders in its log. With accounts it
// asks the server for a login, and a click on a name opens a direct conversation.
/* exported People */

class People {
  /**
   * @param {object} world
   * @param {(text: string) => Promise<{login?: string, name?: string}>} world.findLogin
   * @param {(person: {login?: string, mark?: string}) => void} world.openDirect
   */
  constructor({ findLogin, openDirect }) {
    this.findLogin = findLogin;
    /** @type {{typed: string, word: string} | undefined} */
    this.found = undefined;
    this.offer = document.createElement("div"); // outside the part that the server updates
    this.offer.className = "complete";
    this.offer.role = "status";
    document.body.append(this.offer);
    document.addEventListener("input", ({ target }) => this.suggest(target));
    document.addEventListener("focusout", () => this.suggest(null));
    document.addEventListener("keydown", event => { if (event.key === "Tab") this.take(event, event.target); });
    // Not "click", after which the box would have lost the focus.
    this.offer.addEventListener("mousedown", event => this.take(event, document.activeElement));
    document.addEventListener("click", ({ target }) => {
      const name = People.haveAccounts && target instanceof Element && target.closest("#messages .who, #messages .mention, .people li");
      if (!name || !getSelection()?.isCollapsed) return;
      if (name.matches(".mention")) openDirect({ login: name.textContent?.slice(1) });
      else openDirect({ mark: name.closest("li")?.classList[name.matches(".who") ? 2 : 0] });
    });
  }

  static get haveAccounts() { return !!document.querySelector("[data-account]"); }

  /** The word after an "@" before the cursor, or "". @param {EventTarget | null} box */
  static typed(box) {
    return box instanceof HTMLTextAreaElement ? /(?<!\w)@([^\s@]+)$/u.exec(box.value.slice(0, box.selectionStart))?.[1] ?? "" : "";
  }

  /** @param {string} typed */
  static findName(typed) {
    const names = [...document.querySelectorAll(".people .name, #messages .who")].map(({ textContent }) => textContent ?? "");
    return names.find(one => one.toLowerCase().startsWith(typed.toLowerCase()) && one.length > typed.length);
  }

  /** @param {EventTarget | null} box */
  async suggest(box) {
    const typed = People.typed(box);
    const { login, name } = typed && People.haveAccounts ? await this.findLogin(typed) : { login: typed && People.findName(typed), name: "" };
    if (typed && typed !== People.typed(document.activeElement)) return;
    this.found = login ? { typed, word: login } : undefined;
    this.offer.textContent = login ? `${Box.isTouched() ? "" : "Tab: "}@${login}${name && name !== login ? ` (${name})` : ""}` : "";
    const place = login && box instanceof Element && box.closest(".box")?.getBoundingClientRect();
    if (place) Object.assign(this.offer.style, { left: `${place.left}px`, bottom: `${innerHeight - place.top}px` });
  }

  /** @param {Event} event @param {EventTarget | null} box */
  take(event, box) {
    const typed = People.typed(box);
    if (!this.found || !typed.startsWith(this.found.typed) || !(box instanceof HTMLTextAreaElement)) return;
    event.preventDefault();
    box.setSelectionRange(box.selectionStart - typed.length, box.selectionStart);
    // Unlike setRangeText, this can be undone with Ctrl+Z.
    document.execCommand("insertText", false, `${this.found.word} `);
  }
}
