// Programs that send messages with files and remove them, and what each node has of those files at
// the end. They upload in one request, or piece by piece at changing nodes, and abandon some.
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { PIECE, download, transfer } from '../lib/files.mjs';
import { pause } from '../lib/wait.mjs';
import { Program } from './programs.mjs';

const BYTES_MAX = 100 * 1024 * 1024; // of one program, so that a long run does not fill the disks
const COST_MIN = 16 * 1024; // bytes of a tiny file
const hashOf = bytes => createHash('sha256').update(bytes).digest('hex').slice(0, 16);

export class Uploader extends Program {
  #spent = 0;
  #contents = []; // of the current command's files
  #uploads = []; // the tokens of those that are uploaded

  choose() {
    const { random, known, by } = this;
    if (this.isStopping || this.#spent > BYTES_MAX) return { kind: 'say', by };
    if (known.length > 0 && random() < 0.25) return { kind: 'remove', by, about: known.splice(Math.floor(random() * known.length), 1)[0] };
    const size = dice => Math.floor(dice < 0.05 ? 0 : dice < 0.9 ? random() * 5000 : (1 + 1.5 * random()) * PIECE);
    this.#contents = Array.from({ length: random() < 0.8 ? 1 : 3 }, () => randomBytes(size(random())));
    this.#uploads = [];
    for (const { length } of this.#contents) this.#spent += Math.max(length, COST_MIN);
    return { kind: 'say', by, hashes: this.#contents.map(hashOf) };
  }

  async #transfer(node, what, bytes, ms, headers) {
    const { status, value } = await transfer(node, what, bytes, { token: this.token, localAddress: this.localAddress, ms, headers });
    if (status >= 300 && value?.error !== 'wrong_offset') throw new Error(value?.error ?? `status ${status}`);
    return value;
  }

  /* Resolves to the upload's token. */
  async #upload(bytes, ms) {
    const { random, cluster: { nodes } } = this;
    if (random() < 0.5) return (await this.#transfer(this.node, 'POST /api/uploads?name=f.bin', bytes, ms)).upload;
    const { ticket } = await this.#transfer(this.node, 'POST /api/uploads/tickets', JSON.stringify({ name: 'f.bin', size: bytes.length }), ms, { 'content-type': 'application/json' });
    for (let offset = 0, failures = 0; ;) {
      const node = nodes[Math.floor(random() * nodes.length)];
      const answer = await this.#transfer(node, `PUT /api/uploads/${ticket}?offset=${offset}`, bytes.subarray(offset, offset + PIECE), ms).catch(error => ({ error }));
      if (answer.upload) return answer.upload;
      if (answer.error && ++failures === 3) throw new Error(`upload: ${answer.error}`);
      offset = answer.offset ?? offset;
    }
  }

  async attempt(id, command, deed, ms) {
    if (!deed.hashes) return super.attempt(id, command, deed, ms);
    try {
      for (const bytes of this.#contents.slice(this.#uploads.length)) {
        const token = await this.#upload(bytes, ms);
        if (this.random() < 0.05) throw new Error('abandoned');
        this.#uploads.push(token);
      }
    } catch (error) {
      return { type: 'info', hint: error.message };
    }
    const answer = await super.attempt(id, command, { ...deed, files: this.#uploads }, ms);
    // Files also wait for other nodes, so a late answer is not this node's fault.
    if (answer.hint !== 'upload_gone') return { ...answer, late: false };
    this.#uploads = [];
    return { type: 'info', hint: answer.hint };
  }
}

/* Returns the names in a node's files/, as [id, digest, command]. An upload has only the id. */
function namesAt(node) {
  const dir = path.join(node.dataDir, 'files');
  if (!fs.existsSync(dir)) return [];
  return fs.readdirSync(dir).flatMap(folder => fs.readdirSync(path.join(dir, folder))).map(name => name.split('.'));
}

/* Sends and removes a message. A removal makes each node look for files to delete. */
async function wakeCollectors({ node, room, token }) {
  const ask = (what, body) => transfer(node, what, JSON.stringify({ ...body, id: randomUUID() }), { token, headers: { 'content-type': 'application/json' } });
  const { value } = await ask(`POST /api/rooms/${room}/messages`, { text: 'the end' });
  await ask(`DELETE /api/rooms/${room}/messages/${value.number}`, {});
  await pause(1500);
}

/* Resolves to the nodes' records `files` (checker.mjs). It adds events, so call it after all other
 * checks. With libfaketime, the deadlines of all uploads pass first. */
export async function filesAtTheEnd(cluster, history, events, uploader) {
  const hashes = new Map(history.records.filter(record => record.hashes).map(record => [record.id, record.hashes]));
  const sent = events.filter(event => !event.type && hashes.has(history.ids.get(event.id)))
    .map(({ number, room, id }) => ({ number, room, command: id.replaceAll('-', ''), count: hashes.get(history.ids.get(id)).length }));
  const removed = new Set(events.filter(event => event.type === 'message_removed').map(event => event.about));
  const commands = new Set(sent.map(one => one.command));
  const diskOf = node => {
    const names = namesAt(node), counts = new Map();
    for (const [, , command] of names) counts.set(command, (counts.get(command) ?? 0) + 1);
    return { held: Object.fromEntries(sent.map(({ number, command }) => [number, counts.get(command) ?? 0])),
      strays: cluster.hasFakeTime ? names.filter(([, , command]) => !commands.has(command)).map(name => name.join('.')) : [] };
  };
  const isSettled = ({ held, strays }) => strays.length === 0 && sent.every(({ number, count }) => held[number] === (removed.has(number) ? 0 : count));

  // After a jump of more than a day, a node would delete nothing. So four days pass in steps.
  for (let hours = 20; cluster.hasFakeTime && hours <= 100; hours += 20) {
    for (const node of cluster.nodes) node.setClock(hours * 3600);
    await wakeCollectors(uploader);
    await pause(1000); // libfaketime caches the offset for a second
  }
  for (let tries = 0; tries < 15 && !cluster.nodes.map(diskOf).every(isSettled); tries++) await wakeCollectors(uploader);
  // The disks come first, because a node fetches a file when somebody reads it.
  const records = cluster.nodes.map(node => ({ op: 'files', n: node.number, ...diskOf(node), read: {} }));
  await Promise.all(cluster.nodes.map(async (node, i) => {
    for (const { number, room, count } of sent) {
      const read = records[i].read[number] = [];
      for (let place = 0; place < count; place++) {
        const { status, bytes } = await download(node, `/api/rooms/${room}/files/${number}/${place}`, { token: uploader.token }).catch(() => ({ status: 0 }));
        read.push(status === 200 ? hashOf(bytes) : status);
      }
    }
  }));
  return records;
}
