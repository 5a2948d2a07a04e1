// Mails about missed messages, on one node. Each case has its own reader and room.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { sendFiles } from '../../lib/files.mjs';
import { postForm, request } from '../../lib/http.mjs';
import { element, attribute, textOf } from '../../lib/html.mjs';
import { content, recipient } from '../../lib/mail_replies.mjs';
import { addMailPerson, confirmAddress, share, startMailTeam } from '../../lib/mail_team.mjs';
import { NodeClock } from '../../lib/node_clock.mjs';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, must, operate } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

let team, node, kari, service;

const quotes = mail => mail.text.match(/(?<=^> ).*/gm) ?? [];

const listed = async () => (await operate(team.cluster, 'GET /api/accounts')).accounts;
const stateOf = async login => (await listed()).find(one => one.login === login).mail;

async function start({ env } = {}) {
  service = await PushService.start();
  const settings = { 'mail.delay': '1s', 'mail.per_minute': '60000' };
  team = await startMailTeam({ settings, env, options: pushArgs(service) });
  [node] = team.cluster.nodes;
  kari = await addPerson(team.cluster, 'kari');
}

const stop = () => tearDown(team.cluster, team.server, service);

async function reader(login, role = 'guest') {
  const token = await addMailPerson(team, login, { role });
  const plan = { name: `Order of ${login}`, private: true, members: [login] };
  const { room } = await must(node, 'POST /api/rooms', kari, plan);
  const messages = `/api/rooms/${room}/messages`;
  const address = `${login}@example.test`;
  const earlier = team.server.to(address).length;
  const ask = (what, body) => must(node, what, token, body);
  return {
    token,
    room,
    messages,
    address,
    ask,
    gets: (text, more) => must(node, `POST ${messages}`, kari, { text, ...more }),
    choose: choices => ask('PATCH /api/me/notifications', choices),
    next: () => team.server.next(address),
    count: () => team.server.to(address).length - earlier,
    /* Resolves to the one mail about all that `act` does. */
    async mailAbout(act) {
      await ask('PUT /api/me/pause', { expires_in: 3600 });
      await act();
      await ask('DELETE /api/me/pause');
      return this.next();
    },
  };
}

/* Between two mails to one person, everybody else has had a turn. */
async function passRound(login) {
  const witness = await reader(login);
  for (const text of ['one', 'two']) {
    const { number } = await witness.gets(text);
    await witness.next();
    await must(node, `DELETE ${witness.messages}/${number}`, kari);
  }
}

describe('missed messages', () => {
  before(() => start());
  after(stop);

  test('a guest reads the whole answer, unsubscribes, and comes back', async () => {
    const ola = await reader('ola');
    await addPerson(team.cluster, 'rival', { role: 'guest', name: 'Other Customer' });
    const long = `${'very '.repeat(300)}soon`;
    const mail = await ola.mailAbout(async () => {
      const { number: thread } = await ola.ask(`POST ${ola.messages}`, { text: 'when?' });
      const forward = `${node.url}/${ola.room}/${thread}#forwarded`;
      await ola.gets(`> you\n> asked\nthis\n${forward}`, { thread });
      await ola.gets(`It **ships**\n${long}\n- [track](https://example.com/7)\n- ask @rival`);
      await must(node, `DELETE ${ola.messages}/${(await ola.gets('a mistake')).number}`, kari);
      await sendFiles(node, ola.room, { 'bill.txt': '7' }, { token: kari });
    });
    assert.match(mail.subject, /^kari in Order of ola – /);
    assert.deepEqual(quotes(mail), [
      '> you',
      '> asked',
      'this',
      'Forwarded a message',
      'It ships',
      long,
      '- track <https://example.com/7>',
      '- ask @rival',
      'bill.txt',
    ]);

    const link = mail.links.at(-1);
    const isWanted = async () => (await ola.ask('GET /api/me/notifications')).mail;
    assert.equal((await request(link)).status, 200);
    assert.equal((await postForm(link.slice(0, -4), {})).status, 410);
    assert.equal(await isWanted(), true);
    assert.equal((await postForm(link, { 'List-Unsubscribe': 'One-Click' })).status, 200);
    assert.equal(await isWanted(), false);
    await ola.gets('unwanted');
    await ola.choose({ mail: true });
    await ola.gets('wanted');
    const second = await ola.next();
    assert.deepEqual(quotes(second), ['wanted']);
    assert.equal(second.headers.references, mail.headers.references);
  });

  test('a mail program unsubscribes, but not from a former address', async () => {
    const una = await reader('una');
    const click = ({ headers }) =>
      request(headers['list-unsubscribe'].slice(1, -1), {
        method: 'POST',
        headers: {
          'content-type': 'multipart/form-data; boundary=b',
          origin: 'https://mail.example.test',
        },
        body: '--b\r\nContent-Disposition: form-data; name="List-Unsubscribe"\r\n\r\nOne-Click\r\n--b--\r\n',
      });
    await una.gets('first');
    const former = await una.next();
    assert.match(former.headers['list-unsubscribe'], /\/lvt_/); // Caddy logs nothing after that
    await confirmAddress(team, una.token, 'moved@example.test');
    assert.equal((await click(former)).status, 410);
    await una.gets('second');
    const { status, headers } = await click(await team.server.next('moved@example.test'));
    assert.deepEqual([status, headers['set-cookie']], [200, undefined]);
    assert.equal((await una.ask('GET /api/me/notifications')).mail, false);
  });

  test('a member gets threads, reminders and mentions, also from an edit', async () => {
    const per = await reader('per', 'member');
    const { number: thread } = await per.ask(`POST ${per.messages}`, { text: 'question' });
    const plain = await per.gets('for nobody');
    const mail = await per.mailAbout(async () => {
      await per.gets('in the thread', { thread });
      const { number } = await per.gets('typo @per');
      await must(node, `PATCH ${per.messages}/${number}`, kari, { text: 'hi @per' });
      const token = await addPerson(team.cluster, 'spammer');
      await must(node, 'POST /api/rooms/lobby/messages', token, { text: 'spam for @per' });
      await operate(team.cluster, 'POST /api/senders/spammer/purge', { confirm: true });
    });
    assert.deepEqual(quotes(mail), ['in the thread', 'hi @per']);
    const browser = await new Guest(node).signIn('per');
    assert.match((await browser.open(mail.links[1])).html, /in the thread/);
    assert.match(mail.links[1], /\/\d+\?at=\d+-\w{8}$/);
    await must(node, `PATCH ${per.messages}/${plain.number}`, kari, { text: 'for @per' });
    assert.deepEqual(quotes(await per.next()), ['for @per']);
    await per.ask(`PATCH /api/rooms/${per.room}`, { muted: true });
    await per.gets('muted for @per');
    await per.ask(`PUT /api/me/later/${thread}`, { due: new Date().toISOString() });
    const reminder = await per.next();
    assert.match(reminder.subject, /^Reminder: /);
    assert.deepEqual(quotes(reminder), ['question']);
  });

  test('a mail lists 20 of "All messages", and the next one repeats none', async () => {
    const eva = await reader('eva', 'member');
    await eva.ask(`PATCH /api/rooms/${eva.room}`, { notify: 'all' });
    const texts = Array.from({ length: 23 }, (_, i) => `line ${i}`);
    const mail = await eva.mailAbout(async () => {
      for (const text of texts) await eva.gets(text);
    });
    assert.deepEqual(quotes(mail), texts.slice(0, 20));
    assert.match(mail.text, /^More unread messages: 3$/m);
    await eva.ask('PATCH /api/me', { language: 'fr' });
    await eva.gets('new');
    const second = await eva.next();
    assert.deepEqual(quotes(second), ['new']);
    assert.match(second.subject, /^kari dans /);
  });

  test("without a choice, a mail has the language of the reader's browser", async () => {
    const uta = await reader('uta');
    const count = async () =>
      (await operate(team.cluster, 'GET /api/events?kinds=all&limit=1000')).split('"language_set"')
        .length;
    const earlier = await count();
    await new Guest(node, { headers: { 'accept-language': 'de' } }).signIn('uta');
    await until('the language is kept', async () => (await count()) > earlier);
    await uta.gets('hallo');
    assert.equal((await uta.next()).headers['content-language'], 'de');
  });

  test('the reader or the team can keep texts out', async () => {
    const ida = await reader('ida');
    await ida.choose({ show_text: false });
    await ida.gets('classified');
    assert.match((await ida.next()).text, /as you chose in your settings/);
    await ida.choose({ show_text: true });
    await share(team.cluster, { 'mail.texts': 'false' });
    await ida.gets('classified');
    assert.match((await ida.next()).text, /sends no texts by email/);
    await share(team.cluster, { 'mail.texts': 'true' });
    assert.doesNotMatch(JSON.stringify(team.server.mails), /classified/);
  });

  test('a pause, quiet hours and a 4xx postpone one mail, and a 5xx drops it', async () => {
    const people = [];
    for (const login of ['paused', 'asleep', 'full', 'unknown']) people.push(await reader(login));
    const [paused, asleep, full, unknown] = people;
    const inHours = hours => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16);
    await paused.ask('PUT /api/me/pause', { expires_in: 3600 });
    await asleep.choose({ quiet_from: inHours(-1), quiet_until: inHours(1), time_zone: 'UTC' });
    const replies = {
      [full.address]: '452 4.2.2 Mailbox full',
      [unknown.address]: '550 5.1.1 No such user',
    };
    team.server.onRecipient = address => replies[address];
    for (const person of people) await person.gets('first');
    await passRound('witness');
    for (const person of people) assert.equal(person.count(), 0, person.address);

    team.server.onRecipient = () => {};
    await paused.ask('DELETE /api/me/pause');
    await asleep.choose({ quiet_from: '', quiet_until: '' });
    await unknown.gets('second');
    for (const person of [paused, asleep, full])
      assert.deepEqual(quotes(await person.next()), ['first']);
    assert.deepEqual(quotes(await unknown.next()), ['second']);
  });

  test('the list, the log and the settings say why somebody gets no mail', async () => {
    const [mei, nea, off] = [await reader('mei'), await reader('nea'), await reader('off')];
    await off.choose({ mail: false });
    const replies = { [mei.address]: recipient.gmailUnknown, [nea.address]: recipient.eximUnknown };
    const refusals = new Set();
    team.server.onRecipient = address => refusals.add(address) && replies[address];
    for (const person of [mei, nea, off]) await person.gets('hello');
    await until(
      'both are refused',
      () => [mei, nea].every(one => refusals.has(one.address)),
      30_000,
    );
    await passRound('lucky');
    for (const login of ['mei', 'nea']) await becomes(() => stateOf(login), 'refused', 60_000);
    const table = await outputOf(team.cluster.cli(['accounts', 'list', '-o', 'table']));
    for (const row of [
      /^kari .* no address$/m,
      /^lucky .* yes$/m,
      /^mei .* refused$/m,
      /^off .* off$/m,
    ])
      assert.match(table, row);
    const ids = Object.fromEntries((await listed()).map(({ login, id }) => [login, id]));
    assert.match(node.log(), RegExp(`mail sent.*missed.*${ids.lucky}`));
    assert.match(node.log(), RegExp(`mail not sent.*missed.*${ids.mei}.*550 5.1.1`));
    const browser = await new Guest(node).signIn('mei');
    const isTold = async () =>
      /has refused an email/.test((await browser.open('/-/settings')).html);
    assert.equal(await isTold(), true);

    await confirmAddress(team, nea.token, 'nea-new@example.test');
    assert.equal(await stateOf('nea'), 'yes');
    team.server.onRecipient = () => {};
    await outputOf(team.cluster.cli(['mail', 'test', mei.address]));
    await becomes(isTold, false);
  });

  test('a server that cannot be used loses nothing', async () => {
    const liv = await reader('liv');
    const failures = () => node.log().split('mail not sent').length;
    const earlier = failures();
    // The server expects STARTTLS.
    await share(team.cluster, { 'mail.url': `smtps://127.0.0.1:${team.server.port}` });
    await liv.gets('patience');
    await until('the mail fails', () => failures() > earlier, 30_000);
    await share(team.cluster, team.server.settings);
    assert.deepEqual(quotes(await liv.next()), ['patience']);
  });
});

test(
  'refusals, greylisting and a blocked account lose no mail',
  { timeout: deadline(600_000) },
  async t => {
    await start();
    t.after(stop);
    const { cluster, server } = team;
    const size = process.env.LIVETEA_LONG === '1' ? 200 : 20;
    const logins = Array.from({ length: size }, (_, i) => `p${String(i).padStart(3, '0')}`);
    const at = login => `${login}@example.test`;
    await addPerson(cluster, 'boss', { role: 'admin' });
    const admin = await new Guest(node).signIn('boss');
    const shown = async (name, id) =>
      textOf(
        element((await admin.open('/-/admin')).html, name, tag => attribute(tag, 'id') === id) ??
          '',
      );
    for (const login of logins) await addMailPerson(team, login);
    server.mails.length = 0;

    const closed = [logins[1], logins[2], logins.at(-1)];
    const greylisted = new Set(logins.filter((_, i) => i % 10 === 5).map(at));
    let isOver = false;
    server.onRecipient = to => {
      if (closed.map(at).includes(to)) return recipient.postfixUnknown(to);
      return greylisted.delete(to) ? recipient.microsoftGreylisted : undefined;
    };
    server.onMail = () =>
      isOver || server.mails.length < size / 4 ? undefined : content.microsoftBlocked;
    for (let i = 0; i < size; i += 10) {
      const text = logins
        .slice(i, i + 10)
        .map(login => `@${login}`)
        .join(' ');
      await must(node, 'POST /api/rooms/lobby/messages', kari, { text });
    }

    await until(
      'the administrator is warned',
      async () => {
        const { html } = await admin.open('/lobby');
        return /id="trouble".*Email cannot be sent.*OutboundSpamException/s.test(html);
      },
      120_000,
      200,
    );
    assert.notEqual((await cluster.cli(['status'])).code, 0);
    isOver = true;
    await becomes(() => server.mails.length, size - closed.length, 300_000);
    const named = `people: ${closed.map(login => `@${login}`).join(', ')}.`;
    await until('People names the three', async () =>
      (await shown('p', 'undeliverable')).includes(named),
    );
    assert.match(
      await shown('ul', 'people'),
      /@p001[^@]*refuses the address[^]*@p003[^@]*Gets email/,
    );
    await becomes(() => node.metric('livetea_problem{check="mail"}'), 0);
    await passRound('witness');
    assert.deepEqual(
      logins.map(login => server.to(at(login)).length),
      logins.map(login => (closed.includes(login) ? 0 : 1)),
    );
  },
);

test('gaps double, and a push subscriber waits a day', { skip: NodeClock.skip }, async t => {
  const clock = new NodeClock();
  await start({ env: clock.env });
  t.after(stop);
  const mia = await reader('mia');
  await subscribe(node, mia.token, service);
  await mia.gets('pushed');
  const full = await reader('full');
  const tor = await reader('tor');
  const tries = [];
  team.server.onRecipient = address =>
    address === full.address && tries.push(Date.now()) < 4 ? '452 4.2.2 Mailbox full' : undefined;
  await full.gets('deferred');
  const began = Date.now();
  for (const text of ['one', 'two', 'three']) {
    await tor.gets(text);
    assert.deepEqual(quotes(await tor.next()), [text]);
  }
  assert.ok(Date.now() - began >= 1000 + 2000 + 4000); // a slow machine only adds to it
  assert.deepEqual(quotes(await full.next()), ['deferred']);
  assert.ok(tries[3] - tries[0] >= 2000 + 4000);
  assert.equal(mia.count(), 0);
  await node.stop(); // a running node doubts a jump of its clock for a minute
  clock.pass(24 * 60);
  await node.start().ready();
  assert.deepEqual(quotes(await mia.next()), ['pushed']);
});

test(
  'a reminder is mailed without its message, and after a pause',
  { skip: NodeClock.skip },
  async t => {
    const clock = new NodeClock();
    await start({ env: clock.env });
    t.after(stop);
    const bo = await reader('bo', 'member');
    const lease = await bo.ask(`POST ${bo.messages}`, { text: 'renew the lease' });
    await bo.ask(`PUT /api/me/later/${lease.number}`, { due: new Date(Date.now() + 600_000) });
    const brief = { keep: '1s', confirm: true };
    await operate(team.cluster, `POST /api/rooms/${bo.room}/retention`, brief);
    await until('it has expired', async () => !(await bo.ask(`GET ${bo.messages}`)).messages[0]);
    clock.pass(10);
    assert.deepEqual(quotes(await bo.next()), ['This message was deleted.']);

    const ada = await reader('ada', 'member');
    const { number } = await ada.ask(`POST ${ada.messages}`, { text: 'order tea' });
    await ada.ask('PUT /api/me/pause', { expires_in: 8 * 24 * 3600 });
    await ada.ask(`PUT /api/me/later/${number}`, { due: new Date(Date.now() + 600_000) });
    await until('it is due', async () => (await ada.ask('GET /api/me/later')).items[0].is_due);
    await node.stop();
    clock.pass(9 * 24 * 60);
    await node.start().ready();
    assert.deepEqual(quotes(await ada.next()), ['order tea']);
  },
);
