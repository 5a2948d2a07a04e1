// A seeded writer who types, selects and formats at random, and knows what readers must see.
//
// It uses a box with these methods: text(), select(start, end), type(text), paste(text), and
// press(name) for a style, "link", "list" or "quote".
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';

const STYLES = ['bold', 'italic', 'struck', 'code'];
const TAGS = { strong: 'bold', em: 'italic', del: 'struck', code: 'code', a: 'link', li: 'list' };
// "#" becomes a name that is unique in the message.
const WORDS = '# # # # #: #, (#) "#" #! #é #_b $# #… #👍 #/b https://tea.example/#'.split(' ');
const URLS = ['https://tea.example/p', 'tea.example/p'];

const bundle = execFileSync('esbuild', ['--bundle', '--format=esm'], {
  cwd: new URL('../../assets/box', import.meta.url),
  input: 'export * from "./styling.js"; export * from "./draft.js";',
});
const styling = await import(`data:text/javascript;base64,${bundle.toString('base64')}`);

/* The logic of a message box, without a browser. `marked` is a text with its «selection». */
export class PureBox {
  constructor(marked = '«»') {
    const [start, end] = [marked.indexOf('«'), marked.indexOf('»') - 1];
    this.draft = { text: marked.replace(/[«»]/g, ''), start, end, pairs: [] };
  }

  text() {
    return this.draft.text;
  }

  select(start, end) {
    this.draft = { ...this.draft, start, end };
  }

  /* As on the page, the change is found by comparing the texts. */
  type(typed) {
    const { text, start, end } = this.draft;
    const cursor = start + typed.length;
    const change = styling.changeOf(text, text.slice(0, start) + typed + text.slice(end), cursor);
    const draft = { ...styling.replace(this.draft, ...change), start: cursor, end: cursor };
    this.draft = styling.widen(draft);
  }

  paste(text) {
    this.type(text);
  }

  press(name) {
    this.draft = (styling[name] ?? styling.toggle)(this.draft, name);
  }

  finish() {
    return styling.finish(this.draft);
  }
}

export class RandomWriter {
  constructor(seed, box) {
    this.state = Math.imul(seed, 0x9e3779b1) >>> 0;
    this.box = box;
    this.words = []; // {name, text, styles, line}
    this.line = { styles: new Set() }; // the last one; a block of code counts as one
    this.blocks = [];
    this.steps = [];
  }

  below(limit) {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * limit);
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }

  async act(method, ...values) {
    await this.box[method](...values);
    this.steps.push(
      `${method} ${JSON.stringify(values)}: ${JSON.stringify(await this.box.text())}`,
    );
  }

  newWord(styles, pattern = this.pick(WORDS)) {
    const name = `w${this.words.length}x`;
    const text = pattern.replace('#', name);
    this.words.push({ name, text, styles: new Set(styles), line: this.line });
    return text;
  }

  async goToEnd() {
    const { length } = await this.box.text();
    await this.act('select', length, length);
  }

  async newLine() {
    this.line = { styles: new Set() };
    await this.act('type', '\n');
  }

  /* Types words, and switches styles before or after the blanks between them. */
  async typeWords() {
    const styles = new Set();
    const maySwitch = async () => {
      if (this.below(3)) return;
      const style = this.pick(STYLES);
      if (!styles.delete(style)) styles.add(style);
      await this.act('press', style);
    };
    await this.goToEnd();
    for (let left = 1 + this.below(4); left > 0; left--) {
      if (!this.line.isBlock) await maySwitch();
      if (this.line.isBlock || (this.words.length && !styles.has('code') && !this.below(4))) {
        if (styles.delete('code')) await this.act('press', 'code');
        await this.newLine();
      } else if (this.words.length) await this.act('type', ' ');
      await maySwitch();
      await this.act('type', this.newWord(styles));
    }
    if (!this.below(3)) await this.act('type', ' ');
  }

  async pasteCode() {
    await this.goToEnd();
    await this.newLine();
    this.line.isBlock = true;
    const [first, second] = [this.newWord(['code'], '#'), this.newWord(['code'], '#')];
    const code = `${first} *a* \`b\`\n\n  > _c_ ${second}`;
    this.blocks.push(code);
    if (this.below(2)) {
      await this.act('press', 'code');
      await this.act('paste', code);
    } else {
      await this.act('paste', code);
      const { length } = await this.box.text();
      await this.act('select', length - code.length, length);
      await this.act('press', 'code');
    }
  }

  /* Selects some words, perhaps with the blanks around them, or only a part of the outer ones. */
  async selectWords(most) {
    const first = this.below(this.words.length);
    const words = this.words.slice(first, first + 1 + this.below(most));
    const text = await this.box.text();
    const start = text.indexOf(words[0].name);
    const last = words.at(-1);
    const hasTail = last.text.endsWith('b'); // a word of its own for the buttons
    const name = text.indexOf(last.name) + last.name.length;
    const end = hasTail ? text.indexOf('b', name) + 1 : name;
    const more = (rest, pattern) => this.pick([0, -1, pattern.exec(rest)[0].length]);
    const [before, after] = [more(text.slice(0, start), / ?\S*$/), more(text.slice(end), /^\S* ?/)];
    await this.act('select', start - before, hasTail ? end : end + after);
    return words;
  }

  async styleWords() {
    const style = this.pick(STYLES);
    const all = await this.selectWords(5);
    const words = all.filter(({ line }) => !line.isBlock);
    const isPlain = ({ line, styles }) => line === all[0].line && !styles.has('link');
    if (!words.length || (style === 'code' && !all.every(isPlain))) return;
    const hasStyle = words.every(({ styles }) => styles.has(style));
    for (const { styles } of words) styles[hasStyle ? 'delete' : 'add'](style);
    await this.act('press', style);
  }

  async linkWord() {
    const [{ line, text, styles }] = await this.selectWords(1);
    if (line.isBlock || styles.has('link') || text.startsWith('http')) return;
    styles.add('link');
    await this.act('press', 'link');
    await this.act('paste', this.pick(['', 'https://']) + this.pick(URLS));
  }

  async markLines() {
    const name = this.pick(['list', 'quote']);
    const lines = (await this.selectWords(5))
      .map(({ line }) => line)
      .filter(({ isBlock }) => name === 'quote' || !isBlock);
    const hasMark = lines.every(({ styles }) => styles.has(name));
    for (const { styles } of lines) styles[hasMark ? 'delete' : 'add'](name);
    await this.act('press', name);
  }

  async write(steps) {
    const { typeWords, styleWords, linkWord, markLines, pasteCode } = this;
    const usual = [typeWords, typeWords, styleWords, styleWords, styleWords];
    await this.typeWords();
    for (let i = 0; i < steps; i++)
      await this.pick([...usual, ...usual, linkWord, markLines, markLines, pasteCode]).call(this);
  }

  /* Compares the HTML of the sent message with what the writer chose. */
  check(html, title) {
    const message = `${title}\n${this.steps.join('\n')}\n${html}`;
    const { text, styles, blocks, targets } = readHtml(html);
    const inLines = this.words.filter(({ line }) => !line.isBlock);
    const wordsOf = all => all.split(/\s+/).filter(Boolean);
    assert.deepEqual(wordsOf(text), wordsOf(inLines.map(word => word.text).join(' ')), message);
    assert.deepEqual(blocks, this.blocks, message);
    for (const target of targets) assert.match(target, /^https:\/\/tea\.example\/\w+$/, message);
    for (const word of this.words) {
      const chosen = new Set([...word.styles, ...word.line.styles]);
      if (word.text.startsWith('http') && !chosen.has('code')) chosen.add('link');
      assert.deepEqual(styles.get(word.name), chosen, `${word.name} in ${message}`);
    }
  }
}

/* Returns the text outside blocks of code, those blocks, the URLs, and each word's styles. */
function readHtml(html) {
  const found = { text: '', styles: new Map(), blocks: [], targets: [] };
  const open = [];
  const bare = html.replace(/<span class="gap">.*?<\/bdi>/g, '');
  for (const [, slash, tag, target, escaped] of bare.matchAll(
    /<(\/?)(\w+)(?: href="([^"]*)")?[^>]*>|([^<]+)/g,
  )) {
    if (tag) {
      if (slash) open.pop();
      else open.push(tag);
      if (target) found.targets.push(target);
      if (/^(pre|li|ul|blockquote)$/.test(tag)) found.text += '\n';
      continue;
    }
    const text = escaped.replaceAll('&gt;', '>').replaceAll('&quot;', '"');
    if (open.includes('pre')) found.blocks.push(text);
    else found.text += text;
    const styles = open.map(one => (one === 'blockquote' ? 'quote' : TAGS[one])).filter(Boolean);
    for (const [name] of text.matchAll(/w\d+x/g)) found.styles.set(name, new Set(styles));
  }
  return found;
}
