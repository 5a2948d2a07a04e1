// On an invitation's page, suggests the first word of the name as the login, until the person
// types a login of their own.

/** Letters that have no accent to drop. @type {Record<string, string>} */
const LATIN = {
  ß: "ss", æ: "ae", ø: "o", œ: "oe", đ: "d", ð: "d", þ: "th", ł: "l", ı: "i",
};

/** @param {string} name */
const loginOf = name => name.trim().split(/\s/)[0].toLowerCase().normalize("NFKD")
  .replace(/[^a-z0-9-]/g, letter => LATIN[letter] ?? "").slice(0, 32).replace(/^-+|-+$/g, "");

const [name, login] = /** @type {NodeListOf<HTMLInputElement>} */ (
  document.querySelectorAll("#join-form :is(#name, #login)"));
if (login) {
  let suggested = "";
  const suggest = () => {
    if (login.value === suggested) login.value = suggested = loginOf(name.value);
  };
  name.addEventListener("input", suggest);
  suggest();
}
