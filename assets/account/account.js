// Small comforts on the pages about accounts. Except for choosing a picture, all their forms also
// work without this script.
// A reload after a form shows the page, instead of sending the form again.
import "./login_hint.js";
import { Scaler } from "../files/scaler.js";
import { mayLeave } from "./sign_out.js";
import { upload } from "./upload_picture.js";
import { tr } from "../base/words.js";

history.replaceState(null, "");

for (const id of ["configuration", "secret"]) {
  const secret = /** @type {HTMLInputElement | HTMLTextAreaElement | null} */ (document.getElementById(id));
  const copy = secret?.nextElementSibling;
  if (!secret || !(copy instanceof HTMLButtonElement)) continue;
  copy.hidden = false;
  if (secret.autofocus) {
    secret.select(); // which keeps autofocus from scrolling to it
    secret.scrollIntoView({ block: "center" });
  }
  copy.onclick = () => {
    secret.select();
    if (document.execCommand("copy")) copy.textContent = tr("Copied"); // also works over plain HTTP
  };
}

/** Uploads the middle of a picture as a small square. Resolves to the upload's token, or rejects
 * with a sentence. @param {File} file */
const uploadPicture = async file => {
  const whole = await createImageBitmap(file).catch(() => { throw new Error(tr("This browser cannot read that file as a picture. Choose a JPEG or PNG.")); });
  // Scale first: browsers disagree about cropping a photo that its metadata rotates.
  const small = Scaler.draw(whole, 1024), { width, height } = small, side = Math.min(width, height);
  const body = await Scaler.scale(await createImageBitmap(small, (width - side) >> 1, (height - side) >> 1, side, side), 256, "image/webp");
  return upload(body);
};

const chooser = /** @type {HTMLInputElement | null} */ (document.getElementById("picture-file"));
const [choose, save, said] = ["choose-picture", "save-picture", "picture-said"].map(id => document.getElementById(id));
if (chooser && choose && save && said) {
  choose.hidden = false;
  choose.onclick = () => chooser.click();
  chooser.onchange = async () => {
    const file = chooser.files?.[0];
    if (!file || !chooser.form) return;
    said.classList.remove("bad");
    said.textContent = tr("Sending your picture…");
    try {
      chooser.form.upload.value = await uploadPicture(file);
      save.click();
    } catch (error) {
      said.classList.add("bad");
      said.textContent = /** @type {Error} */ (error).message;
    }
    chooser.value = "";
  };
}

/** @type {HTMLFormElement | undefined} */
let posted;

// This listener captures, so that it runs before those of a live page around the forms.
addEventListener("submit", event => {
  const form = /** @type {HTMLFormElement} */ (event.target), { submitter } = event;
  if (!form.closest(".forms, .door")) return;
  posted = form;
  // A wide spreadsheet would exceed the limit of a request, and only words with an @ count.
  const box = form.emails;
  if (box?.value.length > 6000) box.value = box.value.split(/[\s,;]/).filter((/** @type {string} */ word) => word.includes("@")).join("\n");
  const question = submitter?.dataset.confirm, about = submitter?.closest("li")?.querySelector("b")?.textContent;
  const heading = tr("%s?", submitter?.textContent?.trim() ?? ""), text = about ? `${about}: ${question}` : question;
  const isWanted = form.matches(".sign-out") ? mayLeave() : !question || confirm(`${heading}\n\n${text}`);
  // A double click must not send the form twice: the first may have used up its link.
  if (!isWanted || form.ariaBusy) event.preventDefault();
  else form.ariaBusy = "true";
  setTimeout(() => { form.ariaBusy = null; }, 5000);
}, true);

// The service worker reports a form that has reached no node.
const failure = Object.assign(document.createElement("p"), { className: "said bad", role: "alert",
  textContent: tr("The server did not respond. Try again in a moment.") });
new BroadcastChannel("livetea-form").onmessage = () => {
  if (!posted) return;
  posted.ariaBusy = null;
  posted.after(failure);
  failure.scrollIntoView({ block: "nearest" });
};
