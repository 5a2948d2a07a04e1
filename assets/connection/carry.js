// Takes drafts and unsent messages to another node, whose origin has a storage of its own.
//
// They travel in a form, and the node returns them in a page only if that form came from one of our
// origins (src/site/forms.c). So no link can bring any. docs/decisions/0033 has the reasons.
//
// The key "PERSON away" notes where they went. The next page here fetches them (rare_parcel.js).
import { DEVICE_KEY } from "../base/device.js";
import { tr } from "../base/words.js";
/** @import { Store } from "../base/store.js" */

/**
 * @typedef {object} Parcel
 * @property {string} person   prefix of its owner's keys in the store
 * @property {string} [name]   its owner is a visitor, who has another id on each host
 * @property {string} [from]   path of the page that Back must lead to
 * @property {Record<string, string>} [form]  fields to post to the page that is opened
 * @property {string | null} [device]  the choices under "This device", if any were made
 * @property {string} [returnTo]  an origin that wants its owner's drafts back
 * @property {Record<string, string>} items  by their keys, without that prefix
 */

const FORM_MAX = 56_000; // bytes of items; a node takes a form of 64 KiB

/** The key of a visitor's parcel, until they have given their name at the new node. */
export const VISITOR_PARCEL = "livetea-parcel";

/** Without its files, a message can only be shown at another node. @param {string} stored */
function withoutFiles(stored) {
  const { parts, ...message } = JSON.parse(stored);
  // Translators: "This" is an unsent message, and %s a server's address.
  const refused = tr("This waits with its files until you open %s again.", location.host);
  return JSON.stringify(parts && !message.files ? { ...message, refused } : message);
}

/** Returns the form's field "drafts". Items that do not fit into the form stay here.
 * @param {Store} store @param {Omit<Parcel, "items">} label
 * @param {boolean} isSure  the node has just responded, so the drafts are deleted here */
export function pack(store, label, isSure) {
  const start = `${label.person} `;
  /** @type {Parcel["items"]} */
  const items = {};
  let room = FORM_MAX;
  for (const key of store.keys(start)) {
    const name = key.slice(start.length), [kind] = name.split(" ");
    if (kind === "cluster" || kind === "sighting") items[name] = ""; // drafts need these
    if (kind === "folded") items[name] = store.getItem(key) ?? "";
    if (!["about", "draft", "form", "message"].includes(kind)) continue;
    const stored = store.getItem(key) ?? "", isMessage = kind === "message";
    const value = isMessage ? withoutFiles(stored) : stored;
    const size = String(new URLSearchParams({ [name]: JSON.stringify(value) })).length + 20;
    if (size > room) continue;
    room -= size;
    items[name] = value;
    // A message also stays here until a node confirms it. The cluster takes its id only once.
    const message = isMessage && JSON.parse(stored);
    if (message && !message.refused) {
      store.setItem(key, JSON.stringify({ ...message, isTried: true, isCarried: true }));
    } else if (isSure && !message.parts) {
      addEventListener("pagehide", () => store.getItem(key) === stored && store.removeItem(key));
    }
  }
  return JSON.stringify({ ...label, items, device: store.getItem(DEVICE_KEY) });
}

/** Stores a parcel's items. A draft that is there already gets the new one as further lines.
 * @param {Store} store @param {string} person @param {Parcel["items"]} items */
export function unpack(store, person, items) {
  for (const [name, value] of Object.entries(items)) {
    const key = `${person} ${name}`, old = store.getItem(key);
    if (old === null || name === "folded") store.setItem(key, value);
    else if (name.startsWith("draft ") && !old.includes(value))
      store.setItem(key, value.includes(old) ? value : `${old}\n${value}`);
  }
}

/** @param {string} tag @param {object} values */
export const make = (tag, values) => Object.assign(document.createElement(tag), values);

/** The page's referrer policy would hide its origin, and then another node refuses its forms. */
export function revealOrigin() {
  document.head.append(make("meta", { name: "referrer", content: "origin" }));
}

/** Posts a form to a node.
 * @param {string} node @param {Record<string, string>} fields */
export function post(node, fields, path = "/session") {
  const form = make("form", { action: node + path, method: "post" });
  form.setAttribute("aria-busy", "true"); // holds back the client's redirects: see overrides.js
  for (const [name, value] of Object.entries(fields)) {
    form.append(make("input", { type: "hidden", name, value }));
  }
  revealOrigin();
  /** @type {HTMLFormElement} */ (document.body.appendChild(form)).submit();
}
