// Stops the chat's scripts in a browser that is too old, so that its forms work. Also adds what we
// use of popovers to Safari 16. styles/old_browsers.css has the other half of both.

if (getComputedStyle(document.documentElement).getPropertyValue("--too-old")) {
  throw new Error("This browser is too old for the live page.");
}

const OPEN = "popover-open", { prototype } = HTMLElement;
const opened = () => /** @type {HTMLElement[]} */ ([...document.getElementsByClassName(OPEN)]);
/** @param {any} target @returns {HTMLElement | null} the popover of the button around `target` */
const popoverOf = target =>
  document.getElementById(target.closest("[popovertarget]")?.getAttribute("popovertarget"));
/** @param {any} [target]  the user has acted on it, so its own popover stays */
function dismiss(target) {
  const closing = opened().filter(one =>
    one.popover !== "manual" && !(target && (one.contains(target) || one === popoverOf(target))));
  for (const one of closing) one.hidePopover();
  return closing[0];
}

/** Keeps a popover open when the server updates it. @param {Element} from @param {Element} to */
export function keepOpen(from, to) {
  if (from.classList.contains(OPEN)) to.classList.add(OPEN);
}

// Before iOS 18.3, a tap closes even a built-in popover only if the page has such a listener.
document.body.addEventListener("pointerdown", ({ target }) => dismiss(target));

if (!Object.hasOwn(prototype, "popover")) {
  Object.defineProperty(prototype, "popover", {
    get() { return this.getAttribute("popover"); },
    set(value) { this.setAttribute("popover", value); },
  });
  prototype.showPopover = function () { this.togglePopover(true); };
  prototype.hidePopover = function () { this.togglePopover(false); };
  prototype.togglePopover = function (force) {
    const wasOpen = this.classList.contains(OPEN), isOpen = Boolean(force ?? !wasOpen);
    if (isOpen === wasOpen) return isOpen;
    const state = { newState: isOpen ? "open" : "closed" };
    const hadFocus = this.matches(":focus-within");
    this.dispatchEvent(Object.assign(new Event("beforetoggle"), state));
    this.classList.toggle(OPEN, isOpen);
    this.dispatchEvent(Object.assign(new Event("toggle"), state));
    /** @type {HTMLElement | null} */
    const next = isOpen ? this.querySelector("[autofocus]")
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
  addEventListener("keydown", event => {
    if (event.key === "Escape" && dismiss()) event.stopImmediatePropagation();
  }, true);
}
