// Removes what may contain a location from a picture's bytes, and leaves its pixels alone. Only
// the parts that are known to describe pixels or colours stay. It throws if the file is damaged.

/**
 * @typedef {object} Stripped
 * @property {BlobPart[]} parts
 * @property {number} [turn]  an EXIF orientation from 2 to 8 that `parts` no longer have
 */

/** @param {Uint8Array} bytes */
const text = bytes => String.fromCharCode(...bytes);

/** Returns an orientation from 2 to 8, or 0. @param {Uint8Array} exif */
function orientation(exif) {
  const tiff = exif.subarray(exif[0] === 69 ? 6 : 0), isLittle = tiff[0] === 73; // "Exif", "II"
  /** @param {number} at */
  const short = at => (isLittle ? tiff[at] | tiff[at + 1] << 8 : tiff[at] << 8 | tiff[at + 1]);
  const start = short(isLittle ? 4 : 6), end = Math.min(start + 12 * short(start), tiff.length);
  for (let at = start + 2; at < end; at += 12) {
    if (short(at) === 0x112) return short(at + 8) > 1 && short(at + 8) < 9 ? short(at + 8) : 0;
  }
  return 0;
}

/** A JPEG's EXIF segment with nothing but an orientation. @param {number} turn */
const exifSegment = turn => Uint8Array.of(255, 225, 0, 34, 69, 120, 105, 102, 0, 0,
  77, 77, 0, 42, 0, 0, 0, 8, 0, 1, 1, 18, 0, 3, 0, 0, 0, 1, 0, turn, 0, 0, 0, 0, 0, 0);

/** Phones append further pictures and videos after the end, and those go too.
 * @param {Uint8Array<ArrayBuffer>} bytes @returns {Stripped} */
export function stripJpeg(bytes) {
  const parts = [];
  let from = 0, at = 2, hasScan = false;
  while ((at = bytes.indexOf(255, at)) >= 0 && bytes[at + 1] !== 0xd9) {
    const marker = bytes[at + 1];
    // Padding, an escaped byte of a scan, and the markers without a length.
    if (marker === 255 || marker < 2 || (marker >= 0xd0 && marker <= 0xd8)) {
      at++;
      continue;
    }
    const end = at + 2 + (bytes[at + 2] << 8 | bytes[at + 3]), body = bytes.subarray(at + 4, end);
    const name = text(body.subarray(0, 5)), turn = name === "Exif\0" && orientation(body);
    hasScan ||= marker === 0xda;
    if (marker >= 0xe0 && !/JFIF\0|ICC_P|Adobe/.test(name)) {
      parts.push(bytes.subarray(from, at), ...turn ? [exifSegment(turn)] : []);
      from = end;
    }
    at = end;
  }
  if (!hasScan) throw new Error("This JPEG has no picture.");
  return { parts: [...parts, bytes.subarray(from, at < 0 ? Infinity : at + 2)] };
}

/** For a PNG or WebP. Not every browser follows their orientation, so the caller must turn them.
 * @param {Uint8Array<ArrayBuffer>} bytes @returns {Stripped} */
export function stripChunks(bytes) {
  const view = new DataView(bytes.buffer), isPng = bytes[0] === 0x89;
  const start = isPng ? 8 : 12, end = isPng ? Infinity : 8 + view.getUint32(4, true);
  const parts = [bytes.subarray(0, start)];
  let size = start, turn = 0, isAnimated = false;
  for (let at = start, name = ""; at < end && name !== "IEND";) {
    const length = view.getUint32(isPng ? at : at + 4, !isPng);
    const chunk = new Uint8Array(bytes.buffer, at, isPng ? 12 + length : 8 + length + length % 2);
    name = text(isPng ? chunk.subarray(4, 8) : chunk.subarray(0, 4));
    at += chunk.length;
    if (/exif/i.test(name)) turn = orientation(chunk.subarray(8));
    if (name === "VP8X") chunk[8] &= ~12; // the flags for EXIF and XMP
    isAnimated ||= /acTL|ANIM/.test(name);
    if (!KEPT_CHUNKS.test(name)) continue;
    parts.push(chunk);
    size += chunk.length;
  }
  if (!isPng) view.setUint32(4, size - 8, true);
  return { parts, turn: isAnimated ? 0 : turn };
}

const KEPT_CHUNKS =
  /IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|pHYs|.cTL|fdAT|VP8|ALPH|ANIM|ANMF|ICCP/;
