// Stops the chat's scripts in a browser that is too old, so that its forms work. Also adds what we
// use of popovers to Safari 16. old_browsers.css has the other half of both.
import { rare } from "../connection/rare.js";

if (getComputedStyle(document.documentElement).getPropertyValue("--too-old")) {
  throw new Error("This browser is too old for the live page.");
}

const OPEN = "popover-open", { prototype } = HTMLElement;

/** Keeps a popover open when the server updates it. @param {Element} from @param {Element} to */
export function keepOpen(from, to) {
  if (from.classList.contains(OPEN)) to.classList.add(OPEN);
}

// Before iOS 18.3, a tap closes even a built-in popover only if the page has such a listener.
document.body.addEventListener("pointerdown", () => {});

if (!Object.hasOwn(prototype, "popover")) {
  Object.defineProperty(prototype, "popover", {
    get() { return this.getAttribute("popover"); },
    set(value) { this.setAttribute("popover", value); },
  });
  prototype.togglePopover = () => false; // completion may call it before the script is here
  rare("popovers").then(({ addPopovers }) => addPopovers());
}
