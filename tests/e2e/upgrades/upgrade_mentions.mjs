// After an upgrade from 0.4.0, its stored mentions and new ones show no wrong person.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, run } from '../../lib/cluster.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { openPage } from '../../lib/subscribers.mjs';
import { Guest, addPerson, enable, must, operate, password } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const old = programOf('0.4.0');
const limit = { timeout: deadline(120_000), skip: !old && noOldRelease };
const names = {
  mori: '森 健',
  ton: 'ต้น รักดี',
  abd: 'عبد الله حسن',
  dana: 'דנה לוי',
  tanaka: '田中 太郎',
  maru: '田中丸花子',
  alyona: 'Алёна',
};
// The typed text, and the shown one if it differs. Brackets stand for a mention.
const examples = [
  ['@森田さん'],
  ['会議@森ビル'],
  ['@ต้นข้าว'],
  ['@عبد الرحمن'],
  ['@田中丸さん'],
  ['@森さん', '[@森 健]さん'],
  ['@田中部長', '[@田中 太郎]部長'],
  ['ל@dana', 'ל[@דנה לוי]'],
];

test('stored and new messages show no wrong person after an upgrade', limit, async t => {
  const cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
  const [node] = cluster.nodes;
  t.after(() => cluster.down());
  Object.assign(node, { program: old }).start();
  await cluster.ready();
  await enable(cluster);
  const kari = await addPerson(cluster, 'kari');
  for (const [login, name] of Object.entries(names))
    await operate(cluster, 'POST /api/accounts', { login, name, password });
  const { room } = await must(node, 'POST /api/rooms', kari, {
    name: 'Tea',
    private: true,
    members: ['dana'],
  });
  const say = text => must(node, `POST /api/rooms/${room}/messages`, kari, { text });
  const restart = async program => {
    await node.stop();
    await outputOf(run(['verify', '--data-dir', node.dataDir]));
    await Object.assign(node, { program }).start().ready();
    await cluster.ready();
  };
  const shown = async (login, where) => {
    const { html } = await (await new Guest(node).signIn(login)).open(where);
    const marked = html.replace(/<span class="mention[^>]*>([^<]*)<\/span>/g, '[$1]');
    return [...marked.matchAll(/>\u200f?Look: ([^<]*)/g)].map(match => match[1]);
  };

  const stored = [...examples, ['@Алена'], ['ל@dana @mori', 'ל@dana [@森 健]']];
  const fresh = [...examples, ['@Алена', '[@Алёна]'], ['＠ａｌｌ', '[＠ａｌｌ]']];
  for (const [text] of stored) await say(`Look: ${text}`);
  await restart(undefined);
  for (const [text] of fresh) await say(`Look: ${text}`);
  const page = await openPage(await new Guest(node).signIn('kari'), `/${room}`);
  await page.say('@森田さん');
  assert.deepEqual(
    await shown('kari', `/${room}`),
    [...stored, ...fresh].map(one => one.at(-1)),
  );
  await until('the hint', () => page.html.includes('@森田さん reached nobody.'));
  await until('her mentions', async () => (await shown('dana', '/-/mentions')).length === 3);

  await restart(old);
  assert.equal((await shown('kari', `/${room}`)).at(-2), '[@Алёна]');
});
