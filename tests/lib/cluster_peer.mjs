// A client for the port between nodes. It can speak their protocol (docs/internals/formats.md) or
// send anything else.
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { within } from './wait.mjs';

export const RAFT = 1, RPC = 2, ASK = 3;
export const FORM = 1, BEAT = 2, FORWARD = 3, BARRIER = 5, PRESENCE = 7;
export const helloSize = 384, challengeSize = 64;

export const u16 = value => Buffer.from([value & 255, value >> 8]);
export const u32 = value => { const bytes = Buffer.alloc(4); bytes.writeUInt32LE(value); return bytes; };
export const u64 = value => { const bytes = Buffer.alloc(8); bytes.writeBigUInt64LE(BigInt(value)); return bytes; };

/* Reads a node's identity from its directory: {name, id, cluster, address}. */
export function identityOf(node) {
  const lines = fs.readFileSync(path.join(node.dataDir, 'VERSION'), 'utf8').trim().split('\n');
  const known = Object.fromEntries(lines.map(line => line.split(' ')));
  return { name: known.node, id: BigInt(`0x${known.id}`), cluster: Buffer.from(known.cluster, 'hex'), address: `127.0.0.1:${node.clusterPort}` };
}

/* The first message from `from` to `to`. Both have the form of identityOf. */
export function hello({ from, to, kind = RPC, magic = 'LVTEAC01', cluster = to.cluster, fromId = from.id, toId = to.id, nonce = randomBytes(32), address = `${from.name}=${from.address}` }) {
  const bytes = Buffer.alloc(helloSize);
  bytes.write(magic, 0, 'latin1');
  bytes[8] = kind;
  bytes[9] = 1; // encrypts
  cluster.copy(bytes, 16);
  u64(fromId).copy(bytes, 32);
  u64(toId).copy(bytes, 40);
  nonce.copy(bytes, 48);
  bytes.write(address, 80, 'latin1');
  return bytes;
}

export const proof = (secret, side, ...parts) => parts.reduce((hmac, part) => hmac.update(part), createHmac('sha256', secret).update(side)).digest();

/* Encrypts or decrypts one direction of a link. */
class Seal {
  constructor(key) {
    this.key = key.subarray(0, 16);
    this.records = 0;
  }

  #next(make, head) {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32LE(this.records++);
    return make('aes-128-gcm', this.key, nonce).setAAD(head);
  }

  close(bytes) {
    const records = [];
    for (let at = 0; at < bytes.length; at += 16384) {
      const part = bytes.subarray(at, at + 16384), head = u32(part.length), cipher = this.#next(createCipheriv, head);
      records.push(head, cipher.update(part), cipher.final(), cipher.getAuthTag());
    }
    return Buffer.concat(records);
  }

  /* Decrypts the complete records at the start of `bytes`. */
  open(bytes) {
    const parts = [];
    for (let at = 0; at + 4 <= bytes.length;) {
      const head = bytes.subarray(at, at + 4), end = at + 4 + head.readUInt32LE();
      if (end + 16 > bytes.length) break;
      const cipher = this.#next(createDecipheriv, head).setAuthTag(bytes.subarray(end, end + 16));
      parts.push(cipher.update(bytes.subarray(at + 4, end)), cipher.final());
      at = end + 16;
    }
    return Buffer.concat(parts);
  }
}

/* A frame for the rpc protocol. */
export const rpcFrame = (type, body = Buffer.alloc(0), { id = 1, length } = {}) =>
  Buffer.concat([u32(length ?? 9 + body.length), Buffer.from([type]), u64(id), body]);

/* Commands in the form in which a node forwards them to the leader. */
export function forwarded(commands, count = commands.length) {
  const text = (value, bytes = Buffer.isBuffer(value) ? value : Buffer.from(value)) => {
    const head = bytes.length < 256 ? Buffer.from([0xd9, bytes.length]) : bytes.length < 65536 ? Buffer.from([0xda, bytes.length >> 8, bytes.length & 255])
      : Buffer.from([0xdb, bytes.length >>> 24, bytes.length >> 16 & 255, bytes.length >> 8 & 255, bytes.length & 255]);
    return Buffer.concat([head, bytes]);
  };
  const sixteen = bytes => Buffer.concat([Buffer.from([0xc4, bytes.length]), bytes]);
  const number = value => { const bytes = Buffer.alloc(9); bytes[0] = 0xcf; bytes.writeBigUInt64BE(BigInt(value), 1); return bytes; };
  const bytes = commands.map(({ room, sender, body, senderId = randomBytes(16), id = randomBytes(16), unseen = 0, at = 0, retried = false }) =>
    Buffer.concat([Buffer.from([0x98]), text(room), text(sender), text(body), sixteen(senderId), sixteen(id), number(unseen), number(at), Buffer.from([retried ? 0xc3 : 0xc2])]));
  const noCredentials = Buffer.alloc(commands.length * (16 + 8));
  return Buffer.concat([u32(count), ...bytes, noCredentials]);
}

/* How libraft's own transport would begin, and one of its messages. */
export const raftPreamble = (id, address = '127.0.0.1:1') => {
  const padded = Buffer.alloc(Math.ceil((address.length + 1) / 8) * 8);
  padded.write(address);
  return Buffer.concat([u64(1), u64(id), u64(padded.length), padded]);
};
export const raftMessage = (type, words, headerLength = words.length * 8) => Buffer.concat([u64(type), u64(headerLength), ...words.map(u64)]);

/* A connection to the port. Records what it receives and how it ends. */
export class Caller {
  static async open(port) {
    const caller = new Caller(net.connect({ port, host: '127.0.0.1', noDelay: true }));
    await within('connection', new Promise((resolve, reject) => {
      caller.socket.once('connect', resolve);
      caller.socket.once('error', reject);
    }));
    return caller;
  }

  constructor(socket) {
    this.socket = socket;
    this.got = Buffer.alloc(0);
    this.isOver = false;
    socket.on('error', () => {});
    socket.on('data', part => { this.got = Buffer.concat([this.got, part]); this.look?.(); });
    this.closed = new Promise(resolve => socket.on('close', () => { this.isOver = true; this.look?.(); resolve(); }));
  }

  /* Sends bytes; encrypts them after the handshake. */
  say(bytes) {
    if (this.out) bytes = this.out.close(bytes);
    this.last = bytes;
    return new Promise(resolve => (this.socket.destroyed ? resolve() : this.socket.write(bytes, () => resolve())));
  }

  /* Waits for `size` bytes. Resolves to fewer if the connection ends. */
  async hear(size) {
    await within(`${size} bytes`, new Promise(resolve => {
      this.look = () => { if (this.got.length >= size || this.isOver) resolve(); };
      this.look();
    }));
    return this.got.subarray(0, size);
  }

  /* After the handshake: waits for the end, and decrypts everything received. */
  async answer() {
    await this.closed;
    return this.in.open(this.got.subarray(challengeSize));
  }

  over(ms = 5_000) { return within('end of the connection', this.closed, ms); }
  cut() { this.socket.destroy(); return this.closed; }

  /* Runs the handshake with this secret. Resolves to its messages, so that a test can
   * send them again. */
  async shake(secret, fields) {
    const first = hello(fields);
    await this.say(first);
    const challenge = Buffer.from(await this.hear(challengeSize));
    if (challenge.length < challengeSize) return { first, challenge, second: null };
    const isTheirs = proof(secret, 'sv2', first, challenge.subarray(0, 32)).equals(challenge.subarray(32));
    const second = proof(secret, 'cl2', first, challenge);
    await this.say(second);
    this.out = new Seal(proof(secret, 'kcl', first, challenge));
    this.in = new Seal(proof(secret, 'ksv', first, challenge));
    return { first, challenge, second, isTheirs };
  }
}
