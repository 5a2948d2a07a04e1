// Ends a test file that leaves something open, such as a connection. Otherwise it would run until
// ctest's timeout. Newer versions of Node have --test-force-exit for this; Debian 12 does not.
import path from 'node:path';
import { after } from 'node:test';

const graceMs = 2_000;

function endSoon() {
  setTimeout(() => {
    const isOutput = name => name === 'PipeWrap';
    const open = process.getActiveResourcesInfo().filter(name => !isOutput(name));
    console.error(`${path.basename(process.argv[1])} left something open: ${open.join(', ')}`);
    process.exit(); // with the code that the tests have set
  }, graceMs).unref();
}

// Programs that a test starts inherit NODE_TEST_CONTEXT, but they are not in tests/e2e.
const isRun = process.env.NODE_TEST_CONTEXT || process.execArgv.some(word => word.startsWith('--test-reporter'));
const isTest = isRun && path.basename(path.resolve(process.argv[1], '../..')) === 'e2e';
// Registered after the test file's own hooks, so that it runs last.
if (isTest) queueMicrotask(() => after(endSoon));
