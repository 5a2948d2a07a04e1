// With accounts, a click on a name or a mention opens a direct conversation.

export class People {
  /** @param {(person: {login?: string, mark?: string}) => void} openDirect */
  constructor(openDirect) {
    document.addEventListener("click", ({ target }) => {
      const name = People.haveAccounts && target instanceof Element && target.closest(":is(#messages, #replies) :is(.who, .mention), .people li");
      if (!name || !getSelection()?.isCollapsed) return;
      if (name.matches(".mention")) openDirect({ mark: name.getAttribute("data-mark") ?? undefined });
      else openDirect({ mark: name.closest("li")?.classList[name.matches(".who") ? 2 : 0] });
    });
  }

  static get haveAccounts() { return !!document.querySelector("[data-account], [href$='/-/settings']"); }
}
