// The last script: connects the page.
document.documentElement.classList.add("scripted");
run(hooks.start);
live.connect();
say.join().receive("ok", () => {
  outbox.ask = ask;
  outbox.send();
  run(hooks.joined);
});
window.liveSocket = live; // for tests and the browser's console
