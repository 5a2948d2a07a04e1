// What pages promise while nodes die. People write and read through the original protocol, and each
// page moves to another node when its own is killed. Everything that a page ever showed must match
// the history: no gaps, no duplicates, no invented or withdrawn messages, and one's own messages at
// once.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, differences } from '../../lib/cluster.mjs';
import { postJson, request } from '../../lib/http.mjs';
import { visit } from '../../lib/phoenix.mjs';
import { PageWriter } from '../../lib/page_writers.mjs';
import { deadline, pause, slow, until, within } from '../../lib/wait.mjs';

const people = 6, rounds = 3, everyMs = slow ? 200 : 40;

const numbersOf = ids => ids.map(id => Number(id.slice(2)));

/* Records its pages and the messages that were acknowledged on them. */
class Person extends PageWriter {
  constructor(options) {
    super(options);
    this.pages = [];
    this.acked = []; // {text, last}: `last` is the page's last number at that moment
  }

  /* Records what a new page shows at first. */
  checkForward(view) {
    this.pages.push({ view, base: this.urls[this.at], ackedBefore: this.acked.length,
                      first: view.numbers, isBehind: /catching up/i.test(view.htmlWithoutStreams()) });
  }

  async write() {
    for (let n = 1; !this.isStopped; n++) {
      const text = `${this.name} ${n}`;
      if (await this.send(text) === null) return;
      this.acked.push({ text, last: this.view.numbers.at(-1) });
      await pause(everyMs * (0.5 + Math.random()));
    }
  }
}

let cluster;
before(async () => { cluster = await Cluster.start({ nodes: 3, options: ['--chat-rate', '0'] }); }, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(30_000) });

/* Checks what a page showed against the events of its room. */
function checkPage(person, page, room, shownBefore, numberOf) {
  const { view, first, isBehind, ackedBefore, base } = page;
  const where = `${person.name}'s page at ${base}`;
  const rank = number => {
    const at = room.findIndex(event => event.number === number);
    assert.ok(at >= 0, `${where} showed ${number}, which is not in the history`);
    return at;
  };
  for (const shown of [first, [...numbersOf(view.snapshot), ...numbersOf(view.live)]]) {
    shown.forEach((number, i) => assert.equal(rank(number), rank(shown[0]) + i, `${where}: ${number} is not the next one after ${shown[i - 1]}`));
  }
  for (const { id, html } of view.messages) {
    const { text } = room[rank(Number(id.slice(2)))];
    assert.ok(html.includes(text), `${where}: ${id} is not ${text}`);
  }
  if (isBehind) return;
  assert.ok((first.at(-1) ?? 0) >= shownBefore, `${where} ends at ${first.at(-1)}, and ${shownBefore} was shown before`);
  for (const { text } of person.acked.slice(0, ackedBefore)) {
    assert.ok(first.at(-1) >= numberOf.get(text), `${where} has not ${text}, which was acknowledged`);
  }
}

test(`P2 P7 P8 P9 P10: ${rounds} nodes die under pages that write and read`, { timeout: deadline(120_000) }, async context => {
  const problems = [];
  const crowd = Array.from({ length: people }, (_, i) => new Person({
    urls: cluster.nodes.map(node => node.url), at: i, name: `Guest ${i}`, room: 'tea',
    localAddress: `127.2.0.${i + 1}`, onProblem: problem => problems.push(problem) }));
  await within('a page for everybody', Promise.all(crowd.map(person => person.connect())), 30_000);
  const writing = crowd.map(person => person.write());
  const everybodyGoesOn = async what => {
    const from = crowd.map(person => person.acked.length);
    await until(what, () => crowd.every((person, i) => person.acked.length >= from[i] + 3), 30_000);
  };
  await everybodyGoesOn('everybody has written');
  for (let round = 0; round < rounds; round++) {
    const leader = await cluster.leader();
    const node = round === 1 ? cluster.nodes.find(one => one !== leader) : leader;
    await node.kill();
    // All remaining nodes serve.
    for (const live of cluster.up) {
      await live.post('tea', `round ${round} at ${live.name}`, { sender: 'clock' });
    }
    await everybodyGoesOn(`everybody goes on without ${node.name}`);
    await node.start().ready();
    await everybodyGoesOn(`everybody goes on with ${node.name}`);
  }
  for (const person of crowd) person.isStopped = true; // their pages stay open
  await within('the last answers', Promise.all(writing), 30_000);
  const last = await cluster.level();

  const histories = {};
  for (const node of cluster.nodes) histories[node.name] = await node.events({ upTo: last });
  assert.deepEqual(differences(histories), []);
  const room = histories['tea-1'].filter(event => event.room === 'tea');
  const numberOf = new Map(room.map(event => [event.text, event.number]));
  assert.equal(numberOf.size, room.length, 'a text is in the history twice');
  for (const person of crowd) {
    const open = person.pages.at(-1).view;
    if (open.socket.isOpen) await until('the page has the last message', () => open.numbers.at(-1) === room.at(-1).number);
    let shownBefore = 0, lastAcked = 0;
    for (const page of person.pages) {
      checkPage(person, page, room, shownBefore, numberOf);
      shownBefore = Math.max(shownBefore, page.view.numbers.at(-1) ?? 0);
    }
    for (const { text, last: shown } of person.acked) {
      const number = numberOf.get(text);
      assert.ok(number > lastAcked, `${text} is not behind the one before it`);
      assert.ok(shown >= number, `${text} (${number}) was acknowledged, and its page ended at ${shown}`);
      lastAcked = number;
    }
    person.stop();
  }
  assert.deepEqual(problems, []);
  const pages = crowd.reduce((sum, person) => sum + person.pages.length, 0);
  assert.ok(pages > people, 'nobody moved');
  context.diagnostic(`${room.length} messages, ${pages} pages of ${people} people, ${rounds} kills`);
});

test('P6 P7: a leader whose followers are silent shows and acknowledges no message', { timeout: deadline(90_000) }, async () => {
  const leader = await cluster.leader();
  const others = cluster.nodes.filter(node => node !== leader);
  const view = await visit(leader.url, '/alone', { name: 'Kari' });
  await view.say('with the others');
  await view.shown('with the others');
  for (const node of others) node.pause();
  let own, answers;
  try {
    const posts = Promise.all(Array.from({ length: 5 }, (_, i) =>
      postJson(`${leader.url}/api/rooms/alone/messages`, { sender: 'Ola', text: `alone ${i}`, id: `alone ${i}` })));
    own = await view.send('alone on the page', { ms: 20_000 });
    answers = await posts;
    assert.ok(own.wait, `answered ${JSON.stringify(own)} without a majority`);
    assert.equal(view.messages.length, 1, 'shown, and not committed');
    // The others may have accepted a message that this node lacks.
    const unseen = await Promise.all(['api/rooms/alone/messages/999999', 'alone/999999'].map(path => request(`${leader.url}/${path}`)));
    assert.deepEqual(unseen.map(answer => answer.status), [503, 503]);
  } finally {
    for (const node of others) node.resume();
  }
  await cluster.ready();
  // Messages that were on their way come before this one, or are not in the history.
  const last = await leader.barrier();
  const room = (await others[0].events({ upTo: last })).filter(event => event.room === 'alone');
  for (const [i, { status, text }] of answers.entries()) {
    assert.ok([503, 504].includes(status), `${status} ${text}`);
    const kept = room.filter(event => event.text === `alone ${i}`).length;
    assert.ok(kept <= (status === 504 ? 1 : 0), `${status}, and ${kept} times in the history`);
  }
  const kept = room.filter(event => event.text === 'alone on the page').length;
  assert.ok(kept <= 1, `${kept} times in the history`);
  // No message is withdrawn, and none is missing.
  await until('the page shows what is committed', () => view.numbers.join() === room.map(event => event.number).join());
  assert.deepEqual(view.problems, []);
  await view.close();
});

test('P3 P6: programs and strangers send the same ids at once while a leader dies', { timeout: deadline(120_000) }, async () => {
  await cluster.finishUpgrade();
  /* Asks one node after another until one knows the result. */
  const send = async (at, room, fields) => {
    for (;; at++) {
      try {
        const { status, text } = await postJson(`${cluster.nodes[at % 3].url}/api/rooms/${room}/messages`, fields);
        if (status === 201) return JSON.parse(text).number;
        assert.ok([503, 504].includes(status), `${fields.id} in ${room}: ${status} ${text}`);
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error;
      }
      await pause(20);
    }
  };
  const jobs = Array.from({ length: 60 }, (_, i) => ({ id: `job-${i}`, text: `job ${i} is done` }));
  const everywhere = (room, fields) => Promise.all([0, 1, 2].map(at => send(at, room, fields)));
  const sendAll = some => Promise.all(some.map(async job => {
    const [ours, theirs] = await Promise.all([everywhere('jobs', { sender: 'cron', ...job }), everywhere('elsewhere', { sender: 'cron', ...job })]);
    assert.equal(new Set(ours).size, 1, `${job.id} has the numbers ${ours}`);
    assert.equal(new Set(theirs).size, 1, `${job.id} of the stranger has the numbers ${theirs}`);
  }));
  const leader = await cluster.leader();
  await sendAll(jobs.slice(0, 20));
  const sending = sendAll(jobs.slice(20));
  await leader.kill();
  await sending;
  await leader.start().ready();
  await sendAll(jobs); // send everything again
  await cluster.level();
  const events = await leader.events();
  for (const room of ['jobs', 'elsewhere']) {
    const texts = events.filter(event => event.room === room).map(event => event.text);
    assert.deepEqual(texts.sort(), jobs.map(job => job.text).sort(), room);
  }
});
