// The environment in which scripts/demo runs the program under test, on free ports. It has a proxy,
// and a space in the path of the data.
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { freePorts, program } from './cluster.mjs';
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
