// Makes a history older, so that a test of retention times need not sleep.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { run } from './cluster.mjs';
import { outputOf } from './requests.mjs';

const hex = (text = '') => Buffer.from(text.replaceAll('-', ''), 'hex');
const u64 = value => hex(value.toString(16).padStart(16, '0')).reverse();
const sized = text => Buffer.concat([u64(Buffer.byteLength(text)), Buffer.from(text)]);
const hash = (...parts) => createHash('sha256').update(Buffer.concat(parts.map(part => Buffer.from(part)))).digest().subarray(0, 16);

function bodyHash({ salt, text, mention_list: list }) {
  const mentions = hex(list);
  return hash(hex(salt), text, ...list ? [hex('fe'), u64(mentions.length).subarray(0, 2), mentions] : []);
}

/* As in src/chat/event.h, for events from version 2 on, without files or threads. */
function digestOf(event, previous) {
  const about = event.about ?? event.reply_to;
  return hash(event.v ? `livetea event ${event.v}\n` : 'livetea event\n', hex(previous), u64(event.number), sized(event.room), u64(event.seq),
    hex(event.sender_id), sized(event.sender), event.hash ? hex(event.hash) : bodyHash(event), event.type ?? 'message_sent',
    u64(Date.parse(event.at)), hex(event.id), about ? u64(about) : '', hex(event.account),
    ...event.ts_offset ? ['ts', u64(event.ts_offset)] : []).toString('hex');
}

/* Moves all events of a one-node cluster `ms` into the past, by an export and an import. Starts the
 * node again with `options`. */
export async function backdate(cluster, ms, options = []) {
  const [node] = cluster.nodes;
  const events = (await outputOf(cluster.cli(['export', '-']))).split('\n').map(line => JSON.parse(line));
  let previous = '00'.repeat(16);
  for (const event of events) {
    event.at = new Date(Date.parse(event.at) - ms).toISOString();
    previous = event.digest = digestOf(event, previous);
  }
  await node.stop();
  fs.rmSync(node.dataDir, { recursive: true });
  await outputOf(run(['import', '-', '--node-name', node.name, '--data-dir', node.dataDir], { input: events.map(event => `${JSON.stringify(event)}\n`).join('') }));
  await node.start(options).ready();
}
