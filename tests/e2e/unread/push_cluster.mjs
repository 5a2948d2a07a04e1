// Web Push in a cluster: one node sends, and another goes on when it dies.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PushService, pushArgs } from '../../lib/push_service.mjs';
import { numberOf, openPage, subscribe } from '../../lib/subscribers.mjs';
import { Guest, addPerson, askOnce, must, startTeam } from '../../lib/team.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, service, author, ola, ada;

/* Sends a message until it is accepted. Resolves to its number. */
const write = (node, room, text) => until('the message is accepted', async () =>
  (await askOnce(node, `POST /api/rooms/${room}/messages`, author, { text, id: text })).value.number, 30_000, 100);
const isPushed = ({ device }, numbers) => until('all are pushed', () => {
  const pushed = new Set(device.pushes.map(numberOf));
  return numbers.every(number => pushed.has(number));
}, 30_000);
const sentBy = nodes => Promise.all(nodes.map(async node => (await must(node, 'GET /status', cluster.token())).push_services[0].sent));

before(async () => {
  service = await PushService.start();
  cluster = await startTeam({ nodes: 3, options: [...pushArgs(service), '--push-delay', '1s'] });
  author = await addPerson(cluster, 'kari');
  // The first requests race to make the key, and each must get it.
  await Promise.all(cluster.nodes.map(node => until('the session is known', () => must(node, 'GET /api/me', author))));
  const answers = await Promise.all([...cluster.nodes, ...cluster.nodes].map(node => must(node, 'POST /api/me/push', author)));
  assert.equal(new Set(answers.map(({ key }) => key)).size, 1);
  [ola, ada] = await Promise.all(['ola', 'ada'].map(async login => {
    const token = await addPerson(cluster, login);
    return { token, device: await subscribe(cluster.nodes[0], token, service) };
  }));
}, limit);

after(async () => {
  await service.stop();
  await cluster?.down();
}, limit);

test('only the leader sends, and it knows who is active or has read on another node', limit, async () => {
  const { leader, term } = await cluster.standing(), followers = await cluster.followers();
  await must(leader, 'POST /api/rooms', author, { name: 'kitchen' });
  const page = await openPage(await new Guest(followers[0]).signIn('ada'), '/lobby');
  await page.look({ active: true });
  await isPushed(ola, [await write(followers[1], 'kitchen', '@ola meanwhile the leader hears of her')]);
  await write(followers[1], 'kitchen', '@ada while she is active');
  const read = await write(followers[1], 'lobby', '@ada on her screen');
  await page.shown('on her screen');
  await page.look({ number: read, active: true });
  await isPushed(ola, [await write(followers[1], 'kitchen', '@ola later')]);
  assert.deepEqual(ada.device.pushes, []);

  await page.socket.cut();
  await isPushed(ola, [await write(followers[1], 'kitchen', '@ola meanwhile the leader misses her')]);
  await isPushed(ada, [await write(followers[1], 'kitchen', '@ada after she has left')]);
  assert.deepEqual(ada.device.pushes.map(push => push.payload.app_badge), [2]);
  if ((await cluster.standing()).term === term) {
    await until('the leader has sent all four', async () => (await sentBy([leader]))[0] === 4);
    assert.deepEqual([await sentBy(followers), service.count], [[0, 0], 4]);
  }
  await must(followers[0], 'POST /api/me/push/test', ada.token);
});

test('the leader is killed during 100 mentions: each is pushed, and none shows twice', limit, async t => {
  const leader = await cluster.leader(), survivors = await cluster.followers();
  // The cursor after the earlier pushes must be in the log. It is saved once a second.
  await pause(3000);
  const from = ola.device.pushes.length, sending = [];
  const killing = until('a third is pushed', () => ola.device.pushes.length >= from + 33, 30_000, 5).then(() => leader.kill());
  for (let i = 0; i < 100; i++) {
    if (i === 80) await killing; // so that some are written during the election
    sending.push(write(survivors[i % 2], 'lobby', `@ola number ${i}`));
    await pause(30);
  }
  const numbers = await Promise.all(sending);
  await isPushed(ola, numbers);

  // A browser replaces a notification that has the same tag. Only the badge may have grown.
  const pushes = ola.device.pushes.slice(from), shown = new Map();
  for (const { payload: { notification } } of pushes) {
    const content = { ...notification, app_badge: undefined };
    assert.deepEqual(content, shown.get(content.tag) ?? content);
    shown.set(content.tag, content);
  }
  assert.deepEqual(numbers.map(number => shown.get(`livetea ${number}`).body), numbers.map((_, i) => `@ola number ${i}`));
  assert.deepEqual([shown.size, service.faults], [100, []]);
  t.diagnostic(`${pushes.length - 100} pushes were repeated`);
  assert.equal(ola.device.pushes.filter(push => numberOf(push) < Math.min(...numbers)).length, from, 'the new leader began too early');
});
