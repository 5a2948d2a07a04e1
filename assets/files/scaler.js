// Draws a picture anew, upright and perhaps smaller. The result has no metadata.
import { tr } from "../base/words.js";

/** @typedef {ImageBitmap | HTMLVideoElement | HTMLCanvasElement} Source */

export class Scaler {
  static AREA_MAX = 16e6; // pixels; Safari on phones has no larger canvas

  /** Browsers that resist fingerprinting return noise, and report no error. Some only change the
   * lowest bits, which nobody sees. */
  static get isHonest() {
    const pen = document.createElement("canvas").getContext("2d");
    if (!pen) return false;
    pen.fillStyle = "#369";
    pen.fillRect(0, 0, 8, 8);
    return pen.getImageData(0, 0, 8, 8).data.every((value, i) => Math.abs(value - [51, 102, 153, 255][i % 4]) < 8);
  }

  /** Safari does not. */
  static get writesWebp() {
    return document.createElement("canvas").toDataURL("image/webp").startsWith("data:image/webp");
  }

  /** Throws if the canvas would return noise.
   * @param {Source} source
   * @param {number} side  the most pixels on each side
   * @param {string} [type]  a JPEG gets the grey that pages show behind transparent pictures */
  static draw(source, side, type) {
    const { width, height } = source, canvas = document.createElement("canvas"), pen = canvas.getContext("2d");
    const scale = Math.min(1, side / width, side / height, Math.sqrt(Scaler.AREA_MAX / width / height));
    if (!pen || !width || !Scaler.isHonest) throw new Error(tr("This browser does not let pages change pictures."));
    canvas.width = Math.round(width * scale) || 1;
    canvas.height = Math.round(height * scale) || 1;
    pen.imageSmoothingQuality = "high";
    pen.fillStyle = "#9aa09c";
    if (type === "image/jpeg") pen.fillRect(0, 0, canvas.width, canvas.height);
    pen.drawImage(source, 0, 0, canvas.width, canvas.height);
    return canvas;
  }

  /** @param {Source} source */
  static isTransparent(source) {
    const canvas = Scaler.draw(source, 96);
    const pixels = canvas.getContext("2d")?.getImageData(0, 0, canvas.width, canvas.height);
    return !!pixels?.data.some((value, i) => i % 4 === 3 && value < 240);
  }

  /** Draws a picture upright. @param {Source} source @param {number} orientation  as in EXIF */
  static turn(source, orientation) {
    const flat = Scaler.draw(source, 16_384), canvas = document.createElement("canvas");
    const pen = canvas.getContext("2d"), isSideways = orientation > 4;
    const width = canvas.width = isSideways ? flat.height : flat.width;
    const height = canvas.height = isSideways ? flat.width : flat.height;
    const x = orientation % 4 > 1 ? -1 : 1, y = (orientation - 1) % 4 > 1 ? -1 : 1;
    pen?.setTransform(x, 0, 0, y, x < 0 ? width : 0, y < 0 ? height : 0);
    if (isSideways) pen?.transform(0, 1, 1, 0, 0, 0);
    pen?.drawImage(flat, 0, 0);
    return canvas;
  }

  /** Rejects if the browser cannot do it. A browser that cannot write `type` writes PNG.
   * @param {Source} source @param {number} side @param {string} type
   * @returns {Promise<Blob>} */
  static scale(source, side, type) {
    return new Promise((resolve, reject) => {
      Scaler.draw(source, side, type).toBlob(blob =>
        (blob ? resolve(blob) : reject(new Error(tr("This picture is too large.")))), type, 0.88);
    });
  }
}
