// A person's assistant: the official client of the Model Context Protocol, with a token.
import assert from 'node:assert/strict';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { ask, must } from './team.mjs';

/* Resolves to a named token's `id` and `token`. `session` is a token from signing in. */
export const makeToken = (node, session, more) =>
  must(node, 'POST /api/me/tokens', session, { name: 'Claude', access: 'read', ...more });

/* Sends one request in the old form, without a client. Resolves to the HTTP response. */
export const rpc = (node, token, method, params, options) =>
  ask(node, 'POST /api/mcp', token, { jsonrpc: '2.0', id: 1, method, params }, options);

export class Assistant {
  /* `pin` is a version of the new form. Without it, the client uses its default. */
  static async connect(url, token, { pin, fetch } = {}) {
    const client = new Client(
      { name: 'test', version: '1' },
      pin && { versionNegotiation: { mode: { pin } } },
    );
    const requestInit = { headers: { authorization: `Bearer ${token}` } };
    await client.connect(
      new StreamableHTTPClientTransport(new URL('/api/mcp', url), { requestInit, fetch }),
    );
    return Object.assign(new Assistant(), { client });
  }

  /* Resolves to the result's text, and `isError`. */
  async try(name, args = {}) {
    const { content, isError } = await this.client.callTool({ name, arguments: args });
    assert.equal(content.length, 1);
    assert.ok(Buffer.byteLength(content[0].text) <= 40_000, `${name} gave too much`);
    return { text: content[0].text, isError };
  }

  async call(name, args) {
    const { text, isError } = await this.try(name, args);
    assert.equal(isError, false, text);
    return JSON.parse(text);
  }

  async refusal(name, args) {
    const { text, isError } = await this.try(name, args);
    assert.equal(isError, true, text);
    return text;
  }

  /* Follows `next`, and resolves to all results. */
  async pages(name, args) {
    const pages = [await this.call(name, args)];
    while (pages.at(-1).next) pages.push(await this.call(name, pages.at(-1).next));
    return pages;
  }

  /* Resolves to the rooms of read_unread, each with all its unread messages. */
  async unread() {
    const rooms = (await this.pages('read_unread')).flatMap(page => page.rooms);
    for (const room of rooms)
      for (let { next } = room; next;) {
        const [more] = (await this.call('read_unread', next)).rooms;
        room.messages.push(...more.messages);
        next = more.next;
      }
    return rooms;
  }
}
