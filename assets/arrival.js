// The page that brings drafts from another node (carry.js): stores them, and goes on.
import { unpack, VISITOR_PARCEL } from "./carry.js";
import { Store } from "./store.js";
/** @import { Parcel } from "./carry.js" */

const link = /** @type {HTMLAnchorElement | null} */ (document.getElementById("arrival"));
if (link) {
  const store = new Store("localStorage");
  /** @type {Parcel} */
  const parcel = JSON.parse(link.dataset.drafts ?? "");
  if (parcel.name) {
    const older = JSON.parse(store.getItem(VISITOR_PARCEL) ?? "{}");
    if (older.name === parcel.name) parcel.items = { ...older.items, ...parcel.items };
    store.setItem(VISITOR_PARCEL, JSON.stringify(parcel));
  } else {
    unpack(store, parcel.person, parcel.items);
  }
  // Back must lead to the chat at this node, because the other one may be gone. A page keeps its
  // entry in the history only if it is left after its load.
  const { href } = link;
  if (!parcel.from) location.replace(href);
  else addEventListener("pageshow", ({ persisted }) => setTimeout(() => {
    if (persisted) return location.reload();
    history.replaceState(null, "", parcel.from);
    location.assign(href);
  }));
}
