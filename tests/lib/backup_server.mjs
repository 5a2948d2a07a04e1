// A single server whose scheduled backups get their settings from variables, as in a container.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { Cluster, run } from './cluster.mjs';

/** @param {string} dir */
export const filesBelow = dir =>
  (fs.existsSync(dir) ? fs.readdirSync(dir, { recursive: true }) : [])
    .map(name => path.join(dir, name))
    .filter(file => fs.statSync(file, { throwIfNoEntry: false })?.isFile());

/**
 * @param {string} file
 * @param {number} minutes
 */
export function setAge(file, minutes) {
  const time = new Date(Date.now() - minutes * 60_000);
  fs.utimesSync(file, time, time);
}

export class BackupServer {
  /** @param {import('node:test').TestContext} t */
  static async start(t) {
    const server = new BackupServer();
    const options = ['--chat-rate', '0', '--files-stranger-per-day', '100GiB'];
    server.cluster = await Cluster.prepare({ nodes: 1, options });
    t.after(() => server.cluster.down());
    [server.node] = server.cluster.nodes;
    await server.node.start().ready();
    server.backups = server.at('backups');
    server.files = `${server.node.dataDir}/files`;
    server.env = {
      PATH: process.env.PATH,
      TZ: `NOON${new Date().getUTCHours() - 12}`, // so that the day does not end during a test
      LIVETEA_NODE: server.node.url,
      LIVETEA_NODE_DATA_DIR: server.node.dataDir,
      LIVETEA_NODE_SECRET_FILE: server.cluster.secretFile,
      LIVETEA_BACKUP_DIR: server.backups,
    };
    return server;
  }

  /* Lets a quarter of an hour pass, so that the next round counts as the timer's. */
  makeDue() {
    setAge(`${this.node.dataDir}/backup-every`, 15);
  }

  /** @param {string} name */
  at(name) {
    return path.join(this.cluster.dir, name);
  }

  /**
   * Runs the program, expects an exit code, and resolves to all its output.
   * @param {number} code
   * @param {string[]} args
   * @param {Record<string, string>} [env]
   */
  async run(code, args, env) {
    const ran = await run(args, { env: { ...this.env, ...env } });
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  }
}
