// The files of `scripts/package --static`. Under ctest, e2e.pack_static makes them.
import fs from 'node:fs';
import path from 'node:path';
import { top } from './cluster.mjs';

export const folder = path.join(top, 'build/static/package');
export const [native, foreign] = process.arch === 'arm64' ? ['arm64', 'amd64'] : ['amd64', 'arm64'];
export const staticProgram = (arch = native) =>
  path.join(folder, fs.readdirSync(folder).find(name => name.endsWith(`-linux-${arch}`)));
