// The page's language, for the server and for Intl.

export const language = document.documentElement.lang;

/** For Intl: the page's language, with the browser's region for it. English pages follow the browser,
 * whose language may have no catalog, unless the person has chosen English. */
export const locale =
  language === "en" && !document.getElementById("strips")?.dataset.language
    ? undefined
    : (navigator.languages.find(one => one.startsWith(`${language}-`)) ?? language);

/** With this Accept header, the API's errors come in the page's language. */
export const accept = `application/json;lang=${language}`;
