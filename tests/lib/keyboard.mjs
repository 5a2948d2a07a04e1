// Presses keys like a person: several before the page reacts, with a modifier pressed elsewhere, or
// with an input method. Chromium only.

const enter = { key: 'Enter', code: 'Enter', windowsVirtualKeyCode: 13, text: '\r' };
const shift = 8;

export class Keys {
  static async of(tab) {
    const keys = new Keys();
    keys.session = tab.lease?.devtools ?? await tab.context.newCDPSession(tab.page);
    return keys;
  }

  #press(key) {
    return [this.session.send('Input.dispatchKeyEvent', { type: 'keyDown', ...key }), this.session.send('Input.dispatchKeyEvent', { type: 'keyUp', ...key })];
  }

  /* Types text; "\n" is Enter. Sends all keys before the page has handled the first. */
  type(text) { return Promise.all([...text].flatMap(char => this.#press(char === '\n' ? enter : { key: char, text: char }))); }

  /* Presses Enter with Shift held, but without a keydown of Shift, as with sticky keys. */
  enterWithShift() { return Promise.all(this.#press({ ...enter, modifiers: shift })); }

  /* Composes text with an input method. It stays underlined until Enter, which the
   * page must ignore. */
  async compose(text) {
    await this.session.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length });
    await Promise.all(this.#press({ ...enter, windowsVirtualKeyCode: 229, text: '' }));
    await this.session.send('Input.insertText', { text });
  }

  /* Drops text at a position, as if dragged from elsewhere. */
  async drop(text, { x, y }) {
    const data = { items: [{ mimeType: 'text/plain', data: text }], dragOperationsMask: 1 };
    for (const type of ['dragEnter', 'dragOver', 'drop']) await this.session.send('Input.dispatchDragEvent', { type, x, y, data });
  }
}
