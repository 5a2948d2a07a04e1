// Notices that the history has gone back within one cluster, as when it runs from an old disk. A
// number that the page knows may then belong to another message.
//
// A sighting names the newest message that a page has shown (src/chat/messages/sighting.h). While
// the history has that message, all lower numbers are valid too. So on each connection the page
// asks the node to confirm its sighting, and those that other pages have stored beside their
// drafts. Until then it sends nothing that has a number. If one is gone, it acts as after a
// restore.
import { ask, cluster, clusterKeys, hooks, live, outbox, person, say, store } from "./app.js";
/** @import { Answer, Message } from "./outbox.js" */

const FORMER = "former"; // stands for the lost history, in place of a cluster's id
const AGAIN_MS = 200; // after a question that has failed
const HOLD_MS = 100; // a held message is offered again after this time

const anyPrefix = `${person} sighting `;
const prefix = `${anyPrefix}${cluster} `;
let newest = ""; // this page's sighting
let stored = ""; // the same, as it was last stored
/** @type {Set<string>} this page's sightings from earlier connections, until they are confirmed */
const doubtful = new Set();
let isAsking = false;
let giveUp = () => {}; // ends the wait for an answer
let isRenumbered = false;

/** @param {string} sighting */
const numberOf = sighting => parseInt(sighting, 10) || 0;

function look() {
  for (const list of ["messages", "replies"]) {
    const line = document.getElementById(list)?.lastElementChild;
    const number = Number(line?.id.slice(2));
    if (!line || !(number > numberOf(newest))) continue;
    const at = line.querySelector(":scope > time, :scope > .meta > time")?.getAttribute("datetime");
    const idEnd = /\bc-(\w{8})\b/.exec(line.className)?.[1];
    if (at && idEnd) newest = `${number}-${Date.parse(at) / 1000}-${idEnd}`;
  }
}

/** Another page may send what the user does here. After signing out, nothing is stored. */
function storeNewest() {
  if (!newest || isRenumbered || store.getItem(prefix + newest) !== null) return;
  if (!clusterKeys().length) return;
  store.setItem(prefix + newest, "");
  if (stored !== newest && !doubtful.size) store.removeItem(prefix + stored);
  stored = newest;
}

/** Returns a sighting that the node has yet to confirm, if there is one. */
function nextDoubtful() {
  const others = store.keys(prefix).map(key => key.slice(prefix.length));
  return [...doubtful, ...others.filter(sighting => sighting !== stored)].at(0);
}

/** The newest sighting covers all others that are confirmed. @param {string} sighting */
function accept(sighting) {
  doubtful.delete(sighting);
  if (numberOf(sighting) > numberOf(newest)) newest = sighting;
  if (store.getItem(prefix + sighting) === null) return;
  store.removeItem(prefix + sighting);
  storeNewest();
}

/** The next page drops the numbers of a cluster that is not its own: see rare_renumbered.js. */
function markAsFormer() {
  store.setItem(`${person} cluster ${FORMER}`, "");
  outbox.read();
  for (const message of outbox.messages) {
    if (message.about || message.thread) outbox.keep({ ...message, cluster: FORMER });
  }
  for (const key of store.keys(prefix)) store.removeItem(key);
}

function startAnew() {
  isRenumbered = true;
  outbox.cluster = FORMER;
  markAsFormer();
  hooks.pageHide.push(markAsFormer); // another page may have removed the mark by then
  live.redirect(location.href, null, null);
}

/** @param {string} sighting @returns {Promise<{renumbered?: boolean, wait?: number}>} */
const askAbout = sighting =>
  new Promise(resolve => {
    giveUp = () => resolve({ wait: AGAIN_MS });
    const question = say.push("confirm", { sighting });
    question.receive("ok", resolve).receive("error", giveUp).receive("timeout", giveUp);
  });

async function confirmAll() {
  if (isAsking) return;
  isAsking = true;
  for (let sighting; !isRenumbered && outbox.ask && (sighting = nextDoubtful());) {
    const { renumbered, wait } = await askAbout(sighting);
    if (renumbered) startAnew();
    else if (!wait) accept(sighting);
    else
      await new Promise(done => {
        setTimeout(done, wait);
      });
  }
  isAsking = false;
}

/** Like `ask`, but a message with a number waits until all sightings are confirmed.
 * @param {Message} message @param {number} ms @returns {Promise<Answer | null>} */
export function askWhenConfirmed(message, ms) {
  const hasNumber = message.about || message.thread;
  if (!hasNumber || !(isRenumbered || nextDoubtful())) return ask(message, ms);
  confirmAll();
  return Promise.resolve({ wait: HOLD_MS });
}

for (const key of store.keys(anyPrefix)) {
  if (!key.startsWith(prefix)) store.removeItem(key);
}
for (const type of ["click", "keydown", "input"]) addEventListener(type, storeNewest, true);
live.socket.onOpen(() => {
  if (newest) doubtful.add(newest);
});
say.onError(() => giveUp());
hooks.start.push(look);
hooks.afterPatch.push(look);
hooks.params.push(() => ({ sighting: newest }));
hooks.joined.push(confirmAll);
