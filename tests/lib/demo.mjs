// The environment in which scripts/demo runs the program under test, on free ports.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { freePorts, program } from './cluster.mjs';
import { until } from './wait.mjs';

export async function demoEnv() {
  const ports = await until('six ports in a row are free', async () => {
    const some = await freePorts(6);
    return some[5] === some[0] + 5 && some;
  });
  return {
    PATH: process.env.PATH,
    DEMO_BIN: program,
    DEMO_HTTP_BASE: ports[0] - 1,
    DEMO_CLUSTER_BASE: ports[3] - 1,
    DEMO_RUN: fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-')),
  };
}
