// The sidebar and a room's head.
const describe = new Describe({ box, outbox });
const notices = new Notices({ store, person, open: room => live.js().patch(room), onFollow: rooms => { if (outbox.ask) say.push("follow", { rooms }); } });
say.on("notice", notice => notices.tell(notice));

const showHead = () => {
  notices.show();
  describe.show();
};
hooks.start.push(showHead);
hooks.joined.push(() => notices.follow());
hooks.params.push(() => ({ from: document.querySelector(".foot b")?.textContent ?? "" }));
hooks.afterPatch.push(showHead);
