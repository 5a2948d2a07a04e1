// The first bot of docs/bots.md, with nodes on machines of their own.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { Bot } from '../../lib/bot.mjs';
import { assertError } from '../../lib/http.mjs';
import { apart, Network, problem } from '../../lib/network.mjs';
import { askOnce, must, tokenOf } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

async function answersEachOnce(t) {
  const network = await Network.start({ hasAccounts: true, options: ['--chat-rate', '0'] });
  const [one, two, three] = network.nodes, bots = [];
  t.after(async () => {
    await Promise.all(bots.map(bot => bot.kill()));
    await network.down();
  });
  const people = [await tokenOf(network, 'Kari'), await tokenOf(network, 'Ola')];
  const bot = new Bot(network, 'python', { urls: network.nodes.map(node => node.site).join() });
  const asked = [];

  /* Repeats a request at the third node while the cluster has no leader. */
  const insist = (...question) => until(`${question[0]} is taken`, async () => {
    const answer = await askOnce(three, ...question);
    return answer.status < 300 && answer.value;
  }, 60_000, 100);

  /* Mentions, some in a thread, and direct messages in turn. */
  async function askUpTo(count) {
    while (asked.length < count) {
      const place = asked.length, token = people[place < 50 ? 0 : 1], isDirect = place % 2 === 1;
      const { room } = isDirect ? await insist('POST /api/direct', token, { with: ['tea-bot'] }) : { room: 'lobby' };
      const thread = place % 10 === 4 ? asked[0].number : undefined;
      const text = `${isDirect ? '' : '@tea-bot '}echo "${place}" 茶`;
      const { number } = await insist(`POST /api/rooms/${room}/messages`, token, { id: randomUUID(), text, thread });
      asked.push({ room, thread, number, text: `"${place}" 茶` });
    }
  }

  async function assertAnswered() {
    await until('the bot has seen all', () => bot.last >= asked.at(-1).number, 60_000)
      .catch(error => assert.fail(`${error.message}\n${bot.said}`));
    await until('each has one answer', async () => {
      const lines = (await must(three, 'GET /api/events?limit=10000', network.token())).trim().split('\n');
      const answers = lines.map(line => JSON.parse(line)).filter(event => event.sender === 'tea-bot');
      assert.deepEqual(answers.map(({ room, thread, reply_to: number, text }) => ({ room, thread, number, text })), asked);
      return true;
    });
  }

  await insist('POST /api/rooms/lobby/messages', people[0], { text: '@tea-bot ping, before it runs' });
  bots.push(bot.start());
  const start = await until('the bot has begun', () => bot.last, 30_000);
  assert.equal(bot.said, '');
  await askUpTo(30);
  await one.kill();
  await askUpTo(50);
  await assertAnswered();
  assert.ok(bot.said.includes(one.site), bot.said);

  // The bot is at the second node now. It can still reach that node, but the others cannot.
  await network.heal();
  await askUpTo(60);
  two.cutOff();
  await askUpTo(90);
  await assertAnswered();
  assert.ok(bot.said.includes(two.site), bot.said);
  for (const query of [`after=${bot.last}`, `after=${bot.last}&wait=30s`, 'after=now'])
    assertError(await askOnce(two, `GET /api/me/events?${query}`, bot.token), 503);

  // A bot that has lost its place repeats all answers, and nobody sees them twice.
  await bot.kill();
  bot.last = start;
  await askUpTo(100);
  bot.start();
  await assertAnswered();
}

const title = 'the bot answers 100 mentions and direct messages once each, while its node is killed and the next is cut off';
const why = problem();
if (why) test(title, { skip: why }, () => {});
else if (apart(import.meta.url)) test(title, { timeout: deadline(180_000) }, answersEachOnce);
