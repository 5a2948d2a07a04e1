// Scheduled messages: their form, and the buttons of their rows (src/pages/scheduled.h).
//
// A request goes through the outbox, which repeats it with one id until a node has answered. So a
// text is always in exactly one place: the draft, the outbox or the chat. If the node refuses it,
// setup_later.js returns it to the draft.
import { Ask } from "../dialogs/ask.js";
import { commandIn } from "../box/commands.js";
import { crowdHere, isMeant, strayCommand, unseenCrowd } from "./doubts.js";
import { KeptFields } from "./kept_fields.js";
import { Options } from "../dialogs/options.js";
import { labelled } from "./own_form.js";
import { PollFields, readPoll } from "./poll_fields.js";
import { TimeForm } from "./time_form.js";
import { tr } from "../base/words.js";
/** @import { Box } from "../box/box.js" */
/** @import { Message } from "../connection/outbox.js" */
/** @import { LaterWorld } from "./setup_later.js" */
/** @import { Partner } from "./time_form.js" */
/** @import { Doubts } from "./doubts.js" */

/** @typedef {{room: string, thread?: number, isOwn?: boolean}} Place  `isOwn` marks the user's
 *   conversation with themselves, which takes times over a year ahead */

const DAY_NAMES = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const AHEAD_MAX_MS = 366 * 86_400_000;
const ROWS_MAX = 5;
const TEXT_MAX = 60_000; // bytes of JSON; a frame has little more

const { make } = Options;

/** @param {Date} date */
const isFar = date => +date > Date.now() + AHEAD_MAX_MS;
const ownZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;
/** Returns the minutes since midnight, in the browser's zone. @param {Date} date */
const minuteOf = date => 60 * date.getHours() + date.getMinutes();

/** Adds a request to the outbox.
 * @param {LaterWorld} world @param {string} room @param {string} text
 * @param {Partial<Message>} more */
export function request({ outbox, tell }, room, text, more) {
  outbox.add(room, text, more);
  if (!outbox.ask) tell(tr("This will be saved when the connection is back."));
}

/** Returns why the text or the form's time cannot be scheduled, or "".
 * @param {string} text @param {TimeForm} form @param {boolean} isOwn */
function check(text, { due }, isOwn) {
  const max = Number(document.getElementById("room-head")?.dataset.max);
  if (!text) return tr("The message is empty.");
  if ([...text].length > max || new Blob([JSON.stringify(text)]).size > TEXT_MAX)
    return tr("This text is too long for one message.");
  return !isOwn && isFar(due) ? tr("A message can be scheduled up to a year ahead.") : "";
}

/** Schedules a text for the form's time and days. Returns its error, or "".
 * @param {LaterWorld} world @param {TimeForm} form @param {Place} place @param {string} typed
 * @param {Partial<Message>} [more]  for an edit */
export function schedule(world, form, { room, thread, isOwn = false }, typed, more = {}) {
  const text = typed.replace(/^[\r\n]+/, "").trimEnd();
  const problem = check(text, form, isOwn);
  if (problem) return problem;
  const fields = { due: form.due.toISOString() };
  const repeat = form.days.map(day => DAY_NAMES[day]);
  // The node's rules for the zone may differ, so it must not derive the time of day from `due`.
  const minute = `${minuteOf(form.due)}`;
  if (repeat.length) Object.assign(fields, { repeat, time_zone: ownZone(), minute });
  const draft = thread ? `${room}#${thread}` : room;
  const message = { kind: "schedule_set", thread, draft, ...more };
  request(world, room, text, { ...message, fields: { ...fields, ...more.fields } });
  return "";
}

/** @param {DOMStringMap | undefined} data @returns {Partner | undefined} */
const partnerIn = ({ partner = "", partnerZone } = {}) =>
  partnerZone ? { name: partner, zone: partnerZone } : undefined;

/** Opens the form for a message. A poll gets its own fields, which write their text into `area`.
 * @param {LaterWorld} world @param {string} text
 * @param {Partial<import("./time_form.js").Parts> & {doubts: (text: string) => Doubts}} parts
 * @param {(form: TimeForm, text: string) => string | Promise<string>} save */
export function askMessage(world, text, parts, save) {
  const area = make("textarea", { name: "text", value: text, dir: "auto" });
  area.rows = Math.min(Math.max(text.split("\n").length, 2), ROWS_MAX);
  const read = readPoll(text);
  const poll = read && new PollFields(read);
  poll?.onChange(() => {
    area.value = poll.text;
  });
  const content = [
    ...(poll?.elements ?? [labelled(tr("Message"), area)]),
    ...(parts.content ?? []),
  ];
  // Translators: "Schedule" is a verb, on the button of the form Send later.
  const all = { title: tr("Send later"), yes: tr("Schedule"), ...parts, content, canRepeat: true };
  const form = new TimeForm(world, all, async () => {
    const { value } = area;
    const problem = poll?.check();
    if (problem) return problem;
    const isWanted = await isMeant(parts.doubts(value), value, all.yes);
    // The user may have typed or cancelled while the node was asked.
    return isWanted && form.dialog.open && area.value === value ? save(form, value) : null;
  });
  if (!text) area.focus();
  return { form, area, field: poll ?? area };
}

/** Returns what a scheduled message could not keep of the box's draft, or "". @param {Box} box */
function obstacleIn({ chosen, about, inRoom }) {
  if (chosen.all.length) return tr("A message with files cannot be sent later.");
  if (about) return tr("A quote cannot be sent later. Cancel it, or reply in the thread.");
  return inRoom?.checked ? tr("A reply that is sent later cannot also go to the room.") : "";
}

/** Offers to schedule a box's draft. @param {LaterWorld} world @param {Box} box */
export async function sendLater(world, box) {
  const { place } = box;
  await box.paste.pending;
  await box.formatKeys.pending;
  if (place !== box.place) return;
  box.area?.dispatchEvent(new Event("sending")); // rare_format.js completes its marks
  const { text, key, room = "", thread, isThread } = box;
  // Their own forms can schedule.
  if (!box.isEditing && /^\/(poll|remind)$/i.test(commandIn(text) ?? "")) return box.submit();
  if (obstacleIn(box)) return world.tell(obstacleIn(box));
  const done = () => {
    if (box.store.getItem(key) === text) box.store.removeItem(key);
    box.write();
    box.area?.focus({ preventScroll: true });
  };
  const partner = partnerIn(document.getElementById("send-later")?.dataset);
  const doubts = (/** @type {string} */ typed) => [
    strayCommand(typed),
    crowdHere(world, typed, room, isThread),
  ];
  askMessage(world, text, { partner, done, doubts }, (form, typed) =>
    schedule(world, form, { room, thread }, typed),
  ).form.keep(box, `later ${place}`, text);
}

/** Returns how many days the browser's date is ahead of a zone's, from 0 to 6.
 * @param {Date} date @param {string} timeZone */
function daysAhead(date, timeZone) {
  const name = date.toLocaleDateString("en", { weekday: "short", timeZone }).toLowerCase();
  return (date.getDay() - DAY_NAMES.indexOf(name) + 7) % 7;
}

/** The form shows a repeat in the browser's zone. It keeps its own, unless its times are changed.
 * @param {LaterWorld} world @param {DOMStringMap} row */
function edit(world, row) {
  const { id = "", room = "", text = "", zone = "", minute = "0" } = row;
  const start = new Date(Number(row.due));
  const stored = [1, 2, 3, 4, 5, 6, 0].filter((_, bit) => Number(row.days) & (1 << bit));
  const days = stored.map(day => (day + daysAhead(start, zone)) % 7).sort();
  const thread = Number(row.thread) || undefined;
  const doubts = (/** @type {string} */ typed) => [
    strayCommand(typed, text),
    unseenCrowd(world, typed, text, !!thread),
  ];
  const parts = { title: tr("Edit scheduled message"), yes: tr("Save"), start, days, doubts };
  const opened = askMessage(world, text, { ...parts, partner: partnerIn(row) }, (form, typed) => {
    const fields = { replaces: id };
    const keepsClock = days.length > 0 && minuteOf(form.due) === minuteOf(start);
    if (keepsClock && `${form.days.sort()}` === `${days}`)
      Object.assign(fields, { repeat: stored.map(day => DAY_NAMES[day]), time_zone: zone, minute });
    else if (keepsClock && zone === ownZone()) Object.assign(fields, { minute });
    const more = typed === text ? { fields, draft: undefined } : { fields };
    return schedule(world, form, { room, thread, isOwn: isFar(start) }, typed, more);
  });
  // The next time of a repeat moves on by itself, which does not outdate an edit.
  const origin = [text, row.days, zone, days.length ? minute : row.due].join("\n");
  opened.form.keep(world.boxes[0], `edit ${id}`, origin);
  opened.field.focus();
}

/** Handles a button of a scheduled message's row.
 * @param {LaterWorld} world @param {DOMStringMap} row @param {string} deed */
export async function change(world, row, deed) {
  const { id = "", text } = row;
  if (deed === "edit") return edit(world, row);
  if (deed === "cancel") {
    const title = tr("Delete this scheduled message?");
    const question = {
      title,
      quote: text,
      text: tr("It will not be sent, and its text is deleted."),
    };
    if ((await Ask.show({ ...question, yes: tr("Delete"), isBad: true })) === null) return;
    new KeptFields(world.boxes[0], `edit ${id}`).forget();
  }
  const kind = `schedule_${deed}`;
  if (!world.outbox.messages.some(one => one.kind === kind && one.fields?.id === id))
    request(world, "", "", { kind, fields: { id } });
}

/** Returns the sentence for a request that the cluster has stored.
 * @param {LaterWorld} world @param {Message} message */
export function confirmation({ shortTime }, { kind, fields }) {
  if (kind === "schedule_now") return tr("The message is being sent.");
  if (kind === "schedule_cancel") return tr("The message will not be sent.");
  if (kind === "schedule_resume") return tr("The message is scheduled again.");
  // Translators: %s is a time, perhaps after a date.
  return tr("Scheduled for %s.", shortTime(new Date(`${fields?.due}`)));
}
