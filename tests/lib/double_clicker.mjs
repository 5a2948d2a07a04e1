// Double-clicks a page's controls with a real mouse, and reports what the second click did.
//
// The second click waits until the first has had all its effects, because it may then hit whatever
// has appeared under the pointer.
import { isDeepStrictEqual } from 'node:util';
import { pause, until } from './wait.mjs';

const GAP_MS = 120; // the least time between the clicks

/* The page sends these by itself, some after a delay. None is an act. */
const REPORTS = `heartbeat read thread_seen typing look keep goal follow zone confirm find quotes
  reactors emoji team_emoji resume_token file_token`.split(/\s+/);

/* Runs in the page. Lists the controls that a mouse can reach, or scrolls to the one with the id
 * `wanted` and returns its centre. Controls of one `kind` work alike, and those of one `sort` also
 * have the same label. */
function survey(wanted) {
  const CONTROLS = 'button, summary, [type=checkbox], [type=radio], [role=option], a.btn, a.chip';
  const root = [...document.querySelectorAll(':modal')].at(-1) ?? document;
  const counts = {};
  const found = [];
  for (const control of root.querySelectorAll(CONTROLS)) {
    if (!control.checkVisibility() || control.matches(':disabled, [inert] *')) continue;
    const isOption = control.role === 'option';
    const { type, name, dataset } = control;
    const text = control.ariaLabel ?? (control.labels?.[0] ?? control).textContent;
    const label = text.replace(/[\d\s]+/g, ' ').trim();
    const deed = control.getAttribute('phx-click')?.slice(0, 20) ?? dataset.later;
    const part = control.closest('dialog')?.className ?? control.closest('[popover]')?.className;
    const traits = ['popovertarget', 'aria-pressed', 'aria-haspopup', 'data-confirm'].filter(one =>
      control.hasAttribute(one),
    );
    const place = control.closest('form, [role=toolbar]')?.localName;
    const kind = [control.localName, type, deed, part, place, traits].join();
    const sort = isOption ? kind : [kind, name, label].join();
    counts[sort] = (counts[sort] ?? 0) + 1;
    const id = `${sort} ${counts[sort]}`;
    if (wanted && id !== wanted) continue;
    if (isOption && counts[sort] > 1) continue;
    control.scrollIntoView({ block: 'nearest', inline: 'nearest', behavior: 'instant' });
    const { left, top, width, height } = control.getBoundingClientRect();
    const [x, y] = [left + width / 2, top + height / 2];
    const hit = document.elementFromPoint(x, y);
    if (control.contains(hit) || control.labels?.[0]?.contains(hit))
      found.push({ id, kind, sort, label, x, y });
  }
  return found;
}

/* Runs in the page. Returns what a click can change, or null while the page waits for its node. */
function readState() {
  const all = selector => [...document.querySelectorAll(selector)];
  const isBusy =
    document.readyState !== 'complete' ||
    all('[data-phx-main]:not(.phx-connected), [data-expected]').length ||
    window.livetea?.outbox.messages.length;
  if (isBusy) return null;
  const name = one => one.id || one.ariaLabel || one.name || one.textContent.slice(0, 30);
  return {
    address: location.href,
    open: all('[open], :popover-open, [role=dialog], [role=toolbar]').map(name),
    on: all(':checked, [aria-pressed=true], [aria-expanded=true]').map(name),
    typed: all('textarea, input:not([type=hidden])').map(one => one.value),
  };
}

export class DoubleClicker {
  requests = []; // other than frames
  windows = []; // the browser reports these late, so they cannot be assigned to one click
  loading = new Set();

  constructor(tab) {
    const { page } = tab;
    Object.assign(this, { tab, page });
    tab.expected.push(/status of 4\d\d/, /\?\n\n/); // refused forms, and the browser's questions
    page.on('dialog', () => this.requests.push('dialog'));
    for (const name of ['filechooser', 'download', 'popup'])
      page.on(name, () => this.windows.push(name));
    page.on('request', request => {
      this.loading.add(request);
      if (request.isNavigationRequest() || request.method() !== 'GET')
        this.requests.push(`${request.method()} ${request.url()}`);
    });
    for (const name of ['requestfinished', 'requestfailed'])
      page.on(name, request => this.loading.delete(request));
    page.on('domcontentloaded', () => {
      this.loading.clear();
    });
  }

  async open(url) {
    await this.page.mouse.move(0, 0);
    await this.page.goto(url);
    this.windows = [];
    this.requests.length = this.tab.sent.length = this.tab.received.length = 0;
    await this.settle(0);
  }

  /* Resolves to the page's state and acts, once the node has replied and they stay the same. */
  settle(ms = GAP_MS) {
    const look = async () => {
      const state = await this.page.evaluate(readState);
      const { sent } = this.tab;
      // A view that has ended, as after leaving a private room, sends no more replies.
      const hasEnded = ([join, , topic]) =>
        sent.findLast(one => one[2] === topic && one[3] === 'phx_join')?.[0] > Number(join);
      const frames = sent.filter(one => one[1] && !one.socket.isClosed() && !hasEnded(one));
      const pending = [
        ...(state ? [] : ['the page']),
        ...[...this.loading].map(request => request.url()),
        ...frames.filter(frame => !this.tab.reply(frame)).map(frame => JSON.stringify(frame)),
      ];
      if (pending.length) throw new Error(`waiting for ${pending}`);
      const events = sent
        .map(([, , , event, body]) => (event === 'event' ? body.event : event))
        .filter(event => !REPORTS.includes(event));
      return { ...state, acts: [...this.requests, ...events] };
    };
    return until('the page is at rest', async () => {
      const before = await look();
      await pause(ms);
      return isDeepStrictEqual(before, await look()) && before;
    });
  }

  controls() {
    return this.page.evaluate(survey);
  }

  /* The count tells the browser that it is a first or a second click, as a system does. */
  async press(clickCount) {
    await this.page.mouse.down({ clickCount });
    await this.page.mouse.up({ clickCount });
    return this.settle();
  }

  /* Resolves to the page's state after one click, or to null if the control is missing. */
  async click({ id }) {
    const [control] = await this.page.evaluate(survey, id);
    if (!control) return null;
    await this.page.mouse.move(control.x, control.y);
    return this.press(1);
  }

  /* Resolves to the changes that the second click has made, or to null. */
  async clickTwice(control) {
    const once = await this.click(control);
    if (!once) return null;
    const twice = await this.press(2);
    const changes = Object.keys(once)
      .filter(key => !isDeepStrictEqual(once[key], twice[key]))
      .map(key => `${key}: ${JSON.stringify(once[key])} became ${JSON.stringify(twice[key])}`);
    const repeated = this.windows.filter((name, i) => this.windows.indexOf(name) < i);
    return [...changes, ...repeated.map(name => `another ${name}`)];
  }
}
