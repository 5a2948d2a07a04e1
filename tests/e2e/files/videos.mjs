// A video arrives without its position, or else its sender is asked.
// LIVETEA_PICTURES names a folder for screenshots.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { Cluster } from '../../lib/cluster.mjs';
import { sample, Sender } from '../../lib/file_sender.mjs';
import { tearDown } from '../../lib/teardown.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
const POSITION = '+59.9139+010.7522/';
const NUMBERS = Buffer.from('000ac090003be9f5', 'hex'); // the same in the box "loci"
let cluster, browser, kari;
let rooms = 0;

before(async () => {
  cluster = await Cluster.prepare({ nodes: 1, options: ['--chat-rate', '0'] });
  await cluster.nodes[0].start().ready();
  browser = await Browser.start();
}, limit);
after(() => tearDown(browser, cluster), limit);
beforeEach(async () => {
  kari = await Sender.visit(browser, cluster.nodes[0].url, `room-${++rooms}`);
}, limit);
afterEach(() => kari.tab.context.close(), limit);

const fixture = name => fs.readFileSync(new URL(`../../fixtures/videos/${name}`, import.meta.url));
const join = (...parts) => Buffer.concat(parts.map(part => Buffer.from(part, 'latin1')));
const hasPosition = bytes => bytes.includes(POSITION) || bytes.includes(NUMBERS);

function box(type, ...parts) {
  const bytes = join('size', type, ...parts);
  bytes.writeUInt32BE(bytes.length);
  return bytes;
}

function longBox(type, ...parts) {
  const bytes = join('\0\0\0\x01', type, 'longsize', ...parts);
  bytes.writeBigUInt64BE(BigInt(bytes.length), 8);
  return bytes;
}

/* The content of the last box of this type. */
function inside(bytes, type) {
  const at = bytes.lastIndexOf(type);
  return bytes.subarray(at + 4, at - 4 + bytes.readUInt32BE(at - 4));
}

// This file has "ftyp", an empty "free", "mdat" and "moov". So "moov" can change without moving a
// frame, and "mdat" can have a long header in place of "free".
const plain = fixture('numbers.mp4');
const ftyp = box('ftyp', inside(plain, 'ftyp'));
const frames = inside(plain, 'mdat');
const moov = inside(plain, 'moov');
const film = (...more) => join(ftyp, longBox('mdat', frames), longBox('moov', moov, ...more));
const track = (handler, format) =>
  box(
    'trak',
    box(
      'mdia',
      box('hdlr', Buffer.alloc(8), handler),
      box('minf', box('stbl', box('stsd', '\0\0\0\0\0\0\0\x01', format))),
    ),
  );

/* Sends the file without a question, and resolves to its player. */
async function arrivesClean(name, bytes) {
  assert.ok(hasPosition(bytes), name);
  await kari.drop(sample(name, bytes));
  const { files, line } = await kari.send();
  const got = await kari.download(files[0]);
  assert.ok(!hasPosition(got), name);
  assert.equal(got.length, bytes.length, name);
  return { got, player: line.locator('video') };
}

async function plays(player) {
  await player.evaluate(one => Object.assign(one, { muted: true, playbackRate: 4 }).play());
  await until('it has played', () => player.evaluate(one => one.ended && one.videoWidth === 64));
}

async function picture(name) {
  const folder = process.env.LIVETEA_PICTURES;
  for (const width of folder ? [390, 1100] : []) {
    await kari.page.setViewportSize({ width, height: 600 });
    for (const colorScheme of ['dark', 'light']) {
      await kari.page.emulateMedia({ colorScheme });
      await kari.page.screenshot({ path: `${folder}/${name}-${width}-${colorScheme}.png` });
    }
  }
}

// Not every Chromium can play H.264, so this compares the frames and their index.
test('the videos of Android and Apple lose only their metadata', limit, async () => {
  for (const name of ['android.mp4', 'apple.mov']) {
    const { got } = await arrivesClean(name, fixture(name));
    for (const type of ['mdat', 'trak'])
      assert.deepEqual(inside(got, type), inside(fixture(name), type));
  }
});

test('a video without its position still plays', limit, async () => {
  for (const name of ['numbers.mp4', 'tagged.webm'])
    await plays((await arrivesClean(name, fixture(name))).player);
});

test('boxes with long sizes, without a size and of other makers are blanked', limit, async () => {
  const bytes = join(
    film(longBox('meta', POSITION), box('free', POSITION)),
    box('uuid', Buffer.alloc(16), 'x'.repeat(70_000), POSITION),
    box('sefd', POSITION),
    '\0\0\0\0udta',
    POSITION,
  );
  await plays((await arrivesClean('long.mp4', bytes)).player);
});

test("an iPhone's track of orientations needs no question", limit, async () => {
  const keys = box('mebx', 'com.apple.quicktime.video-orientation');
  await arrivesClean('IMG_1.MOV', film(track('meta', keys), box('trak', box('meta', POSITION))));
});

test('the sender is asked if a position may remain', limit, async () => {
  const files = {
    'drone.mp4': fixture('drone.mp4'),
    'drone.webm': fixture('drone.webm'),
    'gopro.mp4': film(track('meta', box('gpmd'))),
    'apple.mov': film(track('meta', box('mebx', 'com.apple.quicktime.location.ISO6709'))),
    'dashcam.mp4': film(box('gps ')),
    'time-lapse.mov': film(track('vide', box('jpeg'))),
    'time-lapse.mp4': film(track('vide', box('mp4v'))), // as ffmpeg stores JPEG frames there
    'time-lapse.mkv': join(fixture('tagged.webm').toString('latin1').replace('V_VP8', 'V_MJP')),
    'attached.mkv': join(fixture('tagged.webm'), '\x19\x41\xa4\x69\x92', POSITION),
    'cut.mp4': plain.subarray(0, -3),
    'cut.webm': fixture('tagged.webm').subarray(0, -3),
    'overlong.mp4': film('\0\0\x10\0udta'),
    'short.mp4': film('\0\0\0\x04udta'),
    'old.avi': join('RIFF\0\0\0\0AVI LIST', POSITION),
  };
  for (const [name, bytes] of Object.entries(files)) {
    await kari.drop(sample(name, bytes, 'video/any'));
    await kari.chosen.getByText('May contain your location.').waitFor();
    const uploads = kari.uploadsBegun;
    await kari.enter();
    await kari.button('Send anyway').waitFor();
    assert.equal(kari.uploadsBegun, uploads, name);
    if (name === 'gopro.mp4') await picture('question');
    await kari.arrives(() => kari.button('Send anyway').click());
  }
});

test('source code with the ending of a video needs no question', limit, async () => {
  await kari.drop(sample('main.ts', 'export const tea = "oolong";\n', 'video/mp2t'));
  assert.equal((await kari.send()).files[0].name, 'main.ts');
});

test('only the headers of a large video are read', limit, async () => {
  await kari.page.evaluate(() => {
    const { arrayBuffer } = Blob.prototype;
    window.bytesRead = 0;
    Blob.prototype.arrayBuffer = function () {
      window.bytesRead += this.size;
      return arrayBuffer.call(this);
    };
  });
  const padded = longBox('mdat', frames, Buffer.alloc(8 << 20));
  await kari.choose(sample('large.mp4', join(ftyp, padded, box('moov', moov))));
  await kari.chosen.getByLabel('Send original').waitFor();
  await picture('chosen');
  assert.ok((await kari.page.evaluate(() => window.bytesRead)) < 200_000);
});
