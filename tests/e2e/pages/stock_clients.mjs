// assets/connection/overrides.js relies on private parts of the stock clients. These tests run it
// with the clients that the build serves, and fail if an upgrade removes such a part or stops using
// it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import vm from 'node:vm';
import zlib from 'node:zlib';

const read = path => fs.readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const stock = name => read(`node_modules/${name}/priv/static/${name}.min.js`);
const liveViewSource = stock('phoenix_live_view');

/* Loads the clients and the overrides into a page that has no elements and no network. */
function load() {
  const sockets = [], timers = [], storage = { getItem: () => null, setItem() {} };
  class WebSocket {
    readyState = 0;
    constructor(url) { sockets.push(Object.assign(this, { url })); }
    send() {}
    close() { this.readyState = 3; }
  }
  const page = vm.createContext({
    Blob, DecompressionStream, Response, URL, WebSocket,
    addEventListener() {},
    clearTimeout() {},
    document: { addEventListener() {}, createElement: () => ({}), querySelector: () => null },
    localStorage: storage,
    location: { protocol: 'http:', host: 'one.test', href: 'http://one.test/lobby', pathname: '/lobby' },
    reportError: assert.ifError,
    sessionStorage: storage,
    setTimeout: (callback, ms) => timers.push(ms),
  });
  const run = source => vm.runInContext(source, page);
  run('var window = globalThis, self = globalThis');
  run(stock('phoenix'));
  run(liveViewSource);
  run(read('assets/connection/overrides.js').replace(/^export const /gm, 'var ').replace(/^export /gm, ''));
  const live = run('new LiveView.LiveSocket("/live", Phoenix.Socket, {})');
  return { page, live, socket: live.socket, sockets, timers };
}

test('the four functions that are replaced exist', () => {
  const { page, live, socket } = load();
  const functions = () => [socket.decode, page.Phoenix.Channel.prototype.push, live.reloadWithJitter, live.redirect];
  const before = functions();
  assert.deepEqual(before.map(one => typeof one), Array(4).fill('function'));
  page.overrideClients(live);
  for (const [i, one] of functions().entries()) assert.notEqual(one, before[i]);
});

test('the socket reads a frame in gzip, before the frames after it', async () => {
  const { page, live, socket, sockets } = load(), events = [];
  const frame = event => JSON.stringify([null, null, 'say', event, {}]);
  page.overrideClients(live);
  socket.connect();
  await new Promise(resolve => {
    socket.onMessage(({ event }) => events.push(event) === 2 && resolve());
    sockets[0].onmessage({ data: zlib.gzipSync(frame('first')) });
    sockets[0].onmessage({ data: frame('second') });
  });
  assert.deepEqual(events, ['first', 'second']);
});

test('an unanswered patch waits for the next join, and an answered one does not', () => {
  const { page, live, socket } = load(), channel = socket.channel('lv:lt');
  let reloads = 0;
  live.reloadWithJitter = () => reloads++;
  page.overrideClients(live);
  channel.join();
  const request = channel.push('live_patch', {});
  channel.pushBuffer.length = 0; // as if it was sent
  live.reloadWithJitter({});
  assert.deepEqual([reloads, ...channel.pushBuffer], [0, request]);

  channel.joinPush.trigger('ok', {});
  assert.equal(channel.pushBuffer.length, 0, 'the join has sent it');
  request.trigger('ok', {});
  live.setPendingLink('/shop');
  live.reloadWithJitter({});
  assert.equal(reloads, 1);
});

test('a join gets its further members, and an outdated one is not sent', () => {
  const { page, socket, sockets } = load(), sent = [];
  page.addToJoins(socket, () => ({ resume: 'token' }));
  socket.connect();
  socket.channel('say').join().resend(1000);
  Object.assign(sockets[0], { readyState: 1, send: frame => sent.push(JSON.parse(frame)) });
  sockets[0].onopen();
  assert.deepEqual(sent.map(frame => frame.slice(2)), [['say', 'phx_join', { resume: 'token' }]]);
});

test('a redirect drops the fragment', () => {
  const { page, live } = load();
  page.overrideClients(live);
  live.redirect('/shop#latest');
  assert.equal(page.location.href, '/shop');
});

test('the socket follows its URL and its heartbeat, and shows its connection', () => {
  const { page, socket, sockets, timers } = load();
  page.connectNextTo(socket, 'https://two.test');
  page.setHeartbeatMs(socket, 4321);
  socket.connect();
  assert.match(sockets[0].url, /^wss:\/\/two\.test\/live\/websocket\?/);
  assert.equal(page.connectionOf(socket), sockets[0]);
  sockets[0].readyState = 1;
  sockets[0].onopen();
  assert.ok(timers.includes(4321));
  assert.equal(page.isClosedOnPurpose(socket), false);
  socket.disconnect();
  assert.equal(page.isClosedOnPurpose(socket), true);
});

test('a late heartbeat closes the connection only if no other frame has arrived', () => {
  const { page, live, socket, sockets } = load();
  page.overrideClients(live);
  socket.connect();
  sockets[0].readyState = 1;
  sockets[0].onopen();
  socket.sendHeartbeat();
  sockets[0].onmessage({ data: JSON.stringify([null, null, 'say', 'notice', {}]) });
  socket.heartbeatTimeout();
  assert.equal(sockets[0].readyState, 1);
  socket.sendHeartbeat();
  socket.heartbeatTimeout();
  assert.equal(sockets[0].readyState, 3);
});

test('the client shows a pending link and its place in the history', () => {
  const { page, live } = load();
  assert.equal(page.historyPosition(live), 0);
  assert.equal(page.hasPendingLink(live), false);
  live.setPendingLink('/shop');
  assert.equal(page.hasPendingLink(live), true);
});

// A view needs a real page, so these are only found in the text. Browser tests run them.
test('views call the replaced functions, and write the history that we imitate', () => {
  for (const use of [/liveSocket\.reloadWithJitter\(this\)/, /liveSocket\.redirect\(window\.location\.href/,
    /pushWithReply\(\w+,"live_patch"/, /channel\.push\(/, /this\.href&&\w+\(this\.href\)/,
    /\{type:"patch",id:[\w.]+,position:this\.currentHistoryPosition\}/]) {
    assert.ok(use.test(liveViewSource), `the client has ${use}`);
  }
});
