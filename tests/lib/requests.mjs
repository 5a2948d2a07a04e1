// Requests that must succeed, for tests that set up a history.
import assert from 'node:assert/strict';
import { request } from './http.mjs';
import { until } from './wait.mjs';

/* Asks /api/rooms/ and `where`, as the bot with this token if there is one. Resolves to the answer
 * with its `value`. Repeats the request while the node says that it did nothing yet. */
export function askRoom(node, method, where, { body, token } = {}) {
  const sent = body === undefined ? undefined : JSON.stringify(body);
  const headers = {
    ...(sent === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(sent) }),
    ...(token ? { authorization: `Bearer ${token}` } : {}) };
  return until(`${node.name} takes ${method} ${where}`, async () => {
    const answer = await request(`${node.url}/api/rooms/${encodeURI(where)}`, { method, body: sent, headers });
    return answer.status === 503 ? null : { ...answer, value: JSON.parse(answer.text) };
  });
}

/* The same for a request that must succeed. Resolves to its `value`. */
export async function mustAskRoom(...question) {
  const { status, text, value } = await askRoom(...question);
  assert.ok(status === 200 || status === 201, `${question[1]} ${question[2]}: ${status} ${text}`);
  return value;
}

/* Waits for a run of the program, which must succeed. Resolves to its output. */
export async function outputOf(running) {
  const { code, out, err } = await running;
  assert.equal(code, 0, out + err);
  return out.trim();
}
