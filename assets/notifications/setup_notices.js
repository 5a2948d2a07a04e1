// Asks the server for notices of mentions, followed rooms and reminders, and passes them on.
import { hooks, outbox, person, say, store } from "../connection/app.js";
import { Notices } from "./notices.js";
import { links } from "../connection/setup_links.js";

// A new connection gets the reminders that became due after the event with this number.
let reminded = 0;
/** @param {string[]} rooms */
function onFollow(rooms) {
  if (!outbox.ask) return;
  say.push("follow", { rooms, reminded }).receive("ok", ({ number }) => {
    reminded ||= number ?? 0;
  });
}
export const notices = new Notices({ store, person, open: path => links.open(path), onFollow });
say.on("notice", notice => {
  if (notice.reminder > reminded) reminded = notice.reminder;
  notices.tell(notice);
});

hooks.start.push(() => notices.show());
hooks.joined.push(() => notices.follow());
hooks.afterPatch.push(() => notices.show());
