// What people paste and type keeps its meaning: links, lists, tables, code and long logs. Times
// follow the reader's locale, and screen readers hear what is new and nothing else.
// LIVETEA_PICTURES names a folder for screenshots.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { hold, prepare, release } from '../../lib/held_frames.mjs';
import { addRooms, must, startTeam, tokenOf } from '../../lib/team.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const fenced = (...lines) => ['```', ...lines, '```\n'].join('\n');
const table = (...rows) => rows.map(row => `${row}\n`).join('');
let cluster, node, browser, room, count = 0;

before(async () => {
  [cluster, browser] = await Promise.all([startTeam(), Browser.start({ reusesTabs: true })]);
  [node] = cluster.nodes;
  for (const name of ['Kari', 'Ola', 'Maja']) await tokenOf(cluster, name);
}, limit);
after(() => tearDown(browser, cluster), limit);

const as = async (name, what, body) => must(node, what, await tokenOf(cluster, name), body);
const write = (name, where, text, more) => as(name, `POST /api/rooms/${where}/messages`, { text, ...more });
const stored = async () => (await as('Kari', `GET /api/rooms/${room}/messages`)).messages;
const visit = (path, name = 'Kari', options = {}) =>
  browser.visit(node.url, path, { name, team: cluster, ...options });
const group = (name, tests) => describe(name, () => {
  beforeEach(() => addRooms(cluster, 'Kari', [room = `tea${++count}`]), limit);
  afterEach(() => browser.closeTabs(), limit);
  tests();
});

/* Checks a view with axe-core, and perhaps takes pictures of it. */
async function look(tab, name) {
  await tab.accessible(name);
  for (const width of process.env.LIVETEA_PICTURES ? [390, 1440] : []) {
    await tab.page.setViewportSize({ width, height: 800 });
    for (const colorScheme of ['dark', 'light']) {
      await tab.page.emulateMedia({ colorScheme });
      await tab.page.screenshot({ path: `${process.env.LIVETEA_PICTURES}/${name}-${width}-${colorScheme}.png` });
      await tab.accessible(`${name}, ${width}, ${colorScheme}`);
    }
  }
}

/* Puts text on the real clipboard, as another program would, and pastes it with the keys. */
async function paste(tab, plain, html, cells) {
  await tab.page.evaluate(data => addEventListener('copy', event => {
    for (const [type, text] of Object.entries(data)) if (text) event.clipboardData.setData(type, text);
    event.preventDefault();
    event.stopPropagation();
  }, { capture: true, once: true }), { 'text/plain': plain, 'text/html': html, 'text/tab-separated-values': cells });
  await tab.page.keyboard.press('Control+c');
  await tab.page.keyboard.press('Control+v');
}

group('pasting', () => {
  const documents = {
    'a link and a struck line': [
      '<p>Sign up <a href="https://tea.example/form?id=7">here</a>.</p><p><s>Friday at 3</s></p>',
      'Sign up [here](https://tea.example/form?id=7).\n\n~~Friday at 3~~'],
    'Google Docs': [
      '<b style="font-weight:normal;" id="docs-internal-guid-1"><p style="margin-top:0pt"><span style="font-weight:700">To </span>' +
      '<span style="font-weight:700">do </span><span style="font-weight:400;text-decoration:line-through">soon</span></p>' +
      '<ol start="3"><li><p><span style="font-style:italic">tea</span></p></li><ul><li><p>green</p></li></ul><li><p>cups</p></li></ol></b>',
      '**To do** ~~soon~~\n3. *tea*\n  - green\n4. cups\n'],
    Word: [
      '<html><head><style><!-- p.MsoNormal {margin:0} --></style></head><body><p class=MsoListParagraph style=\'mso-list:l0 level1 lfo1\'>' +
      '<![if !supportLists]><span style=\'mso-list:Ignore\'>1.<span>&nbsp; </span></span><![endif]>one\nline<o:p></o:p></p>' +
      '<p class=MsoListParagraph style=\'mso-list:l0 level2 lfo1\'><span style=\'mso-list:Ignore\'>o</span>inner</p></body></html>',
      '1. one line\n  - inner\n'],
    'a web page': [
      '<h2>Plan</h2><blockquote><p>Can you?</p></blockquote><pre>if (a)\n  <b>b</b>();</pre><ul><li>run <code>make</code><ul><li>un<b>believ</b>able</li></ul></li></ul>',
      '**Plan**\n\n> Can you?\n```\nif (a)\n  b();\n```\n- run `make`\n  - unbelievable\n'],
    'powers, and items with their own numbers': [
      '<ol><li value=5>10<sup>-3</sup> m<sup>2</sup><li>CO<sub>2</sub> on the 1<sup>st</sup></ol>',
      '5. 10⁻³ m²\n6. CO₂ on the 1st\n'],
    'pictures of emoji, and no marks': [
      'backup <img alt=":x:"> today <img alt=":our-logo:"> <img alt=":+1::skin-tone-4:"><img alt="🇳🇴"><img alt="A photo">',
      'backup ❌ today :our-logo: 👍🏽🇳🇴'],
    'pictures of emoji in marks and code': [
      '<b>done <img alt=":tada:"></b><pre>a <img alt=":x:"></pre>', `**done 🎉**\n${fenced('a ❌')}`],
    addresses: [
      '<a href="https://a.example/">https://a.example</a> <a href="https://a.example/Tea_(drink)">Tea</a> ' +
      '<a href="javascript:void(0)">script</a> <a href="mailto:k@a.example">k@a.example</a><img src="/missing.png"><script>window.ran = true</script>',
      'https://a.example/ [Tea](https://a.example/Tea_%28drink%29) script k@a.example'],
    'a table with joined and struck cells': [
      '<style>.xl65 {text-decoration:line-through}</style><table><tr><td colspan=2>Shop<td>Q1<tr><td rowspan=2>Oslo<td>tea<td class=xl65>7<tr><td>coffee<td>120</table>',
      table('| Shop | | Q1 |', '| --- | --- | --: |', '| Oslo | tea | ~~7~~ |',
        '| | coffee | 120 |')],
    'LibreOffice Calc': [
      readFileSync(new URL('../../fixtures/clipboard/calc.html', import.meta.url), 'utf8'),
      table('| | Note | Price |', '| --- | --- | --: |',
        '| [Oolong](https://tea.example/oolong) | hot\\|cold in tins | ~~9~~ |',
        '| 煎茶 | | 12.5 |')],
    'two tables, with bars, code and lines in their cells': [
      '<table><caption>Types</caption><tr><th><b>a</b><th>b<tr><td><b>c|d</b><br>e' +
      '<td><code>f|g</code><pre>h\ni</pre></table><table><td>1<td>Oolong<tr><td>2<td>Mate</table>',
      table('Types', '| a | b |', '| --- | --- |', '| **c\\|d** e | `f\\|g` `h` `i` |', '',
        '| 1 | Oolong |', '| --: | --- |', '| 2 | Mate |')],
    'a mail whose table is only its layout': [
      '<table><tr><td><b>Hello</b></td></tr><tr><td>Bye</td></tr></table>', '**Hello**\nBye'],
  };

  test('links, lists and marks of documents become markup', limit, async () => {
    const tab = await visit(`/${room}`);
    for (const [html, wanted] of Object.values(documents)) {
      await tab.box.fill('');
      await paste(tab, 'plain', html);
      await becomes(() => tab.text, wanted);
    }
    assert.equal(await tab.page.evaluate(() => window.ran), undefined);
    await tab.page.keyboard.press('Control+z');
    assert.equal(await tab.text, 'plain');
  });

  test('a URL that a site shows as code stays a link', limit, async () => {
    const tab = await visit(`/${room}`);
    for (const tag of ['code', 'pre']) {
      const url = `https://tea.example/${tag}`;
      await tab.box.focus();
      await paste(tab, url, `<${tag}>${url}</${tag}>`);
      await tab.page.keyboard.press('Enter');
      await becomes(async () => (await stored()).at(-1)?.text, url);
    }
  });

  test('Enter waits for the first conversion, and the link shows its host', limit, async () => {
    const tab = await visit(`/${room}`);
    let deliver;
    const held = new Promise(done => { deliver = done; });
    await tab.context.route('**/rare_paste.js*', async route => route.continue(await held));
    await tab.type('New: ');
    await paste(tab, 'Sign up here.\n\nFriday at 3', documents['a link and a struck line'][0]);
    await tab.page.keyboard.press('Enter');
    deliver();
    await tab.sees('New: Sign up here (tea.example).\n\nFriday at 3');
    assert.equal(await tab.page.getByRole('link', { name: 'here (tea.example)' }).getAttribute('href'), 'https://tea.example/form?id=7');
    assert.equal(await tab.page.locator('#messages del').innerText(), 'Friday at 3');
    await tab.open(`${node.url}/-/search?q=Friday+in:${room}`);
    assert.match(await tab.page.locator('.results .last').innerText(), /^New: Sign up here \(tea.example\)\./);
  });

  test('cells become a table, and code stays as it is', limit, async () => {
    const tab = await visit(`/${room}`);
    await tab.type('Sales:');
    const cells = '\tQ1\tQ2\r\nNorthern Norway\t\t1,200\r\n東京\t95\t7\r\n';
    await paste(tab, cells, '', cells);
    await becomes(() => tab.text, table('Sales:', '| | Q1 | Q2 |', '| --- | --: | --: |',
      '| Northern Norway | | 1,200 |', '| 東京 | 95 | 7 |'));
    await tab.page.keyboard.press('Enter');
    await tab.page.locator('#messages table').waitFor();
    await look(tab, 'table');
    const unchanged = [['', '127.0.0.1\tlocalhost\n::1\tip6-localhost'], ['', "a.c:\t'=1\nb.c:\tf();"],
      ['', '\tint a;\n\tint b;'], ['```\n', 'a\tb\nc\td'], ['', 'only  words', '<p>only words</p>'],
      ['', 'if a', '<div style="white-space: pre;"><div><span style="font-weight: bold;">if</span> a</div></div>']];
    for (const [typed, plain, html] of unchanged) {
      await tab.box.fill(typed);
      await paste(tab, plain, html);
      await tab.page.keyboard.press('Control+Enter');
      await becomes(async () => (await stored()).at(-1).text, typed + plain);
    }
  });

  test('code that is copied beside line numbers keeps its indentation', limit, async () => {
    const code = ['if ok:', '    run("a  b")', '', '', 'stop()'];
    const numbered = code.map((line, i) => `${i + 1}  ${line}`.trimEnd());
    const each = write => code.map((line, i) => write(line, i + 1)).join('');
    const table = number =>
      `<table>${each((line, n) => `<tr><td>${number(n)}<td class=code>${line}`)}</table>`;
    const divs = each(line => `<div>${(line || ' ').replaceAll(' ', '&nbsp;')}</div>`);
    const pages = [
      [table(() => ''), code, '.code'],
      [table(() => ''), code],
      [table(n => n), ['   if ok:', ...numbered.slice(1)], '.code'],
      [table(n => `<a href="https://a.example/a.py#L${n}">${n}</a>`), numbered],
      [`<table><td><pre>1\n2\n3\n4\n5</pre><td><pre>${code.join('\n')}</pre></table>`, numbered],
      [`<table><td>${each((_, n) => `<div>${n}</div>`)}<td>${divs}</table>`, numbered],
      [`<pre>${table(() => '')}</pre>`, code],
      [`<pre><ol>${each(line => `<li>${line}</li>`)}</ol></pre>`, code],
    ];
    const tab = await visit(`/${room}`), source = await tab.context.newPage();
    for (const [html, lines, first = 'body'] of pages) {
      await source.setContent(`<style>.code { white-space: pre }</style>${html}`);
      await source.locator(first).first().evaluate(start =>
        getSelection().setBaseAndExtent(start, 0, document.body, 1));
      await source.keyboard.press('Control+c');
      await tab.box.fill('');
      await tab.page.keyboard.press('Control+v');
      await becomes(() => tab.text, fenced(...lines));
    }
    // The output of `cat -n`, and a clipboard without styles.
    for (const data of [[each((line, n) => `     ${n}\t${line}\n`)], ['plain', table(n => n)]]) {
      await tab.box.fill('');
      await paste(tab, ...data);
      await becomes(() => tab.text, fenced(...numbered));
    }
    await tab.page.keyboard.press('Enter');
    await tab.page.locator('#messages pre').waitFor();
    await look(tab, 'listing');
  });

  const url = 'https://tea.example/plan', titled = `<a href="${url}">The plan</a>`;
  // Each case has the box with its «selection», the message, and the clipboard.
  for (const [title, cases] of Object.entries({
    'a URL over selected words makes them its label': [
      ['Read «our plan »now', `Read [our plan](${url}) now`, url],
      ['**«$& more»**', `**[$& more](${url})**`, url, titled],
      ['See «https://old.example/»', `See ${url}`, url],
      ['[plan](«here»)', `[plan](${url})`, url],
      ['`curl «URL»`', `\`curl ${url}\``, url],
      ['Use «that»', 'Use std::map', 'std::map'],
    ],
    'marks that are open are not nested': [
      ['`(«»)`', '`(make)`', 'make', '<code>make</code>'],
      ['``a ` «»``', '``a ` make``', 'make', '<code>make</code>'],
      ['[plan](«»)', `[plan](${url})`, url, titled],
      [`[«»](${url})`, `[The plan](${url})`, 'The plan', titled],
      ['**Do «»**', '**Do ~~not~~ go**', 'not go', '<b><s>not</s> go</b>'],
      ['~~_«»_~~', '~~_old_~~', 'old', '<s><i>old</i></s>'],
      ['it`s `a` **b** [c] 2 * «»', 'it`s `a` **b** [c] 2 * ***d***', 'd', '<b><i>d</i></b>'],
    ],
  })) {
    test(title, limit, async () => {
      const tab = await visit(`/${room}`);
      for (const [typed, wanted, plain, html] of cases) {
        await tab.box.fill(typed.replace(/[«»]/g, ''));
        await tab.box.evaluate((area, range) => area.setSelectionRange(...range),
          [typed.indexOf('«'), typed.indexOf('»') - 1]);
        await paste(tab, plain, html);
        await tab.page.keyboard.press('Enter');
        await becomes(async () => (await stored()).at(-1)?.text, wanted);
      }
    });
  }

  test('a message that is copied from the chat keeps its marks', limit, async () => {
    const text = '~~old~~ [plan](https://tea.example/long)\n- a\n  - b\n7. c\n2. d';
    await write('Kari', room, text);
    const tab = await visit(`/${room}`);
    await tab.leaveBox();
    await tab.page.locator('#messages .body').selectText();
    await tab.page.keyboard.press('Control+c');
    await tab.box.click();
    await tab.page.keyboard.press('Control+v');
    await becomes(() => tab.text, `${text}\n`);
    await tab.box.fill('');
    await tab.page.keyboard.press('Control+Shift+v');
    assert.equal(await tab.text, text);
  });

  test('a table is copied as cells, also a part of it', limit, async () => {
    const text = table('| | Tea | Price |', '| --- | --- | --: |', '| a\\|b | | 7 |');
    await write('Kari', room, text.trim());
    const tab = await visit(`/${room}`);
    for (const selector of ['.body', 'tbody']) {
      await tab.leaveBox();
      await tab.page.locator(`#messages ${selector}`).selectText();
      await tab.page.keyboard.press('Control+c');
      await tab.box.fill('');
      await tab.page.keyboard.press('Control+v');
      await becomes(() => tab.text, text);
      await tab.page.keyboard.press('Control+z');
      assert.equal(await tab.text, '\tTea\tPrice\na|b\t\t7');
    }
  });

  test('a paste from the menu keeps its marks after Ctrl+Shift+Tab', limit, async () => {
    const tab = await visit(`/${room}`);
    await tab.box.click();
    // The page loses the focus before the keys go up, and sees no keys of the later paste.
    await tab.page.evaluate(() => {
      dispatchEvent(new KeyboardEvent('keydown', { key: 'Shift', ctrlKey: true, shiftKey: true }));
      dispatchEvent(new Event('blur'));
      for (const type of ['keydown', 'keyup']) {
        addEventListener(type, event => event.stopPropagation(), { capture: true });
      }
    });
    await paste(tab, 'hot tea', '<b>hot</b> tea');
    await becomes(() => tab.text, '**hot** tea');
  });

  test('too much to convert stays plain, and a hint says so', limit, async () => {
    const tab = await visit(`/${room}`);
    await paste(tab, 'cells', `<table>${'<tr><td colspan=1000>a<td>b'.repeat(1000)}</table>`);
    await tab.page.getByText('Only the plain text was pasted').waitFor();
    assert.equal(await tab.text, 'cells');
  });

  test('a long text is counted, and can be sent in parts', limit, async () => {
    const tab = await visit(`/${room}`);
    const shown = () => tab.page.locator('#compose-form').getAttribute('data-length');
    const lines = Array.from({ length: 300 }, (_, i) => `${1000 + i} the kettle boils 🫖`);
    await tab.box.fill('x'.repeat(3600));
    assert.equal(await shown(), null);
    await tab.box.fill(lines.join('\n'));
    assert.equal(await shown(), '7199 / 4000');
    await look(tab, 'length');
    await tab.page.keyboard.press('Enter');
    await tab.page.getByRole('button', { name: 'Send in 2 parts' }).click();
    const first = await until('both parts', async () => (await stored()).find(one => one.replies));
    const thread = await as('Kari', `GET /api/rooms/${room}/messages?thread=${first.number}`);
    assert.equal(first.text + thread.messages.at(-1).text, lines.join('\n'));
    assert.equal(thread.messages.at(-1).thread, first.number);
    assert.equal(await shown(), null);
  });

  test('a log that is too long can be sent as a file', limit, async () => {
    const tab = await visit(`/${room}`), log = Array.from({ length: 200 }, (_, i) => `${1000 + i} kettle is on again…`).join('\n');
    await paste(tab, log);
    await tab.page.keyboard.press('Enter');
    const offer = tab.page.getByRole('button', { name: 'Attach as a file' });
    await offer.waitFor();
    await look(tab, 'too-long');
    await offer.press('Enter');
    await tab.page.locator('#chosen').getByText('message.txt').waitFor();
    await tab.page.keyboard.type('The log');
    await tab.page.keyboard.press('Enter');
    const href = await tab.page.locator('#messages .files a').getAttribute('href');
    assert.deepEqual((await stored()).map(({ text }) => text), ['The log']);
    assert.equal(await tab.page.evaluate(async url => (await fetch(url)).text(), href), log);
  });
});

group('typing', () => {
  test('Enter begins a line while a block of code is open', limit, async () => {
    const tab = await visit(`/${room}`);
    await tab.type('```\n');
    await tab.page.getByText('end the code. Ctrl+Enter sends').waitFor();
    await tab.type('a\nb\n```\n');
    await tab.sees('a\nb');
    assert.deepEqual((await stored()).map(({ text }) => text), ['```\na\nb\n```']);
  });

  test('buttons format the selection, which keeps the focus', limit, async () => {
    const tab = await visit(`/${room}`), { page } = tab;
    const button = name => page.locator('#compose-form').getByRole('button', { name, exact: true });
    assert.equal(await button('Formatting').isVisible(), false);
    await tab.box.fill('tea');
    await tab.box.evaluate(area => area.addEventListener('blur', () => { window.left = true; }));
    await button('Formatting').click();
    // Each case has the box with its «selection», before and after.
    for (const [name, typed, wanted] of [
      ['Bold', 'a «b »c', 'a **«b»** c'], ['Bold', '**«b»**', '«b»'], ['Italic', '«b»', '_«b»_'],
      ['Strikethrough', '«b»', '~~«b»~~'], ['Code', '«a\nb»', '```\n«a\nb»\n```'],
      ['Link', 'a« b »c', 'a [b](«https://») c'], ['Link', '«http://a/»', '[«»](http://a/)'],
      ['List', 'a«b\n\nc\n»d', '- a«b\n\n- c\n»d'], ['List', '- a«»b', 'a«»b'],
      ['Quote', 'a\n«»', 'a\n> «»'], ['Italic', '«> a»', '> _«a»_'],
      ['Bold', '«- a\n1. b»', '- **«a**\n1. **b»**'], ['Bold', '- **«a**\n- **b»**', '- «a\n- b»'],
      ['Bold', '«**a**»', '«a»'], ['Bold', '**_«a»_**', '_«a»_'], ['Italic', '**«a»**', '**_«a»_**'],
      ['Bold', 'un«believ»able', '**«unbelievable»**'], ['Bold', 'he«»llo', '**«hello»**'],
    ]) {
      const plain = typed.replace(/[«»]/g, '');
      await tab.box.fill(plain);
      await tab.box.evaluate((area, range) => area.setSelectionRange(...range),
        [typed.indexOf('«'), typed.indexOf('»') - 1]);
      await button(name).click();
      assert.equal(await tab.box.evaluate(({ value, selectionStart: from, selectionEnd: to }) =>
        `${value.slice(0, from)}«${value.slice(from, to)}»${value.slice(to)}`), wanted);
      await page.keyboard.press('Control+z');
      assert.equal(await tab.text, plain);
    }
    assert.equal(await page.evaluate(() => window.left), undefined);
    await write('Ola', room, 'The page changes');
    await tab.sees('The page changes');
    assert.equal(await button('Formatting').getAttribute('aria-expanded'), 'true');
    await look(tab, 'formatting');
    await button('Formatting').click();
    await button('Bold').waitFor({ state: 'detached' });
  });

  test('the buttons work by keyboard, also in a thread', limit, async () => {
    const { number } = await write('Kari', room, 'When?');
    const tab = await visit(`/${room}/thread/${number}`), reply = tab.page.locator('#reply');
    const press = async (...keys) => {
      for (const key of keys) await tab.page.keyboard.press(key);
    };
    await tab.page.locator('#reply:focus').fill('now');
    await press('Control+a', 'Tab', 'Enter');
    await tab.page.locator('[aria-label=Bold]:focus').waitFor();
    await press('ArrowRight', 'Enter', 'Tab', 'ArrowLeft', 'ArrowLeft', 'Space', 'Tab', 'Escape');
    assert.equal(await reply.inputValue(), '> _now_');
    await look(tab, 'formatting-thread');
    await press('Enter');
    await tab.page.locator('#replies blockquote em').waitFor();
  });

  test('a command of Slack is sent only after a question', limit, async () => {
    const tab = await visit(`/${room}`), text = '/team-vault login hunter2';
    const dialog = tab.page.getByRole('dialog', { name: 'Send this as a message?' });
    await tab.say('/usr/bin/tea is missing');
    await tab.type(`${text}\n`);
    await dialog.waitFor();
    await look(tab, 'command');
    await tab.page.keyboard.press('Enter'); // the focus is on Cancel
    await dialog.waitFor({ state: 'detached' });
    assert.equal(await tab.text, text);
    assert.equal(tab.named('say').length, 1);
    await tab.page.locator('#send').click();
    await dialog.getByRole('button', { name: 'Send' }).evaluate(async send => {
      await send.click();
      document.execCommand('insertText', false, 'n'); // before the dialog's close event
    });
    await tab.sees(text);
    assert.equal(await tab.text, 'n');
    await tab.box.clear();
  });

  test('while a room opens, code stays whole and a command stays a draft', limit, async () => {
    const tab = await browser.tab({ isPatient: true });
    await prepare(tab);
    await tab.signIn(cluster, node.url, 'Kari');
    await tab.open(`${node.url}/lobby`);
    await hold(tab);
    await tab.page.locator(`.side a[href="/${room}"]`).click();
    await tab.page.keyboard.type('```\na\n```\n/away\n');
    await release(tab);
    await tab.sees('a');
    assert.equal(await tab.text, '/away\n');
    assert.deepEqual((await stored()).map(({ text }) => text), ['```\na\n```']);
  });
});

group('a link to a message', () => {
  const quotes = tab => tab.page.locator('#messages .linked a').evaluateAll(all => all.map(one => one.innerText.replace(/\n+/, ': ')));
  const ask = (tab, numbers) => tab.page.evaluate(payload => new Promise(done => {
    window.liveSocket.socket.channels.find(({ topic }) => topic === 'say').push('quotes', payload).receive('ok', done);
  }), { numbers });

  test('is quoted only for those who may read it', limit, async () => {
    const secret = (await as('Kari', 'POST /api/rooms', { name: 'Salaries', private: true })).room;
    await as('Kari', `PUT /api/rooms/${secret}/members/maja`);
    const hidden = await write('Kari', secret, 'Ola gets **more**'), open = await write('Maja', room, 'Tea at three');
    await write('Kari', room, `See ${node.url}/${secret}/${hidden.number}, [this](${node.url}/${room}/${open.number}) ` +
      `and https://other.example/${room}/${hidden.number}`);
    const [maja, ola] = [await visit(`/${room}`, 'Maja'), await visit(`/${room}`, 'Ola')];
    const tea = `Maja in #${room}: Tea at three`;
    await becomes(() => quotes(maja), ['Kari in Salaries: Ola gets more', tea]);
    await look(maja, 'quotes');
    await becomes(() => quotes(ola), [tea]);
    assert.doesNotMatch(JSON.stringify(ola.received) + await ola.page.content(), /Salaries|Ola gets/);

    await as('Maja', `DELETE /api/rooms/${room}/messages/${open.number}`);
    await becomes(() => quotes(ola), []);
    await becomes(() => ask(ola, [open.number, hidden.number]), { quotes: [] });
    await as('Kari', `DELETE /api/rooms/${secret}/members/maja`);
    await maja.expectsLoss().cut();
    await becomes(() => quotes(maja), []);
  });

  test('is quoted under each name of a renamed room', limit, async () => {
    const { number } = await write('Maja', room, 'Tea at three'), names = [room, 'grønn', 'oolong'];
    for (const name of names.slice(1)) await as('Kari', `PATCH /api/rooms/${room}`, { name });
    for (const name of [...names, 'lobby']) await write('Kari', room, `${node.url}/${name}/${number}`);
    const tab = await visit('/oolong');
    await becomes(() => quotes(tab), Array(3).fill('Maja in #oolong: Tea at three'));
  });

  test('is requested with any payload, and 20 at most are answered', limit, async () => {
    const { number } = await write('Kari', room, '茶'.repeat(4000)), tab = await visit(`/${room}`);
    await until('the topic "say" is joined', () => tab.named('look').length > 0);
    for (const bad of [undefined, 'a', { a: 1 }, [0, -1, 1.5, 'a', null, [number], 2 ** 53, 1e30]]) assert.deepEqual(await ask(tab, bad), { quotes: [] });
    const { quotes: all } = await ask(tab, Array(50).fill(number));
    assert.deepEqual(all.map(({ html }) => html), Array(20).fill(`${'茶'.repeat(133)} …`));
  });

  test('follows an edit, also in a thread, and leads to the message', limit, async () => {
    const first = await write('Maja', 'lobby', 'Tea at three'), top = await write('Kari', room, 'When?');
    await write('Kari', room, `${node.url}/lobby/${first.number}`, { thread: top.number });
    const tab = await browser.tab();
    await tab.page.clock.install();
    await tab.signIn(cluster, node.url, 'Kari');
    await tab.open(`${node.url}/${room}/thread/${top.number}`);
    const quote = tab.page.locator('#replies .linked');
    await quote.getByText('Tea at three').waitFor();
    await as('Maja', `PATCH /api/rooms/lobby/messages/${first.number}`, { text: 'Tea at four' });
    await becomes(async () => (await ask(tab, [first.number])).quotes?.[0].html, 'Tea at four');
    await tab.expectsLoss().page.clock.fastForward(60_000);
    await quote.getByText('Tea at four').click();
    await becomes(() => tab.path(), `/lobby/${first.number}`);
  });
});

group('times', () => {
  test('follow the locale in the log, in threads, in lists and in the settings', limit, async () => {
    const { number, at } = await write('Kari', room, `oolong${count}`);
    await write('Kari', room, 'more');
    const sent = new Date(at), timeZone = 'Asia/Tokyo';
    for (const locale of ['en-US', 'de-DE']) {
      const tab = await browser.tab({ locale, timezoneId: timeZone });
      await tab.page.clock.setFixedTime(+sent + 10 * 86_400_000);
      await tab.signIn(cluster, node.url, 'Kari');
      const plain = text => text.replace(/\s/g, ' ');
      const form = options => plain(sent.toLocaleString(locale, { timeZone, ...options }));
      const shows = (selector, wanted) => becomes(async () => plain(await tab.page.locator(selector).first().textContent()), wanted);
      const clock = form({ timeStyle: 'short' }), short = form({ day: 'numeric', month: 'short' });
      const day = form({ weekday: 'long', day: 'numeric', month: 'long' });
      assert.equal(/M$/.test(clock), locale === 'en-US');

      await tab.open(`${node.url}/${room}/thread/${number}`);
      await shows(`#m-${number} time`, clock);
      await shows('#messages .day', day);
      await shows(`#t-${number} time`, `${short}, ${clock}`);
      assert.match(await tab.page.locator('#messages .m > time').textContent(), /^\d\d?:\d\d$/);
      if (locale === 'en-US') await look(tab, 'times');
      await tab.open(`${node.url}/-/search?q=oolong${count}`);
      await shows('.results time', short);
      for (const [path, selector] of [['/', `a[href="/${room}"] time`], [`/-/rooms?q=${room}`, 'main time']]) {
        await tab.open(node.url + path);
        await shows(selector, short);
        if (locale === 'en-US') await look(tab, path === '/' ? 'home' : 'rooms');
      }
      await tab.page.goto(`${node.url}/-/settings`);
      const began = tab.page.locator('time[data-as=full]').first();
      const end = new Date(await began.getAttribute('datetime')).toLocaleString(locale, { timeZone, weekday: 'long', day: 'numeric', month: 'long' });
      await until('the session has its date', async () => (await began.textContent()).startsWith(end));
      await began.scrollIntoViewIfNeeded();
      if (locale === 'en-US') await look(tab, 'settings');
    }
  });
});

group('a screen reader', () => {
  /* Records the text that enters a live region. Returns a function that reads the record. */
  async function listen(tab) {
    await tab.page.evaluate(() => {
      window.spoken = [];
      new MutationObserver(changes => {
        for (const added of changes.flatMap(change => [...change.addedNodes])) {
          const region = (added instanceof Element ? added : added.parentElement)?.closest('[aria-live], [role=log], [role=status]');
          const isSpoken = added.isConnected && region && region.getAttribute('aria-live') !== 'off';
          if (isSpoken && added.textContent.trim()) window.spoken.push(added.textContent);
        }
      }).observe(document.body, { subtree: true, childList: true });
    });
    return async () => (await tab.page.evaluate(() => window.spoken)).join('\n');
  }

  test('hears the name of a room that opens, and then only its new messages', limit, async () => {
    for (let i = 0; i < 5; i++) await write('Kari', room, `old ${i}`);
    const tab = await visit('/lobby'), spoken = await listen(tab);
    await tab.page.locator(`.side a[href="/${room}"]`).click();
    await until('the room is named', async () => (await spoken()).includes(`#${room}`));
    await tab.page.locator('#messages:not([aria-live])').waitFor();
    await write('Ola', room, 'fresh');
    await until('the new message is spoken', async () => (await spoken()).includes('fresh'));
    assert.doesNotMatch(await spoken(), /old \d|start of|Today/);
  });

  test('hears who wrote elsewhere, and gets the heading of Mentions', limit, async () => {
    const tab = await visit(`/${room}`), spoken = await listen(tab);
    await until('the topic "say" is joined', () => tab.named('look').length > 0);
    const direct = (await as('Ola', 'POST /api/direct', { with: ['kari'] })).room;
    await write('Ola', direct, 'between us');
    await until('the sender is named', async () => /^Message from Ola$/m.test(await spoken()));
    await tab.page.keyboard.press('Control+k');
    await tab.page.getByRole('dialog').getByRole('combobox').fill('Mentions');
    await tab.page.getByRole('option', { name: /^Mentions/ }).waitFor();
    await tab.page.keyboard.press('Enter');
    await tab.page.locator('h1#mentions:focus').waitFor();
    await look(tab, 'heading');
  });
});
