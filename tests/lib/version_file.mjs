// The file VERSION of a data directory.
import fs from 'node:fs';
import path from 'node:path';
import { crc32c } from './crc32c.mjs';

/* Changes its text, and keeps the checksum right. */
export function editVersion(node, change) {
  const file = path.join(node.dataDir, 'VERSION');
  const text = change(fs.readFileSync(file, 'utf8').replace(/^check .*\n/, ''));
  const checksum = crc32c(Buffer.from(text)).toString(16).padStart(8, '0');
  fs.writeFileSync(file, `check ${checksum}\n${text}`);
}
