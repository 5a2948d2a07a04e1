// Pages, long polls and `tail` leave a node that cannot serve them, and stay if no other can.
// The nodes run on machines of their own, whose network fails. `scripts/bench failover` times it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { secure } from '../../lib/authority.mjs';
import { program, top } from '../../lib/cluster.mjs';
import { png, sample, Sender } from '../../lib/file_sender.mjs';
import { assertError, json, request } from '../../lib/http.mjs';
import { apart, Network, problem } from '../../lib/network.mjs';
import { onlyInAll, onlyInRelease } from '../../lib/scope.mjs';
import { must, tokenOf } from '../../lib/team.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const ways = {
  'directly': {},
  'behind Caddy with one name': { hasCaddy: true },
  'behind Caddy with a name for each machine': { hasCaddy: true, hasMachineNames: true },
};

/* Starts a network for the tests of a suite, and repairs it after each. */
function useNetwork(options) {
  const world = { tabs: [], programs: [] };
  before(async () => {
    world.network = await Network.start(options);
    if (options.hasAccounts) await tokenOf(world.network, 'Ola');
  }, limit);
  afterEach(async () => {
    for (const tab of world.tabs.splice(0)) await tab.context.close();
    for (const child of world.programs.splice(0)) {
      if (child.exitCode === null) process.kill(-child.pid);
    }
    await world.network.heal();
  }, limit);
  after(() => world.network?.down(), limit);
  return world;
}

/* Opens the lobby, and waits for the first pong: only then does the page time its node. */
async function visit({ network, tabs }, kind) {
  const tab = await network.visit(network.nodes[0], '/lobby', { name: 'Kari', kind });
  tabs.push(tab);
  await tab.mark();
  await until('the first pong', () => tab.received.some(frame => frame[2] === 'phoenix'));
  return [tab, await until('the page names its node', () => network.nodeOf(tab))];
}

let count = 0;
async function write(network, node) {
  const text = `message ${++count}`;
  await must(node, 'POST /api/rooms/lobby/messages', await tokenOf(network, 'Ola'), { text });
  return text;
}

/* Keeps the client from closing the socket, and from trying again: only a search can move it. */
const stopTimers = tab => tab.page.evaluate(() => {
  window.liveSocket.socket.heartbeatTimeout = () => {};
  window.liveSocket.socket.reconnectTimer.callback = () => {};
});

const isStranded = tab => tab.received.findLast(frame => frame[3] === 'stranded')?.[4].stranded;

function pageTests(way, kind) {
  const { hasCaddy, hasMachineNames } = ways[way], canChoose = !hasCaddy || hasMachineNames;
  const world = useNetwork({ hasAccounts: true, ...ways[way] });
  // With one name, only Chromium tries the next address soon.
  const faults = canChoose ? ['silence', 'freeze', 'cutOff']
    : ['freeze', ...kind === 'chromium' ? ['silence'] : []];

  for (const fault of faults) {
    const scope = hasMachineNames && fault !== 'silence' ? onlyInRelease : {};
    test(`P10: after ${fault}, a page moves with its message and draft`, { ...limit, ...scope }, async () => {
      const [tab, node] = await visit(world, kind), text = `after ${fault}`;
      await stopTimers(tab);
      node[fault]();
      await tab.type(`${text}\na draft`);
      await tab.sees(text);
      assert.notEqual(await world.network.nodeOf(tab), node);
      assert.equal((await tab.texts()).filter(one => one === text).length, 1);
      assert.equal(await tab.text, 'a draft');
      await tab.assertSamePage();
    });
  }

  test(`P10: after ${faults.at(-1)}, a page that only reads moves`, limit, async () => {
    const [tab, node] = await visit(world, kind);
    await stopTimers(tab);
    node[faults.at(-1)]();
    await tab.sees(await write(world.network, node.peers[0]));
    await tab.assertSamePage();
  });

  test('an upload goes along, and its picture loads', limit, async () => {
    const [tab, node] = await visit(world, kind), kari = new Sender(tab);
    await kari.choose(sample('shot.png', png(64, 48), 'image/png'));
    // The node fails once it has given its ticket. Only the move ends the request for the bytes.
    await tab.page.exposeFunction('fail', () => node[canChoose ? 'silence' : 'freeze']());
    await tab.page.evaluate(async () => {
      const { Upload } = await window.livetea.rare('upload'), { put } = Upload.prototype;
      Upload.PATIENCE_MS = 3_600_000;
      Upload.prototype.put = async function (...given) {
        Upload.prototype.put = put;
        await window.fail();
        return put.apply(this, given);
      };
    });
    await kari.enter('with a picture');
    await until('the picture is shown', () => tab.page.evaluate(
      () => document.querySelector('#messages .files img')?.naturalWidth > 0), 20_000);
    await tab.assertSamePage();
  });

  test('after all nodes were down, the search finds the first majority that is back', limit, async () => {
    const { network } = world, [tab, node] = await visit(world, kind);
    await stopTimers(tab);
    await Promise.all(network.nodes.map(one => one.kill()));
    await tab.page.locator('.strip.lost').waitFor();
    for (const peer of node.peers) peer.start();
    await until('the page is there', async () => node.peers.includes(await network.nodeOf(tab)), 20_000);
    await tab.assertSamePage();
  });

  test('without a quorum, a page stays and reads', limit, async () => {
    const { network } = world, [tab, node] = await visit(world, kind);
    const text = await write(network, node), { length } = await tab.sockets();
    // If its own node went first, the others would keep a quorum, and the page would move.
    for (const one of [...network.nodes.filter(other => other !== node), node]) one.cutOff();
    await until('the node is stranded', () => isStranded(tab));
    await pause(2000);
    assert.equal((await tab.sockets()).length, length);
    await tab.sees(text);
    await network.heal();
    await tab.say('again');
  });

  if (!hasCaddy) return;
  test('a probe ends its connection, so browsers are kept from HTTP/3', limit, async () => {
    const [node] = world.network.nodes;
    const { headers } = await secure(`${node.site}/readyz`,
      { address: node.host, rejectUnauthorized: false, headers: { connection: 'keep-alive' } });
    assert.deepEqual([headers.connection, headers['alt-svc']], ['close', 'clear']);
  });

  if (!hasMachineNames) return;
  test("a machine's name serves no pages, and nothing for administrators", limit, async () => {
    const { name, nodes: [node] } = world.network;
    for (const where of ['/lobby', '/-/sign-in', '/status', '/metrics', '/api/events']) {
      const { status, headers } = await secure(`https://${node.name}.${name}${where}`,
        { address: node.host, rejectUnauthorized: false });
      assert.deepEqual([status, headers.location], [302, `https://${name}${where}`]);
    }
  });
}

function programTests() {
  const world = useNetwork({});

  function follow(file, args, env) {
    const child = spawn(file, args, { env: { ...process.env, ...env }, detached: true });
    world.programs.push(Object.assign(child, { out: '', err: '' }));
    child.stdout.on('data', text => { child.out += text; });
    child.stderr.on('data', text => { child.err += text; });
    child.prints = async node => {
      const text = `message ${++count}`;
      await until('it is sent', async () => (await node.say('lobby', text)).status === 201, 20_000);
      await until(`${file} prints ${text}`, () => child.out.includes(`: ${text}\n`), 20_000);
    };
    return child;
  }
  const tail = nodes =>
    follow(program, ['tail', 'lobby', '-f', '-n', nodes.map(node => node.site).join()]);

  test('a node without a leader ends only empty long polls with 503', limit, async () => {
    const [node] = world.network.nodes, { number } = await node.post('lobby', 'stored');
    const routes = ['/api/rooms/lobby/messages', '/api/events'].map(route => node.site + route);
    const polls = routes.map(url => json(`${url}?after=${number}&wait=30s`, { ms: 40_000 }));
    node.cutOff();
    for (const response of await Promise.all(polls)) assertError(response, 503, 'no_leader');
    for (const url of routes) {
      assertError(await json(`${url}?after=${number}&wait=1s`), 503, 'no_leader');
      assert.match((await request(`${url}?after=${number - 1}&wait=30s`)).text, /"stored"/);
      assert.equal((await request(`${url}?after=${number}`)).status, 200);
    }
    await world.network.heal();
    for (const url of routes) {
      assert.equal((await request(`${url}?after=${number}&wait=100ms`)).status, 200);
    }
  });

  test("only the cluster's pages may read whether a node is ready", limit, async () => {
    const [node, other] = world.network.nodes;
    const allows = async (query, origin) => 'access-control-allow-origin' in
      (await request(`${node.site}/readyz${query}`, { headers: { origin } })).headers;
    assert.equal(await allows('', other.site), true);
    assert.equal(await allows('?verbose', other.site), false);
    assert.equal(await allows('', 'http://stranger.example'), false);
  });

  for (const fault of ['cutOff', 'silence']) {
    test(`P10: after ${fault}, tail takes the next node`, limit, async () => {
      const { nodes } = world.network, reader = tail(nodes);
      await reader.prints(nodes[0]);
      nodes[0][fault]();
      await reader.prints(nodes[1]);
    });
  }

  test('without a quorum, tail warns once, and it and the examples go on', limit, async () => {
    const { network } = world, { nodes } = network, reader = tail(nodes);
    const examples = ['room.sh', 'room.py'].map(file => follow(
      path.join(top, 'deploy/examples', file), ['follow', 'lobby'], { LIVETEA_NODE: nodes[0].site }));
    for (const one of [reader, ...examples]) await one.prints(nodes[0]);
    for (const node of nodes) node.cutOff();
    // The examples give up a message after six refusals.
    await until('the first node has refused many polls', async () => {
      const { text } = await request(`${nodes[0].url}/metrics`);
      return /route="\/api\/rooms\/:room\/messages".*"503"\} (\d+)/.exec(text)?.[1] >= 45;
    }, 60_000, 500);
    assert.equal(reader.err.match(/no leader/g)?.length, 1, reader.err);
    await network.heal();
    for (const one of [reader, ...examples]) await one.prints(nodes[0]);
  });
}

function patienceTests() {
  const world = useNetwork({ hasAccounts: true });

  test('"Connection lost" is hidden for its first second', limit, async () => {
    const [tab] = await visit(world);
    const heights = await tab.page.evaluate(() => {
      const strip = document.querySelector('.strip.lost');
      document.querySelector('#lt').classList.add('phx-client-error');
      const [animation] = strip.getAnimations();
      return [990, 1010].map(ms => {
        animation.currentTime = ms;
        return strip.offsetHeight > 0;
      });
    });
    assert.deepEqual(heights, [false, true]);
  });

  test('connections that end one after another do not delay the search', limit, async () => {
    const [tab] = await visit(world);
    await stopTimers(tab);
    for (let round = 0; round < 6; round++) {
      const probe = tab.page.waitForRequest(/readyz/, { timeout: 8000 });
      await tab.page.evaluate(() => window.liveSocket.socket.conn.close(4000));
      await probe;
      await until('the page is back', () => tab.page.evaluate(() => window.liveSocket.isConnected()));
    }
  });

  test('while all nodes are down, a page makes too few attempts to be throttled', limit, async () => {
    const [tab] = await visit(world), earlier = (await tab.sockets()).length;
    await Promise.all(world.network.nodes.map(node => node.kill()));
    await tab.page.locator('.strip.lost').waitFor();
    await pause(2000);
    const attempts = (await tab.sockets()).length - earlier;
    assert.ok(attempts >= 1 && attempts <= 8, `${attempts} attempts`);
  });

  // Last, because the network stays slow.
  test('a page stays when its round trip grows to 3 s', limit, async () => {
    const [tab] = await visit(world);
    await world.network.slowDown({ ms: 1500, isOnlyPages: true });
    // TCP takes the first late packet for lost, and holds back what follows. So a heartbeat soon
    // after it needs nearly two round trips.
    await tab.page.evaluate(async () => {
      const { socket } = window.liveSocket;
      socket.resetHeartbeat();
      socket.ping(() => {});
      await new Promise(done => { setTimeout(done, 700); });
      socket.clearHeartbeats();
      socket.sendHeartbeat();
    });
    for (const text of ['one', 'two', 'three']) await tab.say(text);
    assert.equal((await tab.sockets()).length, 1);
  });
}

function growthTest(way, kind) {
  const world = useNetwork({ hasAccounts: true, size: 1, ...ways[way] });
  test('a page moves to a node that joined after it opened', limit, async () => {
    const { network } = world, [tab, first] = await visit(world, kind);
    await tab.type('unsent');
    await network.addMachine();
    await network.addMachine();
    await until('the page knows all three', () => tab.received.some(([, , , , { response }]) =>
      response?.nodes?.split(' ').length === 3), 30_000);
    await tab.hasAllScripts();
    await first.kill();
    await tab.type('\na draft');
    await tab.sees('unsent');
    assert.notEqual(await network.nodeOf(tab), first);
    assert.deepEqual([(await tab.texts()).slice(1), await tab.text], [['unsent'], 'a draft']);

    // The page's policy allows no pictures from these nodes.
    tab.expected.push(/violates the following Content.Security.Policy directive: "img-src|\(img-src\)/);
    const kari = new Sender(tab);
    await kari.choose(sample('shot.png', png(64, 48), 'image/png'));
    await kari.enter(' with a picture');
    await until('the picture is shown', () => tab.page.evaluate(
      () => document.querySelector('#messages .files img')?.naturalWidth > 0), 20_000);
    await tab.assertSamePage();
  });
}

const why = problem();
if (why) test('moving', { skip: why }, () => {});
else if (apart(import.meta.url)) {
  describe('programs', programTests);
  for (const way of Object.keys(ways)) {
    describe(`chromium, ${way}`, () => pageTests(way, 'chromium'));
    describe(`firefox, ${way}`, onlyInAll, () => pageTests(way, 'firefox'));
  }
  for (const way of ['behind Caddy with a name for each machine', 'directly']) {
    describe(`chromium, ${way}, as it grows`, () => growthTest(way, 'chromium'));
    describe(`firefox, ${way}, as it grows`, onlyInRelease, () => growthTest(way, 'firefox'));
  }
  describe('patience', patienceTests);
}
