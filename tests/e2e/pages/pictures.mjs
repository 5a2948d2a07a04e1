// Makes pictures of the views in lib/views.mjs for reviews of their design: on a desktop and a
// phone, light and dark. Prints what axe-core finds serious, and what does not fit its place.
// This is not a test. The reader has 40 rooms and 15 conversations.
//
//     node tests/e2e/pages/pictures.mjs OUTDIR [PATTERN]    only the views whose names match
//         --language de    the browser's language
//         --text           also writes each view's texts to a file, for reviews of a translation
//         --quick          only light pictures, and no axe-core
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { Browser } from '../../lib/browser.mjs';
import { overflows } from '../../lib/overflows.mjs';
import { pageTexts } from '../../lib/page_texts.mjs';
import { Tour } from '../../lib/views.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { language: { type: 'string' }, text: { type: 'boolean' }, quick: { type: 'boolean' } },
});
const [out, pattern = ''] = positionals;
if (!out) {
  console.error(
    'usage: node tests/e2e/pages/pictures.mjs OUTDIR [PATTERN] [--language TAG] [--text] [--quick]',
  );
  process.exit(2);
}
fs.mkdirSync(out, { recursive: true });

const browser = await Browser.start();
let made = 0,
  faults = 0;

function report(error) {
  faults++;
  console.log(error.message);
}

async function look(tab, name) {
  for (const colorScheme of values.quick ? ['light'] : ['light', 'dark']) {
    const file = `${name}-${colorScheme}.png`;
    await tab.page.emulateMedia({ colorScheme });
    await tab.page.screenshot({ path: path.join(out, file) });
    if (!values.quick) await tab.accessible(file).catch(report);
    made++;
  }
  for (const fault of await tab.page.evaluate(overflows)) report(new Error(`${name}: ${fault}`));
  if (!values.text) return;
  const lines = (await tab.page.evaluate(pageTexts)).map(
    ({ where, text }) => `${where}: ${text}\n`,
  );
  fs.writeFileSync(path.join(out, `${name}.txt`), [...new Set(lines)].join(''));
}

try {
  await new Tour(browser, {
    language: values.language,
    pattern: new RegExp(pattern),
    look,
    report,
  }).run();
} finally {
  await browser.stop().catch(report);
}
console.log(`${made} pictures in ${out}, ${faults} faults`);
process.exitCode = faults ? 1 : 0;
