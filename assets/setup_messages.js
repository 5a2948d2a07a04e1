// Writing messages, and what people can do with them.
const box = new Box({ store, person, outbox, onTyping: () => { if (outbox.ask) say.push("typing", {}); } });
const actions = new Actions({ box, outbox, markUnread, source: number => new Promise(resolve => {
  if (!outbox.ask) return resolve(undefined);
  say.push("source", { room: box.room, number }).receive("ok", ({ text }) => resolve(text)).receive("timeout", () => resolve(undefined));
}) });
say.on("removed", ({ number }) => forget(number));
outbox.onChange = () => box.show();
outbox.onRefused = (message, sentence) => {
  if (message.kind === "room_described") describe.ask(message.text, sentence);
  else actions.refused(message, sentence);
};

/** Deletes all that this browser has of a removed message. @param {number} number */
function forget(number) {
  const wasAbout = box.about?.number === number;
  Lines.forget(number);
  box.forget(number);
  notices.forget(number);
  if (wasAbout) actions.tell("That message was removed.");
}

// The server reports removals only in the open room, and only while the page is connected. So the
// page requests each message whose text it holds: after connecting, and then at this interval.
const RECHECK_MS = 60_000;

async function forgetRemoved() {
  const held = new Map([...notices.shown].map(([number, { room }]) => [number, room]));
  for (const { room, about } of box.abouts) held.set(about.number, room);
  for (const { kind, about, room } of outbox.messages) if (about && kind === "message_edited") held.set(about, room);
  for (const [number, room] of held) {
    if (!outbox.ask) return;
    const message = await fetch(`/api/rooms${room}/messages/${number}`).then(answer => answer.json()).catch(() => null);
    if (message?.removed) forget(number);
  }
}
setInterval(forgetRemoved, RECHECK_MS);

const showBox = () => {
  box.settle();
  box.show();
};
hooks.start.push(showBox);
hooks.joined.push(forgetRemoved);
hooks.afterPatch.push(showBox);
// A message that has the focus keeps it, and with it the place of somebody without a mouse.
hooks.beforeUpdate.push((from, to) => { if (from === document.activeElement && from.matches("#messages > li")) to.setAttribute("tabindex", "-1"); });
