// Messages in a browser: the markup of docs/markup.md, and text that only looks like it.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { PureBox, RandomWriter } from '../../lib/formatting.mjs';
import { request } from '../../lib/http.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

let cluster, browser, node;
const limit = { timeout: deadline(60_000) };

before(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] }), Browser.start({ reusesTabs: true })]);
  [node] = cluster.nodes;
}, { timeout: deadline(60_000) });

afterEach(() => browser.closeTabs(), limit);
after(() => tearDown(browser, cluster), { timeout: deadline(30_000) });

/* Sends the texts to a room. Resolves to the elements that show them. */
async function show(room, texts) {
  for (const text of texts) await node.post(room, text, { sender: 'Maja' });
  const tab = await browser.visit(node.url, `/${room}`, { name: 'Kari' });
  assert.equal((await tab.messages()).length, texts.length);
  return tab;
}

test('text that only looks like markup is shown as typed', limit, async () => {
  const texts = ['[ana]: tomorrow', 'handlers[name](args)', '2*3*4 = 24', '__init__.py', '2~3 pm, 5~6 pm', '\\\\server\\share', '¯\\_(ツ)_/¯',
    '3. a\n1. b\n2. c', '1986. What a year', '-', '#', '>', '# Title', '[text](javascript:tea)', 'a  b\n\n\n  c', '| a | b |\n|---|', '*.c, *.h'];
  const tab = await show('typed', texts);
  assert.deepEqual(await tab.texts(), texts);
  const bodies = tab.page.locator('#messages .body');
  // No text is left of the column of messages, where the avatars are.
  for (const [i, text] of texts.entries()) {
    const { body, words } = await bodies.nth(i).evaluate(element => {
      const range = document.createRange();
      range.selectNodeContents(element);
      return { body: element.getBoundingClientRect().left, words: range.getBoundingClientRect().left };
    });
    assert.ok(words >= body, text);
  }
});

test('marks format the text and keep the words', limit, async () => {
  const examples = [
    ['**a** *b* ~~c~~ `d`', 'a b c d', 'strong, em, del, code'],
    ['```select 1;\nselect 2;```', 'select 1;\nselect 2;', 'pre code'],
    ['> can you?\nyes', 'can you?\nyes', 'blockquote'],
    ['- a\n- b', 'a\nb', 'ul li'],
  ];
  const tab = await show('marks', examples.map(([text]) => text));
  assert.deepEqual(await tab.texts(), examples.map(([, shown]) => shown));
  const found = await tab.page.locator('#messages .body').evaluateAll((bodies, selectors) =>
    bodies.map((body, i) => [...body.querySelectorAll(selectors[i])].map(element => element.innerText)), examples.map(([, , selector]) => selector));
  assert.deepEqual(found, [['a', 'b', 'c', 'd'], ['select 1;\nselect 2;'], ['can you?'], ['a', 'b']]);
});

test('a wide table scrolls by itself, with the arrow keys in both directions', limit, async () => {
  const wide = word => `## ${word}\n${`| ${word} `.repeat(40)}\n${'|-:'.repeat(40)}\n| 1 | 2 |`;
  const tab = await show('tables', [wide('teapot'), wide('קומקום')]);
  await tab.accessible('tables');
  assert.ok(await tab.page.locator('#log').evaluate(log => log.scrollWidth <= log.clientWidth));
  await tab.box.press('Shift+Tab');
  for (const [i, key] of [[1, 'ArrowLeft'], [0, 'ArrowRight']]) {
    const table = tab.page.getByRole('table').nth(i);
    await tab.page.keyboard.press('ArrowRight');
    await tab.page.keyboard.press(key);
    await until('it scrolls', () =>
      table.evaluate(one => one.matches(':focus') && !!one.scrollLeft));
    await tab.page.keyboard.press('ArrowUp');
  }
});

test('addresses become links, without the characters around them', limit, async () => {
  const texts = ['http://localhost:3000/', 'http://wiki/page', '"http://wiki/page"', '见http://wiki/page。', 'http://wiki/page…', 'http://wiki/page;', '[http://wiki/page]', 'https://tea.example/_x_ _and https://tea.example/_x_ too_'];
  const tab = await show('links', texts);
  const links = await tab.page.locator('#messages .body').evaluateAll(bodies => bodies.map(body => [...body.querySelectorAll('a')].map(a => a.getAttribute('href'))));
  assert.deepEqual(links, [['http://localhost:3000/'], ...Array(6).fill(['http://wiki/page']), Array(2).fill('https://tea.example/_x_')]);
});

test('the URL of a pull request or an issue is short, and is copied whole', limit, async () => {
  const cases = [
    ['https://git.example/acme/shop/pull/4812/files#diff-9f3a', 'acme/shop#4812 (git.example)'],
    ['https://git.example/acme/shop/pulls/7?a=1&b=2', 'acme/shop#7 (git.example)'],
    ['http://git.example:81/a/b/c/-/merge_requests/8', 'a/b/c#8 (git.example:81)'],
    ['https://git.example/a/issues/-/issues/9', 'a/issues#9 (git.example)'],
    ['https://git.example/acme/shop/issues/new'],
    ['https://git.example/issues/9'],
    ['https://git.example/a?b/c/issues/9'],
    ['https://gít.example/acme/shop/issues/9'],
  ];
  const urls = cases.map(([url]) => url);
  const tab = await show('tickets', urls);
  assert.deepEqual(await tab.texts(), cases.map(([url, shown = url]) => shown));
  const copied = lines => lines.map(line => window.livetea.Lines.text(line));
  assert.deepEqual(await tab.page.locator('#messages > li').evaluateAll(copied), urls);
});

test('people can be mentioned by any name, and see it', limit, async () => {
  const people = { "O'Brien": "@O'Brien: hi", 'Dr. Ana': 'hi @Dr. Ana!', 'kari.n': '@kari.n', ana: '谢谢@ana “@ana”', 李雷: '@李雷你好' };
  const room = 'people';
  for (const name of Object.keys(people)) await node.post(room, 'here', { sender: name });
  for (const text of Object.values(people)) await node.post(room, text, { sender: 'Maja' });
  for (const [name, text] of Object.entries(people)) {
    const tab = await browser.visit(node.url, `/${room}`, { name });
    const marked = await tab.page.locator('#messages .mention').evaluateAll(all => {
      const colors = all.map(element => getComputedStyle(element).backgroundColor);
      const usual = colors.sort((a, b) => colors.filter(c => c === b).length - colors.filter(c => c === a).length)[0];
      return all.filter(element => getComputedStyle(element).backgroundColor !== usual).map(element => element.textContent);
    });
    assert.deepEqual(marked, Array(text.split('@').length - 1).fill(`@${name}`), name);
    await tab.close();
  }
});

test('a room in a message is a link without a page load', limit, async () => {
  const tab = await show('from-here', ['see #to-there, please']);
  await tab.mark();
  await tab.page.getByRole('link', { name: '#to-there' }).last().click();
  await until('the other room is shown', async () => await tab.path() === '/to-there');
  await tab.assertSamePage();
});

test('the list of rooms shows the last message without marks', limit, async () => {
  await node.post('preview', '**Tea** is\n`ready`', { sender: 'Maja' });
  const tab = await browser.visit(node.url, '/');
  await until('the message is in the list', async () => (await tab.page.locator('.list').innerText()).includes('Maja: Tea is ready'));
});

describe('formatting buttons and keys', () => {
  /* Resolves to the HTML of a room's messages, as a reader gets it. */
  async function bodiesOf(room) {
    const { text } = await request(`${node.url}/${room}`);
    const bodies = text.matchAll(/<div class="body">(?:<b class=sr>.*?<\/b>)?(.*?)<\/div>/gs);
    return [...bodies].map(([, html]) => html);
  }

  test('give each selection the chosen style', () => {
    const url = 'https://tea.example/p';
    // Each case has the box with its «selection», the message, and what is pressed or typed.
    for (const [typed, sent, ...steps] of [
      ['«»', '**Note:** bring cups', 'bold', 'Note: ', 'bold', 'bring cups'],
      ['«»', '**a**\n**b**', 'bold', 'a\nb'],
      ['a«» b', 'a b', 'bold'],
      ['a«»', 'a **b**', 'bold', ' b '],
      ['«»', '**undo**', 'bold', 'un', 'bold', 'do'],
      ['«a **b** c»', '**a b c**', 'bold'],
      ['**a «b» c**', '**a** b **c**', 'bold'],
      ['*a «b* c»', '_a_ **_b_ c**', 'bold'],
      ['«a =» b', '**a** = b', 'bold'],
      ['a/«b»', '_a/b_', 'italic'],
      ['東«京»都', '東*京*都', 'italic'],
      ['«| a | b |\n| - | - |»', '| **a** | **b** |\n| - | - |', 'bold'],
      ['«a\n```\n*b*\n```\nc»', '~~a~~\n```\n*b*\n```\n~~c~~', 'struck'],
      ['`a«b»c`', '**`abc`**', 'bold'],
      ['«a *b* `c` d»', '``a *b* `c` d``', 'code'],
      ['Run «»', 'Run \n```\n*a*\n  _b_\n```', 'code', '*a*\n  _b_'],
      ['a «b\nc» d', 'a \n```\nb\nc\n```\n d', 'code'],
      ['```sh\na«»\nb\n```', 'a\nb', 'code'],
      ['```\na\n```«»', '```\na\n```\n`b`', 'code', 'b'],
      ['```\na«»', '```\na', 'bold'],
      ['«»', '```\na\nb\n```\nc', 'code', 'a\nb', 'code', 'c'],
      ['«1. a\n## b\n> c»', '- a\n- b\n> - c', 'list'],
      ['a\n«»', 'a', 'list'],
      ['```\n> a«»\n\nb\n```', '> ```\n> > a\n> \n> b\n> ```', 'quote'],
      ['«a»', `[a](${url})`, 'link', `https://${url}`],
      ['«a»', `[a](${url})`, 'link', 'tea.example/p'],
      ['«a»', `[a](${url}%20q%28)`, 'link', `${url} q(`],
      ['«a»', '[a](mailto:k@tea.example)', 'link', 'k@tea.example'],
      ['«a»', 'a', 'link'],
      ['«a»', 'a (later)', 'link', 'later'],
      [`«${url}»`, url, 'link'],
      ['**a «b** c»', `**a** [**b** c](${url})`, 'link', url],
      ['__init__ 2*3*4 a[i](x) «b»', '__init__ 2*3*4 a[i](x) **b**', 'bold'],
    ]) {
      const box = new PureBox(typed);
      const isButton = step => /^(bold|italic|struck|code|link|list|quote)$/.test(step);
      for (const step of steps) box[isButton(step) ? 'press' : 'type'](step);
      assert.equal(box.finish().trimEnd(), sent, typed);
    }
  });

  test('show in the box which letters of a word get a style', () => {
    const upToEnd = text => text.replace(/[*_~`]+$/, ''); // the cursor may have marks of its own
    for (let seed = 0; seed < 300; seed++) {
      const box = new PureBox();
      const random = new RandomWriter(seed, box);
      for (let i = 0; i < 8; i++) {
        if (!random.below(3)) box.press(random.pick(['bold', 'italic', 'struck', 'code']));
        box.type(random.pick(['a', 'bc', 'é']));
        assert.equal(upToEnd(box.text()), upToEnd(box.finish()), `seed ${seed}`);
      }
    }
  });

  test('move their marks around a word while it is typed', limit, async () => {
    const tab = await browser.visit(node.url, '/word', { name: 'Kari' });
    const { keyboard } = tab.page;
    await tab.type('un');
    await tab.page.waitForFunction(() => window.liveteaRare?.format);
    for (const text of ['believ', 'able tea']) {
      await keyboard.press('Control+b');
      await keyboard.type(text);
    }
    assert.equal(await tab.text, '**unbelievable** tea');
    await keyboard.press('Enter');
    await tab.sees('unbelievable tea');
    assert.deepEqual(await bodiesOf('word'), ['<strong>unbelievable</strong> tea']);
  });

  test('show readers the styles of random writers, and no stray mark', limit, async () => {
    const [rooms, perRoom] = [process.env.LIVETEA_LONG ? 200 : 10, 25];
    for (let room = 0; room < rooms; room++) {
      const writers = [];
      for (let seed = room * perRoom; writers.length < perRoom; seed++) {
        const writer = new RandomWriter(seed, new PureBox());
        await writer.write(seed % 16);
        await node.post(`random-${room}`, writer.box.finish(), { sender: 'Maja' });
        writers.push(writer);
      }
      const bodies = await bodiesOf(`random-${room}`);
      for (const [i, one] of writers.entries()) one.check(bodies[i], `seed ${room * perRoom + i}`);
    }
  });

  test('do the same in a browser', limit, async () => {
    const tab = await browser.visit(node.url, '/keys', { name: 'Kari' });
    const { keyboard } = tab.page;
    const keys = { bold: 'b', italic: 'i', struck: 'Shift+X', code: 'Shift+C' };
    const box = {
      text: () => tab.text,
      select: (...range) => tab.box.evaluate((area, to) => area.setSelectionRange(...to), range),
      type: text => (text === '\n' ? keyboard.press('Shift+Enter') : keyboard.insertText(text)),
      paste: text => keyboard.insertText(text),
      press: name =>
        keys[name]
          ? keyboard.press(`Control+${keys[name]}`)
          : tab.page.getByRole('toolbar', { name: 'Formatting' }).getByRole('button', { name }).click(),
    };
    await tab.box.fill('tea');
    await tab.page.getByRole('button', { name: 'Formatting' }).click();
    await tab.page.getByRole('toolbar', { name: 'Formatting' }).waitFor();
    await tab.box.fill('');
    for (let seed = 0; seed < (process.env.LIVETEA_LONG ? 25 : 4); seed++) {
      const writer = new RandomWriter(seed, box);
      await writer.write(10);
      await keyboard.press('Control+Enter');
      const html = await until('it is sent', async () => (await bodiesOf('keys'))[seed]);
      writer.check(html, `seed ${seed}`);
    }
  });

  test('keys work without a connection, once something was typed', limit, async () => {
    const tab = await browser.visit(node.url, '/offline', { name: 'Kari', isNew: true });
    await tab.type('tea');
    await tab.page.waitForFunction(() => window.liveteaRare?.format);
    await tab.context.route('**/assets/**', route => route.abort());
    for (const key of ['Control+a', 'Control+b']) await tab.page.keyboard.press(key);
    assert.equal(await tab.text, '**tea**');
  });

  test('keys that come before their script count, and Enter waits for it', limit, async () => {
    const tab = await browser.visit(node.url, '/early', { name: 'Kari', isNew: true });
    const { keyboard } = tab.page;
    let deliver;
    const held = new Promise(resolve => {
      deliver = resolve;
    });
    await tab.context.route('**/rare_format.js*', async route => route.continue(await held));
    await tab.box.focus();
    for (const text of ['Note: ', 'bring cups\n']) {
      await keyboard.press('Control+b');
      await keyboard.type(text);
    }
    deliver();
    const [html] = await until('it is sent', async () => {
      const bodies = await bodiesOf('early');
      return bodies.length && bodies;
    });
    assert.equal(html, '<strong>Note:</strong> bring cups');
  });
});
