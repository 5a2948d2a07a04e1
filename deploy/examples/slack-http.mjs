// Passes Live Tea's events to a Slack app that takes them over HTTP instead of Socket Mode.
//
//   npm install ws
//   node --env-file=app.env slack-http.mjs http://127.0.0.1:3000/slack/events
//
// It needs SLACK_API_URL, SLACK_APP_TOKEN, and the same SLACK_SIGNING_SECRET as the app. It posts
// one event at a time, and acknowledges an event only after the app has accepted it. So it stores
// nothing: after each new connection, Live Tea repeats the events that it still owes the app.
import { createHmac } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import WebSocket from 'ws';

const REQUEST_MS = 10_000; // for a response of the chat or the app
const RETRY_MS = 1000;
const SILENCE_MS = 30_000; // the chat pings every ten seconds
const QUEUE_MS = 60_000; // that an event may wait here; the bridge then reconnects
const TRIES = 3; // for an event on which the app fails
const REMEMBERED_IDS = 10_000;
const APP_IS_DOWN = [502, 503, 504]; // from a proxy in front of the app
const TOKEN_IS_BAD = ['invalid_auth', 'not_authed', 'not_allowed_token_type', 'token_revoked'];

/** @typedef {{ envelope_id: string, payload: { event_id: string } }} Envelope */

/**
 * @param {string} message
 * @returns {never}
 */
function stop(message) {
  console.error(`slack-http.mjs: ${message}`);
  process.exit(1);
}

let lastLine = '';

/**
 * Prints a line, unless it repeats the previous one.
 * @param {string} line
 */
function log(line) {
  if (line !== lastLine) console.log(line);
  lastLine = line;
}

/** @param {any} error From fetch, which keeps the reason in `cause`. */
const reasonOf = error => error.cause?.message || error.cause?.code || error.message;

/** @param {string} name */
const setting = name => process.env[name] || stop(`set ${name}`);

/**
 * @param {string} text
 * @param {string} name
 */
function httpUrl(text, name) {
  if (!/^https?:\/\//.test(text) || !URL.canParse(text))
    stop(`${name} must be a URL that begins with http:// or https://`);
  return text;
}

const appUrl = httpUrl(process.argv[2] ?? '', "the argument, which is the app's address,");
const apiUrl = httpUrl(setting('SLACK_API_URL'), 'SLACK_API_URL').replace(/\/?$/, '/');
const token = setting('SLACK_APP_TOKEN');
const secret = setting('SLACK_SIGNING_SECRET');

/**
 * The ids of the newest events that the app has accepted. A node's failure can repeat them.
 * @type {Set<string>}
 */
const accepted = new Set();

/**
 * Posts an event with Slack's signature. Resolves to the status of the response.
 * @param {string} body
 * @param {number} failures How often the app has failed on this event.
 */
async function post(body, failures) {
  const time = String(Math.floor(Date.now() / 1000));
  const signature = createHmac('sha256', secret).update(`v0:${time}:${body}`).digest('hex');
  const response = await fetch(appUrl, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      'x-slack-request-timestamp': time,
      'x-slack-signature': `v0=${signature}`,
      ...(failures > 0 && { 'x-slack-retry-num': String(failures) }),
    },
    body,
    redirect: 'manual',
    signal: AbortSignal.timeout(REQUEST_MS),
  });
  await response.body?.cancel();
  return response.status;
}

/**
 * Posts an event once. The result is 'away' if the app would take no other event either.
 * @param {Envelope['payload']} event
 * @param {number} failures
 * @returns {Promise<'accepted' | 'declined' | 'failed' | 'away'>}
 */
async function offer(event, failures) {
  let status;
  try {
    status = await post(JSON.stringify(event), failures);
  } catch (error) {
    log(`The app does not respond: ${reasonOf(error)}`);
    return error instanceof Error && error.name === 'TimeoutError' ? 'failed' : 'away';
  }
  if (status < 300) return 'accepted';
  if (status === 401) {
    log('The app responds with status 401. Give it the same SLACK_SIGNING_SECRET.');
    return 'away';
  }
  log(`The app responds to event ${event.event_id} with status ${status}`);
  if (APP_IS_DOWN.includes(status)) return 'away';
  return status < 500 ? 'declined' : 'failed';
}

/**
 * Offers an event until the app accepts it. Skips an event that the app declines or keeps failing
 * on, because that event would hold up all later ones.
 * @param {WebSocket} socket
 * @param {Envelope} envelope
 * @param {number} deadline In milliseconds, as from performance.now.
 */
async function forward(socket, { envelope_id, payload }, deadline) {
  let failures = 0;
  while (!accepted.has(payload.event_id)) {
    if (performance.now() > deadline) socket.terminate();
    if (socket.readyState !== WebSocket.OPEN) return;
    const result = await offer(payload, failures);
    if (result === 'failed') failures++;
    if (result === 'declined' || failures === TRIES) return log(`Skipped ${payload.event_id}`);
    if (result === 'accepted') accepted.add(payload.event_id);
    else await sleep(RETRY_MS);
  }
  socket.send(JSON.stringify({ envelope_id }));
  const [oldest] = accepted;
  if (accepted.size > REMEMBERED_IDS) accepted.delete(oldest);
}

/** @returns {Promise<string>} */
async function socketUrl() {
  const response = await fetch(`${apiUrl}apps.connections.open`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(REQUEST_MS),
  });
  /** @type {any} */
  const answer = await response.json().catch(() => null);
  if (answer?.ok) return answer.url;
  if (TOKEN_IS_BAD.includes(answer?.error)) stop(`SLACK_APP_TOKEN is refused: ${answer.error}`);
  throw new Error(answer?.error ?? `status ${response.status} from ${apiUrl}`);
}

/** Forwards the events of one connection. Resolves when the connection has ended. */
async function relay() {
  const socket = new WebSocket(await socketUrl());
  const silence = setTimeout(() => socket.terminate(), SILENCE_MS);
  let queue = Promise.resolve();
  socket.on('ping', () => silence.refresh());
  socket.on('error', error => log(`The connection to the chat failed: ${error.message}`));
  socket.on('message', text => {
    const frame = JSON.parse(String(text));
    const deadline = performance.now() + QUEUE_MS;
    if (frame.type === 'hello') log('Connected');
    if (frame.type === 'events_api') queue = queue.then(() => forward(socket, frame, deadline));
  });
  await new Promise(resolve => socket.on('close', resolve));
  log('Disconnected');
  clearTimeout(silence);
  await queue;
}

for (;;) {
  await relay().catch(error => log(`Cannot connect to the chat: ${reasonOf(error)}`));
  await sleep(RETRY_MS);
}
