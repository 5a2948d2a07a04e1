// One node searches a history of real words in four languages, over HTTP.
import fs from 'node:fs';
import path from 'node:path';
import { pause } from '../lib/wait.mjs';
import { median, withNodes } from './nodes.mjs';
import { create, postTo } from './team.mjs';

/* By Debian package. */
const lists = { wamerican: '/usr/share/dict/american-english', wngerman: '/usr/share/dict/ngerman', wukrainian: '/usr/share/dict/ukrainian',
  'python3-jieba': '/usr/lib/python3/dist-packages/jieba/dict.txt' };
const PER_LIST = 50_000, WORDS = 40, DAY_MS = 86_400_000;

/* The languages take turns, from the most common word to the rarest. The last ones are withheld. */
function vocabulary() {
  let seed = 1;
  const random = below => (seed = seed * 48271 % 0x7fffffff) % below;
  const languages = Object.values(lists).map(file => {
    const all = fs.readFileSync(file, 'utf8').split('\n').map(line => line.split(' ')[0]).filter(word => /^\p{L}{2,}$/u.test(word));
    return Array.from({ length: PER_LIST }, () => all.splice(random(all.length), 1, all.at(-1))[0]);
  });
  const words = [...new Set(languages[0].flatMap((_, i) => languages.map(language => language[i])))];
  const withheld = words.splice(-10 * WORDS), joined = words.join(' ').toLowerCase();
  return { words, common: words.slice(0, WORDS), rare: words.slice(-WORDS),
    missing: withheld.filter(word => !joined.includes(word.toLowerCase())).slice(0, WORDS) };
}

/* Asks until it has 20 results, or has reached the first event. */
async function find(node, headers, word) {
  const from = performance.now(), numbers = [];
  for (let before = 0; before !== null && numbers.length < 20;) {
    const query = new URLSearchParams({ q: word, limit: 20 - numbers.length, wait_ms: 5000, ...before && { before } });
    const answer = await fetch(`${node.url}/api/search?${query}`, { headers }), body = await answer.json();
    if (!answer.ok) throw new Error(`search: ${JSON.stringify(body)}`);
    numbers.push(...body.results.map(one => one.number));
    before = body.next;
  }
  return { ms: performance.now() - from, count: numbers.length };
}

/* The same as an assistant. Resolves to the milliseconds. */
async function findByTool(node, token, word) {
  const from = performance.now();
  for (let next = { query: word }, count = 0; next && count < 20;) {
    const answer = await postTo(node, 'mcp', token, { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'search_messages', arguments: next } });
    const result = JSON.parse(JSON.parse(answer.text).result.content[0].text);
    count += result.messages.length;
    next = result.next;
  }
  return performance.now() - from;
}

/* Takes turns with the API. Resolves to the ratio of the medians for the worst kind of words. */
async function compareTool(node, session, rooms, kinds) {
  const { token } = await create(node, 'me/tokens', session, { name: 'bench', access: 'read', rooms }), ratios = [];
  for (const words of Object.values(kinds)) {
    const api = [], tool = [];
    for (const word of words) {
      api.push((await find(node, { authorization: `Bearer ${session}` }, word)).ms);
      tool.push(await findByTool(node, token, word));
    }
    ratios.push(median(tool) / median(api));
  }
  return Math.max(...ratios);
}

async function metric(node, name) {
  const text = await (await fetch(`${node.url}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)[1]);
}

async function searchAll([node], token, events, kinds) {
  while (await metric(node, 'livetea_search_filter_events') < events - events % 256) await pause(200);
  const headers = token ? { authorization: `Bearer ${token}` } : {}, raw = {}, values = {}, faults = [];
  for (const [kind, words] of Object.entries(kinds)) {
    raw[kind] = [];
    for (const word of words) raw[kind].push(await find(node, headers, word));
    values[kind] = median(raw[kind].map(one => one.ms));
    if (raw[kind].some(one => one.count > 0) === (kind === 'missing')) faults.push(`wrong results for ${kind} words`);
  }
  values.slowest = Math.max(...Object.values(raw).flat().map(one => one.ms));
  values.filter = await metric(node, 'livetea_search_filter_bytes') / events;
  if (token) {
    values.tool = await compareTool(node, token, undefined, kinds);
    values.limited = await compareTool(node, token, Array.from({ length: 50 }, (_, i) => `room-${4 * i + 4}`), kinds);
  }
  return { raw, values, faults };
}

export const search = {
  id: 'F16', what: 'search in a long history, 20 results',
  needs: Object.fromEntries(Object.entries(lists).map(([name, file]) => [name, fs.existsSync(file)])),
  figures: { common: { says: 'a common word, ms' }, dated: { says: 'a common word before a date long ago, ms' }, rare: { says: 'a rare word, ms' },
             missing: { says: 'a missing word, ms' }, slowest: { says: `the slowest of ${4 * WORDS} searches, ms` },
             tool: { says: "an assistant's search, times the API's" }, limited: { says: 'the same in 50 of the 200 rooms' },
             filter: { says: 'memory of the filter, MB for a million messages' } },
  run({ events }) {
    const { words, ...kinds } = vocabulary(), file = path.join(process.env.LIVETEA_TEST_DIR, 'words');
    // The history has 365 days.
    const date = new Date(Date.now() - 300 * DAY_MS).toISOString().slice(0, 10);
    kinds.dated = kinds.common.map(word => `${word} before:${date}`);
    fs.writeFileSync(file, words.join('\n'));
    return withNodes(1, { events, fillWith: ['--words', file] }, ({ nodes }, _, team) => searchAll(nodes, team?.token, events, kinds));
  } };
