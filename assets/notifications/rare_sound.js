// Plays the tone for a notice, in one tab only. It is loaded once Sound is chosen.
//
// Each tab that can play writes a claim to local storage, unless it finds one. The tab whose claim
// is still there a moment later plays. Web Locks would be simpler, but they need https.
import { isChosen } from "../base/device.js";
import { Store } from "../base/store.js";
import { playTone, wakeAudio } from "./tone.js";
/** @import { Notice } from "./notices.js" */

const KEY = "livetea-tone";
const CLAIM_MS = 250; // for a claim to reach the other tabs
const BURST_MS = 1000; // notices within this time share a tone

const store = new Store("localStorage");

/** Returns the claim that covers the event with this number, if there is one.
 * @param {number} id @param {number} nowMs */
function claimFor(id, nowMs) {
  const claim = store.getItem(KEY) ?? "";
  const [claimed, atMs] = claim.split(" ").map(Number);
  return claimed === id || Math.abs(nowMs - atMs) < BURST_MS ? claim : undefined;
}

/** Resolves to true if this tab or another one plays the tone. @param {Notice} notice */
export async function ring({ number, reminder, isReplay }) {
  if (isReplay || !isChosen("sound")) return false;
  const id = reminder ?? number;
  const audio = await wakeAudio();
  const nowMs = Date.now();
  const mine = `${id} ${nowMs} ${Math.random()}`;
  if (audio && !claimFor(id, nowMs)) store.setItem(KEY, mine);
  await new Promise(done => {
    setTimeout(done, CLAIM_MS);
  });
  const claim = claimFor(id, nowMs);
  if (audio && claim === mine) playTone(audio);
  // The push with this tag (src/node/push/payload.c) must not make a second sound.
  // Not through `controller`: a page has none if it was loading when the worker was installed.
  const sounded = `livetea ${number}${reminder ? ` reminder-${reminder}` : ""}`;
  if (claim) navigator.serviceWorker?.ready.then(({ active }) => active?.postMessage({ sounded }));
  return !!claim;
}

addEventListener("livetea:toast", event => ring(/** @type {CustomEvent} */ (event).detail));

// Safari plays later only if a click or a key has started the audio once.
const unlocked = new AbortController();
for (const type of ["click", "keydown"]) {
  addEventListener(type, async () => (await wakeAudio()) && unlocked.abort(), {
    capture: true,
    signal: unlocked.signal,
  });
}
