// The files of deploy/examples that connect Slack apps must fail closed, and say why.
//
// Debian has no slack_sdk, so a stand-in has its place here; slack_python.mjs runs the real one.
// Every connection goes to a local server. Slack's name is only the name that TLS asks for.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { top } from '../../lib/cluster.mjs';
import { deadline } from '../../lib/wait.mjs';

const examples = path.join(top, 'deploy/examples');
const SLACK_API_URL = 'http://127.0.0.1:1/api';

const run = (command, args, env) =>
  new Promise(resolve => {
    const options = { env: { PATH: process.env.PATH, ...env }, timeout: deadline(20_000) };
    execFile(command, args, options, (error, out, err) => resolve({ code: error?.code, out, err }));
  });
const node = (source, env) =>
  run(process.execPath, ['--require', `${examples}/slack-url.cjs`, '-e', source], env);
const python = (source, env, folder = examples) =>
  run('python3', ['-B', '-c', source], { PYTHONPATH: `${examples}:${folder}`, ...env });

/* Resolves to the port of a server, and to the connections that it has taken. */
async function listen(t, handle) {
  const server = http.createServer(handle);
  const sockets = [];
  server.on('connection', socket => sockets.push(socket));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: server.address().port, sockets };
}

/* Returns a folder with a package slack_sdk, whose module web.base_client has this source. */
function standIn(t, source) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-sdk-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  fs.mkdirSync(path.join(folder, 'slack_sdk/web'), { recursive: true });
  fs.writeFileSync(path.join(folder, 'slack_sdk/web/base_client.py'), source);
  return folder;
}

test('an app does not start without a valid SLACK_API_URL', async () => {
  for (const env of [{}, { SLACK_API_URL: 'chat.example.com' }])
    for (const result of [await node('console.log(1)', env), await python('print(1)', env)]) {
      assert.deepEqual([result.code, result.out], [1, '']);
      assert.match(result.err, /set SLACK_API_URL/);
    }
});

test('a client that the files do not know cannot start TLS with Slack', async t => {
  const { port, sockets } = await listen(t);
  const script = `https.get({ host: '127.0.0.1', port: ${port}, servername: 'slack.com' })`;
  const program = `import socket, ssl
ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(
    socket.create_connection(("127.0.0.1", ${port})), server_hostname="slack.com")`;
  const asyncProgram = `import asyncio, ssl
asyncio.run(asyncio.open_connection("127.0.0.1", ${port},
    ssl=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), server_hostname="slack.com"))`;
  for (const result of [
    await node(script, { SLACK_API_URL }),
    await python(program, { SLACK_API_URL }),
    await python(asyncProgram, { SLACK_API_URL }),
  ]) {
    assert.equal(result.code, 1);
    assert.match(result.err, /refused to connect to slack\.com/);
  }
  for (const socket of sockets) assert.equal(socket.bytesRead, 0);
});

test('Python replaces the address, or fails to import a library that it cannot patch', async t => {
  const program = `from slack_sdk.web import base_client
print(base_client.BaseClient("elsewhere").base_url)`;
  const known = standIn(t, 'class BaseClient:\n  def __init__(self, url): self.base_url = url\n');
  assert.equal((await python(program, { SLACK_API_URL }, known)).out, `${SLACK_API_URL}/\n`);

  const changed = standIn(t, 'class Renamed: pass\n');
  const result = await python('import slack_sdk.web.base_client', { SLACK_API_URL }, changed);
  assert.equal(result.code, 1);
  assert.match(result.err, /sitecustomize\.py[^]*BaseClient/);
});

test('the bridge names a missing setting, and ends when its token is refused', async t => {
  const { port } = await listen(t, (_, response) => response.end('{"error":"invalid_auth"}'));
  const url = `http://127.0.0.1:${port}/`;
  const all = { SLACK_API_URL: url, SLACK_APP_TOKEN: 'xapp-1', SLACK_SIGNING_SECRET: 'hush' };
  for (const [args, env, message] of [
    [[], all, /the app's address/],
    ...Object.keys(all).map(name => [[url], { ...all, [name]: '' }, RegExp(`set ${name}`)]),
    [[url], all, /SLACK_APP_TOKEN is refused: invalid_auth/],
  ]) {
    const result = await run(process.execPath, [`${examples}/slack-http.mjs`, ...args], env);
    assert.equal(result.code, 1);
    assert.match(result.err, message);
  }
});
