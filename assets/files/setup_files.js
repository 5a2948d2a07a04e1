// The files that messages show, and account pictures.
import { fileUrls, hooks, say } from "../connection/app.js";
import { Ask } from "../dialogs/ask.js";
import { FileUrls } from "../connection/file_urls.js";
import { whenLoaded } from "../connection/rare.js";
import { tr } from "../base/words.js";

/** @type {import("./rare_viewer.js").Viewer | undefined} */
let viewer;

// A click opens a picture. A GIF with a still plays in its place after the first click.
document.body.addEventListener("click", event => {
  const shot = /** @type {any} */ (event.target).closest(".shot");
  if (!shot || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  if (shot.matches(".gif")) {
    shot.firstChild.src = fileUrls.of(shot.href);
    return shot.classList.remove("gif");
  }
  whenLoaded("viewer", (/** @type {typeof import("./rare_viewer.js")} */ { Viewer }) => {
    // While the script loaded, a new connection may have replaced the line.
    const shots = /** @type {any[]} */ ([shot, ...document.querySelectorAll(".shot")]);
    const shown = shots.find(one => one.isConnected && one.pathname === shot.pathname);
    if (shown) (viewer ??= new Viewer(fileUrls)).open(shown);
  });
});

// Only iOS has `standalone`. It opens the links of another node in a sheet that can be closed.
document.body.addEventListener("click", event => {
  const link = /** @type {any} */ (event.target).closest("a.file, .viewer a");
  if (!Object(navigator).standalone || !("share" in navigator)) return;
  if (link?.origin !== location.origin) return;
  event.preventDefault();
  whenLoaded("share", (/** @type {typeof import("./rare_share.js")} */ { share }) => share(link));
});

/** A browser plays the sound of a video whose codec it lacks, and reports no error.
 * @param {any} video */
function checkPicture(video) {
  if (video.localName !== "video" || !video.readyState) return;
  const figure = video.closest(".files figure");
  figure?.querySelector("p")?.remove();
  if (!figure?.classList.toggle("no-picture", !video.videoWidth)) return;
  Ask.add(figure, "p",
    tr("This browser plays only the sound. Download the file to see any picture."));
}
for (const type of ["loadedmetadata", "resize"])
  document.addEventListener(type, ({ target }) => checkPicture(target), true);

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
  FileUrls.all().forEach(checkPicture);
});
hooks.joined.push(() => renewFileToken(() => fileUrls.revive()));
hooks.beforeUpdate.push((from, to) => {
  // A picture in a line's head or in a list keeps the URL from which it was loaded.
  const url = from.matches(".ava img, .brief img") && from.getAttribute("src");
  if (url && fileUrls.of(url) === fileUrls.of(to.getAttribute("src") ?? "")) to.setAttribute("src", url);
});
hooks.afterPatch.push(() => {
  fileUrls.pointAll();
  viewer?.check();
});
