// Runs benchmarks at their usual size and with more of something.
import { median, ofPages, say, short, size, usual } from './nodes.mjs';

/* What may grow, and the benchmarks that it concerns. `from` is the usual size if it is not
 * `usual`. `figures` are measured besides those of each benchmark. */
export const growths = {
  messages: { says: events => `${events.toLocaleString('en-US')} messages in the store`, change: events => ({ events }), ids: ['F1', 'F6', 'F7'] },
  search: { says: events => `somebody searches ${events.toLocaleString('en-US')} messages for a missing word`,
            from: events => ({ events }), change: events => ({ events, searches: true }), ids: ['F6', 'F7'] },
  rooms: { says: () => '10,000 rooms, each open in a browser', change: () => ({ rooms: 10_000 }), ids: ['F6', 'F7'] },
  nodes: { says: () => '5 nodes instead of 3', change: () => ({ nodes: 5 }), ids: ['F6', 'F7'] },
  accounts: { says: () => '10,000 people with accounts and sessions, instead of an open cluster', change: () => ({ accounts: 10_000 }), ids: ['F1', 'F4', 'F5', 'F6', 'F7'] },
  guesses: { says: () => '200 wrong passwords a second, with 10,000 accounts',
             from: () => ({ accounts: 10_000 }), change: () => ({ accounts: 10_000, guesses: 200 }), ids: ['F7'] },
  sidebars: { says: (_, pages) => `${pages.toLocaleString('en-US')} idle pages with own sidebars, instead of an open cluster`,
              from: (_, pages) => ({ pages }),
              change: (_, pages) => ({ pages, accounts: Math.max(pages, 1000) }), // F1 has 1,000
              ids: ['F1', 'F7'],
              figures: { slope: { says: 'bytes per further idle page (goal: 6 KB)' },
                         each: { says: 'bytes per idle page, with the rooms shown' },
                         badge: { says: 'slowest badge of a mention, ms (goal: 1,000)' } } },
  text: { says: () => 'texts of 15,900 bytes instead of 100', change: () => ({ text: 15_900 }), ids: ['F1', 'F6', 'F7'] },
};

/* Runs the benchmarks `ids` at the usual size and with one of `growths` in turn, so that other
 * programs disturb both. Returns a table with the ratio of each pair, its rows, and what went
 * wrong. A ratio below 1 is worse with the growth. */
export async function inPairs(benches, name, ids, { pairs, events, pages }) {
  const growth = growths[name], rows = [], faults = [];
  const title = growth.says(events, pages);
  for (const id of ids) {
    for (const [key, { says, more = false }] of Object.entries({ ...benches[id].figures, ...growth.figures })) rows.push({ id, key, says, more, usual: [], grown: [], ratios: [] });
  }
  for (let pair = 1; pair <= pairs; pair++) {
    for (const id of ids) {
      const values = {};
      for (const which of pair % 2 ? ['usual', 'grown'] : ['grown', 'usual']) { // the order changes
        say(`${id} ${benches[id].name}, ${which === 'usual' ? 'usual size' : title}, pair ${pair} of ${pairs}`);
        Object.assign(size, usual, which === 'grown' ? growth.change(events, pages) : growth.from?.(events, pages));
        try {
          const run = await benches[id].run({ events });
          values[which] = { ...run.values, ...(growth.figures && ofPages) };
          faults.push(...run.faults.map(fault => `${id}, ${which}: ${fault}`));
        } catch (error) {
          faults.push(`${id}, ${which}: ${error.message.split('\n')[0]}`);
        }
      }
      for (const row of rows.filter(one => one.id === id)) {
        const before = values.usual?.[row.key], after = values.grown?.[row.key];
        if (!(before > 0) || !(after > 0)) continue;
        row.usual.push(before);
        row.grown.push(after);
        row.ratios.push(row.more ? after / before : before / after);
      }
    }
  }
  const lines = rows.filter(row => row.ratios.length > 0).map(({ id, says, usual: before, grown, ratios }) =>
    `${id.padEnd(4)}${says.padEnd(44)}  ${short(median(before)).padStart(10)}  ${short(median(grown)).padStart(10)}  ${median(ratios).toFixed(2).padStart(6)}  ${
      Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}   ${ratios.map(ratio => ratio.toFixed(2)).join(' ')}`);
  const text = [title, `${''.padEnd(48)}  ${'usual'.padStart(10)}  ${'grown'.padStart(10)}  ${'median'.padStart(6)}  range          ratio of each pair (1 = the same, less = worse)`, ...lines].join('\n');
  return { name, text, rows, faults };
}
