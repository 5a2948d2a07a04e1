// OpenID Connect providers on loopback: two real ones, and a stand-in that can misbehave.
// Start them only after goOffline (offline.mjs).
//
// Each has an `issuer`, and knows the clients and people below. `signIn(url, login, agent)` does
// what a person does at the provider, and resolves to the URL to which it sends the browser back.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import crypto from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { freePorts } from './cluster.mjs';
import { cookieOf, request } from './http.mjs';
import { until } from './wait.mjs';

// HTTP Basic authentication must encode some of these characters.
export const clientSecret = 'a+secret/of:100%=';
export const clients = { rsa: 'RS256', ec: 'ES256', public: 'RS256' }; // "public" has no secret

const person = (login, name, more) => [login, { preferred_username: login, name, email: `${login}@elsewhere.example`, email_verified: true, groups: [], ...more }];
export const people = Object.fromEntries([
  person('kari', 'Kari Nordmann'),
  person('ola', 'Ola Nordmann'),
  person('per', 'Per Hansen'),
  person('anne', 'Anne Berg', { email: 'anne@Tea.example' }),
  person('liar', 'Not Verified', { email: 'liar@tea.example', email_verified: false }),
  person('near', 'Near Miss', { email: 'near@not-tea.example', groups: ['chatter', 'staff'] }),
  person('nils', 'Nils Dahl', { groups: ['staff', 'chat'] }),
  person('twin', 'Kari Nordmann', { preferred_username: 'kari', email: 'kari@elsewhere.example' }),
]);

export function makeKey(alg, kid = alg) {
  const pair = alg === 'RS256' ? crypto.generateKeyPairSync('rsa', { modulusLength: 2048 }) : crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const jwk = key => ({ ...key.export({ format: 'jwk' }), kid, alg, use: 'sig' });
  return { alg, kid, privateKey: pair.privateKey, private: jwk(pair.privateKey), public: jwk(pair.publicKey) };
}
export const keys = { RS256: makeKey('RS256'), ES256: makeKey('ES256') };
const privateKeys = { keys: Object.values(keys).map(key => key.private) };

/* A client that keeps the cookies of one site, and follows no redirects. */
export class Agent {
  cookie = '';
  localAddress = undefined;

  async send(url, { headers, ...options } = {}) {
    const answer = await request(url, { ...options, localAddress: this.localAddress, headers: { cookie: this.cookie, ...headers } });
    this.cookie = cookieOf(answer, this.cookie);
    return answer;
  }

  form(url, fields) {
    const headers = { 'content-type': 'application/x-www-form-urlencoded', origin: new URL(url).origin };
    return this.send(url, { method: 'POST', body: new URLSearchParams(fields).toString(), headers });
  }

  async json(method, url, value) {
    const answer = await this.send(url, { method, body: JSON.stringify(value), headers: { 'content-type': 'application/json' } });
    assert.equal(answer.status, 200, `${url}: ${answer.text}`);
  }
}

class Served {
  async listen(handler) {
    this.server = this.tls ? https.createServer(this.tls, handler) : http.createServer(handler);
    await new Promise(resolve => this.server.listen(this.port, this.host ?? '127.0.0.1', resolve));
    return this;
  }

  stop() {
    this.server.closeAllConnections();
    return new Promise(resolve => this.server.close(resolve));
  }
}

/* npm's oidc-provider, with its own pages for development. It gives names and groups only at its
 * userinfo endpoint. Its host is "localhost", which for a browser is not the nodes' site. */
export class OidcProvider extends Served {
  static problem = false;

  async start(redirectUris) {
    const { default: Provider } = await import('oidc-provider');
    [this.port] = await freePorts(1);
    this.issuer = `http://localhost:${this.port}`;
    const provider = new Provider(this.issuer, {
      clients: Object.entries(clients).map(([id, alg]) => ({ client_id: id, redirect_uris: redirectUris, id_token_signed_response_alg: alg,
        ...(id === 'public' ? { token_endpoint_auth_method: 'none' } : { client_secret: clientSecret }) })),
      jwks: privateKeys,
      cookies: { keys: ['for a test'] },
      pkce: { required: () => true },
      claims: { profile: ['name', 'preferred_username', 'groups'], email: ['email', 'email_verified'] },
      // ID tokens must also be valid at nodes with a shifted clock.
      ttl: { AccessToken: 600, Grant: 600, IdToken: 30 * 86_400, Interaction: 600, Session: 600 },
      findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...people[sub] }) }),
    });
    provider.use(async (context, next) => { // its pages would load a font from the internet
      await next();
      if (typeof context.body === 'string') context.body = context.body.replace(/@import url.*/, '');
    });
    return this.listen(provider.callback());
  }

  async signIn(url, login, agent = new Agent()) {
    for (let step = 0; step < 8 && url.startsWith(this.issuer); step++) {
      let answer = await agent.send(url);
      const prompt = /name="prompt" value="(\w+)"/.exec(answer.text)?.[1];
      if (prompt) answer = await agent.form(url, { prompt, login, password: 'any' });
      assert.ok(answer.headers.location, answer.text);
      url = new URL(answer.headers.location, url).href;
    }
    return url;
  }
}

/* Debian's glewlwyd, with its own database in `dir`. It gives all claims in the ID token. */
export class Glewlwyd {
  static schema = '/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3';
  static problem = fs.existsSync(Glewlwyd.schema) ? false : 'glewlwyd is not installed';

  async start(redirectUris, dir) {
    const [port] = await freePorts(1);
    this.api = `http://127.0.0.1:${port}/api`;
    this.issuer = `${this.api}/oidc`;
    this.#run(port, dir);
    const admin = new Agent();
    await until('glewlwyd answers', () => admin.json('POST', `${this.api}/auth/`, { username: 'admin', password: 'password' }).then(() => true))
      .catch(error => { throw new Error(`${error.message}\n${this.said}`); });
    const claim = (name, type) => ({ name, 'user-property': name, type, mandatory: true, 'on-demand': false, scope: [],
      'boolean-value-true': 'true', 'boolean-value-false': 'false' });
    await admin.json('POST', `${this.api}/mod/plugin/`, { module: 'oidc', name: 'oidc', display_name: 'oidc', parameters: {
      iss: this.issuer, 'jwks-private': JSON.stringify(privateKeys), 'default-kid': 'RS256', 'client-sign_kid-parameter': 'sign_kid', 'jwks-show': true,
      'access-token-duration': 30 * 86_400, 'refresh-token-duration': 600, 'code-duration': 600, 'auth-type-code-enabled': true,
      'pkce-allowed': true, 'pkce-required': true, 'subject-type': 'public', 'allowed-scope': ['openid'], 'name-claim': 'mandatory', 'email-claim': 'mandatory',
      claims: [claim('preferred_username', 'string'), claim('groups', 'string'), claim('email_verified', 'boolean')] } });
    for (const [id, alg] of Object.entries(clients)) {
      await admin.json('POST', `${this.api}/client/`, { client_id: id, name: id, enabled: true, scope: [], redirect_uri: redirectUris, sign_kid: alg,
        authorization_type: ['code'], confidential: id !== 'public',
        ...(id === 'public' ? {} : { client_secret: clientSecret, token_endpoint_auth_method: ['client_secret_basic', 'client_secret_post'] }) });
    }
    for (const [username, claims] of Object.entries(people)) {
      await admin.json('POST', `${this.api}/user/`, { ...claims, email_verified: String(claims.email_verified), username, password: 'password', enabled: true, scope: ['openid'] });
    }
    return this;
  }

  #run(port, dir) {
    const database = path.join(dir, 'glewlwyd.db'), file = path.join(dir, 'glewlwyd.conf');
    const single = { multiple: false, read: true, write: true };
    const users = { 'use-glewlwyd-connection': true, 'pbkdf2-iterations': 1,
      'data-format': { preferred_username: single, email_verified: single, groups: { ...single, multiple: true } } };
    execFileSync('sqlite3', [database], { input: `BEGIN; ${fs.readFileSync(Glewlwyd.schema)}
      UPDATE g_user_module_instance SET gumi_parameters = '${JSON.stringify(users)}';
      UPDATE g_client_module_instance SET gcmi_parameters = json_set(gcmi_parameters, '$."data-format".sign_kid', json('${JSON.stringify(single)}'));
      UPDATE g_scope SET gs_password_required = 1; COMMIT; PRAGMA journal_mode = WAL;` });
    const modules = { user: 'user', client: 'client', user_auth_scheme: 'scheme', plugin: 'plugin' };
    fs.writeFileSync(file, `port=${port}\nbind_address="127.0.0.1"\nexternal_url="http://127.0.0.1:${port}"\napi_prefix="api"
      login_url="login.html"\nlog_mode="console"\nlog_level="INFO"\ncookie_secure=0\nadmin_scope="g_admin"\nprofile_scope="g_profile"
      ${Object.entries(modules).map(([name, folder]) => `${name}_module_path="/usr/lib/glewlwyd/${folder}"`).join('\n')}
      hash_algorithm="SHA512"\ndatabase={ type="sqlite3"; path="${database}" }\n`);
    this.said = '';
    this.child = spawn('setpriv', ['--pdeathsig', 'KILL', 'glewlwyd', '--config-file', file], { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.child.stdout, this.child.stderr]) stream.on('data', text => { this.said += text; });
    this.ended = new Promise(resolve => this.child.on('exit', resolve));
  }

  /* Sends the requests that its login page sends. */
  async signIn(url, login, agent = new Agent()) {
    await agent.json('POST', `${this.api}/auth/`, { username: login, password: 'password' });
    await agent.json('PUT', `${this.api}/auth/grant/${new URL(url).searchParams.get('client_id')}`, { scope: 'openid' });
    const answer = await agent.send(`${url}&g_continue`);
    assert.ok(answer.headers.location, `${answer.status} ${answer.text}\n${this.said}`);
    return answer.headers.location;
  }

  stop() {
    this.child.kill('SIGKILL');
    return this.ended;
  }
}

const base64 = value => Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64url');

export function signJwt(claims, key, header = {}) {
  const text = `${base64({ alg: key.alg, kid: key.kid, ...header })}.${base64(claims)}`;
  return `${text}.${crypto.sign('sha256', Buffer.from(text), { key: key.privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
}

/* Signs in anybody. Each function in `faults` replaces one part of a correct response:
 *   claims(claims), idToken(claims)
 *   metadata, token, keys, userinfo: (value, response, incoming), which returns the value to send,
 *   or nothing if it responds itself, or never does. */
export class StandIn extends Served {
  faults = {};
  tls = undefined; // {key, cert} for HTTPS
  #codes = new Map();

  async start() {
    this.port ??= (await freePorts(1))[0];
    this.issuer = `${this.tls ? 'https' : 'http'}://127.0.0.1:${this.port}`;
    return this.listen((incoming, response) => {
      let body = '';
      incoming.on('data', part => { body += part; }).on('end', async () => {
        incoming.form = new URLSearchParams(body);
        const name = incoming.url.includes('well-known') ? 'metadata' : incoming.url.slice(1);
        const value = await (this.faults[name] ?? (same => same))(this.#correct(name, incoming), response, incoming);
        if (value !== undefined) response.end(typeof value === 'string' ? value : JSON.stringify(value));
      });
    });
  }

  #correct(name, incoming) {
    const { issuer, faults } = this;
    if (name === 'metadata') {
      return { issuer, authorization_endpoint: `${issuer}/authorize?tenant=1`, token_endpoint: `${issuer}/token`, jwks_uri: `${issuer}/keys`,
        userinfo_endpoint: `${issuer}/userinfo`, token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'],
        authorization_response_iss_parameter_supported: true };
    }
    if (name === 'keys') return { keys: Object.values(keys).map(key => key.public) };
    if (name === 'userinfo') return { sub: this.#codes.get(incoming.headers.authorization.slice('Bearer '.length)).sub };
    const code = incoming.form.get('code'), now = Math.floor(Date.now() / 1000);
    const correct = { iss: issuer, iat: now, exp: now + 30 * 86_400, ...this.#codes.get(code) };
    const claims = faults.claims?.(correct) ?? correct;
    return { access_token: code, token_type: 'Bearer', id_token: faults.idToken ? faults.idToken(claims) : signJwt(claims, keys.RS256) };
  }

  signIn(url, login) {
    const asked = new URL(url).searchParams, code = crypto.randomUUID();
    this.#codes.set(code, { sub: login, preferred_username: login, aud: asked.get('client_id'), nonce: asked.get('nonce'),
      auth_time: asked.has('max_age') ? Math.floor(Date.now() / 1000) : undefined });
    return `${asked.get('redirect_uri')}?${new URLSearchParams({ code, state: asked.get('state'), iss: this.issuer })}`;
  }
}
