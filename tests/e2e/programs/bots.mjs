// The bot of docs/bots.md that reads a whole room. bot_failover.mjs has the other one.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { json as bodyOf } from 'node:stream/consumers';
import { test } from 'node:test';
import { Bot } from '../../lib/bot.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { json } from '../../lib/http.mjs';
import { deadline, until } from '../../lib/wait.mjs';

/* The room as its readers see it, and as it should be. */
class Room {
  expected = [];
  constructor(cluster) { this.cluster = cluster; }

  async messages() { return (await json(`${this.cluster.up[0].url}/api/rooms/lobby/messages?limit=500`)).value.messages; }

  /* Kari writes, as fast as she may. */
  async write(...texts) {
    for (const text of texts) {
      const id = randomUUID();
      await until('Kari may write', async () => (await this.cluster.up[0].say('lobby', text, { id, sender: 'Kari' })).status === 201);
      this.expected.push(`Kari: ${text}`);
    }
  }

  /* Waits until the bots have answered and processed everything, and checks the whole room. */
  async answered(bots, ...texts) {
    this.expected.push(...texts.map(text => `tea-bot: ${text}`));
    const said = () => bots.map(bot => bot.said).join('\n');
    const all = await until('the bots have answered', async () => {
      const messages = await this.messages();
      return messages.length >= this.expected.length && bots.every(bot => bot.last >= messages.at(-1).number) && messages;
    }, 30_000).catch(error => assert.fail(`${error.message}\n${said()}`));
    assert.deepEqual(all.map(({ sender, text }) => `${sender}: ${text}`), this.expected, said());
  }
}

const odd = '"double" \'single\' \\ \\n \\0101 %s * $HOME $(touch harmed) `touch harmed` & ; </b>\tGrüße, 茶\n\n  -n';

test('the bot in bash answers each message once, whatever is killed', { timeout: deadline(120_000) }, async t => {
  const bots = [];
  const cluster = await Cluster.start();
  t.after(async () => {
    await Promise.all(bots.map(bot => bot.kill()));
    await cluster.down();
  });
  const room = new Room(cluster);
  await room.write('!ping'); // before there is a bot
  const bot = new Bot(cluster, 'bash').start();
  bots.push(bot);
  await until('it greets', async () => (await room.messages()).length === 2, 30_000);
  room.expected.push('tea-bot: Try !ping');
  await room.write('!ping');
  await room.answered(bots, 'pong');
  await room.write(`!echo ${odd}`);
  await room.answered(bots, odd);
  assert.ok(!fs.existsSync(path.join(bot.dir, 'harmed')));
  await room.write('!echo !ping');
  await room.answered(bots, '!ping'); // which the bot does not answer
  await room.write('!echo \u200b'); // the cluster refuses an answer that is invisible
  await room.answered(bots);

  // The bot is killed after an answer, but before it saves the number.
  const { last } = bot;
  await room.write('!echo once');
  await room.answered(bots, 'once');
  await bot.kill();
  bot.last = last;
  await room.write('!echo missed', 'no question', '!ping');
  bot.start();
  await room.answered(bots, 'missed', 'pong');

  // Each error makes the bot try the next node.
  const errors = () => bot.said.match(/^http:/gm)?.length ?? 0;
  const before = errors();
  await cluster.nodes[before % 3].kill();
  await until('the bot notices', () => errors() > before);
  await room.write('!echo still here');
  await room.answered(bots, 'still here');

  // A second one with the same token begins at the greeting, and repeats all answers.
  bots.push(new Bot(cluster, 'bash', { twin: bot }).start());
  await until('it has begun', () => bots[1].last > 0, 30_000);
  await room.write('!echo from one of two');
  await room.answered(bots, 'from one of two');
});

for (const language of ['python', 'bash'])
  test(`the ${language} bot skips an order that a rescue has sent again`, async t => {
    const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-bots-'));
    fs.writeFileSync(path.join(dir, 'token'), 'lvt_read_test');
    const messages = [
      { number: 2, id: 'a', room: 'lobby', sender: 'Kari', text: '!echo old', rescued: true },
      { number: 3, id: 'b', room: 'lobby', sender: 'Kari', text: '!echo new' },
    ];
    const answers = [];
    const server = http.createServer(async (request, response) => {
      if (request.method === 'POST') {
        answers.push((await bodyOf(request)).text);
        response.writeHead(201).end('{}');
      } else if (request.url.includes('after=1&')) {
        const lines = language === 'python' ? messages : [{ messages }];
        response.setHeader('Livetea-Position', '3');
        response.end(lines.map(line => JSON.stringify(line)).join('\n'));
      }
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const urls = `http://127.0.0.1:${server.address().port}`;
    const bot = new Bot({ dir }, language, { twin: { dir }, urls });
    bot.last = 1;
    bot.start();
    t.after(async () => {
      await bot.kill();
      server.close();
      fs.rmSync(dir, { recursive: true });
    });
    await until('the bot has read both', () => bot.last === 3);
    assert.deepEqual(answers, ['new']);
  });
