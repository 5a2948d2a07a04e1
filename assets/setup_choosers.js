// Lists to choose from, and keys that are typed while a page opens.
const early = new Early(keys => box.type(keys));
new People({
  findLogin: text => new Promise(resolve => {
    if (!outbox.ask) return resolve({});
    say.push("complete", { text }).receive("ok", resolve).receive("timeout", () => resolve({}));
  }),
  openDirect: person => push("direct", person, () => {}),
});

hooks.afterFrame.push(() => early.show());
