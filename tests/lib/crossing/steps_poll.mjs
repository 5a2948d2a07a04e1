// Ola schedules a poll and gets a new login. The poll is sent while one node is away, and a second
// node returns from an image that has the old login and the poll's first wording.
import assert from 'node:assert/strict';
import { filesWith } from '../erasure.mjs';
import { bootImage, takeImage } from '../images.mjs';
import { transferTo } from '../members.mjs';
import { translated } from '../po.mjs';
import { ask, askOnce, password, signIn } from '../team.mjs';
import { becomes, deadline, until } from '../wait.mjs';
import {
  ada,
  api,
  auditLog,
  clerk,
  click,
  cluster,
  expected,
  goTo,
  gudrun,
  guestApp,
  hasRead,
  HIDDEN,
  hildegard,
  ids,
  nodeOf,
  ola,
  people,
  shows,
  start,
  step,
} from './cast.mjs';
import { assertAllSee, assertTeamSees, htmlFor } from './news_checks.mjs';
import {
  assertFindsPoll,
  assertPoll,
  assertProgramsSeePoll,
  MISSPELT,
  optionOf,
  POLL,
  pollLine,
  QUESTION,
  startFeed,
  unreadInHarvest,
  votersSeenBy,
} from './poll_checks.mjs';
import { chooseTime, reachNextSchedule, scheduledRow, schedulesAt } from './scheduling.mjs';

const DROPPED = 'Wilhelmshaven'; // an option of the first wording
const FIRST_WORDING = POLL.replace('Lübeck', DROPPED);
const OLD_SIGN_IN = { login: ola.login, password };

step('Ada files the room in a section, and two bots follow their feeds', async () => {
  await goTo(ada, ids.harvest);
  await ada.page.click('#menu-button');
  await click(ada, 'Move to section');
  await click(ada, 'New section');
  ada.section = 'Season';
  await ada.page.fill('#section-name', ada.section);
  await ada.page.press('#section-name', 'Enter');
  await ada.page.locator('#filing').waitFor({ state: 'detached' });
  await goTo(ada, 'news');
  await assertTeamSees();

  clerk.token = (await api(ada, 'POST /api/bots', { name: 'clerk', read: true })).token;
  await api(ada, `PUT /api/rooms/${ids.harvest}/members/clerk`);
  await api(hildegard, `POST /api/rooms/${ids.takeover}/messages`, { text: `Their ${MISSPELT}` });
  await cluster.level();
  expected.log = await auditLog();
  for (const bot of [clerk, guestApp]) await startFeed(bot);
});

step('Ola schedules a poll, and an image of his node is taken', async () => {
  await goTo(ola, ids.harvest);
  await ola.tab.box.fill(`/poll ${QUESTION}`);
  await ola.tab.box.press('Enter');
  const form = ola.page.getByRole('dialog', { name: 'New poll' });
  await form.getByLabel('Options').fill(`Bremen\nHamburg\n${DROPPED}`);
  await form.getByRole('button', { name: 'Send later' }).click();
  await chooseTime(FIRST_WORDING, { hours: 1 });
  await ola.page.getByText('You have 1 scheduled message here.').waitFor();

  const node = nodeOf(ola);
  node.env.LIVETEA_HTTP_PUBLIC_URL = node.url; // images.mjs starts it without options
  await takeImage(node);
  assert.notDeepEqual(filesWith({ dir: `${node.dataDir}.image` }, DROPPED), []);
});

step('he edits the poll, and gets a new login and name', async () => {
  await ola.tab.open(`${nodeOf(ola).url}/-/later`);
  await scheduledRow(QUESTION).getByRole('button', { name: 'Edit' }).click();
  await ola.page.getByRole('dialog').getByLabel('Options').fill('Bremen\nHamburg\nLübeck');
  await chooseTime(POLL, { hours: 1.5 });

  await ada.page.goto(`${nodeOf(ada).url}/-/admin`);
  await ada.page.click('[data-login=ola] [popovertarget]');
  await click(ada, 'Change login');
  Object.assign(ola, { login: 'olav', name: 'Olav Berg' });
  await ada.page.fill('#new-login', ola.login);
  const since = Date.now();
  await ada.page.press('#new-login', 'Enter');
  await shows(ada, '.said', 'The login is changed');
  expected.log = ['ada changed the login of ola', ...expected.log].map(text =>
    text.replace(/\bola\b/, ola.login),
  );
  await ada.tab.open(`${nodeOf(ada).url}/news`);

  await ola.tab.backSince(since, 30_000); // his page joins again, without signing in
  await ola.page.goto(`${nodeOf(ola).url}/-/settings`);
  await shows(ola, '#name-form-own', 'Your login is olav.');
  await ola.page.fill('#name', ola.name);
  await ola.page.press('#name', 'Enter');
  await shows(ola, '#side .me', ola.name);
  await ola.tab.open(`${nodeOf(ola).url}/news`);
  await assertAllSee();
  for (const { tab } of [ada, gudrun]) assert.ok(!JSON.stringify(tab.received).includes(QUESTION));
});

step("the poll is sent while the guest's node is away", async () => {
  await gudrun.tab.open(`${nodeOf(gudrun).url}/${ids.harvest}`);
  await goTo(ola, ids.harvest);
  await transferTo(cluster, nodeOf(gudrun));
  for (const { tab } of [ola, gudrun]) await tab.mark();
  await nodeOf(gudrun).kill();
  await reachNextSchedule();

  await pollLine(ola).waitFor({ timeout: deadline(30_000) });
  ids.poll = Number((await pollLine(ola).getAttribute('id')).slice('m-'.length));
  for (const person of [ola, gudrun]) await assertPoll(person);
  await assertProgramsSeePoll();
  for (const node of cluster.up) await becomes(() => schedulesAt(node), []);
});

step("Ola's node returns from its image, and shows and takes nothing", async () => {
  const old = nodeOf(ola);
  const logged = old.log().length;
  await old.kill();
  // With a leader, it could catch up at once. Without one, it must hear the node that is away.
  await until('nobody leads', async () => !(await nodeOf(ada).status()).cluster.leader, 30_000);
  bootImage(old);
  await until('it waits', () => old.log().slice(logged).includes('step=waiting'), 30_000);
  const poll = `/api/rooms/${ids.harvest}/messages/${ids.poll}`;
  for (const [what, body] of [
    ['GET /api/me/scheduled'],
    [`GET ${poll}`],
    [`PUT ${poll}/vote`, { options: [3] }],
  ])
    assert.equal((await askOnce(old, what, ola.token, body)).status, 503, what);
  assert.equal((await askOnce(old, 'POST /api/sessions', null, OLD_SIGN_IN)).status, 503);
});

step("the guest's vote waits for her node, and the old one then leads", async () => {
  await optionOf(gudrun, 'Bremen').click();
  await pollLine(gudrun).locator('[data-unsent]').waitFor();
  start(nodeOf(gudrun));
  for (const node of cluster.nodes) await node.ready(60_000);
  expected.votes.set(gudrun, 'Bremen');
  await transferTo(cluster, nodeOf(ola)); // it must not send what its image had as due

  for (const person of [ola, gudrun]) {
    await assertPoll(person);
    await person.tab.assertSamePage();
  }
  await assertProgramsSeePoll();
  for (const node of cluster.nodes) {
    assert.deepEqual(await schedulesAt(node), []);
    assert.equal((await ask(node, 'POST /api/sessions', null, OLD_SIGN_IN)).status, 401);
    await signIn(node, ola.login);
    await becomes(() => filesWith(node, DROPPED), [], 30_000);
  }
  for (const { tab } of [ada, gudrun]) assert.ok(!JSON.stringify(tab.received).includes(DROPPED));
});

step('Ada catches up on Unread, and votes', async () => {
  await ada.tab.connected(30_000);
  assert.deepEqual(await unreadInHarvest(ada), [ids.poll]);
  const line = ada.page.locator(`#result-${ids.poll}`);
  assert.equal(await line.locator('.who').textContent(), ola.name);
  await line.getByRole('button', { name: 'Bremen 1 vote' }).waitFor();
  await ada.tab.accessible();
  await line.getByRole('link', { name: 'Show in the room' }).click();
  await assertPoll(ada);
  await optionOf(ada, 'Hamburg').click();
  expected.votes.set(ada, 'Hamburg');

  for (const person of people) await assertPoll(person);
  const nobody = translated('de', '%s person', { values: [0], form: 1 });
  assert.deepEqual(await votersSeenBy(gudrun), [gudrun.name, ada.name, nobody]);
  await gudrun.tab.accessible();
  await assertProgramsSeePoll();
  await hasRead(ada, ids.harvest);
  assert.deepEqual(await unreadInHarvest(ada), []);
});

step('Ada and the guest find the poll by a misspelt word', async () => {
  await hasRead(gudrun, ids.harvest);
  for (const person of [ada, gudrun]) {
    await assertFindsPoll(person);
    await person.tab.accessible();
    await person.page.click('.results a');
    await assertPoll(person);
  }
  for (const node of cluster.nodes) {
    const search = `/-/search?q=${MISSPELT}`;
    assert.match((await htmlFor(ola, node, search)).split('<main')[1], HIDDEN);
    assert.doesNotMatch(await htmlFor(gudrun, node, search), HIDDEN);
    for (const login of ['ola', 'olav'])
      assert.ok(
        (await htmlFor(ada, node, `${search}+from:${login}`)).includes(`result-${ids.poll}`),
      );
  }
  for (const person of people) await goTo(person, 'news');
  await assertAllSee();
});
