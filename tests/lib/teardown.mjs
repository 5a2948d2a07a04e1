// Ends what a test file has started.
//
//   after(() => tearDown(browser, cluster), limit);

/* Ends browsers, clusters and services in the given order, and skips those that never started. A
 * failure leaves none of them running: the first error is thrown at the end. */
export async function tearDown(...parts) {
  const errors = [];
  for (const part of parts.filter(Boolean)) {
    try {
      await (part.down ? part.down() : part.stop());
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}
