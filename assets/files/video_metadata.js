// Blanks what may contain a location in a video. No byte moves, so the offsets in the file stay
// right. Only headers are read, and the result refers to the file for all the rest.

/**
 * @typedef {object} Findings
 * @property {Blank[]} blanks  in the order of the file
 * @property {boolean} hasDataTrack  a track or an attachment may hold positions, as those of action
 *   cameras do
 *
 * @typedef {object} Blank
 * @property {number} from
 * @property {number} to
 * @property {Uint8Array<ArrayBuffer>} head  replaces the first bytes; zeros replace the others
 */

const WINDOW = 1 << 16; // bytes that are read at once

const damaged = () => new RangeError("damaged video");

/** @param {Uint8Array} bytes */
const text = bytes => String.fromCharCode(...bytes);

/** @param {Uint8Array} bytes  with the highest first */
const number = bytes => bytes.reduce((sum, byte) => sum * 256 + byte, 0);

/** Reads parts of a file. Neighbouring headers share one read. */
class Reader {
  /** @param {Blob} file */
  constructor(file) {
    this.file = file;
    this.start = 0;
    this.bytes = new Uint8Array();
  }

  /** Returns fewer bytes at the end of the file, and at most WINDOW.
   * @param {number} from @param {number} to */
  async read(from, to) {
    if (from < this.start || to > this.start + this.bytes.length) {
      this.start = from;
      this.bytes = new Uint8Array(await this.file.slice(from, from + WINDOW).arrayBuffer());
    }
    return this.bytes.subarray(from - this.start, to - this.start);
  }
}

// ---- MP4 and MOV ----

// Android writes its position into "udta", Apple into "meta", and editors into a "uuid" with XMP.
// Free space may have an older copy. At the top, cameras also add boxes of their own.
const TOP_BOXES = /ftyp|styp|moov|mdat|moof|mfra|sidx|ssix/;
const METADATA_BOXES = /udta|meta|uuid|free|skip/;
const PARENT_BOXES = /moov|trak|mdia|minf|stbl|moof|traf/;
const PLAIN_TRACKS = /soun|tmcd/;
const PICTURE_TRACKS = /vide|auxv/;
// In other formats, such as JPEG and PNG, each frame can be a photo with its position.
const VIDEO_FORMATS = /^(avc|hvc|hev|vvc|dv[ah]|vp0|av01|ap[c4]|s263)/;

/** Lists the boxes in a range. Throws if one of them does not fit.
 * @param {Reader} reader @param {number} start @param {number} end */
async function* boxes(reader, start, end) {
  for (let from = start; from + 8 <= end;) {
    const head = await reader.read(from, from + 16);
    const short = number(head.subarray(0, 4));
    const body = from + (short === 1 ? 16 : 8);
    const to = from + (short === 1 ? number(head.subarray(8)) : short || end - from);
    if (to < body || to > end) throw damaged();
    yield { type: text(head.subarray(4, 8)), head: head.slice(0, body - from), from, body, to };
    from = to;
  }
}

/** Every iPhone adds tracks for its orientation and for faces. They list the keys that they use.
 * @param {string} handler  the kind of track @param {string} formats  its box "stsd" */
function isPlainTrack(handler, formats) {
  const format = formats.slice(12, 16);
  if (PICTURE_TRACKS.test(handler)) return VIDEO_FORMATS.test(format);
  return PLAIN_TRACKS.test(handler) || (format === "mebx" && !/location|gps/i.test(formats));
}

/** @param {Reader} reader @returns {Promise<Findings>} */
async function searchBoxes(reader) {
  /** @type {Findings} */
  const found = { blanks: [], hasDataTrack: false };
  let handler = "";
  /** @param {string} parent @param {number} start @param {number} end */
  const search = async (parent, start, end) => {
    for await (const { type, head, from, body, to } of boxes(reader, start, end)) {
      if (parent ? METADATA_BOXES.test(type) : !TOP_BOXES.test(type)) {
        head.set(new TextEncoder().encode("free"), 4);
        if (to > body) found.blanks.push({ from, to, head });
      } else if (PARENT_BOXES.test(type)) {
        await search(type, body, to);
      } else if (type === "hdlr" && parent === "mdia") {
        handler = text(await reader.read(body + 8, body + 12));
      } else if (type === "stsd") {
        const formats = new TextDecoder("latin1").decode(await reader.read(body, to));
        found.hasDataTrack ||= !isPlainTrack(handler, formats);
      } else if (type === "gps ") {
        found.hasDataTrack = true; // a dashcam's index of positions between the frames
      }
    }
  };
  await search("", 0, reader.file.size);
  if (!handler) throw damaged();
  return found;
}

// ---- WebM and Matroska ----

const TAGS = 0x1254c367;
const CLUSTER = 0x1f43b675;
const TRACK_TYPE = 0x83; // 1 is video, and 2 is sound
const CODEC_ID = 0x86;
const PLAIN_CODECS = /^(A_|V_(VP|AV1|MPEG|THEORA|PRORES))/; // see VIDEO_FORMATS
const ATTACHMENTS = 0x1941a469;
const VOID = 0xec;
const PARENT_ELEMENTS = [0x18538067, 0x1654ae6b, 0xae]; // Segment, Tracks, TrackEntry

/** The first byte of an id or a size tells its length. @param {number} byte */
function lengthOf(byte) {
  if (!byte) throw damaged();
  return Math.clz32(byte) - 23;
}

/** The header of a Void element that fills this many bytes. @param {number} size  at least 2 */
function voidHead(size) {
  if (size < 9) return Uint8Array.of(VOID, 0x80 + size - 2);
  const head = new Uint8Array(9);
  new DataView(head.buffer).setBigUint64(1, BigInt(size - 9));
  head.set([VOID, 1]);
  return head;
}

/** @param {Reader} reader @returns {Promise<Findings>} */
async function searchElements(reader) {
  /** @type {Findings} */
  const found = { blanks: [], hasDataTrack: false };
  for (let at = 0; at < reader.file.size;) {
    const head = await reader.read(at, at + 12);
    const idLength = lengthOf(head[0]);
    const sizeLength = lengthOf(head[idLength]);
    const id = number(head.subarray(0, idLength));
    const size = head.slice(idLength, idLength + sizeLength);
    const mask = 0xff >> sizeLength;
    size[0] &= mask;
    at += idLength + sizeLength;
    // A recorder does not know a cluster's size in advance, and writes only ones.
    const isOpen = size.every((byte, i) => byte === (i ? 0xff : mask));
    if (PARENT_ELEMENTS.includes(id) || (id === CLUSTER && isOpen)) continue;
    const to = at + number(size);
    if (to > reader.file.size) throw damaged();
    if (id === TRACK_TYPE) found.hasDataTrack ||= number(await reader.read(at, to)) > 2;
    if (id === CODEC_ID) found.hasDataTrack ||= !PLAIN_CODECS.test(text(await reader.read(at, to)));
    if (id === ATTACHMENTS) found.hasDataTrack = true;
    // The element itself stays, because the file's index points to it.
    if (id === TAGS && to - at >= 2) found.blanks.push({ from: at, to, head: voidHead(to - at) });
    at = to;
  }
  return found;
}

// ---- both ----

/** Returns the file itself if it has no metadata. Rejects if it is damaged.
 * @param {File} file @param {boolean} hasBoxes  it is an MP4 or MOV
 * @returns {Promise<{clean: File, hasDataTrack: boolean}>} */
export async function stripVideo(file, hasBoxes) {
  const search = hasBoxes ? searchBoxes : searchElements;
  const { blanks, hasDataTrack } = await search(new Reader(file));
  if (!blanks.length) return { clean: file, hasDataTrack };
  const zeros = new Blob([new Uint8Array(WINDOW)]);
  /** @type {BlobPart[]} */
  const parts = [];
  let done = 0;
  for (const { from, to, head } of blanks) {
    parts.push(file.slice(done, from), head);
    for (let at = from + head.length; at < to; at += WINDOW) parts.push(zeros.slice(0, to - at));
    done = to;
  }
  parts.push(file.slice(done));
  return { clean: new File(parts, file.name, { type: file.type }), hasDataTrack };
}
