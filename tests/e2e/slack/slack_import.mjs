// `livetea import slack`. Names such as zulip#22533 are bugs of other importers.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, program } from '../../lib/cluster.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { deflated, file, message, reaction, room, start, ts, user, writeEntries, writeFolder, writeZip } from '../../lib/slack_export.mjs';
import { Guest, ask, must, operate, password, signIn } from '../../lib/team.mjs';
import { until } from '../../lib/wait.mjs';

const day = '2024-03-04.json', all = ['U1', 'U2', 'U3'];
const range = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const png = Buffer.from('89504e470d0a1a0a0000000d49484452000000030000000208020000', 'hex');
const large = Buffer.from(randomBytes(300_000).toString('hex')); // more than one piece
const named = name => ({ profile: { real_name: name } });
const lists = {
  'users.json': [user('U1', 'kari', { is_admin: true, ...named('Kari Nord') }), user('U2', 'ola', named('Ola Sør')), user('U3', 'per'),
    user('U0', 'Ola', named('Ola Sør')), user('U5', 'gone', { deleted: true }), user('U6', 'guest', { is_restricted: true }), user('U7', 'here')],
  'channels.json': [room('C1', 'general', all, { is_general: true, topic: { value: 'Tea &amp;\ntalk' } }), room('C2', 'grüner-tee', all),
    room('C3', 'status', all), room('C4', 'old', null, { is_archived: true }), room('C5', 'long', all), room('C6', 'bots', all)],
};
const full = {
  ...lists,
  'groups.json': [room('G1', 'secret-plans', ['U1', 'U2']), room('G2', 'abandoned-plans', [])],
  'dms.json': [room('D1', undefined, ['U2', 'U3']), room('D2', undefined, ['U2', 'USLACKBOT']), room('D3', undefined, ['U1', 'U3'])],
  'mpims.json': [room('G3', 'mpdm-1', all), room('G4', 'mpdm-2', [...all].reverse())],
  'general/2024-01-01.json': [message(9, 'U1', 'order 3'), message(90 * 86400, 'U2', 'late reply', { thread_ts: ts(10) })],
  [`general/${day}`]: [
    message(7, 'U1', 'order 1'), message(10, 'U1', 'parent', { thread_ts: ts(10) }),
    ...range(2, () => message(11, 'U2', 'broadcast', { subtype: 'thread_broadcast', thread_ts: ts(10) })),
    message(11, 'U3', 'same ts'), message(12, 'U1', 'orphan 1', { thread_ts: ts(-99) }), message(13, 'U1', 'orphan 2', { thread_ts: ts(-99) }),
    message(14, 'USLACKBOT', 'This message was deleted.', { subtype: 'tombstone', thread_ts: ts(14) }), message(15, 'U1', 'after the tombstone', { thread_ts: ts(14) }),
    message(16, 'U1', 'edited', { edited: { ts: ts(500) } }),
    message(17, 'U1', 'reacted', { reactions: [reaction('+1', 'U1'), reaction('thumbsup', 'U1', 'U2'), reaction('+1::skin-tone-4', 'U3'), reaction('ours', 'U1')] }),
    message(18, 'W1', 'from afar', { user_profile: { name: 'fenna', real_name: 'Fenna O' } }), message(19, 'U9', 'from nobody'), message(20, 'U0', 'from the twin'),
    message(21, 'U1', 'hi <@U0> <@U2> <#C3> <#G1|secret-plans>'),
    message(22, 'U1', 'fallback', { blocks: [{ type: 'section', text: { type: 'mrkdwn', text: 'in a block' } }] }),
    message(23, 'U1', 'withdrawn words'), message(24, 'U1', '', { subtype: 'message_deleted', original_ts: ts(23) }),
    message(25, 'U2', 'joined', { subtype: 'channel_join' }), { user: 'U1', text: 'no time' }, message(0, 'U1', 'bad time', { ts: 'soon' }),
    message(0, 'U1', 'far future', { ts: '99999999999.000000' }),
    message(26, 'U1', 'files', { files: [file('F1', 'pot.png', png.length), file('F2', 'large.txt', large.length), file('F3', 'fetched.txt', 4), file('F8', 'empty', 0)] }),
    message(27, 'U1', 'lacking', { files: [file('F4', 'plan.pdf', 999), file('../F3', 'lost.txt', 4), { id: 'F6', mode: 'hidden_by_limit' }] }),
    message(28, 'U1', `see <${file('F1', 'pot.png', 1).url_private}>`),
    message(29, 'U1', 'too deep', { metadata: JSON.parse('['.repeat(40) + ']'.repeat(40)) })],
  'general/canvas_in_the_conversation.json': [{ id: 'F9' }],
  'canvases.json': [{ id: 'F9' }],
  [`FC:F9:Rota/${day}`]: [message(1, 'U1', 'unlisted words')],
  [`${'grüner-tee'.normalize('NFD')}/${day}`]: [message(8, 'U2', 'order 2')],
  [`old/${day}`]: [message(30, 'U5', 'archived')],
  [`long/${day}`]: [message(31, 'U1', 'word '.repeat(1000)), message(32, 'U1', 'eleven', { files: range(11, i => file('F1', `${i}.png`, png.length)) }),
    ...range(1003, i => message(1000 + i, 'U2', `reply ${i}`, { thread_ts: ts(1000) }))],
  [`bots/${day}`]: range(140, i => message(100 + i, undefined, `alert ${i}`, { subtype: 'bot_message', bot_id: `B${i % 70}`, username: 'Builds' })),
  [`secret-plans/${day}`]: [message(40, 'U1', 'private words', { files: [file('F7', 'private-name.txt', 7)] }), message(41, 'U3', 'from a former member'),
    message(42, undefined, 'from a bot', { bot_id: 'B1' })],
  [`abandoned-plans/${day}`]: [message(43, 'U1', 'abandoned words')],
  [`D1/${day}`]: [message(44, 'U2', 'direct words <@U3>'), message(45, 'USLACKBOT', '', { subtype: 'huddle_thread', room: { created_by: 'U3' } })],
  [`D2/${day}`]: [message(46, 'USLACKBOT', 'a reminder')],
  [`mpdm-1/${day}`]: [message(47, 'U1', 'group 1')],
  [`mpdm-2/${day}`]: [message(48, 'U2', 'group 2')],
  '__uploads/F1/pot.png': png, 'general/attachments/F2-large.txt': large, '__uploads/F4/plan.pdf': '<title>Sign in</title>',
  '__uploads/F7/private-name.txt': 'private', '__uploads/F8/empty': '',
};
const small = { ...lists, [`general/${day}`]: full[`general/${day}`].slice(0, 2), [`grüner-tee/${day}`]: [message(8, 'U2', 'order 2')] };

describe('import from Slack', () => {
  let cluster, node, said, report, events, count = 0;
  const tokens = {}, guests = {};
  const at = name => path.join(cluster.dir, name);
  const livetea = (...args) => spawnSync(program, args, { cwd: cluster.dir, encoding: 'utf8', env: { LIVETEA_NODE_NAME: 'tea-1' } });
  const sent = text => events.find(event => event.text === text && event.type === undefined) ?? assert.fail(`no message "${text}"`);
  const now = async text => must(node, `GET /api/rooms/${sent(text).room}/messages/${sent(text).number}`, tokens.ola);
  const loginOf = ({ sender_id: id }) => events.find(event => event.type === 'login_set' && event.account === id).text;
  const reportOf = dir => JSON.parse(fs.readFileSync(path.join(dir, 'slack-report.json'), 'utf8'));

  function imported(source, ...more) {
    const dir = at(`data-${++count}`), run = livetea('import', 'slack', source, '--data-dir', dir, ...more);
    assert.equal(run.status, 0, run.stderr);
    return { ...run, dir, report: reportOf(dir) };
  }

  function assertRefused(source, why, ...more) {
    const run = livetea('import', 'slack', source, '--data-dir', at('refused'), ...more);
    assert.match(run.stderr, why);
    assert.equal(run.status, 3);
    assert.ok(!fs.existsSync(at('refused')));
  }

  before(async () => {
    cluster = await Cluster.prepare({ nodes: 1 });
    [node] = cluster.nodes;
    writeFolder(at('fetched'), { F3: 'four' });
    const run = imported(writeZip(at('full.zip'), full), '--files', at('fetched'));
    ({ report } = run);
    said = run.stdout + run.stderr;
    assert.match(livetea('verify', '--data-dir', run.dir).stdout, /All is well/);
    node.dataDir = run.dir;
    await node.start().ready();
    await outputOf(cluster.cli(['export', at('slack')]));
    events = fs.readFileSync(at('slack'), 'utf8').trim().split('\n').map(line => JSON.parse(line));
    await Promise.all(['kari', 'ola', 'per'].map(async login => {
      guests[login] = new Guest(node);
      await guests[login].open(await outputOf(cluster.cli(['accounts', 'reset', login])));
      await guests[login].post({ do: 'reset', new_password: password });
      tokens[login] = await signIn(node, login);
    }));
  });
  after(() => cluster?.down());

  test('every record is imported, or counted under a reason', () => {
    const records = Object.entries(full).filter(([name]) => /\d\.json$/.test(name)).flatMap(([, list]) => list).length;
    assert.deepEqual(report.messages, { found: records, imported: records - 9, skipped: 9 });
    assert.deepEqual(report.skipped, { conversation_empty: 1, conversation_merged: 1, room_without_people: 1, notice: 1, edit_log: 1, deleted: 1,
      duplicate: 1, no_time: 2, future: 1, unlisted_folder: 1, no_room: 1, reaction_repeated: 1, file_not_in_export: 1,
      file_wrong_size: 1, file_withheld: 1, not_read: 1,
      canvas: 1 }); // slack-to-discord#28, zulip#26946
    assert.deepEqual(report.items.find(item => item.reason === 'notice'), { room: 'C1', ts: ts(25), reason: 'notice' });
    assert.equal(fs.statSync(path.join(node.dataDir, 'slack-report.json')).mode & 0o777, 0o600);
    assert.match(said, /#status is now #status-2[^]*accounts invite --imported/);
  });

  test('times and order hold across rooms, days and folder names (zulip#8496, zulip#22533)', () => {
    assert.deepEqual(events.filter(event => event.text?.startsWith('order')).map(event => [event.text, event.room, Date.parse(event.at) / 1000 - start]),
      [['order 1', 'general', 7], ['order 2', 'grüner-tee', 8], ['order 3', 'general', 9]]);
    assert.ok(Date.parse(events.at(-1).at) <= Date.now());
  });

  test('people stay apart, and unlisted ones keep their messages (zulip#16793, slackdump#292)', async () => {
    const messages = await Promise.all(['from the twin', 'from afar', 'from nobody'].map(now));
    assert.deepEqual(messages.map(one => [one.login, one.sender]),
      [['ola-2', 'Ola Sør'], ['fenna', 'Fenna O'], ['u9', 'U9']]);
    sent('hi @ola-2 @ola #status-2 (private room)');
    const { accounts } = await operate(cluster, 'GET /api/accounts');
    assert.deepEqual(accounts.filter(one => one.active).map(one => `${one.login} ${one.role}`).sort(),
      ['guest guest', 'here-2 member', 'kari admin', 'ola member', 'ola-2 member', 'per member']);
  });

  test('more bots than can be active keep their messages, and none stays active', async () => {
    const alerts = events.filter(event => event.room === 'bots' && event.type === undefined);
    assert.deepEqual([alerts.length, new Set(alerts.map(event => event.sender_id)).size], [140, 70]);
    assert.deepEqual((await operate(cluster, 'GET /api/bots')).bots, []);
  });

  test('rooms keep their description, and archived ones take no messages', async () => {
    assert.equal(events.find(event => event.type === 'room_described').text, 'Tea & talk');
    assert.equal(events.find(event => event.type === 'room_default_set').room, 'general');
    assert.match((await ask(node, `POST /api/rooms/${sent('archived').room}/messages`, tokens.ola, { text: 'more' })).text, /archived/);
  });

  test('threads keep late replies, and broadcasts appear once (zulip#39650, mmetl#9)', async () => {
    assert.deepEqual(events.filter(event => event.thread === sent('parent').number).map(event => [event.text, event.in_room]),
      [['broadcast', true], ['late reply', undefined]]);
    assert.notEqual(sent('same ts').id, sent('broadcast').id);
    assert.equal(sent('orphan 2').thread, sent('orphan 1').number);
    assert.equal((await must(node, `GET /api/rooms/general/messages/${sent('after the tombstone').thread}`, tokens.ola)).removed, true);
    assert.deepEqual([1000, 1001, 1002].map(i => sent(`reply ${i}`).thread), [sent('reply 0').number, undefined, sent('reply 1001').number]);
  });

  test('edits keep their time, skin tones work, and nobody reacts twice (zulip#23581)', async () => {
    assert.equal(Date.parse((await now('edited')).edited_at) / 1000, start + 500);
    assert.deepEqual(events.filter(event => event.type === 'reaction_changed').map(event => `${event.text} ${loginOf(event)}`), ['+👍 kari', '+👍 ola', '+👍🏽 per', '+:ours: kari']);
  });

  test('no text is lost in blocks or long messages (zulip#36781, Slackord#32)', () => {
    assert.ok(events.some(event => event.text?.includes('in a block')));
    assert.deepEqual(events.filter(event => event.text?.startsWith('word ')).map(event => event.text.trim().split(' ').length), [800, 200]);
    assert.deepEqual(events.filter(event => event.room === 'long' && event.files).map(event => event.files.length), [10, 1]);
    sent('too deep');
  });

  test('files come from the zip and from --files; others leave a line (Slackord#60, slack-advanced-exporter#13)', async () => {
    const { files } = await now('files');
    assert.deepEqual([files[0].name, files[0].type, files[0].width], ['pot.png', 'image/png', 3]);
    for (const [place, bytes] of [[1, large], [2, 'four'], [3, '']]) assert.ok(await must(node, `GET ${files[place].url}`, tokens.ola) === String(bytes));
    sent('lacking\n[file: plan.pdf]\n[file: lost.txt]\n[file]');
  });

  test('only members read private rooms, direct conversations and their files', async () => {
    const readers = async where => (await Promise.all(Object.keys(tokens).sort().map(async login =>
      ((await ask(node, `GET ${where}`, tokens[login])).status === 200 ? [login] : [])))).flat();
    const of = text => readers(`/api/rooms/${sent(text).room}/messages`);
    assert.deepEqual(await of('from a former member'), ['kari', 'ola']);
    assert.deepEqual(await readers(sent('private words').files[0].url), ['kari', 'ola']);
    assert.deepEqual(await of('direct words @per'), ['ola', 'per']);
    assert.deepEqual(await of('a reminder'), ['ola']);
    assert.equal((await must(node, `GET /api/rooms/${sent('from a bot').room}/members`, tokens.ola)).members.length, 2);
    assert.equal(loginOf(sent('_Huddle_')), 'per');
  });

  test('equal groups merge, and are the conversation that their people open later (mmetl#90)', async () => {
    assert.equal(sent('group 1').room, sent('group 2').room);
    assert.ok(JSON.stringify(await must(node, 'POST /api/direct', tokens.kari, { with: ['ola', 'per'] })).includes(sent('group 1').room));
  });

  test('the output has nothing private that was imported, and the disk nothing withdrawn and no address of a file', () => {
    assert.doesNotMatch(said + JSON.stringify(report), /secret-plans|private-name|words|mpdm-1|slack\.invalid/);
    assert.doesNotMatch(fs.readFileSync(path.join(node.dataDir, 'history/data.mdb'), 'latin1'), /slack\.invalid|xoxe|(withdrawn|unlisted|abandoned) words/);
  });

  test('no room has a note about who has added or removed whom', async () => {
    for (const text of ['parent', 'from a bot']) {
      const { html } = await guests.ola.open(`/${sent(text).room}`);
      assert.ok(html.includes(text));
      assert.doesNotMatch(html.replace(/<[^>]*>/g, '').replaceAll('was removed', ''), /(Kari Nord|administrator) (added|removed) /);
    }
  });

  test('nothing starts unread (mmetl#88)', async () => {
    const title = async () => /<title[^>]*>([^<]*)/.exec((await guests.per.open('/status-2')).html)[1];
    assert.doesNotMatch(await title(), /\(\d+\)/);
    await must(node, `POST /api/rooms/${sent('direct words @per').room}/messages`, tokens.ola, { text: 'new' });
    await until('only the new message is unread', async () => (await title()).includes('(1)'));
  });

  test('our own export of it can be imported, also from a file named slack', () => {
    const run = livetea('import', 'slack', '--data-dir', at('again'));
    assert.match(run.stdout, new RegExp(`digest ${events.at(-1).digest}`), run.stderr);
  });

  test('folders and exports that were zipped again give the same ids (slack-to-discord#30)', () => {
    const renamed = rename => Object.fromEntries(Object.entries(small).map(([name, value]) => [rename(name), value]));
    const windows = { ...renamed(name => `export\\${name.replace('/', '\\')}`), 'export\\users.json': `\ufeff${JSON.stringify(lists['users.json'])}` };
    const mac = { ...renamed(name => `Tea export/${name}`.normalize('NFD')), '__MACOSX/channels.json': 'x' };
    for (const source of [writeFolder(at('unpacked'), small), writeZip(at('windows.zip'), windows), writeZip(at('mac.zip'), mac)]) {
      const run = imported(source), history = fs.readFileSync(path.join(run.dir, 'history/data.mdb'));
      assert.deepEqual(run.report.messages, { found: 3, imported: 3, skipped: 0 });
      for (const id of [sent('order 2').id, sent('order 2').sender_id]) assert.ok(history.includes(Buffer.from(id.replaceAll('-', ''), 'hex')));
      assert.match(run.stdout, /public channels only/);
    }
  });

  test('odd names of days are read or counted, tools keep their names, and no token is stored', () => {
    const tool = (seconds, username) => message(seconds, undefined, 'built', { bot_id: 'B1', username });
    const folder = writeFolder(at('odd'), { ...lists,
      'general/2024-03-05 (1).json': [tool(1, 'Jenkins'), tool(2, 'Nagios')],
      'general/2024-03-06.JSON': [message(3, 'U1', 'see `https://tea.slack.invalid/files/F1?t=xoxe-odd` now, (<https://tea.slack.invalid/files/a(1)?t=xoxe-odd|this>).')],
      [`general/deeper/${day}`]: [message(4, 'U1', 'misplaced')] });
    fs.symlinkSync('general', path.join(folder, 'old'));
    const run = imported(folder), history = fs.readFileSync(path.join(run.dir, 'history/data.mdb'));
    assert.deepEqual(run.report.messages, { found: 3, imported: 3, skipped: 0 });
    assert.match(run.stdout, /2 +misplaced/);
    assert.deepEqual(['**Nagios**\nbuilt', '**Jenkins**', 'see `[file]` now, ([this]([file])).', 'xoxe'].map(text => history.includes(text)), [true, false, true, false]);
    const twice = Object.entries({ ...small, 'channels.jsoX': [] }).map(([name, value]) => [name.replace('X', 'n'), deflated(value)]);
    assertRefused(writeEntries(at('twice.zip'), twice), /channels\.json.* twice/);
  });

  test('a dry run writes the report and people.tsv, which --people reads', async t => {
    assert.equal(livetea('import', 'slack', at('full.zip'), '--files', at('fetched'), '--dry-run', '--data-dir', at('dry')).status, 0);
    assert.ok(!fs.existsSync(at('dry')));
    assert.deepEqual(reportOf(cluster.dir), report);
    const table = fs.readFileSync(at('people.tsv'), 'utf8'), zip = writeZip(at('small.zip'), small);
    const people = (from, to) => { fs.writeFileSync(at('people.tsv'), table.replace(from, to)); return ['--people', 'people.tsv']; };
    assertRefused(zip, /people.tsv, line 3: the login is reserved, or looks like/, ...people('\tola\t', '\tkarl\t'));
    assertRefused(zip, /line 2: the role must be/, ...people('admin', 'boss'));
    const edited = people('ola\tmember\t' + 'yes\t', 'ola.s\tadmin\t' + 'yes\tola@tea.example');
    assert.match(livetea('import', 'slack', zip, '--dry-run').stdout, /people.tsv exists/);
    const other = await Cluster.prepare({ nodes: 1 });
    t.after(() => other.down());
    other.nodes[0].dataDir = imported(zip, ...edited).dir;
    await other.nodes[0].start(['--http-public-url', other.nodes[0].url, '--http-behind-proxy', 'true',
      '--http-user-header', 'X-User', '--http-user-header-from', '127.0.0.1']).ready();
    const ola = new Guest(other.nodes[0], { headers: { 'x-user': 'ola@tea.example' } });
    await ola.open('/general');
    const { accounts } = await operate(other, 'GET /api/accounts');
    assert.deepEqual(accounts.filter(one => one.role === 'admin').map(one => [one.login, one.unclaimed]).sort(), [['kari', true], ['ola.s', undefined]]);
  });

  test('a damaged day fails the import, unless --incomplete skips all of it', () => {
    const zip = writeZip(at('damaged.zip'), { ...small, 'general/2024-03-05.json': `[${JSON.stringify(message(1, 'U1', 'whole'))}, {"text": "cut o` });
    assertRefused(zip, /general\/2024-03-05.json in the export is cut off.*--incomplete/);
    const { messages, skipped } = imported(zip, '--incomplete').report;
    assert.deepEqual([messages.found, messages.imported, skipped], [3, 3, { damaged_day: 1 }]);
  });

  test('cut, huge and inflating zips are refused (Rocket.Chat#27515, mattermost#12514)', () => {
    const blanks = deflated(`[${' '.repeat(1e6)}]`), first = Object.entries(lists).map(([name, value]) => [name, deflated(value)]);
    const withDays = (...days) => writeEntries(at('bad.zip'), [...first, ...days.map((one, i) => [`general/${2000 + i}-01-01.json`, one])]);
    fs.writeFileSync(at('cut.zip'), fs.readFileSync(at('full.zip')).subarray(0, 5000));
    assertRefused(at('cut.zip'), /cut off, damaged or not a zip file/);
    assertRefused(withDays({ ...blanks, size: 2 ** 31 }), /larger than 1 GiB/);
    assertRefused(withDays(...range(9, () => ({ ...blanks, size: 1e8 }))), /inflates to more than 200 times/);
    assertRefused(withDays({ ...blanks, size: 100 }), /size that it declares|cannot be read/);
    assertRefused(withDays({ ...blanks, crc: 1 }), /CRC/);
    assertRefused(withDays(deflated([message(1, 'U1', 'x'.repeat(9e6))])), /record of more than 8 MiB/);
    assertRefused(writeZip(at('bad.zip'), { ...lists, 'teams/east/channels.json': [] }), /several workspaces, in teams\//);
    assertRefused(writeZip(at('bad.zip'), { 'notes.txt': 'tea' }), /not an export of Slack/);
    assert.equal(imported(withDays(deflated(`[${' '.repeat(9e6)}${JSON.stringify(message(1, 'U1', 'in a huge day'))}]`))).report.messages.imported, 1);
  });

  test('the next try removes what an interrupted import has left', async () => {
    const dir = at('interrupted'), zip = writeZip(at('busy.zip'), { ...full, [`status/${day}`]: range(20_000, i => message(3000 + i, 'U1', 'more')) });
    const child = spawn(program, ['import', 'slack', zip, '--data-dir', dir, '--node-name', 'tea-1'], { stdio: 'ignore' }), ended = once(child, 'exit');
    await until('it has stored files', () => fs.existsSync(path.join(dir, 'files')), 20_000, 1).finally(() => child.kill('SIGKILL'));
    await ended;
    assert.ok(!fs.existsSync(path.join(dir, 'VERSION')));
    assert.equal(livetea('import', 'slack', writeZip(at('small.zip'), small), '--data-dir', dir).status, 0);
    assert.deepEqual(fs.readdirSync(dir).sort(), ['LOCK', 'VERSION', 'history', 'reads', 'slack-report.json']);
  });
});
