// Types the Compose commands of docs/containers.md into a stand-in for the engine.
// scripts/try-containers types them into real Docker, which takes too long for every commit.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Authority, secure } from '../../lib/authority.mjs';
import { Engine, addresses } from '../../lib/compose_engine.mjs';
import { postJson } from '../../lib/http.mjs';
import { apart, problem } from '../../lib/machines.mjs';
import { blocksOf, commandsOf } from '../../lib/manual.mjs';
import { NameServer } from '../../lib/name_server.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const messages = '/api/rooms/lobby/messages';
let authority, engine;

const follow = heading => engine.type(commandsOf('containers.md', heading));
const block = (heading, index) => blocksOf('containers.md', heading)[index].text;
const eventually = (what, look) => until(what, look, 20_000, 200);
const answers = (url, status) =>
  eventually(
    `${url} answers ${status}`,
    async () => (await secure(url, { ca: authority.root })).status === status,
  );
const prints = (command, pattern) =>
  eventually(`${command} prints ${pattern}`, async () => {
    assert.match(await engine.type(`docker compose ${command}`), pattern);
    return true;
  });

async function writeWithFile() {
  const body = new FormData();
  body.set('file', new Blob(['Assam']), 'menu.txt');
  const response = await fetch('http://tea-1:4000/api/uploads', { method: 'POST', body });
  const message = { sender: 'Kari', text: 'Tea?', files: [(await response.json()).upload] };
  assert.equal((await postJson(`http://tea-1:4000${messages}`, message)).status, 201);
}

const hasMessageAndFile = node =>
  eventually(`${node} has the message and its file`, async () => {
    const [message] = (await (await fetch(`http://${node}:4000${messages}`)).json()).messages;
    return (await (await fetch(`http://${node}:4000${message.files[0].url}`)).text()) === 'Assam';
  });

function oneNode() {
  test('one node is backed up without a further command', limit, async () => {
    await follow('One node');
    assert.deepEqual(Object.keys(engine.machines), ['tea-1', 'backup']);
    await prints('exec tea-1 livetea status -o table', /Last backup: .* ago/);
  });

  test('a restore brings back a message and its file', limit, async () => {
    await writeWithFile();
    await follow('Back up');
    const bots = words => engine.type(`docker compose exec tea-1 livetea bots ${words}`);
    await bots('add alarm');
    await engine.type('docker compose exec tea-1 livetea backup chat.bak --force');
    await bots('remove alarm');
    assert.match(await engine.type(block('Restore', 1)), /remove the bot alarm/);
    await engine.type(block('Restore', 2));
    await hasMessageAndFile('tea-1');
  });

  test('a setting in .env reaches the node', limit, async () => {
    await follow('Stop the chat');
    await follow('Change a setting');
    await prints('exec tea-1 livetea check-config', /timezone = Europe\/Oslo/);
  });

  test('with TLS, the chat is closed before accounts are enabled', limit, async () => {
    const lines = block('TLS and accounts', 0).split('\n');
    await engine.type(lines.slice(0, -1).join('\n'));
    assert.equal((await fetch(`http://tea-1:4000${messages}`)).status, 503);
    const link = (await engine.type(lines.at(-1))).trim();
    assert.match(link, /^https:\/\/chat\.example\.com\/-\/join\//);
    await answers(link, 200);
    assert.doesNotMatch(await engine.type('docker compose logs caddy'), /tea-[23]/);
  });

  test('the choices last in a new shell', limit, async () => {
    await follow('One node');
    assert.deepEqual(engine.replaced.at(-1), []);
  });

  test('a new DNS name gets a certificate', limit, async () => {
    await follow("Change the chat's DNS name");
    await answers(`https://tea.example.com${messages}`, 401);
  });
}

function threeNodes() {
  test('no command replaces two nodes at once', limit, async () => {
    await follow('Three nodes');
    await prints('exec tea-3 livetea status -o table', /All 3 nodes are up/);
    for (const names of engine.replaced)
      assert.ok(names.filter(name => name.startsWith('tea-')).length <= 1, names.join());
  });

  test('without its volume, tea-1 starts no second chat, and joins again', limit, async () => {
    await engine.type('docker compose kill tea-1\ndocker volume rm livetea_tea-1');
    await answers('https://tea.example.com/readyz', 200);
    await assert.rejects(engine.type('docker compose run tea-1 serve'), /members invite/);
    await engine.type(block('Replace a lost volume', 0).replace('tea-3', 'tea-1'));
    await prints('exec tea-1 livetea status -o table', /All 3 nodes are up/);
  });

  test('in the demo, an emptied node heals itself', limit, async () => {
    await follow('Stop the chat');
    await engine.type(block('Try a cluster', 0));
    await writeWithFile();
    await engine.type(block('Try a cluster', 1));
    await engine.type(block('Try a cluster', 2));
    await hasMessageAndFile('tea-2');
    await engine.type(block('Try a cluster', 3));
  });
}

const why = process.env.LIVETEA_MACHINES ? null : problem();
if (why) test('Compose', { skip: why }, () => {});
else if (apart(import.meta.url)) {
  describe('Compose', () => {
    before(async () => {
      const names = await NameServer.serve('10.0.0.1');
      for (const [name, address] of Object.entries(addresses)) names.set(name, [address]);
      for (const name of ['chat', 'tea']) names.set(`${name}.example.com`, [addresses.caddy]);
      authority = await Authority.start(names);
      engine = new Engine(authority);
    }, limit);
    after(() => authority?.stop());

    oneNode();
    threeNodes();

    test('no sanitizer has reported anything', limit, async () => {
      for (const machine of Object.values(engine.machines))
        assert.doesNotMatch(await machine.must('cat log'), /Sanitizer|runtime error:/);
    });
  });
}
