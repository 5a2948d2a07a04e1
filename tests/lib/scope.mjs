// The default run tests each behaviour once. `scripts/test --all` sets LIVETEA_ALL=1, which adds
// repetitions: further browsers, variants and rounds.
export const isAll = process.env.LIVETEA_ALL === '1';

// Options for a test or suite that the default run skips. It must not be the only test of a promise
// or an attack.
export const onlyInAll = { skip: isAll ? false : 'only with LIVETEA_ALL=1' };

// `.ci/run --release` sets LIVETEA_RELEASE=1, which adds the most useful of these repetitions, and
// nodes of older releases.
export const isRelease = isAll || process.env.LIVETEA_RELEASE === '1';
export const onlyInRelease = { skip: isRelease ? false : 'only with LIVETEA_RELEASE=1' };
