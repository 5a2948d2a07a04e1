// The webhooks of GitHub and Sentry, and other JSON without a text, become one message each.
// Long or unusual JSON arrives whole.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { download, PIECE, upload } from '../../lib/files.mjs';
import { post } from '../../lib/http.mjs';
import { addPerson, Guest, must, operate, startTeam } from '../../lib/team.mjs';
import { becomes, deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(60_000) };
let cluster, node, kari, token;

before(async () => {
  cluster = await startTeam({ options: ['--files-min-free', '0'] });
  [node] = cluster.nodes;
  kari = await addPerson(cluster, 'kari', { role: 'admin' });
  ({ token } = await must(node, 'POST /api/bots', kari, { name: 'tools' }));
  for (const name of ['dev', 'quiet']) await must(node, 'POST /api/rooms', kari, { name });
  await upload(node, 'first.txt', Buffer.from('a'), { token: kari }); // waits until files work
}, limit);
after(() => cluster?.down(), limit);

const withoutJoiners = text => text.replaceAll(/\u2060|\u034f/g, '');
const messages = async room =>
  (await must(node, `GET /api/rooms/${room}/messages?limit=500`, kari)).messages;

/* Resolves to the text of the one message that the payload makes. */
async function hook(payload, headers = {}, room = 'dev') {
  const earlier = (await messages(room)).length;
  const json = typeof payload === 'string' ? payload : JSON.stringify(payload);
  const body = headers['content-type'] ? String(new URLSearchParams({ payload: json })) : json;
  const { status, text } = await post(`${node.url}/api/hooks/${room}/${token}`, body, {
    'content-type': 'application/json',
    ...headers,
  });
  assert.deepEqual([status, text], [200, 'ok']);
  await until('the message can be read', async () => (await messages(room)).length > earlier);
  const added = (await messages(room)).slice(earlier);
  assert.equal(added.length, 1);
  return withoutJoiners(added[0].text);
}

const site = 'https://git.example/acme/tea';
const common = {
  repository: { name: 'tea', full_name: 'acme/tea', html_url: site, description: 'x'.repeat(9000) },
  sender: { login: 'ola', html_url: 'https://git.example/ola' },
};
const github = (event, payload, headers, room) =>
  hook({ ...payload, ...common }, { 'X-GitHub-Event': event, ...headers }, room);
const issue = { number: 7, title: 'Warm the cup', html_url: `${site}/7` };
const comment = { body: 'Yes,\r\n\r\nplease', html_url: `${site}/7#c` };
const push = {
  ref: 'refs/heads/new_tins',
  deleted: false,
  forced: false,
  compare: `${site}/diff`,
  commits: [{}],
  head_commit: { message: 'Boil first\n\nIt tastes better.' },
};

test("GitHub's events say who did what, in both content types", limit, async () => {
  const toIssue = `[**#7 Warm the cup**](${site}/7)`;
  const toComment = `[**#7 Warm the cup**](${site}/7#c)\n> Yes, please`;
  const toCommit = `[**Boil first**](${site}/diff)`;
  const toRun = `[**CI: main**](${site}/run)`;
  const pull = (action, merged) => ['pull_request', { action, pull_request: { ...issue, merged } }];
  const review = state => [
    'pull_request_review',
    { action: 'submitted', review: { ...comment, state }, pull_request: issue },
  ];
  const run = conclusion => [
    'workflow_run',
    {
      action: 'completed',
      workflow: { name: 'CI', html_url: `${site}/ci.yml` },
      workflow_run: { name: 'CI', head_branch: 'main', conclusion, html_url: `${site}/run` },
    },
  ];
  const cases = [
    [
      'ping',
      { hook: { config: { url: token } } },
      'GitHub is connected.',
      `[**acme/tea**](${site})`,
    ],
    ['push', push, 'ola pushed to `new_tins` in acme/tea', toCommit],
    [
      'push',
      { ...push, commits: [{}, {}] },
      'ola pushed 2 commits to `new_tins` in acme/tea',
      toCommit,
    ],
    ['push', { ...push, forced: true }, 'ola force-pushed to `new_tins` in acme/tea', toCommit],
    ['push', { ...push, ref: 'refs/tags/v1' }, 'ola pushed the tag `v1` in acme/tea', toCommit],
    ['push', { ...push, deleted: true }, 'ola deleted `new_tins` in acme/tea', site],
    [...pull('opened', false), 'ola opened a pull request in acme/tea', toIssue],
    [...pull('closed', false), 'ola closed a pull request in acme/tea', toIssue],
    [...pull('closed', true), '🟣 ola merged a pull request in acme/tea', toIssue],
    [...pull('synchronize', false), 'ola pushed to a pull request in acme/tea', toIssue],
    [
      ...pull('labeled', true),
      'pull request by ola in acme/tea: labeled',
      toIssue.replace('#7 ', ''),
    ],
    [
      ...review('changes_requested'),
      'ola reviewed a pull request in acme/tea: changes requested',
      toComment,
    ],
    ['issues', { action: 'opened', issue }, 'ola opened an issue in acme/tea', toIssue],
    [
      'issue_comment',
      { action: 'created', issue, comment },
      'ola commented in acme/tea',
      toComment,
    ],
    [
      'release',
      { action: 'published', release: { name: null, tag_name: 'v1', html_url: `${site}/v1` } },
      'ola published a release in acme/tea',
      `[**v1**](${site}/v1)`,
    ],
    [...run('success'), '🟢 A run by ola passed in acme/tea', toRun],
    [...run('failure'), '🔴 A run by ola failed in acme/tea', toRun],
    [...run('cancelled'), 'A run by ola in acme/tea: cancelled', toRun],
    ['tea_party', { action: 'held' }, 'tea party by ola in acme/tea: held', `[**tea**](${site})`],
  ];
  for (const [event, payload, ...lines] of cases)
    for (const headers of [{}, { 'content-type': 'application/x-www-form-urlencoded' }])
      assert.equal(await github(event, payload, headers), lines.join('\n'));
});

test("Sentry's alerts have a title and a link, and no variables", limit, async () => {
  const url = 'https://sentry.example/1';
  const event = {
    event_id: 'e1',
    title: 'KeyError: cup',
    culprit: 'pour',
    web_url: url,
    stacktrace: { frames: [{ vars: { password: 'secret' } }] },
  };
  const rest = `\n[**KeyError: cup**](${url})\n> pour`;
  assert.equal(
    await hook({ project_name: 'shop', message: '', culprit: 'pour', url, event }),
    `🔴 Sentry alert in shop${rest}`,
  );
  const metric = { description_title: event.title, description_text: 'pour', web_url: url };
  for (const [resource, action, data, headline] of [
    ['event_alert', 'triggered', { event, triggered_rule: 'New' }, '🔴 Sentry alert: New'],
    ['event_alert', 'triggered', { event }, 'Sentry event alert triggered by Ola'],
    ['metric_alert', 'critical', metric, 'Sentry metric alert: critical'],
    ['issue', 'resolved', { issue: event }, 'Sentry issue resolved by Ola'],
    ['error', 'created', { error: event }, 'Sentry error created by Ola'],
  ]) {
    const payload = { action, actor: { name: 'Ola' }, data };
    assert.equal(await hook(payload, { 'Sentry-Hook-Resource': resource }), headline + rest);
  }
  assert.equal(await hook({ event }, { 'Sentry-Hook-Resource': 'novelty' }), 'Sentry novelty');
});

test("strangers' words stay text", limit, async () => {
  const texts = [
    '@all @kari ＠kari @\x01here <!channel> #dev',
    'a** *b* _c_ ~~d~~ ***e',
    '` @all `` @kari `\x7f``\n@all ```',
    'a](https://evil.example) [b](HTTP://evil.example) <https://evil.example|c>',
    'www.evil.example a@evil.example mailto:a@evil.example',
    'w\x01ww\x01.evil.example \x01_a_',
    '- a\n> b\n1. c',
  ];
  for (const text of texts) {
    const payload = {
      action: 'created',
      issue: { ...issue, title: text },
      comment: { body: text, html_url: `${site}/) @all` },
    };
    await github('issue_comment', payload, {}, 'quiet');
    await github('push', { ...push, ref: text, head_commit: { message: text } }, {}, 'quiet');
    await hook({ username: '@all', note: text }, {}, 'quiet');
  }
  await hook({ note: ' @all'.repeat(2000) }, {}, 'quiet');
  const { html } = await (await new Guest(node).signIn('kari')).open('/quiet');
  const shown = withoutJoiners(html.slice(html.indexOf('ola commented'), html.indexOf('was cut')));
  assert.ok(shown.includes(`<strong>#7 ${texts[1]}</strong>`));
  assert.doesNotMatch(shown, /class="mention|href="[^"]*(evil|\/dev)|<(em|del|s|ul|ol)[ >]/);
  await hook({ text: '@kari' }, {}, 'quiet');
  const mentions = async () =>
    (await must(node, 'GET /api/me/unread', kari)).rooms.find(one => one.room === 'quiet')
      ?.mentions;
  await until('the real mention counts', mentions);
  assert.equal(await mentions(), 1);
});

test('names can be copied and found', limit, async () => {
  const ref = 'deps/@types/_new.js#12';
  const words = ['fix_login', 'view.js', 'std::sort', '__init__', '#34', 'a@b.example'];
  await github('push', { ...push, ref, head_commit: { message: words.join(' ') } });
  const { text } = (await messages('dev')).at(-1);
  const search = word => must(node, `GET /api/search?q=${encodeURIComponent(word)}`, kari);
  for (const word of words)
    await until(`${word} is found`, async () => (await search(word)).results.length === 1);
  for (const name of [ref, 'fix_login view.js']) assert.ok(text.includes(name), name);
});

test('long values are cut, and only web addresses become links', limit, async () => {
  const long = { ...issue, title: 'ø'.repeat(9000), html_url: 'javascript:a()' };
  const text = await github('issues', { action: 'opened', issue: long });
  assert.equal(text.split('\n')[1], `**#7 ${'ø'.repeat(200)}…**`);
});

test('look-alikes keep their content, and a text wins', limit, async () => {
  const payload = { action: 'opened', issue, sender: common.sender, url: site, event: 'up' };
  for (const headers of [{}, { 'X-GitHub-Event': 'issues', 'X-Gitea-Event': 'issues' }])
    assert.equal(await hook(payload, headers), `\`\`\`\n${JSON.stringify(payload)}\n\`\`\``);
  assert.equal(await github('push', { ...push, text: '*Pushed*' }), '**Pushed**');
});

test('other JSON is one message, which says if it was cut', limit, async () => {
  const fits = '茶'.repeat(4000 - '```\n[""]\n```'.length);
  assert.equal(await hook([fits]), `\`\`\`\n["${fits}"]\n\`\`\``);
  assert.match(await hook([`${fits}茶`]), /^```\n\["茶{3900,}\n```\n\(.* was cut\. The file .*\)$/);
});

test('secrets are masked at any depth, and other values stay', limit, async () => {
  const payload = value => ({
    secret: value('s3'),
    config: { token: value('t'), password: value(1234), list: [{ 'X-Api-Key': value('k"}') }] },
    headers: { Authorization: value(['Bearer b']), clientSecret: value({ a: ['}', 'c'] }) },
    AWS_SECRET_ACCESS_KEY: value('a'),
    Message: JSON.stringify({ id: 1, access_token: value('inner') }),
    key: 'SHOP-12',
    tokens: 310,
    token_type: 'token',
    empty: { has_password: true, token: null, secret: '' },
    quote: 'say "token" twice',
  });
  const masked = JSON.stringify(payload(() => '(hidden)'));
  assert.equal(await hook(payload(secret => secret)), `\`\`\`\n${masked}\n\`\`\``);
  // JSON in place of a text or a list is shown too.
  const misplaced = { id: 7, password: 'hunter2' };
  for (const more of [{ text: misplaced }, { text: 'Alert', attachments: misplaced }]) {
    const text = await hook(more);
    assert.ok(text.includes('{"id":7,"password":"(hidden)"}'), text);
  }
});

test('values that are plainly credentials are masked, and alerts stay', limit, async () => {
  const payload = part => ({
    database: `down: postgres://app:${part('p@ss:1')}@db:5432/shop?sslmode=require`,
    callback: `https://ci.example/run?id=7&access_token=${part('abc')}&page=2`,
    odbc: `Server=db;Password=${part('a&b')};Database=shop`,
    quoted: `Server=db; Password="${part('a b;c')}"; Database=shop`,
    file: `HOME=/srv\nDB_PASSWORD='${part('correct horse')}'\n  API_KEY=${part('k')}\nPORT=80`,
    header: `AUTHORIZATION: BEARER  ${part('eyJhbGci.0iJ9')}`,
    cut: `-----BEGIN PRIVATE KEY-----${part('MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSj')}`,
    sloppy: `amqp://app:${part('a/b#c')}@queue/shop`,
    basic: `Authorization: Basic ${part('a2FyaTp0ZWE=')}`,
    request: `curl -H 'Authorization: Bearer ${part('eyJhbGci.0iJ9')}' failed`,
    pem: `-----BEGIN EC PRIVATE KEY-----${part('\nMHcC\nAQEE\n')}-----END EC PRIVATE KEY-----\n`,
    env: [{ name: 'DB_PASSWORD', value: part('x') }, { value: 'next' }, `API_KEY=${part('k&1')}`],
    Message: JSON.stringify({ url: `redis://:${part('r')}@cache`, Key: 'token', Value: part('t') }),
    stay: [
      'https://kari@git.example:8443/a?tokens=3&to=a:b@c.example',
      'https://git.example:8443/a?to=b@c.example http://[::1]:80/@kari',
      'Bearer authentication failed, token=expired',
      '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----',
      'expected -----BEGIN PRIVATE KEY----- in /etc/tea.pem; the service is down',
      { name: 'wrong_password', value: 37 },
      { name: 'Expired token', value: 'high' },
      { name: 'DB_HOST', value: 'db' },
    ],
  });
  const masked = `\`\`\`\n${JSON.stringify(payload(() => '(hidden)'))}\n\`\`\``;
  const plain = JSON.stringify(payload(secret => secret));
  assert.equal(await hook(plain), masked);
  // Go and PHP escape these signs.
  assert.equal(await hook(plain.replaceAll('&', '\\u0026').replaceAll('/', '\\/')), masked);
});

test("the chat's own tokens and keys are masked wherever they are", limit, async () => {
  const payload = part => ({
    url: `${node.url}/api/hooks/public:ops/lvt_${part(token.slice(4))}`,
    bare: `xoxb-lvt_${part(kari.slice(4))}`,
    escaped: `next=%2Fapi%2Fhooks%2Flvt_${part(token.slice(4))}%2F`,
    user: `https://lvt_${part(token.slice(4))}:${part('x')}@chat.example`,
    [`lvj_${part('a-B_'.repeat(16))}`]: [`whsec_${part(`${'a/B+'.repeat(10)}abc=`)}`],
    Message: JSON.stringify({ hook: `lvt_${part(token.slice(4))}` }),
    stay: 'lvt_count is 3, and tokens begin with lvt_',
  });
  const masked = `\`\`\`\n${JSON.stringify(payload(() => '(hidden)'))}\n\`\`\``;
  const plain = JSON.stringify(payload(secret => secret));
  assert.equal(await hook(plain), masked);
  assert.equal(await hook(plain.replaceAll('_', '\\u005f').replaceAll('/', '\\/')), masked);
  const leak = { ...issue, title: `404 for ${token}`, html_url: `${site}/${token}` };
  const summary = await github('issues', { action: 'opened', issue: leak });
  assert.match(summary, /404 for lvt_\(hidden\)/);
  assert.ok(!summary.includes(token.slice(4)), summary);
});

test('other names of secrets are masked, also as options', limit, async () => {
  const names = ['pwd', 'pass', 'smtpPass', 'passphrase', 'Set-Cookie', 'signing_key'];
  const payload = value => ({
    ...Object.fromEntries(names.map(name => [name, value('s3')])),
    credentials: value({ user: 'a' }),
    secrets: value({ DB: 'b' }),
    command: `mysql --password=${value('c')} --api-key="${value('d e')}" --user=app`,
    stay: { pass: 41, fail: 2, bypass: 'cache', passed: 'all' },
  });
  const masked = JSON.stringify(payload(() => '(hidden)'));
  assert.equal(await hook(payload(secret => secret)), `\`\`\`\n${masked}\n\`\`\``);
});

test('a mask takes whole characters', limit, async () => {
  const shown = await hook(JSON.stringify({ error: 'field "password": überprüfen 設定' }));
  assert.ok(shown.includes('(hidden)\\" 設定'), shown);
});

test('long JSON arrives whole as a file, but without its secrets', limit, async () => {
  const { room } = await must(node, 'POST /api/rooms', kari, { name: 'builds', private: true });
  await must(node, `PUT /api/rooms/${room}/members/tools`, kari);
  const fileOf = async (payload, headers) => {
    await hook(payload, headers, room);
    const { files = [] } = (await messages(room)).at(-1);
    assert.deepEqual(
      files.map(file => file.name),
      ['webhook.json'],
    );
    return String((await download(node, files[0].url, { token: kari })).bytes);
  };
  for (const size of [10_000, PIECE + 1, 2 * PIECE]) {
    const end = '",\n "result": "FAILED"}';
    const body = '{"load": 0.10, "log": "'.padEnd(size - end.length, 'x') + end;
    assert.ok((await fileOf(body)) === body, `${size} bytes`);
  }
  const build = { log: 'x'.repeat(10_000), result: 'FAILED' };
  const form = { 'content-type': 'application/x-www-form-urlencoded' };
  assert.equal(await fileOf(build, form), JSON.stringify(build));
  const spaced = value => `{"a": {"token" :\n${value}}, "a": 0.10, "log": "${build.log}",}`;
  assert.equal(await fileOf(spaced(`"${token}"`)), spaced('"(hidden)"'));
});

for (const [cause, ...options] of [
  ['files are off', '--files-max-size', '0'],
  ['the disk is short', '--files-min-free', '15TiB'],
])
  test(`long JSON arrives as several messages if ${cause}`, limit, async t => {
    const own = await startTeam({ options });
    t.after(() => own.down());
    const bot = await operate(own, 'POST /api/bots', { name: 'tools', read: true });
    const body = JSON.stringify({ log: ' @all'.repeat(2000), result: 'FAILED' });
    const [one] = own.nodes;
    assert.equal((await post(`${one.url}/api/hooks/lobby/${bot.token}`, body)).text, 'ok');
    const code = async () =>
      (await must(one, 'GET /api/rooms/lobby/messages', bot.token)).messages
        .map(({ text }) => /^```\n(.*)\n```$/.exec(text)?.[1])
        .join('');
    await becomes(code, body);
  });

test("an attachment's pretext mentions everybody, and its text does not", limit, async () => {
  await hook({ attachments: [{ pretext: '@channel down', text: 'cc @channel' }] });
  assert.equal((await messages('dev')).at(-1).text, '@channel down\ncc @\u2060channel');
});

test('a body can have 64 levels', limit, async () => {
  const nested = levels => `{"text":"deep","a":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`;
  assert.equal(await hook(nested(64)), 'deep');
  const { status, text } = await post(`${node.url}/api/hooks/dev/${token}`, nested(65));
  assert.equal(status, 400);
  assert.match(text, /more than 64 levels/);
});

for (const [what, payload] of Object.entries({
  'a deep block': `{"blocks":["a",${'{"text":'.repeat(12)}"FAILED"${'}'.repeat(12)}]}`,
  'an attachment outside a list': { text: 'a', attachments: { text: 'FAILED' } },
  'a list of blocks in a string': { text: 'a', blocks: '[{"text":"FAILED"}]' },
  'a string as an attachment': { text: 'a', attachments: ['FAILED'] },
  'a string as a field': { text: 'a', fields: ['FAILED'] },
  'a list as a field': { text: 'a', attachments: [{ fields: [['result', 'FAILED']] }] },
  "an attachment's block outside a list": { attachments: [{ text: 'a', blocks: 'FAILED' }] },
  'a mail with names of attachments': { attachments: ['a.pdf'], subject: 'FAILED' },
  'a log record with fields': { fields: { host: 'db1' }, result: 'FAILED' },
}))
  test(`${what} is not dropped`, limit, async () => assert.match(await hook(payload), /FAILED/));

test('a text that outgrows its buffer is refused, and not cut', limit, async () => {
  // Each line gets 18 blanks.
  const item = { elements: [{ type: 'text', text: 'LINES' }] };
  const list = { type: 'rich_text_list', indent: 8, elements: [item] };
  const json = JSON.stringify({ blocks: [{ type: 'rich_text', elements: [list] }] });
  const body = json.replace('LINES', `a${'\n'.repeat(450_000)}FAILED`);
  assert.equal((await post(`${node.url}/api/hooks/dev/${token}`, body)).status, 422);
});
