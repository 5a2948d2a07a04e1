// People who write in other scripts: the order of names, links to rooms and the direction of text.
// LIVETEA_PICTURES names a folder for screenshots.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { addPerson, addRooms, must, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const people = { dana: 'Zoe', p1: 'Ёж', p2: 'Özlem', p3: 'Алёна', p4: 'İpek' };
const hebrew = 'API החדש לא עובד ב-Chrome, תבדקו בבקשה.';
let cluster, node, browser, tab, token;

const open = path => tab.page.goto(node.url + path);

/** Returns the selector of the new message's body. */
async function say(text, more) {
  const { number } = await must(node, 'POST /api/rooms/tea/messages', token, { text, ...more });
  return `#m-${number} .body`;
}

async function assertOrder(selector, names) {
  const shown = await until(selector, async () => {
    const texts = await tab.page.locator(selector).allTextContents();
    const found = texts.flatMap(text => names.filter(name => text.includes(name)));
    return found.length === names.length && found;
  });
  assert.deepEqual(shown, names);
}

/** Asserts that the browser draws the first word to the left of the second. */
async function assertDrawn(selector, ...words) {
  const measure = (element, wanted) =>
    wanted.map(word => {
      const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
      while (walker.nextNode() && !walker.currentNode.data.includes(word));
      const range = new Range();
      range.setStart(walker.currentNode, walker.currentNode.data.indexOf(word));
      range.setEnd(walker.currentNode, range.startOffset + word.length);
      return range.getBoundingClientRect().left;
    });
  const element = tab.page.locator(selector, { hasText: words[0] }).first();
  const [left, right] = await element.evaluate(measure, words);
  assert.ok(left < right, `${selector}: ${words}`);
}

async function picture(name) {
  const folder = process.env.LIVETEA_PICTURES;
  for (const width of folder ? [390, 1366] : []) {
    await tab.page.setViewportSize({ width, height: 768 });
    for (const colorScheme of ['dark', 'light']) {
      await tab.page.emulateMedia({ colorScheme });
      await tab.page.screenshot({ path: `${folder}/${name}-${width}-${colorScheme}.png` });
    }
  }
}

before(async () => {
  [browser, cluster] = await Promise.all([Browser.start(), startTeam()]);
  [node] = cluster.nodes;
  token = await tokenOf(cluster, 'Kari');
  await addRooms(cluster, 'Kari', ['tea', 'zoll-x', 'ärzte-x', 'büro-x']);
  for (const [login, name] of Object.entries(people)) await addPerson(cluster, login, { name });
  for (const login in people) await must(node, `PUT /api/rooms/tea/members/${login}`, token);
  tab = await browser.visit(node.url, '/tea', { name: 'Kari', team: cluster });
}, limit);
after(() => tearDown(browser, cluster), limit);

async function linksOf(text) {
  const body = tab.page.locator(await say(text));
  await body.waitFor();
  return body.locator('a').evaluateAll(all => all.map(a => decodeURI(a.pathname)));
}

test('a link ends with the name of a room that has no messages', limit, async () => {
  await must(node, 'POST /api/rooms', token, { name: '営業' });
  await must(node, 'POST /api/rooms', token, { name: '秘密', private: true });
  assert.deepEqual(await linksOf('#営業で話す #秘密で話す'), ['/営業', '/秘密で話す']);
});

test('a text with many long tags does not look up every beginning', limit, async () => {
  await must(node, 'POST /api/rooms', token, { name: '経理' });
  const firstLink = async count =>
    (await linksOf(`#経理へ${` #${'話'.repeat(60)}`.repeat(count)}`))[0];
  assert.deepEqual([await firstLink(4), await firstLink(5)], ['/経理', '/経理へ']);
});

test('the name of a room may have a middle dot or a geresh', limit, async () => {
  for (const name of ['営業・企画', 'צ׳אט', 'מנכ״ל'])
    await must(node, 'POST /api/rooms', token, { name });
  assert.deepEqual(await linksOf('#営業・企画で'), ['/営業-企画']);
  assert.deepEqual(await linksOf('ב#צ׳אט #מנכ״ל'), ['/צ׳אט', '/מנכ״ל']);
});

test('a link does not end at a geresh inside a word', limit, async () => {
  await must(node, 'POST /api/rooms', token, { name: 'דו' });
  assert.deepEqual(await linksOf('#דו״ח #דו״'), ['/דו״ח', '/דו']);
});

test('code runs left to right', limit, async () => {
  await assertDrawn(await say('```\n// הערה\nrun();\n```'), '//', 'הערה');
  await assertDrawn(await say('> כתוב כאן `// הערה`'), '//', 'הערה');
});

test('most letters decide the direction of a draft', limit, async () => {
  const drafts = [
    ['שלום means peace', 'ltr'],
    ['`make install` https://example.org/ כן', 'rtl'],
    ['@dana מה?', 'rtl'],
  ];
  for (const [text, direction] of drafts) {
    await tab.box.fill(text);
    await tab.page.locator(await say('An update keeps it.')).waitFor();
    const style = await tab.box.evaluate(box => {
      const computed = getComputedStyle(box);
      return [computed.direction, computed.unicodeBidi];
    });
    assert.deepEqual(style, [direction, 'isolate'], text);
  }
});

test('most letters decide the direction of each line, wherever it is shown', limit, async () => {
  await assertDrawn(await say(hebrew + '\n.'.repeat(30)), 'החדש', 'API');
  for (const sign of ['>', '-'])
    await assertDrawn(await say(`${sign} Hello\n${sign} ${hebrew}`), 'החדש', 'API');
  const mixed = await say(`שלום means peace\n${hebrew}\n- @dana מה?`);
  await assertDrawn(mixed, 'שלום', 'means');
  await assertDrawn(mixed, 'החדש', 'API');
  await assertDrawn(mixed, 'מה', 'Zoe');
  const [quoted] = (await say(hebrew)).match(/\d+/);
  await say('```\n// הערה\nrun();\n```');
  await assertDrawn(`${await say(hebrew, { reply_to: Number(quoted) })} .quote`, 'החדש', 'API');
  await must(node, 'PATCH /api/rooms/tea', token, { description: 'Git ושאר הכלים' });
  await assertDrawn('.topic', 'ושאר', 'Git');
  await picture('direction');
  await tab.page.click('.topic');
  await tab.page.click('#about .describe');
  assert.equal(await tab.page.locator('dialog[open] input').inputValue(), 'Git ושאר הכלים');
  await say(hebrew);
  await open('/-/search?q=Chrome');
  await assertDrawn('.last', 'החדש', 'API');
  await open('/');
  await assertDrawn('.last', 'החדש', 'API');
  await open('/-/rooms');
  await assertDrawn('small', 'ושאר', 'Git');
});

test('lists sort names without case and accents', limit, async () => {
  const rooms = ['ärzte', 'büro', 'zoll'];
  await open('/tea');
  await tab.page.click('#member-count');
  await assertOrder('.side a', rooms);
  await assertOrder('.name:has(small) bdi', ['İpek', 'Özlem', 'Zoe', 'Алёна', 'Ёж']);
  await tab.box.fill('#x');
  await assertOrder('#complete [role=option]', rooms);
});
