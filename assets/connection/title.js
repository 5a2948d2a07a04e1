// Sets the page's title, which has the number of unread messages.
//
// The stock client sets it in an animation frame. A tab in the background gets none, so its title
// would not change, and each waiting title would keep its whole diff in memory.

/** For the socket's option `decode`: shows a frame's title, and delivers the rest.
 * @param {string} frame @param {(message: any) => void} deliver */
export function decodeAndShowTitle(frame, deliver) {
  const [join_ref, ref, topic, event, payload] = JSON.parse(frame);
  const diff = event === "diff" ? payload : (payload.response?.rendered ?? payload.response?.diff);
  if (diff?.t) {
    const title = diff.t + (document.querySelector("title")?.dataset.suffix ?? "");
    delete diff.t;
    // Later, or the history entry of the room that is being left would get it.
    setTimeout(() => {
      document.title = title;
    });
  }
  deliver({ join_ref, ref, topic, event, payload });
}
