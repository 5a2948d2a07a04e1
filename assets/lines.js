// Reads the messages in the log: who wrote one, what it says, and who reacted.
/* exported Lines */

class Lines {
  /** The class of this reader's own name (side_add_mark on the server). */
  static get me() { return /** @type {HTMLElement | null} */ (document.querySelector("#missed"))?.dataset.me ?? ""; }

  /** @param {EventTarget | null} target @returns {HTMLElement | null} the message around an element */
  static of(target) { return target instanceof Element ? target.closest("#messages > li") : null; }

  /** @param {Element} line */
  static number(line) { return Number(line.id.slice(2)); }

  /** @param {Element} line */
  static isRemoved(line) { return !!line.querySelector(".gone"); }

  /** Only the first of several messages by one person shows the name. @param {Element} line */
  static head(line) {
    /** @type {Element | null} */
    let first = line;
    while (first && !first.classList.contains("first")) first = first.previousElementSibling;
    return first;
  }

  /** @param {Element} line */
  static sender(line) {
    const who = Lines.head(line)?.querySelector(".who") ?? line.querySelector(".body > .sr");
    return who?.textContent?.replace(/: $/, "") ?? "";
  }

  /** @param {Element} line */
  static isOwn(line) {
    const head = Lines.head(line);
    return head ? head.classList.contains(Lines.me) : Lines.sender(line) === Lines.name(Lines.me);
  }

  /** Parts of a message that are not its text. */
  static OTHER = ".day, .ava, .meta, .m > time, .sr, .edited, .reactions, .more";
  /** Parts that begin and end a line. */
  static BLOCKS = ".body, .clip, .quote, blockquote, pre, ul, ol, li";

  /** The text in an element as people see it, with the marks of lists and quotes.
   * @param {Node} node @returns {string} */
  static read(node) {
    let text = "", wasBlock = false;
    for (const child of node.childNodes) {
      const element = child instanceof Element ? child : null;
      const part = !element ? child.textContent ?? "" : element.matches(Lines.OTHER) ? "" : Lines.mark(element, Lines.read(element));
      if (!part) continue;
      const isBlock = !!element?.matches(Lines.BLOCKS);
      if (text && (wasBlock || (isBlock && !text.endsWith("\n")))) text += "\n";
      text += part;
      wasBlock = isBlock;
    }
    return text;
  }

  /** @param {Element} element @param {string} text */
  static mark(element, text) {
    if (element.matches("li")) {
      const depth = Number(/^in(\d)/.exec(element.className)?.[1] ?? 0);
      return "  ".repeat(depth) + (element.matches("ul > li") ? "- " : "") + text;
    }
    if (element.matches(".quote > b")) return `${text}:`;
    return element.matches(".quote, blockquote") ? text.replace(/^/gm, "> ") : text;
  }

  /** The text without the quoted line and the reactions. @param {Element} line */
  static text(line) {
    const body = /** @type {Element | undefined} */ (line.querySelector(".body")?.cloneNode(true));
    body?.querySelector(":scope > .quote")?.remove();
    return body ? Lines.read(body).trim() : "";
  }

  /** Replies may quote a removed message. The server sends only the newest of them again.
   * @param {number} number */
  static forget(number) {
    for (const quote of document.querySelectorAll(`#messages .quote[href$="/${number}"]`)) quote.textContent = "a removed message";
  }

  /** Drops the lines of the messages up to this one, and the quotes of them. @param {number} last */
  static cut(last) {
    for (const line of document.querySelectorAll("#messages > li")) if (Number(line.id.slice(2)) <= last) line.remove();
    for (const quote of document.querySelectorAll("#messages .quote"))
      if (Number(quote.getAttribute("href")?.split("/").pop()) <= last) quote.textContent = "a removed message";
  }

  /** The name of the person with this class, if the page shows it. @param {string} mark */
  static name(mark) {
    return mark && document.querySelector(`.people .${mark} .name, #messages .first.${mark} .who`)?.textContent;
  }

  /** @param {Element} reaction */
  static emoji(reaction) { return reaction.textContent?.replace(/ \d+$/, "") ?? ""; }

  /** "You, Kari and 2 others" @param {Element} reaction */
  static people(reaction) {
    const count = Number(/\d+$/.exec(reaction.textContent ?? "")?.[0]);
    const marks = [...reaction.classList].filter(mark => mark !== "re");
    const names = marks.map(mark => (mark === Lines.me ? "You" : Lines.name(mark))).filter(Boolean);
    names.sort((a, b) => Number(b === "You") - Number(a === "You"));
    const others = count - names.length;
    if (others) names.push(names.length ? `${others} other${others === 1 ? "" : "s"}` : `${others} ${others === 1 ? "person" : "people"}`);
    return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
  }
}
