// The best matches, Slack's filters and people's names: in the API, on the page, in the terminal
// and through MCP. unit.search has the word forms, the typos and the score.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Assistant, makeToken } from '../../lib/assistant.mjs';
import { Guest, addPerson, ask, must, startTeam } from '../../lib/team.mjs';
import { deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, kari, maja, bot, browser, assistant, decision;

const say = async (who, room, text) =>
  (await must(node, `POST /api/rooms/${room}/messages`, who, { text })).number;
const search = (q, more) =>
  must(node, `GET /api/search?${new URLSearchParams({ q, ...more })}`, kari);
const texts = async (q, more) => (await search(q, more)).results.map(({ text }) => text);
const best = q => texts(q, { sort: 'best' });
const open = async where => (await browser.open(where)).html;
const page = (q, more) => open(`/-/search?${new URLSearchParams({ q, ...more })}`);
const marksOf = html => [...html.matchAll(/<mark>(.*?)<\/mark>/g)].map(([, word]) => word);
const rowsOf = html => html.match(/<li id="result-/g)?.length ?? 0;
const follow = (html, label) =>
  open(html.match(new RegExp(`href="([^"]+)"[^>]*>${label}<`))[1].replaceAll('&amp;', '&'));
const cli = (...words) => cluster.cli(['search', ...words], { env: { LIVETEA_TOKEN: kari } });

before(async () => {
  cluster = await startTeam({ options: ['--http-threads', '2'] });
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari', { name: 'Kari Nordmann', role: 'admin' });
  maja = await addPerson(cluster, 'maja', { name: 'Max Berg' });
  await addPerson(cluster, 'mei', { name: 'Mei Strauß' });
  await addPerson(cluster, 'mei2', { name: 'Mei Chen' });
  ({ token: bot } = await must(node, 'POST /api/bots', kari, { name: 'ci' }));
  for (const name of ['billing', 'data', 'other'])
    await must(node, 'POST /api/rooms', kari, { name });
  decision = await say(maja, 'billing', 'We decided to migrate the invoices');
  await must(node, `PATCH /api/rooms/billing/messages/${decision}`, kari, { pinned: true });
  await say(kari, 'data', 'a draft about invoices');
  for (let i = 1; i <= 5; i++) await say(bot, 'other', `invoices job ${i}`);
  browser = await new Guest(node).signIn('kari');
  assistant = await Assistant.connect(node.url, (await makeToken(node, kari)).token);
}, limit);
after(() => cluster?.down(), limit);

test('the API finds forms and typos only with sort=best', limit, async () => {
  for (const [q, similar] of [
    ['deciding migration', false],
    ['decided migarte', true],
  ]) {
    assert.deepEqual(await search(q), { results: [], next: null });
    const { results, ...rest } = await search(q, { sort: 'best' });
    assert.deepEqual(
      [results.map(one => one.number), rest],
      [[decision], { next: null, similar, more: false }],
    );
  }
  assert.equal((await ask(node, 'GET /api/search?q=tea&sort=oldest', kari)).status, 400);
});

test('a search that is late still tries the typos in the newest messages', limit, async () => {
  const { results, next } = await search('migarte', { sort: 'best', wait_ms: 0 });
  assert.deepEqual([results.map(one => one.number), next], [[decision], null]);
});

test('a bot gets three places, and a link to the rest', limit, async () => {
  assert.deepEqual(await best('invoices'), [
    'We decided to migrate the invoices',
    'a draft about invoices',
    ...[5, 4, 3].map(i => `invoices job ${i}`),
  ]);
  const html = await page('invoices');
  assert.match(html, /These are the best matches\./);
  assert.equal(rowsOf(await follow(html, 'All matches from ci')), 5);
  const exact = await follow(html, 'Exact, newest first');
  assert.equal(rowsOf(exact), 7);
  assert.match(exact, /name="sort" value="newest"/);
  assert.equal(rowsOf(await follow(exact, 'Best matches')), 5);
  assert.doesNotMatch(await page('from:Max Berg'), /Best matches/);
});

test('the page marks the form or the typo, and says that it has guessed', limit, async () => {
  const forms = await page('deciding migration');
  assert.deepEqual(marksOf(forms), ['decided', 'migrate']);
  assert.doesNotMatch(forms, /No exact match/);
  const typo = await page('migarte');
  assert.deepEqual(marksOf(typo), ['migrate']);
  assert.match(typo, /No exact match\. These have similar words\./);
});

test("the forms are those of the reader's language", limit, async () => {
  await say(maja, 'other', 'Das Haus wurde verkauft');
  assert.deepEqual(await best('häusern'), []);
  const german = await new Guest(node, { headers: { 'accept-language': 'de' } }).signIn('maja');
  assert.deepEqual(marksOf((await german.open('/-/search?q=h%C3%A4usern')).html), ['Haus']);
});

test('the terminal and an assistant can ask for the best matches', limit, async () => {
  const { out, err } = await cli('--best', 'migarte');
  assert.match(out, /Max Berg: We decided/);
  assert.match(err, /no exact match/);
  assert.equal((await cli('migarte')).out, '');
  assert.match((await cli('--', 'invoices', '-from:ci', '-draft')).out, /^.*We decided.*\n$/);
  const found = await assistant.call('search_messages', { query: 'migarte', sort: 'best' });
  assert.deepEqual(
    [found.messages.map(one => one.number), found.hint],
    [[decision], 'No exact match. These have similar words.'],
  );
  assert.deepEqual(await assistant.call('search_messages', { query: 'migarte' }), { messages: [] });
});

test(
  'an assistant gets the best matches that fit, and is told that there are more',
  limit,
  async () => {
    for (let i = 0; i < 12; i++) await say(maja, 'other', `oolong ${'long '.repeat(790)}`);
    const { messages, hint, next } = await assistant.call('search_messages', {
      query: 'oolong',
      sort: 'best',
    });
    assert.ok(messages.length > 0 && messages.length < 12 && next === undefined);
    assert.match(hint, /only the best matches/);
  },
);

test('a word that folds to several does not become part of a name', limit, async () => {
  await addPerson(cluster, 'ali', { name: `Ali ${'ﷺ'.normalize('NFKC')}` });
  assert.deepEqual(await texts('in:@ali ﷺ'), []);
});

test('an unknown filter is named, if nothing is found', limit, async () => {
  const query = 'migrate the invoices is:thread';
  const said = /is:thread is not a known filter, so it was searched as text/;
  assert.match(await page(query), said);
  assert.equal((await search(query)).unknown_filter, 'is:thread');
  assert.match((await cli(query)).err, said);
  assert.match((await assistant.call('search_messages', { query })).hint, said);
  await say(kari, 'other', 'run npm:build');
  assert.equal((await search('npm:build')).unknown_filter, undefined);
});

test('the page names what it leaves out, and offers it as a text', limit, async () => {
  await say(kari, 'other', 'find . -name tea');
  const html = await page('find -name');
  assert.match(html, /Messages with these words are left out: name\./);
  assert.equal(rowsOf(html), 0);
  assert.equal(rowsOf(await follow(html, 'Search for &quot;-name&quot; instead')), 1);
});

test("several rooms are all searched, and a typed room replaces the page's", limit, async () => {
  assert.equal((await texts('invoices in:billing in:data')).length, 2);
  assert.equal(rowsOf(await page('invoices in:data', { in: 'billing' })), 1);
  assert.deepEqual(await texts('has:pin'), ['We decided to migrate the invoices']);
});

test('a name finds its mentions, and its conversation', limit, async () => {
  await say(kari, 'other', 'Thanks @maja for the notes');
  await say(kari, 'other', 'notes of @majapahit and me@maja.example');
  for (const q of ['Max Berg notes', '"Max Berg"', '@Max notes'])
    for (const sort of ['newest', 'best'])
      assert.deepEqual(await texts(q, { sort }), ['Thanks @maja for the notes'], q);
  for (const login of ['mei', 'mei2'])
    await say(
      kari,
      (await must(node, 'POST /api/direct', kari, { with: [login] })).room,
      `lunch ${login}`,
    );
  assert.deepEqual(await texts('in:@Mei Chen lunch'), ['lunch mei2']);
  assert.deepEqual(await texts('in:@Mei Strauß lunch'), ['lunch mei']);
  assert.deepEqual(await texts('in:@mei lunch'), ['lunch mei']);
  assert.deepEqual(await texts('-in:@Mei Chen from:Kari Nordmann lunch'), ['lunch mei']);
});

test("an exact login or bot's name means that sender alone", limit, async () => {
  const cindy = await addPerson(cluster, 'cindy', { name: 'Cindy Kari Ci' });
  const { token: builds } = await must(node, 'POST /api/bots', kari, { name: 'Cin' });
  for (const [name, token] of Object.entries({ cindy, builds, bot, kari }))
    await say(token, 'lobby', `teapot ${name}`);
  for (const [filter, ...names] of [
    ['-from:ci', 'builds', 'cindy', 'kari'],
    ['from:CI', 'bot'],
    ['from:"cin"', 'builds'],
    ['from:@kari', 'kari'],
    ['from:Kari Ci', 'cindy'],
    ['from:kar', 'cindy', 'kari'],
    ['from:c', 'bot', 'builds', 'cindy'],
  ]) {
    const expected = names.map(name => `teapot ${name}`);
    for (const sort of ['newest', 'best'])
      assert.deepEqual((await texts(`teapot ${filter}`, { sort })).sort(), expected, filter);
  }
  assert.equal(rowsOf(await page('teapot from:ci')), 1);
  assert.match((await cli('teapot', 'from:ci')).out, /^.*teapot bot\n$/);
  const { messages } = await assistant.call('search_messages', { query: 'teapot from:ci' });
  assert.equal(messages.length, 1);

  await must(node, 'DELETE /api/bots/Cin', kari);
  assert.deepEqual(await texts('teapot from:cin'), ['teapot builds']);
});

test('both logins of a renamed person find their messages and mentions', limit, async () => {
  const ola = await addPerson(cluster, 'oberg', { name: 'Ola Lund' });
  await say(ola, 'lobby', 'my samovar');
  await say(kari, 'lobby', 'a samovar for @oberg');
  await must(node, 'POST /api/accounts/oberg/login', kari, { login: 'olund' });
  for (const login of ['oberg', 'olund']) {
    assert.deepEqual(await texts(`samovar from:${login}`), ['my samovar'], login);
    assert.deepEqual(await texts(`samovar -from:${login}`), ['a samovar for @oberg'], login);
    assert.deepEqual(await best(`@${login}`), ['a samovar for @oberg'], login);
  }
  await must(node, 'POST /api/accounts/olund/login', kari, { login: 'olund', forget: true });
  assert.deepEqual(await texts('samovar from:oberg'), []);
});

test(
  'a message is found as soon as it is acknowledged, and not after its edit',
  limit,
  async () => {
    for (let i = 0; i < 10; i++) {
      const number = await say(maja, 'data', `fresh${i}x`);
      assert.deepEqual(await texts(`fresh${i}x`), [`fresh${i}x`]);
      await must(node, `PATCH /api/rooms/data/messages/${number}`, maja, { text: 'stale' });
      assert.deepEqual(await best(`fresh${i}x`), []);
    }
  },
);

test('a search that runs out of time goes on, also into the typos', limit, async () => {
  for (let i = 0; i < 20; i++) await say(maja, 'other', 'filler '.repeat(570));
  const numbers = [];
  let next,
    parts = 0;
  do {
    const part = await search('migarte', {
      sort: 'best',
      wait_ms: 0,
      ...(next && { before: next }),
    });
    numbers.push(...part.results.map(one => one.number));
    ({ next } = part);
    parts++;
  } while (next !== null);
  assert.deepEqual(numbers, [decision]);
  assert.ok(parts > 2, `${parts} parts`);
});

test("a guest's search does not tell whose name a hidden login has", limit, async () => {
  const guest = await addPerson(cluster, 'gus', { role: 'guest' });
  await must(node, 'POST /api/rooms', kari, { name: 'shared', members: ['gus'] });
  await say(kari, 'shared', 'type `@mei2` there');
  const count = async (who, q) => (await must(node, `GET /api/search?q=${q}`, who)).results.length;
  assert.deepEqual(
    [await count(kari, 'Chen'), await count(guest, 'Chen'), await count(guest, 'mei2')],
    [1, 0, 1],
  );
});

test(
  '5,000 matches by people end a search, and the page offers the older part',
  limit,
  async () => {
    const messages = Array(100).fill({ text: 'sencha' });
    const flood = async (who, batches) => {
      for (let i = 0; i < batches; i++) {
        const { results } = await must(node, 'POST /api/rooms/other/messages', who, { messages });
        assert.ok(results.every(one => one.number));
      }
    };
    await say(maja, 'other', 'the oldest sencha');
    await flood(maja, 49);
    await flood(bot, 3);
    await flood(maja, 1);
    const { results, next, more } = await search('sencha', { sort: 'best', wait_ms: 5000 });
    assert.deepEqual([results.length, more], [20, true]);
    assert.deepEqual(await texts('sencha', { sort: 'best', before: next }), ['the oldest sencha']);
    const html = await page('sencha');
    assert.equal(rowsOf(html), 50);
    assert.match(html, /Searched back to [^<]+<a href="[^"]*before=\d+"[^>]*>Search further back/);
  },
);
