// Checks that texts have left the files of nodes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { run } from './cluster.mjs';
import { deadline, until } from './wait.mjs';

/* The files of a node, with its log, that contain one of the texts. */
export function filesWith(node, ...texts) {
  const found = [];
  for (const entry of fs.readdirSync(node.dir, { recursive: true, withFileTypes: true })) {
    const file = path.join(entry.path, entry.name);
    if (!entry.isFile()) continue;
    try {
      const bytes = fs.readFileSync(file);
      if (texts.some(text => bytes.includes(text))) found.push(path.relative(node.dir, file));
    } catch (error) {
      if (error.code !== 'ENOENT') throw error;
      return filesWith(node, ...texts); // raft has just deleted it, or renamed it
    }
  }
  return found;
}

/* Waits until no node has the texts on disk, and checks that this lasts. */
export async function erased(nodes, ...texts) {
  for (const node of nodes) {
    await until(`no file of ${node.name} has the text`, () => {
      const left = filesWith(node, ...texts);
      if (left.length > 0) throw new Error(`it is in ${left.join(', ')}`);
      return true;
    }, 40_000, 500);
  }
  await Promise.all(nodes.map(node => node.barrier()));
  for (const node of nodes) assert.deepEqual(filesWith(node, ...texts), [], node.name);
}

export async function verified(node) {
  assert.equal(await node.stop(), 0, node.logTail());
  const { code, out, err } = await run(['verify', '--data-dir', node.dataDir], { ms: deadline(30_000) });
  assert.equal(code, 0, out + err);
  await node.start().ready();
}
