// Asks the server for notices of mentions, followed rooms and reminders, and passes them on.
import { isChosen } from "../base/device.js";
import { rare } from "../connection/rare.js";
import { hooks, outbox, person, say, store } from "../connection/app.js";
import { Notices } from "./notices.js";
import { links } from "../connection/setup_links.js";

// A new connection gets the reminders that became due after the event with this number.
let reminded = 0;
// The newest event when the connection began. Before its reply, the server sends only older ones.
let joinedAt = Infinity;
/** @param {string[]} rooms */
function onFollow(rooms) {
  if (!outbox.ask) return;
  joinedAt = Infinity;
  say.push("follow", { rooms, reminded }).receive("ok", ({ number }) => {
    joinedAt = number ?? 0;
    reminded ||= joinedAt;
  });
}
export const notices = new Notices({ store, person, open: path => links.open(path), onFollow });
say.on("notice", notice => {
  if (notice.reminder > reminded) reminded = notice.reminder;
  // A new connection gets missed reminders, and the last unread message of each followed room.
  notice.isReplay = notice.reminder <= joinedAt || (notice.ordinary && notice.number <= joinedAt);
  notices.tell(notice);
});
// This event also comes once the page has loaded.
addEventListener("livetea:device", async () => {
  if (isChosen("sound")) notices.ring = (await rare("sound")).ring;
});

// A hidden tab must go on notifying after its release's last node is gone. Reading the permission
// is too slow for each patch.
function loadNotify() {
  if (notices.isAllowed) rare("notify");
}
addEventListener("blur", loadNotify);

hooks.start.push(() => notices.show(), loadNotify);
hooks.joined.push(() => notices.follow());
hooks.afterPatch.push(() => notices.show());
