// Reads the time in a command such as "/remind me tomorrow at 3pm to call Bo". The form offers the
// result and the user confirms it. A text whose time is unclear keeps all its words.
import { morningIn } from "./later_times.js";

const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const SPAN = String.raw`in (\d{1,3}|an?) ?(m|mins?|minutes?|h|hours?|days?|weeks?)`;
const DAY = `(?:today|tomorrow|next week|(?:on |next )?(?:${WEEKDAYS.join("|")}))`;
const CLOCK = String.raw`at (noon|\d\d?)(?::([0-5]\d))? ?(am|pm)?`;
const WHEN = `(?<when>${SPAN}|${DAY}(?: ${CLOCK})?|${CLOCK}(?: ${DAY})?)`;
const LEADING = new RegExp(`^${WHEN}(?: (?:to|that|about) |$)`, "i");
const TRAILING = new RegExp(` ${WHEN}$`, "i");
// After these, a time belongs to the note ("slides for Monday") or to a date that we cannot read.
const BINDING = /(?:\b(?:for|about|of|by|from|until|before|after|last|this)|\d\S{0,3})$/i;
const OTHER_DATE = new RegExp(
  String.raw`\b(?:every|tonight|${DAY}|${SPAN}|on (?:the )?\d\w*)\b`,
  "i",
);

/** @param {string} when @param {Date} now */
function daysUntil(when, now) {
  const weekday = when.includes("next week") ? 1 : WEEKDAYS.findIndex(day => when.includes(day));
  if (weekday >= 0) return (weekday + 7 - now.getDay()) % 7 || 7;
  return when.includes("tomorrow") ? 1 : 0;
}

/** "At 3" means the afternoon. Returns NaN for an invalid hour.
 * @param {string} hour @param {string} [half]  "am" or "pm" */
function readHour(hour, half) {
  if (hour === "noon") return 12;
  if (+hour > (half ? 12 : 23)) return NaN;
  if (half) return (+hour % 12) + (half === "pm" ? 12 : 0);
  return /^[1-6]$/.test(hour) ? +hour + 12 : +hour;
}

/** @param {string} when  a match of WHEN, in lower case @param {Date} now */
function readTime(when, now) {
  const [, amount, unit] = when.match(SPAN) ?? [];
  if (unit) {
    const count = amount.startsWith("a") ? 1 : +amount;
    if (/^[dw]/.test(unit)) return morningIn(now, unit[0] === "w" ? 7 * count : count);
    return new Date(+now + count * (unit[0] === "h" ? 3_600_000 : 60_000));
  }
  const due = morningIn(now, daysUntil(when, now));
  const [, hour, minute = "0", half] = when.match(CLOCK) ?? [];
  if (hour) due.setHours(readHour(hour, half), +minute);
  if (due <= now && !when.match(DAY)) due.setDate(due.getDate() + 1);
  return due;
}

/** @param {string} typed  the text after the command @param {Date} now
 * @returns {{note: string, due?: Date}} */
export function readReminder(typed, now) {
  const text = typed.replace(/^me(?:\s+(?:(?:to|that|about)\s+)?|$)/i, "");
  const pattern = LEADING.test(text) ? LEADING : TRAILING;
  const when = pattern.exec(text)?.groups?.when;
  const note = text.replace(pattern, "");
  if (!when || (pattern === TRAILING && (BINDING.test(note) || OTHER_DATE.test(note))))
    return { note: text };
  const due = readTime(when.toLowerCase(), now);
  return due > now ? { note, due } : { note: text };
}
