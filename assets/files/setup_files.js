// The files that messages show, and account pictures.
import { fileUrls, hooks, say } from "../connection/app.js";
import { FileUrls } from "../connection/file_urls.js";
import { rare, whenLoaded } from "../connection/rare.js";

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

/** @param {any} video */
function checkPicture(video) {
  if (video.localName !== "video" || !video.readyState) return;
  if (!video.videoWidth || video.closest(".no-picture"))
    rare("unplayable").then(({ explainPicture }) => explainPicture(video));
}
for (const type of ["loadedmetadata", "resize"])
  document.addEventListener(type, ({ target }) => checkPicture(target), true);

// Without a connection the script comes late. By then the file has another chance.
fileUrls.giveUp = async media => {
  const { retried } = fileUrls;
  const { offerDownload } = await rare("unplayable");
  if (retried === fileUrls.retried) offerDownload(media, fileUrls);
  else fileUrls.load(media);
};

let renewing = 0;

/** @param {{token: string, seconds: number}} reply */
function takeFileToken({ token, seconds }) {
  fileUrls.token = token;
  clearTimeout(renewing);
  if (seconds) renewing = setTimeout(renewFileToken, seconds * 500, () => fileUrls.pointAll());
}

/** Requests a token for files while another node serves the page. @param {() => void} then */
function renewFileToken(then) {
  clearTimeout(renewing);
  if (!fileUrls.base()) return then();
  say.push("file_token", {}).receive("ok", reply => {
    takeFileToken(reply);
    then();
  });
}

// If a node's clock jumps, the token ends before it is due for renewal. A token that is still valid
// stays, because another one restarts the files that are loading.
fileUrls.checkToken = () => {
  const { token } = fileUrls;
  if (!fileUrls.base() || !token) return;
  say.push("file_token", { token }).receive("ok", reply => {
    if (!reply.has_ended || token !== fileUrls.token) return;
    takeFileToken(reply);
    fileUrls.revive();
  });
};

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
