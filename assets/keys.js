// The names of keys in shortcuts, on every keyboard layout.

/** The key's Latin letter in lower case, or else its name. A layout with another alphabet reports
 * its own letters, so there the key's position counts. @param {KeyboardEvent} event */
export function latinKey({ key = "", code }) {
  if (/^[a-z/]$/i.test(key)) return key.toLowerCase();
  if (code === "Slash" && /[^ -~]/.test(key)) return "/";
  return /^Key(.)$/.exec(code)?.[1].toLowerCase() ?? key;
}
