// The chat's pages: the build bundles this module and its imports as /assets/app.js.
//
// The modules below add listeners and hooks, which run in this order. So each of them imports only
// earlier ones. All other modules do nothing when they are loaded.
import { keepOpen } from "./old_browsers.js";
import "./copy.js";
import "./times.js";
import { ask, cluster, clusterKeys, hooks, live, outbox, person, run, say, wake } from "./app.js";
import "./setup_session.js";
import "./setup_links.js";
import { markUnread } from "./setup_reading.js";
import "./setup_messages.js";
import "./setup_notices.js";
import "./setup_shell.js";
import "./setup_attention.js";
import "./setup_leaving.js";
import "./setup_lines.js";
import "./setup_removed.js";
import "./setup_choosers.js";
import "./setup_people.js";
import "./setup_files.js";
import "./setup_forms.js";
import "./setup_me.js";
import "./setup_later.js";
import "./setup_installed.js";
import "./setup_push.js";

import { Directory } from "./directory.js";
import { Emoji } from "./emoji.js";
import { Lines } from "./lines.js";
import { rare } from "./rare.js";
import { Reading } from "./reading.js";
import { Wake } from "./wake.js";

document.documentElement.classList.add("scripted");
hooks.beforeUpdate.push(keepOpen);
run(hooks.start);
if (cluster && clusterKeys().length > 1) {
  rare("renumbered").then(({ dropNumbers }) => dropNumbers(outbox, person))
    .finally(() => live.connect());
} else live.connect();
say.join().receive("ok", () => {
  outbox.ask = ask;
  outbox.send();
  run(hooks.joined);
});

// Only for tests and the browser's console.
Object.assign(window, {
  liveSocket: live,
  livetea: { markUnread, outbox, rare, wake, Directory, Emoji, Lines, Reading, Wake },
});
