// Makes the browser forget the messages that were removed.
import { hooks, outbox, say } from "./app.js";
import { Lines } from "./lines.js";
import { actions, box, boxes } from "./setup_messages.js";
import { notices } from "./setup_shell.js";

/** Deletes all that this browser has of a removed message. @param {number} number */
function forget(number) {
  const wasAbout = boxes.some(one => one.about?.number === number);
  Lines.forget(number);
  for (const one of boxes) one.forget(number);
  notices.forget(number);
  if (wasAbout) actions.tell("That message was removed.");
}

// The server reports removals only in the open room, and only while the page is connected. So the
// page requests each message whose text it holds: after connecting, and then at this interval.
const RECHECK_MS = 60_000;

async function forgetRemoved() {
  const held = new Map([...notices.shown].map(([number, { room }]) => [number, room]));
  for (const { room, about } of box.abouts) if (about.number) held.set(about.number, room);
  for (const { kind, about, room } of outbox.messages) if (about && kind === "message_edited") held.set(about, room);
  for (const [number, room] of held) {
    if (!outbox.ask) return;
    const message = await fetch(`/api/rooms${room}/messages/${number}`).then(answer => answer.json()).catch(() => null);
    if (message?.removed) forget(number);
  }
}
setInterval(forgetRemoved, RECHECK_MS);

hooks.joined.push(forgetRemoved);
say.on("removed", ({ number }) => forget(number));
