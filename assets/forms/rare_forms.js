// Sends the forms of a page that has moved to another node (setup_forms.js).
//
// A form travels there with the drafts, and arrival.js posts it. At another host name the browser
// may have no cookie, so the page first offers the form to its socket (src/pages/say.c).
import { post } from "../connection/carry.js";
import { Upload } from "../files/upload.js";
import { tr } from "../base/words.js";
/** @import { FormsWorld } from "./setup_forms.js" */

export const NO_RESPONSE = tr("The server did not respond. Try again in a moment.");

/** A new name closes the socket before the reply. So the event is repeated after the next join.
 * @param {FormsWorld} world @param {string} event @param {object} payload
 * @returns {Promise<Record<string, any>>} */
export function ask({ say }, event, payload) {
  let listener = 0;
  return new Promise(resolve => {
    const fail = () => resolve({ refused: NO_RESPONSE });
    const push = () =>
      say
        .push(event, payload)
        .receive("ok", resolve)
        .receive("error", fail)
        .receive("timeout", fail);
    listener = say.onError(() => {
      push();
    });
    push();
  }).finally(() => say.off("phx_error", listener));
}

let pictureUrl = "";

/** Resolves to the token of an account's new picture.
 * @param {FormsWorld} world @param {Blob} body */
export function upload(world, body) {
  URL.revokeObjectURL(pictureUrl);
  pictureUrl = URL.createObjectURL(body);
  const way = { base: world.pageAt, ask: ask.bind(null, world, "upload") };
  return new Upload("picture", body, way).send();
}

/** Shows the result beside the form, because no new page comes.
 * @param {HTMLFormElement} form @param {string} deed  its field "do" @param {string} [error] */
function show(form, deed, error) {
  for (const old of document.querySelectorAll("#form-page p.said[role]")) old.remove();
  const said = Object.assign(document.createElement("p"), {
    textContent: error ?? tr("Saved."),
    className: error ? "said bad" : "said",
    role: error ? "alert" : "status",
  });
  said.style.setProperty("margin-top", "1rem");
  (form.closest("ul") ?? form).after(said);
  said.scrollIntoView({ block: "nearest" });
  form.ariaBusy = null;
  if (deed === "picture") document.getElementById("picture-said")?.replaceChildren();
  if (error) return;
  if (deed === "add-emoji") {
    form.reset();
    form.upload.value = "";
  }
  if (deed === "end-session" || deed === "remove-emoji") form.closest("li")?.remove();
  if (deed.endsWith("picture")) form.querySelector(".ava img")?.remove();
  if (deed === "picture") {
    // FileUrls would change the address of a picture that has not loaded yet.
    const picture = Object.assign(new Image(), { src: pictureUrl, alt: "" });
    picture.onload = () => form.querySelector(".ava")?.append(picture);
  }
}

/** @param {FormsWorld} world @param {HTMLFormElement} form
 * @param {HTMLButtonElement | null} button */
export async function send(world, form, button) {
  /** @type {Record<string, string>} */
  const fields = Object.fromEntries(/** @type {any} */ (new FormData(form)));
  if (button?.name) fields[button.name] = button.value;
  const { pathname, search } = new URL(form.action),
    back = pathname + search;
  const node = (await world.isHomeReady()) || world.pageAt();
  if (form.method === "get") return world.load(node, `${pathname}?${new URLSearchParams(fields)}`);
  deliver(world, { node, back, fields }, error => show(form, fields.do, error));
}

/** Posts fields to the path `back`. Calls `onReply` if the socket took them, so no new page comes.
 * @param {FormsWorld} world
 * @param {{node: string, back: string, fields: Record<string, string>}} to
 * @param {(error?: string) => void} onReply */
export async function deliver(world, { node, back, fields }, onReply) {
  if (node === location.origin) return post(node, fields, back);
  if (new URL(node).hostname !== location.hostname || !world.firstNodes.includes(node)) {
    const room = /^\/-\/rooms(\/[^?]+)/.exec(back)?.[1];
    const { number, exists, refused, wait } = await ask(world, "form", { fields, room });
    if (wait) return onReply(NO_RESPONSE);
    if (number || exists || refused) return onReply(refused);
  }
  world.leaveFor(node, { back }, { form: fields });
}
