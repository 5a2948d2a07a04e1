// Scheduled messages in the browser: Send later, repeats in /remind, and Scheduled on /-/later.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { run } from '../../lib/cluster.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { Guest, must, operate, password, signIn, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const DAY = 1440; // minutes
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri'];
const timeIn = (timeZone, date) => new Date(date).toLocaleTimeString('en-GB', { timeZone });

describe('scheduled messages', { skip: NodeClock.skip }, () => {
  const clock = new NodeClock();
  let cluster, node, browser, kari, ola, desk, phone;

  const inMinutes = minutes => new Date(Date.now() + (clock.minutes + minutes) * 60_000);
  const schedule = (text, more) =>
    must(node, 'POST /api/me/scheduled', kari, {
      room: 'lobby',
      text,
      due: inMinutes(3 * DAY),
      ...more,
    });
  const items = async () => (await must(node, 'GET /api/me/scheduled', kari)).items;
  const stored = text =>
    until(`"${text}" is scheduled`, async () => (await items()).find(one => one.text === text));
  const copiesOf = async text =>
    (await must(node, 'GET /api/rooms/lobby/messages', ola)).messages.filter(
      one => one.text === text,
    ).length;
  const go = async (tab, to) => {
    await tab.page.evaluate(href => window.liveSocket.js().patch(href), to);
    await until(`${to} is open`, async () => (await tab.path()) === to);
  };
  const button = (tab, name) =>
    tab.page.getByRole('button', { name, exact: typeof name === 'string' });
  const row = (tab, hasText) => tab.page.locator('.scheduled > li', { hasText });
  const pressIn = (tab, text, name) => row(tab, text).getByRole('button', { name }).press('Enter');
  const lists = (tab, texts) =>
    becomes(() => tab.page.locator('.scheduled .body').allTextContents(), texts);
  const told = (tab, hasText) => tab.page.locator('.note', { hasText }).waitFor();
  const isSettled = tab =>
    until('all is answered', () => tab.page.evaluate(() => !window.livetea.outbox.messages.length));
  const visit = (to, more) =>
    browser.visit(node.url, to, {
      name: 'Kari',
      team: cluster,
      timezoneId: 'Europe/Oslo',
      ...more,
    });

  before(async () => {
    cluster = await startTeam({ env: clock.env });
    [node] = cluster.nodes;
    kari = await tokenOf(cluster, 'Kari');
    ola = await tokenOf(cluster, 'Ola');
    browser = await Browser.start();
    desk = await visit('/lobby');
    phone = await visit('/-/later', {
      viewport: { width: 390, height: 800 },
      hasTouch: true,
      isMobile: true,
    });
  });
  beforeEach(async () => {
    for (const tab of [desk, phone]) await isSettled(tab);
    for (const { id } of await items()) await must(node, `DELETE /api/me/scheduled/${id}`, kari);
    await go(desk, '/lobby');
    await go(phone, '/-/later');
    await lists(phone, []);
    await desk.box.fill('');
  });
  after(() => tearDown(browser, cluster));

  test('keys schedule a draft, and only its author sees it until it is sent', limit, async () => {
    await desk.type('good *morning*');
    await desk.page.locator('#send').press('Tab');
    await desk.page.keyboard.press('Enter');
    await desk.page.locator('.remind button:focus').waitFor();
    await desk.accessible();
    await desk.page.keyboard.press('Escape');
    assert.equal(await desk.text, 'good *morning*');
    await button(desk, 'Send later').press('Enter');
    await button(desk, /Next Monday/).press('Enter');
    await desk.page.getByText('You have 1 scheduled message here.').waitFor();
    assert.deepEqual([await desk.text, await desk.hasFocus()], ['', true]);
    assert.equal(timeIn('Europe/Oslo', (await stored('good *morning*')).due), '09:00:00');
    const other = await new Guest(node).signIn('ola');
    for (const to of ['/lobby', '/-/later'])
      assert.doesNotMatch((await other.open(to)).html, /morning|scheduled message/);

    await desk.page.getByRole('link', { name: '1 scheduled message' }).press('Enter');
    await lists(desk, ['good morning']);
    await desk.accessible();
    await pressIn(desk, 'good', 'Send now');
    await lists(desk, []);
    await becomes(() => copiesOf('good *morning*'), 1);
  });

  test('a phone schedules a repeating reply, edits it and cancels it', limit, async () => {
    const { number } = await must(node, 'POST /api/rooms/lobby/messages', ola, { text: 'Status?' });
    await go(phone, `/lobby/thread/${number}`);
    await phone.page.fill('#reply', 'all fine');
    await phone.page.locator('#panel').getByRole('button', { name: 'Send later' }).tap();
    const day = inMinutes(20 * DAY)
      .toISOString()
      .slice(0, 10);
    await phone.page.getByLabel('Another date and time').fill(`${day}T08:15`);
    for (const name of ['Tue', 'Sun']) await phone.page.getByRole('checkbox', { name }).tap();
    await phone.page.getByText(/First on (Tuesday|Sunday)/).waitFor();
    await phone.accessible();
    await button(phone, 'Schedule').tap();
    const item = await stored('all fine');
    assert.deepEqual(
      [item.thread, item.repeat, item.time_zone, timeIn('Europe/Oslo', item.due)],
      [number, ['tue', 'sun'], 'Europe/Oslo', '08:15:00'],
    );
    assert.equal(await phone.page.inputValue('#reply'), '');
    await phone.page.locator('#panel').getByRole('link', { name: '1 scheduled message' }).tap();
    await row(phone, /In a thread.*Every week: Tue, Sun/s).waitFor();
    await button(phone, 'Edit').tap();
    await phone.page.getByRole('dialog').getByRole('textbox', { name: 'Message' }).fill('all done');
    await button(phone, 'Save').tap();
    await lists(phone, ['all done']);
    assert.deepEqual(await items(), [{ ...item, text: 'all done' }]);
    await button(phone, 'Cancel').tap();
    await button(phone, 'Delete').tap();
    await lists(phone, []);
  });

  test('an edit of the text keeps the days and the zone of a repeat', limit, async () => {
    const due = inMinutes(7 * DAY);
    due.setUTCDate(due.getUTCDate() - due.getUTCDay() + 7); // Sunday, but Monday in Tokyo
    due.setUTCHours(17, 0, 0, 0);
    await schedule('ohayo', { due, repeat: ['mon'], time_zone: 'Asia/Tokyo' });
    const item = await stored('ohayo');
    await row(phone, 'Every week: Mon (Asia/Tokyo)').getByRole('button', { name: 'Edit' }).tap();
    assert.ok(await phone.page.getByRole('checkbox', { name: 'Sun' }).isChecked());
    await phone.page.getByRole('dialog').getByRole('textbox', { name: 'Message' }).fill('ohayou');
    await button(phone, 'Save').tap();
    await becomes(items, [{ ...item, text: 'ohayou' }]);
  });

  test('a repeat keeps the typed time, although the node has other rules', limit, async t => {
    // The browser keeps Oslo's clock, and claims a zone that the node puts an hour earlier.
    await desk.page.evaluate(() => {
      const { prototype } = Intl.DateTimeFormat;
      const { resolvedOptions } = prototype;
      prototype.resolvedOptions = function () {
        return { ...resolvedOptions.call(this), timeZone: 'Europe/London' };
      };
      window.restoreZone = () => Object.assign(prototype, { resolvedOptions });
    });
    t.after(() => desk.page.evaluate(() => void window.restoreZone()));
    for (const [start, text] of [
      ['#lobby', 'stand-up'],
      ['me to', 'stretch'],
    ]) {
      await desk.box.fill(`/remind ${start} ${text} every Monday at 9:30`);
      await desk.box.press('Enter');
      await desk.page.getByText('First on').waitFor();
      await desk.page.keyboard.press('Enter');
      assert.equal(await row(phone, text).getAttribute('data-minute'), '570');
    }
  });

  test("a direct conversation also shows the other person's time", limit, async () => {
    await must(node, 'PATCH /api/me/notifications', ola, { time_zone: 'Asia/Kathmandu' });
    const { room } = await must(node, 'POST /api/direct', kari, { with: ['ola'] });
    await go(desk, `/${room}`);
    await desk.page.locator('#partner', { hasText: 'local time' }).waitFor();
    await button(desk, 'Send later').click();
    await button(desk, /Tomorrow.* 1?[123]:45.* for Ola/s).waitFor();
    await button(desk, /Tomorrow/).click();
    await desk.page.locator('.remind [role=alert]', { hasText: 'empty' }).waitFor();
    await button(desk, 'Cancel').click();
  });

  test('/remind fills in a room and a repeat', limit, async () => {
    await must(node, 'POST /api/rooms', kari, { name: 'team' });
    await desk.type('/remind #taem every weekday at 9:30 to say hello\n');
    await desk.page.getByText('The message is sent in your own name.').waitFor();
    await desk.page.keyboard.press('Enter');
    await desk.page.locator('.remind [role=alert]', { hasText: 'fits no room' }).waitFor();
    await desk.page.keyboard.press('Escape');
    assert.match(await desk.text, /#taem/);
    for (const [command, text, repeat, time] of [
      ['#team Stand-up! every weekday at 9:30', 'Stand-up!', WEEKDAYS, '09:30:00'],
      ['me to water the plants every Friday', 'water the plants', ['fri'], '09:00:00'],
    ]) {
      await desk.box.fill(`/remind ${command}`);
      await desk.box.press('Enter');
      await desk.page.getByText('First on').waitFor();
      await desk.page.keyboard.press('Enter');
      const item = await stored(text);
      assert.deepEqual([item.repeat, timeIn('Europe/Oslo', item.due)], [repeat, time]);
      assert.equal(await desk.text, '');
    }
    await row(phone, /#team.*Stand-up!.*Every weekday/s).waitFor();
    await row(phone, /Kari.*water the plants/s).waitFor();
  });

  test('a note that would expire first is scheduled, also years ahead', limit, async t => {
    const keep = time => operate(cluster, 'POST /api/retention', { keep: time, confirm: true });
    await keep('90d');
    t.after(() => keep('forever'));
    await desk.page.getByText('90 days').first().waitFor();
    await desk.type('/remind me on January 15, 2087 to renew the lease\n');
    await button(desk, /As you typed/).press('Enter');
    assert.equal((await stored('renew the lease')).due, '2087-01-15T08:00:00.000Z');
    await pressIn(phone, 'lease', 'Edit');
    await phone.page.getByRole('dialog').getByRole('textbox', { name: 'Message' }).fill('move');
    await button(phone, 'Save').tap();
    await stored('move');
  });

  test('a poll is scheduled and edited in its form, and then takes votes', limit, async () => {
    const text = '🗳️ Lunch?\n1️⃣ Soup\n2️⃣ Salad';
    const form = desk.page.getByRole('dialog', { name: 'New poll' });
    await desk.type('/poll Lunch?');
    await button(desk, 'Send later').click();
    await form.getByLabel('Options').fill('Soup\nSalad');
    await form.getByRole('button', { name: 'Send later' }).press('Enter');
    await button(desk, /Next Monday/).press('Enter');
    await stored(text);
    assert.deepEqual([await desk.text, await copiesOf(text)], ['', 0]);
    await pressIn(phone, 'Lunch?', 'Edit');
    const options = phone.page.getByLabel('Options');
    assert.equal(await options.inputValue(), 'Soup\nSalad');
    await options.fill('Soup');
    await button(phone, 'Save').tap();
    await phone.page.getByText('Write 2 to 10 options').waitFor();
    await options.fill('Soup\nSalad\nMaybe');
    await phone.page.getByLabel('Allow several answers').tap();
    await button(phone, 'Save').tap();
    await stored('🗳️☑️ Lunch?\n1️⃣ Soup\n2️⃣ Salad\n3️⃣ Maybe');
    await pressIn(phone, 'Maybe', 'Send now');
    await desk.page.locator('.vote[aria-pressed]', { hasText: 'Maybe' }).click();
    await button(desk, /Maybe 1 vote/).waitFor();
  });

  test('a form keeps its fields after Escape, but only for its own place', limit, async () => {
    const dialog = desk.page.getByRole('dialog');
    const values = () =>
      dialog
        .locator('textarea, input:not([type=checkbox]), :checked')
        .evaluateAll(fields => fields.map(field => field.value));
    const escape = async () => {
      await desk.page.keyboard.press('Escape');
      await dialog.waitFor({ state: 'detached' });
    };
    const opener = command => async () => {
      await desk.box.fill(command);
      await button(desk, 'Send later').click();
      await dialog.waitFor();
    };
    const time = inMinutes(20 * DAY)
      .toISOString()
      .slice(0, 16);
    await must(node, 'POST /api/rooms', kari, { name: 'elsewhere' });
    for (const [open, fields, tick] of [
      [opener('hello'), { Message: 'hello again', 'date and time': time }, 'Tue'],
      [opener('/poll'), { Question: 'Tea?', Options: 'Yes\nNo' }, 'several'],
      [opener('/remind'), { Note: 'call Bo', 'date and time': time }, 'Fri'],
    ]) {
      await open();
      const fresh = await values();
      for (const [label, value] of Object.entries(fields))
        await dialog.getByLabel(label).fill(value);
      await dialog.getByLabel(tick).check();
      const typed = await values();
      await escape();
      for (const [room, expected] of [
        ['elsewhere', fresh],
        ['lobby', typed],
      ]) {
        await go(desk, `/${room}`);
        await desk.page.locator(`#compose-form[action$="/${room}"]`).waitFor();
        await open();
        assert.deepEqual(await values(), expected);
        await dialog.getByRole('button', { name: 'Cancel' }).click();
      }
      await open();
      assert.deepEqual(await values(), fresh, 'Cancel has discarded it');
      await escape();
    }

    // They belong to one text: not to another, and not to the same after it was sent.
    await opener('soup')();
    await dialog.getByLabel('date and time').fill(time);
    await dialog.getByLabel('Tue').check();
    await escape();
    await opener('cars')();
    assert.ok(!(await values()).includes(time));
    await escape();
    await desk.box.fill('soup');
    await desk.box.press('Enter');
    await opener('soup')();
    assert.equal(await dialog.getByLabel('Tue').isChecked(), false);
    await escape();
    await desk.box.fill('');

    const { id } = await schedule('one');
    await schedule('two');
    await go(desk, '/-/later');
    const textInEdit = async (text, typed) => {
      await pressIn(desk, text, 'Edit');
      const field = dialog.getByRole('textbox', { name: 'Message' });
      if (typed) await field.fill(typed);
      const shown = await field.inputValue();
      await escape();
      return shown;
    };
    await textInEdit('one', 'half an edit');
    await desk.open(desk.page.url());
    assert.deepEqual([await textInEdit('two'), await textInEdit('one')], ['two', 'half an edit']);
    await schedule('newer', { replaces: id });
    assert.equal(await textInEdit('newer'), 'newer');
  });

  test('a mention of many, or a command, asks as it does when it is sent', limit, async () => {
    const question = tab => tab.page.getByRole('dialog', { name: /\?$/ });
    const answer = async (tab, title, name) => {
      await question(tab).getByText(title).waitFor();
      await question(tab).getByRole('button', { name }).click();
      await question(tab).waitFor({ state: 'detached' });
    };
    const members = Array.from({ length: 9 }, (_, i) => `member${i}`);
    for (const login of members) await operate(cluster, 'POST /api/accounts', { login, password });
    await must(node, 'POST /api/rooms', kari, { name: 'oncall', members });
    await must(node, 'PATCH /api/rooms/oncall', kari, { group: true });
    const { room } = await must(node, 'POST /api/rooms', kari, {
      name: 'Many',
      private: true,
      members,
    });
    await go(desk, `/${room}`);
    await desk.page.locator('#member-count', { hasText: '10' }).waitFor();
    await desk.box.fill('@all cake');
    await button(desk, 'Send later').click();
    await button(desk, /Next Monday/).click();
    await answer(desk, '10 people are in this room.', 'Cancel');
    assert.deepEqual([await desk.text, await items()], ['@all cake', []]);
    await button(desk, /Next Monday/).click();
    await answer(desk, 'Notify everybody in this room?', 'Schedule');
    await stored('@all cake');

    // An edit asks only about a new mention.
    for (const text of ['@all more cake', '@here more cake', '@oncall more cake']) {
      await pressIn(phone, 'cake', 'Edit');
      await phone.page.getByRole('dialog').getByRole('textbox', { name: 'Message' }).fill(text);
      await button(phone, 'Save').tap();
      if (text.startsWith('@here')) await answer(phone, 'who is online?', 'Save');
      if (text.startsWith('@oncall')) await answer(phone, 'Notify the group @oncall?', 'Save');
      await lists(phone, [text]);
    }

    await go(desk, '/lobby');
    await desk.box.fill('/remind #Many @channel Stand-up! every weekday at 9:30');
    await desk.box.press('Enter');
    await button(desk, 'Schedule').click();
    await answer(desk, 'Notify everybody in this room?', 'Schedule');
    await stored('@channel Stand-up!');

    for (const [text, title] of [
      ['@oncall hello', 'Notify the group @oncall?'],
      ['/giphy cats', 'Send this as a message?'],
    ]) {
      await desk.box.fill(text);
      await button(desk, 'Send later').click();
      await button(desk, /Next Monday/).click();
      await answer(desk, title, 'Schedule');
      await stored(text);
    }
  });

  test('a draft is scheduled once, although the page reloads before the reply', limit, async () => {
    await desk.page.evaluate(() => {
      const { outbox } = window.livetea;
      const { ask } = outbox;
      outbox.ask = async (...given) => {
        window.unheard = await ask(...given);
        return window.unheard?.number ? { wait: 600_000 } : window.unheard;
      };
    });
    await desk.type('only once');
    await button(desk, 'Send later').click();
    await button(desk, /Next Monday/).click();
    await until('it is stored', () => desk.page.evaluate(() => window.unheard?.number));
    await desk.open(desk.page.url());
    await isSettled(desk);
    await stored('only once');
    assert.deepEqual([(await items()).length, await desk.text], [1, '']);
  });

  test('a refused text returns to the draft, and a quote stays there', limit, async () => {
    await Promise.all(Array.from({ length: 50 }, (_, i) => schedule(`note ${i}`)));
    await desk.page.getByText('You have 50 scheduled messages here.').waitFor();
    await desk.type('one more');
    await button(desk, 'Send later').click();
    await button(desk, /Next Monday/).click();
    await told(desk, /50 scheduled.*in your draft/);
    assert.equal(await desk.text, 'one more\n');

    const { number } = await must(node, 'POST /api/rooms/lobby/messages', ola, { text: 'Tea?' });
    await desk.page.locator(`#m-${number}`).hover();
    await button(desk, 'More actions').click();
    await desk.page.getByRole('menuitem', { name: 'Quote' }).click();
    await button(desk, 'Send later').click();
    await told(desk, 'A quote cannot be sent later');
    await desk.box.press('Escape');
  });

  test('a message that fails says why, and keeps its text', limit, async () => {
    const members = ['kari'];
    const { room } = await must(node, 'POST /api/rooms', ola, {
      name: 'Board',
      private: true,
      members,
    });
    await must(node, 'POST /api/rooms', kari, { name: 'old' });
    await schedule('the figures', { room, due: inMinutes(30) });
    await schedule('weekly', {
      room: 'old',
      due: inMinutes(30),
      repeat: ['mon'],
      time_zone: 'UTC',
    });
    await must(node, `DELETE /api/rooms/${room}/members/kari`, ola);
    await must(node, 'PATCH /api/rooms/old', kari, { archived: true });
    clock.pass(31);
    await row(phone, /no longer open.*the figures.*Not sent/s).waitFor();
    assert.deepEqual(await row(phone, 'figures').getByRole('button').allTextContents(), ['Cancel']);
    await row(phone, /weekly.*When it was due: .*archived.*Not sent/s).waitFor();
    await phone.accessible();
    await must(node, 'PATCH /api/rooms/old', kari, { archived: false });
    await go(desk, '/old');
    await desk.page.getByText('1 scheduled message needs your attention.').waitFor();
    await pressIn(phone, 'weekly', 'Schedule again');
    await desk.page.getByText('You have 1 scheduled message here.').waitFor();
  });

  test('after a restore, a message waits for its confirmation', limit, async () => {
    const backup = path.join(cluster.dir, 'backup');
    await schedule('still wanted');
    await schedule('overdue', { due: inMinutes(5) });
    await outputOf(cluster.cli(['backup', backup]));
    await browser.closeTabs();
    await node.stop();
    fs.rmSync(node.dataDir, { recursive: true });
    const where = ['--data-dir', node.dataDir, '--node-name', node.name];
    await outputOf(run(['restore', backup, ...where], { env: clock.env }));
    clock.pass(6);
    await node.start().ready();
    kari = await signIn(node, 'kari');
    const tab = await visit('/-/later');
    await row(tab, /still wanted.*for safety.*Paused/s).waitFor();
    assert.match(await row(tab, 'overdue').textContent(), /its time has passed\. Edit it or send/);
    assert.doesNotMatch(await row(tab, 'overdue').textContent(), /Confirm/);
    await pressIn(tab, 'still wanted', 'Confirm');
    await row(tab, /still wanted\s*Scheduled/).waitFor();
    assert.equal((await stored('still wanted')).failed, undefined);
  });
});
