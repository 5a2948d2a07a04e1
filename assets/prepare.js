// Prepares a chosen file for sending: removes a picture's location, and makes its preview.
import { Scaler } from "./scaler.js";

/**
 * @typedef {object} Prepared
 * @property {File} file        what is sent
 * @property {Blob} [preview]
 * @property {string} [thumb]   a tiny picture, as a data URL
 * @property {string} [warning] set if `file` may contain a location
 */

export class Prepare {
  static PREVIEW = 1280; // pixels
  static HEAVY = 1 << 20; // bytes; a larger picture gets a preview whatever its dimensions
  static AREA_MAX = 1e8; // pixels; a small PNG can need more memory than the tab has
  static WARNING = "May contain your location.";

  /** Rejects if the file cannot be read. Its first bytes count, as they do for the server.
   * @param {File} file @returns {Promise<Prepared>} */
  static async file(file) {
    const first = await file.slice(0, 24).arrayBuffer(), head = String.fromCharCode(...new Uint8Array(first));
    const isHeic = /^....ftyp(he[iv]|m[is]f1)/s.test(head);
    const isPhoto = isHeic || head.startsWith("\xff\xd8\xff"), isPng = head.startsWith("\x89PNG"), isGif = head.startsWith("GIF8");
    const isChunked = isPng || /^RIFF....WEBP/s.test(head), isVideo = !isHeic && /^(....ftyp|.E\xdf\xa3)/s.test(head);
    const mayLocate = isPhoto || isChunked || isVideo || /^(II\*|MM\0\*)/.test(head) || /^(video|image)\/(?!gif|svg)/.test(file.type);
    /** @type {Prepared} */
    const made = { file, warning: mayLocate ? Prepare.WARNING : "" };
    if (!(isPhoto || isChunked || isGif || isVideo)) return made;
    const url = URL.createObjectURL(file), type = isPhoto || isVideo ? "image/jpeg" : "image/webp";
    let source;
    try {
      if (isChunked) Object.assign(made, { file: await Prepare.strip(file, isPng), warning: "" });
      if (isPng && new DataView(first).getUint32(16) * new DataView(first).getUint32(20) > Prepare.AREA_MAX) return made;
      source = await (isVideo ? Prepare.frame(url) : createImageBitmap(made.file));
      if (isPhoto) {
        const name = isHeic ? `${file.name.replace(/\.\w+$/, "")}.jpg` : file.name;
        Object.assign(made, { file: new File([await Scaler.scale(source, 16_384, type)], name), warning: "" });
      }
      const isLarge = Math.max(source.width, source.height) > Prepare.PREVIEW || file.size > Prepare.HEAVY;
      if (isLarge || isGif || isVideo) made.preview = await Scaler.scale(source, Prepare.PREVIEW, type);
      made.thumb = Scaler.draw(source, 96).toDataURL(type);
    } catch {
      if (made.warning && !isVideo) made.warning = `This browser can only send the original. ${Prepare.WARNING}`;
    } finally {
      if (source instanceof ImageBitmap) source.close();
      URL.revokeObjectURL(url);
    }
    return made;
  }

  /** Removes EXIF, XMP and texts from a PNG or WebP, and anything after its end. The pixels stay as
   * they are, unless the EXIF turns them. Rejects if the file is damaged.
   * @param {File} file @param {boolean} isPng */
  static async strip(file, isPng) {
    const bytes = await file.arrayBuffer(), view = new DataView(bytes), kept = [];
    const start = isPng ? 8 : 12, end = isPng ? Infinity : 8 + view.getUint32(4, true);
    let size = start;
    for (let at = start, name = ""; at < end && name !== "IEND";) {
      const length = view.getUint32(isPng ? at : at + 4, !isPng);
      const chunk = new Uint8Array(bytes, at, isPng ? 12 + length : 8 + length + length % 2);
      name = String.fromCharCode(...isPng ? chunk.subarray(4, 8) : chunk.subarray(0, 4));
      at += chunk.length;
      if (name === "eXIf" && Prepare.isTurned(chunk)) {
        return new File([await Scaler.scale(await createImageBitmap(file), 16_384, "image/png")], file.name);
      }
      if (name === "VP8X") chunk[8] &= ~12; // the flags for EXIF and XMP
      // Chunks with pixels, colours and animation. Any other one may have a location.
      if (!/IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|pHYs|.cTL|fdAT|VP8|ALPH|ANIM|ANMF|ICCP/.test(name)) continue;
      kept.push(chunk);
      size += chunk.length;
    }
    if (size === file.size) return file;
    if (!isPng) view.setUint32(4, size - 8, true);
    return new File([bytes.slice(0, start), ...kept], file.name);
  }

  /** Has this EXIF an orientation of 2 to 8, in either byte order? @param {Uint8Array} exif */
  static isTurned(exif) {
    return /,1,18,0,3,0,0,0,1,0,[2-8],|,18,1,3,0,1,0,0,0,[2-8],/.test(exif.subarray(0, 1024).join());
  }

  /** Resolves to a video that shows an early frame. @param {string} url
   * @returns {Promise<HTMLVideoElement>} */
  static frame(url) {
    const video = Object.assign(document.createElement("video"), { muted: true, preload: "auto", src: url });
    return new Promise((resolve, reject) => {
      video.onloadedmetadata = () => Object.assign(video, { width: video.videoWidth, height: video.videoHeight, currentTime: 0.1 });
      video.onseeked = () => resolve(video);
      video.onerror = reject;
      setTimeout(reject, 5000);
    });
  }
}
