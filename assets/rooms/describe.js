// Changes the line that describes a room, from the buttons in its head.
import { unmarked } from "../base/direction.js";
import { Ask } from "../dialogs/ask.js";
import { tr } from "../base/words.js";
/** @import { Box } from "../box/box.js" */
/** @import { Outbox } from "../connection/outbox.js" */

export class Describe {
  static MAX = 250; // characters

  /** @param {{box: Box, outbox: Outbox}} world */
  constructor({ box, outbox }) {
    this.box = box;
    this.outbox = outbox;
    document.addEventListener("click", ({ target }) => {
      if (!(target instanceof Element && target.closest(".head .describe"))) return;
      const topic = /** @type {HTMLElement | null} */ (document.querySelector(".head .topic"));
      topic?.focus(); // the dialog closes the popover, so it could not give the focus back
      this.ask(unmarked(topic));
    });
  }

  /** @param {string} value @param {string} [refused] why the last try failed */
  async ask(value, refused) {
    const room = this.box.room ?? "";
    const text = await Ask.show({ title: document.querySelector("[data-account]") ? tr("What is this room about?") :
      // Translators: %s is a room.
      tr("What is #%s about?", decodeURIComponent(room.slice(1))), yes: tr("Save"), refused,
      field: { label: tr("Description"), value, max: Describe.MAX } });
    if (text !== null && (text !== value || refused)) this.outbox.add(room, text, { kind: "room_described" });
  }
}
