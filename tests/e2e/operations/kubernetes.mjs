// Types docs/kubernetes.md, with plain processes in place of pods (lib/kubernetes.mjs).
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { program, run } from '../../lib/cluster.mjs';
import { download, sendFiles } from '../../lib/files.mjs';
import { Kubernetes, instruction, objectsOf } from '../../lib/kubernetes.mjs';
import { blocksOf, commandsOf } from '../../lib/manual.mjs';
import { votersAre } from '../../lib/members.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { Guest, ask, askOnce, must, password } from '../../lib/team.mjs';
import { until } from '../../lib/wait.mjs';

const recipe = heading => commandsOf('kubernetes.md', heading);
const blocks = heading => blocksOf('kubernetes.md', heading).map(block => block.text);
const [start, foundingNote] = blocks('Start three nodes');
const [replace, rescue, refusal] = blocks('Replace a node');
const [makeSecret, apply] = start.split('\n');
const viaIngress = { headers: { 'x-forwarded-proto': 'https', 'x-forwarded-for': '192.0.2.7' } };
const kari = { login: 'kari', password };

const logs = (pod, text, from = 0) =>
  until(`${pod.name} logs "${text}"`, () => pod.log().includes(text, from), 20_000);
const signIn = async pod => (await must(pod, 'POST /api/sessions', null, kari, viaIngress)).token;
const stopAll = kube => Promise.all(kube.cluster.up.map(pod => pod.stop()));
const dataOf = (kube, pod) => kube.volume(`data-${pod.name}`);
const empty = (kube, pod) => fs.rmSync(dataOf(kube, pod), { recursive: true });

/* Uses the link in `output`, and sends a file. Resolves to a function that checks the chat. */
async function moveIn(kube, output) {
  const [first] = kube.pods;
  const [invitation] = /https:\/\/tea.example\/-\/join\/[\w-]+/.exec(output);
  await new Guest(first, viaIngress).join(invitation, kari.login);
  const token = await signIn(first);
  await must(first, 'POST /api/rooms', token, { name: 'plans' });
  const { files } = await sendFiles(
    first,
    'plans',
    { 'a.txt': Buffer.from(invitation) },
    { token },
  );
  return async (pods = kube.cluster.up) => {
    for (const pod of pods) await pod.ready();
    const session = { token: await signIn(pods[0]) };
    for (const pod of pods) {
      await until(
        `${pod.name} has the file`,
        async () => (await download(pod, files[0].url, session)).text === invitation,
      );
      assert.equal((await ask(pod, 'GET /api/rooms/plans/messages')).status, 401);
      const monitoring = { url: `http://127.0.0.1:${pod.ports[4100]}` };
      await must(monitoring, 'GET /metrics');
      assert.equal((await ask(monitoring, 'GET /api/events?after=0&wait=0s')).status, 401);
    }
  };
}

async function allVote(kube, count) {
  assert.equal(kube.cluster.up.length, count);
  await kube.cluster.ready();
  await votersAre(kube.cluster, kube.cluster.up.map(pod => pod.name).join(' '));
}

test('the manifests match each other and the image', () => {
  const [nodes, ...others] = ['', '-backup', '-restore']
    .flatMap(name => objectsOf(`deploy/kubernetes${name}.yaml`))
    .flatMap(object => object.spec.template ?? []);
  const [{ image, env, ports }] = nodes.spec.containers;
  for (const { spec } of [nodes, ...others]) {
    const { runAsUser, runAsGroup } = spec.securityContext;
    assert.deepEqual([`${runAsUser}:${runAsGroup}`], instruction('USER'));
    assert.equal(spec.containers[0].image, image);
    assert.equal(spec.enableServiceLinks, false, 'a node refuses unknown variables');
  }
  for (const { metadata } of others)
    assert.notEqual(metadata.labels.app, nodes.metadata.labels.app, 'Services lead only to nodes');
  const port = name =>
    Number(env.find(one => one.name === `LIVETEA_${name}_LISTEN`).value.split(':')[1]);
  assert.deepEqual(Object.fromEntries(ports.map(one => [one.name, one.containerPort])), {
    http: port('HTTP'),
    admin: port('HTTP_ADMIN'),
    cluster: port('CLUSTER'),
  });
});

test('founding needs all three, an emptied node heals, and a fourth joins', async t => {
  const kube = await Kubernetes.prepare(t);
  kube.pending.add('livetea-2');
  await kube.type(`${makeSecret}\n${apply}`);
  for (const pod of kube.cluster.up) {
    await logs(pod, foundingNote);
    await logs(pod, 'waiting for a node');
    assert.equal(await pod.isReady(), false);
    assert.equal((await askOnce(pod, 'GET /api/rooms')).status, 503);
  }
  kube.pending.clear();
  const check = await moveIn(kube, await kube.type(start.replace(makeSecret, '')));
  await check();

  await kube.type(replace);
  await logs(kube.pods[2], 'let in again');
  await allVote(kube, 3);
  await check();

  kube.edit = text => text.replace('replicas: 3', 'replicas: 4');
  await kube.type(recipe('Add a node'));
  await allVote(kube, 4);
  await check();
});

test('two emptied nodes found nothing, and the data of the third is rescued', async t => {
  const kube = await Kubernetes.prepare(t);
  const output = await kube.type(start);
  await until(
    'the first scheduled backup is made',
    () =>
      fs
        .readdirSync(`${kube.volume('livetea-backups')}/livetea`)
        .some(name => name.endsWith('.bak')),
    30_000,
  );
  const check = await moveIn(kube, output);
  await check();
  await stopAll(kube);
  const emptied = kube.pods.slice(0, 2);
  const from = emptied[0].log().length;
  for (const pod of emptied) empty(kube, pod);
  kube.pending.add('livetea-2');
  kube.schedule();
  await logs(emptied[0], 'waiting for a node', from);
  kube.pending.clear();
  kube.schedule();
  for (const pod of emptied) await logs(pod, 'The members need a healthy majority');
  for (const pod of kube.cluster.up) assert.equal(await pod.isReady(), false);

  await kube.type(`${rescue}\n${recipe('Restore')}`);
  await allVote(kube, 3);
  await check();

  const bots = words => kube.type(`kubectl exec livetea-0 -- livetea bots ${words}`);
  await bots('add alarm');
  await kube.type(rescue.replace('rescued', 'later'));
  await bots('remove alarm');
  assert.match(await kube.type(recipe('Restore')), /remove the bot alarm/);
  await allVote(kube, 3);
});

test('a restore from a copy ends with three voters, and old volumes do not disturb it', async t => {
  const kube = await Kubernetes.prepare(t);
  const check = await moveIn(kube, await kube.type(start));
  await kube.type(recipe('Copy the backups out'));
  await stopAll(kube);
  fs.renameSync(dataOf(kube, kube.pods[2]), kube.volume('old'));
  const lose = ['livetea', 'livetea-backup'].map(app => `kubectl delete pvc -l app=${app}`);
  await kube.type([blocks('Restore')[0], ...lose].join('\n'));

  assert.match(
    await kube.type(`${recipe('Copy the backups in')}\n${recipe('Restore')}`),
    /Restored/,
  );
  await allVote(kube, 3);
  await check();

  const third = kube.pods[2];
  await putBack(kube, third, 'old');
  kube.schedule();
  await logs(third, 'is in another cluster');
  await check(kube.pods.slice(0, 2));
  await kube.type(replace);
  await allVote(kube, 3);
  await check();
});

async function putBack(kube, pod, volume) {
  await pod.stop();
  empty(kube, pod);
  fs.renameSync(kube.volume(volume), dataOf(kube, pod));
}

async function historyIn(volume) {
  const { code, out, err } = await run(['verify', '--data-dir', `${volume}/data`]);
  assert.equal(code, 0, out + err);
  return /^history .*/m.exec(out)[0];
}

test('volumes of an earlier founding are never healed away, and harm nobody', async t => {
  const kube = await Kubernetes.prepare(t);
  const [first, second, third] = kube.pods;
  const checkOld = await moveIn(kube, await kube.type(start));
  await checkOld();
  await stopAll(kube);
  for (const pod of [first, second, third])
    fs.renameSync(dataOf(kube, pod), kube.volume(`old-${pod.name}`));
  const oldHistory = await historyIn(kube.volume('old-livetea-2'));
  const checkNew = await moveIn(kube, await kube.type(start.replace(makeSecret, '')));

  await putBack(kube, third, 'old-livetea-2');
  kube.schedule();
  assert.equal(await third.end(), 3, third.logTail());
  await checkNew([first, second]);
  assert.equal(await historyIn(dataOf(kube, third)), oldHistory);
  for (const pod of [first, second, third]) await logs(pod, refusal);

  await putBack(kube, second, 'old-livetea-1');
  await first.stop();
  const newHistory = await historyIn(dataOf(kube, first));
  const from = first.log().length;
  kube.schedule();
  assert.equal(await first.end(), 3, first.logTail());
  await checkOld([second, third]);
  await logs(first, refusal, from);
  assert.equal(await historyIn(dataOf(kube, first)), newHistory);

  await kube.type(replace.replaceAll(third.name, first.name));
  await allVote(kube, 3);
  await checkOld();
});

test('an old volume also keeps its history if the new chat has no event yet', async t => {
  const kube = await Kubernetes.prepare(t);
  const [first, second, third] = kube.pods;
  const found = () => kube.type('kubectl apply -f deploy/kubernetes.yaml');
  kube.edit = text => text.replace(/(ACCOUNTS_REQUIRED.*)true/, '$1false');
  await kube.type(makeSecret);
  await found();
  await kube.cluster.ready();
  await third.post('lobby', 'only here');
  await third.stop();
  const oldStatus = (await first.status()).cluster;
  await stopAll(kube);
  fs.renameSync(dataOf(kube, third), kube.volume('old'));
  const history = await historyIn(kube.volume('old'));
  for (const pod of [first, second]) empty(kube, pod);
  await found();
  await kube.cluster.ready();
  // With a higher term, the new chat would overwrite the old log.
  await until(
    'the new term is higher',
    async () => {
      const [follower] = await kube.cluster.followers();
      await kube.type(`kubectl exec livetea-0 -- livetea transfer ${follower.name}`);
      return (await first.status()).cluster.term > oldStatus.term + 3;
    },
    30_000,
  );

  await putBack(kube, third, 'old');
  kube.schedule();
  assert.equal(await third.end(), 3);
  assert.match(third.log(), /leads an empty chat|the leader has other entries/);
  assert.equal(await historyIn(dataOf(kube, third)), history);
});

const oldProgram = programOf('0.7.0');

test('an upgrade from 0.7.0 keeps the chat', { skip: !oldProgram && noOldRelease }, async t => {
  const kube = await Kubernetes.prepare(t);
  kube.image = oldProgram;
  kube.edit = text => text.replace(/(image: \S+):\S+/g, '$1:old');
  const check = await moveIn(kube, await kube.type(start));

  kube.image = program;
  kube.edit = text => text;
  await kube.type(recipe('Upgrade'));
  await until('the format is new', async () => (await kube.pods[0].status()).cluster.format > 7);
  await kube.type(replace);
  await allVote(kube, 3);
  await check();
});
