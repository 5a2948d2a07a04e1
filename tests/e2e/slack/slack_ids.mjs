// After an import, tools go on with the ids and the `ts` that they have from Slack.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { LogLevel, WebClient } from '@slack/web-api';
import { Cluster, run } from '../../lib/cluster.mjs';
import { assertError, postJson } from '../../lib/http.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { message, reaction, room, ts, user, writeFolder } from '../../lib/slack_export.mjs';
import { must, operate } from '../../lib/team.mjs';
import { deadline } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const [kari, ola, gone, ops, hr, direct] = ['U024BE7LH', 'U024BE7LJ', 'U024BE7LK', 'C024BE91L', 'C024BE91M', 'D024BE91N'];
const fails = (call, error) => assert.rejects(call, thrown => (assert.equal(thrown.data?.error, error, thrown.stack), true));
const odd = 'U","is_admin":true,"x":"\\';
let cluster, node, token, slack;

const history = async (channel, more) => (await slack.conversations.history({ channel, ...more })).messages.map(one => one.text);

describe('ids from Slack', { skip, timeout: deadline(60_000) }, () => {
  before(async () => {
    cluster = await Cluster.prepare({ nodes: 1 });
    [node] = cluster.nodes;
    const folder = writeFolder(path.join(cluster.dir, 'export'), {
      'users.json': Object.entries({ kari, ola, gone, odd }).map(([login, id]) => user(id, login, { deleted: id === gone, profile: { email: `${login}@tea.example` } })),
      'channels.json': [room(ops, 'ops', [kari, ola])],
      'groups.json': [room(hr, 'hr', [kari])],
      'dms.json': [room(direct, undefined, [kari, ola])],
      'ops/2024-03-04.json': [1, 2, 3].map(second => message(second, ola, `old ${second}`, { reactions: [reaction('approved', kari)] })),
      'hr/2024-03-04.json': [message(4, kari, 'private')],
      [`${direct}/2024-03-04.json`]: [message(5, kari, 'private')],
    });
    fs.mkdirSync(node.dir);
    const { code, err } = await run(['import', 'slack', folder, '--data-dir', node.dataDir, '--node-name', node.name]);
    assert.equal(code, 0, err);
    await node.start().ready();
    ({ token } = await operate(cluster, 'POST /api/bots', { name: 'tool', read: true }));
    slack = new WebClient(token, { slackApiUrl: `${node.url}/api/`, logLevel: LogLevel.ERROR, retryConfig: { retries: 3, minTimeout: 200 } });
  });
  after(() => cluster?.down());

  test('a message\'s old ts finds it, and answers have the old ids', async () => {
    assert.deepEqual((await slack.conversations.list()).channels.map(one => [one.id, one.name]), [[ops, 'ops']]);
    assert.deepEqual(await history(ops, { oldest: ts(1), latest: ts(3) }), ['old 2']);
    await slack.chat.postMessage({ channel: ops, thread_ts: ts(2), text: 'reply' });
    await slack.reactions.add({ channel: ops, timestamp: ts(2), name: 'approved' });
    const [first, reply] = (await slack.conversations.replies({ channel: ops, ts: ts(2) })).messages;
    assert.deepEqual([first.text, first.user, first.reactions, reply.text], ['old 2', ola, [{ name: 'approved', count: 2, users: [kari, 'tool'] }], 'reply']);
    await fails(slack.conversations.replies({ channel: ops, ts: ts(4) }), 'thread_not_found');
  });

  test('the Web API and webhooks write to old ids, and mention by them', async () => {
    const text = `<@${kari}> <#${ops}> db is down`;
    assert.equal((await slack.chat.postMessage({ channel: ops, text })).channel, ops);
    assert.equal((await postJson(`${node.url}/hooks/${token}`, { channel: ops, text })).text, 'ok');
    assert.deepEqual(await history(ops, { limit: 2 }), Array(2).fill(`<@${kari}> <#${ops}|ops> db is down`));
    const last = (await must(node, 'GET /api/rooms/ops/messages', token)).messages.at(-1);
    assert.deepEqual([last.text, last.mentions[0].login], ['@kari #ops db is down', 'kari']);
    const { channel } = await slack.chat.postMessage({ channel: kari, text: 'for you' });
    assert.equal((await slack.conversations.info({ channel })).channel.user, kari);
  });

  test('an old id opens no private room, and sends its messages to no other', async () => {
    for (const channel of [hr, direct]) {
      await fails(history(channel), 'channel_not_found');
      await fails(slack.chat.postMessage({ channel, text: 'x' }), 'channel_not_found');
    }
    const following = `${node.url}/api/hooks/ops/${token}?follow_channel=true`;
    assertError(await postJson(following, { channel: hr, text: 'x' }), 404, 'channel_not_found');
    for (const channel of [kari, direct]) assertError(await postJson(following, { channel, text: 'x' }), 404, 'user_not_found');
    await slack.chat.postMessage({ channel: ops, text: `<#${hr}>` });
    assert.deepEqual(await history(ops, { limit: 1 }), [`#${hr}`]);
  });

  test('the id of a deleted private room sends its messages to no other', async () => {
    const events = (await operate(cluster, 'GET /api/events?kinds=all')).trim().split('\n').map(line => JSON.parse(line));
    await operate(cluster, `POST /api/rooms/${events.find(event => event.text === hr).room}/delete`, { confirm: true });
    assertError(await postJson(`${node.url}/api/hooks/ops/${token}?follow_channel=true`, { channel: hr, text: 'x' }), 404, 'channel_not_found');
  });

  test('an app gets the old ids too', async () => {
    const app = new WebClient(`xoxb-${token}`, { slackApiUrl: `${node.url}/api/` });
    assert.equal((await app.chat.postMessage({ channel: 'ops', text: 'x' })).channel, ops);
    assert.deepEqual((await app.conversations.members({ channel: ops })).members.filter(id => id.length < 33).sort(), [kari, ola]);
    assert.match((await app.conversations.open({ users: kari })).channel.id, /^D[0-9A-F]{32}$/);
  });

  test('an id from an export stays text', async () => {
    assert.equal((await slack.users.info({ user: 'odd' })).user.id, odd);
  });

  test('users.lookupByEmail finds active people, and no answer has an address', async () => {
    const found = await slack.users.lookupByEmail({ email: 'Kari@tea.example' });
    assert.deepEqual([found.user.id, found.user.name], [kari, 'kari']);
    assert.deepEqual((await slack.users.info({ user: kari })).user, found.user);
    assert.doesNotMatch(JSON.stringify(found), /tea\.example/);
    assert.equal((await slack.users.info({ user: gone })).user.deleted, true);
    await operate(cluster, 'POST /api/accounts/ola/deactivate');
    await operate(cluster, 'DELETE /api/accounts/ola');
    for (const email of ['gone@tea.example', 'ola@tea.example', 'nobody@tea.example', '']) await fails(slack.users.lookupByEmail({ email }), 'users_not_found');
  });
});
