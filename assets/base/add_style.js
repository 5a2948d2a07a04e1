// Rarely used scripts bring their own styles (docs/decisions/0028).

/** Its rules come after those of the stylesheet. @param {string} text */
export function addStyle(text) {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(text);
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
}
