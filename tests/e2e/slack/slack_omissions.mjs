// An import from Slack names what it leaves out, and gives no more access than the export.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { Cluster, program } from '../../lib/cluster.mjs';
import { deflated, file, message, room, user, writeEntries, writeFolder, writeZip } from '../../lib/slack_export.mjs';
import { operate } from '../../lib/team.mjs';

const day = '2024-03-04.json';
const lists = { 'users.json': [user('U1', 'kari')], 'channels.json': [room('C1', 'general', ['U1']), room('C2', 'büro', ['U1'])] };
const entriesOf = files => Object.entries(files).map(([name, value]) => [name, deflated(value)]);
const sharing = (seconds, files, more) => message(seconds, 'U1', 'see', { files, ...more });

async function setUp(t) {
  const cluster = await Cluster.prepare({ nodes: 1 }), [node] = cluster.nodes, at = name => path.join(cluster.dir, name);
  t.after(() => cluster.down());
  fs.mkdirSync(node.dir, { recursive: true });
  const slack = (...args) => spawnSync(program, ['import', 'slack', ...args], { cwd: cluster.dir, encoding: 'utf8' });
  const done = (...args) => {
    const run = slack(...args);
    assert.equal(run.status, 0, run.stderr);
    return run;
  };
  const reportIn = dir => JSON.parse(fs.readFileSync(path.join(dir, 'slack-report.json'), 'utf8'));
  return { cluster, node, at, slack,
    dry: (...args) => ({ ...done(...args, '--dry-run'), report: reportIn(cluster.dir) }),
    real: (...args) => ({ ...done(...args, '--data-dir', node.dataDir, '--node-name', node.name), report: reportIn(node.dataDir) }) };
}

describe('what an import leaves out', () => {
  test('files beside channels.json are imported, and the whole one of two copies', async t => {
    const { at, real } = await setUp(t);
    const { report } = real(writeZip(at('a.zip'), { ...lists, 'attachments/F1-a.png': 'four', 'attachments/F3-__MACOSX.txt': 'four',
      '__uploads/F2/b': 'x', '__uploads/F2/c': 'xx', 'general/attachments/F2-b': 'four',
      [`general/${day}`]: [sharing(1, [file('F1', 'a.png', 4), file('F2', 'b', 4)]), sharing(2, [], { file: file('F3', '__MACOSX.txt', 4) })] }));
    assert.deepEqual(report.files, { found: 3, imported: 3, skipped: 0 });
  });

  test('a folder with a garbled name stops the import, which names it and the room', async t => {
    const { at, slack, dry } = await setUp(t);
    for (const [folder, shown] of [[Buffer.from('b\x81ro', 'latin1'), 'b?ro'], ...['b├╝ro', 'b_ro', 'b#U00fcro'].map(name => [Buffer.from(name), name])]) {
      const zip = writeEntries(at('a.zip'), [...entriesOf(lists), [Buffer.concat([folder, Buffer.from(`/${day}`)]), deflated([message(1, 'U1', 'hi')])]]);
      const run = slack(zip, '--dry-run');
      assert.equal(run.status, 3);
      assert.ok(run.stderr.includes(`#büro has no folder, and the folder ${shown} has no room`), run.stderr);
      assert.ok(dry(zip, '--incomplete').stdout.includes(`unlisted_folder: ${shown}\n`));
    }
  });

  test('a folder without a room stops nothing if only another export lists such a name', async t => {
    const { at, dry } = await setUp(t);
    const newer = writeZip(at('new.zip'), { ...lists, [`büro/${day}`]: [message(9, 'U1', 'new')] });
    const older = writeZip(at('old.zip'), { ...lists, 'channels.json': [], [`stray/${day}`]: [message(1, 'U1', 'old')] });
    assert.match(dry(newer, older).stdout, /unlisted_folder: stray/);
  });

  test('each room, folder and file is named as plain text, also in a dry run', async t => {
    const { at, dry, real } = await setUp(t);
    const folder = writeFolder(at('export'), { ...lists,
      'groups.json': [room('G1', 'empty', []), room('G1', 'again', [])], 'dms.json': [room('D1', undefined, ['U1'])], 'canvases.json': [{ title: 'Rota' }],
      [`general/${day}`]: [sharing(1, [file('F1', 'absent.pdf', 4), file('F2', 'huge.iso', 2 ** 30)]), sharing(2, [file('F3', 'undated.txt', 4)], { ts: '' })],
      'general/2024-03-05.json': '[{', [`general/deeper/${day}`]: [], [day]: [], 'general/notes.txt': '', 'lists.json': [], '__uploads/F9/orphan.txt': '',
      [`empty/${day}`]: [sharing(3, [file('F4', 'roomless.txt', 4)])], [`odd\x1b[2J/${day}`]: [message(4, 'U1', 'hi')] });
    fs.symlinkSync('general', path.join(folder, 'link'));
    const expected = ['canvas: Rota', 'conversation_empty: (D1) @kari', 'damaged_day: general/2024-03-05.json', 'file_not_in_export: absent.pdf (F1) in #general',
      'file_over_limit: huge.iso (F2) in #general', 'file_without_message: __uploads/F9/orphan.txt', 'file_without_message: roomless.txt (F4) in #empty',
      'file_without_message: undated.txt (F3) in #general', `misplaced: ${day}`, `misplaced: general/deeper/${day}`, 'misplaced: link',
      'not_read: general/notes.txt', 'not_read: lists.json', 'room_repeated: again', 'room_without_people: #empty (G1)', 'unlisted_folder: odd?[2J'];
    for (const { stdout, report } of [dry(folder, '--incomplete'), real(folder, '--incomplete')]) {
      assert.deepEqual(/Left out:\n([^]*?)\n\n/.exec(stdout)?.[1].split('\n').map(line => line.trim()).sort(), expected);
      assert.deepEqual(report.left_out.map(one => `${one.reason}: ${one.name}${one.in ? ` in ${one.in}` : ''}`).sort(), expected);
    }
  });

  test('a long list says how many more the report names', async t => {
    const { at, dry } = await setUp(t);
    const files = Array.from({ length: 25 }, (_, i) => file(`F${i}`, `${i}.txt`, 4));
    const { stdout, report } = dry(writeZip(at('a.zip'), { ...lists, [`general/${day}`]: [sharing(1, files)] }));
    assert.match(stdout, /file_not_in_export: 5 more, which slack-report.json names/);
    assert.equal(report.left_out.length, 25);
  });

  test('fetch names each file that it does not get', async t => {
    const { at } = await setUp(t);
    const zip = writeZip(at('a.zip'), { ...lists, [`general/deeper/${day}`]: [], [`general/${day}`]: [sharing(1, [
      { id: 'F1', name: 'hidden\x1b.txt' }, file('F2', 'huge.iso', 2 ** 30), file('F3', 'elsewhere.txt', 4), file('../F4', 'odd.txt', 4)])] });
    const { stderr } = spawnSync(program, ['fetch', 'slack', zip, '--files', at('files')], { encoding: 'utf8' });
    for (const line of [`general/deeper/${day} is not read`, 'Not to be had: hidden?.txt (F1)', 'Too large: huge.iso (F2)', 'Missing: elsewhere.txt (F3)',
      'Not to be had: odd.txt (../F4)']) assert.ok(stderr.includes(line), stderr);
  });

  test('a dry run finds a damaged file', async t => {
    const { at, slack, dry } = await setUp(t);
    const zip = writeEntries(at('a.zip'), [...entriesOf({ ...lists, [`general/${day}`]: [sharing(1, [file('F1', 'a.txt', 4)])] }),
      ['__uploads/F1/a.txt', { ...deflated('four'), crc: 1 }]]);
    assert.match(slack(zip, '--dry-run').stderr, /F1\/a.txt in the export cannot be read/);
    assert.match(dry(zip, '--incomplete').stdout, /file_damaged: a.txt/);
  });
});

describe('the access that an import gives', () => {
  const admin = { is_admin: true }, guest = { is_restricted: true };
  const exportOf = people => ({ ...lists, 'users.json': Object.entries(people).map(([login, more]) => user(`U${login.toUpperCase()}`, login, more)) });
  const earlier = exportOf({ leaver: admin, demoted: admin, limited: {}, chosen: {}, invited: guest, gone: guest, risen: {} });
  const later = exportOf({ leaver: { ...admin, deleted: true }, demoted: {}, limited: guest, chosen: {}, invited: guest, gone: { deleted: true }, risen: admin });
  const warned = (stderr, about) => stderr.split('\n').filter(line => about.test(line)).map(line => line.split(' ')[1]).sort();

  async function move(t, edit) {
    const { cluster, node, at, dry, real } = await setUp(t);
    dry(writeZip(at('earlier.zip'), earlier));
    fs.writeFileSync(at('people.tsv'), edit(fs.readFileSync(at('people.tsv'), 'utf8')));
    const { stderr } = real(writeZip(at('later.zip'), later), '--people', 'people.tsv');
    await node.start().ready();
    const { accounts } = await operate(cluster, 'GET /api/accounts');
    return { stderr, active: accounts.filter(one => one.active).map(one => `${one.login} ${one.role}`).sort() };
  }

  for (const end of ['\n', '\r\n', '\r']) {
    test(`only edited cells outlast a new export, with lines that end in ${JSON.stringify(end)}`, async t => {
      const { stderr, active } = await move(t, table => table.replace('chosen\tmember', 'chosen\tadmin')
        .replace(/(invited|gone)\tguest\tyes/g, '$1\tmember\t' + 'yes').replaceAll('\n', end));
      assert.deepEqual(active, ['chosen admin', 'demoted member', 'invited member', 'limited guest', 'risen admin']);
      assert.deepEqual(warned(stderr, /the table makes them/), ['chosen', 'invited']);
      assert.deepEqual(warned(stderr, /unlike at the dry run/), ['demoted', 'gone', 'leaver', 'limited', 'risen']);
    });
  }

  test('a table of 0.3.0 applies, and a warning names those who get more', async t => {
    const { stderr, active } = await move(t, table => table.replaceAll('\tguest\tyes', '\tmember\tno').replace(/^((?:[^\t\n]*\t){5}[^\t\n]*).*$/gm, '$1'));
    assert.deepEqual(active, ['chosen member', 'demoted admin', 'leaver admin', 'limited member', 'risen member']);
    assert.deepEqual(warned(stderr, /^Warning/), ['demoted', 'leaver', 'limited']);
  });

  test('somebody of another workspace is a guest, and a room that is also listed as private stays private', async t => {
    const { at, dry } = await setUp(t);
    const { report } = dry(writeZip(at('a.zip'), { 'channels.json': [room('C1', 'plans', []), room('C1', 'plans', [], { is_private: true })],
      'users.json': [user('U1', 'partner', { team_id: 'T2', ...admin }), user('U2', 'kari', { team_id: 'T1', is_primary_owner: true }), user('U3', 'ola', { team_id: 'T1' })] }));
    assert.deepEqual(fs.readFileSync(at('people.tsv'), 'utf8').trim().split('\n').slice(1).map(line => line.split('\t').slice(1, 4).join(' ')),
      ['partner guest yes', 'kari admin yes', 'ola member yes']);
    assert.equal(report.skipped.room_without_people, 1);
  });

  test('links tell people of one name apart, and go to nobody who has left', async t => {
    const { cluster, node, at, real } = await setUp(t);
    const alex = (id, login, name) => user(id, login, { profile: { display_name: 'Alex', real_name: name, email: `${login}@tea.example` } });
    real(writeZip(at('a.zip'), { ...lists, 'users.json': [alex('U1', 'berg', 'Alex Berg'), alex('U2', 'dahl', 'Alex Dahl'),
      user('U3', 'sum', { profile: { real_name: '=1+1', email: '@a\tb\n\x1b' } }), user('U4', 'twice'), user('U4', 'twice', { deleted: true })] }));
    await node.start().ready();
    const { code, out, err } = await cluster.cli(['accounts', 'invite', '--imported']);
    assert.equal(code, 0, err);
    assert.deepEqual(out.split('\n').slice(0, -1).map(line => line.replace(/\t\S*\/-\/reset\/\S+/, '\tLINK').split('\t')), [
      ['berg', 'Alex', 'LINK', 'Alex Berg', 'U1', 'berg@tea.example'], ['dahl', 'Alex', 'LINK', 'Alex Dahl', 'U2', 'dahl@tea.example'],
      ['sum', "'=1+1", 'LINK', "'=1+1", 'U3', '']]);
  });
});
