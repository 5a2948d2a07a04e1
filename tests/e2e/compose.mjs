// Types the commands of the section "Compose" in docs/containers.md. No container engine runs here,
// so this file stands in for one: each service becomes a machine (machines.mjs), with the settings
// of the image and of the Compose files. It does not cover the image's build, volumes or ports.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parse } from 'yaml';
import { Authority, secure } from '../lib/authority.mjs';
import { program, top } from '../lib/cluster.mjs';
import { postJson } from '../lib/http.mjs';
import { Machine, apart, problem } from '../lib/machines.mjs';
import { commandsOf } from '../lib/manual.mjs';
import { NameServer } from '../lib/name_server.mjs';
import { deadline, until } from '../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const read = name => fs.readFileSync(path.join(top, name), 'utf8');
const addresses = { 'tea-1': '10.0.0.11', 'tea-2': '10.0.0.12', 'tea-3': '10.0.0.13', caddy: '10.0.0.20' };
const pairs = text => Object.fromEntries(text.split(' ').map(pair => pair.split('=')));
const image = pairs(/^ENV (.*)/m.exec(read('deploy/Containerfile'))[1]);
const exported = {}, machines = {};
let authority;

function project(files, variables) {
  const fill = (_, name, sign, word) => (sign === '+' ? variables[name] ? word : '' : variables[name] ?? (sign === '-' ? word : assert.fail(`${name} is not set`)));
  const [first, second] = files.split(':').map(file => parse(read(file).replaceAll(/\$\{(\w+)(?::([-+?])([^}]*))?\}/g, fill), { merge: true }));
  for (const [name, more] of Object.entries(second?.services ?? {})) {
    first.services[name] = { ...first.services[name], ...more, environment: { ...first.services[name]?.environment, ...more.environment } };
  }
  return { ...second, services: first.services };
}

async function up(name, { services, configs }) {
  const isNew = !machines[name], service = services[name], machine = machines[name] ??= await Machine.start(name, addresses[name]);
  await machine.must("sed -i '/127.0.1.1/d' /etc/hosts; [ ! -e pid ] || { kill $(cat pid); while kill -0 $(cat pid); do sleep 0.05; done; }");
  await machine.useNameServer();
  if (name === 'caddy') {
    await authority.trustOn(machine);
    await machine.must(`cat >${service.configs[0].target}`, { input: configs[service.configs[0].source].content });
    return machine.must('caddy run --config /etc/caddy/Caddyfile >log 2>&1 & echo $! >pid');
  }
  if (isNew) machine.copy(program, '/usr/bin/livetea'); // a killed node may still hold the file
  machine.settings = Object.entries({ ...image, ...service.environment }).map(([key, value]) => `export ${key}='${value ?? ''}'\n`).join('');
  await machine.must(`mkdir -p /var/lib/livetea\n${machine.settings}livetea serve >>log 2>&1 & echo $! >pid`);
  return until(`${name} is healthy`, async () => (await machine.run(service.healthcheck.test.slice(1).join(' '))).code === 0, 20_000, 200);
}

/* Runs one line. Resolves to its standard output. */
async function type(line, more = {}) {
  let found;
  if ((found = /^export (.*)/.exec(line))) return void Object.assign(exported, pairs(found[1]));
  if ((found = /^(\w+)=\$\((.*)\) (.*)/.exec(line))) return type(found[3], { [found[1]]: (await type(found[2])).trim() });
  if ((found = /^docker compose exec (?:-T )?(\S+) (.*)/.exec(line))) return machines[found[1]].must(`${machines[found[1]].settings}${found[2]} 2>errors`);
  found = /^docker compose (?:-f (\S+) )?up -d(?: --wait)?(?: (\S+))?$/.exec(line);
  assert.ok(found, `this stand-in does not know: ${line}`);
  const whole = project(found[1] ?? exported.COMPOSE_FILE, { ...exported, ...more });
  for (const name of found[2] ? [found[2]] : Object.keys(whole.services).filter(one => whole.services[one].profiles?.includes(exported.COMPOSE_PROFILES) ?? true)) await up(name, whole);
}

async function follow(heading) {
  let said = '';
  for (const line of commandsOf('containers.md', heading).split('\n')) said += await type(line) ?? '';
  return said;
}

const why = process.env.LIVETEA_MACHINES ? null : problem();
if (why) test('Compose', { skip: why }, () => {});
else if (apart(import.meta.url)) describe('Compose', () => {
  const open = async url => (await secure(url, { ca: authority.root })).status === 200;

  before(async () => {
    const names = await NameServer.serve('10.0.0.1');
    for (const [name, address] of Object.entries({ ...addresses, 'chat.example.com': addresses.caddy })) names.set(name, [address]);
    authority = await Authority.start(names);
  }, limit);
  after(() => authority?.stop());

  test('One node', limit, async () => {
    await follow('One node');
    assert.deepEqual(Object.keys(machines), ['tea-1']);
    assert.equal((await postJson('http://tea-1:4000/api/rooms/lobby/messages', { sender: 'Kari', text: 'Tea?' })).status, 201);
  });

  test('TLS and accounts', limit, async () => {
    const link = (await follow('TLS and accounts')).trim();
    assert.match(link, /^https:\/\/chat\.example\.com\/-\/join\//);
    await until('the link opens', () => open(link), 20_000, 200);
  });

  test('Three nodes', limit, async () => {
    await follow('Three nodes');
    await until('all vote', async () => /All 3 nodes are up/.test(await type('docker compose exec tea-3 livetea status')), 20_000, 200);
    await machines['tea-1'].must('kill -9 $(cat pid)');
    await until('the chat goes on', () => open('https://chat.example.com/readyz'), 20_000, 200);
    await machines['tea-1'].must('rm -r /var/lib/livetea pid');
    const start = await machines['tea-1'].run(`${machines['tea-1'].settings}mkdir /var/lib/livetea; livetea serve`);
    assert.equal(start.code, 2, 'without its volume, it starts no second chat');
    await until('it is removed', () => type('docker compose exec tea-2 livetea members remove tea-1'), 20_000, 200);
    await type('TEA_TOKEN=$(docker compose exec -T tea-2 livetea members invite) docker compose up -d --wait tea-1');
    for (const machine of Object.values(machines)) assert.doesNotMatch(await machine.must('cat log'), /Sanitizer|runtime error:/);
  });
});
