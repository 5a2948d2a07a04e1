// Shows a picture at full size. Arrow keys, buttons and swipes lead to the other pictures in its
// list of messages. A click zooms. A long screenshot opens zoomed to the width of the window.
import style from "style-viewer";
import { addStyle } from "../base/add_style.js";
import { Ask } from "../dialogs/ask.js";
import { makeCard } from "./card.js";
import { Options } from "../dialogs/options.js";
import { tr } from "../base/words.js";
/** @import { FileUrls } from "../connection/file_urls.js" */

addStyle(style);

export class Viewer {
  /** @param {FileUrls} urls */
  constructor(urls) {
    this.urls = urls;
    /** Closes the dialog if its message was removed. */
    this.check = () => {};
  }

  /** @param {any} first  the link around a picture */
  open(first) {
    const { make } = Options, list = first.closest("ol, ul");
    const bar = make("header", {}), stage = make("div", {}), dialog = make("dialog", { className: "viewer", ariaLabel: tr("Picture") }, bar, stage);
    const title = bar.appendChild(make("p", { role: "status" }));
    let shot = first, x = 0;
    /** @param {number} step */
    const move = step => {
      const all = [...list.querySelectorAll(".shot")], next = all[all.indexOf(shot) + step];
      if (!next) return;
      shot = next;
      const { alt } = shot.firstChild, at = all.indexOf(shot), href = this.urls.of(shot.href, true);
      // Translators: picture 2 of 5.
      const position = tr("%1$s of %2$s", at + 1, all.length);
      title.replaceChildren(make("bdi", {}, alt), make("small", {}, ` ${position}`));
      save.href = href;
      zoom(stage.classList.toggle("long", shot.matches(".long")));
      back.ariaDisabled = String(!at);
      on.ariaDisabled = String(at + 1 === all.length);
      // The card shows if the picture fails, and FileUrls removes it.
      stage.replaceChildren(make("img", { alt, src: this.urls.of(shot.href) }), makeCard(href, alt, shot.dataset.size));
    };
    const zoom = (isOn = !stage.matches(".zoomed")) => {
      magnifier.ariaPressed = String(stage.classList.toggle("zoomed", isOn));
      stage.tabIndex = isOn ? 0 : -1; // so that keys can scroll it
    };
    const back = Ask.button(bar, tr("Previous picture"), () => move(-1), "icon i-chevron-left");
    const on = Ask.button(bar, tr("Next picture"), () => move(1), "icon i-chevron-right");
    const magnifier = Ask.button(bar, tr("Zoom"), () => zoom(), "icon i-zoom-in");
    const save = bar.appendChild(Object.assign(makeCard("", "", ""), { className: "btn", ariaLabel: tr("Download"), title: tr("Download") }));
    const close = Ask.button(bar, tr("Close"), () => dialog.close(), "icon i-x");
    dialog.onkeydown = event => {
      event.stopPropagation(); // the page's own keys must not act behind the dialog
      if (!event.altKey && !stage.matches(".zoomed:focus") && /^Arrow[LR]/.test(event.key)) move(event.key === "ArrowLeft" ? -1 : 1);
    };
    stage.onclick = ({ target }) => (target === stage ? dialog.close() : zoom());
    // Two fingers zoom, and then one finger pans.
    stage.addEventListener("touchstart", ({ touches }) => { x = touches.length > 1 || Number(visualViewport?.scale) > 1 || stage.matches(".zoomed") ? NaN : touches[0].clientX; });
    stage.addEventListener("touchend", ({ changedTouches: [{ clientX }] }) => Math.abs(x - clientX) > 50 && move(Math.sign(x - clientX)));
    dialog.onclose = () => dialog.remove();
    this.check = () => {
      // A new connection may replace all lines.
      if (dialog.open) shot = [...list.querySelectorAll(".shot")].find(one => one.pathname === shot.pathname) ?? dialog.close();
    };
    move(0);
    first.focus({ preventScroll: true }); // closing returns it here; a click in Safari sets none
    document.body.appendChild(dialog).showModal();
    close.focus();
  }
}
