// Interprets key events on any keyboard layout.

/** The key's Latin letter in lower case, or else its name. A layout with another alphabet reports
 * its own letters, so there the key's position counts. @param {KeyboardEvent} event */
export function latinKey({ key = "", code }) {
  if (/^[a-z/]$/i.test(key)) return key.toLowerCase();
  if (code === "Slash" && /[^ -~]/.test(key)) return "/";
  return /^Key(.)$/.exec(code)?.[1].toLowerCase() ?? key;
}

/** Does this key write or paste text while no field has the focus? Then the text is meant for the
 * message box. @param {KeyboardEvent} event */
export function isLost(event) {
  const { target, key } = event;
  if (!(target instanceof Element) || target.closest("input:not([name=in_room]), textarea, dialog"))
    return false;
  const hasModifier =
    (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
  if (hasModifier) return latinKey(event) === "v" && !event.altKey;
  return key.length === 1 && key !== " ";
}
