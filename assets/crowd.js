// Decides whether a text notifies so many people that the page asks before it sends.
/** @import { Box } from "./box.js" */

const CROWD = 10;

/** Does the text mention the whole room, outside code and addresses?
 * @param {string} text */
const mentionsAll = text =>
  /(?<![\da-z@])@(all|channel|everyone)(?![-._]?[\d\p{Ll}])/iu.test(
    text.normalize("NFKC").replace(/(`+)[^]*?\1|:\/\/\S*/g, " "),
  );

/** Returns the number of people in the room if the box's text calls them all and they are many.
 * Otherwise returns 0. An edit that keeps such a mention notifies nobody again.
 * @param {Box} box */
export function crowdOf({ text, about, isThread, inRoom }) {
  if ((isThread && !inRoom?.checked) || !mentionsAll(text) || mentionsAll(about?.text ?? ""))
    return 0;
  const count = Number(document.querySelector("#member-count, #here")?.textContent?.match(/\d+/));
  return count >= CROWD ? count : 0;
}
