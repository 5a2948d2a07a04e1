// Draws a picture anew, upright and perhaps smaller. The result has no metadata.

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

  /** Throws if the canvas would return noise.
   * @param {ImageBitmap | HTMLVideoElement} source
   * @param {number} side  the most pixels on each side */
  static draw(source, side) {
    const { width, height } = source, canvas = document.createElement("canvas"), pen = canvas.getContext("2d");
    const scale = Math.min(1, side / width, side / height, Math.sqrt(Scaler.AREA_MAX / width / height));
    if (!pen || !width || !Scaler.isHonest) throw new Error("This browser does not let pages change pictures.");
    canvas.width = Math.round(width * scale) || 1;
    canvas.height = Math.round(height * scale) || 1;
    pen.imageSmoothingQuality = "high";
    pen.drawImage(source, 0, 0, canvas.width, canvas.height);
    return canvas;
  }

  /** Rejects if the browser cannot do it. A browser that cannot write `type` writes PNG.
   * @param {ImageBitmap | HTMLVideoElement} source @param {number} side @param {string} type
   * @returns {Promise<Blob>} */
  static scale(source, side, type) {
    return new Promise((resolve, reject) => {
      Scaler.draw(source, side).toBlob(blob => (blob ? resolve(blob) : reject(new Error("This picture is too large."))), type, 0.88);
    });
  }
}
