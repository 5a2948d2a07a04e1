// Safari's engine: WebKitGTK's MiniBrowser on a virtual screen, driven through WebDriver. It runs
// without those features that Safari 16.4 lacks and that WebKitGTK can turn off.
//
//   const tab = await WebKit.start();
//   await tab.open(`${node.url}/lobby`);
//   await tab.type('#compose', `hello${keys.Enter}`);
//   await tab.stop();
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePorts } from './cluster.mjs';
import { deadline, until, within } from './wait.mjs';

const DRIVER = '/usr/bin/WebKitWebDriver';
const NEWER = ['PopoverAttribute', 'CSSAnchorPositioning', 'CSSFieldSizing', 'CSSScrollAnchoring',
  'CSSScrollbarGutter', 'CSSScrollbarWidth', 'CSSTextWrapPretty', 'ScrollDrivenAnimations',
  'AuxclickEvent', 'ViewTransitions'];

export const keys = { Enter: '\uE007', Escape: '\uE00C' };
export const noWebKit = !fs.existsSync(DRIVER) && 'webkit2gtk-driver is not installed';

function findBrowser() {
  const folders = fs.readdirSync('/usr/lib').filter(name => name.includes('-linux-'));
  return folders.flatMap(folder => ['webkit2gtk-4.1', 'webkitgtk-6.0']
    .map(name => `/usr/lib/${folder}/${name}/MiniBrowser`)).find(fs.existsSync);
}

export class WebKit {
  static async start() {
    const tab = new WebKit();
    try {
      await tab.launch();
    } catch (error) {
      await tab.stop();
      throw error;
    }
    return tab;
  }

  constructor() {
    this.home = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-webkit-'));
    this.children = [];
    this.log = '';
    process.on('exit', () => this.end());
  }

  /* Each child leads a process group, so that the browser's helpers end with it. */
  spawn(program, args, env) {
    const child = spawn(program, args, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    child.stderr.on('data', text => { this.log += text; });
    this.children.unshift(child);
    return child;
  }

  async launch() {
    const screen = this.spawn('Xvfb', ['-displayfd', '1', '-screen', '0', '1440x1000x24', '-nolisten', 'tcp']);
    const [display] = await within('virtual screen', once(screen.stdout, 'data'), 60_000);
    // Without a graphics card, compositing costs most of a core.
    this.env = { PATH: process.env.PATH, HOME: this.home, XDG_RUNTIME_DIR: this.home, LANG: 'C.UTF-8',
      DISPLAY: `:${String(display).trim()}`, NO_AT_BRIDGE: '1', GTK_A11Y: 'none', WEBKIT_DISABLE_COMPOSITING_MODE: '1' };
    const binary = findBrowser(), [port] = await freePorts(1);
    const known = execFileSync(binary, ['--features=help'], { env: this.env, encoding: 'utf8', stdio: 'pipe' });
    this.disabled = NEWER.filter(name => known.includes(` ${name} (`));
    this.spawn(DRIVER, [`--port=${port}`], this.env).stdout.resume();
    this.base = `http://127.0.0.1:${port}`;
    await until('the driver listens', () => this.call('GET /status'), 60_000);
    const args = ['--automation', '--geometry=1280x900', `--features=${this.disabled.map(name => `-${name}`).join(',')}`];
    const { sessionId } = await this.call('POST /session',
      { capabilities: { alwaysMatch: { 'webkitgtk:browserOptions': { binary, args } } } });
    this.base += `/session/${sessionId}`;
  }

  end() {
    for (const child of this.children.splice(0)) {
      try {
        process.kill(-child.pid, child.spawnfile === DRIVER ? 'SIGKILL' : 'SIGTERM');
      } catch {
        // It has ended already.
      }
    }
  }

  async stop() {
    const ended = this.children.filter(child => child.exitCode === null).map(child => once(child, 'exit'));
    this.end();
    await Promise.all(ended);
    fs.rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }

  async call(what, body) {
    const [method, where] = what.split(' ');
    const response = await fetch(this.base + where, {
      method,
      headers: { 'content-type': 'application/json' },
      body: body && JSON.stringify(body),
      signal: AbortSignal.timeout(deadline(60_000)),
    });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${what}: ${value.error} ${value.message}\n${this.log.slice(-500)}`);
    return value;
  }

  /* Runs a function in the page. It may return a promise. */
  evaluate(work, ...args) { return this.call('POST /execute/sync', { script: `return (${work})(...arguments)`, args }); }

  until(what, work, ...args) { return until(what, () => this.evaluate(work, ...args), 30_000, 100); }

  /* Waits for a visible element that has `text`, and returns the driver's reference to it. */
  sees(selector, text = '') {
    return this.until(`the page shows ${selector} ${text}`, (wanted, words) => [...document.querySelectorAll(wanted)]
      .find(one => one.getClientRects().length && one.textContent.includes(words)), selector, text);
  }

  lacks(selector) {
    return this.until(`${selector} is hidden`, wanted =>
      [...document.querySelectorAll(wanted)].every(one => !one.getClientRects().length), selector);
  }

  /* Waits until the page is live, and then records its errors in `window.errors`. */
  async connected() {
    await this.until('the page is live', () => !!document.querySelector('#lt.phx-connected'));
    await this.evaluate(() => {
      window.errors = [];
      addEventListener('error', ({ message }) => window.errors.push(message));
      addEventListener('unhandledrejection', ({ reason }) => window.errors.push(String(reason)));
    });
  }

  goto(url) { return this.call('POST /url', { url }); }

  async open(url) {
    await this.goto(url);
    await this.connected();
  }

  /* The driver refuses an element that a patch has replaced, or that something still covers. */
  act(selector, action, body) {
    return until(`${selector} takes a ${action}`, async () => {
      const [id] = Object.values(await this.sees(selector));
      await this.call(`POST /element/${id}/${action}`, body);
      return true;
    }, 30_000);
  }

  click(selector) { return this.act(selector, 'click', {}); }
  type(selector, text) { return this.act(selector, 'value', { text }); }

  press(value) {
    const actions = ['keyDown', 'keyUp'].map(type => ({ type, value }));
    return this.call('POST /actions', { actions: [{ type: 'key', id: 'keys', actions }] });
  }

  /* Drops a file on the room. */
  drop({ name, mimeType, buffer }) {
    return this.evaluate((fileName, type, bytes) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([Uint8Array.from(atob(bytes), one => one.charCodeAt(0))], fileName, { type }));
      document.querySelector('#log').dispatchEvent(new DragEvent('drop', { bubbles: true, cancelable: true, dataTransfer }));
    }, name, mimeType, buffer.toString('base64'));
  }
}
