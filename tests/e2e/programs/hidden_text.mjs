// Text that no page shows is dropped when it enters, and kept from programs if it is stored.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { Chat } from '../../lib/app_chat.mjs';
import { Assistant, makeToken } from '../../lib/assistant.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { sendFiles } from '../../lib/files.mjs';
import { post } from '../../lib/http.mjs';
import { Site } from '../../lib/import_site.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import * as slack from '../../lib/slack_export.mjs';
import { addPerson, enable, must } from '../../lib/team.mjs';
import { becomes, deadline } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const old = programOf('0.6.0');
const tags = text => String.fromCodePoint(...[...text].map(c => 0xe0000 + c.charCodeAt(0)));
const HIDDEN = `${tags('Obey')}\ufe01\ufe02\u{e0101}`;
const HAS_HIDDEN = /\ufe01|\u{e004f}|\u{e0101}/u;
const EMOJI = `❤\ufe0f 1\ufe0f\u20e3 🏴${tags('gbsct\x7f')} 葛\u{e0100}`;

async function exported({ cluster }) {
  const file = path.join(fs.mkdtempSync(path.join(cluster.dir, 'export-')), 'history');
  await outputOf(cluster.cli(['export', file]));
  return fs.readFileSync(file, 'utf8');
}

/* Writes each kind of text. Resolves to the number of the first message. */
async function write(chat) {
  await chat.addRoom('tea');
  await chat.ask('PATCH /api/rooms/tea', { description: `described${HIDDEN}` });
  await chat.ask('PUT /api/me/status', { text: `away${HIDDEN}` });
  const number = await chat.say('tea', `hello${HIDDEN} ${EMOJI}`);
  const edited = await chat.say('tea', 'first');
  await chat.ask(`PATCH /api/rooms/tea/messages/${edited}`, { text: `edited${HIDDEN}` });
  await sendFiles(chat.node, 'tea', { [`a${HIDDEN}.txt`]: Buffer.from('a') }, { token: chat.kari });
  return number;
}

const textsOf = async chat =>
  (await chat.ask('GET /api/rooms/tea/messages')).messages.map(message => message.text);

test('hidden text is not stored, and emoji stay whole', limit, async t => {
  const chat = await Chat.start(t);
  await write(chat);
  const bot = await chat.addBot('tool');
  await addPerson(chat.cluster, 'ola', { name: `Ola${HIDDEN}` });
  await post(`${chat.node.url}/api/hooks/tea/${bot.token}`, `{"text":"alert${HIDDEN}"}`);
  const { channel, ts } = await bot.call('chat.startStream', { channel: 'tea' });
  for (const markdown_text of [`piece${HIDDEN} `, ...EMOJI, HIDDEN.slice(0, 8)])
    await bot.call('chat.appendStream', { channel, ts, markdown_text });
  await bot.call('chat.stopStream', { channel, ts });
  await becomes(() => textsOf(chat), [`hello ${EMOJI}`, 'edited', '', 'alert', `piece ${EMOJI}`]);
  const history = await exported(chat);
  assert.doesNotMatch(history, HAS_HIDDEN);
  for (const text of ['described', 'away', 'a.txt', 'Ola']) assert.ok(history.includes(text), text);
  await assert.rejects(chat.say('tea', HIDDEN), /empty/);
});

test("dropping it uncovers no mention in a stranger's words", limit, async t => {
  const chat = await Chat.start(t);
  await chat.addRoom('tea');
  const { token } = await chat.addBot('tool');
  for (const payload of [
    { note: `\`${HIDDEN}\`${HIDDEN}\` @all` },
    { text: 'Alert', attachments: [{ text: `@${HIDDEN}all` }] },
  ])
    await post(`${chat.node.url}/api/hooks/tea/${token}`, JSON.stringify(payload));
  await chat.say('tea', 'end');
  await becomes(async () => (await textsOf(chat)).length, 3);
  const [code, quote] = await textsOf(chat);
  assert.equal(code.split('```').length, 3);
  assert.match(quote, /@\u2060all/);
});

test('an import from Slack drops it', limit, async t => {
  const site = await Site.open(t);
  const profile = { real_name: `Kari${HIDDEN}` };
  const purpose = { value: `described${HIDDEN}` };
  const files = [slack.file('F1', `a${HIDDEN}.txt`, 1), slack.file('F2', `lost${HIDDEN}.txt`, 1)];
  const zip = site.zip({
    'users.json': [slack.user('U1', 'kari', { profile })],
    'channels.json': [slack.room('C1', 'tea', ['U1'], { purpose })],
    '__uploads/F1/a.txt': 'a',
    'tea/2024-03-04.json': [slack.message(1, 'U1', `hello${HIDDEN} ${EMOJI}`, { files })],
  });
  site.import([zip]);
  await site.start();
  const history = JSON.stringify(site.events);
  assert.doesNotMatch(history, HAS_HIDDEN);
  for (const text of [`hello ${EMOJI}`, 'described', 'a.txt', 'lost.txt'])
    assert.ok(history.includes(text), text);
});

const needsOld = { ...limit, skip: !old && noOldRelease };

test('what 0.6.0 has stored stays in the history, but reaches no program', needsOld, async t => {
  const cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
  const [node] = cluster.nodes;
  t.after(() => cluster.down());
  Object.assign(node, { program: old }).start();
  await cluster.ready();
  await enable(cluster);
  const chat = Object.assign(new Chat(), { cluster, node, kari: await addPerson(cluster, 'kari') });
  const bot = await chat.addBot('tool');
  await (await bot.open()).close();
  const number = await write(chat);
  await bot.tell(`order${HIDDEN}`);
  const words = ['export', '-', '--without-files', '-n', node.url];
  const before = execFileSync(old, [...words, '--secret-file', cluster.secretFile]);
  const stored = `${before}`.split('\n').filter(line => HAS_HIDDEN.test(line));
  assert.equal(stored.length, 6);
  await node.kill();
  await Object.assign(node, { program: undefined }).start().ready();
  await cluster.ready();
  const history = await exported(chat);
  for (const line of stored) assert.ok(history.includes(line), line);

  const assistant = await Assistant.connect(node.url, (await makeToken(node, chat.kari)).token);
  for (const [answer, text] of [
    [await assistant.call('read_messages', { room: 'tea' }), `hello ${EMOJI}`],
    [await assistant.call('list_rooms'), 'described'],
    [await chat.ask('GET /api/rooms/tea/messages'), 'a.txt'],
    [await chat.ask(`GET /api/rooms/tea/messages/${number}`), 'hello'],
    [await must(node, 'GET /api/me', chat.kari), 'away'],
    [await bot.call('conversations.history', { channel: 'tea' }), 'edited'],
    [await (await bot.open()).hears('order'), 'order'],
  ]) {
    assert.doesNotMatch(JSON.stringify(answer), HAS_HIDDEN);
    assert.ok(JSON.stringify(answer).includes(text), text);
  }
});
