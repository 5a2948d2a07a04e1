// Links within the chat lead to the node that serves the page now, because the node in their
// address may be gone. They open in the same tab, and those to messages without a page load.
// A click on a message's time puts its link into the address bar.
import { Places } from "./places.js";

export class Links {
  /**
   * @param {object} world
   * @param {string[]} world.nodes                 origins of all nodes
   * @param {() => string} world.serving           origin of the node that serves the page now
   * @param {(path: string) => boolean} world.open  returns false if the browser must load the page
   */
  constructor({ nodes, serving, open }) {
    this.nodes = nodes;
    this.serving = serving;
    this.open = open;
    for (const type of ["click", "auxclick", "contextmenu"]) document.addEventListener(type, event => this.direct(event), true);
    // On the body, it runs before setup_reading.js takes a link to another node.
    document.body.addEventListener("click", event => this.onClick(event));
  }

  /** Returns the link within the chat that was clicked. FileUrls has those to files.
   * @param {Event} event */
  link({ target }) {
    const link = /** @type {HTMLAnchorElement | null} */ (target instanceof Element ? target.closest("a[href]") : null);
    return link && this.nodes.includes(link.origin) && !link.closest(".files, .viewer") ? link : null;
  }

  /** @param {Event} event */
  direct(event) {
    const link = this.link(event);
    // The client opens the first kind over its connection. The second stays on the page.
    if (!link || link.hasAttribute("data-phx-link") || link.getAttribute("href")?.startsWith("#")) return;
    link.target = "";
    if (link.origin !== this.serving()) link.href = this.serving() + link.pathname + link.search + link.hash;
  }

  /** @param {MouseEvent} event */
  onClick(event) {
    const { target } = event, item = target instanceof HTMLTimeElement && target.closest("#messages > li");
    if (item) history.replaceState(history.state, "", `/${location.pathname.split("/")[1]}/${item.id.slice(2)}`);
    const link = this.link(event), hasKey = event.ctrlKey || event.metaKey || event.shiftKey;
    if (!link || hasKey || event.defaultPrevented || link.hasAttribute("data-phx-link") || link.getAttribute("href")?.startsWith("#")) return;
    if ([Places.MESSAGE, Places.PANEL].some(path => path.test(link.pathname)) && this.open(link.pathname)) event.preventDefault();
  }
}
