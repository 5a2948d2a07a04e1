// All standard emoji by name, and the dialog that chooses one. The list comes over the WebSocket
// when it is first needed, because the node that served the page may be gone by then.
import { Box } from "./box.js";
import { Chooser } from "./chooser.js";
import { Options } from "./options.js";
import { Reactions } from "./reactions.js";
/** @import { Choice } from "./options.js" */
/** @import { Store } from "./store.js" */

/** @typedef {{plain: string, names: string[], words: string, light: string, group: string, isDrawn: boolean}} EmojiEntry */

export class Emoji {
  /** @type {{store: Store, person: string, request: (event: string, payload: object) => Promise<any>}} */
  static world;
  /** @type {EmojiEntry[]} empty until it is loaded */
  static all = [];
  /** @type {Promise<void> | undefined} */
  static loading;
  static TONES = ["", "🏻", "🏼", "🏽", "🏾", "🏿"];

  /** Leaves the list empty if there is no connection. The next call then tries again. */
  static load() {
    return Emoji.loading ??= Emoji.world.request("emoji", {}).then((/** @type {{groups?: string[][]}} */ { groups }) => {
      if (!groups) return Emoji.loading = undefined;
      // A device that lacks a version of Unicode draws its first emoji as a box, or as two emoji.
      const pen = document.createElement("canvas").getContext("2d"), width = (/** @type {string} */ text) => pen?.measureText(text).width || 1;
      /** @type {Record<string, boolean>} */
      const versions = { "": true };
      Emoji.all = groups.flatMap(([group, ...lines]) => lines.map(line => {
        // src/tools/emoji.c describes the fields.
        const [plain, names, words = "", light = "", version = ""] = line.split("|");
        return { plain, names: names.split(" "), words, light, group, isDrawn: versions[version] ??= Math.abs(width(plain) / width("🤖") - 1) < 0.15 };
      }));
    });
  }

  /** @returns {{tone: string, recent: string[]}} the skin tone, and the names of the last emoji */
  static get habits() { return JSON.parse(Emoji.world.store.getItem(`${Emoji.world.person} emoji`) ?? '{"tone":"","recent":[]}'); }

  /** @param {{tone?: string, recent?: string[]}} changes */
  static keep(changes) { Emoji.world.store.setItem(`${Emoji.world.person} emoji`, JSON.stringify({ ...Emoji.habits, ...changes })); }

  /** Remembers an emoji as recent, and returns it. @param {Choice} choice */
  static use({ label, value }) {
    Emoji.keep({ recent: [...new Set([label.slice(1, -1), ...Emoji.habits.recent])].slice(0, 16) });
    return value;
  }

  /** @param {EmojiEntry} entry @param {string} tone @returns {Choice} */
  static choice({ plain, light, names }, tone, name = names[0]) {
    const value = tone && light ? light.replaceAll("🏻", tone) : plain;
    return { value, sign: value, label: `:${name}:` };
  }

  /** The emoji with exactly this name. @param {string} name */
  static named(name) {
    const entry = Emoji.all.find(({ names }) => names.includes(name));
    return entry && Emoji.choice(entry, Emoji.habits.tone, name);
  }

  /** The emoji that match, best first. @param {string} typed @param {number} least  see Options.rank */
  static find(typed, least) {
    const { tone, recent } = Emoji.habits, wanted = Options.fold(typed), parts = wanted.split(" ");
    return Options.best(Emoji.all.filter(({ isDrawn }) => isDrawn).map(entry => {
      const ranks = entry.names.map(name => Math.max(Options.rank(name, wanted), Options.rank(name, parts.join("")))), best = Math.max(...ranks);
      const name = entry.names[ranks.indexOf(best)], words = `${entry.names.join(" ")} ${entry.words}`;
      const choice = Emoji.choice(entry, tone, name);
      const rank = [entry.plain, choice.value].some(one => Reactions.isSame(one, typed)) ? 4 : best > 1 ? best : parts.every(part => Options.rank(words, part) > 1) ? 1.6 : best;
      return { ...choice, rank: rank && rank + (recent.includes(name) ? 0.4 : 0) };
    }), ({ rank }) => rank, least);
  }

  /** The recent emoji, and then all in their groups. */
  static browse() {
    const { tone, recent } = Emoji.habits, all = Emoji.all.filter(({ isDrawn }) => isDrawn);
    return [...Options.best(recent.flatMap(name => Emoji.named(name) ?? []), () => 1).map((choice, i) => ({ ...choice, group: i ? "" : "Recent" })),
      ...all.map((entry, i) => ({ ...Emoji.choice(entry, tone), group: entry.group === all[i - 1]?.group ? "" : entry.group }))];
  }

  /** Opens the chooser beside an element. Resolves to null if the user closes it.
   * @param {Element} anchor @returns {Promise<string | null>} */
  static choose(anchor) {
    const { make } = Options, place = anchor.getBoundingClientRect();
    return new Promise(resolve => {
      const options = new Options("emoji", "Emoji", choice => {
        dialog.close();
        resolve(Emoji.use(choice));
      });
      const field = Chooser.field(options, "Search emoji"), groups = make("nav", { ariaLabel: "Groups" }), said = make("span", {}, "Loading…");
      const tones = make("select", { ariaLabel: "Skin tone" }, ...["Default", "Light", "Medium-light", "Medium", "Medium-dark", "Dark"]
        .map((name, i) => make("option", { value: Emoji.TONES[i], selected: Emoji.TONES[i] === Emoji.habits.tone }, `✋${Emoji.TONES[i]} ${name}`)));
      const show = async () => {
        await Emoji.load();
        const typed = field.value.trim().replace(/^:|:$/g, "");
        said.role = "status";
        said.textContent = Emoji.all.length ? "No emoji has that name." : "Waiting for the connection…";
        options.show(typed ? Emoji.find(typed, 1).slice(0, 200) : Emoji.browse());
        groups.replaceChildren(...options.choices.flatMap(({ group, value }, at) => !group || group === "Recent" ? [] : make("button", {
          title: group, ariaLabel: group, tabIndex: -1, onmousedown: (/** @type {Event} */ event) => event.preventDefault(), onclick: () => {
            options.move(at);
            options.rows[at].previousElementSibling?.scrollIntoView();
          } }, value)));
        if (!Emoji.all.length && dialog.open) setTimeout(show, 1000);
      };
      options.onSelect = ({ value, label }) => Object.assign(said, { role: null, textContent: `${value} ${label}` });
      field.oninput = show;
      tones.onchange = () => {
        Emoji.keep({ tone: tones.value });
        show();
      };
      const head = Chooser.head(field);
      // On a phone, the keyboard would cover the emoji.
      head.lastElementChild?.toggleAttribute("autofocus", Box.isTouched());
      const dialog = Chooser.open("emoji", "Choose an emoji", [head, groups, options.list, make("footer", {}, said, tones)],
        event => event.target === field && options.onKey(event, true));
      const { offsetWidth: width, offsetHeight: height } = dialog, above = place.top - height - 6;
      dialog.style.setProperty("--x", `${Math.max(8, Math.min(place.right, innerWidth - 8) - width)}px`);
      dialog.style.setProperty("--y", `${Math.max(8, above > 8 ? above : Math.min(place.bottom + 6, innerHeight - height - 8))}px`);
      dialog.addEventListener("close", () => resolve(null));
      show();
    });
  }
}
