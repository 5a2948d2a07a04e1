// The files that messages show, and account pictures.
import { fileUrls, hooks, say } from "./app.js";
import { FileUrls } from "./file_urls.js";
import { Viewer } from "./viewer.js";

const viewer = new Viewer(fileUrls);

let renewing = 0;
/** Requests a token for files while another node serves the page. @param {() => void} then */
function renewFileToken(then) {
  clearTimeout(renewing);
  if (!fileUrls.base()) return then();
  say.push("file_token", {}).receive("ok", ({ token, seconds }) => {
    fileUrls.token = token;
    clearTimeout(renewing);
    if (seconds) renewing = setTimeout(renewFileToken, seconds * 500, () => fileUrls.pointAll());
    then();
  });
}

hooks.start.push(() => {
  // These failed before the script ran.
  for (const one of FileUrls.all()) if (one.error || (one.complete && one.currentSrc && !one.naturalWidth)) fileUrls.onError(one);
});
hooks.joined.push(() => renewFileToken(() => fileUrls.revive()));
hooks.beforeUpdate.push((from, to) => {
  // A picture in a line's head or in a list keeps the URL from which it was loaded.
  const url = from.matches(".ava img, .brief img") && from.getAttribute("src");
  if (url && fileUrls.of(url) === fileUrls.of(to.getAttribute("src") ?? "")) to.setAttribute("src", url);
});
hooks.afterPatch.push(() => {
  fileUrls.pointAll();
  viewer.check();
});
