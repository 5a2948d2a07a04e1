// Tests the erasure of a person, and the log of deletions that a restore undoes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { program, run, top } from '../../lib/cluster.mjs';
import { filesWith, verified } from '../../lib/erasure.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, must, operate, startTeam } from '../../lib/team.mjs';
import { answerOnTerminal } from '../../lib/terminal.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };
const matches = (text, pattern) => [...text.matchAll(pattern)].map(match => match[1]);

/* Gives a person push addresses, reminders and tokens. Resolves to the stored texts. */
async function leaveTraces(node, service, login, token, due) {
  const addDevice = async () => (await subscribe(node, token, service)).path;
  const texts = [await addDevice(), await addDevice()]; // the second replaces the first
  await must(node, 'DELETE /api/me/push', token);
  texts.push(await addDevice());
  const { room } = await must(node, 'POST /api/direct', token, { with: [login] });
  const text = `call the doctor of ${login}`;
  const note = await must(node, `POST /api/rooms/${room}/messages`, token, { text });
  const past = new Date(Date.now() - 20_000);
  await must(node, `PUT /api/me/later/${note.number}`, token, { due: past });
  await until('it is due', async () => (await must(node, 'GET /api/me/unread', token)).reminders);
  const { number } = await must(node, 'POST /api/rooms/lobby/messages', token, { text: 'hello' });
  await must(node, `PUT /api/me/later/${number}`, token, { due });
  for (const name of [`token of ${login}`, `revoked token of ${login}`]) {
    const { id } = await must(node, 'POST /api/me/tokens', token, { name, access: 'read' });
    if (name.startsWith('revoked')) await must(node, `DELETE /api/me/tokens/${id}`, token);
    texts.push(name);
  }
  return [...texts, text, `${past.getTime()}`, `${due.getTime()}`];
}

test('push addresses, reminders and tokens leave disks, backups and exports', limit, async t => {
  const service = await PushService.start();
  t.after(() => service.stop());
  const env = { TEA_TEST_WIPE_AFTER_MS: '1000' };
  const cluster = await startTeam({ nodes: 3, options: pushArgs(service), env });
  t.after(() => cluster.down());
  const [node, absent, emptied] = cluster.nodes;
  const file = name => path.join(cluster.dir, name);
  const kari = await addPerson(cluster, 'kari', { role: 'admin' });
  const olav = await addPerson(cluster, 'olav');
  const due = new Date('2099-01-02T03:04:05.678Z');
  const kept = await leaveTraces(node, service, 'kari', kari, new Date('2098-01-01'));
  const gone = await leaveTraces(node, service, 'olav', olav, due);
  await cluster.level();
  await absent.stop();
  for (const text of gone) assert.notDeepEqual(filesWith(absent, text), [], text);

  await must(node, 'POST /api/accounts/olav/deactivate', kari, {});
  await must(node, 'DELETE /api/accounts/olav', kari);
  const signIns = JSON.stringify(await must(node, 'GET /api/audit?list=sign-ins', kari));
  assert.deepEqual([/token of kari/.test(signIns), /token of olav/.test(signIns)], [true, false]);
  for (const [save, load] of Object.entries({ backup: 'restore', export: 'import' })) {
    await outputOf(cluster.cli([save, file(save)]));
    const bytes = fs.readFileSync(file(save));
    const expected = kept.filter(text => save === 'backup' || !/^\/push\/|token/.test(text));
    assert.deepEqual(
      [...kept, ...gone].filter(text => bytes.includes(text)),
      expected,
    );
    await outputOf(run([load, file(save), '--data-dir', file(load)]));
    await outputOf(run(['verify', '--rebuild', '--data-dir', file(load)]));
  }

  await absent.start().ready();
  const inCheckpoint = Buffer.from(new BigUint64Array([BigInt(due.getTime())]).buffer);
  const isWiped = one =>
    until(
      `${one.name} is wiped`,
      () => {
        assert.deepEqual(filesWith(one, ...gone, inCheckpoint), []);
        return true;
      },
      40_000,
      500,
    );
  for (const one of cluster.nodes) await isWiped(one);
  for (const one of cluster.nodes) await verified(one);

  await emptied.stop();
  fs.rmSync(emptied.dataDir, { recursive: true });
  emptied.start();
  await until(
    'it has healed',
    async () => {
      const { healing } = await emptied.member(emptied.name);
      return healing.some(({ step }) => step === 'done');
    },
    60_000,
    200,
  );
  await cluster.level();
  await verified(emptied);
  await isWiped(emptied);
  for (const text of kept) assert.notDeepEqual(filesWith(emptied, text), [], text);
});

test('the log has the deletions that a restore undoes, and restore names them', limit, async t => {
  const cluster = await startTeam();
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const olav = await addPerson(cluster, 'olav');
  const [{ id }] = (await operate(cluster, 'GET /api/accounts')).accounts;
  const say = text => must(node, 'POST /api/rooms/lobby/messages', olav, { text });
  const cli = (...args) => outputOf(cluster.cli(args));
  const own = await say('removed by its sender');
  const moderated = await say('removed by the operator');
  await say('purged');
  await must(node, 'POST /api/rooms', olav, { name: 'old' });
  const backup = path.join(cluster.dir, 'a.bak');
  await cli('backup', backup);

  await must(node, `DELETE /api/rooms/lobby/messages/${own.number}`, olav);
  await cli('remove', 'lobby', `${moderated.number}`);
  await must(node, 'PATCH /api/rooms/old', olav, { archived: true });
  await cli('retention', '90d', '--yes');
  await cli('retention', '30d', '--room', 'lobby', '--yes');
  await cli('delete-room', 'old', '--yes');
  const bot = (await cli('bots', 'add', 'acme', '--guest')).trim();
  const { id: botId } = await must(node, 'GET /api/me', bot);
  await cli('purge', id, '--yes');
  await until('the purge ends', async () => (await cli('export', '-')).includes('purge_ended'));
  await cli('accounts', 'deactivate', 'olav');
  await cli('accounts', 'erase', 'olav');
  await until('it is logged', () => node.log().includes('access changed event=account_erased'));

  const { code, out, err } = await run(['restore', backup, '--data-dir', `${backup}.restored`]);
  const count = Number(/Restored (\d+) events/.exec(out)[1]);
  const lines = [...node.log().matchAll(/access changed event=(.*) number=(\d+)/g)];
  assert.deepEqual(
    lines.filter(line => Number(line[2]) > count).map(line => line[1]),
    [
      `message_removed room="lobby" about=${own.number}`,
      `message_removed room="lobby" about=${moderated.number}`,
      'room_archived archived=yes room="old"',
      'retention_set keep=90d',
      'room_retention_set keep=30d room="lobby"',
      'room_deleted room="old"',
      `guest_bot_created account=${botId}`,
      `purge_began account=${id}`,
      `account_deactivated account=${id}`,
      `account_erased account=${id}`,
    ],
  );
  assert.match(err, /what was deleted or taken .* is back.*'access changed'/s);
  assert.equal(code, 0);
});

test('erasing asks on a terminal, and leaves the way to the messages', limit, async t => {
  const cluster = await startTeam({ nodes: 1 });
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const cli = (...args) => outputOf(cluster.cli(args));
  const refusal = async sender => (await cluster.cli(['purge', sender, '--yes'])).err;
  const onTerminal = (words, answer) => {
    const line = `${program} accounts ${words} -n ${node.url} --secret-file ${cluster.secretFile}`;
    return answerOnTerminal(line, answer);
  };
  await addPerson(cluster, 'boss', { role: 'admin' });
  await addPerson(cluster, 'silent');
  for (const login of ['ola', 'per']) {
    const token = await addPerson(cluster, login);
    for (const text of ['one', 'two'])
      await must(node, 'POST /api/rooms/lobby/messages', token, { text });
  }
  assert.match(await refusal('Ola Nordmann'), /Nobody has this login/);
  assert.match(await refusal('silent'), /This sender has no messages/);
  assert.match(await onTerminal('erase ola', 'yes'), /^[^\n]*Deactivate this account first/);
  for (const login of ['ola', 'per', 'silent']) await cli('accounts', 'deactivate', login);

  assert.match(await onTerminal('erase ola', 'no'), /messages stay.*nothing was done/s);
  const said = await onTerminal('erase @Ola', 'yes');
  assert.match(await refusal('ola'), /Nobody has this login/);
  const [, id] = /former member: 2\. .*livetea purge (\w+)/s.exec(said);
  assert.match(await cli('purge', id, '--yes'), /deletes 2 messages/);
  assert.match(await onTerminal('erase silent --yes'), /^The name of silent is erased\.\s*$/);

  const boss = await new Guest(node).signIn('boss');
  await boss.open('/-/admin');
  const { html } = await boss.post({ do: 'erase', login: 'per' });
  const [, shownId] = /To delete those too, enter (\w+)/.exec(html);
  assert.match(await cli('purge', shownId, '--yes'), /deletes 2 messages/);
});

test('the manual lists what is logged, and that is all that managers can take away', () => {
  const read = file => fs.readFileSync(path.join(top, file), 'utf8');
  const source = read('src/node/domain/access_log.c');
  const logged = matches(source, /\[EVENT_(\w+)\] = \{UNDONE/g).map(name => name.toLowerCase());
  const [table] = /^\| `event` \|.*?\n\n/ms.exec(read('docs/backups.md'));
  const [, ...listed] = matches(table, /^\|(.*?)\|/gm).flatMap(cell => matches(cell, /`(\w+)`/g));
  assert.deepEqual(listed.sort(), logged.sort());

  const managing = matches(read('src/chat/kinds.h'), /X\(\w+, "(\w+)",[^"]*BY_(?:ADMIN|MANAGER)/g);
  assert.deepEqual(
    managing.filter(type => !logged.includes(type)),
    [
      'invitation_made',
      'room_renamed',
      'room_default_set',
      'team_named',
      'room_group_set',
      'all_events_set',
      'login_changed', // sessions and tokens stay
    ],
    'a kind that takes access or data away needs a row in access_log.c',
  );
});

test('import and recover warn of what they undo, like restore', limit, async t => {
  const cluster = await startTeam({ nodes: 1 });
  t.after(() => cluster.down());
  const [node] = cluster.nodes;
  const exported = path.join(cluster.dir, 'export');
  await outputOf(cluster.cli(['export', exported]));
  await node.stop();
  for (const args of [
    ['import', exported, '--data-dir', `${exported}.imported`],
    ['recover', '--yes', '--data-dir', node.dataDir],
  ]) {
    const { code, out, err } = await run(args);
    assert.equal(code, 0, err);
    assert.match(err, /erased accounts.*'access changed'/s);
    assert.doesNotMatch(out + err, /proxy|guest|members invite/);
  }
});

test('commands say nothing about a proxy or other nodes that the chat lacks', limit, async t => {
  const cluster = await startTeam({ nodes: 1 });
  t.after(() => cluster.down());
  const backup = path.join(cluster.dir, 'backup');
  const restore = async (name, env) => {
    await outputOf(cluster.cli(['backup', backup, '--force']));
    const dir = path.join(cluster.dir, name);
    const { code, out, err } = await run(['restore', backup, '--data-dir', dir], { env });
    assert.equal(code, 0, err);
    assert.equal(`${out}${err}`.match(/access changed/g).length, 1);
    return out + err;
  };
  await addPerson(cluster, 'kari');
  const trial = await restore('trial', { LIVETEA_NODE_DATA_DIR: cluster.nodes[0].dataDir });
  assert.match(
    trial,
    /is not affected.*livetea verify.*help\/backups#repeat-later-changes-from-the-log/s,
  );
  assert.doesNotMatch(trial, /proxy|guest|oidc|Start|sign in|members invite/);
  const real = await restore('real', {});
  assert.match(real, /must sign in again.*Start that node/s);
  assert.doesNotMatch(real, /proxy|guest|oidc|members invite/);

  const header = { LIVETEA_HTTP_USER_HEADER: 'X-User' };
  assert.match(await restore('proxy', header), /accounts\.newcomers guest/);
  await outputOf(cluster.cli(['config', 'set', 'accounts.oidc_allow', 'everybody']));
  assert.match(await restore('provider', {}), /accounts\.newcomers guest/);
  assert.doesNotMatch((await cluster.cli(['accounts', 'invite', '--guest'])).err, /proxy/);
});
