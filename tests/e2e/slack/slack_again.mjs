// Importing from Slack again: several exports, and the backup of a chat that is in use.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { sendFiles } from '../../lib/files.mjs';
import { Site } from '../../lib/import_site.mjs';
import { admit } from '../../lib/members.mjs';
import { formatsFrom } from '../../lib/formats.mjs';
import { fixtures, fromRelease, notesOf } from '../../lib/old_release.mjs';
import { lastingDay, threadKey, writePositions } from '../../lib/read_positions.mjs';
import { file, message, reaction, room, ts, user } from '../../lib/slack_export.mjs';
import { addPerson, ask, enable, must, operate, signIn } from '../../lib/team.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) }, day = '2024-03-04.json', later = '2024-03-11.json';
const pinned = { pinned_to: ['C1'] }, edited = at => ({ edited: { ts: at } });

/* Slack's ts of this moment, between what the chat did before and what it does next. */
async function now() {
  await pause(3);
  const at = (Date.now() / 1000).toFixed(6);
  await pause(3);
  return at;
}

describe('several exports', () => {
  const people = [user('U1', 'kari'), user('U2', 'ola')];
  const march = { 'users.json': people,
    'channels.json': [room('C1', 'plans', ['U1'])], 'groups.json': [room('G1', 'board', ['U1', 'U2'])],
    [`plans/${day}`]: [message(1, 'U1', 'only early'), message(2, 'U1', 'draft'), message(3, 'U1', 'see', { files: [file('F1', 'a.txt', 4)] })],
    [`board/${day}`]: [message(4, 'U1', 'confidential')], '__uploads/F1/a.txt': 'four' };
  // The private channel has a new name, and the public one has taken its old name.
  const april = { 'users.json': [user('U1', 'kari', { is_admin: true }), people[1]],
    'channels.json': [room('C1', 'board', ['U1'], { topic: { value: 'Tea' }, purpose: { value: 'All about it' } })], 'groups.json': [room('G1', 'chiefs', ['U1'])],
    [`board/${day}`]: [message(2, 'U1', 'final', { ...edited(ts(50)), ...pinned }), march[`plans/${day}`][2]],
    [`board/${later}`]: [message(60, 'U2', 'late reply', { thread_ts: ts(1) })] };
  const inFolder = (folder, files) => Object.fromEntries(Object.entries(files).map(([name, value]) => [`${folder}/${name}`, value]));

  test('each message comes once, and the newest export counts, in any order and in one zip', limit, async t => {
    const site = await Site.open(t), zips = [site.zip(april), site.zip(march)];
    for (const sources of [[site.zip({ ...inFolder('b', march), ...inFolder('a', april) })], [...zips].reverse(), zips]) {
      const { report } = site.import(sources);
      assert.deepEqual([report.messages, report.files.imported, report.skipped], [{ found: 7, imported: 5, skipped: 2 }, 1, { duplicate: 2 }]);
    }
    await site.start();
    const [kari, ola] = [await site.claim('kari'), await site.claim('ola')];
    const board = await must(site.node, 'GET /api/rooms/board/messages', ola);
    assert.deepEqual(board.messages.map(one => [one.text, one.pinned]), [['only early', undefined], ['final', true], ['see', undefined], ['late reply', undefined]]);
    assert.equal(board.description, 'Tea · All about it');
    assert.equal(site.sent('late reply').thread, site.sent('only early').number);
    assert.deepEqual([await site.reads('confidential', kari), await site.reads('confidential', ola)], [true, false]);
    assert.equal((await must(site.node, 'GET /api/me', kari)).role, 'admin');
  });

  test('of two exports of one day, the one with the later message counts', limit, async t => {
    const site = await Site.open(t);
    const evening = { ...march, 'groups.json': [room('G1', 'board', ['U1'])], [`board/${day}`]: [message(9, 'U1', 'without Ola')] };
    site.import([site.zip(evening), site.zip(march)]);
    await site.start();
    assert.equal(await site.reads('without Ola', await site.claim('ola')), false);
  });

  test('another workspace, and a zip that cannot be inflated, are refused', limit, async t => {
    const site = await Site.open(t), zip = site.zip(march), bytes = fs.readFileSync(zip);
    site.refuses([zip, site.zip({ ...april, 'users.json': [user('U8', 'kari')] })], /several workspaces/);
    bytes[8] = bytes[bytes.indexOf('PK\x01\x02') + 10] = 9; // Deflate64
    fs.writeFileSync(zip, bytes);
    site.refuses([zip], /unpack the zip, and give the folder/);
  });

  // Release 0.5.0 imported buttons as their bare labels.
  test('a message that is converted differently now is neither edited nor repeated', limit, async t => {
    const site = await Site.open(t), blocks = [{ type: 'actions', elements: [{ type: 'button', text: 'Approve' }] }];
    const old = message(1, 'U1', 'Approve', edited(ts(2))), where = `plans/${day}`;
    site.import([site.zip({ ...march, [where]: [old] })]);
    await site.start();
    site.import([site.zip({ ...march, [where]: [{ ...old, blocks }, message(3, 'U1', 'Deploy?', { blocks })] }), ...await site.backUp()]);
    await site.start();
    assert.deepEqual((await site.texts('plans', await site.claim('kari'))).filter(text => /Approve/.test(text)),
      ['Approve', 'Deploy?\n[Unavailable button: Approve]']);
  });

  test('people.tsv may have quotes, capitals and other columns, and a room keeps 50 pins', limit, async t => {
    const site = await Site.open(t);
    fs.writeFileSync(site.at('people.tsv'), '"Login"\tnote\t"ACTIVE"\tRole\t"Slack_ID"\r\n"k.n"\tx\t"Yes"\t"Admin"\t"U1"\r\nola\t\tyes\tmember\tU2\r\n');
    const pins = Array.from({ length: 52 }, (_, i) => message(i, 'U1', 'pinned', pinned));
    assert.equal(site.import([site.zip({ ...march, [`plans/${day}`]: pins }), '--people', 'people.tsv']).report.skipped.pin_over_limit, 2);
    await site.start();
    assert.equal((await must(site.node, 'GET /api/me', await site.claim('k.n'))).role, 'admin');
  });
});

describe('a chat that was imported and then used', () => {
  const everybody = ['U1', 'U2', 'U3', 'U4', 'U5', 'U6'], words = count => 'word '.repeat(count).trim();
  const users = [user('U1', 'kari', { is_admin: true }), user('U2', 'ola'), user('U3', 'per'),
    user('U4', 'erna', { profile: { real_name: 'Erna Erased' } }), user('U5', 'spam'), user('U6', 'leaver', { is_admin: true })];
  const first = { 'users.json': users,
    'channels.json': ['general', 'doomed', 'renamed', 'closed', 'brief', 'open'].map((name, i) => room(`C${i + 1}`, name, everybody)),
    'groups.json': [room('G1', 'board', ['U1', 'U2', 'U3']), room('G2', 'club', ['U1', 'U2'])], 'mpims.json': [room('G4', 'trio', ['U1', 'U2', 'U3'])],
    [`general/${day}`]: [message(1, 'U1', 'parent', { reactions: [reaction('tada', 'U2')] }), message(2, 'U1', 'removed here'), message(3, 'U1', 'edited here'),
      message(4, 'U1', 'edited in Slack'), message(5, 'U1', 'deleted in Slack'), message(6, 'U1', 'unpinned here', pinned), message(7, 'U5', 'old spam'),
      message(8, undefined, 'built', { bot_id: 'B1', username: 'ci' }), message(9, 'U1', words(1000)), message(10, 'U1', 'logged as deleted')],
    'closed/2024-03-05.json': [message(19, 'U1', 'over the limit', { reactions: Array.from({ length: 22 }, (_, i) => reaction(`own${i}`, 'U1')) })],
    ...Object.fromEntries(['doomed', 'renamed', 'closed', 'brief', 'open', 'board', 'club', 'trio'].map((name, i) => [`${name}/${day}`, [message(20 + i, 'U1', `old ${name}`)]])) };
  const got = [], tokens = {};
  let site, node, second, backup, merged, receiver, hooks, oldNumber, isListening = true;

  before(async () => {
    site = await Site.open();
    ({ node } = site);
    receiver = http.createServer(async (incoming, response) => {
      let body = '';
      for await (const part of incoming) body += part;
      if (isListening) got.push(JSON.parse(body).text);
      response.writeHead(isListening ? 200 : 503).end();
    });
    await new Promise(resolve => { receiver.listen(0, '127.0.0.1', resolve); });
    fs.writeFileSync(site.at('hooks'), `log http://127.0.0.1:${receiver.address().port}/ whsec_${'A'.repeat(32)} general\n`, { mode: 0o600 });
    hooks = ['--node-hooks-file', site.at('hooks')];
    site.import([site.zip(first)]);
    await site.start(...hooks);
    for (const login of ['kari', 'ola', 'per']) tokens[login] = await site.claim(login);
    const kari = (what, body) => must(node, what, tokens.kari, body);
    const say = (login, key, text, more) => must(node, `POST /api/rooms/${key}/messages`, tokens[login], { text, ...more });
    const week = {};
    const slack = async (name, from, text, more) => (week[`${name}/${later}`] ??= []).push(message(0, from, text, { ts: await now(), ...more }));

    await slack('general', 'U2', 'slack 1 <@U1> <@U4>');
    await slack('general', 'U5', 'new spam');
    await slack('brief', 'U1', 'expired in between');
    await slack('D1', 'U2', 'direct in Slack');
    ({ number: oldNumber } = await say('kari', 'general', 'here 1'));
    // A new webhook begins after ten seconds.
    await until('the webhook has it', () => got.includes('here 1'), 30_000);
    await say('kari', 'general', `see ${node.url}/general/${oldNumber}, ${node.url}/general/thread/${oldNumber} and https://a.example/other/${oldNumber} @ola`);
    await must(node, `PUT /api/rooms/general/threads/${oldNumber}/following`, tokens.per, { following: true });
    await must(node, `PUT /api/me/later/${oldNumber}`, tokens.per);
    await say('ola', 'general', 'reply here', { thread: oldNumber });
    await slack('general', 'U2', 'reply in Slack', { thread_ts: ts(1) });
    await sendFiles(node, 'general', { 'here.txt': Buffer.from('a file of this chat') }, { token: tokens.kari, text: 'file here' });
    await kari(`DELETE /api/rooms/general/messages/${(await say('kari', 'general', 'regretted')).number}`);
    await kari(`DELETE ${site.where('removed here')}`);
    await kari(`PATCH ${site.where('edited here')}`, { text: 'our edit' });
    await kari(`PATCH ${site.where('unpinned here')}`, { pinned: false });
    await must(node, `DELETE ${site.where('parent')}/reactions/${encodeURIComponent('🎉')}`, tokens.ola);
    await say('kari', (await kari('POST /api/direct', { with: ['ola'] })).room, 'direct here');
    await say('kari', (await kari('POST /api/rooms', { name: 'random' })).room, 'random here');
    await say('per', (await must(node, 'POST /api/rooms', tokens.per, { name: 'pay', private: true })).room, 'pay here');
    await kari(`DELETE /api/rooms/${site.sent('old board').room}/members/per`);
    await kari('PATCH /api/rooms/renamed', { name: 'fresh' });
    await kari('PATCH /api/rooms/closed', { archived: true });
    await site.cli('delete-room', 'doomed', '--yes');
    await say('kari', 'brief', 'expires');
    await site.cli('retention', '1s', '--room', 'brief', '--yes');
    await until('they have expired', async () => (await site.texts('brief', tokens.kari)).length === 0, 30_000);
    await site.cli('retention', 'default', '--room', 'brief', '--yes');
    await site.cli('purge', 'spam', '--yes');
    await until('the purge has ended', async () => (await site.read()).at(-1).type === 'purge_ended', 5000, 200);
    for (const verb of ['deactivate', 'erase']) await site.cli('accounts', verb, 'erna');
    tokens.revoked = await site.cli('bots', 'add', 'ci');
    await site.cli('bots', 'remove', 'ci');
    tokens.bot = await site.cli('bots', 'add', 'alarm');
    tokens.script = (await kari('POST /api/me/token', {})).token;
    tokens.ended = (await must(node, 'POST /api/me/token', tokens.ola, {})).token;
    await must(node, 'DELETE /api/me/token', tokens.ola);
    for (const size of ['1MiB', '2MiB']) await site.cli('config', 'set', 'files.max_size', size);
    await say('kari', 'general', 'delivered');
    await until('the webhook has it', () => got.includes('delivered'));
    isListening = false;
    await say('kari', 'general', 'not delivered yet');

    for (const name of ['doomed', 'renamed', 'closed', 'brief', 'open', 'board', 'club', 'trio', 'random', 'pay']) await slack(name, 'U1', `new ${name}`);
    await slack('general', 'U4', 'from the erased');
    await slack('general', undefined, 'built again', { bot_id: 'B1', username: 'ci' });
    await slack('general', 'U7', 'from the newcomer', { files: [file('F1', 'new.txt', 3)] });
    const old = first[`general/${day}`], edit = edited(await now());
    second = site.zip({ ...first, ...week, '__uploads/F1/new.txt': 'new',
      'users.json': [...users.slice(0, 5), user('U6', 'leaver', { deleted: true }), user('U7', 'nina')],
      'channels.json': [...first['channels.json'].slice(0, 5), room('C7', 'random', [...everybody, 'U7'])],
      'groups.json': [first['groups.json'][0], room('G2', 'club', ['U1', 'U3']), room('G3', 'pay', ['U1']), room('C6', 'open', ['U1'])],
      'dms.json': [room('D1', undefined, ['U1', 'U2'])], 'mpims.json': [room('G4', 'trio', ['U1', 'U3', 'U7'])],
      [`general/${day}`]: [{ ...old[0], ...pinned, reactions: [reaction('tada', 'U2', 'U3')] }, { ...old[1], ...edit }, { ...old[2], ...edited(ts(99)) },
        { ...old[3], text: 'their edit', ...edit }, { ...old[4], subtype: 'tombstone' }, ...old.slice(5, 8), { ...old[8], text: 'short', ...edit },
        message(11, 'U1', '', { subtype: 'message_deleted', original_ts: ts(10) })] });

    // Ola has read up to the reply, but not its thread. Per has read everything.
    await site.read();
    const reader = login => ({ person: site.events.find(event => event.type === 'login_set' && event.text === login).account, day: lastingDay(0) });
    await node.stop();
    const reads = path.join(node.dataDir, 'reads'), kept = fs.readFileSync(reads).subarray(40);
    const range = threadKey(oldNumber);
    range[5] = 0xd0; // what an evicted marker leaves
    writePositions(node, [{ ...reader('per'), key: range, seq: site.sent('reply here').number + 1 },
      { ...reader('ola'), room: 'general', seq: site.sent('reply here').seq },
      { ...reader('kari'), key: threadKey(oldNumber), seq: site.sent('reply here').number + 1 },
      { ...reader('per'), room: 'general', seq: site.sent('not delivered yet').seq + 1 }]);
    fs.appendFileSync(reads, kept);
    await site.start(...hooks);
    backup = await site.backUp();
    const bytes = fs.readFileSync(backup[1]);
    merged = site.import([second, ...backup]);
    assert.ok(bytes.equals(fs.readFileSync(backup[1])));
    got.length = 0;
    isListening = true;
    await site.start(...hooks);
    for (const login of ['kari', 'ola', 'per']) tokens[login] = await signIn(node, login);
  }, limit);
  after(() => { receiver?.close(); receiver?.closeAllConnections(); return site?.cluster.down(); });

  const shown = text => must(node, `GET ${site.where(text)}`, tokens.kari);

  test('the messages of both sides are there once, in the order of their times', async () => {
    const texts = (await site.texts('general', tokens.kari)).filter(text => text !== '' && !text.startsWith('see '));
    assert.deepEqual(texts, ['parent', 'our edit', 'their edit', 'unpinned here', 'built', 'short', 'slack 1 @kari @former-member', 'here 1', 'reply here',
      'reply in Slack', 'file here', 'delivered', 'not delivered yet', 'from the erased', 'built again', 'from the newcomer']);
    assert.deepEqual([site.sent('reply here').thread, site.sent('reply in Slack').thread], [site.sent('here 1').number, site.sent('parent').number]);
    for (const [text, bytes] of [['file here', 'a file of this chat'], ['from the newcomer', 'new']])
      assert.equal(await must(node, `GET ${(await shown(text)).files[0].url}`, tokens.kari), bytes);
  });

  test('old messages get what is new in Slack, but not what was taken back here', async () => {
    const parent = await shown('parent');
    assert.deepEqual([parent.pinned, parent.reactions.map(one => one.count), (await shown('unpinned here')).pinned], [true, [1], undefined]);
    assert.doesNotMatch(JSON.stringify(site.events), /removed here|regretted|deleted in Slack|logged as|(old|new) (spam|doomed)|in between|"expires"|old brief|erna/i);
    assert.deepEqual(await site.texts('brief', tokens.kari), ['new brief']);
    assert.doesNotMatch(JSON.stringify(await must(node, 'GET /api/rooms', tokens.kari)), /doomed/);
    assert.deepEqual([merged.report.skipped.room_deleted, merged.report.people.imported], [1, 1]);
  });

  test('public rooms and direct conversations join, and private rooms of one name stay apart', async () => {
    assert.deepEqual(await site.texts('fresh', tokens.ola), ['old renamed', 'new renamed']);
    assert.deepEqual(await site.texts('random', tokens.ola), ['random here', 'new random']);
    assert.deepEqual(await site.texts(site.sent('direct here').room, tokens.ola), ['direct in Slack', 'direct here']);
    assert.match((await ask(node, `POST /api/rooms/${site.sent('new closed').room}/messages`, tokens.ola, { text: 'x' })).text, /archived/);
    const readers = async text => (await Promise.all(['kari', 'ola', 'per'].map(async login => await site.reads(text, tokens[login]) ? [login] : []))).flat();
    assert.deepEqual([await readers('pay here'), await readers('new pay')], [['per'], ['kari']]);
    assert.deepEqual(await readers('new board'), ['kari', 'ola'], 'Per was removed here');
    assert.deepEqual(await readers('new club'), ['kari', 'per'], 'Slack has replaced Ola with Per');
    assert.deepEqual(await readers('new trio'), ['kari', 'per'], 'Ola has left the conversation');
    assert.deepEqual([await readers('old open'), await readers('new open')], [['kari', 'ola', 'per'], ['kari']], 'Slack has made it private');
  });

  test('tokens and settings stay, revoked ones stay revoked, and an unclaimed leaver is deactivated', async () => {
    const post = async name => (await ask(node, 'POST /api/rooms/fresh/messages', tokens[name], { text: 'hi' })).status;
    assert.deepEqual(await Promise.all(['bot', 'script', 'revoked', 'ended'].map(post)), [201, 201, 401, 401]);
    assert.equal(site.sent('built again').sender_id, site.sent('built').sender_id);
    assert.match(JSON.stringify(await operate(site.cluster, 'GET /api/cluster/settings')), /2MiB/);
    await site.cli('config', 'set', 'files.max_size', '3MiB');
    assert.doesNotMatch(await site.cli('retention'), /purge/i);
    const { accounts } = await operate(site.cluster, 'GET /api/accounts');
    assert.deepEqual(accounts.filter(one => one.active).map(one => one.login).sort(), ['kari', 'nina', 'ola', 'per', 'spam']);
    assert.match(merged.stderr, /leaver .* is not a member in Slack, and loses that/);
  });

  test('links and mentions follow the new numbers', async () => {
    const { number } = site.sent('here 1'), link = site.events.find(event => event.text?.startsWith('see '));
    assert.ok(number > oldNumber);
    assert.equal(link.text, `see ${node.url}/general/${number}, ${node.url}/general/thread/${number} and https://a.example/other/${oldNumber} @ola`);
    assert.deepEqual((await shown(link.text)).mentions.map(one => one.login), ['ola']);
    assert.match(merged.stdout, new RegExp(`new numbers from \\d+ on[^]*after=${site.events.length}\\.`));
  });

  test('a saved message stays saved under its new number', async () => {
    const { items } = await must(node, 'GET /api/me/later', tokens.per);
    assert.deepEqual(items.map(item => item.number), [site.sent('here 1').number]);
    assert.notEqual(items[0].number, oldNumber);
  });

  test('what was unread stays so, and nothing else is', async () => {
    const unread = async (login, key) => {
      const { rooms } = await until('it has counted', async () => { const all = await must(node, 'GET /api/me/unread', tokens[login]); return !all.pending && all; });
      const { messages = 0, mentions = 0, replies = 0 } = rooms.find(one => one.room === key) ?? {};
      return [messages, mentions, replies];
    };
    assert.deepEqual(await unread('per', 'general'), [0, 0, 0]);
    assert.deepEqual(await unread('kari', 'general'), [0, 0, 0], "her own messages, and Slack's mention and reply");
    assert.deepEqual(await unread('ola', 'general'), [6, 0, 0], "three of this chat, and Slack's three after them");
    assert.deepEqual(await unread('ola', site.sent('direct here').room), [1, 1, 0]);
    assert.deepEqual(await unread('ola', site.sent('new board').room), [0, 0, 0]);
  });

  test('the webhook gets what it lacked, and nothing from Slack', async () => {
    await must(node, 'POST /api/rooms/general/messages', tokens.kari, { text: 'afterwards' });
    await until('the webhook has it', () => got.includes('afterwards'));
    assert.deepEqual(got.filter(text => text !== 'delivered'), ['not delivered yet', 'afterwards']);
  });

  test('a third import adds nothing, an older export changes no members, and other nodes join', limit, async () => {
    const again = await site.backUp();
    for (const source of [site.zip(first), second]) {
      const { stdout } = site.import([source, ...again]);
      assert.match(stdout, source === second ? /adds 0\.\nAll of the backup's messages keep/ : /adds 0\.\nAn earlier import had newer/);
    }
    await site.start();
    for (let i = 0; i < 2; i++) await admit(site.cluster, await site.cluster.startNode());
    for (const one of site.cluster.nodes)
      await until(`${one.name} has the history`, async () => (await must(one, `GET /api/events?after=${site.events.length - 1}&kinds=all&wait=0s`, site.cluster.token())).includes(site.events.at(-1).digest));
  });

  test('a bad backup is refused, and leaves nothing', () => {
    const bytes = fs.readFileSync(backup[1]);
    fs.writeFileSync(site.at('cut.bak'), bytes.subarray(0, -50));
    site.refuses([second, '--backup', 'cut.bak'], /cut\.bak is damaged after event/);
    site.refuses([second, '--backup', second], /no backup/);
    site.refuses([second, '--backup', 'missing.bak'], /cannot open missing/, 1);
    site.refuses([second, ...backup, '--backup-files', 'none'], /1 of 2 files cannot be used.*--backup-files/);
  });
});

describe('a chat that was used before any import', () => {
  const slack = { 'users.json': [user('U1', 'kari'), user('U2', 'ola')],
    'channels.json': ['lobby', 'gone', 'hr'].map((name, i) => room(`C${i + 1}`, name, ['U1', 'U2'])), 'groups.json': [room('G1', 'board', ['U1'])],
    ...Object.fromEntries(['lobby', 'gone', 'hr', 'board'].map((name, i) => [`${name}/${day}`, [message(i, 'U1', `Slack's ${name}`)]])),
    [`lobby/${later}`]: [message(9, undefined, 'alert', { bot_id: 'B1', username: 'alarm' })] };

  test('only the operator gives a person an account that exists, and no name leads astray', limit, async t => {
    const site = await Site.open(t), { node, cluster } = site, zip = site.zip(slack);
    await node.start().ready();
    await enable(cluster);
    const ours = await addPerson(cluster, 'kari'), bot = await site.cli('bots', 'add', 'alarm');
    await must(node, 'POST /api/rooms', ours, { name: 'gone' });
    await site.cli('delete-room', 'gone', '--yes');
    const hr = (await must(node, 'POST /api/rooms', ours, { name: 'hr', private: true })).room;
    await must(node, `PUT /api/rooms/${hr}/members/alarm`, ours);
    const hook = text => must(node, `POST /api/hooks/hr/${bot}`, null, { text });
    await hook('first');
    const backup = await site.backUp();

    const dry = site.run(['import', 'slack', zip, ...backup, '--dry-run']);
    assert.match(dry.stdout, /@kari is now @kari-2[^]*#gone is now #gone-2\n +#hr is now #hr-2[^]*new numbers from 1 on[^]*after=\d+/);
    assert.match(dry.stderr, /kari-2 .* may be kari\. Write kari into the column same_as, or - for another person/);
    const table = fs.readFileSync(site.at('people.tsv'), 'utf8');
    const people = (from, to) => { fs.writeFileSync(site.at('people.tsv'), table.replace(from, to)); return [zip, ...backup, '--people', 'people.tsv']; };
    site.import(people(/\t\n/, '\t-\n'));
    await site.start();
    assert.equal(await site.reads("Slack's board", await signIn(node, 'kari')), false);
    assert.deepEqual([site.sent("Slack's gone").room, site.sent('alert').sender], ['gone-2', 'alarm-2']);
    await hook('second');
    assert.deepEqual(await site.texts(hr, await signIn(node, 'kari')), ['first', 'second']);
    await node.stop();

    site.refuses(people('kari-2', 'kari'), /line 2: the backup has such a login/);
    site.refuses(people(/\t\n/, '\tnobody\n'), /line 2: the backup has no person/);
    site.refuses(people(/\t\n/g, '\tkari\n'), /line 3: an earlier line has the same/);
    site.import(people(/\t\n/, '\tkari\n'));
    await site.start();
    assert.equal(await site.reads("Slack's board", await signIn(node, 'kari')), true);
  });

  /* An event without its numbers: it names other events by their ids. */
  const portrait = events => event => {
    const id = number => events[number - 1]?.id;
    const hasNumber = /^(message_removed|messages_expired|purge_ended|account_created|guest_created|identity_linked|session_renewed|credential_ended|push_ended|code_used|app_lease_set)$/.test(event.type);
    const text = /^(mail_sent|former_login_set)$/.test(event.type) ? event.text?.replace(/^\d+/, id) : event.text;
    return [event.id, event.type, event.room, event.at, event.sender_id, id(event.about), id(event.thread), hasNumber ? null : text, event.files?.length];
  };

  for (const format of formatsFrom(1)) {
    const kind = formatsFrom(4).includes(format) ? 'team' : 'alone';
    test(`a backup of ${format} keeps all its events`, limit, async t => {
      const site = await Site.open(t, (await fromRelease(format, kind)).cluster);
      await site.start();
      const { events } = site, ids = new Set(events.map(event => event.id));
      site.import(site.asStrangers([site.zip(slack), ...await site.backUp()]));
      await site.start();
      assert.deepEqual(site.events.filter(event => ids.has(event.id)).map(portrait(site.events)), events.map(portrait(events)));
      assert.equal(site.sent("Slack's lobby").number, 2);
    });
  }

  test('what release 0.3.0 has failed to delete stays hidden', limit, async t => {
    const site = await Site.open(t);
    site.import([site.zip(slack), '--backup', path.join(fixtures, 'leftovers-0.3.0/backup')]);
    await site.start();
    assert.doesNotMatch(JSON.stringify(site.events), /doomed-(expired|deleted)/);
  });
});

test('an import by release 0.3.0 is matched by its messages, or refused', limit, async t => {
  const site = await Site.open(t, (await fromRelease('import-0.3.0', 'alone')).cluster), built = { bot_id: 'B1', username: 'ci' };
  const lists = { 'users.json': [user('U1', 'kari'), user('U2', 'ola')], 'channels.json': [room('C1', 'general', ['U1', 'U2'])], 'groups.json': [room('G1', 'board', ['U1'])] };
  const first = site.zip({ ...lists, [`general/${day}`]: [message(1, 'U2', 'old general'), message(2, undefined, 'built', built)], [`board/${day}`]: [message(3, 'U1', 'old board')] });
  const second = site.zip({ ...lists, [`general/${later}`]: [message(11, undefined, 'built again', built)], [`board/${later}`]: [message(12, 'U1', 'new board')] });
  // The fixture is what 0.3.0 made of `first` and this table.
  fs.writeFileSync(site.at('people.tsv'), notesOf('import-0.3.0', 'alone').people);
  await site.start();
  await site.claim('kari');
  const backup = await site.backUp();
  site.refuses([second, ...backup, '--people', 'people.tsv'], /release 0\.3\.0 has imported the room ~.*Add the export of that import/);
  site.refuses([first, second, ...backup], /ola-2 .* may be ola/);
  site.refuses([first, second, ...backup, '--dry-run'], /messages of ola-2 to another account/);
  const { report } = site.import([first, second, ...backup, '--people', 'people.tsv']);
  assert.deepEqual(['people', 'bots', 'rooms', 'messages'].map(what => report[what].imported), [0, 0, 0, 2]);
  await site.start();
  assert.deepEqual(await site.texts(site.sent('old board').room, await signIn(site.node, 'kari')), ['old board', 'new board']);
  assert.match(site.import([second, ...await site.backUp()]).stdout, /the import adds 0\./);
});

test("a bot's feed has no mention from Slack", limit, async t => {
  const site = await Site.open(t), lists = { 'users.json': [user('U1', 'kari'), user('U2', 'ci', { is_bot: true })], 'channels.json': [room('C1', 'ops', ['U1'])] };
  site.import([site.zip({ ...lists, [`ops/${day}`]: [message(1, 'U2', 'built')] })]);
  await site.start();
  const bot = await site.cli('bots', 'add', 'ci', '--read');
  await must(site.node, 'POST /api/rooms/ops/messages', await site.claim('kari'), { text: '@ci from here' });
  site.import([site.zip({ ...lists, [`ops/${later}`]: [message(0, 'U1', '<@U2> from Slack', { ts: await now() })] }), ...await site.backUp()]);
  await site.start();
  site.sent('@ci from Slack');
  assert.deepEqual(JSON.stringify(await must(site.node, 'GET /api/me/events', bot)).match(/@ci from \w+/g), ['@ci from here']);
});

describe('a chat that was tried beside Slack', () => {
  const users = [user('U1', 'kari'), user('U2', 'ola'), user('U3', 'per')], table = ['--people', 'people.tsv'];
  const topic = { topic: { value: 'From Slack' } }, channels = [room('C1', 'lobby', ['U1'], topic), room('C2', 'ops', ['U1'], topic)];
  let site, kari;

  function confirm(id, login) {
    const old = fs.readFileSync(site.at('people.tsv'), 'utf8'), line = new RegExp(`^${id}\\t.*`, 'm');
    assert.match(old, line);
    fs.writeFileSync(site.at('people.tsv'), old.replace(line, `$&${login}`).trimEnd());
  }

  before(async () => {
    site = await Site.open();
    await site.node.start().ready();
    await enable(site.cluster);
    kari = await addPerson(site.cluster, 'kari', { role: 'admin' });
    await addPerson(site.cluster, 'ola');
    await must(site.node, 'POST /api/rooms', kari, { name: 'ops' });
    await must(site.node, 'PATCH /api/rooms/ops', kari, { description: 'From here' });
    const { number } = await must(site.node, 'POST /api/rooms/lobby/messages', kari, { text: 'linked' });
    const link = message(0, 'U1', `see <https://tea.example/lobby/${number}> <@U2>`, { ts: await now() });
    const args = [site.zip({ 'users.json': users, 'channels.json': channels, [`lobby/${day}`]: [message(1, 'U1', 'old'), link] }), ...await site.backUp()];
    site.run(['import', 'slack', ...args, '--dry-run']);
    confirm('U1', 'kari');
    confirm('U2', 'ola');
    site.import([...args, ...table]);
    await site.start();
    kari = await signIn(site.node, 'kari');
  }, limit);
  after(() => site?.cluster.down());

  test('a link from Slack to a message here follows its new number', async () => {
    const where = site.where(`see https://tea.example/lobby/${site.sent('linked').number} @ola`);
    assert.equal((await must(site.node, `GET ${where}`, kari)).mentions[0].login, 'ola');
  });

  test('a room without a description gets that of its channel', async () => {
    for (const [name, text] of [['lobby', 'From Slack'], ['ops', 'From here']])
      assert.equal((await must(site.node, `GET /api/rooms/${name}/messages`, kari)).description, text);
  });

  test('people.tsv gets lines for newcomers, and may name those who are erased or no longer listed', limit, async () => {
    await must(site.node, 'PATCH /api/rooms/lobby', kari, { description: '' });
    for (const verb of ['deactivate', 'erase']) await site.cli('accounts', verb, 'ola');
    await addPerson(site.cluster, 'nina');
    const last = { 'users.json': [...users.slice(0, 2), user('U4', 'nina')], 'channels.json': channels,
      [`lobby/${later}`]: [message(0, 'U4', 'late', { ts: await now() })] };
    const args = [site.zip(last), ...await site.backUp()], dry = (...more) => site.run(['import', 'slack', ...args, '--dry-run', ...more]);
    assert.equal(dry(...table).stderr.match(/line \d.*/)?.[0], undefined);
    assert.match(dry().stdout, /Check the logins/);
    assert.match(dry().stdout, /people.tsv exists/);
    confirm('U4', 'nina');
    site.import([...args, ...table]);
    await site.start();
    const { description, messages } = await must(site.node, 'GET /api/rooms/lobby/messages', await signIn(site.node, 'nina'));
    assert.deepEqual([description, messages.at(-1).login], [undefined, 'nina']);
  });
});
