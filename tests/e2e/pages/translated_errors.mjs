// Pages get errors in their language, and the API gets the same errors in English. The generated
// language puts each translation in brackets.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { attribute, element, textOf } from '../../lib/html.mjs';
import { request } from '../../lib/http.mjs';
import { View } from '../../lib/phoenix.mjs';
import { addPerson, ask, Guest, must, operate, password, startTeam } from '../../lib/team.mjs';
import { becomes, until } from '../../lib/wait.mjs';

const language = 'en-XA';
const headers = { 'accept-language': language };
let cluster, node, token, kari;

before(async () => {
  const limits = [
    '--chat-message-max',
    '100',
    '--files-max-size',
    '48KiB',
    '--files-per-day',
    '17KiB',
  ];
  cluster = await startTeam({ options: limits });
  [node] = cluster.nodes;
  token = await addPerson(cluster, 'kari', { role: 'admin', name: 'Kari Berg' });
  await operate(cluster, 'POST /api/accounts', { login: 'ola', password });
  await operate(cluster, 'POST /api/accounts/ola/deactivate');
  await must(node, 'PATCH /api/me', token, { language });
  kari = await new Guest(node, { headers }).signIn('kari');
});
after(() => cluster?.down());

const api = async (what, body) => (await ask(node, what, token, body, { headers })).value;

/* The generated language changes only small letters. */
const outline = text => text.replace(/[\p{Ll}⟦⟧]/gu, '');

function assertTranslated(text, ...values) {
  assert.match(text, /^⟦[^\uFFFD]+⟧$/);
  for (const value of values) assert.ok(text.includes(value), `${text} lacks ${value}`);
}

test('forms, and the log stays English', async () => {
  const { csrf } = await kari.open('/');
  const long = `${'𝔞'.repeat(14)} <b>%s`;
  // prettier-ignore
  const cases = [
    ['/-/settings', 'rename', 'PATCH /api/me', { name: 'k'.repeat(41) },
      'A name has 1 to 40 characters that can be seen, all on one line.'],
    ['/-/settings', 'password', 'POST /api/me/password', { password, new_password: 'x7#q' },
      'A password has 8 to 256 characters. A few words make a good one.'],
    ['/-/settings', 'password', 'POST /api/me/password', { password: 'no', new_password: password },
      'That is not your current password.'],
    ['/-/settings', 'notifications', 'PATCH /api/me/notifications', { time_zone: 'Moon/Base' },
      'This server knows no such time zone. Use a name like Europe/Oslo.'],
    ['/-/admin', 'add-bot', 'POST /api/bots', { name: 'a b' },
      "A bot's name has 1 to 32 letters, digits, '-', '_' and '.'."],
    ['/-/rooms', 'create', 'POST /api/rooms', { name: 'lobby' },
      'A public room has this name, or had it before.'],
    ['/-/rooms', 'create', 'POST /api/rooms', { name: 'tea', members: ['ola'] },
      "The account 'ola' is deactivated.", 'ola'],
    ['/-/rooms', 'create', 'POST /api/rooms', { name: 'tea', members: ['Kari Berg'] },
      "'Kari Berg' is the name of @kari. Type the login of the person you mean.", 'Kari Berg', 'kari'],
    ['/-/rooms', 'create', 'POST /api/rooms', { name: 'tea', members: [long] },
      `Nobody has the login '${long}'. Put commas between logins.`, long],
  ];
  for (const [path, form, what, fields, english, ...values] of cases) {
    assert.equal((await api(what, fields)).message, english);
    await kari.open(path);
    await kari.post({ do: form, _csrf_token: csrf, ...fields });
    assertTranslated(kari.error, ...values);
    assert.equal(outline(kari.error), outline(english));
  }
  await kari.open('/-/admin');
  await kari.post({ do: 'invite', uses: 0 });
  assertTranslated(kari.error);
  assert.equal(outline(kari.error), outline('A value is missing or invalid.'));
  const log = readFileSync(node.logFile, 'utf8');
  assert.match(log, /wrong password/);
  assert.doesNotMatch(log, /⟦/);
});

test('questions before deleting', async () => {
  const { summary } = await api('POST /api/rooms/lobby/delete', {});
  assert.match(summary, /^This deletes the room "lobby" with its 1 message\./);
  await kari.open('/-/rooms/lobby');
  const { html } = await kari.post({ do: 'delete' });
  assert.match(textOf(html), /⟦[^⟧]*"lobby"[^⟧]* 1 [^⟧]*⟧/);
});

test('warnings and devices, which nodes keep in English', async () => {
  const bot = await operate(cluster, 'POST /api/bots', { name: 'pager' });
  const { room } = await api('POST /api/rooms', { name: 'pay', private: true, members: ['pager'] });
  await api(`DELETE /api/rooms/${room}/members/pager`);
  await ask(node, `POST /api/hooks/pay/${bot.token}`, null, { text: 'salaries' });
  const shows = (path, pattern) =>
    until(
      `${path} shows ${pattern}`,
      async () => assert.match((await kari.open(path)).html, pattern) ?? true,
    );
  // Nodes of release 0.7.0 send and recognise exactly these sentences.
  const sends = (name, advice = '') =>
    becomes(
      async () => (await operate(cluster, 'GET /status')).members[0].bot_warnings,
      [
        `The bot pager was refused, because ${name} may mean a private room. ` +
          `Give its tool the address in the right room's settings.${advice}`,
      ],
    );
  await sends('the name that it uses', ' A member must add the bot again.');
  await shows('/-/admin', /id="refused-bots"[^>]*>⟦[^⟧]* pager [^⟧]*⟧ ⟦[^⟧]+⟧ </);
  await api('POST /api/rooms', { name: 'pay' });
  await sends('#pay');
  await shows('/-/admin', /id="refused-bots"[^>]*>⟦[^⟧]* pager [^⟧]* #pay [^⟧]*⟧ </);

  await new Guest(node, { headers: { 'user-agent': 'Linux Firefox/140.0' } }).signIn('kari');
  await shows('/-/settings', /⟦Firefox \S+ Linux⟧/);
});

test('searches', async () => {
  for (const [words, english] of [
    ['a b c d e f g h i', 'Search for at most eight words.'],
    ['a'.repeat(513), 'Search for at most 512 bytes of text.'],
    ['before:2026-13-45', 'That is not a day. Write year, month and day, as in before:2026-12-24.'],
    ['in:@nobody', 'After in:@, write a login, or a name that exactly one person has.'],
  ]) {
    const query = `search?q=${encodeURIComponent(words)}`;
    assert.equal((await api(`GET /api/${query}`)).message, english);
    const { html } = await kari.open(`/-/${query}`);
    assertTranslated(textOf(element(html, 'p', tag => attribute(tag, 'class') === 'refusal')));
  }
});

test('the socket', async t => {
  const view = await View.join(await kari.open('/lobby'), { params: { language } });
  t.after(() => view.close());
  const { socket } = view;
  const push = async (event, payload) =>
    (await socket.ask(socket.sayRef, socket.nextRef(), 'say', event, payload))[4].response;

  const text = 'a'.repeat(123);
  assertTranslated((await view.say(text)).refused, '123', '100');
  const { message } = await api('POST /api/rooms/lobby/messages', { text });
  assert.equal(message, 'That message is too long: 123 of 100 characters.');
  assertTranslated((await view.say(' ')).refused);
  assertTranslated((await push('form', { fields: { do: 'status', text } })).refused);
  assertTranslated((await push('push', { request: 'POST' })).message);
  assertTranslated((await push('upload', { name: 'a', size: 50_000 })).refused, '⟦48');
  assertTranslated((await push('upload', { name: 'a', size: 20_000 })).refused, '⟦17');
});

test("uploads are explained in English, unless a page's script asks", async () => {
  for (const [what, size, english, ...values] of [
    ['POST /api/uploads?name=a', 50_000, 'A file can have at most 48 KiB.', '⟦48'],
    [
      'POST /api/uploads?name=a',
      20_000,
      'You can upload 17 KiB a day, and this file is larger.',
      '⟦17',
    ],
    ['PUT /api/uploads/old', 1, 'This ticket is invalid or too old. Get a new one.'],
  ]) {
    const [method, path] = what.split(' ');
    const send = async accept => {
      const all = {
        ...headers,
        accept,
        cookie: kari.cookie,
        origin: node.url,
        'content-length': size,
      };
      const { text } = await request(node.url + path, {
        method,
        headers: all,
        body: Buffer.alloc(size),
      });
      return JSON.parse(text).message;
    };
    assert.equal(await send('application/json'), english);
    assert.equal(await send('application/json;lang=unknown'), english);
    assertTranslated(await send(`application/json;lang=${language}`), ...values);
  }
});

test('a file that is not a picture', async () => {
  const { upload } = await api('POST /api/uploads?name=a', {});
  assert.match(
    (await api('PUT /api/me/picture', { upload })).message,
    /^An account's picture is a JPEG/,
  );
  await kari.open('/-/settings');
  await kari.post({ do: 'picture', upload });
  assertTranslated(kari.error);
});
