// The form on /-/emoji. It uploads the chosen picture, and then posts the upload's token.
import { Scaler } from "../files/scaler.js";
import { upload } from "./upload_picture.js";
import { tr } from "../base/words.js";

const BYTES_MAX = 256 * 1024; // as in src/chat/accounts/items.h
const SIDE_MAX = 1024;
const SIDE_SCALED = 128;

/** A photo is drawn anew, which also drops its location. A picture that may be animated is not.
 * @param {File} file @returns {Promise<Blob>} */
async function prepare(file) {
  const picture = await createImageBitmap(file).catch(() => {
    throw new Error(tr("This browser cannot read that file as a picture. Choose a JPEG or PNG."));
  });
  const fits = file.size <= BYTES_MAX && Math.max(picture.width, picture.height) <= SIDE_MAX;
  if (fits && /^image\/(png|gif|webp)$/.test(file.type)) return file;
  const head = await file.slice(0, 256).text();
  if (/^GIF8|ANIM|acTL/.test(head))
    throw new Error(
      tr("An emoji is a PNG, JPEG, WebP or GIF of up to 256 KiB and 1024 pixels a side."),
    );
  return Scaler.scale(picture, SIDE_SCALED, "image/png");
}

/** @param {File} file */
const nameOf = file =>
  file.name
    .replace(/\.[^.]*$/, "")
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}_+-]+/gu, "_");

/** @param {HTMLFormElement} form */
function start(form) {
  const [chooser, name, token] = ["#emoji-file", "#emoji-name", "[name=upload]"].map(
    selector => /** @type {HTMLInputElement} */ (form.querySelector(selector)),
  );
  const said = /** @type {HTMLElement} */ (document.getElementById("emoji-said"));
  let suggested = "";
  chooser.onchange = () => {
    const file = chooser.files?.[0];
    token.value = said.textContent = "";
    chooser.required = true;
    document.querySelector("#form-page p.said[role]")?.remove(); // it is about the last one
    if (file && name.value === suggested) name.value = suggested = nameOf(file);
  };

  let isSending = false;
  // The click comes before the listeners that take a form to another node. Enter clicks, too.
  form.querySelector("button")?.addEventListener("click", async event => {
    const file = chooser.files?.[0];
    if (token.value || !file || !form.checkValidity()) return;
    event.preventDefault();
    if (isSending) return;
    isSending = true;
    said.classList.remove("bad");
    said.textContent = tr("Sending your picture…");
    try {
      token.value = await upload(await prepare(file));
      said.textContent = "";
      form.requestSubmit();
    } catch (error) {
      said.classList.add("bad");
      said.textContent = /** @type {Error} */ (error).message;
    }
    isSending = false;
  });
}

const form = document.getElementById("emoji-form");
if (form instanceof HTMLFormElement) start(form);
