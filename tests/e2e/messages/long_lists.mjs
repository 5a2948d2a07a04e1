// Long threads and long lists: a change sends only its line, and each page leads to the next one.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { openPage } from '../../lib/subscribers.mjs';
import { addPerson, cookiesOf, Guest, must, startTeam, tokenOf } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
let cluster, node, kari, ola, guest;

before(async () => {
  cluster = await startTeam();
  [node] = cluster.nodes;
  [kari, ola] = [await tokenOf(cluster, 'Kari'), await tokenOf(cluster, 'Ola')];
  guest = new Guest(node, { cookie: await cookiesOf(cluster, 'Kari', node.url) });
}, limit);
after(() => cluster?.down(), limit);

/* Ola joins by himself, so that the first message has no line about who added him. */
async function addRoom(name) {
  await must(node, 'POST /api/rooms', kari, { name });
  await must(node, `PUT /api/rooms/${name}/members/ola`, ola);
}
const post = async (room, text, more = {}, token = ola) => (await must(node, `POST /api/rooms/${room}/messages`, token, { text, ...more })).number;
const numbersIn = (html, prefix) => [...html.matchAll(new RegExp(`<li id="${prefix}(\\d+)"`, 'g'))].map(match => Number(match[1]));
const linkIn = (html, words) => new RegExp(`href="([^"]*)"[^>]*>${words}<`).exec(html)?.[1].replaceAll('&amp;', '&');

/* Calls `make` 20 at a time. Resolves to the results, sorted as numbers. */
async function many(count, make) {
  const all = [];
  while (all.length < count) all.push(...await Promise.all(Array.from({ length: Math.min(20, count - all.length) }, (_, i) => make(all.length + i))));
  return all.sort((a, b) => a - b);
}

/* Follows a link from page to page. Resolves to the HTML of each. */
async function walk(path, words) {
  const pages = [];
  for (let next = path; next; next = linkIn(pages.at(-1), words)) {
    assert.ok(pages.length < 20, 'the pages end');
    pages.push((await guest.open(next)).html);
  }
  return pages;
}

test('a change in an open thread of 55 sends only its line', limit, async t => {
  await addRoom('plans');
  const first = await post('plans', 'Where shall we have lunch?');
  const replies = await many(55, i => post('plans', `reply ${i}`, { thread: first }));
  const view = await guest.view(`/plans/thread/${first}`);
  let sent = '';
  view.socket.listeners.add(frame => { if (frame) sent += JSON.stringify(frame); });
  /* Resolves to what the page gets until it shows the change. */
  async function sentFor(what, change, isShown) {
    await view.push('nothing', {});
    sent = '';
    await change();
    await until(`${what} is shown`, isShown);
    t.diagnostic(`${what}: ${Buffer.byteLength(sent)} bytes`);
    return sent;
  }
  const linesIn = text => [...text.matchAll(/"t-(\d+)/g)].map(match => Number(match[1]));
  const message = number => `/api/rooms/plans/messages/${number}`;
  let last;

  const reply = await sentFor('a reply', async () => { last = await post('plans', 'At the harbour', { thread: first }, kari); },
    () => view.html.includes('At the harbour') && view.html.includes('56 replies'));
  assert.deepEqual(linesIn(reply), [last]);
  assert.ok(Buffer.byteLength(reply) <= 1000, reply);
  assert.deepEqual(linesIn(await sentFor('an edit', () => must(node, `PATCH ${message(replies[30])}`, ola, { text: 'second thoughts' }),
    () => view.html.includes('second thoughts'))), [replies[30]]);
  assert.deepEqual(linesIn(await sentFor('a reaction', () => must(node, `PUT ${message(replies[31])}/reactions/${encodeURIComponent('🫖')}`, ola),
    () => view.html.includes('🫖'))), [replies[31]]);
  assert.deepEqual(linesIn(await sentFor('a removal', () => must(node, `DELETE ${message(replies[32])}`, ola),
    () => !view.html.includes(`"t-${replies[32]}"`))), []);
  assert.deepEqual(numbersIn(view.html, 't-'), [...replies.slice(5).filter(number => number !== replies[32]), last]);
  assert.deepEqual(view.problems, []);
  view.socket.close();
});

/* Checks how many bytes a page gets until it shows the change. */
async function assertBytes(t, view, max, what, change, isShown) {
  let sent = '';
  const add = frame => { if (frame) sent += frame.text; };
  await view.push('nothing', {});
  view.socket.listeners.add(add);
  await change();
  await until(`${what} is shown`, isShown);
  view.socket.listeners.delete(add);
  assert.deepEqual(view.problems, []);
  t.diagnostic(`${what}: ${Buffer.byteLength(sent)} bytes`);
  assert.ok(Buffer.byteLength(sent) <= max, `${what} takes more than ${max} bytes: ${sent}`);
}

test('a sidebar of 300 rooms gets only the rows and badges that change', limit, async t => {
  const [token, other] = [await addPerson(cluster, 'ida'), await addPerson(cluster, 'jon')];
  const nameOf = i => `team-${String(i).padStart(3, '0')}`;
  await many(300, i => must(node, 'POST /api/rooms', other, { name: nameOf(i), members: ['ida'] }));
  await many(50, i => post(nameOf(1), `The shipment number ${i} has left the warehouse, and arrives on Friday.`, {}, other));
  await many(20, i => post(nameOf(10 * i + 5), 'news', {}, other));
  await must(node, 'POST /api/rooms', other, { name: 'team-150b' });
  await must(node, 'POST /api/rooms', other, { name: 'team-250b' });
  await post(nameOf(0), 'This has the line about who added Ida.', {}, other);
  const first = await post(nameOf(0), 'Where shall we have lunch?', {}, token);
  const ida = await new Guest(node).signIn('ida'), view = await openPage(ida, `/${nameOf(2)}`);
  const sideOf = html => /<nav class="side".*?<\/nav>/s.exec(html)[0];
  const badges = count => view.html.split(`--n:"${count}"`).length - 1;
  const limitBytes = (...what) => assertBytes(t, view, ...what);
  const isPresent = () => view.html.includes('id="member-count"');
  const open = path => limitBytes(32_000, `a change to ${path}`, () => view.patch(path), isPresent);
  await until('the page has its badges', () => isPresent() && badges(1) >= 20 && badges(50) === 1);

  await limitBytes(250, 'a higher badge', () => post(nameOf(5), 'more', {}, other), () => badges(2) === 1);
  await limitBytes(500, 'a new badge', () => post(nameOf(3), '@ida', {}, other), () => view.html.includes('.to-mentions{'));
  await limitBytes(1000, 'a new row', () => must(node, 'PUT /api/rooms/team-250b/members/ida', other), () => view.html.includes('id="/team-250b"'));
  await limitBytes(1000, 'a moved row', () => must(node, `PATCH /api/rooms/${nameOf(20)}`, other, { name: 'team-040b' }), () => view.html.includes('team-040b'));
  await open(`/${nameOf(1)}`);
  assert.equal(view.messages.length, 50);
  await open('/team-150b');
  await limitBytes(5000, 'a join, which brings the forms of the menu and the bell', () => view.push('join', { members: 'ida' }), () => !view.html.includes('You have not joined'));
  assert.equal(sideOf(view.html), sideOf((await ida.open('/team-150b')).html));

  await open(`/${nameOf(0)}/thread/${first}`);
  await limitBytes(1350, 'a reply with its notice and badges', () => post(nameOf(0), 'At the harbour', { thread: first }, other),
    () => view.html.includes('At the harbour') && view.html.includes('1 reply') && view.html.includes('.to-threads{'));

  const seeLast = () => view.push('thread_seen', { number: String(numbersIn(view.html, 't-').at(-1)) });
  const isCounted = () => view.html.includes('.to-threads{');
  await seeLast();
  assert.equal(isCounted(), false);
  await limitBytes(1000, 'a reply while the reader watches', async () => {
    await post(nameOf(0), 'At noon', { thread: first }, other);
    await must(node, 'GET /api/me/unread', token); // waits until the reply is counted
    await until('it is shown', () => view.html.includes('At noon') && view.html.includes('2 replies'));
    await view.push('nothing', {});
  }, () => !isCounted());
  await view.look({ away: true });
  await until('it counts for a reader who has left without seeing it', isCounted);
  view.socket.close();
});

test('the stock client follows a thread that grows, loses a line and moves on', limit, async t => {
  const browser = await Browser.start();
  t.after(() => browser.stop());
  await addRoom('growing');
  const first = await post('growing', 'Count with me'), more = count => many(count, i => post('growing', `reply ${i}`, { thread: first }));
  let replies = await more(55);
  const tab = await browser.visit(node.url, `/growing/thread/${first}`, { name: 'Kari', team: cluster });
  const shown = () => tab.page.evaluate('[...document.querySelectorAll("#replies > li")].map(livetea.Lines.number)');
  const showsEnd = () => until('the panel has the newest replies, in order', async () => {
    await tab.page.locator('#panel-log').evaluate(log => log.scrollBy({ top: 9000 }));
    const lines = (await shown()).filter(number => number !== first);
    return lines.length >= 50 && lines.length <= 100 && String(lines) === String(replies.slice(-lines.length));
  });
  await tab.page.locator('#reply').fill('a draft');
  replies.push(...await more(3));
  await showsEnd();
  await must(node, `DELETE /api/rooms/growing/messages/${replies[40]}`, ola);
  replies = replies.filter((_, i) => i !== 40);
  await showsEnd();
  replies.push(...await more(70));
  await showsEnd();
  assert.equal(await tab.page.locator('#reply').inputValue(), 'a draft');
});

test('without scripts, a room has full pages although its newest 300 messages are replies', limit, async () => {
  await addRoom('buried');
  const lines = await many(120, i => post('buried', `message ${i}`));
  assert.equal(linkIn((await guest.open('/buried')).html, 'Earlier messages'), `/buried/${lines.at(-50)}`);
  await many(300, i => post('buried', `reply ${i}`, { thread: lines.at(-1) }));
  const pages = await walk('/buried', 'Earlier messages'), shown = pages.map(html => numbersIn(html, 'm-'));
  assert.deepEqual(shown[0], lines.slice(-50));
  assert.deepEqual(shown.map(page => page.length), [50, 50, 42]);
  assert.equal(new Set(shown.flat()).size, lines.length);
  assert.equal(linkIn(pages[0], 'Later messages'), undefined);
  assert.deepEqual(numbersIn((await walk(`/buried/${lines[0]}`, 'Later messages')).at(-1), 'm-'), lines.slice(-50));
});

test('mentions and threads have next pages, and older ones replace those that go', limit, async () => {
  const per = await addPerson(cluster, 'per');
  await must(node, 'POST /api/rooms', per, { name: 'busy', members: ['ola'] });
  const firsts = await many(120, i => post('busy', `question ${i}`, {}, per));
  const mentions = [];
  for (let i = 0; i < firsts.length; i += 20) mentions.push(...await many(20, k => post('busy', '@per yes', { thread: firsts[i + k] })));
  const newest = [...mentions].reverse();
  guest = await new Guest(node).signIn('per');
  await until('all are listed', async () => numbersIn((await guest.open('/-/mentions?page=2')).html, 'result-').length === 20);
  assert.deepEqual((await walk('/-/mentions', 'Next page')).map(html => numbersIn(html, 'result-')), [newest.slice(0, 100), newest.slice(100)]);
  const threads = (await walk('/-/threads', 'Next page')).map(html => numbersIn(html, '/busy/thread/'));
  assert.deepEqual(threads.map(page => page.length), [50, 50, 20]);
  assert.equal(new Set(threads.flat()).size, 120);
  assert.match((await guest.open('/-/threads?page=9')).html, /There are no more threads/);
  assert.deepEqual(numbersIn((await guest.open('/-/mentions?page=-1')).html, 'result-'), newest.slice(0, 100));

  const view = await guest.view('/-/mentions');
  await view.push('read_all', {});
  await must(node, `PATCH /api/rooms/busy/messages/${await post('busy', 'nothing')}`, ola, { text: '@per after all' });
  await until('only the edit is new', () => view.html.match(/class="new">New/g)?.length === 1);
  for (const number of newest.slice(0, 15)) await must(node, `DELETE /api/rooms/busy/messages/${number}`, ola);
  await until('older ones fill the page', () => String(numbersIn(view.html, 'result-').slice(1)) === String(newest.slice(15, 114)));
  view.socket.close();
});

test('the home page leads to all older conversations', limit, async () => {
  const token = await addPerson(cluster, 'vera'), others = Array.from({ length: 10 }, (_, i) => `p${i}`), rooms = [];
  for (const login of others) await addPerson(cluster, login);
  const groups = Array.from({ length: 1023 }, (_, set) => others.filter((login, i) => set + 1 >> i & 1)).filter(group => group.length <= 4);
  for (const group of groups.slice(0, 335)) {
    rooms.unshift((await must(node, 'POST /api/direct', token, { with: group })).room);
    await post(rooms[0], 'hello', {}, token);
  }
  guest = await new Guest(node).signIn('vera');
  const listed = (html, prefix) => [...html.matchAll(new RegExp(`<li id="${prefix}/(~[^"]*)"`, 'g'))].map(match => match[1]).sort();
  await until('the pages have the conversations, newest first', async () => {
    const pages = await walk('/', 'Next page');
    assert.deepEqual(pages.map(html => listed(html, 'home')), [rooms.slice(0, 330).sort(), rooms.slice(330).sort()]);
    for (const html of pages) assert.deepEqual(listed(html, ''), rooms.slice(0, 30).sort());
    assert.deepEqual(pages.map(html => html.includes('id="home/lobby"')), [true, false]);
    assert.equal(linkIn(pages[1], 'Previous page'), '/?page=1');
    return true;
  });
  assert.match((await guest.open('/?page=9')).html, /There are no more conversations/);
});

test('the page of rooms has a next page, which keeps the words', limit, async () => {
  await many(205, i => must(node, 'POST /api/rooms', ola, { name: `project-${i}` }));
  const pages = (await walk('/-/rooms?q=project', 'Next page')).map(html => html.match(/class="to-room" href="[^"]*"/g));
  assert.deepEqual(pages.map(page => page.length), [200, 5]);
  assert.equal(new Set(pages.flat()).size, 205);
});
