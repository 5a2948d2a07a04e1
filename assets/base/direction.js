// The direction of texts that no node has rendered, such as drafts. See
// src/pages/message/direction.h.

const RIGHT_TO_LEFT = /[\u0590-\u08ff]/g;

/** Gives an element the direction of most letters, without those of mentions, links and code.
 * @template {HTMLElement} E @param {E} element @param {string} text */
export function direct(element, text) {
  const letters = text.replace(/(`+)[^]*?\1|([@#]|https?:|www\.)\S*|\P{L}/gu, "");
  const others = letters.replace(RIGHT_TO_LEFT, "");
  element.style.direction = letters.length > 2 * others.length ? "rtl" : "";
  element.style.unicodeBidi = letters && text.match(RIGHT_TO_LEFT) ? "isolate" : "";
  return element;
}

/** Drops the direction marks that a node puts before lines. @param {Node | null} node */
export const unmarked = node => (node?.textContent ?? "").replace(/^[\u200e\u200f]/gm, "");
