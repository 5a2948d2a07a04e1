// The first steps: a team invites a guest, who replies and sets a reminder.
import assert from 'node:assert/strict';
import { upload } from '../files.mjs';
import { confirmAddress, share } from '../mail_team.mjs';
import { addPerson, enable, signIn } from '../team.mjs';
import { becomes } from '../wait.mjs';
import { heardByApp, slack } from './apps.mjs';
import {
  ada,
  api,
  app,
  auditLog,
  browser,
  click,
  cluster,
  de,
  EMOJI,
  enter,
  expected,
  gudrun,
  guestApp,
  hildegard,
  ids,
  NEWS,
  nodeOf,
  ola,
  people,
  PERSONAL,
  picture,
  REPLY,
  server,
  shows,
  step,
} from './cast.mjs';
import { assertNoOtherMail } from './mails.mjs';
import { assertAllSee } from './news_checks.mjs';

step('a team has two apps, an emoji and an announcement room', async () => {
  await enable(cluster);
  await share(cluster, { ...server.settings, 'mail.delay': '24h', 'mail.per_minute': '60000' });
  for (const person of [ada, ola]) {
    person.token = await addPerson(cluster, person.login, { name: person.name, role: person.role });
    await confirmAddress({ cluster, server }, person.token, person.address);
    person.mails = server.to(person.address);
  }
  hildegard.token = await addPerson(cluster, 'hildegard');
  app.token = (await api(ada, 'POST /api/bots', { name: 'herald', read: true })).token;
  const bot = { name: 'scales', read: true, guest: true };
  guestApp.token = (await api(ada, 'POST /api/bots', bot)).token;
  for (const name of ['news', 'orders'])
    await api(ada, 'POST /api/rooms', { name, members: ['ola', 'herald'] });
  await api(ada, 'PATCH /api/rooms/news', { announcement: true });
  const plan = { name: 'Harvest', private: true, members: ['ola', 'scales'] };
  ids.harvest = (await api(ada, 'POST /api/rooms', plan)).room;
  for (const body of [
    { name: 'payroll', members: ['ada', 'ola'] },
    { name: 'Takeover', members: ['ola'], private: true },
  ]) {
    const { room } = await api(hildegard, 'POST /api/rooms', body);
    if (body.private) ids.takeover = room;
    const text = 'The figures are ready, @ola';
    await api(hildegard, `POST /api/rooms/${room}/messages`, { text });
  }
  const file = await upload(cluster.up[0], 'leaf.png', picture, { token: hildegard.token });
  await api(hildegard, `PUT /api/emoji/${EMOJI.name}`, { upload: file.upload });
  await cluster.level();

  for (const person of people) {
    person.tab = (await browser.tab({ timezoneId: person.zone ?? 'Europe/Berlin' })).expectsLoss();
    person.tab.expected.push(/Failed to push/); // a node may die during a request
    person.tab.expected.push(/Cross-Origin.*readyz/); // a restored node knows no other origins yet
    person.page = person.tab.page;
  }
  for (const person of [ada, ola]) {
    await person.page.goto(`${nodeOf(person).url}/news`);
    await enter(person);
  }
});

step('a guest is invited by mail, and follows its link', async () => {
  await ada.page.goto(`${nodeOf(ada).url}/-/admin?show=invitations`);
  await ada.page.fill('#emails', gudrun.address);
  await ada.page.selectOption('#access', `guest ${ids.harvest}`);
  await ada.page.locator('#emails-form').getByRole('button', { name: 'Send' }).click();
  await click(ada, 'Yes, go on'); // she will meet the guest app
  await shows(ada, '#invited', 'The invitation is sent');
  await ada.tab.open(`${nodeOf(ada).url}/news`);

  const mail = await server.next(gudrun.address);
  gudrun.mails = [mail];
  assert.match(mail.subject, /^Ada has invited you/); // nobody knows her language yet
  const { page, tab } = gudrun;
  await page.goto(mail.links[0]);
  await page.fill('#name', gudrun.name);
  await enter(gudrun);
  assert.equal(await tab.path(), `/${ids.harvest}`);

  gudrun.token = await signIn(cluster.up[0], gudrun.login);
  for (const room of ['news', 'orders']) await api(ada, `PUT /api/rooms/${room}/members/gudrun`);
  await api(gudrun, 'PUT /api/me/status', { text: PERSONAL[2] });
  // Her browser asks for English, so the language has to come from her account.
  await api(gudrun, 'PATCH /api/me', { language: 'de' });
  await page.locator('#strips[data-language=de]').waitFor({ state: 'attached' });
  await tab.open(`${nodeOf(gudrun).url}/news`);
  assert.equal(await page.getAttribute('html', 'lang'), 'de');
  await cluster.level();
  expected.log = await auditLog();
  assert.ok(expected.log.includes('gudrun joined as a guest, invited by ada'));
  await becomes(heardByApp, [], 30_000);
  assertNoOtherMail();
});

step('the app posts, and the guest can only reply in its thread', async () => {
  app.post = await slack('chat.postMessage', { channel: '#news', text: NEWS });
  expected.news.push(NEWS);
  await gudrun.tab.sees(NEWS);
  ids.announcement = Number((await gudrun.tab.messages())[0].id.slice('m-'.length));
  await gudrun.page.hover(`#m-${ids.announcement}`);
  await click(gudrun, de('Reply in thread'));
  await gudrun.page.fill('#reply', REPLY);
  await gudrun.page.press('#reply', 'Enter');
  await shows(gudrun, '#panel .bot', de('Guest'));
  await gudrun.page.click('#panel .close');
  expected.heard.push(REPLY);
  await shows(ola, '#guests', '1 guest');
  await assertAllSee();
});

step('the guest sets a reminder, which only she sees', async () => {
  await gudrun.page.hover(`#m-${ids.announcement}`);
  await click(gudrun, de('More actions'));
  await click(gudrun, de('Remind me'), 'menuitem');
  await click(gudrun, de('In 1 hour'));
  expected.later = de('Reminder set');
  await assertAllSee();
  await gudrun.tab.accessible();
});
