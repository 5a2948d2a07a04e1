// Signs administrators' requests, independently of src/base/signature.h, for tests that change a
// request, delay it or send it again.
import { createHash, createHmac } from 'node:crypto';
import { request } from './http.mjs';

const framed = part => {
  const bytes = Buffer.from(part);
  const length = Buffer.alloc(4);
  length.writeUInt32LE(bytes.length);
  return Buffer.concat([length, bytes]);
};

/* The value of the Authorization header. `secret` is a line of the secret's file. */
export function sign(secret, { method, target, body = '', node, address, nonce }) {
  const key = createHmac('sha256', secret).update('livetea admin request').digest();
  const sum = createHash('sha256').update(body).digest();
  const proof = createHmac('sha256', key).update(Buffer.concat([method, target, sum, node, address, nonce].map(framed))).digest('hex');
  return `Livetea node="${node}", address="${address}", nonce="${nonce}", proof="${proof}"`;
}

/* Gets a nonce from this node, as anybody can. */
export async function nonceOf(url) {
  return (await request(`${url}/api/cluster/backup`)).headers['x-livetea-nonce'];
}
