// For screen readers: names the page that has opened, and the senders of messages elsewhere.
import { hooks, say } from "../connection/app.js";
import { Ask } from "../dialogs/ask.js";
import { Recent } from "../base/recent.js";
import { countForYou } from "./setup_attention.js";
import { tr } from "../base/words.js";

const QUIET_MS = 1000; // browsers report changes to screen readers with a delay
const KEPT_MS = 10_000;

const region = Object.assign(Ask.add(document.body, "div", "", "sr"), { id: "announced" });
region.setAttribute("aria-live", "polite");

/** @param {string} sentence */
function announce(sentence) {
  const line = Ask.add(region, "p", sentence);
  setTimeout(() => line.remove(), KEPT_MS);
}

const room = () => document.getElementById("log")?.dataset.room;
const thread = () => document.getElementById("panel")?.dataset.thread;
const heading = () => /** @type {HTMLElement | null} */ (document.querySelector("main h1"));

// ---- old messages ----

// The client keeps the live regions from one room or thread to the next, and fills them again.
const logs = [
  { parts: "#above, #messages", place: room },
  { parts: "#replies", place: () => `${room()} ${thread()}` },
].map(log => ({ ...log, shown: /** @type {string | undefined} */ (""), timer: 0 }));

function keepQuiet() {
  for (const log of logs) {
    const parts = () => document.querySelectorAll(log.parts);
    if (log.place() !== log.shown) {
      log.shown = log.place();
      clearTimeout(log.timer);
      log.timer = setTimeout(() => {
        log.timer = 0;
        for (const part of parts()) part.removeAttribute("aria-live");
      }, QUIET_MS);
    }
    if (log.timer) for (const part of parts()) part.setAttribute("aria-live", "off");
  }
}
hooks.start.push(keepQuiet);
hooks.afterPatch.push(keepQuiet);

// ---- another page ----

const page = () => room() ?? heading()?.textContent;
let named = page();

/** A heading that gets the focus is read anyway. */
function namePage() {
  const title = heading();
  if (!title || named === page()) return;
  named = page();
  region.replaceChildren(); // it may name a room that the reader has lost
  if (document.activeElement === document.body) {
    title.tabIndex = -1;
    title.focus({ preventScroll: true });
  }
  const name = document.title.replace(countForYou() ? /^\(\S+\) (.*? · )?/ : /^\(\S+\) /, "");
  if (document.activeElement !== title) announce(name);
}
// Later, because a message box or a field takes the focus first, and the title changes last.
hooks.placed.push(() => { if (named !== page()) setTimeout(namePage); });
hooks.beforeUpdate.push((from, to) => {
  if (from === document.activeElement && from.matches("h1")) to.setAttribute("tabindex", "-1");
});

// ---- messages elsewhere ----

const told = new Recent(); // the server repeats unread messages on a new connection
say.on("notice", ({ number, reminder, room: path, sender, title = `#${decodeURI(path.slice(1))}` }) => {
  // Translators: "Later" is the page of saved messages.
  if (reminder) return announce(tr("A reminder is due in Later."));
  if (told.has(number)) return;
  told.add(number);
  // The logs announce their own lines, which may come after the notice.
  setTimeout(() => {
    if (document.querySelector(`#m-${number}, #t-${number}`)) return;
    // Translators: a sender, and a room.
    announce(title ? tr("Message from %1$s in %2$s", sender, title) :
      tr("Message from %s", sender));
  }, path === room() ? QUIET_MS : 0);
});
