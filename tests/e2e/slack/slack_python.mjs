// Python's slack_sdk with its default socket client, which Bolt for Python uses too, and with
// deploy/examples/sitecustomize.py.
//
// The library calls slack.com by default, so it runs only in a network without a way out.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import tls from 'node:tls';
import { socketUrl } from '../../lib/app_socket.mjs';
import { top } from '../../lib/cluster.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { addPerson, must, operate, startTeam } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const sdk = path.join(top, 'build/slack-sdk');
const skip = fs.existsSync(path.join(sdk, 'slack_sdk'))
  ? goOffline(import.meta.url)
  : 'slack_sdk is missing: pip install --target build/slack-sdk slack-sdk==3.42.0 aiohttp';
const PING = 0x89; // the frame's first byte

// The client pings rarely here, because a pong would end its wait for more bytes by chance.
const program = `
import sys
from urllib.parse import urlparse
from slack_sdk import WebClient
from slack_sdk.socket_mode import SocketModeClient

url, token, relay = sys.argv[1:]
web = WebClient("xoxb-" + token, base_url=url + "/api/")
client = SocketModeClient("xapp-" + token, web_client=web, ping_interval=600)

def greet(client, message, raw):
    if message["type"] == "hello":
        print("hello", flush=True)

def answer(client, request):
    client.send_socket_mode_response({"envelope_id": request.envelope_id})
    event = request.payload["event"]
    web.chat_postMessage(channel=event["channel"], text="Heard: " + event["text"])

client.message_listeners.append(greet)
client.socket_mode_request_listeners.append(answer)
client.wss_uri = urlparse(client.issue_new_wss_url())._replace(netloc=relay).geturl()
client.connect()
sys.stdin.read()
`;

/* Relays a socket, but holds the frame with this word until a ping follows. Returns its address. */
async function startRelay(t, node, word) {
  const server = net.createServer(app => {
    const inside = net.connect(node.httpPort, '127.0.0.1');
    let held = Buffer.alloc(0);
    for (const socket of [app, inside]) {
      socket.on('error', () => {});
      t.after(() => socket.destroy());
    }
    app.pipe(inside).on('data', bytes => {
      held = Buffer.concat([held, bytes]);
      if (held.includes(word) && !held.includes(PING, held.indexOf(word))) return;
      app.write(held);
      held = Buffer.alloc(0);
    });
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${server.address().port}`;
}

test(
  'frames that arrive with a ping are not lost',
  { timeout: deadline(120_000), skip },
  async t => {
    const cluster = await startTeam();
    t.after(() => cluster.down());
    const [node] = cluster.nodes;
    const kari = await addPerson(cluster, 'kari');
    const { token } = await operate(cluster, 'POST /api/bots', { name: 'snake', read: true });
    const { room } = await must(node, 'POST /api/direct', kari, { with: ['snake'] });
    await until('the node takes sockets', () => socketUrl(node, token));
    const relay = await startRelay(t, node, 'delayed');
    const app = spawn('python3', ['-c', program, node.url, token, relay], {
      env: { PATH: process.env.PATH, PYTHONPATH: sdk },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.after(() => app.kill('SIGKILL'));
    let output = '';
    app.stdout.on('data', text => (output += text));
    await until('the app is greeted', () => output.includes('hello'), 40_000);

    await must(node, `POST /api/rooms/${room}/messages`, kari, { text: 'delayed' });
    const second = async () =>
      (await must(node, `GET /api/rooms/${room}/messages`, kari)).messages[1];
    const answer = await until('the app answers', second, 40_000, 200);
    assert.equal(answer.text, 'Heard: delayed');
  },
);

const unchangedApp = `
import asyncio, os, sys
from urllib.parse import urlparse
from slack_sdk import WebClient
from slack_sdk.socket_mode import SocketModeClient
from slack_sdk.web.async_client import AsyncWebClient
from slack_sdk.web.legacy_client import LegacyWebClient
from slack.web.base_client import BaseClient

token = "xoxb-" + sys.argv[1]
print(WebClient(token).auth_test()["user"])
print(LegacyWebClient(token).auth_test()["user"])
print(BaseClient(token).api_call("auth.test")["user"])
print(asyncio.run(AsyncWebClient(token).auth_test())["user"], flush=True)

client = SocketModeClient("xapp-" + sys.argv[1])
client.message_listeners.append(lambda client, message, raw: print(message["type"], flush=True))
relay = urlparse(os.environ["SLACK_API_URL"]).netloc
client.wss_uri = urlparse(client.issue_new_wss_url())._replace(scheme="wss", netloc=relay).geturl()
client.connect()
sys.stdin.read()
`;

/* Serves the node with TLS, on a port other than 443. Resolves to the URL and the certificate. */
async function startTls(t, node) {
  const [certificate, key] = ['pem', 'key'].map(end => path.join(node.dir, `tls.${end}`));
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=chat -addext';
  const files = ['-out', certificate, '-keyout', key];
  execFileSync('openssl', [...request.split(' '), 'subjectAltName=IP:127.0.0.1', ...files], {
    stdio: 'pipe',
  });
  const options = { cert: fs.readFileSync(certificate), key: fs.readFileSync(key) };
  const server = tls.createServer(options, app => {
    const inside = net.connect(node.httpPort, '127.0.0.1');
    for (const socket of [app, inside]) {
      socket.on('error', () => {});
      t.after(() => socket.destroy());
    }
    app.pipe(inside).pipe(app);
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `https://127.0.0.1:${server.address().port}`, certificate };
}

test(
  'sitecustomize.py gives each client the address, and the socket TLS on any port',
  { timeout: deadline(120_000), skip },
  async t => {
    const cluster = await startTeam();
    t.after(() => cluster.down());
    const [node] = cluster.nodes;
    const { token } = await operate(cluster, 'POST /api/bots', { name: 'snake', read: true });
    await until('the node takes sockets', () => socketUrl(node, token));
    const { url, certificate } = await startTls(t, node);
    const app = spawn('python3', ['-B', '-c', unchangedApp, token], {
      env: {
        PATH: process.env.PATH,
        PYTHONPATH: `${path.join(top, 'deploy/examples')}:${sdk}`,
        SLACK_API_URL: `${url}/api/`,
        SSL_CERT_FILE: certificate,
      },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    t.after(() => app.kill('SIGKILL'));
    let output = '';
    app.stdout.on('data', text => (output += text));
    await until('the app is greeted', () => app.exitCode !== null || output.includes('hello'));
    assert.equal(output, `${'snake\n'.repeat(4)}hello\n`);
  },
);
