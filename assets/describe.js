// The button in a room's head that changes the line describing the room.
/* exported Describe */

class Describe {
  static MAX = 250; // characters

  /** @param {{box: Box, outbox: Outbox}} world */
  constructor({ box, outbox }) {
    this.box = box;
    this.outbox = outbox;
    this.button = document.createElement("button");
    this.button.type = "button";
    this.button.className = "chip describe";
    this.button.textContent = "Describe";
    this.button.title = "Change the line that describes this room";
    this.button.onclick = () => this.ask(document.querySelector(".head .topic")?.textContent ?? "");
  }

  /** Call this after each change of the page. */
  show() {
    const place = document.querySelector("#notify");
    if (place && this.button.parentElement !== place) place.prepend(this.button);
  }

  /** @param {string} value @param {string} [refused] why the last try failed */
  async ask(value, refused) {
    const room = this.box.room ?? "";
    const text = await Ask.show({ title: People.haveAccounts ? "What is this room about?" : `What is #${decodeURIComponent(room.slice(1))} about?`, yes: "Save", refused,
      field: { label: "Description", value, max: Describe.MAX } });
    if (text !== null && (text !== value || refused)) this.outbox.add(room, text, { kind: "room_described" });
  }
}
