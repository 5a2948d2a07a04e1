// Closing a dialog the way a quick keyboard user does.

/* Closes the open dialog, and presses `key` before its `close` event, which the browser sends up
 * to a frame later. Resolves after that event. */
export const closeThenPress = (page, key) =>
  page.locator('dialog[open]').evaluate(
    (dialog, key) =>
      new Promise(resolve => {
        dialog.addEventListener('close', () => resolve());
        dialog.close();
        document.activeElement.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
      }),
    key,
  );
