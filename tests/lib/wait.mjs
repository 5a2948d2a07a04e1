// Waits for conditions. No test sleeps for a guessed time.
import assert from 'node:assert/strict';
import './force_exit.mjs';

export const slow = process.env.LIVETEA_SLOW === '1'; // a sanitizer build

// Deadlines fit an optimised build. Sanitizers make everything slower, so they get more time.
export const deadline = ms => (slow ? ms * 4 : ms);

export const pause = ms => new Promise(resolve => setTimeout(resolve, ms));

/* Calls `look` until it returns something true, and returns that. After `ms`, throws with `what`
 * and the last result or error. A long wait looks less often, to leave the cores to other tests. */
export async function until(what, look, ms = 10_000, every = 25) {
  const begun = performance.now(), end = begun + deadline(ms);
  let last;
  for (;;) {
    try {
      last = await look();
      if (last) return last;
    } catch (error) {
      last = error;
    }
    if (performance.now() > end) {
      const seen = last instanceof Error ? last.message : JSON.stringify(last);
      throw new Error(`waited ${deadline(ms)} ms in vain until ${what}; last: ${seen}`);
    }
    await pause(Math.max(every, Math.min((performance.now() - begun) / 4, 8 * every)));
  }
}

/* Waits until `read` returns a value that is deeply equal to `wanted`. Use it instead of one
 * assertion wherever the value may still be on its way. A failure shows the last difference. */
export async function becomes(read, wanted, ms = 10_000) {
  const isEqual = async () => {
    assert.deepEqual(await read(), wanted);
    return true;
  };
  await until(`the value is ${JSON.stringify(wanted)}`, isEqual, ms);
}

/* Waits for `promise`, but no longer than `ms`. */
export function within(what, promise, ms = 10_000) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`no ${what} within ${deadline(ms)} ms`)), deadline(ms));
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
