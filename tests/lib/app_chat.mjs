// A team for the tests of apps, with one person who writes to them.
import { AppSocket } from './app_socket.mjs';
import { addPerson, must, startTeam } from './team.mjs';

const options = ['--chat-rate', '0'];

/* A cluster, and what Kari does at its `node`. */
export class Chat {
  static async start(t, more) {
    const cluster = await startTeam({ options, ...more });
    t?.after(() => cluster.down());
    const kari = await addPerson(cluster, 'kari');
    return Object.assign(new Chat(), { cluster, kari, node: cluster.nodes[0] });
  }

  ask(what, body) {
    return must(this.node, what, this.kari, body);
  }

  async say(room, text, more) {
    return (await this.ask(`POST /api/rooms/${room}/messages`, { text, ...more })).number;
  }

  async addRoom(name, more) {
    return (await this.ask('POST /api/rooms', { name, ...more })).room;
  }

  /* `tell` writes in the bot's direct conversation. */
  async addBot(name, kind = { read: true }) {
    const { token } = await must(this.node, 'POST /api/bots', this.cluster.token(), {
      name,
      ...kind,
    });
    const { room } = await this.ask('POST /api/direct', { with: [name] });
    const open = (node = this.node, more = {}) => AppSocket.open(node, token, more);
    const call = (method, body) => must(this.node, `POST /api/${method}`, `xoxb-${token}`, body);
    return { token, room, open, call, tell: (text, more) => this.say(room, text, more) };
  }

  async listed(name, node = this.node) {
    const { bots } = await must(node, 'GET /api/bots', this.cluster.token());
    return bots.find(bot => bot.name === name);
  }
}
