// A token with "xoxb-" gets ids in Slack's shapes, and every token can send them back.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, describe, test } from 'node:test';
import { LogLevel, WebClient } from '@slack/web-api';
import { Cluster } from '../../lib/cluster.mjs';
import { sendFiles } from '../../lib/files.mjs';
import { assertError, postForm, postJson, request } from '../../lib/http.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { Guest, addPerson, ask, enable, must, operate } from '../../lib/team.mjs';
import { deadline } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
let cluster, node, token, app, tool, kari, me, early;

const shape = letter => new RegExp(`^${letter}[0-9A-F]{32}$`);
const clientOf = key =>
  new WebClient(key, {
    slackApiUrl: `${node.url}/api/`,
    logLevel: LogLevel.ERROR,
    retryConfig: { retries: 3, minTimeout: 200 },
  });
const call = async (method, form) =>
  JSON.parse(
    (await postForm(`${node.url}/api/${method}`, { token: `xoxb-${token}`, ...form })).text,
  );
const history = async (channel, client = app) =>
  (await client.conversations.history({ channel })).messages;
const texts = async (...where) => (await history(...where)).map(one => one.text);
const idOf = async channel => (await app.conversations.info({ channel })).channel.id;
const userId = async user => (await app.users.info({ user })).user.id;
const newRoom = async (name, more) =>
  (await must(node, 'POST /api/rooms', kari, { name, ...more })).room;

async function membersOf(method, options) {
  const members = [];
  for await (const page of app.paginate(method, { ...options, limit: 1 })) {
    assert.equal(page.members.length, 1);
    members.push(...page.members);
  }
  return members;
}

describe('ids for apps', { skip, timeout: deadline(120_000) }, () => {
  before(async () => {
    cluster = await Cluster.start({ nodes: 1, options: ['--http-threads', '1'] });
    [node] = cluster.nodes;
    token = (await cluster.cli(['bots', 'add', 'helper', '--read'])).out.trim();
    [app, tool] = [`xoxb-${token}`, token].map(clientOf);
    me = await app.auth.test();
  });
  after(() => cluster?.down());

  test('only a prefix changes the ids of the team and the bot', async () => {
    assert.match(
      `${me.team_id} ${me.user_id} ${me.bot_id} ${me.user}`,
      /^T[0-9A-Z]+ U[0-9A-F]{32} B[0-9A-F]{32} helper$/,
    );
    assert.equal((await call('auth.test', { token: `xapp-${token}` })).user_id, me.user_id);
    const plain = await tool.auth.test();
    assert.deepEqual([plain.team_id, plain.user_id, plain.bot_id], ['livetea', 'helper', 'helper']);
    for (const user of [me.user_id, me.bot_id])
      assert.equal((await tool.users.info({ user })).user.id, 'helper');
  });

  test('ids work without accounts', async () => {
    await must(node, 'POST /api/rooms/early/messages', token, { text: 'first' });
    early = await idOf('early');
    assert.match(early, shape('C'));
    await app.chat.postMessage({ channel: early, text: `<#${early}> <@${me.user_id}>` });
    assert.deepEqual(await texts(early), [`#early <@${me.user_id}>`, 'first']);
    assert.deepEqual(
      (await membersOf('users.list')).map(one => one.id),
      [me.user_id],
    );
  });

  describe('with accounts', () => {
    before(async () => {
      await enable(cluster);
      kari = await addPerson(cluster, 'kari', { role: 'admin' });
    });

    test('each method returns the id that the others take', async () => {
      await newRoom('ops');
      const secret = await newRoom('secret', { private: true });
      await must(node, `PUT /api/rooms/${secret}/members/helper`, kari);
      for (const [name, letter] of [
        ['ops', 'C'],
        ['secret', 'C'],
        ['@kari', 'D'],
      ]) {
        const { channel, ts, message } = await app.chat.postMessage({ channel: name, text: 'one' });
        assert.match(channel, shape(letter));
        assert.deepEqual([message.user, message.bot_id], [me.user_id, me.bot_id]);
        const text = `<@${me.user_id}> <#${early}|early>`;
        assert.equal((await app.chat.update({ channel, ts, text })).channel, channel);
        await app.reactions.add({ channel, timestamp: ts, name: 'tea' });
        await app.assistant.threads.setStatus({
          channel_id: channel,
          thread_ts: ts,
          status: 'thinks',
        });
        const [read] = await history(channel);
        assert.deepEqual(
          [read.text, read.bot_id, read.reactions[0].users],
          [text, me.bot_id, [me.user_id]],
        );
        assert.deepEqual(await texts(channel, tool), ['<@helper> <#early|early>']);
        assert.equal(await idOf(channel), channel);
        assert.equal((await app.conversations.open({ channel })).channel.id, channel);
        assert.equal((await app.chat.getPermalink({ channel, message_ts: ts })).channel, channel);
        assert.equal((await app.chat.delete({ channel, ts })).channel, channel);
        await newRoom(channel.toLowerCase()); // it must not get the next two
        await tool.chat.postMessage({ channel, text: 'plain' });
        await postJson(`${node.url}/hooks/xoxb-${token}`, { channel, text: 'hook' });
        assert.deepEqual(await texts(name), ['hook', 'plain']);
      }
    });

    test('a name that only looks like an id is still a name', async () => {
      for (const channel of ['C', 'D'].map(letter => letter + '1A'.repeat(16))) {
        const room = await newRoom(channel);
        assert.equal((await tool.chat.postMessage({ channel, text: 'x' })).channel, room);
      }
    });

    test('an id leads to a public room whose name is a private one’s too', async () => {
      const twin = await newRoom('twin', { private: true });
      await must(node, `PUT /api/rooms/${twin}/members/helper`, kari);
      await app.chat.postMessage({ channel: 'twin', text: 'private' });
      await newRoom('twin');
      const channel = await idOf('public:twin');
      await app.chat.postMessage({ channel, text: 'public' });
      await must(node, `PATCH /api/rooms/${twin}`, kari, { name: 'other' });
      assert.equal(
        (await call('chat.postMessage', { channel: 'twin', text: 'private' })).error,
        'channel_not_found',
      );
      assert.deepEqual(await texts(channel), ['public']);
    });

    test('the id of a hidden room is like that of a missing one', async () => {
      const hidden = `C${(await newRoom('hidden', { private: true })).slice(1).toUpperCase()}`;
      const ids = [hidden, `C${'0'.repeat(32)}`];
      for (const method of [
        'chat.postMessage',
        'conversations.members',
        'assistant.threads.setStatus',
        'agents.sessions.setStatus',
        'agents.sessions.rename',
      ]) {
        const [one, other] = await Promise.all(
          ids.map(channel => call(method, { channel, channel_id: channel, text: 'x' })),
        );
        assert.equal(one.error, 'channel_not_found');
        assert.deepEqual(one, other);
      }
      for (const channel of ids)
        assertError(
          await postJson(`${node.url}/api/hooks/early/${token}?follow_channel=true`, {
            channel,
            text: 'x',
          }),
          404,
          'channel_not_found',
        );
      await app.chat.postMessage({ channel: early, text: `<#${hidden}>` });
      assert.equal((await texts(early))[0], `#${hidden}`);
    });

    test('an app uploads and downloads', async () => {
      assert.match(
        (await call('files.getUploadURLExternal', { filename: 'a', length: 1 })).file_id,
        /^F[0-9A-F]+$/,
      );
      const sent = await app.files.uploadV2({
        token: app.token,
        channel_id: early,
        filename: 'a.txt',
        content: 'tea',
      });
      const [file] = (await history(early))[0].files;
      assert.match(file.id, shape('F'));
      assert.equal(sent.files[0].files[0].id, file.id);
      for (const url of [file.url_private, file.url_private_download])
        assert.equal(
          (await request(url, { headers: { authorization: `Bearer ${app.token}` } })).text,
          'tea',
        );
      for (const id of ['', 'F', 'FF', `F${'41'.repeat(5000)}`])
        assert.equal(
          (
            await call('files.completeUploadExternal', {
              channel_id: early,
              files: JSON.stringify([{ id }]),
            })
          ).error,
          'file_not_found',
        );
    });

    test('a framework learns the team, its bot and its scopes at the start', async () => {
      const browser = await new Guest(node).signIn('kari');
      await browser.open('/-/admin');
      await browser.post({ do: 'name-team', team: 'Tea "Shop"' });
      const { team } = await app.team.info();
      assert.deepEqual([team.id, team.name, team.domain], [me.team_id, 'Tea "Shop"', '']);
      assert.equal((await app.auth.test()).team, team.name);
      assert.equal((await app.users.info({ user: 'kari' })).user.profile.team, team.id);
      const { bot } = await app.bots.info({ bot: me.bot_id });
      assert.deepEqual(
        [bot.id, bot.user_id, bot.name, bot.deleted],
        [me.bot_id, me.user_id, 'helper', false],
      );
      assert.match(bot.app_id, shape('A'));
      for (const id of ['kari', 'B0'])
        assert.equal((await call('bots.info', { bot: id })).error, 'bot_not_found');
      assert.deepEqual(await call('agents.sessions.rename', { channel_id: early }), { ok: true });

      const scopesOf = async key => {
        const [response] = await once(
          http.get(`${node.url}/api/api.test`, {
            headers: { authorization: `Bearer ${key}` },
          }),
          'response',
        );
        const place = response.resume().rawHeaders.indexOf('x-oauth-scopes');
        return place < 0 ? '' : response.rawHeaders[place + 1];
      };
      const poster = await operate(cluster, 'POST /api/bots', { name: 'poster' });
      assert.match(await scopesOf(token), /chat:write,.*files:read/);
      assert.match(await scopesOf(poster.token), /chat:write,/);
      assert.doesNotMatch(await scopesOf(poster.token), /history|(files|users):read/);
      assert.equal(await scopesOf('wrong'), '');
    });

    test("users.conversations lists a user's rooms that the bot may read", async () => {
      await addPerson(cluster, 'mei');
      await newRoom('shared', { private: true, members: ['mei', 'helper'] });
      await newRoom('unshared', { private: true, members: ['mei'] });
      await newRoom('open', { members: ['mei'] });
      const namesOf = async user => {
        const options = { user, types: 'public_channel,private_channel', limit: 1 };
        const names = [];
        for await (const page of app.paginate('users.conversations', options))
          names.push(...page.channels.map(one => one.name));
        return names.filter(name => /shared|open/.test(name)).sort();
      };
      assert.deepEqual(await namesOf(await userId('mei')), ['open', 'shared']);
      assert.deepEqual(await namesOf(undefined), ['shared']);
      const { channels } = await app.users.conversations({ types: 'im' });
      assert.deepEqual(
        channels.map(one => one.user),
        [await userId('kari')],
      );
      assert.equal((await call('users.conversations', { user: 'nobody' })).error, 'user_not_found');
    });

    test('files.info finds a file only while the bot can read its message', async () => {
      const room = await newRoom('papers', { private: true, members: ['helper'] });
      const share = async key => {
        await sendFiles(node, key, { 'a.txt': 'a', 'b.txt': 'b' }, { token: kari });
        return (await history(key))[0];
      };
      const { ts, files } = await share(room);
      const channel = await idOf(room);
      const { file } = await app.files.info({ file: files[1].id });
      assert.deepEqual({ ...file, ...files[1] }, file);
      assert.deepEqual(
        [file.user, file.channels, file.groups, file.shares],
        [await userId('kari'), [], [channel], { private: { [channel]: [{ ts }] } }],
      );
      const plain = (await history(room, tool))[0].files[0];
      assert.equal((await tool.files.info({ file: plain.id })).file.name, 'a.txt');

      const upload = { channel_id: early, filename: 'own.txt', content: 'tea' };
      const [own] = (await tool.files.uploadV2({ ...upload, token })).files[0].files;
      assert.equal((await tool.files.info({ file: own.id })).file.name, 'own.txt');

      const missing = await call('files.info', { file: `F${'0'.repeat(32)}` });
      assert.equal(missing.error, 'file_not_found');
      const [removed] = await history(early);
      await app.chat.delete({ channel: early, ts: removed.ts });
      await must(node, `DELETE /api/rooms/${room}/members/helper`, kari);
      const deleted = await share(await newRoom('bin'));
      await must(node, 'POST /api/rooms/bin/delete', kari, { confirm: true });
      const gone = [removed, deleted, { files }].map(message => message.files[0].id);
      for (const id of [...gone, '', 'F', `F${'F'.repeat(32)}`])
        assert.deepEqual(await call('files.info', { file: id }), missing, id);
    });

    test('users and members come in pages, without erased people', async () => {
      const channel = await newRoom('crew', { private: true });
      for (const login of ['left', 'erased']) await addPerson(cluster, login);
      for (const login of ['left', 'erased', 'helper'])
        await must(node, `PUT /api/rooms/${channel}/members/${login}`, kari);
      const erased = await userId('erased');
      for (const login of ['left', 'erased'])
        await operate(cluster, `POST /api/accounts/${login}/deactivate`);
      await operate(cluster, 'DELETE /api/accounts/erased');
      const users = await membersOf('users.list');
      assert.deepEqual(users.map(one => `${one.name} ${one.deleted}`).sort(), [
        'helper false',
        'kari false',
        'left true',
        'mei false',
        'poster false',
      ]);
      for (const { id, profile } of users)
        assert.deepEqual((await app.users.profile.get({ user: id })).profile, profile);
      assert.doesNotMatch(
        JSON.stringify(await call('users.profile.get', { user: erased })),
        /erased/,
      );
      assert.equal((await app.users.profile.get({})).profile.bot_id, me.bot_id);
      const both = [me.user_id, await userId('kari')].sort();
      for (const room of [channel, (await app.conversations.open({ users: 'kari' })).channel.id])
        assert.deepEqual(await membersOf('conversations.members', { channel: room }), both);
      assert.equal((await call('users.list', { cursor: 'x' })).error, 'invalid_cursor');
    });

    // Anybody can compute a conversation's id from those of its people.
    test('no spelling of an id shows whether two people talk', async () => {
      await addPerson(cluster, 'nils');
      const { room } = await must(node, 'POST /api/direct', kari, { with: ['nils'] });
      const url = `${node.url}/api/hooks/early/${token}?follow_channel=true`;
      const statuses = hex =>
        Promise.all(
          [`D${hex.toUpperCase()}`, `#D${hex.toUpperCase()}`, `D${hex}`, `#D${hex}`].map(
            async channel => (await postJson(url, { channel, text: 'x' })).status,
          ),
        );
      assert.deepEqual(await statuses(room.slice(1)), await statuses('2b'.repeat(16)));
    });

    test('a prefix gives no rights', async () => {
      const writer = `xoxb-${(await operate(cluster, 'POST /api/bots', { name: 'writer' })).token}`;
      assert.equal((await call('users.list', { token: writer })).error, 'missing_scope');
      assertError(await ask(node, 'GET /api/rooms', writer), 403, 'write_only');
      for (const wrong of [`xoxb-${kari}`, `xapp-${kari}`, `xoxb-xoxb-${token}`, 'xoxb-']) {
        assert.equal((await call('auth.test', { token: wrong })).error, 'invalid_auth');
        assertError(await ask(node, 'GET /api/rooms', wrong), 401, 'unauthorized');
      }
    });

    test('a missing method posts nothing, and is logged once, without tokens', async () => {
      const methods = ['chat.postEphemeral', 'oauth.v2.access', 'a."\n cause=x'];
      for (const method of [...methods, ...methods, `b.xoxb-${token}`])
        assert.equal(
          (await call(encodeURIComponent(method), { channel: early, user: 'kari', text: 'psst' }))
            .error,
          'unknown_method',
        );
      assert.ok(!(await texts(early)).includes('psst'));
      const lines = node.log().matchAll(/bot="helper" method=(".*") cause=unknown_method/g);
      assert.deepEqual(
        [...lines].map(line => JSON.parse(line[1])),
        [...methods, 'b.'],
      );
      assertError(
        await postJson(`${node.url}/api/hooks/xoxb-${token}/early`, { text: 'x' }),
        401,
        'unauthorized',
      );
      assert.ok(!node.log().toLowerCase().includes(token.toLowerCase()));
    });
  });
});
