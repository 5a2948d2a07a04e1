// Clients and pages that record everything they do and see. checker.mjs has the form of the
// records.
//
// A client writes like the real page: GET, WebSocket, join, the topic "say". Each command has a
// unique text, so every page shows whose message it is. A client sends the next command when the
// last one was accepted or rejected. If the result is unknown, it repeats the command with the same
// id, at most TRIES_MAX times. Then it continues as a new client without any memory of the old one.
// It leaves its node only if the connection closes or a heartbeat gets no reply, so it knows less
// than the real page, which pages.mjs runs.
import { randomUUID } from 'node:crypto';
import { Page, Socket, View } from '../lib/phoenix.mjs';
import { pause, slow, within } from '../lib/wait.mjs';

const TRIES_MAX = 8;
const BACK_OFF_MS = 50;
const BACK_OFF_MAX_MS = 800;
const CONNECT_MS = slow ? 8000 : 2000;
const ANSWER_MS = slow ? 20_000 : 6000; // a working node answers within 5 s

const quote = /<a class="quote"[\s\S]*?<\/a>/;
const textIn = html => /<div class="body">[\s\S]*?\b(\w+x\d+-\d+)\b/.exec(html.replace(quote, ''))?.[1] ?? null;

export class History {
  constructor() {
    this.records = [];
    this.ids = new Map(); // command id -> the id in the records
  }
  add(record) { this.records.push({ t: performance.now(), ...record }); }
}

/* An open page. It moves to another node by itself when its own node fails. */
export class Watcher {
  constructor({ history, cluster, sub, at, room, localAddress, random, onProblem }) {
    Object.assign(this, { history, cluster, sub, at, room, localAddress, random, onProblem });
    this.home = at;
    this.epoch = 0;
    this.seen = 0;
    this.failures = 0;
    this.isOver = false;
  }

  /* A member that comes or goes changes what `at` means, but moves no open connection. */
  get node() {
    const { nodes } = this.cluster;
    return this.view?.socket.isOpen ? this.joined : nodes[this.at % nodes.length];
  }

  get isConnected() { return this.view !== null && this.view?.socket.isOpen === true; }

  async backOff() {
    const most = Math.min(BACK_OFF_MAX_MS, BACK_OFF_MS * 2 ** this.failures++);
    await pause(this.random() * most);
    this.at = (this.at + 1) % this.cluster.nodes.length;
  }

  /* Connects until a node accepts the page. Returns false if the run ends first. */
  async connect() {
    while (!this.isOver) {
      const { node } = this;
      try {
        await this.#join(node);
        this.failures = 0;
        return true;
      } catch (error) {
        this.lastFailure = error.message;
        this.leave();
        await this.backOff();
      }
    }
    return false;
  }

  async #join(node) {
    if (!this.page) {
      const page = await within('page', Page.open(node.url, `/${this.room}`, { name: this.sub, localAddress: this.localAddress }), CONNECT_MS / (slow ? 4 : 1));
      if (!page.root) throw new Error(`the page is not live: ${page.status}`);
      this.page = page;
    }
    const opening = Socket.open(node.url, { csrf: this.page.csrf, origin: this.page.base, localAddress: this.localAddress });
    try {
      this.socket = await within('socket', opening, CONNECT_MS / (slow ? 4 : 1));
    } catch (error) {
      opening.then(socket => socket.cut(), () => {}); // if it opens later
      throw error;
    }
    const view = new View(this.page, this.socket);
    view.mounts = this.epoch;
    this.#record(view, node);
    const reply = await view.join({ seen: this.seen, ms: ANSWER_MS / (slow ? 4 : 1) });
    if (reply.status !== 'ok') {
      this.page = null; // like app.js, which reloads the page
      throw new Error(`the join was refused: ${JSON.stringify(reply.response)}`);
    }
    this.view = view;
    this.joined = node;
  }

  /* Gets each frame after the view has handled it. */
  #record(view, node) {
    const epoch = ++this.epoch;
    const { history, sub, room } = this;
    const isBehind = () => /catching up/i.test(view.htmlWithoutStreams());
    const item = ({ id, html }) => [Number(id.slice(2)), textIn(html)];
    let isMounted = false, behind = false, told = 0, resets = 0;
    const mount = () => {
      const log = view.messages.map(item);
      behind = isBehind();
      told = 0;
      resets = view.resets;
      isMounted = true;
      this.seen = Math.max(this.seen, log.at(-1)?.[0] ?? 0);
      history.add({ op: 'mount', sub, epoch, n: node.number, room, log, behind });
    };
    view.socket.listeners.add(frame => {
      if (frame === undefined) {
        if (isMounted) history.add({ op: 'unmount', sub, epoch });
        isMounted = false;
        return;
      }
      if (!view.isJoined) return;
      if (!isMounted || view.resets !== resets) mount();
      for (; told < view.live.length; told++) {
        const shown = view.messages.findLast(one => one.id === view.live[told]);
        const [number, id] = shown ? item(shown) : [Number(view.live[told].slice(2)), null];
        this.seen = Math.max(this.seen, number);
        history.add({ op: 'view', sub, epoch, number, id });
      }
      if (behind && !isBehind()) {
        behind = false;
        history.add({ op: 'level', sub, epoch });
      }
      for (const problem of view.problems.splice(0)) this.onProblem(`${sub}: ${problem}`);
    });
  }

  leave() {
    this.socket?.cut();
    this.socket = this.view = null;
  }

  async watch() {
    while (await this.connect()) {
      await this.socket?.closed;
      this.view = null;
      if (this.wantsHome) this.settleHome();
      else if (!this.isOver) await this.backOff();
    }
  }

  /* Returns to its own node. Otherwise all pages would end on the node that was never killed. */
  goHome() {
    this.wantsHome = this.at % this.cluster.nodes.length !== this.home % this.cluster.nodes.length;
    if (this.wantsHome) this.socket?.cut();
  }

  settleHome() {
    this.at = this.home;
    this.wantsHome = false;
  }

  stop() { this.isOver = true; }
}

export class Client extends Watcher {
  constructor({ everyMs, ...options }) {
    super(options);
    this.everyMs = everyMs;
    this.lives = 0;
    this.count = 0;
  }

  goHome() { this.wantsHome = true; } // after the answer to the current command

  get name() { return `${this.sub}x${this.lives}`; }

  /* Writes until `stop`, and then until one more message is accepted. So the page has seen the
   * end. */
  async write() {
    let due = performance.now() + this.random() * this.everyMs;
    let isLast = false;
    while (!isLast && !this.isGone) {
      const wait = due - performance.now();
      if (wait > 0) await pause(wait);
      due = Math.max(due + this.everyMs, performance.now());
      const isEnding = this.isStopping;
      const outcome = await this.#command();
      isLast = isEnding && outcome === 'ok';
    }
  }

  /* Sends one command until it is ok, fails, or is given up with `info`. */
  async #command() {
    const seq = ++this.count, c = this.name, id = `${c}-${seq}`;
    const command = randomUUID(), deed = this.choose();
    this.history.ids.set(command, id);
    let wasUnknown = false;
    if (this.wantsHome && this.at % this.cluster.nodes.length !== this.home % this.cluster.nodes.length) {
      this.leave();
      this.settleHome();
    }
    this.wantsHome = false;
    for (let tries = 1; tries <= TRIES_MAX && !this.isGone; tries++) {
      if (!this.isConnected && !await this.connect()) break;
      const record = { op: 'send', id, c, seq, sub: this.sub, n: this.node.number, try: tries, ...deed };
      this.history.add({ ...record, type: 'invoke' });
      const answer = await this.attempt(id, command, deed, ANSWER_MS / (slow ? 4 : 1));
      // It was rejected, but an earlier attempt may still succeed, so the result is unknown.
      if (answer.type === 'fail' && wasUnknown)
        Object.assign(answer, { type: 'info', isRejection: true });
      this.history.add({ ...record, ...answer });
      if (answer.type === 'ok') {
        this.failures = 0;
        return 'ok';
      }
      if (answer.type === 'fail') {
        await pause(this.random() * BACK_OFF_MS * 2);
        return 'fail';
      }
      wasUnknown = true;
      if (await this.stays(answer)) continue;
      this.leave();
      await this.backOff();
    }
    this.lives++;
    this.count = 0;
    return 'info';
  }

  /* Resolves to true if the next attempt goes to the same node. */
  async stays({ wait }) {
    if (!this.isConnected) return false;
    if (wait) return pause(wait).then(() => true);
    return within('heartbeat', this.socket.heartbeat(), 1000).then(() => true, () => false);
  }

  /* Returns what the record of the command has besides. A page only sends messages. */
  choose() { return {}; }

  async attempt(id, command, _, ms) {
    const { node, view } = this;
    const begun = performance.now();
    try {
      const { number, refused, wait } = await view.send(id, { id: command, ms });
      if (number) return { type: 'ok', number };
      return refused ? { type: 'fail', hint: refused } : { type: 'info', hint: 'wait', wait };
    } catch (error) {
      const isLate = view.socket.isOpen && !node.isTroubled && node.troubledAt < begun;
      return { type: 'info', hint: error.message, ...(isLate ? { late: true } : {}) };
    }
  }

  /* Sends one last message. */
  finish() { this.isStopping = true; }
  giveUp() {
    this.isGone = true;
    this.isOver = true;
  }
}
