// Clears a person's data in this browser when they sign out.
import { tr } from "../base/words.js";

const LEAVE_MS = 2000; // the longest wait for the push service

/** Deletes the drafts and unsent messages in this browser. Returns false if the user keeps them. */
export const mayLeave = () => {
  try {
    const keys = Object.keys(localStorage).filter(key => key.startsWith("livetea "));
    const isUnsent = keys.some(key => / (draft|message) /.test(key));
    if (
      isUnsent &&
      !confirm(tr("You have drafts or messages that are not sent. Signing out deletes them."))
    )
      return false;
    for (const key of keys) localStorage.removeItem(key);
    indexedDB.deleteDatabase("livetea"); // the bytes of unsent files
  } catch {
    // The user has blocked the storage, so it has nothing.
  }
  return true;
};

/** Clears the number on the app's icon, and waits briefly for the end of the push subscription.
 * @param {Promise<unknown>} unsubscribed */
export const endPushes = unsubscribed =>
  Promise.race([
    Promise.allSettled([unsubscribed, navigator.clearAppBadge?.()]),
    new Promise(done => {
      setTimeout(done, LEAVE_MS);
    }),
  ]);
