// Ctrl+K opens the list of rooms from any page. Typing there filters the rooms by name.
{
  const field = () => document.getElementById("room");
  const found = new CSSStyleSheet(); // a rule survives the server's updates of the list
  document.adoptedStyleSheets.push(found);

  addEventListener("keydown", event => {
    if ((event.ctrlKey || event.metaKey) && event.key === "k") {
      event.preventDefault();
      if (field()) return field()?.focus();
      /** @type {HTMLElement | null} */ (document.querySelector(".find"))?.click();
    } else if (event.key === "ArrowDown" && field() === event.target) {
      event.preventDefault();
      [...document.querySelectorAll("a")].find(link => link.closest(".list li")?.checkVisibility())?.focus();
    }
  });

  /** @param {string} name */
  const plain = name => name.trim().toLowerCase().replace(/\s+/g, "-");
  /** @param {Element} room */
  const nameOf = room => plain(room.querySelector("bdi")?.textContent ?? "");
  const typed = () => plain(/** @type {HTMLInputElement | null} */ (field())?.value ?? "");

  const show = () => {
    const others = [...document.querySelectorAll(".list li[id]")].filter(room => !nameOf(room).includes(typed()));
    found.replaceSync(others.map(({ id }) => `.list #${CSS.escape(id)} { display: none; }`).join(""));
  };
  document.addEventListener("input", show);
  addEventListener("phx:page-loading-stop", show);

  // With accounts, rooms are in sections, and Enter opens the best match instead of a new room.
  document.addEventListener("submit", event => {
    if (event.target !== document.getElementById("room-form")) return;
    const rooms = [...document.querySelectorAll("section > .list li")];
    const best = rooms.find(room => nameOf(room) === typed()) ?? rooms.find(room => nameOf(room).includes(typed()));
    if (!best) return;
    event.preventDefault();
    event.stopPropagation();
    best.querySelector("a")?.click();
  }, true);
}
