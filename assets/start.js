// The chat's pages: the build bundles this module and its imports as /assets/app.js.
//
// The modules below add listeners and hooks, which run in this order. So each of them imports only
// earlier ones. All other modules do nothing when they are loaded.
import "./forms/setup_double_click.js";
import { keepOpen } from "./old_browsers/old_browsers.js";
import "./messages/copy.js";
import "./base/times.js";
import { cluster, clusterKeys, hooks, live, outbox, person, run, say, store, wake } from "./connection/app.js";
import "./connection/setup_session.js";
import { visitorName } from "./connection/setup_links.js";
import { askWhenConfirmed } from "./connection/setup_sightings.js";
import { markUnread } from "./reading/setup_reading.js";
import "./messages/setup_messages.js";
import "./notifications/setup_notices.js";
import "./rooms/setup_shell.js";
import "./rooms/setup_name.js";
import "./notifications/setup_attention.js";
import "./rooms/setup_leaving.js";
import "./rooms/setup_reload.js";
import "./messages/setup_lines.js";
import "./messages/setup_removed.js";
import "./messages/setup_drafts.js";
import "./rooms/setup_choosers.js";
import "./people/setup_people.js";
import "./files/setup_files.js";
import "./forms/setup_forms.js";
import "./account/setup_me.js";
import "./account/setup_renewal.js";
import "./later/setup_later.js";
import "./installed/setup_installed.js";
import "./notifications/setup_push.js";

import { Directory } from "./people/directory.js";
import { Emoji } from "./emoji/emoji.js";
import { Expected } from "./messages/expected.js";
import { findReady, nodes } from "./connection/connection.js";
import { Lines } from "./reading/lines.js";
import { rare } from "./connection/rare.js";
import { Reading } from "./reading/reading.js";
import { Reload } from "./rooms/reload.js";
import { VISITOR_PARCEL } from "./connection/carry.js";
import { Wake } from "./connection/wake.js";

document.documentElement.classList.add("scripted");
hooks.beforeUpdate.push(keepOpen);

function start() {
  run(hooks.start);
  if (cluster && clusterKeys().length > 1) {
    rare("renumbered").then(({ dropNumbers }) => dropNumbers(outbox, person))
      .finally(() => live.connect());
  } else live.connect();
}

if (store.getItem(VISITOR_PARCEL) || store.getItem(`${person} away`)) {
  const world = { outbox, person, hooks, nodes, findReady };
  rare("parcel").then(({ takeParcel }) => takeParcel(world, visitorName())).finally(start);
} else start();
say.join().receive("ok", () => {
  outbox.ask = askWhenConfirmed;
  outbox.send();
  run(hooks.joined);
});

// Only for tests and the browser's console.
Object.assign(window, {
  liveSocket: live,
  livetea: { markUnread, outbox, rare, wake, Directory, Emoji, Expected, Lines, Reading, Reload, Wake },
});
