// Tests that no post creates a room or goes to another one, and that a bot's access ends with its
// reason. Each case runs in a new chat, and in one that has migrated from release 0.6.0.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { AppSocket } from '../../lib/app_socket.mjs';
import { Cluster, run } from '../../lib/cluster.mjs';
import { NEWEST_FORMAT, OLDEST_FORMAT } from '../../lib/formats.mjs';
import { formatOf, noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { Guest, addPerson, ask, enable, must, operate, signIn } from '../../lib/team.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const old = programOf('0.6.0');
const text = 'The vault is open';

for (const isUpgrade of [false, true]) {
  const title = isUpgrade ? 'before an upgrade is finished' : 'in a new chat';
  describe(title, { skip: isUpgrade && !old && noOldRelease }, () => {
    let cluster, node, kari, ola, gus, early, demoted, hasty, hr, audit;

    const as = (what, body) => must(node, what, kari, body);
    const addBot = async (name, more, maker = kari) =>
      (await must(node, 'POST /api/bots', maker, { name, ...more })).token;
    const post = (token, room) => ask(node, `POST /api/rooms/${room}/messages`, token, { text });
    const read = (token, room = 'lobby') => ask(node, `GET /api/rooms/${room}/messages`, token);
    const refusal = ({ status, value }) => [status, value?.error];
    const warnings = async () => (await node.status()).members[0].bot_warnings.join('\n');

    async function restart(program) {
      assert.equal(await node.stop(), 0, node.logTail());
      await Object.assign(node, { program }).start().ready();
    }

    before(async () => {
      cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
      [node] = cluster.nodes;
      await Object.assign(node, { program: isUpgrade ? old : undefined })
        .start()
        .ready();
      await enable(cluster);
      kari = await addPerson(cluster, 'kari', { role: 'admin' });
      ola = await addPerson(cluster, 'ola');
      gus = await addPerson(cluster, 'gus', { role: 'guest' });
      const eva = await addPerson(cluster, 'eva', { role: 'admin' });
      early = await addBot('early', { read: true }, eva);
      await operate(cluster, 'POST /api/accounts/eva/deactivate');
      const tor = await addPerson(cluster, 'tor', { role: 'admin' });
      demoted = await addBot('demoted', { read: true }, tor);
      await as('POST /api/accounts/tor/role', { role: 'member' });
      hasty = await addBot('hasty');
      hr = (await as('POST /api/rooms', { name: 'hr', private: true })).room;
      audit = (await as('POST /api/rooms', { name: 'audit', private: true })).room;
      for (const room of ['hr', 'audit', 'deploys']) await post(hasty, room);
      await restart(undefined);
      assert.equal(formatOf(node) === OLDEST_FORMAT, isUpgrade);
    });
    after(() => cluster.down());

    test('a post to a missing, hidden or deleted room gets 404, and counts', limit, async () => {
      const bot = await addBot('alerts', { read: true });
      await as('POST /api/rooms', { name: 'security', private: true });
      await as('POST /api/rooms', { name: 'gone' });
      assert.equal((await post(bot, 'gone')).status, 201);
      await operate(cluster, 'POST /api/rooms/gone/delete', { confirm: true });
      const rooms = await as('GET /api/rooms');

      for (const room of ['security', 'opz', 'gone']) {
        const hook = (path, channel) => ask(node, `POST ${path}`, null, { text, channel });
        for (const answer of [
          await post(bot, room),
          await hook(`/api/hooks/${room}/${bot}`),
          await hook(`/api/hooks/public:${room}/${bot}`),
          await hook(`/api/hooks/lobby/${bot}?follow_channel=true`, `#${room}`),
          await hook(`/hooks/${bot}`, room),
          await read(bot, room),
          await read(ola, room),
        ])
          assert.equal(answer.status, 404, `${room}: ${answer.text}`);
        const call = await must(node, 'POST /api/chat.postMessage', bot, { text, channel: room });
        assert.equal(call.error, 'channel_not_found');
        const sent = await run(['send', room, text, '-n', node.url], {
          env: { LIVETEA_TOKEN: bot },
        });
        assert.match(sent.err, /no such room/);
      }
      assert.deepEqual(await as('GET /api/rooms'), rooms);
      await until('all 21 refusals are counted', async () =>
        /refused_total\{bot="alerts"\} 21\n/.test((await ask(node, 'GET /metrics')).text),
      );
    });

    if (isUpgrade) {
      test('a public room that a bot once made by mistake gets no more alerts', limit, async () => {
        const alert = async name =>
          (await ask(node, `POST /api/hooks/${name}/${hasty}`, null, { text })).status;
        for (const room of [hr, audit]) await as(`PUT /api/rooms/${room}/members/hasty`);
        assert.deepEqual([await alert('hr'), await alert('deploys')], [404, 200]);
        await as('POST /api/rooms/hr/delete', { confirm: true });
        assert.equal(await alert('hr'), 200);
        assert.equal((await read(kari, hr)).value.messages.length, 1);
        await as(`PATCH /api/rooms/${audit}`, { name: 'Findings' });
        assert.deepEqual([await alert('audit'), await alert('deploys')], [404, 200]);
      });
    }

    test('administrators see the refusal until the room exists', limit, async () => {
      const bot = await addBot('disks');
      const isNamed = async () => /disks was refused, because its room/.test(await warnings());
      assert.equal((await post(bot, 'storage')).status, 404);
      await becomes(isNamed, true);
      const browser = await new Guest(node).signIn('kari');
      const { html } = await browser.open('/-/admin');
      assert.match(html, /The bot disks was refused/);
      assert.doesNotMatch(html, /storage/);

      await as('POST /api/rooms', { name: 'storage' });
      await becomes(isNamed, false);
      assert.equal((await post(bot, 'storage')).status, 201);
    });

    test('administrators see the refusal until a closed room opens again', limit, async () => {
      const bot = await addBot('fans');
      const isNamed = async () => /fans was refused, because its room is/.test(await warnings());
      const alert = room => ask(node, `POST /api/hooks/${room}/${bot}`, null, { text });
      const states = ['archived', 'announcement', ...(isUpgrade ? [] : ['binned'])];
      for (const [i, state] of states.entries()) {
        const { room } = await as('POST /api/rooms', { name: `is-${state}`, private: i === 0 });
        if (i === 0) await as(`PUT /api/rooms/${room}/members/fans`);
        await as(`PATCH /api/rooms/${room}`, { [state]: true });
        const answer = await (i === 1 ? post(bot, room) : alert(room));
        assert.ok(answer.status >= 400, state);
        await becomes(isNamed, true);
        assert.doesNotMatch(await warnings(), /is-/);
        await as(`PATCH /api/rooms/${room}`, { [state]: false });
        await becomes(isNamed, false);
      }
    });

    for (const [login, leave, comeBack] of [
      ['dag', ['POST /api/accounts/dag/deactivate'], ['POST /api/accounts/dag/activate']],
      [
        'ida',
        ['POST /api/accounts/ida/role', { role: 'guest' }],
        ['POST /api/accounts/ida/role', { role: 'member' }],
      ],
      [
        'bob',
        ['POST /api/accounts/bob/role', { role: 'member' }],
        ['POST /api/accounts/bob/role', { role: 'admin' }],
      ],
    ]) {
      test(`a token stops reading for good after ${leave[0]}`, limit, async () => {
        const name = `of-${login}`;
        const maker = await addPerson(cluster, login, { role: 'admin' });
        const bot = await addBot(name, { read: true }, maker);
        const other = await addBot(`not-${name}`, { read: true });
        const app = await AppSocket.open(node, bot);
        const { number } = (await post(kari, 'lobby')).value;
        const waiting = ask(node, `GET /api/rooms/lobby/messages?after=${number}&wait=30s`, bot);
        assert.equal((await read(bot)).status, 200);

        async function assertWritesOnly() {
          for (const path of ['rooms/lobby/messages', 'events', 'me/events', 'search?q=vault'])
            assert.deepEqual(refusal(await ask(node, `GET /api/${path}`, bot)), [
              403,
              'write_only',
            ]);
          for (const method of ['conversations.history', 'apps.connections.open']) {
            const call = await must(node, `POST /api/${method}`, bot, { channel: 'lobby' });
            assert.equal(call.error, 'missing_scope');
          }
          assert.equal((await post(bot, 'lobby')).status, 201);
          assert.equal((await read(other)).status, 200);
          await until('status names the bot', async () =>
            new RegExp(`can no longer read: .*\\b${name}\\b`).test(await warnings()),
          );
        }

        assert.deepEqual((await as(...leave)).bots, [name]);
        await assertWritesOnly();
        assert.doesNotMatch((await waiting).text, /vault/);
        await until('the app is disconnected', () => app.code !== undefined);

        const back = await ask(node, comeBack[0], kari, comeBack[1]);
        const wouldRevive = isUpgrade && comeBack[1]?.role === 'admin';
        assert.deepEqual(refusal(back), wouldRevive ? [409, 'not_yet'] : [200, undefined]);
        await assertWritesOnly();
        await restart(undefined);
        await assertWritesOnly();

        await as(`DELETE /api/bots/${name}`);
        await as(...comeBack);
        await as(`POST /api/accounts/${login}/role`, { role: 'admin' });
        const fresh = await addBot(name, { read: true }, await signIn(node, login));
        assert.equal((await read(fresh)).status, 200);
        await becomes(async () => (await warnings()).includes(name), false);
      });
    }

    test('a guest and an ordinary bot talk only while they share a room', limit, async () => {
      const bot = await addBot('helper', { read: true });
      const open = () => ask(node, 'POST /api/direct', bot, { with: ['gus'] });
      assert.deepEqual(refusal(await open()), [403, 'no_shared_room']);
      await as('POST /api/rooms', { name: 'acme', members: ['gus', 'ola'] });
      const byMember = await ask(node, 'PUT /api/rooms/acme/members/helper', ola);
      assert.deepEqual(refusal(byMember), [403, 'not_manager']);
      await as('PUT /api/rooms/acme/members/helper');
      const { room } = (await open()).value;
      assert.equal((await post(gus, room)).status, 201);

      for (const leaver of ['helper', 'gus']) {
        await as(`DELETE /api/rooms/acme/members/${leaver}`);
        if (leaver === 'gus') await restart(undefined);
        for (const token of [gus, bot]) {
          assert.deepEqual(refusal(await post(token, room)), [403, 'no_shared_room']);
          assert.equal((await read(token, room)).value.messages[0].text, text);
        }
        await as(`PUT /api/rooms/acme/members/${leaver}`);
        for (const token of [gus, bot]) assert.equal((await post(token, room)).status, 201);
      }
    });

    test('a token whose maker left before the last start never reads', limit, async () => {
      async function assertBothWriteOnly() {
        for (const token of [early, demoted])
          assert.deepEqual(refusal(await read(token)), [403, 'write_only']);
      }

      await assertBothWriteOnly();
      await as('POST /api/accounts/eva/activate');
      if (isUpgrade) await outputOf(cluster.cli(['finish-upgrade']));
      await becomes(async () => (await node.status()).cluster.format, NEWEST_FORMAT);
      await as('POST /api/accounts/tor/role', { role: 'admin' });
      await restart(undefined);
      await assertBothWriteOnly();
      assert.equal(await node.stop(), 0, node.logTail());
      await outputOf(run(['verify', '--data-dir', node.dataDir]));
    });
  });
}
