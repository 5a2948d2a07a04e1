// Small comforts on the pages about accounts. All their forms also work without this script.
{
  // A reload after a form shows the page, instead of sending the form again.
  history.replaceState(null, "");

  const secret = /** @type {HTMLInputElement | null} */ (document.getElementById("secret"));
  const copy = document.getElementById("copy");
  if (secret && copy) {
    copy.hidden = false;
    secret.select();
    copy.onclick = () => {
      secret.select();
      if (document.execCommand("copy")) copy.textContent = "Copied"; // also works over plain HTTP
    };
  }

  /** Deletes the drafts and unsent messages in this browser. Returns false if the user keeps them. */
  const mayLeave = () => {
    try {
      const keys = Object.keys(localStorage).filter(key => key.startsWith("livetea "));
      const isUnsent = keys.some(key => / (draft|message) /.test(key));
      if (isUnsent && !confirm("You have drafts or messages that are not sent. Signing out deletes them.")) return false;
      for (const key of keys) localStorage.removeItem(key);
    } catch {
      // The user has blocked the storage, so it has nothing.
    }
    return true;
  };

  document.addEventListener("submit", event => {
    const form = /** @type {HTMLFormElement} */ (event.target), { submitter } = event;
    const question = submitter?.dataset.confirm, about = form.closest("li")?.querySelector("b")?.textContent;
    const isWanted = form.matches(".sign-out") ? mayLeave() : !question || confirm(about ? `${about}: ${question}` : question);
    if (submitter?.getAttribute("value") === "find") return;
    // A double click must not send the form twice: the first may have used up its link.
    if (!isWanted || form.ariaBusy) event.preventDefault();
    else form.ariaBusy = "true";
    setTimeout(() => { form.ariaBusy = null; }, 5000);
  });
}
