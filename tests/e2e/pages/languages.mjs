// The choice of language for pages and pushes. The API stays English.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { leaveUnseen, setHidden } from '../../lib/background.mjs';
import { Browser } from '../../lib/browser.mjs';
import { View } from '../../lib/phoenix.mjs';
import { translated } from '../../lib/po.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { Guest, addPerson, ask, must, operate, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const CHANCE_MS = 3500; // for a reload that must not happen; a page looks at most 3 s later
const limit = { timeout: deadline(120_000) };
const REMOVED = 'This message was removed.';
const tabs = {}; // by language
let cluster, node, browser, service;

const call = async (name, what, body) => must(node, what, await tokenOf(cluster, name), body);
const write = async (text, more) =>
  (await call('Kari', 'POST /api/rooms/lobby/messages', { text, ...more })).number;
const guestWith = accepted => new Guest(node, { headers: { 'accept-language': accepted } });
const languageOf = page => /<html lang="(.*?)"/.exec(page.html)[1];
const shows = (tab, selector, text) =>
  until(
    `${selector} shows ${text}`,
    async () => assert.equal(await tab.page.locator(selector).textContent(), text) ?? true,
  );

async function languageEvents() {
  const events = await node.events({ upTo: await write('so far') });
  return events.filter(event => event.type === 'language_set');
}

before(async () => {
  service = await PushService.start();
  const options = [...pushArgs(service), '--push-delay', '0s', '--ui-language', 'es'];
  [cluster, browser] = await Promise.all([startTeam({ nodes: 3, options }), Browser.start()]);
  [node] = cluster.nodes;
}, limit);
after(() => tearDown(browser, service, cluster), limit);

test('the choice comes first, then the browser, then ui.language', limit, async () => {
  const wanted = { 'de-AT': 'de', 'tlh, fr;q=0.5, ru;q=0.8': 'ru', en: 'en', tlh: 'es', '': 'es' };
  for (const [accepted, language] of Object.entries(wanted)) {
    const page = await guestWith(accepted).open('/-/sign-in');
    assert.equal(languageOf(page), language, accepted);
  }
  const { headers } = await ask(node, 'GET /-/sign-in');
  assert.equal(headers['cache-control'], 'no-store', 'a cache would mix the languages');

  const chosen = await call('Per', 'PATCH /api/me', { language: 'JA' });
  assert.deepEqual([chosen.name, chosen.language], ['Per', 'ja']);
  assert.doesNotMatch(JSON.stringify(await operate(cluster, 'GET /api/accounts')), /language/);
  const guest = await guestWith('de').signIn('per');
  for (const path of ['/lobby', '/-/settings', '/nowhere', '/no/such/page/here'])
    assert.equal(languageOf(await guest.open(path)), 'ja', path);

  const body = { name: 'Worf', language: 'tlh' };
  const refused = await ask(node, 'PATCH /api/me', await tokenOf(cluster, 'Per'), body);
  assert.deepEqual([refused.status, refused.value.error], [422, 'invalid_language']);
  const { name, language } = await call('Per', 'GET /api/me');
  assert.deepEqual([name, language], ['Per', 'ja']);

  await guest.open('/-/settings');
  assert.equal(languageOf(await guest.post({ do: 'language', language: '' })), 'de');
  const setting = { 'ui.language': 'tlh' };
  const { text } = await ask(node, 'PATCH /api/cluster/settings', cluster.token(), setting);
  assert.match(text, /must be a language of Live Tea/);
});

test('a join without a known language is English', limit, async () => {
  await call('Per', 'PATCH /api/me', { language: 'de' });
  const page = await (await guestWith('de').signIn('per')).open('/lobby');
  for (const language of ['de', undefined, 'tlh', 7]) {
    const view = await View.join(page, { params: { language } });
    const send = translated(language === 'de' ? 'de' : 'en', 'Send');
    assert.ok(view.htmlWithoutStreams().includes(`>${send}</button>`), `${language}`);
    await view.socket.cut();
  }
});

test('the API answers with the same bytes in every language', limit, async () => {
  const token = await tokenOf(cluster, 'Per');
  await call('Kari', `DELETE /api/rooms/lobby/messages/${await write('oops')}`);
  const requests = [
    ['GET /api/rooms/lobby/messages', token],
    ['GET /api/rooms/nowhere/messages', token],
    ['GET /api/search?q=before:never', token],
    ['GET /api/me', null],
    ['GET /api/no/such/route', token],
    ['POST /api/rooms/lobby/messages', token, { text: 'x'.repeat(17_000) }],
    ['POST /api/direct', token, { with: ['nobody'] }],
    ['PUT /api/me/status', token, { text: 'x'.repeat(61) }],
    ['PATCH /api/me', token, { language: 'tlh' }],
  ];
  async function answersIn(language) {
    await call('Per', 'PATCH /api/me', { language });
    const options = { headers: { 'accept-language': language } };
    const answers = requests.map(([what, bearer, body]) => ask(node, what, bearer, body, options));
    return (await Promise.all(answers)).map(({ status, text }) => `${status} ${text}`);
  }
  const english = await answersIn('en');
  assert.match(english.at(-1), /This server does not have that language/);
  assert.deepEqual(await answersIn('ru'), english);
});

test('pushes follow the newest subscription, until the person chooses', limit, async () => {
  const token = await addPerson(cluster, 'eva');
  const { key } = await must(node, 'POST /api/me/push', token);
  const earlier = (await languageEvents()).length;
  async function subscribe(language) {
    const guest = await guestWith(language).signIn('eva');
    const accept = `application/json;lang=${language}`;
    const options = { headers: { accept, cookie: guest.cookie, origin: node.url } };
    guest.device = service.subscribe(key);
    guest.call = (what, body) => must(node, what, null, body, options);
    await guest.call('PUT /api/me/push', guest.device.subscription);
    return guest;
  }
  const laptop = await subscribe('de');
  async function assertPushedIn(language) {
    await write('@eva tea?');
    const { lang, title, body } = (await laptop.device.next()).payload.notification;
    const wanted = translated(language, '%1$s in %2$s', { values: ['Kari', '#lobby'] });
    assert.deepEqual([lang, title, body], [language, wanted, '@eva tea?']);
  }
  await assertPushedIn('de');

  const phone = await subscribe('ru');
  for (const guest of [laptop, phone, laptop, phone, laptop]) await guest.open('/lobby');
  await assertPushedIn('ru');
  assert.equal((await languageEvents()).length, earlier + 2);

  phone.headers['accept-language'] = 'fr';
  await phone.open('/lobby');
  await until('French is kept', async () => (await languageEvents()).length === earlier + 3);
  await assertPushedIn('fr');

  for (let i = 0; i < 2; i++) await must(node, 'PATCH /api/me', token, { language: 'ja' });
  await assertPushedIn('ja');
  await laptop.call('POST /api/me/push/test', {});
  const { lang, title } = (await laptop.device.next()).payload.notification;
  assert.deepEqual([lang, title], ['ja', translated('ja', 'Test notification')]);
  assert.equal((await languageEvents()).length, earlier + 4);
});

test('a new choice reloads hidden pages, and keeps their drafts', limit, async () => {
  const room = await browser.visit(node.url, '/lobby', {
    name: 'Mei',
    team: cluster,
    locale: 'en',
  });
  await room.page.fill('#compose', 'half a thought');
  const settings = await browser.visit(node.url, '/-/settings', { like: room });
  const choice = settings.page.locator('#language');
  const names = await choice.locator('option').allTextContents();
  for (const name of ['English', 'Deutsch', '日本語']) assert.ok(names.includes(name), name);
  await choice.selectOption({ label: '日本語' });
  await choice.press('Tab');
  await settings.page.keyboard.press('Enter');
  await shows(settings, 'p.said[role]', translated('ja', 'Your language is saved.'));
  assert.equal(await settings.page.inputValue('#language'), 'ja');
  await settings.accessible();
  await settings.page.close();

  await leaveUnseen(room);
  await shows(room, '#send', translated('ja', 'Send'));
  await room.connected();
  assert.equal(await room.page.inputValue('#compose'), 'half a thought');
  tabs.ja = room;
});

test(
  'a Japanese browser keeps buttons whole, and shows English dates by choice',
  limit,
  async () => {
    const number = await write('When?');
    const tab = await browser.visit(node.url, '/', { name: 'Aoi', team: cluster, locale: 'ja' });
    const lines = await tab.page.locator('#room-form button').evaluate(button => {
      const range = document.createRange();
      range.selectNodeContents(button);
      return range.getClientRects().length;
    });
    assert.equal(lines, 1);
    await tab.page.close();

    await call('Aoi', 'PATCH /api/me', { language: 'en' });
    const room = await browser.visit(node.url, '/lobby', { like: tab });
    const time = room.page.locator(`#m-${number} time`).last();
    await time.dispatchEvent('pointerover');
    assert.match(await time.getAttribute('title'), /^[A-Z][a-z]+day, /);
    await room.context.close();
  },
);

test('a new choice waits for an open dialog and for attached files', limit, async () => {
  const tab = await browser.visit(node.url, '/lobby', { name: 'Luc', team: cluster, locale: 'en' });
  async function assertWaits(language) {
    await call('Luc', 'PATCH /api/me', { language });
    await write(`Luc reads ${language}`);
    await tab.sees(`Luc reads ${language}`);
    await leaveUnseen(tab);
    await pause(CHANCE_MS);
    await tab.assertSamePage();
    await setHidden(tab, false);
    assert.deepEqual(tab.complaints, []);
  }
  await tab.mark();
  await tab.type('/status At lunch\n');
  await tab.page.getByRole('dialog').waitFor();
  await assertWaits('de');
  await tab.page.keyboard.press('Escape');
  await leaveUnseen(tab);
  await shows(tab, '#send', translated('de', 'Send'));
  await tab.connected();
  await tab.mark();

  await tab.box.fill('The menu');
  const [chooser] = await Promise.all([
    tab.page.waitForEvent('filechooser'),
    tab.page.click('.attach'),
  ]);
  await chooser.setFiles({ name: 'menu.txt', mimeType: 'text/plain', buffer: Buffer.from('tea') });
  await tab.page.getByText('menu.txt').first().waitFor();
  await assertWaits('fr');
  await tab.page.click('#send');
  await leaveUnseen(tab);
  await shows(tab, '#send', translated('fr', 'Send'));
  await tab.page.locator('#messages').getByText('menu.txt').waitFor();
  await tab.context.close();
});

test('three people read a room in three languages, also after a failover', limit, async () => {
  for (const [locale, name] of Object.entries({ de: 'Jan', ru: 'Olga' }))
    tabs[locale] = await browser.visit(node.url, '/lobby', { name, team: cluster, locale });
  const thread = await write('Lunch?');
  let replies = 0;
  /* `forms` has each language's plural form for `count`. */
  async function assertLive(count, forms) {
    for (; replies < count; replies++) await write('Yes', { thread });
    const gone = await write('oops');
    await write('Still there', { thread: gone });
    await call('Kari', `DELETE /api/rooms/lobby/messages/${gone}`);
    for (const [language, form] of Object.entries(forms)) {
      const tab = tabs[language];
      const text = translated(language, '%s reply', { values: [count], form });
      await shows(tab, `#m-${thread} .thread b`, text);
      await shows(tab, `#m-${gone} .gone`, translated(language, REMOVED));
      await shows(tab, '#send', translated(language, 'Send'));
    }
  }
  await assertLive(2, { de: 1, ja: 0, ru: 1 });

  for (const tab of Object.values(tabs)) await tab.expectsLoss().mark();
  const since = Date.now();
  await node.kill();
  [node] = cluster.up;
  for (const tab of Object.values(tabs)) await tab.backSince(since, 30_000);
  await assertLive(5, { de: 1, ja: 0, ru: 2 });
  for (const tab of Object.values(tabs)) await tab.assertSamePage();

  // Without the choice, the page returns to its browser's language once nobody sees it.
  await cluster.nodes[0].start().ready();
  await call('Mei', 'PATCH /api/me', { language: '' });
  await leaveUnseen(tabs.ja);
  await shows(tabs.ja, '#send', 'Send');
  await tabs.ja.connected();
  assert.equal(await tabs.ja.page.inputValue('#compose'), 'half a thought');
});
