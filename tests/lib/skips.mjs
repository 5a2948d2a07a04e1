// A reporter for Node's test runner. It names the tests that this machine cannot run, and says if
// a file ran none. ctest looks for these lines (cmake/Tiers.cmake).
const isByChoice = reason => /LIVETEA_(ALL|LONG)=1/.test(reason);
// A whole file may wait for the release run, which then fails if the file runs no test.
const waitsForRelease = reason => /LIVETEA_RELEASE=1/.test(reason);

export default async function* skips(events) {
  let hasRun = false;
  for await (const { type, data } of events) {
    if (type === 'test:fail') hasRun = true;
    if (type !== 'test:pass') continue;
    if (!data.skip) hasRun ||= data.details?.type !== 'suite';
    else if (waitsForRelease(data.skip)) hasRun = true;
    else if (!isByChoice(data.skip)) yield `cannot run here: ${data.name}${data.skip === true ? '' : ` (${data.skip})`}\n`;
  }
  if (!hasRun) yield 'this file ran no test\n';
}
