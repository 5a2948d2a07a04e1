// Scrolling, and what the reader has seen.
/* exported markUnread */
const log = new Log((id, done, event = "older") => push(event, { id }, done));
const reading = new Reading(state => { if (outbox.ask) say.push("look", state); });
const missed = new Missed();
const days = new Days();
const links = new Links({ nodes: nodes.length ? nodes : [location.origin], serving });
/** @param {string} id */
function markUnread(id) {
  reading.keepUnread();
  push("mark_unread", { id }, () => {});
}

hooks.start.push(() => missed.show(), () => links.show());
hooks.joined.push(() => reading.begin());
hooks.params.push(() => ({
  read: reading.number,
  line: missed.line,
  seen: Number(document.querySelector("#messages")?.lastElementChild?.id.slice(2)) || 0,
}));
hooks.beforePatch.push(() => log.hold());
hooks.afterPatch.push(() => log.restore());
hooks.afterFrame.push(() => {
  log.cut();
  days.show();
  links.show();
  missed.show();
  reading.look();
  log.more();
});
