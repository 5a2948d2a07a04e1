// Harvest goes into the bin, and comes back. Its people can read it meanwhile, but nobody can
// change it. One of Ola's two scheduled messages is due during that time.
import assert from 'node:assert/strict';
import { ask } from '../team.mjs';
import { carryOn, slack, startStream } from './apps.mjs';
import {
  ada,
  api,
  click,
  cluster,
  expected,
  goTo,
  gudrun,
  guestApp,
  hasRead,
  ids,
  nodeOf,
  ola,
  people,
  shows,
  step,
} from './cast.mjs';
import { assertMailed } from './mails.mjs';
import { assertAllSee } from './news_checks.mjs';
import {
  assertFindsPoll,
  assertPoll,
  assertProgramsSeePoll,
  optionOf,
  POLL,
  unreadInHarvest,
} from './poll_checks.mjs';
import { reachNextSchedule, scheduledRow, sendLater } from './scheduling.mjs';
import { assertAllSeeTable, readByAssistant } from './table_checks.mjs';

const DAILY = 'Please weigh your baskets';
const SINGLE = 'The lorry comes at noon';
const UNREAD = 'Voting ends tonight';

const textsInHarvest = async () =>
  (await api(ada, `GET /api/rooms/${ids.harvest}/messages`)).messages.map(one => one.text);

step('Ola schedules two messages, and writes one that Ada leaves unread', async () => {
  for (const person of [ola, gudrun]) await goTo(person, ids.harvest);
  await sendLater(DAILY, { hours: 1, isDaily: true });
  await sendLater(SINGLE, { hours: 2 });
  await ola.tab.say(UNREAD);
  await gudrun.tab.sees(UNREAD);
  await hasRead(gudrun, ids.harvest);
  await ada.page.locator(`#side [href="/${ids.harvest}"] .count`).waitFor();
  assert.equal((await unreadInHarvest(ada)).length, 1);
});

step('the room goes into the bin, and leaves sidebars and Unread', async () => {
  await ada.page.goto(`${nodeOf(ada).url}/-/rooms/${ids.harvest}`);
  await click(ada, 'Delete this room…');
  await click(ada, 'Yes, go on');
  await shows(ada, '#bin-form');
  expected.privateRooms = [];
  expected.log.unshift('ada put a private room into the bin');

  await ada.tab.open(`${nodeOf(ada).url}/news`);
  assert.deepEqual(await unreadInHarvest(ada), []);
  await goTo(ada, 'news');
});

step('its people can read and find the poll, but nobody can vote or post', async () => {
  for (const person of [ola, gudrun]) {
    await shows(person, '#bin');
    await assertPoll(person, { takesVotes: false });
  }
  await gudrun.tab.accessible();
  const vote = `PUT /api/rooms/${ids.harvest}/messages/${ids.poll}/vote`;
  for (const node of cluster.nodes)
    assert.equal((await ask(node, vote, ola.token, { options: [3] })).value.error, 'archived');
  const post = { channel: guestApp.channel, text: 'Anybody?' };
  const refused = await ask(cluster.up[0], 'POST /api/chat.postMessage', guestApp.token, post);
  assert.equal(refused.value.error, 'is_archived');
  await assertFindsPoll(gudrun);
  await goTo(gudrun, 'news');
  await assertProgramsSeePoll();
});

step('the daily message is not sent, and Ola is reminded of it', async () => {
  await ola.page.click('.to-later');
  await reachNextSchedule();
  await scheduledRow(new RegExp(`${DAILY}.*archived.*Not sent`, 's')).waitFor();
  const note = ola.page.locator('.saved > li', { hasText: 'was not sent' });
  await note.getByText('Reminder due').waitFor();
  await ola.tab.accessible();
  await note.getByRole('button', { name: 'Done' }).click();
  await note.waitFor({ state: 'detached' });
  assert.equal((await textsInHarvest()).at(-1), UNREAD);

  await goTo(ola, 'news');
  await carryOn('A room is gone');
  await assertAllSee();
  await assertMailed([[gudrun, ['One more order']]]);
});

step('the room comes back into its section, with what was unread', async () => {
  await ada.page.goto(`${nodeOf(ada).url}/-/admin?show=deleting`);
  await ada.tab.accessible();
  await click(ada, 'Bring it back');
  await ada.page.locator('#bin > li').waitFor({ state: 'detached' });
  expected.privateRooms = ['Harvest'];
  expected.log.unshift('ada took a private room out of the bin');

  await ada.tab.open(`${nodeOf(ada).url}/news`);
  await assertAllSee();
  assert.equal((await unreadInHarvest(ada)).length, 1);
  await shows(ada, '.results .body', UNREAD);
});

step('the poll takes votes again, and the scheduled messages go on', async () => {
  for (const person of people) await goTo(person, ids.harvest);
  await optionOf(ola, 'Bremen').click();
  expected.votes.set(ola, 'Bremen');
  for (const person of people) await assertPoll(person);
  await assertProgramsSeePoll();

  await ola.page.click('.to-later');
  await scheduledRow(DAILY).getByRole('button', { name: 'Schedule again' }).click();
  await scheduledRow(new RegExp(`${DAILY}\\s*Scheduled`)).waitFor();
  await reachNextSchedule();
  await gudrun.tab.sees(SINGLE, 30_000);
  await scheduledRow(SINGLE).waitFor({ state: 'detached' });
  await scheduledRow(DAILY).getByRole('button', { name: 'Send now' }).click();
  await gudrun.tab.sees(DAILY, 30_000);
  await cluster.level();
  assert.deepEqual((await textsInHarvest()).slice(-4), [POLL, UNREAD, SINGLE, DAILY]);
  await hasRead(gudrun, ids.harvest);
  for (const person of people) await goTo(person, 'news');
});

step('the room still has its table, its reaction and both guests', async () => {
  const { channel, ts } = guestApp.table.place;
  const { messages } = await slack('conversations.history', { channel }, guestApp);
  assert.equal(messages.at(-1).ts, ts);
  const stream = await startStream();
  await stream.append('The scales are back');
  await stream.stop();
  await assertMailed([[gudrun, ['The scales are back']]]); // and nothing a second time
  await assertAllSeeTable();
  await assertAllSee();
  await readByAssistant();
});
