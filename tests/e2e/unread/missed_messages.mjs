// Missed messages and how people notice them: counts, the "New" line, notifications.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };

describe('missed messages', () => {
  let cluster, browser, one, two;
  let rooms = 0;

  before(async () => {
    [cluster, browser] = await Promise.all([Cluster.start({ nodes: 3, options: ['--chat-rate', '0'] }), Browser.start({ reusesTabs: true })]);
    [one, two] = cluster.nodes;
  }, limit);
  after(() => tearDown(browser, cluster), { timeout: deadline(30_000) });

  const freshRoom = () => `room-${++rooms}`;
  const post = (room, text) => one.post(room, text, { sender: 'Maja' });
  async function fill(room, count) {
    for (let i = 1; i <= count; i++) await post(room, `message ${i}`);
  }
  const enter = (room, { node = one, ...rest } = {}) => browser.visit(node.url, `/${room}`, { name: 'Kari', ...rest });

  const hasTitle = (tab, title) => until(`the title is ${title}`, async () => {
    const is = (await tab.title).replace(/ - Live Tea$/, '');
    if (is === title) return true;
    throw new Error(is);
  });
  /* Returns the number on a link, or '' if there is none. Styles generate it. */
  const badge = (tab, selector) => tab.page.locator(`${selector} .count`).evaluate(element => {
    if (getComputedStyle(element).display === 'none') return '';
    return getComputedStyle(element, '::before').content.replaceAll('"', '');
  });
  const shows = (tab, selector, count) => until(`${selector} shows ${count || 'no badge'}`, async () => {
    const is = await badge(tab, selector);
    if (is === count) return true;
    throw new Error(is);
  });
  /* Returns the texts below a "New" line. */
  const newLines = tab => tab.page.locator('#messages').evaluate(list => [...list.children]
    .filter(item => getComputedStyle(item, '::before').content === '"New"').map(item => item.querySelector('.body').lastChild.textContent));
  const hasLine = (tab, ...texts) => until(`the line stands above ${texts.join() || 'nothing'}`, async () => {
    const are = await newLines(tab);
    if (are.join() === texts.join()) return true;
    throw new Error(are.join());
  });
  /* Imitates switching to another tab and back. */
  const turn = (tab, isHidden) => tab.page.evaluate(hidden => {
    Object.defineProperty(document, 'hidden', { configurable: true, get: () => hidden });
    document.dispatchEvent(new Event('visibilitychange'));
  }, isHidden);
  /* Waits until all nodes know that the person has read everything. */
  const isRead = tab => Promise.all(cluster.nodes.map(node => until(`${node.name} counts nothing`, async () => {
    const answer = await tab.context.request.get(`${node.url}/`);
    return /<title[^>]*>Rooms/.test(await answer.text());
  })));

  /* This test must be the first one. */
  test('the first message of a new chat is new to people who opened its room before', limit, async () => {
    const room = freshRoom(), a = await enter(room);
    await a.page.locator('.side .brand').click();
    await hasTitle(a, 'Rooms');
    await post(room, 'first');
    await shows(a, `.list a:visible[href="/${room}"]`, '1');
    await a.close();
  });

  test('a person who closed the tab sees on another node what is new, and where to start reading', limit, async () => {
    const [tea, ops, strange] = [freshRoom(), freshRoom(), freshRoom()];
    for (const room of [tea, ops, strange]) await fill(room, 3);
    const a = await enter(tea);
    await a.page.locator(`.side a[href="/${ops}"]`).click();
    await a.sees('message 3');
    await hasTitle(a, `#${ops}`);
    await isRead(a);
    await a.page.close();

    for (const text of ['first', 'second']) await post(tea, text);
    for (const room of [ops, strange]) await post(room, 'third');
    await cluster.level();
    const b = await browser.visit(two.url, '/', { like: a });
    await hasTitle(b, '(3) Rooms');
    await shows(b, `.list a:visible[href="/${tea}"]`, '2');
    await shows(b, `.list a:visible[href="/${ops}"]`, '1');
    await shows(b, `.list a:visible[href="/${strange}"]`, '');
    await b.page.locator(`.list a:visible[href="/${tea}"]`).click();
    await hasLine(b, 'first');
    await hasTitle(b, `(1) #${tea}`);
    await shows(b, `.side a[href="/${tea}"]`, '');
    await shows(b, `.side a[href="/${ops}"]`, '1');
    await hasLine(b, 'first');
    await b.say('I am back');
    await hasLine(b);
    await b.page.close();
  });

  test('messages seen for less than a second count as read, however the person leaves', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    for (const room of [here, there]) await fill(room, 1);
    const a = await enter(there);
    const ways = [() => a.page.locator(`.side a[href="/${there}"]`).click(), () => a.page.goBack()];
    for (const [i, leave] of ways.entries()) {
      await a.page.locator(`.side a[href="/${here}"]`).click();
      await hasTitle(a, `#${here}`);
      for (const text of ['one', 'two', 'three']) await post(here, `${text} ${i}`);
      await a.sees(`three ${i}`);
      await a.drawn();
      await leave();
      await hasTitle(a, `#${there}`);
      await isRead(a);
    }
    await a.close();
  });

  test('a newcomer has missed nothing', limit, async () => {
    const room = freshRoom();
    await fill(room, 3);
    const a = await enter(room);
    await a.sees('message 3');
    await hasTitle(a, `#${room}`);
    assert.deepEqual(await newLines(a), []);
    await a.close();
  });

  test('messages in a room that was empty, or opened in a background tab, are new', limit, async () => {
    const [empty, full] = [freshRoom(), freshRoom()];
    await fill(full, 2);
    const a = await enter(empty), b = await browser.tab({ like: a });
    await b.page.addInitScript(() => Object.defineProperty(document, 'hidden', { configurable: true, get: () => true }));
    await b.open(`${one.url}/${full}`);
    await hasTitle(b, `#${full}`);
    await a.page.locator('.side .brand').click();
    await hasTitle(a, 'Rooms');
    for (const room of [empty, full]) await post(room, 'first');
    await shows(a, `.list a:visible[href="/${empty}"]`, '1');
    await shows(a, `.list a:visible[href="/${full}"]`, '1');
    await hasLine(b, 'first');
    await a.page.locator(`.list a:visible[href="/${empty}"]`).click();
    await hasLine(a, 'first');
    for (const tab of [a, b]) await tab.page.close();
  });

  test('the first message of a room is not new for somebody who sees it come', limit, async () => {
    const [empty, other] = [freshRoom(), freshRoom()];
    const a = await enter(empty);
    // The report that it was seen comes after the new lists, as it does on a slow connection.
    await a.page.evaluate('livetea.Reading.EVERY_MS = 60_000');
    await a.say('first');
    await post(other, 'elsewhere');
    await a.page.locator(`.side a[href="/${other}"]`).waitFor();
    assert.deepEqual(await newLines(a), []);
    await a.close();
  });

  test('a mention counts in a room that the person never opened', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    await fill(there, 2);
    const a = await enter(here);
    await post(there, 'Tea for @Kari');
    await post(there, 'In the kitchen');
    await hasTitle(a, `(2) 1 for you · #${here}`);
    await a.page.locator(`.side a[href="/${there}"]`).click();
    await hasLine(a, '@Kari'); // the last part of the text
    await a.close();
  });

  test('a removed message is not unread, on any node and after a restart', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    for (const room of [here, there]) await fill(room, 2);
    const a = await enter(there);
    await hasTitle(a, `#${there}`);
    await a.page.locator(`.side a[href="/${here}"]`).click();
    await hasTitle(a, `#${here}`);
    const removed = [await post(there, 'too early'), await post(there, 'never mind')];
    for (const [i, { number }] of removed.entries()) {
      await hasTitle(a, `(${2 - i}) #${here}`);
      assert.equal((await cluster.cli(['remove', there, `${number}`])).code, 0);
    }
    await hasTitle(a, `#${here}`);
    await shows(a, `.side a[href="/${there}"]`, '');

    await two.kill();
    await two.start().ready();
    const b = await browser.visit(two.url, '/', { like: a });
    await hasTitle(b, 'Rooms');
    await post(there, 'there is tea');
    for (const [tab, title] of [[a, `#${here}`], [b, 'Rooms']]) await hasTitle(tab, `(1) ${title}`);
    await b.page.locator(`.list a:visible[href="/${there}"]`).click();
    await hasLine(b, 'there is tea');
    for (const tab of [a, b]) await tab.page.close();
  });

  test('a long list of names mentions everybody', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    const a = await enter(here, { name: 'Kari Nordmann' });
    await post(there, `${Array.from({ length: 20 }, (_, i) => `@Guest ${i + 1}`).join(', ')} and @Kari Nordmann: welcome!`);
    await hasTitle(a, `(1) 1 for you · #${here}`);
    await a.close();
  });

  test('messages that arrive while the tab is in the background count, below a "New" line', limit, async () => {
    const room = freshRoom();
    await fill(room, 2);
    const a = await enter(room);
    await hasTitle(a, `#${room}`);
    await turn(a, true);
    await post(room, 'are you there?');
    await post(room, '<b>hello</b>');
    await hasTitle(a, `(2) #${room}`);
    await hasLine(a, 'are you there?');
    await turn(a, false);
    await hasTitle(a, `#${room}`);
    await hasLine(a, 'are you there?');
    await a.close();
  });

  test('what people write themselves is not new to them, even if it is sent after they left the room', limit, async () => {
    const room = freshRoom(), a = await enter(room), b = await browser.tab({ like: a });
    await b.open(one.url);
    await a.page.evaluate(() => new Promise(done => { window.liveSocket.disconnect(done); }));
    await a.type('mine');
    await a.page.keyboard.press('Enter');
    await a.page.close(); // the other tab sends it
    await until('the message is sent', async () => (await one.events()).some(({ text }) => text === 'mine'));
    await post(room, 'from Maja');
    await b.page.locator(`.list a:visible[href="/${room}"] .last`, { hasText: 'from Maja' }).waitFor();
    await shows(b, `.list a:visible[href="/${room}"]`, '1');
    await b.page.close();
  });

  test('on a phone, the way back shows what is unread in other rooms', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    await fill(there, 1);
    const a = await enter(there, { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true });
    await hasTitle(a, `#${there}`);
    await a.open(`${one.url}/${here}`);
    await shows(a, '.back', '');
    await post(there, 'one');
    await post(there, 'two');
    await shows(a, '.back', '2');
    await a.close();
  });

  test('mentions and followed rooms notify, if their reader allowed it, whichever room is open', limit, async () => {
    const [here, there, other] = [freshRoom(), freshRoom(), freshRoom()];
    for (const room of [there, other]) await fill(room, 1);
    const a = await enter(here);
    await a.page.addInitScript(() => {
      window.notices = [];
      window.Notification = class {
        static permission = 'default';
        static requestPermission() { this.permission = 'granted'; }
        constructor(title, { body }) { window.notices.push({ title, body, notification: this }); }
        close() {}
      };
    });
    await a.page.reload();
    await a.connected();
    const notices = () => a.page.evaluate(() => window.notices.map(({ title, body }) => `${title}: ${body}`));
    const mentions = count => until('the page has heard of it', () => a.received.filter(([, , , event]) => event === 'notice').length >= count);
    const choose = async name => {
      await a.page.getByRole('button', { name: 'Notifications' }).click();
      await a.page.getByRole('radio', { name }).click();
      await a.page.getByText('While you work in another window').waitFor();
      await a.page.keyboard.press('Escape');
    };
    await turn(a, true);
    await post(there, '@Kari, too early');
    await mentions(1);
    // The page waits for its other tabs (Notices.WAIT_MS) before it checks the permission.
    await a.page.evaluate(() => new Promise(done => { setTimeout(done, 600); }));
    await choose('Mentions and replies');
    // An upgrade can take the script away before the first notification needs it.
    await a.page.evaluate(() => dispatchEvent(new Event('blur')));
    await a.page.waitForFunction(() => window.liveteaRare.notify);
    await post(there, '@Karin is somebody else');
    const { number } = await post(there, '@kari: <b>tea</b>?');
    await until('there is a notification', async () => (await notices()).length > 0);
    assert.deepEqual(await notices(), [`Maja in #${there}: @kari: <b>tea</b>?`]);
    // Both rooms notify about all messages. One of them is open.
    await choose('All messages');
    await a.page.locator(`.side a[href="/${other}"]`).click();
    await a.page.locator(`#compose-form[action="/${other}"]`).waitFor();
    await a.page.locator('#here').waitFor(); // the last part of the head that arrives
    await choose('All messages');
    for (const [i, room] of [here, other].entries()) {
      await post(there, 'for others');
      await post(room, 'for **everybody**');
      await until('there is another one', async () => (await notices()).length > i + 1);
      assert.equal((await notices())[i + 1], `Maja in #${room}: for everybody`);
    }
    const since = await a.cut(); // older unread messages do not notify again
    await a.backSince(since);
    await post(here, 'and more');
    await until('there is another one', async () => (await notices()).length > 3);
    assert.deepEqual((await notices()).slice(3), [`Maja in #${here}: and more`]);
    await a.page.evaluate(() => window.notices[0].notification.onclick());
    await a.sees('@kari: <b>tea</b>?');
    assert.equal(await a.path(), `/${there}/${number}`);
    await a.close();
  });

  test('counts and the line stay when the serving node dies', limit, async () => {
    const [here, there] = [freshRoom(), freshRoom()];
    for (const room of [here, there]) await fill(room, 2);
    const a = await enter(there);
    a.expectsLoss();
    await hasTitle(a, `#${there}`);
    await a.page.locator(`.side a[href="/${here}"]`).click();
    await hasTitle(a, `#${here}`);
    await turn(a, true);
    await post(here, 'missed');
    await post(there, 'missed, too');
    await hasTitle(a, `(2) #${here}`);
    await turn(a, false);
    await hasTitle(a, `(1) #${here}`);
    const since = Date.now();
    await one.kill();
    await a.backSince(since);
    await hasTitle(a, `(1) #${here}`);
    await hasLine(a, 'missed');
    await a.close();
    await one.start().ready();
  });
});
