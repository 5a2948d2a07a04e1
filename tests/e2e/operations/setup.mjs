// What `livetea setup` says when a machine is not ready for it, and that it keeps the operator's
// files. guide.mjs covers the usual way. The cases build on each other.
import assert from 'node:assert/strict';
import http from 'node:http';
import { after, before, describe, test } from 'node:test';
import { Authority, secure } from '../../lib/authority.mjs';
import { pack } from '../../lib/deb.mjs';
import { request } from '../../lib/http.mjs';
import { Machine, apart, lab, problem } from '../../lib/machines.mjs';
import { NameServer } from '../../lib/name_server.mjs';
import { story } from '../../lib/story.mjs';
import { deadline, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(90_000) };
const chat = 'chat.example.com';
const drop = ports => `nft 'add table inet wall; add chain inet wall input { type filter hook input priority 0; }; add rule inet wall input iifname eth0 tcp dport { ${ports} } reject'`;
const readCaddy = 'curl -sf --unix-socket /var/lib/caddy/admin.sock -H "Host;" http://127.0.0.1/config/';
const sysctlFile = '/etc/sysctl.d/60-livetea.conf';
const slowStart = '/proc/sys/net/ipv4/tcp_slow_start_after_idle'; // each machine has its own
let deb, names, authority, tea, two;

async function start(number) {
  const machine = await Machine.start(`tea-${number}`, `10.0.0.1${number}`);
  machine.copy(deb, '/root/livetea.deb');
  await machine.must('dpkg --no-triggers -i livetea.deb');
  await machine.useNameServer();
  await authority.trustOn(machine);
  return machine;
}

async function assertFails(words, sentence, { on = tea, code = 1 } = {}) {
  const result = await on.run(`livetea setup ${words}`);
  assert.match(result.out, sentence);
  assert.equal(result.code, code);
}

async function assertChangesNothing(work) {
  const state = () => tea.must('find /etc/livetea /etc/caddy /etc/systemd/system /var/lib/livetea ! -type d -printf "%p %T@\\n" | sort');
  const earlier = await state();
  await work();
  assert.equal(await state(), earlier);
}

const why = process.env.LIVETEA_MACHINES ? null : problem();
if (why) test('livetea setup', { skip: why }, () => {});
else if (apart(import.meta.url)) describe('livetea setup', () => {
  before(async () => {
    deb = pack(lab);
    names = await NameServer.serve('10.0.0.1');
    authority = await Authority.start(names);
    names.set(chat, ['10.0.0.11']);
    tea = await start(1);
  }, limit);
  after(() => authority?.stop());

  const test = story('machines are set up');

  test('--dry-run lists the steps', limit, () => assertChangesNothing(async () => {
    const said = await tea.must(`livetea setup ${chat} --dry-run`);
    for (const step of [/would write \/etc\/livetea\/livetea\.conf/, /would switch accounts on/, /would add the line 'import /, /livetea-backup\.timer/, /would write .*caddy\.service\.d/]) assert.match(said, step);
    assert.match(said, /would set net\.ipv4\.tcp_slow_start_after_idle/);
    assert.equal(await tea.must(`test ! -e ${sysctlFile}; cat ${slowStart}`), '1\n');
  }));

  test('bad input, an unknown name and a port in use stop it before any change', limit, () => assertChangesNothing(async () => {
    for (const name of ["'a b.example'", "'a{}.example'", 'chat.example.com:8443', '10.0.0.11', 'chät.example']) await assertFails(name, /must be a DNS name/, { code: 2 });
    await assertFails('', /either the chat's DNS name, or --join/, { code: 2 });
    await assertFails('chat.wrong.com', /chat\.wrong\.com has no address .*A record/);
    await assertFails(`${chat} --acme https://nowhere.test/dir`, /authority https:\/\/nowhere\.test\/dir cannot be reached .*--certificate/);
    await assertFails(`${chat} --acme 'https://a.test/"{x}'`, /must be a URL/);
    await assertFails(`${chat} --listen 0.0.0.0:4000`, /must be a loopback address/);
    await tea.must('for name in other chat; do openssl req -x509 -newkey ed25519 -nodes -subj /CN=x -addext subjectAltName=DNS:$name.example.com -keyout $name.key -out $name.pem; done');
    await assertFails(`${chat} --certificate other.pem --key other.key`, /does not have this name/);
    await assertFails(`${chat} --certificate chat.pem --key other.key`, /key does not belong/);
    await tea.must(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:brainpoolP256r1 -nodes -subj /CN=x -addext subjectAltName=DNS:${chat} -keyout odd.key -out odd.pem`);
    await assertFails(`${chat} --certificate odd.pem --key odd.key`, /the key must be RSA, or ECDSA with P-256/);
    await tea.must('systemctl start nginx');
    await assertFails(chat, /port 80 is in use by nginx\. Stop that program, or use it as the proxy/);
    await tea.must('systemctl stop nginx');
    assert.match((await tea.run(`setpriv --reuid 65534 livetea setup ${chat}`)).out, /needs root/);
  }));

  test('systemd waits for the disk of another data directory', limit, async () => {
    assert.doesNotMatch(await tea.must(`livetea setup ${chat} --dry-run`), /data-dir\.conf/);
    await tea.must("cp /etc/livetea/livetea.conf plain; printf '[node]\\ndata_dir = /mnt/disk/tea\\n' >/etc/livetea/livetea.conf");
    const lacking = (await tea.run(`livetea setup ${chat} --dry-run`)).out;
    await tea.must('cat >>/etc/livetea/livetea.conf', { input: lacking.slice(lacking.search(/^\[/m)) });
    assert.match(await tea.must(`livetea setup ${chat} --dry-run`), /would write .*livetea\.service\.d\/data-dir\.conf/);
    await tea.must('cp plain /etc/livetea/livetea.conf');
  });

  test("an operator's settings stay, and it lists what they lack", limit, async () => {
    await tea.must("cp /etc/livetea/livetea.conf sample; printf '[ui]\\ntitle = Ours\\n' >/etc/livetea/livetea.conf");
    await assertChangesNothing(() => assertFails(chat, /is your own file.*\n\[http\]\npublic_url = https:\/\/chat\.example\.com\n/s));
    await tea.must("printf '[http]\\nuser_header = X-Login\\n' >/etc/livetea/livetea.conf");
    await assertFails(chat, /user_header needs a proxy with a login/);
    await tea.must('cp sample /etc/livetea/livetea.conf');
  });

  test('a Caddyfile that cannot import the site stays as it was', limit, async () => {
    const own = 'http://wiki.example.com\nrespond wiki\n';
    await tea.must('cat >/etc/caddy/Caddyfile', { input: own });
    await assertFails(chat, /Caddy rejects \/etc\/caddy\/Caddyfile .* Each site there needs braces/);
    assert.equal(await tea.must('cat /etc/caddy/Caddyfile; ls /etc/caddy/livetea/*.caddy 2>/dev/null || true'), own);
    await tea.must('cat >/etc/caddy/Caddyfile', { input: 'http://wiki.example.com {\n\trespond wiki\n}' });
  });

  test('if Caddy cannot start with the site, its files stay as they were', limit, async () => {
    await tea.must("cp /etc/caddy/Caddyfile own; printf '\\nfiles.example.com {\\n\\ttls /missing.pem /missing.key\\n}\\n' >>/etc/caddy/Caddyfile");
    await assertFails(chat, /systemctl has failed/);
    assert.equal(await tea.must('ls /etc/caddy/livetea; ! grep import /etc/caddy/Caddyfile; cp own /etc/caddy/Caddyfile'), '');
  });

  test('a name that points to another server', limit, async t => {
    const other = http.createServer((_, response) => response.end('a parked domain')).listen(80, '10.0.0.1');
    t.after(() => other.close());
    names.set(chat, ['10.0.0.1']);
    await assertFails(`${chat} --timeout 3s`, /points to 10\.0\.0\.1, where another server answers .* Correct the name's A and AAAA records/);
    names.set(chat, ['10.0.0.11']);
  });

  test('a closed firewall; once it is open, a second run finishes', limit, async () => {
    await tea.must(drop('80, 443'));
    await assertFails(`${chat} --timeout 3s`, /no valid certificate .* Open ports 80 and 443 in this machine's firewall/);
    await tea.must('nft flush ruleset');
    assert.match(await tea.must(`livetea setup ${chat} 2>/dev/null`), /^https:\/\/chat\.example\.com\/-\/join\/lvt_\S+\n$/);
    assert.equal(JSON.parse(await tea.must('livetea accounts invitations -o json')).invitations.length, 1, 'the links of earlier runs are revoked');
    assert.equal((await request('http://10.0.0.11/', { headers: { host: 'wiki.example.com' } })).text, 'wiki');
    assert.equal((await request('http://10.0.0.11/lobby?a=b', { headers: { host: chat } })).headers.location, `https://${chat}/lobby?a=b`);
    assert.equal((await request('http://10.0.0.11/.well-known/acme-challenge/unknown', { headers: { host: chat } })).status, 404);
    assert.equal((await tea.must('grep -c import /etc/caddy/Caddyfile')).trim(), '1');
  });

  test("only Caddy's user and root can administer Caddy; an operator's options get a warning", limit, async () => {
    const file = '/etc/caddy/Caddyfile', closed = await tea.must(`cat ${file}`);
    assert.match(closed, /^\{\n\tadmin unix\/\S+\n(\t.*\n)+\}\n\nhttp:\/\/wiki/);
    await tea.must(`sed -i 's/admin unix.*/email kari@example.com/' ${file}; cp ${file} own; systemctl restart caddy`);
    assert.match(await tea.must(`livetea setup ${chat}; cmp own ${file}`), /Warning: .* reconfigure Caddy\.\nPut 'admin unix/);

    await tea.must(`sed -i '1,/^$/d' ${file}; ss -ltn | grep :2019`); // as release 0.4.0 left it
    assert.doesNotMatch(await tea.must(`livetea setup ${chat}; ss -ltn`), /Warning|:2019/);
    assert.equal(await tea.must(`cat ${file}`), closed);
    await tea.must(`systemctl reload caddy; ${readCaddy}`);
    assert.equal((await tea.run(`runuser -u _livetea -- ${readCaddy}`)).code, 7);
  });

  test("resting connections keep their window, but an operator's value stays", limit, async () => {
    const line = /^net\.ipv4\.tcp_slow_start_after_idle = 0$/m, own = '/etc/sysctl.d/10-own.conf';
    const valueAfterSetup = () => tea.must(`livetea setup ${chat} >/dev/null 2>&1; cat ${slowStart}`);
    assert.match(await tea.must(`cat ${sysctlFile}`), line);
    assert.equal(await tea.must(`cat ${slowStart}`), '0\n');

    await tea.must(`echo 1 >${slowStart}; : >${sysctlFile}`);
    assert.equal(await valueAfterSetup(), '1\n');
    await tea.must(`rm ${sysctlFile}; echo net/ipv4/tcp_slow_start_after_idle=1 >${own}`);
    assert.equal(await valueAfterSetup(), '1\n');

    // Comments do not count. In a container, the kernel's settings are read-only.
    await tea.must(`test ! -e ${sysctlFile}; sed -i 's/^/ # /' ${own}`);
    const said = await tea.must(`unshare --mount sh -ec 'mount --bind -o ro /proc/sys /proc/sys; livetea setup ${chat}'`);
    assert.match(said, /Read-only file system\. The chat also works without it/);
    assert.match(await tea.must(`cat ${sysctlFile}`), line);
  });

  test('browsers are told to use only HTTPS', limit, async () => {
    assert.match(await tea.must(`curl -sI https://${chat}/-/sign-in`), /^strict-transport-security: max-age=31536000\r$/mi);
  });

  test('--machine-names serves this machine under its own name, until --one-name', limit, async () => {
    const machine = `tea-1.${chat}`, ready = `curl -sf https://${machine}/readyz`;
    await tea.must('cp -p /etc/caddy/livetea/site.caddy .');
    await assertFails(`${chat} --machine-names --one-name`, /either --machine-names or/, { code: 2 });
    await tea.must(`openssl req -x509 -newkey rsa -nodes -subj /CN=x -keyout one.key -out one.pem \
      -addext subjectAltName=DNS:${chat}`);
    await assertFails(`${chat} --machine-names --certificate one.pem --key one.key`,
      /does not suit tea-1\.chat\.example\.com/);
    assert.match(await tea.must(`livetea setup ${chat} --machine-names`),
      /Pages cannot move to tea-1\.chat\.example\.com yet: it has no address/);
    names.set(machine, ['10.0.0.11']);
    assert.doesNotMatch(await tea.must(`livetea setup ${chat}`), /cannot move/);
    assert.equal(await tea.must(ready), 'ready\n');
    assert.match(await tea.must(`curl -sI https://${machine}/readyz`), /^strict-transport-security: max-age=31536000\r$/mi);
    assert.match(await tea.must('cat /etc/livetea/livetea.conf'), /^machine_names = true$/m);
    // As if setup stopped livetea-caddy between writing the site and reloading Caddy.
    await tea.must('systemctl stop livetea-caddy; cp -p site.caddy /etc/caddy/livetea');
    await tea.must(`livetea setup ${chat} --one-name`);
    await until('Caddy has closed its former server', async () => (await tea.run(ready)).code !== 0, 20_000, 200);
    assert.doesNotMatch(await tea.must('cat /etc/livetea/livetea.conf'), /machine_names/);
  });

  test("a later run changes its own lines, and keeps the operator's", limit, async () => {
    const file = '/etc/livetea/livetea.conf', ours = '# ours\n[push]\nhosts = a.example,\n  b.example\n';
    await tea.must(`cp ${file} own; cat >>${file}`, { input: ours });
    const edited = await tea.must(`cat ${file}`);
    await tea.must(`livetea setup ${chat} --advertise 10.0.0.11:7001`);
    assert.equal(await tea.must(`cat ${file}`), edited.replaceAll(':7000', ':7001'));

    assert.match(await tea.must(`livetea setup ${chat} --advertise 10.0.0.99:7000`), /address changes from 10\.0\.0\.11:7001 to 10\.0\.0\.99:7000/);
    assert.doesNotMatch(await tea.must(`livetea setup ${chat}`), /address changes|- write/, 'an address behind NAT stays');
    await tea.must(`livetea setup ${chat} --advertise 10.0.0.11`);
    assert.equal(await tea.must(`cat ${file}`), edited);
  });

  test('the old name serves while the new one gets no certificate, and can come back', limit, async () => {
    const signIn = async origin => (await secure(`https://${chat}/api/sessions`, { ca: authority.root, method: 'POST', ms: deadline(10_000),
      headers: { origin, 'accept-language': 'en', 'content-type': 'application/json' }, body: JSON.stringify({ login: 'stranger', password: 'not the password' }) })).status;
    names.set('tea.example.org', ['10.0.0.1']);
    await assertFails('tea.example.org --timeout 3s', /tea\.example\.org points to 10\.0\.0\.1/);
    await until('the node takes a form from the old name', async () => (await signIn(`https://${chat}`)) === 401, 10_000, 500);
    assert.equal(await signIn('https://chat-example.com'), 403);
    assert.match(await tea.must(`livetea setup ${chat}; rm /etc/livetea/former-name`), /chat\.example\.com is up/);
    await until('the other name is gone', async () => !(await tea.must('cat /etc/caddy/livetea/site.caddy')).includes('example.org'), 20_000, 200);
  });

  test('a restart fails if the node cannot start', limit, async () => {
    await tea.must("printf '[files]\nmax_size = plenty\n' >>/etc/livetea/livetea.conf");
    assert.equal((await tea.run('systemctl restart livetea')).code, 1);
    await tea.must('cp own /etc/livetea/livetea.conf; systemctl restart livetea; curl -sf localhost:4000/livez');
  });

  test('systemd is told to restart Caddy', limit, async () => {
    const dropIns = '/etc/systemd/system/caddy.service.d';
    assert.match(await tea.must(`cat ${dropIns}/livetea.conf`), /^Restart=on-failure$/m);
  });

  test('while the only node is away: no link in the log, no second chat, and no login by a header', limit, async () => {
    const visit = (where, headers) => secure(`https://${chat}${where}`, { ca: authority.root, headers });
    await tea.must('systemctl stop livetea; mv /var/lib/livetea data');
    await until('Caddy answers by itself', async () => /Try again in a moment/.test((await visit('/-/join/lvt_unused')).text));
    assert.doesNotMatch(await tea.must('cat /run/log/caddy'), /lvt_unused/);
    await assertFails(chat, /belonged to a chat, and has no data now.*livetea restore/);

    await tea.must("mv data /var/lib/livetea; cp /etc/livetea/livetea.conf own; printf '[http]\\nuser_header = X-Login\\n' >>/etc/livetea/livetea.conf; systemctl start livetea");
    await until('Caddy knows the header', async () => /x-login/i.test((await tea.must(readCaddy))), 20_000, 200);
    await until('it is back', async () => (await visit('/readyz')).status === 200);
    for (const where of ['/lobby', '/-/sign-in']) await visit(where, { 'x-login': 'mallory' });
    assert.doesNotMatch(await tea.must('livetea accounts list -o json'), /mallory/);
    await tea.must('cp own /etc/livetea/livetea.conf');
  });

  test('a node that replays old lists of members reports one twice, and still starts afterwards', limit, async () => {
    const members = [['tea-1', 11], ['tea-1', 11], ['old', 11], ['other', 19]].map(([name, end]) => ({ name, address: `10.0.0.${end}:7000` }));
    await tea.must('systemctl stop livetea; mkdir fake; cd fake; cat >status; python3 -m http.server -b 127.0.0.1 4000 >log 2>&1 & echo $! >pid',
      { input: JSON.stringify({ cluster: { voters: 2 }, members }) });
    await until('the list is written', async () => (await tea.must('cat /etc/livetea/members.env')).includes('other='), 20_000, 200);
    await tea.must('kill $(cat fake/pid); while kill -0 $(cat fake/pid); do sleep 0.05; done; systemctl start livetea');
    await until('it is back', async () => (await tea.run('livetea status --ready')).code === 0, 10_000, 200);
    await until('the list is current', async () => !(await tea.must('cat /etc/caddy/livetea/site.caddy')).includes('10.0.0.19'), 20_000, 200);
  });

  test('a machine that the members cannot reach; the same command then finishes', limit, async () => {
    await tea.must('printf \'[ui]\\ntitle = "Tea ; #1"\\n[http]\\ntrusted_proxies = 10.0.0.1\\n\' >>/etc/livetea/livetea.conf; systemctl restart livetea');
    await until('they are shared', () => tea.must('livetea config set chat.message_max 3000 files.per_day 5GB'), 10_000, 200);
    two = await start(2);
    const token = (await until('a token', () => tea.must('livetea members invite 2>/dev/null'), 10_000, 200)).trim();
    await assertFails(`--join ${token} --listen 0.0.0.0:4000`, /must be a loopback address/, { on: two });
    await two.must("printf '{\\n\\tadmin off\\n}\\n' >/etc/caddy/Caddyfile; systemctl start caddy");
    // A signal comes when the token is spent, and the old data is about to move.
    await two.must('install -d -m 700 /var/lib/livetea; touch /var/lib/livetea/{VERSION,raft,RESCUE}');
    await two.must('mkdir bin; cat >bin/systemctl; chmod +x bin/systemctl',
      { input: '#!/bin/sh\n[ "$*" != "stop livetea" ] || kill $PPID\nexec /usr/bin/systemctl "$@"\n' });
    assert.match(await two.must(`PATH=$PWD/bin:$PATH livetea setup --join ${token} --replace || echo "code $?"`), /The old data is in .*RESCUE has stayed.*code 143/s);
    await two.must('test ! -e /var/lib/livetea/raft && rm /var/lib/livetea/RESCUE');
    await two.must(drop('7000'));
    await assertFails(`--join ${token} --timeout 5s`, /no vote yet\. All members must reach it at 10\.0\.0\.12:7000: open that port/, { on: two });
    await two.must('nft flush ruleset');
    assert.match(await two.must(`livetea setup --join ' ${token} '`), /is up\. All 2 nodes are up/);
    assert.match(await two.must('livetea check-config'), /^title = Tea ; #1 /m);
    assert.doesNotMatch(await two.must('cat /etc/livetea/livetea.conf'), /message_max|per_day/);
    assert.match(await two.must('livetea check-config'), /^message_max = 3000 .*config set/m);
    await assertFails(`--join ${(await two.must('livetea members invite 2>/dev/null')).trim()}`, /has a chat's data already.*add --replace/);
    await assertFails(`--join ${(await tea.must('livetea members invite 2>/dev/null')).trim()} --replace`, /cannot join/);
    await tea.must('systemctl is-active livetea; test -e /var/lib/livetea/VERSION');

    // A node that votes is not done while it lacks files.
    await tea.must('LIVETEA_TOKEN=$(livetea bots add sender 2>/dev/null) livetea send lobby --file /etc/passwd');
    await two.must('systemctl stop livetea; rm -r /var/lib/livetea/files; cp /etc/livetea/livetea.conf .');
    await two.must("printf '[files]\\nmin_free = 16000GiB\\n' >>/etc/livetea/livetea.conf");
    await assertFails(`--join ${token} --timeout 5s`, /is not ready.*tea-2 has less room than files\.min_free/, { on: two });
    await two.must('cp livetea.conf /etc/livetea/; systemctl restart livetea');
    assert.match(await two.must(`livetea setup --join ${token}`), /is up\. All 2 nodes are up/);
  });

  test('status reports a firewall that closes port 443', limit, async () => {
    const says = code => until(`status exits with ${code}`, async () => {
      const status = await tea.run('livetea status');
      return status.code === code && /Port\s+443/.test(status.out) === (code === 1);
    }, 60_000, 1000);
    await tea.must(drop('443'));
    await says(1);
    await tea.must('nft flush ruleset');
    await says(0);
  });

  test("behind a listed proxy, the visitor's address counts, also through another machine", limit, async () => {
    const guess = visitor => secure(`https://${chat}/api/sessions`, { address: '10.0.0.12', ca: authority.root, method: 'POST', ms: deadline(10_000),
      headers: { 'content-type': 'application/json', 'x-forwarded-for': visitor }, body: JSON.stringify({ login: 'nobody', password: 'not the password' }) });
    assert.equal((await guess('192.0.2.7')).status, 401);
    assert.match(await two.must('cat /run/log/livetea'), /wrong password.*192\.0\.2\.7/);
    await two.must("nft 'add table inet wall; add chain inet wall input { type filter hook input priority 0; }; add rule inet wall input tcp dport 4000 reject with tcp reset'");
    await until('tea-1 answers for it', async () => (await guess('192.0.2.8')).status === 401 && /wrong password.*192\.0\.2\.8/.test(await tea.must('cat /run/log/livetea')), 10_000, 500);
  });

  test('a purge leaves the other sites working', limit, async () => {
    assert.match(await tea.must('touch /etc/livetea/hooks /etc/livetea/former-name; dpkg --no-triggers -P livetea'), /hooks is kept\. It contains secrets/);
    await tea.must('rm /etc/livetea/hooks; rmdir /etc/livetea; systemctl restart caddy; test ! -e /etc/caddy/livetea; test ! -e /etc/systemd/system/caddy.service.d');
    await tea.must(`test ! -e ${sysctlFile}`);
    assert.equal((await until('Caddy answers', () => request('http://10.0.0.11/', { headers: { host: 'wiki.example.com' } }))).text, 'wiki');
  });
});
