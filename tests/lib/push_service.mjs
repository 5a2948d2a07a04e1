/* A stand-in for a browser's push service, on loopback. It checks each request as a real service
 * would (RFC 8030, 8291, 8292), and decrypts it with npm's http_ece, as the browser would.
 *
 *   const service = await PushService.start();    // nodes need ...pushArgs(service)
 *   const device = service.subscribe(key);        // the key of GET /api/me/push
 *   PUT /api/me/push with device.subscription
 *   const { notification } = (await device.next()).payload;
 */
import assert from 'node:assert/strict';
import { createECDH, createPublicKey, randomBytes, verify } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import ece from 'http_ece';
import { until } from './wait.mjs';

export const CONTACT = 'mailto:admin@example.com';
const BODY_MAX = 2048; // bytes; services take 4096, but Firefox on Android takes less
const DAY_S = 24 * 3600;

/** The settings that let a node send to these stand-ins, and to nothing else. */
export const pushArgs = (...services) =>
  ['--push-contact', CONTACT, '--push-hosts', services.map(service => service.origin).join(',')];

class Refusal extends Error {
  constructor(status, reason) {
    super(reason);
    this.status = status;
  }
}

function demand(condition, status, reason) {
  if (!condition) throw new Refusal(status, reason);
}

const bytesOf = text => Buffer.from(text, 'base64url');

function checkRequest({ method, headers }, body) {
  demand(method === 'POST', 405, `the method is ${method}`);
  demand(/^\d+$/.test(headers.ttl ?? ''), 400, 'TTL is missing or invalid');
  demand(/^(very-low|low|normal|high)$/.test(headers.urgency ?? 'normal'), 400, 'invalid Urgency');
  demand(/^[\w-]{1,32}$/.test(headers.topic ?? 'none'), 400, 'invalid Topic');
  demand(headers['content-encoding'] === 'aes128gcm', 400, 'Content-Encoding is not aes128gcm');
  demand(headers['content-length'] === String(body.length), 411, 'Content-Length is missing');
  demand(body.length <= BODY_MAX, 413, `the body has ${body.length} bytes`);
  demand(body[20] === 65 && body.readUInt32BE(16) > body.length - 86, 400,
    'the body is not one record with the sender\'s key');
}

/* Returns the token's claims and its key. */
function readToken(authorization) {
  const match = /^vapid t=([\w-]+)\.([\w-]+)\.([\w-]+), ?k=([\w-]{87})$/.exec(authorization ?? '');
  demand(match, 401, 'Authorization is missing or invalid');
  const [, head, claims, signature, k] = match, point = bytesOf(k);
  const key = createPublicKey({
    format: 'jwk',
    key: {
      kty: 'EC', crv: 'P-256',
      x: point.subarray(1, 33).toString('base64url'), y: point.subarray(33).toString('base64url'),
    },
  });
  demand(JSON.parse(bytesOf(head)).alg === 'ES256', 403, 'the token is not ES256');
  demand(verify('sha256', Buffer.from(`${head}.${claims}`), { key, dsaEncoding: 'ieee-p1363' },
    bytesOf(signature)), 403, 'the token\'s signature is wrong');
  return { ...JSON.parse(bytesOf(claims)), k };
}

/** One browser's subscription. */
class Device {
  /** Each valid request: { payload, text, size, headers, claims, status, at }. `at` is Date.now(). */
  requests = [];
  /** Those of them that were answered with 2xx. */
  pushes = [];
  #answers = [];
  #taken = 0;

  constructor(service, key, path, keys) {
    Object.assign(this, { service, key, path, keys, auth: randomBytes(16) });
    /** The body for PUT /api/me/push, without `origin`. */
    this.subscription = {
      endpoint: service.origin + path,
      p256dh: keys.getPublicKey('base64url'),
      auth: this.auth.toString('base64url'),
    };
  }

  /** Sets the answers to the next requests: a status, { status, headers, body } or 'hang'. Then 201. */
  answer(...answers) {
    this.#answers = answers;
  }

  nextAnswer() {
    const answer = this.#answers.shift() ?? 201;
    return typeof answer === 'object' ? answer : { status: answer };
  }

  /** Waits for the oldest push that this method has not returned yet. */
  async next(ms = 10_000) {
    const place = this.#taken++;
    await until('a push arrives', () => this.pushes[place] ?? this.service.faults.length > 0, ms, 10);
    assert.deepEqual(this.service.faults, []);
    return this.pushes[place];
  }
}

export class PushService {
  /** Why requests were refused. Stays empty while the sender keeps the rules. */
  faults = [];
  /** The numbers of connections and of requests, valid or not. */
  connections = 0;
  count = 0;
  /** While true, no request gets an answer. */
  hangs = false;
  /** For loads: only every n-th request is decrypted. The others have no `payload` and `text`. */
  decryptsEvery = 1;
  /** How far the sender's clock is shifted. */
  aheadMs = 0;
  #devices = new Map();
  #tokens = new Map();
  #onceOnly = new Set();
  #server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    const chunks = [];
    request.on('data', chunk => chunks.push(chunk));
    request.on('end', () => this.#respond(request, Buffer.concat(chunks), response));
  });

  static async start() {
    const service = new PushService();
    service.#server.on('connection', () => service.connections++);
    await once(service.#server.listen(0, '127.0.0.1'), 'listening');
    service.port = service.#server.address().port;
    service.origin = `http://127.0.0.1:${service.port}`;
    return service;
  }

  /** Like pushManager.subscribe. `key` is the sender's public key, in base64url. `query` ends the
   * endpoint. Devices may share their `keys`, an ECDH object. */
  subscribe(key, { query = '', keys } = {}) {
    if (!keys) (keys = createECDH('prime256v1')).generateKeys();
    const path = `/push/${randomBytes(18).toString('base64url')}${query}`;
    this.#devices.set(path, new Device(this, key, path, keys));
    return this.#devices.get(path);
  }

  async stop() {
    this.#server.close();
    this.#server.closeAllConnections();
    await once(this.#server, 'close');
  }

  #checkToken(authorization, device) {
    if (!this.#tokens.has(authorization)) this.#tokens.set(authorization, readToken(authorization));
    const claims = this.#tokens.get(authorization), left = claims.exp - (Date.now() + this.aheadMs) / 1000;
    demand(claims.k === device.key, 403, 'k is not the key that subscribed');
    demand(claims.aud === this.origin, 403, `aud is ${claims.aud}`);
    demand(Number.isInteger(claims.exp) && left > 0 && left <= DAY_S, 403, `exp is ${claims.exp}`);
    demand(/^(mailto:.+@|https:\/\/)[^/]+\.[^/]+/.test(claims.sub ?? ''), 403, `sub is ${claims.sub}`);
    return claims;
  }

  #read(request, body, device) {
    demand(device, 404, `no subscription has the path ${request.url}`);
    checkRequest(request, body);
    const { headers } = request, claims = this.#checkToken(headers.authorization, device);
    for (const part of [body.toString('hex', 0, 16), body.toString('hex', 21, 86)]) {
      demand(!this.#onceOnly.has(part), 400, 'the salt or the sender\'s key was used before');
      this.#onceOnly.add(part);
    }
    const push = { size: body.length, headers, claims, at: Date.now() };
    if (this.count % this.decryptsEvery !== 0) return push;
    const plain = ece.decrypt(body, { version: 'aes128gcm', privateKey: device.keys, authSecret: device.auth });
    const text = new TextDecoder('utf-8', { fatal: true }).decode(plain);
    return { ...push, text, payload: JSON.parse(text) };
  }

  #respond(request, body, response) {
    const device = this.#devices.get(request.url);
    let push;
    this.count++;
    try {
      push = this.#read(request, body, device);
    } catch (error) {
      this.faults.push(error.message);
      response.writeHead(error.status ?? 400).end();
      return;
    }
    const { status, headers, body: reason = '' } = this.hangs ? { status: 'hang' } : device.nextAnswer();
    push.status = status;
    device.requests.push(push);
    if (status === 'hang') return;
    if (status < 300) device.pushes.push(push);
    response.writeHead(status, { 'Content-Length': Buffer.byteLength(reason), ...headers }).end(reason);
  }
}
