// Marks are the CSS classes that carry a room's unread count or a person's presence.
import { attribute } from './html.mjs';

/* Finds the mark of the room with this name in a page's sidebar. */
export function markOfRoom(html, name) {
  const row = html
    .split(/(?=<li )/)
    .find(part => part.startsWith('<li ') && part.includes(`class="name">${name}<`));
  return attribute(row.slice(0, row.indexOf('>') + 1), 'class');
}

/* The same as side_add_mark. `id` is in hexadecimal. */
export function markOfPerson(id) {
  const bytes = Buffer.from(id, 'hex');
  return ('abcdefghijklmnop'[bytes[0] % 16] + bytes.toString('base64url', 1, 9)).slice(0, 11);
}
