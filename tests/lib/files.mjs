// Uploads, sends and downloads files, and makes sample pictures.
//
//   const { files } = await sendFiles(node, 'lobby', { 'tea.png': png(40, 30) }, { token });
//   const { bytes } = await download(node, files[0].url, { token });
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import zlib from 'node:zlib';
import { request } from './http.mjs';
import { ask, must } from './team.mjs';
import { until } from './wait.mjs';

export const PIECE = 512 * 1024;

const bearer = token => (token ? { authorization: `Bearer ${token}` } : {});

/* Sends bytes once. Resolves to the answer with its `value`. */
export async function transfer(node, what, bytes, { token, headers = {}, ...options } = {}) {
  const [method, where] = what.split(' ');
  const length = headers['transfer-encoding'] ? {} : { 'content-length': Buffer.byteLength(bytes) };
  const answer = await request(node.url + where, { method, body: bytes, ms: 60_000, ...options,
    headers: { ...length, ...bearer(token), ...headers } });
  return { ...answer, value: answer.headers['content-type']?.startsWith('application/json') ? JSON.parse(answer.text) : null };
}

/* Uploads a whole file, once a new cluster takes it. Resolves to {upload, name, size, type}. */
export async function upload(node, name, bytes, options) {
  const answer = await until(`${name} is taken`, async () => {
    const one = await transfer(node, `POST /api/uploads?name=${encodeURIComponent(name)}`, bytes, options);
    return one.status === 503 ? null : one;
  }, 20_000, 100);
  assert.equal(answer.status, 201, answer.text);
  return answer.value;
}

/* Sends a message with the tokens of uploads. Resolves to the answer. */
export const send = (node, room, files, { token, ...members } = {}) =>
  ask(node, `POST /api/rooms/${room}/messages`, token, { id: randomUUID(), files, ...(token ? {} : { sender: 'tester' }), ...members });

/* Uploads {name: bytes} and sends them. Resolves to the message as the API shows it. */
export async function sendFiles(node, room, contents, options = {}) {
  const files = [];
  for (const [name, bytes] of Object.entries(contents)) files.push((await upload(node, name, bytes, { token: options.token })).upload);
  const sent = await send(node, room, files, options);
  assert.equal(sent.status, 201, sent.text);
  return must(node, `GET /api/rooms/${room}/messages/${sent.value.number}`, options.token);
}

/* Resolves to {status, headers, bytes}. */
export const download = (node, url, { token, headers = {}, ...options } = {}) =>
  request(node.url + url, { ms: 60_000, ...options, headers: { ...bearer(token), ...headers } });

const be = (value, size) => Buffer.from(value.toString(16).padStart(2 * size, '0'), 'hex');

function crc32(bytes) {
  const packed = zlib.gzipSync(bytes, { level: 0 });
  return packed.readUInt32LE(packed.length - 8);
}

/* A PNG in one colour. It has one bit a pixel, so huge ones are cheap. */
export function png(width, height, colour = [40, 120, 200]) {
  const chunk = (type, ...parts) => {
    const body = Buffer.concat([Buffer.from(type), ...parts]);
    return Buffer.concat([be(body.length - 4, 4), body, be(crc32(body), 4)]);
  };
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'),
    chunk('IHDR', be(width, 4), be(height, 4), Buffer.from([1, 3, 0, 0, 0])), chunk('PLTE', Buffer.from(colour)),
    chunk('IDAT', zlib.deflateSync(Buffer.alloc(height * (1 + Math.ceil(width / 8))))), chunk('IEND')]);
}

/* A grey JPEG that browsers decode. `orientation` is EXIF's: 6 turns it to the right. */
export function jpeg(width, height, { orientation } = {}) {
  const hex = text => Buffer.from(text.replaceAll(' ', ''), 'hex');
  const segment = (marker, ...parts) => Buffer.concat([be(0xff00 + marker, 2), be(Buffer.concat(parts).length + 2, 2), ...parts]);
  const onlyZero = table => segment(0xc4, Buffer.from([table, 1]), Buffer.alloc(16));
  const exif = orientation ? [segment(0xe1, Buffer.from('Exif\0\0MM'), hex('002a 00000008 0001 0112 0003 00000001'), be(orientation, 2), Buffer.alloc(6))] : [];
  const blocks = Math.ceil(width / 8) * Math.ceil(height / 8); // two bits each
  return Buffer.concat([hex('ffd8'), ...exif, segment(0xdb, hex('00'), Buffer.alloc(64, 1)),
    segment(0xc0, hex('08'), be(height, 2), be(width, 2), hex('01 011100')), onlyZero(0x00), onlyZero(0x10),
    segment(0xda, hex('01 0100 003f00')), Buffer.alloc(Math.ceil(blocks / 4)), hex('ffd9')]);
}
