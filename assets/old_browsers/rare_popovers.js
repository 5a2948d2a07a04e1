// Adds what we use of popovers to Safari 16. old_browsers.js loads it only there.

const OPEN = "popover-open",
  { prototype } = HTMLElement;
const opened = () => /** @type {HTMLElement[]} */ ([...document.getElementsByClassName(OPEN)]);
/** @param {any} target @returns {HTMLElement | null} the popover of the button around `target` */
const popoverOf = target =>
  document.getElementById(target.closest("[popovertarget]")?.getAttribute("popovertarget"));
/** @param {any} [target]  the user has acted on it, so its own popover stays */
function dismiss(target) {
  const closing = opened().filter(
    one =>
      one.popover !== "manual" && !(target && (one.contains(target) || one === popoverOf(target))),
  );
  for (const one of closing) one.hidePopover();
  return closing[0];
}

export function addPopovers() {
  document.body.addEventListener("pointerdown", ({ target }) => dismiss(target));
  prototype.showPopover = function () {
    this.togglePopover(true);
  };
  prototype.hidePopover = function () {
    this.togglePopover(false);
  };
  prototype.togglePopover = function (force) {
    const wasOpen = this.classList.contains(OPEN),
      isOpen = Boolean(force ?? !wasOpen);
    if (isOpen === wasOpen) return isOpen;
    const state = { newState: isOpen ? "open" : "closed" };
    const hadFocus = this.matches(":focus-within");
    this.dispatchEvent(Object.assign(new Event("beforetoggle"), state));
    this.classList.toggle(OPEN, isOpen);
    this.dispatchEvent(Object.assign(new Event("toggle"), state));
    /** @type {HTMLElement | null} */
    const next = isOpen
      ? this.querySelector("[autofocus]")
      : document.querySelector(`[popovertarget="${this.id}"]`);
    if (isOpen || hadFocus) next?.focus();
    return isOpen;
  };
  document.addEventListener("click", event => {
    const popover = popoverOf(event.target);
    if (!popover) return;
    event.preventDefault();
    dismiss(event.target);
    popover.togglePopover();
  });
  addEventListener(
    "keydown",
    event => {
      if (event.key === "Escape" && dismiss()) event.stopImmediatePropagation();
    },
    true,
  );
}
