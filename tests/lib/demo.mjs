// The environment in which scripts/demo runs the program under test, on free ports. It has a proxy,
// and a space in the path of the data. Also reads the demo's output, and its steps in the README.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { freePorts, program, top } from './cluster.mjs';
import { commandsOf } from './manual.mjs';
import { until } from './wait.mjs';

/** Starts a proxy that refuses all requests, as an office's does for 127.0.0.1. */
export async function proxyEnv() {
  const proxy = http.createServer((_, response) => response.writeHead(403).end());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  proxy.unref();
  const url = `http://127.0.0.1:${proxy.address().port}`;
  return { http_proxy: url, ALL_PROXY: url };
}

export async function demoEnv() {
  const ports = await until('six ports in a row are free', async () => {
    const some = await freePorts(6);
    return some[5] === some[0] + 5 && some;
  });
  const parent = process.env.LIVETEA_TEST_DIR ?? os.tmpdir();
  return {
    ...(await proxyEnv()),
    PATH: process.env.PATH,
    DEMO_BIN: program,
    DEMO_HTTP_BASE: ports[0] - 1,
    DEMO_CLUSTER_BASE: ports[3] - 1,
    DEMO_RUN: fs.mkdtempSync(path.join(parent, 'livetea-my demo-')),
  };
}

/** Finds each "URL as NAME" in the README or in the demo's output. */
export const peopleIn = text =>
  [...text.matchAll(/(http:[^\s>]+)>?\sas\s(\w+)/g)].map(([, url, name]) => ({ url, name }));

export const passwordIn = output => /^The password for both is (\S+)$/m.exec(output)[1];

/** Returns the commands and addresses of the README's "Try it", with the ports of `env`. */
export function readTryIt(env) {
  const withPorts = text =>
    text.replace(/:400(\d)/g, (_, node) => `:${env.DEMO_HTTP_BASE + Number(node)}`);
  const readme = fs.readFileSync(path.join(top, 'README.md'), 'utf8');
  const section = withPorts(/^## Try it\n(.*?)^## /ms.exec(readme)[1]);
  const commands = withPorts(commandsOf('../README.md', 'Try it')).split('\n');
  const [up, upSample, status, kill, heal, wipe, down, ...more] = commands;
  const people = peopleIn(section);
  assert.deepEqual([people.length, more], [4, ['./scripts/test']]);
  return {
    commands: { up, upSample, status, kill, heal, wipe, down },
    people: people.slice(0, 2),
    samplePeople: people.slice(2),
    clusterPage: /<(\S+\/cluster)>/.exec(section)[1],
  };
}
