// Keeps Chromium's pages for later tests: a load in a new page takes twice the CPU time.
// Tests use it through Browser.start({ reusesTabs: true }) and tab.close().
//
// A page returns with no cookies, storage, history, listeners or scripts of its last test. Only the
// HTTP cache stays. These pages install no service worker. A page is closed instead of kept if its
// test has changed something that the pool cannot undo.
import { isDeepStrictEqual } from 'node:util';

const MOST_SPARE = 4; // each has a process

/* Playwright's methods with a lasting effect, on a page, its context or its clock. */
const LASTING =
  /^(route|expose|newPage|newCDP|grant|install|pauseAt|fastForward|runFor|addLocator|set(?!Default|Viewport|Content|Input|Checked))/;

function watchCalls(object, pattern, onCall) {
  for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(object))) {
    if (!pattern.test(name)) continue;
    const method = object[name].bind(object);
    object[name] = (...given) => {
      const result = method(...given);
      onCall(result);
      return result;
    };
  }
}

/* Runs in a page. Playwright's own option for this makes the page log a warning. */
function refuseWorker() {
  if (navigator.serviceWorker) navigator.serviceWorker.register = async () => undefined;
}

/* Runs in a page. The browser has no command that clears this storage after the page has left. */
function clearSessionOnLeaving() {
  addEventListener('pagehide', () => sessionStorage.clear());
}

class Lease {
  scripts = [];
  origins = new Set();
  isSpoiled = false;

  static async of(page, options) {
    const context = page.context();
    const devtools = await context.newCDPSession(page);
    const lease = Object.assign(new Lease(), { page, options, devtools });
    await page.addInitScript(refuseWorker);
    context.on('page', () => (lease.isSpoiled = true)); // a popup
    for (const object of [page, context, page.clock]) {
      watchCalls(object, LASTING, () => (lease.isSpoiled = true));
      watchCalls(object, /^addInitScript$/, script => lease.scripts.push(script));
    }
    return lease;
  }

  begin() {
    this.origins.clear();
    this.page.on('framenavigated', frame => this.origins.add(new URL(frame.url()).origin));
    return this;
  }

  get canBeReset() {
    const { page, origins, isSpoiled } = this;
    return !isSpoiled && !page.isClosed() && origins.size === 1 && !origins.has('null');
  }

  async reset() {
    const { page, devtools, options } = this;
    const [origin] = this.origins;
    for (const event of page.eventNames()) {
      if (event !== 'close' && event !== 'crash') page.removeAllListeners(event);
    }
    for (const script of this.scripts.splice(0)) await (await script).dispose();
    await page.evaluate(clearSessionOnLeaving);
    await page.goto('about:blank');
    const { colorScheme = 'light', forcedColors = 'none', reducedMotion } = options;
    await Promise.all([
      page.context().clearCookies(),
      devtools.send('Storage.clearDataForOrigin', {
        origin,
        storageTypes: 'local_storage,indexeddb',
      }),
      devtools.send('Page.resetNavigationHistory'),
      page.setViewportSize(options.viewport),
      page.emulateMedia({ colorScheme, forcedColors, reducedMotion, media: null }),
      page.mouse.move(-1, -1),
    ]);
  }
}

export class PagePool {
  #spare = [];

  /* `newPage` opens a page in a new context with the given options. */
  constructor(newPage) {
    this.newPage = newPage;
  }

  /* Resolves to a lease, whose `page` is blank and has these options. */
  async take(options) {
    const at = this.#spare.findLastIndex(lease => isDeepStrictEqual(lease.options, options));
    if (at >= 0) return this.#spare.splice(at, 1)[0].begin();
    return (await Lease.of(await this.newPage(options), options)).begin();
  }

  async giveBack(lease) {
    // The reset fails if the page is just loading another document.
    const isReset =
      lease.canBeReset &&
      (await lease.reset().then(
        () => true,
        () => false,
      ));
    if (isReset) this.#spare.push(lease);
    else await lease.page.context().close();
    if (this.#spare.length > MOST_SPARE) await this.#spare.shift().page.context().close();
  }
}
