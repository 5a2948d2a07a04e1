// The chat goes on from an old disk image, and a returning node brings back what it has. rolesOf in
// lib/images.mjs explains A, B and C.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { download, sendFiles } from '../../lib/files.mjs';
import {
  boot,
  bootImage,
  GRACE_S,
  havePulses,
  isBack,
  kill,
  lose,
  outlastVouching,
  rolesOf,
  takeImage,
} from '../../lib/images.mjs';
import { addMailPerson, startMailTeam } from '../../lib/mail_team.mjs';
import { admit } from '../../lib/members.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { onlyInRelease } from '../../lib/scope.mjs';
import { openPage, subscribe } from '../../lib/subscribers.mjs';
import {
  addPerson,
  ask,
  Guest,
  must,
  operate,
  password,
  signIn,
  startTeam,
} from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(180_000) };
const shortGrace = ['--cluster-boot-wait', '1s'];

async function start(t, nodes, options = []) {
  const cluster = await Cluster.start({ nodes, options: ['--chat-rate', '0', ...options] });
  t.after(() => cluster.down());
  await cluster.nodes[0].post('tea', 'before');
  return cluster;
}

const rescueEnds = (nodes, step = 'done') =>
  until(
    `the rescue is ${step}`,
    async () => {
      const members = await Promise.all(nodes.map(node => node.member(node.name)));
      const steps = members.map(one => one.healing.find(({ cause }) => cause === 'rescue')?.step);
      assert.deepEqual(new Set(steps), new Set([step]));
      return true;
    },
    60_000,
    250,
  );

/* Resolves to the history, once all nodes have the same. */
async function historyOf(cluster) {
  await cluster.ready();
  const upTo = await cluster.level();
  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events({ upTo });
  assert.deepEqual(differences(histories), []);
  return histories['tea-1'];
}

const textsOf = events => events.filter(event => event.room === 'tea').map(event => event.text);

async function allHave(cluster, texts) {
  const [node] = cluster.nodes;
  await until(
    'the chat has every message',
    async () => {
      const present = textsOf(await node.events());
      const missing = texts.filter(text => !present.includes(text));
      assert.deepEqual(missing, []);
      return true;
    },
    60_000,
    250,
  );
  await isHealthy(cluster);
  assert.deepEqual(textsOf(await historyOf(cluster)), texts);
}

const statusAt = node => node.cluster.cli(['status', '-o', 'table', '-n', node.url]);

const isHealthy = cluster =>
  until('status passes', () => outputOf(statusAt(cluster.nodes[0])), 60_000, 500);

/* ---- a chat without accounts ---- */

test('P1: messages return that were acknowledged just before the power cut', limit, async t => {
  const cluster = await start(t, 3, shortGrace);
  const { A, b } = rolesOf(cluster);
  await lose(cluster, async node => {
    await node.post('tea', 'first');
    await node.post('tea', 'second');
  });
  await b.post('tea', 'instead');
  A.forEach(boot);
  await allHave(cluster, ['before', 'instead', 'first', 'second']);
});

test('P1: a reply stays under its question, whoever has led', limit, async t => {
  const cluster = await start(t, 3, shortGrace);
  const { A, b, C } = rolesOf(cluster);
  await until('C leads', async () => {
    await cluster.admin('POST', 'transfer', { to: C[0].name });
    return (await cluster.leader()) === C[0];
  });
  await lose(cluster, async node => {
    const { number } = await node.post('tea', 'question');
    const reply = { sender: 'tester', text: 'reply', thread: number };
    await must(node, 'POST /api/rooms/tea/messages', null, reply);
  });
  await b.post('tea', 'instead');
  A.forEach(boot);
  await allHave(cluster, ['before', 'instead', 'question', 'reply']);
  const [, , question, reply] = await b.events();
  assert.equal(reply.thread, question.number);
});

test('P1: the image of a single server brings its messages to the cluster', limit, async t => {
  const cluster = await start(t, 1);
  const [first] = cluster.nodes;
  await takeImage(first);
  for (let i = 0; i < 2; i++) await admit(cluster, await cluster.startNode());
  await first.post('tea', 'together');
  await cluster.level();
  await kill(cluster.nodes);
  bootImage(first);
  await first.ready();
  const texts = Array.from({ length: 10 }, (_, i) => `on the image ${i}`);
  for (const text of texts) await first.post('tea', text);
  for (const node of cluster.nodes.slice(1)) node.start();
  await allHave(cluster, ['before', 'together', ...texts]);
});

for (const size of [3, 5]) {
  const options = { ...limit, ...(size === 5 && onlyInRelease) };
  test(`P3: a kill during the rescue doubles nothing: ${size} voters`, options, async t => {
    const cluster = await start(t, size, shortGrace);
    const { A, b } = rolesOf(cluster);
    const texts = Array.from({ length: 100 }, (_, i) => `lost ${i}`);
    await lose(cluster, async node => {
      for (const text of texts) await node.post('tea', text);
    });
    const { number } = await b.post('tea', 'instead');
    A.forEach(boot);
    const feed = `GET /api/events?after=${number}&limit=1&wait=10s`;
    await until('the rescue has begun', async () => (await ask(b, feed)).text !== '', 60_000);
    await kill(A);
    assert.ok((await b.committedNumber()) < number + texts.length, 'the kill came too late');
    A.forEach(boot);
    await allHave(cluster, ['before', 'instead', ...texts]);
  });
}

/* ---- a team ---- */

test("P1: an erased person's lost message is listed, also after a kill", limit, async t => {
  const cluster = await startTeam({ nodes: 3, options: shortGrace });
  t.after(() => cluster.down());
  const { A, b } = rolesOf(cluster);
  const [kari, per] = [await addPerson(cluster, 'kari'), await addPerson(cluster, 'per')];
  const say = (node, token, text) => must(node, 'POST /api/rooms/lobby/messages', token, { text });
  await lose(cluster, async node => {
    for (let i = 0; i < 60; i++) await say(node, kari, `lost ${i}`);
    await say(node, per, 'GONE with its sender');
  });
  await operate(cluster, 'POST /api/accounts/per/deactivate');
  await operate(cluster, 'DELETE /api/accounts/per');
  const { number } = await say(b, kari, 'instead');
  A.forEach(boot);
  await until('the rescue has begun', async () => (await b.committedNumber()) > number + 2, 60_000);
  await kill(A);
  assert.ok((await b.committedNumber()) < number + 60, 'the kill came too late');
  A.forEach(boot);
  await rescueEnds(A, 'stuck');
  assert.match((await A[0].admin('GET', 'rescue')).text, /Its sender's account is erased/);
  const isErased = () => !fs.readFileSync(`${A[0].dataDir}/RESCUE`).includes('GONE');
  await until('RESCUE lacks the text', isErased, 30_000);
});

function testTeam(size) {
  const newPassword = 'a password that no thief has';
  const due = new Date(Date.now() + 86_400_000).toISOString().replace(/\.\d+/, '');
  const lobby = '/api/rooms/lobby/messages';
  const tokens = {};
  const seen = {};
  let cluster, server, service, device, A, b, secret, history;

  const say = (node, login, text, { room = 'lobby', ...more } = {}) =>
    must(node, `POST /api/rooms/${room}/messages`, tokens[login], { text, ...more });
  const statusOf = async (...question) => (await ask(b, ...question)).status;
  const rescue = (node, ...more) => outputOf(cluster.cli(['rescue', '-n', node.url, ...more]));
  const unread = async node =>
    (await must(node, 'GET /api/me/unread', tokens.ola)).rooms.find(one => one.room === 'lobby');

  function only(text) {
    const found = history.filter(event => event.text === text && event.type === undefined);
    assert.equal(found.length, 1, text);
    return found[0];
  }

  async function follow(node, position) {
    await node.committedNumber();
    const { text, headers } = await ask(node, `GET /api/events?after=${position}`, tokens.bot);
    const lines = text.split('\n').filter(Boolean);
    const texts = lines.map(line => JSON.parse(line).text);
    return { texts, position: headers['livetea-position'] };
  }

  async function writeLostPart(node) {
    const { kari, lisa } = tokens;
    const { number } = await say(node, 'kari', '@ola @lisa a question');
    await say(node, 'per', 'a reply', { thread: number });
    await sendFiles(node, 'lobby', { 'plan.txt': 'the plan' }, { token: kari, text: 'a file' });
    const plans = { name: 'Plans', private: true };
    ({ room: secret } = await must(node, 'POST /api/rooms', kari, plans));
    await must(node, `PUT /api/rooms/${secret}/members/ola`, kari);
    await say(node, 'ola', 'while a member', { room: secret });
    await must(node, `DELETE /api/rooms/${secret}/members/ola`, kari);
    await must(node, `DELETE ${lobby}/${seen.old}`, kari);
    await operate(cluster, 'POST /api/accounts/per/deactivate');
    await must(node, 'POST /api/me/password', lisa, { password, new_password: newPassword });
    tokens.nils = await addPerson(cluster, 'nils');
    const draft = await say(node, 'nils', 'a draft');
    await must(node, `PATCH ${lobby}/${draft.number}`, tokens.nils, { text: 'from a newcomer' });
    const { room } = await must(node, 'POST /api/direct', tokens.nils, { with: ['kari'] });
    await say(node, 'nils', 'only for kari', { room });
    await say(node, 'kari', 'only for nils', { room });
    const later = { room, text: 'for later', due };
    await must(node, 'POST /api/me/scheduled', tokens.nils, later);
    await operate(cluster, 'POST /api/accounts/lisa/login', { login: 'elisa' });
    await operate(cluster, 'POST /api/rooms/lobby/retention', { keep: '90d', confirm: true });
    await say(node, 'spam', 'GONE with a purge');
    await operate(cluster, 'POST /api/senders/spam/purge', { confirm: true });
    for (const setting of [
      ['files.max_size', '5MB'],
      ['chat.message_max', '3000'],
    ])
      await outputOf(cluster.cli(['config', 'set', ...setting, '-n', node.url]));
    // These do not return, so the lost numbers stay higher than the chat's.
    for (let i = 0; i < 20; i++) {
      const login = i % 2 === 0 ? 'kari' : 'nils';
      const gone = await say(node, login, `GONE ${i}`);
      await must(node, `DELETE ${lobby}/${gone.number}`, tokens[login]);
    }
    seen.last = (await say(node, 'kari', 'the last one')).number;
    const page = await openPage(await new Guest(node).signIn('ola'), '/lobby');
    await page.shown('the last one');
    await page.look({ number: seen.last, active: true });
    await until('ola has read all', async () => !(await unread(node))?.messages);
    await page.socket.cut();
    seen.lostPosition = (await follow(node, 0)).position;
    await node.stop(); // saves the read marker
    await node.start().ready();
  }

  before(async () => {
    service = await PushService.start();
    const team = await startMailTeam({
      nodes: size,
      settings: { 'mail.delay': '1s' },
      options: [...shortGrace, ...pushArgs(service), '--push-delay', '0'],
    });
    ({ cluster, server } = team);
    ({ A, b } = rolesOf(cluster));
    tokens.kari = await addMailPerson(team, 'kari', { role: 'admin' });
    tokens.lisa = await addMailPerson(team, 'lisa');
    for (const login of ['ola', 'per', 'spam']) tokens[login] = await addPerson(cluster, login);
    tokens.bot = (await outputOf(cluster.cli(['bots', 'add', 'alarm', '--read']))).trim();
    device = await subscribe(A[0], tokens.ola, service);
    seen.old = (await say(A[0], 'kari', 'GONE from before')).number;

    await lose(cluster, writeLostPart);
    seen.pushes = device.pushes.length;
    seen.mails = server.mails.length;
    await say(b, 'kari', 'instead');
    seen.position = (await follow(b, 0)).position;
    A.forEach(boot);
    await rescueEnds(A, 'stuck');
    history = await historyOf(cluster);
  }, limit);

  after(async () => {
    server?.stop();
    await service?.stop();
    await cluster?.down();
  }, limit);

  test('P1, P13: messages return once and in order, with threads and files', limit, async () => {
    const texts = ['instead', '@ola @lisa a question', 'a reply', 'a file', 'the last one'];
    const numbers = texts.map(text => only(text).number);
    assert.deepEqual(
      numbers,
      [...numbers].sort((one, other) => one - other),
    );
    assert.equal(only('a reply').thread, numbers[1]);
    assert.equal(only('a reply').rescued, true);
    const { files } = await must(b, `GET ${lobby}/${numbers[3]}`, tokens.kari);
    assert.equal((await download(b, files[0].url, { token: tokens.kari })).text, 'the plan');
  });

  test('a member who was added and removed stays out, and their message returns', async () => {
    const { messages } = await must(b, `GET /api/rooms/${secret}/messages`, tokens.kari);
    assert.deepEqual(
      messages.map(message => message.text),
      ['while a member'],
    );
    assert.equal(await statusOf(`GET /api/rooms/${secret}/messages`, tokens.ola), 404);
  });

  test('a deactivation holds, and a replaced password stops working', limit, async () => {
    assert.equal(await statusOf('GET /api/me', tokens.per), 401);
    assert.equal(await statusOf('POST /api/sessions', null, { login: 'lisa', password }), 401);
    await signIn(b, 'lisa', newPassword);
  });

  test('no removed text returns, nor stays in RESCUE', limit, async () => {
    assert.doesNotMatch(JSON.stringify(history), /GONE/);
    for (const node of A) {
      const saved = fs.readFileSync(`${node.dataDir}/RESCUE`);
      assert.ok(saved.includes('from a newcomer'));
      assert.ok(!saved.includes('GONE'));
    }
  });

  test('a bot that passes its position misses nothing', limit, async () => {
    assert.ok((await follow(b, seen.position)).texts.includes('the last one'));
    assert.ok((await follow(A[0], seen.lostPosition)).texts.includes('instead'));
  });

  test('only new messages cause a push and a mail, and they count as unread', limit, async () => {
    const counts = await Promise.all(cluster.nodes.map(unread));
    const { number } = await say(b, 'kari', '@ola @lisa afterwards');
    assert.ok(number < seen.last, 'the lost read marker is not higher');
    for (const [i, node] of cluster.nodes.entries()) {
      const earlier = counts[i]?.messages ?? 0;
      await until(
        `it is unread on ${node.name}`,
        async () => (await unread(node))?.messages > earlier,
      );
    }
    const pushed = () => device.pushes.slice(seen.pushes).map(push => push.text);
    await until('it is pushed', () => /afterwards/.test(pushed().join()));
    assert.doesNotMatch(pushed().join(), /a question/);
    const mailed = () => JSON.stringify(server.mails.slice(seen.mails));
    await until('it is mailed', () => /afterwards/.test(mailed()), 30_000);
    assert.doesNotMatch(mailed(), /a question/);
  });

  test('what is left fails status everywhere, and administrators hear of it', limit, async () => {
    const sentence = /tea-\d returned with changes that the chat had lost/;
    await A[0].stop();
    await A[0].start().ready();
    await rescueEnds(A, 'stuck');
    for (const node of cluster.nodes) {
      await until(`status fails on ${node.name}`, async () => {
        const { code, out } = await statusAt(node);
        return code !== 0 && /tea-1.*livetea rescue/.test(out);
      });
    }
    assert.equal(await A[0].metric('livetea_healing{cause="rescue",step="stuck"}'), 1);
    const kari = await new Guest(b).signIn('kari');
    assert.match((await kari.open('/cluster')).html, sentence);
    await until('kari has a mail', () =>
      server.to('kari@example.test').some(mail => sentence.test(mail.text)),
    );
  });

  test('only the operator lists the rest, without secrets or removed texts', limit, async () => {
    for (const method of ['GET', 'DELETE'])
      assert.equal((await ask(A[0], `${method} /api/cluster/rescue`, tokens.kari)).status, 401);
    const list = await rescue(A[0]);
    // The people of a conversation are in the order of their random ids.
    const items = [
      ...list.replaceAll('nils and kari', 'kari and nils').matchAll(/Z (.*)\n(?: {2}> (.*)\n)?/g),
    ];
    assert.deepEqual(
      items.map(([, summary, text]) => [summary, text].filter(Boolean).join(' > ')),
      [
        'the command line added nils',
        'nils wrote in #lobby > from a newcomer',
        'nils wrote in the conversation of kari and nils > only for kari',
        'kari wrote in the conversation of kari and nils > only for nils',
        `nils scheduled a message in the conversation of kari and nils, for ${due} > for later`,
        'the command line changed the login of lisa: elisa',
        'the command line set #lobby to keep messages for 90 days',
        'the command line deleted all messages of spam',
        'the command line changed the shared settings: files.max_size',
        'the command line changed the shared settings: chat.message_max',
      ],
    );
    assert.match(
      (await statusAt(A[0])).out,
      new RegExp(`could not bring back: ${items.length}\\.`),
    );
    const { text, value } = await A[0].admin('GET', 'rescue');
    assert.doesNotMatch(text, /GONE|argon|scrypt/);
    assert.deepEqual((await A[0].admin('GET', 'rescue?from=1')).value.left, value.left.slice(1));
    assert.match(await rescue(b), /nothing left.*\ntea-1 has changes that are left/);
  });

  test('a dismissal ends it for good', limit, async () => {
    for (const node of A) {
      assert.match(await rescue(node, '--dismiss'), /from a newcomer.*Dismissed \d+ changes/s);
      assert.ok(!fs.existsSync(`${node.dataDir}/RESCUE`));
    }
    await A[0].stop();
    await A[0].start().ready();
    await isHealthy(cluster);
    assert.match(await rescue(A[0]), /nothing left/);
  });
}

describe('a team of three voters', () => testTeam(3));
describe('a team of five voters', onlyInRelease, () => testTeam(5));

/* ---- the table of docs/copies.md, with default settings ---- */

async function stillWaits(node) {
  const uptime = async () => (await node.status()).node.uptime_seconds;
  await until('the grace is over', async () => (await uptime()) > GRACE_S + 10, 120_000, 1000);
  assert.equal((await node.say('tea', 'too early', { ms: 0 })).status, 503);
  assert.equal((await node.admin('GET', '/api/rooms/tea/messages')).status, 503);
}

async function waitsWithImage(cluster, { A, b, C }) {
  await b.post('tea', 'late');
  await kill(A, b);
  bootImage(b);
  C.forEach(boot);
  await stillWaits(b);
  return ['late'];
}

/* Each resolves to the messages that it has sent, in the order that the chat must have. */
const cases = {
  'a power cut': async (cluster, { b, C }) => {
    await kill(cluster.nodes);
    [b, ...C].forEach(boot);
    await isBack(b);
    await b.post('tea', 'after');
    return ['after'];
  },
  'A is long dead, and B reboots': async (cluster, { A, b }) => {
    await kill(A);
    await outlastVouching(b);
    await kill(b);
    boot(b);
    await isBack(b);
    assert.ok((await b.status()).node.uptime_seconds < GRACE_S, 'it did not skip the grace');
    await b.post('tea', 'after');
    return ['after'];
  },
  'an image from before C stopped': async (cluster, roles) => {
    await takeImage(roles.b);
    await outlastVouching(roles.b);
    await kill(roles.C);
    return waitsWithImage(cluster, roles);
  },
  "an image from C's absence": async (cluster, roles) => {
    await kill(roles.C);
    await outlastVouching(roles.b);
    await takeImage(roles.b);
    return waitsWithImage(cluster, roles);
  },
  "an image from around C's stop": async (cluster, { b }) => {
    await lose(cluster, node => node.post('tea', 'late'));
    await b.post('tea', 'instead');
    return ['instead', 'late'];
  },
  'C was down, and A fails while B reboots': async (cluster, { A, b, C }) => {
    await kill(C);
    await outlastVouching(b);
    await b.post('tea', 'late');
    await kill(A, b);
    boot(b);
    for (const node of C) node.start();
    await stillWaits(b);
    await outputOf(cluster.cli(['go-on', '--yes', '-n', b.url]));
    await isBack(b);
    await b.post('tea', 'after');
    return ['late', 'after'];
  },
};

describe('P1, P10: with default settings', { ...onlyInRelease, concurrency: true }, () => {
  for (const size of [3, 5]) {
    for (const [name, play] of Object.entries(cases)) {
      test(`${name}: ${size} voters`, { timeout: deadline(400_000) }, async t => {
        const cluster = await start(t, size);
        const roles = rolesOf(cluster);
        await havePulses(cluster.nodes);
        const texts = await play(cluster, roles);
        roles.A.forEach(boot);
        await allHave(cluster, ['before', ...texts]);
      });
    }
  }
});
