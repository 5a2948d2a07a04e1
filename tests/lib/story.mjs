// A story is one test whose steps build on each other, so that no step can run alone. It ends at
// its first failure, because the later steps could only wait in vain.
//
//   const test = story('a team moves in');
//   test('the owner signs in', limit, async t => { ... });
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';

/**
 * Declares a story. Returns a function that adds a step, with the arguments of Node's `test`.
 * @param {string} title
 * @param {import('node:test').TestOptions} [forEachStep]
 * @returns {(name: string, ...optionsAndWork: any[]) => void}
 */
export function story(title, forEachStep = {}) {
  const steps = [];
  let hasBegun = false;
  test(title, { skip: forEachStep.skip }, async t => {
    await setImmediate(); // the caller adds the steps first
    hasBegun = true;
    for (const { name, options, work } of steps) {
      let hasFailed = false;
      await t.test(name, options, async step => {
        hasFailed = true; // stays so if the step throws or times out
        await work(step);
        hasFailed = false;
      });
      if (hasFailed) return;
    }
  });
  return (name, ...optionsAndWork) => {
    assert.ok(!hasBegun, `the story "${title}" began before its step "${name}" was added`);
    const work = optionsAndWork.pop();
    steps.push({ name, options: { ...forEachStep, ...optionsAndWork[0] }, work });
  };
}
