// The form for a reminder, and the buttons of the page Later. All changes go through the outbox, so
// they survive a lost connection.
import style from "style-later";
import { addStyle } from "./add_style.js";
import { Ask } from "./ask.js";
import { checkTime, fieldValue, morningIn, presets } from "./later_times.js";
import { readReminder } from "./later_words.js";
/** @import { TypedCommand } from "./commands.js" */
/** @import { Message } from "./outbox.js" */
/** @import { LaterWorld } from "./setup_later.js" */

const AGAIN_MS = 250;
const WAITING = "This will be saved when the connection is back.";

addStyle(style);

/** @param {Date} date */
function describe(date) {
  const now = new Date();
  const isToday = date.toDateString() === now.toDateString();
  return date.toLocaleString(
    undefined,
    isToday
      ? { timeStyle: "short" }
      : { weekday: "short", day: "numeric", month: "short", hour: "numeric", minute: "2-digit" },
  );
}

/** @template {"input" | "textarea"} T
 * @param {Element} form @param {string} label @param {T} tag */
const addField = (form, label, tag) =>
  Ask.add(form, "label", label).appendChild(document.createElement(tag));

class ReminderForm {
  /** @param {string} title */
  constructor(title) {
    this.dialog = Object.assign(document.createElement("dialog"), { className: "ask remind" });
    this.form = this.dialog.appendChild(document.createElement("form"));
    this.form.noValidate = true;
    this.dialog.ariaLabel = title;
    Ask.add(this.form, "h2", title);
    this.refusal = Object.assign(Ask.add(this.form, "p", "", "refusal"), { role: "alert" });
  }

  /** Adds the times, and opens the form.
   * @param {(due: Date) => unknown} choose  must close the dialog, or call `refuse`
   * @param {Date} [typed]  the time that the user has typed */
  show(choose, typed) {
    const { dialog, form } = this;
    const list = Ask.add(form, "div", "", "presets");
    const times = typed ? { "As you typed": () => typed, ...presets } : presets;
    for (const [name, dueAt] of Object.entries(times)) {
      // The form may stay open for a while. "Tomorrow" then still means the day that it shows.
      const shown = dueAt(new Date());
      const isFixed = +dueAt(new Date(Date.now() + 1000)) === +shown;
      const due = () => (isFixed && +shown > Date.now() ? shown : dueAt(new Date()));
      Ask.add(
        Ask.button(list, name, () => choose(due())),
        "span",
        describe(shown),
      );
    }
    const time = addField(form, "Another date and time", "input");
    time.type = "datetime-local";
    time.value = fieldValue(typed ?? morningIn(new Date(), 1));
    time.min = fieldValue(new Date());
    time.max = "9999-12-31T23:59"; // so that the year takes four digits
    form.append(this.refusal);
    const buttons = Ask.add(form, "div", "", "row");
    Ask.button(buttons, "Cancel", () => dialog.close(), "quiet");
    Ask.add(buttons, "button", "Set reminder");
    form.onsubmit = event => {
      event.preventDefault();
      event.stopPropagation();
      const problem = checkTime(time.value, new Date());
      if (problem) this.refuse(problem, time);
      else choose(new Date(time.value));
    };
    dialog.onclose = () => dialog.remove();
    document.body.appendChild(dialog).showModal();
    list.querySelector("button")?.focus();
  }

  /** @param {string} sentence @param {HTMLElement} [field] */
  refuse(sentence, field) {
    this.refusal.textContent = sentence;
    field?.focus();
  }
}

/** @param {LaterWorld} world @param {string} room @param {number} about
 * @param {string} body  of later_set: "no", "0" or a time in ms */
function set({ outbox, tell }, room, about, body) {
  outbox.add(room, body, { kind: "later_set", about });
  if (!outbox.ask) tell(WAITING);
}

/** Asks when a message should come back.
 * @param {LaterWorld} world @param {string} room @param {number} number */
export function remindOf(world, room, number) {
  const form = new ReminderForm("Remind me of this message");
  form.show(due => {
    form.dialog.close();
    set(world, room, number, String(+due));
  });
}

/** Resolves to the path of the person's conversation with themselves, which the node creates if it
 * is missing. Keeps trying while the form is open. Resolves to "" if the node refuses.
 * @param {LaterWorld} world @param {ReminderForm} form */
async function findOwnRoom({ outbox, say }, form) {
  while (form.dialog.open) {
    /** @type {{room?: string, refused?: string, wait?: number}} */
    const reply = await new Promise(resolve => {
      const again = () => resolve({ wait: AGAIN_MS });
      if (!outbox.ask) again();
      else
        say
          .push("own_room", {}, 3000)
          .receive("ok", resolve)
          .receive("error", again)
          .receive("timeout", again);
    });
    if (reply.room) return reply.room;
    if (reply.refused || Object.keys(reply).length === 0) {
      form.refuse(reply.refused ?? "This node must be upgraded before it can set reminders.");
      break;
    }
    await new Promise(done => {
      setTimeout(done, reply.wait ?? AGAIN_MS);
    });
  }
  return "";
}

/** Asks for a note and its time. The typed command stays a draft until the outbox has the note.
 * @param {LaterWorld} world @param {Omit<TypedCommand, "box">} [typed] */
export function remind(world, typed) {
  const form = new ReminderForm("New reminder");
  const note = addField(form.form, "Note", "textarea");
  const read = readReminder(typed?.rest ?? "", new Date());
  note.value = read.note;
  Ask.add(form.form, "p", "It is kept in your conversation with yourself.");
  form.show(async due => {
    const text = note.value.trim();
    if (!text) return form.refuse("Write what the reminder is about.", note);
    const slow = setTimeout(() => form.refuse("Waiting for the chat. Keep this form open."), 1000);
    const room = await findOwnRoom(world, form);
    clearTimeout(slow);
    if (!room || !form.dialog.open) return; // cancelled, or an earlier click has sent it
    world.outbox.add(room, text, { remind: +due });
    typed?.done();
    form.dialog.close();
  }, read.due);
  if (!note.value) note.focus();
}

let keepsFocus = false;

/** A row loses the focus when it moves or goes. This returns the focus to it, or to its neighbour.
 * @param {LaterWorld} world */
function keepFocus({ hooks }) {
  /** @type {(Element | null | undefined)[]} */
  let places = [];
  keepsFocus = true;
  hooks.beforePatch.push(() => {
    const row = document.activeElement?.closest(".saved > li");
    const next = (row?.nextElementSibling ?? row?.previousElementSibling)?.querySelector("a");
    places = row ? [document.activeElement, next, document.getElementById("later")] : [];
  });
  hooks.afterPatch.push(() => {
    const place = places.find(one => one?.isConnected);
    if (place instanceof HTMLElement && document.activeElement === document.body)
      place.focus({ preventScroll: true });
  });
}

/** @type {{number: number, restore: () => void}[]} the rows marked as done, the newest last */
const finished = [];
const undo = () => finished.pop()?.restore();

addEventListener("keydown", event => {
  const isUndo = (event.ctrlKey || event.metaKey) && !event.shiftKey && event.key === "z";
  const isTyping = document.activeElement?.closest("input, textarea, dialog");
  if (!isUndo || isTyping || !finished.length || !document.querySelector(".on-later")) return;
  event.preventDefault();
  undo();
});

/** Handles a button of the page Later. @param {LaterWorld} world @param {HTMLElement} button */
export function press(world, button) {
  const row = button.closest("li");
  if (!row) return remind(world);
  if (!keepsFocus) keepFocus(world);
  const [, name, number] = row.querySelector("a")?.pathname.split("/") ?? [];
  if (button.dataset.later === "time") return remindOf(world, `/${name}`, +number);
  set(world, `/${name}`, +number, "no");
  const { due = "0" } = button.dataset;
  finished.push({ number: +number, restore: () => set(world, `/${name}`, +number, due) });
}

/** Confirms a change that the cluster has stored.
 * @param {LaterWorld} world @param {Message} message */
export function confirm({ tell }, { text, about }) {
  if (text === "no") tell("Marked as done.");
  else if (text === "0") tell("Saved for later.");
  else tell(`Reminder set for ${describe(new Date(+text))}.`);
  const note = document.querySelector("body > .note");
  if (!note || text !== "no" || finished.at(-1)?.number !== about) return;
  const button = Ask.button(
    note,
    "Undo",
    () => {
      button.remove();
      undo();
    },
    "undo",
  );
  button.ariaKeyShortcuts = "Control+Z";
}
