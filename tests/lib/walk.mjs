// The outsider's walk: requests for every route and socket event, which must reveal no secret.
//
// Routes, pages, socket events and kinds of commands are read from the source, so new ones are
// covered without a change here.
//
// A probe is a request with placeholders, such as KEY for a room. It is sent with real values and
// with made-up ones, and the answers must be equal. An answer may repeat what the client has sent.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { top } from './cluster.mjs';
import { request } from './http.mjs';
import { Socket, View } from './phoenix.mjs';
import { must } from './team.mjs';

/* ---- the tables in the source ---- */

const read = (...parts) => fs.readFileSync(path.join(top, ...parts), 'utf8').replaceAll('\\\n', '');
const source = folder =>
  fs
    .readdirSync(path.join(top, folder), { recursive: true })
    .filter(name => /\.[ch]$/.test(name))
    .map(name => read(folder, name))
    .join('\n');
const found = (text, pattern) => [...new Set([...text.matchAll(pattern)].map(match => match[1]))];
const eventsIn = text => found(text, /\{"(\w+)", \.(?:handle|action) =/g);

const verbs = {
  READS: 'GET',
  WRITES: 'POST',
  PUTS: 'PUT',
  PATCHES: 'PATCH',
  DELETES: 'DELETE',
  OPTIONS: 'OPTIONS',
};
export const routes = [
  ...source('src/api').matchAll(/X\(ROUTE_\w+,\s*"([^"]+)",([^,]+),/g),
].flatMap(([, pattern, methods]) =>
  found(methods, /ROUTE_(\w+)/g).map(name => ({ method: verbs[name], pattern })),
);
export const slackMethods = found(source('src/api/slack'), /\{"(\w+\.[\w.]+)", /g);
export const pages = found(source('src/pages').match(/#define PAGE_TABLE.*/)[0], /X\((\w+),/g);
export const sayEvents = eventsIn(read('src/pages/say.c'));
export const viewEvents = eventsIn(source('src/pages').replace(read('src/pages/say.c'), ''));
export const kinds = found(source('src/chat'), /X\(EVENT_\w+,\s*"(\w+)"/g);

/* ---- placeholders ---- */

// CHANNEL is the id that Slack apps have for the room KEY, and FILE that of a file there.
const placeholders = /KEY|CHANNEL|FILE|TITLE|NUMBER|TS|LOGIN|NAME|MARK|SENDER|PICTURE/g;
export const hasPlaceholder = text => text.search(placeholders) >= 0;
const fill = (text, values) => text.replace(placeholders, name => values[name]);
const fillObject = (object, values) =>
  JSON.parse(fill(JSON.stringify(object).replaceAll('"NUMBER"', 'NUMBER'), values));

const tokens =
  /(data-phx-session="|nonce-|nonce="|name="(?:nonce|_csrf_token)" value="|livetea=|"(?:origin_)?token":"|\?ticket=)[^"';]*/g;

/* Returns a function that blanks the real and the made-up values of the request `sent`. */
function blanker(sent, values, twin) {
  const patterns = (sent.match(placeholders) ?? [])
    .filter(name => values[name] !== twin[name])
    .flatMap(name => [values[name], twin[name]])
    .flatMap(value => (typeof value === 'number' ? value : value.replace('~', '').split(' ')))
    .map(value => (typeof value === 'number' ? `\\b${value}\\b` : value));
  return text =>
    patterns.length > 0 ? text.replace(new RegExp(patterns.join('|'), 'g'), 'SENT') : text;
}

/* Resolves to the value of FILE for the newest file in a room. `token` is a bot's that reads it. */
export async function fileIn(node, token, room) {
  const { messages } = await must(node, 'POST /api/conversations.history', `xoxb-${token}`, {
    channel: room,
  });
  return messages.find(message => message.files).files[0].id;
}
/* The id of a missing file that was uploaded at the same time. */
export const otherFile = id => id.slice(0, -8) + '0'.repeat(8);

/* ---- sockets ---- */

/* Joins a page, which may fail, and the topic "say". */
export async function joinAt(node, page, where) {
  const view = new View(
    page,
    await Socket.open(node.url, { csrf: page.csrf, headers: { cookie: page.cookie } }),
  );
  view.reply = await view.join({ url: node.url + where });
  view.socket.sayRef = '1';
  await view.socket.ask('1', '1', 'say', 'phx_join', { session: page.session });
  return view;
}
export const tell = async ({ socket }, event, payload = {}) =>
  (await socket.ask(socket.sayRef, socket.nextRef(), 'say', event, payload))[4];
export const framesOf = view => view.socket.frames.map(frame => frame.text).join('\n');

const BURST = 90; // a node ignores some of a socket's events beyond 100

/* The errors and hints that a page shows. */
const hintsOf = view =>
  view.isJoined
    ? found(view.htmlWithoutStreams(), /(?:role="(?:alert|status)"|class="said)[^>]*>([^<]+)/g)
    : [];
const withoutRendering = (name, value) =>
  name === 'rendered' || name === 'diff' ? undefined : value;

/* ---- routes ---- */

const agent = new http.Agent({ keepAlive: true }); // a connection costs more than its request
const alwaysDiffers = /^\/(metrics|cluster|-\/(cluster|security))\b/; // counters, or a new seed
const types = 'public_channel,private_channel,im,mpim';

function queriesOf(pattern) {
  if (pattern === '/api/:method')
    return ['KEY', 'CHANNEL'].map(
      id => `?channel=${id}&channel_id=${id}&ts=TS&message_ts=TS&file=FILE&types=${types}`,
    );
  return [
    '',
    '?q=needle',
    '?q=TITLE',
    '?q=needle+in:KEY',
    '?q=needle+in:TITLE',
    '?q=needle&in=KEY',
    '?kinds=all',
    '?kinds=all&room=KEY',
    '?after=0',
    '?before=999',
    '?thread=NUMBER',
    '?pinned=true',
  ];
}

/* Only hidden rooms get the bodies that manage a room, so that the open one stays as it is. */
function bodiesOf(where, who) {
  const manages = where.includes('KEY');
  if (slackMethods.includes(where.slice('/api/'.length)))
    return ['KEY', 'CHANNEL', 'TITLE'].map(channel =>
      JSON.stringify({
        channel,
        channel_id: channel,
        text: 'hello',
        name: 'tea',
        ts: 'TS',
        timestamp: 'TS',
        message_ts: 'TS',
        types,
      }),
    );
  if (where.startsWith('/api/')) {
    return [
      '{}',
      '{"text":"hello","reply_to":NUMBER}',
      '{"text":"hello","thread":NUMBER}',
      '{"pinned":true}',
      ...(where.endsWith('/vote') ? ['{"options":[1]}'] : []),
      ...(manages
        ? [
            '{"text":"hello"}',
            '{"text":""}',
            '{"description":"hello"}',
            '{"name":"hello"}',
            '{"archived":true}',
            '{"default":true}',
            '{"announcement":true}',
            '{"group":true}',
            '{"starred":true}',
            '{"section":""}',
            '{"manager":true}',
            '{"keep":"1s","confirm":true}',
            '{"confirm":true}',
            '{"colour":"red"}',
            '{',
          ]
        : []),
    ];
  }
  return [
    'room=KEY&back=/KEY&message=hello',
    'room=TITLE',
    ...(manages
      ? [
          'do=change&name=hello',
          'do=change&archived=true',
          `do=add&members=${who.login}`,
          'do=remove&login=friend',
          'do=manager&login=friend&manager=true',
          'do=delete&confirm=true',
          'do=retain&keep=1s&confirm=true',
        ]
      : []),
  ];
}

export class Walk {
  /* `hidden` lists the real values of the placeholders, and `madeUp(values)` returns their twins.
   * `secretsAt(path)` returns the pattern that no answer may match. `partsOf(pattern, who)` returns
   * the values for parts such as ":room". `moreOf(method, path)` adds queries or bodies.
   * `comeBack(who)` runs after a request with which the caller may have left a room. */
  constructor(node, { hidden, madeUp, secretsAt, partsOf, moreOf = () => [], comeBack }) {
    Object.assign(this, { node, hidden, madeUp, secretsAt, partsOf, moreOf, comeBack });
  }

  #pathsOf(pattern, who) {
    const values = {
      number: ['NUMBER'],
      place: ['0'],
      section: ['mine'],
      token: ['TOKEN'],
      emoji: ['%F0%9F%91%8D'],
      page: pages,
      method: slackMethods,
      ...this.partsOf(pattern, who),
    };
    return pattern
      .split('/')
      .slice(1)
      .reduce(
        (paths, part) =>
          paths.flatMap(start =>
            (part.startsWith(':') ? (values[part.slice(1)] ?? ['KEY']) : [part]).map(
              value => `${start}/${value}`,
            ),
          ),
        [''],
      );
  }

  async #request(who, { method, pattern }, where, content) {
    const isApi = pattern.startsWith('/api/'),
      isForm = method !== 'GET' && !isApi;
    const proof =
      who.page && !(who.token && isApi)
        ? { cookie: who.page.cookie }
        : { authorization: `Bearer ${who.token}` };
    const body = content + (isForm ? `&_csrf_token=${encodeURIComponent(who.page?.csrf)}` : '');
    const type = {
      'content-type': isForm ? 'application/x-www-form-urlencoded' : 'application/json',
      'content-length': body.length,
    };
    const { status, headers, text } = await request(
      this.node.url + where.replace('TOKEN', who.hookToken ?? who.token),
      { method, body, agent, headers: { ...proof, ...(body ? type : {}) } },
    );
    assert.ok(status < 500 && status !== 429, `${method} ${where}: ${status} ${text}`);
    if (status < 300) who.opened?.add(pattern);
    if (status < 300 && method === 'DELETE') await this.comeBack?.(who);
    return `${status} ${JSON.stringify({ ...headers, date: undefined, 'x-livetea-nonce': undefined })}\n${text}`;
  }

  /* The probes of all routes, or of those with these methods. */
  routeProbes(who, methods = Object.values(verbs)) {
    return routes
      .filter(({ method }) => methods.includes(method))
      .flatMap(route =>
        this.#pathsOf(route.pattern, who).flatMap(where => {
          const { method, pattern } = route,
            name = `${method} ${pattern}`;
          const inputs = method === 'GET' ? queriesOf(pattern) : bodiesOf(where, who);
          return [...inputs, ...this.moreOf(method, where)].map(input => {
            const [target, body] = method === 'GET' ? [where + input, ''] : [where, input];
            const send = async values => [
              {
                name,
                text: await this.#request(who, route, fill(target, values), fill(body, values)),
              },
            ];
            return {
              who,
              name,
              input,
              where,
              what: `${method} ${target} ${body}`,
              isComparable: !alwaysDiffers.test(where),
              send,
            };
          });
        }),
      );
  }

  /* A probe that joins a page and sends every socket event. `say` and `fields` are the payloads for
   * the two topics. Each of `commands` extends one event "say". The page then moves to `patch`. */
  socketProbe(who, where, { say, fields, commands = [], patch }) {
    const input = JSON.stringify({ say, fields, patch });
    const send = values => {
      const filled = fillObject({ say, fields, commands, patch }, values);
      return this.#sendEvents(who, fill(where, values), [
        ...sayEvents
          .filter(event => event !== 'say')
          .map(event => [`say ${event}`, view => tell(view, event, filled.say)]),
        ...filled.commands.map(command => [
          'say say',
          view => tell(view, 'say', { ...filled.say, ...command, id: randomUUID() }),
        ]),
        ...viewEvents.map(event => [`view ${event}`, view => view.push(event, filled.fields)]),
        ...(patch ? [['patch', view => view.patch(filled.patch)]] : []),
      ]);
    };
    return { who, input, what: `socket of ${where} with ${input}`, isComparable: true, send };
  }

  /* Pages change with presence, so only their hints are compared. The `rest` is only searched. */
  async #sendEvents(who, where, events) {
    let view = await joinAt(this.node, who.page, where);
    const answerOf = (name, reply, hints) => ({
      name,
      text: JSON.stringify([reply, hints], withoutRendering),
      rest: JSON.stringify(reply.response?.diff),
    });
    const answers = [answerOf('join', view.reply, hintsOf(view))];
    let frames = '';
    const close = async () => {
      await view.close();
      frames += framesOf(view);
    };
    for (const [name, send] of events) {
      const before = hintsOf(view),
        reply = await send(view);
      const answer = answerOf(
        name,
        reply,
        hintsOf(view).filter(hint => !before.includes(hint)),
      );
      answers.push(answer);
      // A page that was sent elsewhere would ignore the remaining events.
      const hasLeft = name === 'view leave' && view.isJoined && !where.startsWith('/-/');
      const isElsewhere = answer.text.includes('redirect"') || view.navigations.length > 0;
      if (!hasLeft && !isElsewhere && view.socket.ref < BURST) continue;
      await close();
      answer.text += JSON.stringify(view.navigations);
      if (hasLeft) await this.comeBack?.(who);
      view = await joinAt(this.node, who.page, where);
    }
    await close();
    return [...answers, { name: 'frames', text: '', rest: frames }];
  }

  async #compare({ what, where, send, isComparable }, values, twins) {
    const twin = this.madeUp(values),
      secrets = this.secretsAt(where),
      findings = [];
    const blank = blanker(what, values, twin);
    const answers = await send(values);
    const twinRequest = fill(what, twin);
    if (isComparable && twinRequest !== fill(what, values) && !twins.has(twinRequest))
      twins.set(twinRequest, await send(twin));
    const others = twins.get(twinRequest) ?? [];
    for (const [place, { name, text, rest = '' }] of answers.entries()) {
      const plain = text.replace(tokens, '$1'),
        plainOther = others[place]?.text.replace(tokens, '$1');
      const [real, other] =
        plain === plainOther ? ['', ''] : [blank(plain), blank(plainOther ?? plain)];
      const leak =
        secrets.exec(plainOther ?? '') ?? secrets.exec(real) ?? (rest && secrets.exec(blank(rest)));
      if (leak)
        findings.push({
          name,
          kind: 'shows',
          detail: leak.input.slice(Math.max(0, leak.index - 60), leak.index + 60),
        });
      if (other === real) continue;
      const from = Math.max(0, real.split('').findIndex((letter, i) => letter !== other[i]) - 60);
      findings.push({
        name,
        place,
        kind: 'differs',
        detail: `${real.slice(from, from + 200)} <> ${other.slice(from, from + 200)}`,
      });
    }
    return findings;
  }

  /* Resolves to a probe's findings: the `name` of a route or event that "shows" or "differs". */
  async check(probe, { tries = 3 } = {}) {
    const distinct = new Map(this.hidden.map(values => [fill(probe.what, values), values])),
      findings = [];
    const twins = new Map(); // the answers to made-up requests, which hidden rooms can share
    for (const values of distinct.values()) {
      // Pages show the time, so a difference counts only if it lasts.
      let lasting;
      for (let tried = 0; tried < tries && lasting?.length !== 0; tried++) {
        if (tried > 0) twins.clear();
        const all = await this.#compare(probe, values, twins);
        findings.push(...all.filter(({ kind }) => kind === 'shows'));
        lasting = all.filter(
          ({ kind, place }) =>
            kind === 'differs' && (lasting?.some(one => one.place === place) ?? true),
        );
      }
      findings.push(...lasting);
    }
    return findings;
  }

  /* Resolves to the findings of all probes, as lines of text. */
  async run(probes) {
    const lines = new Set();
    for (const probe of probes)
      for (const { name, kind, detail } of await this.check(probe))
        lines.add(
          `${probe.who.login}: ${probe.what} ${kind} (${name}) ${detail.replaceAll('\n', ' ')}`,
        );
    return [...lines];
  }
}
