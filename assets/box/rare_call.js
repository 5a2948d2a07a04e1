// Starts a call at the service in the setting ui.call_url: sends a new link, and opens it.
import { Ask } from "../dialogs/ask.js";
import { Lines } from "../reading/lines.js";
import { tr } from "../base/words.js";
/** @import { Box } from "./box.js" */

/** Anybody with the id can join, so it has 128 random bits. Some services ignore case. */
function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");
}

/**
 * Asks first. The user confirms by following a real link, which no popup blocker stops.
 * @param {string} pattern  a URL that contains "{id}"
 * @param {object} call
 * @param {Box} call.box            its room or thread gets the link
 * @param {string} [call.rest]      what the call is about
 * @param {() => void} [call.done]  called once the message is in the outbox
 */
export function call(pattern, { box, rest = "", done }) {
  const url = pattern.replace("{id}", newId());
  const { room, thread } = box;
  if (!room) return;
  const { host } = new URL(url);
  Ask.show({
    title: tr("Start a call?"),
    quote: rest,
    // Translators: %s is a server's address.
    text: tr(
      "The call opens at %s, and its link is sent here. Anybody with the link can join.",
      host,
    ),
    yes: tr("Start call"),
  });
  const button = /** @type {HTMLElement} */ (
    document.querySelector(".ask:last-child .row > :last-child")
  );
  const link = Object.assign(document.createElement("a"), {
    className: "btn",
    textContent: button.textContent,
    href: url,
    target: "_blank",
    rel: "noopener noreferrer",
  });
  /** @param {MouseEvent} event */
  const start = event => {
    if (event.button > 1) return;
    // Translators: %s is a link. Keep a blank before it, and nothing after it.
    const invitation = tr("Join the call: %s", url);
    box.outbox.add(room, `📞 ${invitation}\n${rest}`.trim(), { thread });
    done?.();
    const log = Lines.scroller(box.lines);
    log?.scrollTo({ top: log.scrollHeight });
    link.closest("dialog")?.close();
  };
  link.addEventListener("click", start);
  link.addEventListener("auxclick", start); // the middle button
  button.replaceWith(link);
  link.focus();
}
