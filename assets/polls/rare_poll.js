// The polls in messages: marks the reader's choice, sends votes, names the voters and closes a
// poll. src/pages/message/poll_view.h makes their HTML.
import style from "style-poll";
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { Lines } from "../reading/lines.js";
import { namesOf } from "../messages/reactor_names.js";
import { OwnVotes } from "./own_votes.js";
import { tr } from "../base/words.js";
/** @import { Actions } from "../messages/actions.js" */
/** @import { Outbox } from "../connection/outbox.js" */

/**
 * @typedef {object} World
 * @property {Actions} actions
 * @property {(event: string, number: number) => Promise<any>} askAbout
 * @property {Outbox} outbox
 * @property {{joined: (() => void)[], afterPatch: ((root: ParentNode) => void)[]}} hooks
 */

/** A line that is about to replace another one is in no list yet. @param {Element} poll */
const lineOf = poll => /** @type {HTMLElement} */ (poll.closest("li"));

/** @param {Element} poll */
const optionsOf = poll => [...poll.querySelectorAll(".vote")];

/** The numbers of the options that have the reader's class. @param {Element} poll */
const marked = poll =>
  optionsOf(poll).flatMap((option, i) => (option.classList.contains(Lines.me) ? [i + 1] : []));

class Polls {
  /** @param {World} world */
  constructor({ actions, askAbout, outbox, hooks }) {
    this.actions = actions;
    const load = async (/** @type {number} */ number) => (await askAbout("reactors", number)).vote;
    this.own = new OwnVotes(outbox, load, () => this.decorate(document));
    this.hasBox = false; // only a page with a message box can send votes
    hooks.afterPatch.push(() => this.followBox());
    hooks.joined.push(() => this.own.forget());
    addEventListener("focus", () => this.own.forget()); // they may have voted on another device
    document.addEventListener("click", ({ target }) => {
      const button = target instanceof Element && target.closest(".poll button");
      if (button) this.press(button, /** @type {HTMLElement} */ (button.closest(".poll")));
    });
  }

  /** A patch decorates its lines before it updates the box, and may change only the box. */
  followBox() {
    const hasBox = !!this.actions.boxes[0].area;
    if (hasBox === this.hasBox) return;
    this.hasBox = hasBox;
    this.decorate(document);
  }

  /** @param {HTMLElement} poll */
  isOpen(poll) {
    return !("closed" in poll.dataset) && this.hasBox;
  }

  /** @param {HTMLElement} poll */
  choiceIn(poll) {
    return this.own.choice(Lines.number(lineOf(poll)), marked(poll), "partial" in poll.dataset);
  }

  /** @param {ParentNode} root */
  decorate(root) {
    for (const one of root.querySelectorAll(".poll")) {
      const poll = /** @type {HTMLElement} */ (one);
      const chosen = this.choiceIn(poll);
      for (const [i, option] of optionsOf(poll).entries()) {
        option.setAttribute("aria-pressed", `${chosen.includes(i + 1)}`);
        // Keys could not pass a button that is really disabled.
        option.setAttribute("aria-disabled", `${!this.isOpen(poll)}`);
      }
      poll.toggleAttribute("data-unsent", !!this.own.unsent(Lines.number(lineOf(poll))));
      this.addButtons(poll);
    }
  }

  /** @param {HTMLElement} poll */
  addButtons(poll) {
    const foot = /** @type {Element} */ (poll.lastElementChild);
    if (!foot.querySelector(".voters"))
      Ask.button(foot, tr("Who voted"), null, "voters").tabIndex = -1;
    const mayClose = poll.dataset.by === Lines.me || document.querySelector("[data-admin]");
    const closer = foot.querySelector(".voters + button");
    if (!mayClose || !this.isOpen(poll)) closer?.remove();
    else if (!closer) Ask.button(foot, tr("Close poll"), null).tabIndex = -1;
  }

  /** @param {Element} button @param {HTMLElement} poll */
  press(button, poll) {
    if (button.matches(".voters")) this.showVoters(poll);
    else if (!this.isOpen(poll)) return;
    else if (button.matches(".vote")) this.vote(poll, optionsOf(poll).indexOf(button) + 1);
    else this.close(poll);
  }

  /** @param {Element} poll @param {string} kind @param {string} text */
  send(poll, kind, text) {
    const line = lineOf(poll);
    this.actions.boxOf(line).change(kind, Lines.number(line), text);
  }

  /** Chooses an option, or takes it back. @param {HTMLElement} poll @param {number} option */
  async vote(poll, option) {
    const isMultiple = "multiple" in poll.dataset;
    const line = lineOf(poll);
    // A vote replaces all answers, so a guess about the others could lose them.
    if (isMultiple && "partial" in poll.dataset && !(await this.own.refresh(Lines.number(line)))) {
      this.actions.tell(tr("Your vote was not sent. Try again in a moment."), line);
      return;
    }
    const before = this.choiceIn(poll);
    const chosen = isMultiple ? before.filter(one => one !== option) : [];
    if (!before.includes(option)) chosen.push(option);
    this.send(poll, "vote_set", chosen.sort((a, b) => a - b).join());
  }

  /** @param {HTMLElement} poll */
  async close(poll) {
    const answer = await Ask.show({
      title: tr("Close this poll?"),
      text: tr("Nobody can vote any more. This cannot be undone."),
      yes: tr("Close poll"),
    });
    if (answer !== null) this.send(poll, "poll_closed", "");
  }

  /** @param {HTMLElement} poll */
  async showVoters(poll) {
    const all = await this.actions.reactions.load(Lines.number(lineOf(poll)));
    const rows = optionsOf(poll).map(option => {
      const count = option.querySelector("progress")?.value ?? 0;
      const label = Lines.read(option);
      return `${label}\n${namesOf(option, label.split(" ")[0], count, all)}`;
    });
    Ask.show({ title: tr("Who voted"), text: rows.join("\n\n") });
  }
}

/** @param {World} world @returns {import("../messages/setup_lines.js").Decorator} */
export function start(world) {
  addStyle(style);
  return new Polls(world);
}
