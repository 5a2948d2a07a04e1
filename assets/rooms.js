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

  const show = () => {
    const text = /** @type {HTMLInputElement | null} */ (field())?.value ?? "";
    const plain = (/** @type {string} */ name) => name.trim().toLowerCase().replace(/\s+/g, "-");
    const others = [...document.querySelectorAll(".list li[id]")].filter(room => !plain(room.querySelector("bdi")?.textContent ?? "").includes(plain(text)));
    found.replaceSync(others.map(({ id }) => `.list #${CSS.escape(id)} { display: none; }`).join(""));
  };
  document.addEventListener("input", show);
  addEventListener("phx:page-loading-stop", show);
}
