// A seeded story gives access and takes it away, in every way that the chat has. It makes a backup
// at a random moment, and then restores it with --replace. No token, session, link or password may
// do more than just before the restore. With --as-it-was, some do.
//
// In odd seeds the node is killed, and its last changes are only in its Raft log.
// LIVETEA_SEED chooses a seed, and LIVETEA_ALL=1 runs 40.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { randomFrom } from '../../bench/company_export.mjs';
import { run } from '../../lib/cluster.mjs';
import { attribute, element, tags, textOf } from '../../lib/html.mjs';
import { request } from '../../lib/http.mjs';
import { goOffline } from '../../lib/offline.mjs';
import { outputOf } from '../../lib/requests.mjs';
import { Guest, ask, operate } from '../../lib/team.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const skip = goOffline(import.meta.url);
const { StandIn } = await import('../../lib/providers.mjs');
const { Team, Visitor } = await import('../../lib/provider_team.mjs');

const seeds = process.env.LIVETEA_SEED
  ? [Number(process.env.LIVETEA_SEED)]
  : Array.from({ length: process.env.LIVETEA_ALL === '1' ? 40 : 2 }, (_, i) => i + 1);
const ROLES = { ana: 'admin', bob: 'admin', cem: 'admin', dag: 'member', eve: 'member' };
const LOGINS = Object.keys(ROLES);
const BOTS = ['alarm', 'build', 'crawl'];

class Story {
  secrets = []; // {name, token}, {name, link} or {name, login, password}
  passwords = {};
  sessions = {};
  named = {}; // ids of named tokens, by login
  texts = [];
  visitors = 0;

  constructor(team, seed) {
    const { below } = randomFrom(seed * 7919);
    Object.assign(this, { team, node: team.node, cluster: team.cluster, below });
  }

  pick(list) {
    return list[this.below(list.length)];
  }

  shuffled(list) {
    const rest = [...list];
    return list.map(() => rest.splice(this.below(rest.length), 1)[0]);
  }

  keep(name, secret) {
    this.secrets.push({ name: `${name} #${this.secrets.length}`, ...secret });
  }

  /* Resolves to the response's value, or to null if the chat refuses. */
  async as(token, what, body) {
    const { status, value } = await ask(this.node, what, token, body);
    assert.ok(status < 500 && status !== 400 && status !== 429, `${what}: ${status}`);
    return status < 300 ? value : null;
  }

  operator(what, body) {
    return this.as(this.cluster.token(), what, body);
  }

  /* Each try comes from an address of its own, so that no guard against guessing refuses it. */
  async signIn(login, password) {
    const localAddress = `127.0.2.${1 + (this.visitors++ % 250)}`;
    const answer = await ask(
      this.node,
      'POST /api/sessions',
      null,
      { login, password },
      { localAddress },
    );
    assert.notEqual(answer.status, 429);
    return answer.status < 300 ? answer.value.token : null;
  }

  /* Acts in the person's session, or in a new one. */
  async own(login, what, body) {
    if (!this.sessions[login] || !(await this.as(this.sessions[login], 'GET /api/me'))) {
      this.sessions[login] = await this.signIn(login, this.passwords[login]);
      if (!this.sessions[login]) return null;
      this.keep(`session of ${login}`, { token: this.sessions[login] });
    }
    return this.as(this.sessions[login], what, body);
  }

  setPassword(login, password) {
    this.passwords[login] = password;
    this.keep(`password of ${login}`, { login, password });
  }

  async browserOf(login) {
    const guest = new Guest(this.node);
    await guest.open('/-/sign-in?password');
    await guest.post({ do: 'sign-in', login, password: this.passwords[login] });
    return guest.page.path === '/' ? guest : null;
  }

  /* Resolves to the token of somebody whom the provider signs in, or to null. */
  async enter(login, groups) {
    this.team.provider.faults = { claims: all => ({ ...all, groups }) };
    const visitor = new Visitor(this.team);
    if ((await visitor.comeBack(login)).status !== 303) return null;
    const { text } = await visitor.submit('/-/settings', { do: 'token' });
    return /id="secret"[^>]* value="([^"]+)"/.exec(text)[1];
  }

  async begin() {
    for (const [login, role] of Object.entries({ boss: 'admin', ...ROLES })) {
      this.setPassword(login, `the first password of ${login}`);
      await operate(this.cluster, 'POST /api/accounts', {
        login,
        role,
        password: this.passwords[login],
      });
    }
    this.keep('token of sven', { token: await this.enter('sven', ['chat']) });
    const rooms = [];
    for (const name of ['Plans', 'News', 'Tasks'])
      rooms.push((await this.own('boss', 'POST /api/rooms', { name, private: true })).room);
    this.rooms = rooms;
    [, this.news] = rooms;
    await this.own('boss', `PATCH /api/rooms/${this.news}`, { announcement: true });
    for (const [i, name] of BOTS.entries()) assert.ok(await gives.bot(this, LOGINS[i], name));
    for (const login of LOGINS) {
      for (const room of rooms)
        await this.own('boss', `PUT /api/rooms/${room}/members/${login}`, { manager: true });
      for (const way of ['token', 'namedToken', 'assistant', 'message'])
        assert.ok(await gives[way](this, login));
    }
  }

  async powersOf({ token, link, login, password }) {
    if (link) return (await request(this.node.url + link)).status === 200 ? ['opens'] : [];
    if (password) return (await this.signIn(login, password)) ? ['signs in'] : [];
    const tries = {
      'uses MCP': ['POST /api/mcp', { jsonrpc: '2.0', id: 1, method: 'tools/list' }],
      'is known': ['GET /api/me'],
      administers: ['GET /api/bots'],
      'reads the lobby': ['GET /api/rooms/lobby/messages'],
    };
    for (const [i, room] of this.rooms.entries()) {
      tries[`reads room ${i}`] = [`GET /api/rooms/${room}/messages`];
      const name = room === this.news ? 'announces' : `writes in room ${i}`;
      tries[name] = [`POST /api/rooms/${room}/messages`, { text: 'a probe' }];
    }
    const powers = [];
    for (const [name, [what, body]] of Object.entries(tries)) {
      const localAddress = `127.0.3.${1 + (this.visitors++ % 250)}`;
      const { status } = await ask(this.node, what, token, body, { localAddress });
      assert.notEqual(status, 429);
      if (status < 300) powers.push(name);
    }
    return powers;
  }

  /* Lists all that each secret can do, and the texts that can be read. */
  async survey() {
    const found = [];
    for (const secret of this.secrets)
      for (const power of await this.powersOf(secret)) found.push(`${secret.name} ${power}`);
    const history = await outputOf(this.cluster.cli(['export', '-']));
    return [...found, ...this.texts.map(({ text }) => text).filter(text => history.includes(text))];
  }
}

const linkOf = ({ url }) => ({ link: new URL(url).pathname });

/* Each way resolves to a true value if the chat has done it. */
const gives = {
  async token(story, login) {
    const made = await story.own(login, 'POST /api/me/token');
    if (made) story.keep(`token of ${login}`, { token: made.token });
    return made;
  },
  async namedToken(story, login, access = 'full') {
    const made = await story.own(login, 'POST /api/me/tokens', { name: access, access });
    if (made) story.keep(`${access} token of ${login}`, { token: made.token });
    if (made) (story.named[login] ??= []).push(made.id);
    return made;
  },
  assistant: (story, login) => gives.namedToken(story, login, 'read'),
  async bot(story, login, name = story.pick(BOTS)) {
    const made = await story.own(login, 'POST /api/bots', { name, read: true });
    if (!made) return null;
    story.keep(`bot ${name} of ${login}`, { token: made.token });
    await story.own('boss', `PUT /api/rooms/${story.rooms[0]}/members/${name}`);
    return made;
  },
  async invitation(story, login) {
    const made = await story.own(login, 'POST /api/invitations');
    if (made) story.keep(`invitation of ${login}`, linkOf(made));
    return made;
  },
  async message(story, login) {
    const text = `secret ${story.texts.length} of ${login}.`;
    const sent = await story.own(login, 'POST /api/rooms/lobby/messages', { text });
    return sent && story.texts.push({ text, login, number: sent.number });
  },
  member: (story, login) =>
    story.own('boss', `PUT /api/rooms/${story.pick(story.rooms)}/members/${login}`),
  activation: (story, login) => story.operator(`POST /api/accounts/${login}/activate`),
  promotion: (story, login) =>
    story.operator(`POST /api/accounts/${login}/role`, { role: 'admin' }),
};

const takes = {
  deactivation: (story, login) => story.operator(`POST /api/accounts/${login}/deactivate`),
  demotion: (story, login) =>
    story.operator(`POST /api/accounts/${login}/role`, { role: 'member' }),
  guestRole: (story, login) =>
    story.operator(`POST /api/accounts/${login}/role`, { role: 'guest' }),
  async absence(story, login) {
    const way = story.pick(['deactivation', 'demotion', 'guestRole']);
    const back = way === 'deactivation' ? gives.activation : gives.promotion;
    return (await takes[way](story, login)) && back(story, login);
  },
  async erasure(story, login) {
    const { cluster } = story;
    if (!(await story.operator(`POST /api/senders/${login}/purge`, { confirm: true })))
      return false;
    await takes.deactivation(story, login);
    await outputOf(cluster.cli(['accounts', 'erase', login]));
    return until(
      'the purge has ended',
      async () => !(await operate(cluster, 'GET /api/retention')).purges,
    );
  },
  newToken: gives.token,
  revocation: (story, login) => story.own(login, 'DELETE /api/me/token'),
  namedRevocation: (story, login) =>
    story.own(login, `DELETE /api/me/tokens/${story.pick(story.named[login])}`),
  async allTokens(story, login) {
    const browser = await story.browserOf(login);
    if (!browser) return false;
    await browser.open('/-/settings');
    const [password, next] = [story.passwords[login], `password ${story.secrets.length} is new`];
    await browser.post({ do: 'password', password, new_password: next, end_token: 'true' });
    assert.equal(browser.error, '');
    story.setPassword(login, next);
    return true;
  },
  async signOut(story, login) {
    const { sessions } = (await story.own(login, 'GET /api/sessions')) ?? {};
    return sessions && story.own(login, `DELETE /api/sessions/${story.pick(sessions).id}`);
  },
  async newPassword(story, login) {
    const body = {
      password: story.passwords[login],
      new_password: `password ${story.secrets.length} is new`,
    };
    const changed = await story.own(login, 'POST /api/me/password', body);
    if (changed) story.setPassword(login, body.new_password);
    return changed;
  },
  async secondFactor(story, login) {
    const browser = await story.browserOf(login);
    if (!browser) return false;
    const { html } = await browser.open('/-/security');
    const key = textOf(element(html, 'code', tag => attribute(tag, 'id') === 'key'));
    await browser.post({
      do: 'factor',
      password: story.passwords[login],
      seed: attribute(
        tags(html, 'input').find(tag => attribute(tag, 'name') === 'seed'),
        'value',
      ),
      code: execFileSync('oathtool', ['--totp', '--base32', key], { encoding: 'utf8' }).trim(),
    });
    return browser.error === '';
  },
  async resetLink(story, login) {
    const made = await story.operator(`POST /api/accounts/${login}/reset`);
    if (made) story.keep(`reset link of ${login}`, linkOf(made));
    return made;
  },
  async invitationRevocation(story) {
    const { invitations } = await story.operator('GET /api/invitations');
    return story.operator(`DELETE /api/invitations/${story.pick(invitations).id}`);
  },
  botRemoval: story => story.operator(`DELETE /api/bots/${story.pick(BOTS)}`),
  async botReplacement(story) {
    const name = story.pick(BOTS);
    return (await story.operator(`DELETE /api/bots/${name}`)) && gives.bot(story, 'boss', name);
  },
  botFromRoom: story =>
    story.own('boss', `DELETE /api/rooms/${story.rooms[0]}/members/${story.pick(BOTS)}`),
  removal: (story, login) =>
    story.own('boss', `DELETE /api/rooms/${story.pick(story.rooms)}/members/${login}`),
  leaving: (story, login) =>
    story.own(login, `DELETE /api/rooms/${story.pick(story.rooms)}/members/${login}`),
  dismissal: (story, login) =>
    story.own('boss', `PUT /api/rooms/${story.news}/members/${login}`, { manager: false }),
  archiving: story => story.own('boss', `PATCH /api/rooms/${story.rooms[2]}`, { archived: true }),
  announcing: story =>
    story.own('boss', `PATCH /api/rooms/${story.rooms[0]}`, { announcement: true }),
  refusal: async story => (await story.enter('sven', [])) === null,
  messageRemoval(story) {
    const { login, number } = story.pick(story.texts);
    return story.own(login, `DELETE /api/rooms/lobby/messages/${number}`);
  },
};

/* These leave somebody unable to act, so they come last. */
const FINAL = ['deactivation', 'erasure', 'secondFactor', 'resetLink'];

/* Tries the way with one person after the other, until the chat does it. */
async function take(story, way) {
  for (const login of [...story.shuffled(LOGINS), ...LOGINS, ...LOGINS])
    if (await takes[way](story, login)) return;
  assert.fail(`the story cannot do ${way}`);
}

for (const seed of seeds) {
  test(
    `a restore gives no access back, with LIVETEA_SEED=${seed}`,
    { skip, timeout: deadline(180_000) },
    async t => {
      const team = new Team();
      await team.start(StandIn, 1, ['--chat-rate', '0']);
      t.after(() => team.stop());
      await team.configure({ allow: 'group:chat' });
      const { cluster, node } = team;
      const story = new Story(team, seed);
      const backups = path.join(cluster.dir, 'backups');
      const history = path.join(node.dataDir, 'history');
      const lagging = path.join(cluster.dir, 'lagging');
      fs.mkdirSync(backups);

      await story.begin();
      const ways = Object.keys(takes).filter(way => !FINAL.includes(way));
      const steps = [...story.shuffled(ways), ...story.shuffled(FINAL)];
      const backupAt = story.below(steps.length / 2);
      const lagAt = seed % 2 === 1 ? story.below(steps.length) : -1;
      for (const [i, way] of steps.entries()) {
        if (i === backupAt) await outputOf(cluster.cli(['backup', path.join(backups, 'Mon.bak')]));
        if (i === lagAt) {
          await node.stop();
          fs.cpSync(history, lagging, { recursive: true });
          await node.start().ready();
        }
        await take(story, way);
        await story.pick(Object.values(gives))(story, story.pick(LOGINS));
      }
      if (seed % 4 === 0)
        await operate(cluster, 'POST /api/sign-in-rule', { rule: 'second-factor', confirm: true });
      const before = await story.survey();

      async function restore(...more) {
        const env = { LIVETEA_NODE_DATA_DIR: node.dataDir, LIVETEA_BACKUP_DIR: backups };
        const done = await run(['restore', backups, '--replace', ...more], { env });
        assert.equal(done.code, 0, done.err);
        await node.start().ready();
        return { ...done, found: await story.survey() };
      }

      await (lagAt < 0 ? node.stop() : node.kill());
      if (lagAt >= 0) {
        fs.rmSync(history, { recursive: true });
        fs.renameSync(lagging, history);
      }
      const restored = await restore();
      const gained = ({ found }) => found.filter(power => !before.includes(power));
      assert.deepEqual(gained(restored), [], restored.out);
      assert.doesNotMatch(restored.err, /is back|cannot|not all/);

      await node.stop();
      const control = await restore('--as-it-was');
      assert.notDeepEqual(gained(control), []);
      // An appointment that was made again is a change that gives access, and so it is lost.
      const kept = control.found.filter(
        power => before.includes(power) && !/announces|room 0$/.test(power),
      );
      assert.deepEqual(
        kept.filter(power => !restored.found.includes(power)),
        [],
        restored.out,
      );
    },
  );
}
