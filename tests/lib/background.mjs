// Puts a page into the background. A driven browser always reports its pages as visible.

/* Makes `document.hidden` true or false, and tells the page. */
export const setHidden = (tab, isHidden) =>
  tab.page.evaluate(value => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }));
  }, isHidden);

/* The same, and an outdated page no longer waits before it reloads. */
export async function leaveUnseen(tab) {
  await tab.page.evaluate('Object.assign(livetea.Reload, { HIDDEN_MS: 0, CHECK_MS: 50 })');
  await setHidden(tab, true);
}
