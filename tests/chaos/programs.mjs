// Programs that use the HTTP API: they send messages, edit, remove, answer and describe, and react
// to each other's messages. They repeat a request with its id like any client (clients.mjs).
import { request } from '../lib/http.mjs';
import { Client } from './clients.mjs';

const NEWEST = 12; // messages that they edit, remove and answer
const emojis = Array.from({ length: 24 }, (_, i) => String.fromCodePoint(0x1f600 + i));

/* kind -> its share in percent, and the request for it */
const kinds = {
  say: { share: 45, ask: ({ id, files }) => ['POST', 'messages', { text: id, files }] },
  reply: { share: 8, ask: ({ id, about }) => ['POST', 'messages', { text: id, reply_to: about.number }] },
  // The new text keeps the old id, so pages show which message it is.
  edit: { share: 10, ask: ({ id, about }) => ['PATCH', `messages/${about.number}`, { text: `${about.id} ${id}` }] },
  remove: { share: 7, ask: ({ about }) => ['DELETE', `messages/${about.number}`, {}] },
  react: { share: 20, ask: ({ about, emoji }) => ['PUT', `messages/${about.number}/reactions/${encodeURIComponent(emoji)}`, {}] },
  takeBack: { share: 6, ask: ({ about, emoji }) => ['DELETE', `messages/${about.number}/reactions/${encodeURIComponent(emoji)}`, {}] },
  describe: { share: 4, ask: ({ id }) => ['PATCH', '', { description: id }] },
};

export class Program extends Client {
  /* `by`: its name. `known`: the messages of all programs in the room, {number, id, by}. */
  constructor({ by, token, known, ...options }) {
    super(options);
    Object.assign(this, { by, token, known });
  }

  get isConnected() { return true; }
  async connect() { return true; }
  leave() {}
  async stays() { return false; } // like `livetea send` with several nodes

  choose() {
    let dice = this.random() * 100;
    const kind = Object.keys(kinds).find(name => (dice -= kinds[name].share) < 0);
    if (this.isStopping || this.known.length === 0 || kind === 'say') return { kind: 'say', by: this.by };
    if (kind === 'describe') return { kind, by: this.by };
    const newest = this.known.slice(-NEWEST), own = newest.filter(one => one.by === this.by);
    const isReaction = ['react', 'takeBack'].includes(kind);
    // The first message gets as many reactions as it can have.
    const among = isReaction && this.random() < 0.5 ? this.known.slice(0, 1)
      : ['edit', 'remove'].includes(kind) && own.length > 0 && this.random() < 0.8 ? own : newest;
    const pick = list => list[Math.floor(this.random() * list.length)];
    return { kind, by: this.by, about: pick(among), ...(isReaction ? { emoji: pick(emojis) } : {}) };
  }

  async attempt(id, command, deed, ms) {
    const { node } = this;
    const begun = performance.now();
    const [method, where, content] = kinds[deed.kind].ask({ id, ...deed });
    const body = JSON.stringify({ ...content, id: command });
    try {
      const { status, text } = await request(`${node.url}/api/rooms/${this.room}${where && `/${where}`}`, { method, body, ms, localAddress: this.localAddress,
        headers: { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body), authorization: `Bearer ${this.token}` } });
      const { number, error } = JSON.parse(text);
      if (status >= 500 || status === 429) return { type: 'info', hint: error };
      if (status >= 300) return { type: 'fail', hint: error };
      if (['say', 'reply'].includes(deed.kind)) this.known.push({ number, id, by: this.by });
      return { type: 'ok', number };
    } catch (error) {
      const isLate = performance.now() - begun >= ms && !node.isTroubled && node.troubledAt < begun;
      return { type: 'info', hint: error.message, ...(isLate ? { late: true } : {}) };
    }
  }
}
