// A tab in the background draws no frames, so work that waits for one would pile up there.

const WAIT_MS = 250;

/** Calls a function before the next frame, or soon if none is drawn.
 * @param {() => void} callback */
export function nextFrame(callback) {
  const frame = requestAnimationFrame(call),
    timer = setTimeout(call, WAIT_MS);
  function call() {
    cancelAnimationFrame(frame);
    clearTimeout(timer);
    callback();
  }
}
