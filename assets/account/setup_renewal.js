// A session of a provider lapses after a day, and only a page load renews it. If somebody is at the
// page in that moment, the load waits until they click, or no longer look at it (rooms/reload.js).
import { live, offerSignIn } from "../connection/app.js";
import { links } from "../connection/setup_links.js";
import { resume } from "../connection/setup_session.js";
import { attention } from "../reading/setup_reading.js";
import { tr } from "../base/words.js";

const CHECK_MS = 200;
const ASLEEP_MS = 150_000; // without a new token; then the person has only just come to the page
const UNATTENDED_MS = 600_000; // without input; such a screen must go on showing new messages

const isSeen = () => !document.hidden && Date.now() - attention.inputAt < UNATTENDED_MS;

const redirect = live.redirect.bind(live);
live.redirect = async (to, ...rest) => {
  await Promise.resolve(); // the client gets a refusal before setup_session.js does
  const wasAsleep = Date.now() - resume.renewedAt > ASLEEP_MS;
  if (!resume.hasLapsed || wasAsleep || !isSeen()) return redirect(to, ...rest);
  live.socket.disconnect();
  offerSignIn(tr("Your login has ended. What you typed is kept."));
  const timer = setInterval(() => {
    if (isSeen() && !links.wish) return;
    clearInterval(timer);
    redirect(links.wish?.path || to, ...rest);
  }, CHECK_MS);
};
