// A person who sends files from a browser tab, and sample files for that.
//
//   const kari = await Sender.visit(browser, node.url, 'tea');
//   await kari.choose(sample('notes.txt', 'hello'));
//   const { files } = await kari.send();
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import zlib from 'node:zlib';
import { request } from './http.mjs';
import { until } from './wait.mjs';

const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-chosen-'));
process.on('exit', () => fs.rmSync(dir, { recursive: true, force: true }));

export const sample = (name, bytes, mimeType = 'application/octet-stream') => ({ name, mimeType, buffer: Buffer.from(bytes) });

/* Stands for a location in a file's metadata. */
export const place = 'Storgata 1, Oslo';

const u32 = number => Buffer.from(number.toString(16).padStart(8, '0'), 'hex');

/* EXIF with an orientation and a GPS directory. */
export const exif = orientation => Buffer.concat([Buffer.from([
  '4d4d002a00000008', '0002', `011200030000000100${orientation.toString(16).padStart(2, '0')}0000`, '882500040000000100000026', '00000000',
  '0001', '001c00070000001000000038', '00000000'].join(''), 'hex'), Buffer.from(place)]);

export function withExif(jpeg, orientation) {
  const body = Buffer.concat([Buffer.from('Exif\0\0'), exif(orientation)]);
  return Buffer.concat([jpeg.subarray(0, 2), Buffer.from([0xff, 0xe1]), u32(body.length + 2).subarray(2), body, jpeg.subarray(2)]);
}

/* Chromium and Firefox write the extended format or the simple one, so this makes it anew. */
export function webpWithExif(webp, width, height, orientation = 1) {
  const chunk = (name, data) => Buffer.concat([Buffer.from(name), Buffer.from(Uint32Array.of(data.length).buffer), data]);
  const head = Buffer.alloc(10).fill(8, 0, 1);
  head.writeUIntLE(width - 1, 4, 3);
  head.writeUIntLE(height - 1, 7, 3);
  return chunk('RIFF', Buffer.concat([Buffer.from('WEBP'), chunk('VP8X', head), webp.subarray(webp.indexOf('VP8 ')),
    chunk('EXIF', exif(orientation))]));
}

/* Half a second of a tone, as a WAV file. */
export function tone() {
  const little = number => u32(number).reverse();
  const samples = Buffer.from(Array.from({ length: 4000 }, (_, i) => 128 + 40 * Math.sin(i / 3)));
  return Buffer.concat([Buffer.from('RIFF'), little(36 + samples.length), Buffer.from('WAVEfmt '),
    ...[16, 0x10001, 8000, 8000, 0x80001].map(little), Buffer.from('data'), little(samples.length), samples]);
}

/* A PNG with stripes of one pixel. `more` has further chunks by name. */
export function png(width, height, more = {}) {
  const chunk = ([name, data]) => {
    const body = Buffer.concat([Buffer.from(name), Buffer.from(data)]);
    // The last bytes of gzip are the CRC-32 and the length.
    return Buffer.concat([u32(body.length - 4), body, zlib.gzipSync(body).subarray(-8, -4).reverse()]);
  };
  const row = Buffer.alloc(1 + Math.ceil(width / 8), 0x55).fill(0, 0, 1);
  const chunks = { IHDR: Buffer.concat([u32(width), u32(height), Buffer.from([1, 0, 0, 0, 0])]), ...more,
    IDAT: zlib.deflateSync(Buffer.alloc(row.length * height, row), { level: 1 }), IEND: '' };
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), ...Object.entries(chunks).map(chunk)]);
}

export class Sender {
  static async visit(browser, base, room, options = { name: 'Kari' }) {
    return new Sender(await browser.visit(base, `/${room}`, options), base, room);
  }

  constructor(tab, base, room) {
    Object.assign(this, { tab, base, room, page: tab.page });
    tab.expectsLoss().expected.push(/^Failed to load resource/);
    this.chosen = tab.page.locator('#chosen li');
    this.waiting = tab.page.locator('#outgoing > li');
    this.lines = tab.page.locator('#messages > li');
  }

  /* A request without a name only checks a size. */
  get uploadsBegun() { return this.tab.named('upload').filter(frame => frame[4].name).length; }

  button(name) { return this.waiting.getByRole('button', { name }); }

  async choose(...files) {
    const [chooser] = await Promise.all([this.page.waitForEvent('filechooser'), this.page.locator('#compose-form').getByLabel('Add files').click()]);
    const count = await this.chosen.count();
    for (const { name, buffer } of files) fs.writeFileSync(path.join(dir, name), buffer);
    await chooser.setFiles(files.map(({ name }) => path.join(dir, name)));
    await this.chosen.nth(count).waitFor();
  }

  /* Fires drag or paste events with files, and with `texts` by their type. Resolves to false if
   * the page prevented the last event's default. */
  transfer(types, selector, files, texts = {}) {
    return this.page.locator(selector).evaluate((target, given) => {
      const data = new DataTransfer(), options = { bubbles: true, cancelable: true, dataTransfer: data, clipboardData: data };
      for (const { name, mimeType, bytes } of given.files) data.items.add(new File([Uint8Array.from(atob(bytes), one => one.charCodeAt(0))], name, { type: mimeType }));
      for (const [type, text] of Object.entries(given.texts)) data.setData(type, text);
      return given.types.map(type => target.dispatchEvent(new (type === 'paste' ? ClipboardEvent : DragEvent)(type, options))).pop();
    }, { types, texts, files: files.map(({ name, mimeType, buffer }) => ({ name, mimeType, bytes: buffer.toString('base64') })) });
  }

  drop(...files) { return this.transfer(['dragover', 'drop'], '#log', files); }

  async enter(text = '') {
    await this.tab.type(text);
    await this.page.keyboard.press('Enter');
  }

  /* Does `act`, and resolves to the new message as the API has it, with its `line`. */
  async arrives(act) {
    const count = await this.lines.count();
    await act();
    await until('the message arrives', async () => {
      if (await this.lines.count() > count) return true;
      throw new Error((await this.waiting.allInnerTexts()).join());
    }, 20_000);
    const id = await this.lines.last().getAttribute('id');
    const message = await until('the API has it', async () => {
      const { status, text } = await request(`${this.base}/api/rooms/${this.room}/messages/${id.slice(2)}`);
      return status === 200 && JSON.parse(text);
    });
    return { ...message, line: this.page.locator(`#${id}`) };
  }

  send(text) { return this.arrives(() => this.enter(text)); }

  async download({ url }) {
    const { status, bytes } = await request(this.base + url);
    assert.equal(status, 200);
    return bytes;
  }

  /* Requests a URL from the page. */
  fetch(url, headers = {}) {
    return this.page.evaluate(async given => {
      const answer = await fetch(given.url, { headers: given.headers });
      return { status: answer.status, headers: Object.fromEntries(answer.headers), bytes: [...new Uint8Array(await answer.arrayBuffer())] };
    }, { url, headers });
  }

  /* A picture whose left half is red and whose right half is blue. */
  async paint(width, height, type = 'image/jpeg') {
    const url = await this.page.evaluate(given => {
      const canvas = Object.assign(document.createElement('canvas'), given.size), pen = canvas.getContext('2d');
      for (const [half, colour] of ['red', 'blue'].entries()) {
        pen.fillStyle = colour;
        pen.fillRect(half * canvas.width / 2, 0, canvas.width / 2, canvas.height);
      }
      return canvas.toDataURL(given.type);
    }, { size: { width, height }, type });
    return Buffer.from(url.split(',')[1], 'base64');
  }

  /* The number of pieces in IndexedDB. */
  stored() {
    return this.page.evaluate(() => new Promise(resolve => {
      const opening = indexedDB.open('livetea');
      opening.onupgradeneeded = () => opening.transaction.abort(); // only the page creates it
      opening.onerror = event => resolve(event.preventDefault() ?? 0);
      opening.onsuccess = ({ target: { result: base } }) => {
        base.transaction('pieces').objectStore('pieces').getAll().onsuccess = ({ target }) => resolve(target.result.filter(one => one instanceof ArrayBuffer).length);
        base.close();
      };
    }));
  }

  /* Watches the pieces that all of this person's tabs upload. Those from `gate.from` on get no
   * answer, until `gate.open()` lets them fail. */
  async gate(from = Infinity) {
    const gate = { from, puts: [], held: [] };
    gate.open = () => {
      gate.from = Infinity;
      return Promise.all(gate.held.splice(0).map(route => route.abort().catch(() => {})));
    };
    await this.tab.context.route('**/api/uploads/*', route => {
      const url = new URL(route.request().url()), offset = Number(url.searchParams.get('offset'));
      if (offset >= gate.from) return gate.held.push(route);
      gate.puts.push({ host: url.host, offset, page: route.request().frame().page() });
      return route.continue();
    });
    gate.reached = () => until('the upload waits', () => gate.held.length > 0);
    return gate;
  }
}
