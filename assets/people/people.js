// With accounts, a click on a name, a face or a mention opens that person's card.

const NAMES = ":is(#messages, #replies) :is(.who, .mention[data-mark], .m > .ava), .people li";

export class People {
  /** @param {(person: {login?: string, mark?: string}) => void} openCard */
  constructor(openCard) {
    /** @type {Element | null} had the focus before the card */
    this.opener = null;
    document.addEventListener("click", event => {
      const { target } = event;
      if (!People.haveAccounts || !(target instanceof Element)) return;
      const name = target.closest(`[data-person], ${NAMES}`);
      if (!name || !getSelection()?.isCollapsed) return;
      event.preventDefault();
      if (!document.getElementById("card")) this.opener = document.activeElement;
      openCard(People.whoIs(name));
    }, true);
    // Escape closes the card before anything below it.
    addEventListener("keydown", event => {
      const close = document.querySelector("#card [phx-click=close_card]");
      if (event.key !== "Escape" || !(close instanceof HTMLElement)) return;
      event.stopImmediatePropagation();
      event.preventDefault();
      close.click();
    }, true);
  }

  /** Call this after each change of the page. */
  returnFocus() {
    if (!this.opener || document.getElementById("card")) return;
    if (document.activeElement !== document.body) return;
    if (this.opener instanceof HTMLElement) this.opener.focus({ preventScroll: true });
    this.opener = null;
  }

  /** @param {Element} name */
  static whoIs(name) {
    const { person: login, mark } = /** @type {HTMLElement} */ (name).dataset;
    if (login) return { login };
    return { mark: mark ?? name.closest("li")?.classList[name.matches("li") ? 0 : 2] };
  }

  static get haveAccounts() { return !!document.querySelector("[data-account], [href$='/-/settings']"); }
}
