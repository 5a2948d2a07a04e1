// HTTP for tests: requests that keep all headers as given, and raw bytes on a socket.
import assert from 'node:assert/strict';
import http from 'node:http';
import net from 'node:net';
import { deadline, within } from './wait.mjs';

// As from Node.js 20 on. Otherwise "localhost" may mean only ::1.
net.setDefaultAutoSelectFamily(true);

/* Sends a request on its own connection, or on one of `agent`. Resolves to
 * {status, headers, text, bytes}. */
export function request(url, { method = 'GET', headers = {}, body, localAddress, agent = false, ms = 15_000 } = {}) {
  return within(`answer to ${method} ${url}`, new Promise((resolve, reject) => {
    const outgoing = http.request(url, { method, headers, localAddress, agent }, answer => {
      const parts = [];
      answer.on('data', part => parts.push(part));
      answer.on('error', reject);
      answer.on('end', () => {
        const bytes = Buffer.concat(parts);
        resolve({ status: answer.statusCode, headers: answer.headers, rawHeaders: answer.rawHeaders,
                  bytes, text: bytes.toString() });
      });
    });
    outgoing.on('error', reject);
    outgoing.end(body);
  }), ms);
}

export async function json(url, options) {
  const answer = await request(url, options);
  return { ...answer, value: JSON.parse(answer.text) };
}

export const post = (url, body, headers = {}) =>
  request(url, { method: 'POST', body, headers: { 'content-length': Buffer.byteLength(body), ...headers } });

export const postJson = (url, value, headers = {}) =>
  post(url, typeof value === 'string' ? value : JSON.stringify(value),
       { 'content-type': 'application/json', ...headers });

export const postForm = (url, fields, headers = {}) =>
  post(url, new URLSearchParams(fields).toString(),
       { 'content-type': 'application/x-www-form-urlencoded', ...headers });

/* Sends bytes on a new connection and reads until the server closes it, or until `enough(text)` is
 * true. Resolves to {text, bytes, closed}. */
export function raw(port, bytes, { host = '127.0.0.1', ms = 5_000, enough = () => false, end = false } = {}) {
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, host);
    const parts = [];
    let timer;
    const finish = closed => {
      clearTimeout(timer);
      socket.destroy();
      const all = Buffer.concat(parts);
      resolve({ text: all.toString('latin1'), bytes: all, closed });
    };
    timer = setTimeout(() => finish(false), deadline(ms));
    socket.on('connect', () => {
      socket.write(bytes);
      if (end) socket.end();
    });
    socket.on('data', part => {
      parts.push(part);
      if (enough(Buffer.concat(parts).toString('latin1'))) finish(false);
    });
    // A reset after an answer is still a closed connection.
    socket.on('error', error => (socket.connecting ? reject(error) : finish(true)));
    socket.on('close', () => finish(true));
  });
}

/* Counts the responses in `text`. A response may start in the middle of a line, after the
 * previous body. */
export const responses = text => (text.match(/HTTP\/1\.[01] \d{3} /g) ?? []).length;
export const statusOf = text => Number(/^HTTP\/1\.[01] (\d{3}) /.exec(text)?.[1] ?? 0);

/* Turns the cookies that an answer sets into a Cookie header. */
export function cookieOf(answer, before = '') {
  const jar = new Map(before.split('; ').filter(Boolean).map(pair => pair.split(/=(.*)/s).slice(0, 2)));
  for (const line of answer.headers['set-cookie'] ?? []) {
    const [name, value] = line.split(';')[0].split(/=(.*)/s);
    jar.set(name, value);
  }
  return [...jar].map(([name, value]) => `${name}=${value}`).join('; ');
}

/* Checks that an API's answer is an error with this status: a code, which may be given as `word`,
 * and a sentence. */
export function assertError(answer, status, word) {
  assert.equal(answer.status, status, answer.text);
  const value = JSON.parse(answer.text);
  if (word) assert.equal(value.error, word);
  assert.match(value.error, /^[a-z0-9_]+$/);
  assert.match(value.message, /^['@A-Z].*[.?!]$/s, value.message);
}
