// Runs every command of docs/by-hand.md, and the upgrades of upgrading.md, as a reader would type
// them. After each section it checks what the text promises.
import assert from 'node:assert/strict';
import net from 'node:net';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Browser } from '../../lib/browser.mjs';
import { pack, repack } from '../../lib/deb.mjs';
import { OLDEST_FORMAT } from '../../lib/formats.mjs';
import { Guide, sectionsOf, upgrades } from '../../lib/guide.mjs';
import { postJson, request } from '../../lib/http.mjs';
import { apart, lab, problem } from '../../lib/machines.mjs';
import { NameServer } from '../../lib/name_server.mjs';
import { noOldRelease, programOf } from '../../lib/old_release.mjs';
import { story } from '../../lib/story.mjs';
import { deadline, pause, until } from '../../lib/wait.mjs';

const limit = { timeout: deadline(120_000) };

const guide = new Guide('by-hand.md');
const others = sectionsOf('upgrading.md');
for (const section of upgrades) guide.sections.set(section, others.get(section));
const named = name => guide.named(name);

const allIsWell = machine => until('all is well', async () => (await machine.run('livetea status')).code === 0, 20_000, 200);
const listens = (address, port) => new Promise(resolve => {
  const socket = net.connect({ host: address, port, timeout: deadline(250) });
  const say = is => () => {
    socket.destroy();
    resolve(is);
  };
  socket.on('connect', say(true)).on('timeout', say(false)).on('error', say(false));
});

const status = async machine => JSON.parse((await machine.run('livetea status -o json')).out);
const texts = async machine => (await machine.must('livetea tail lobby --lines 500 -o json')).trim().split('\n').map(line => JSON.parse(line).text);

/* Sends messages to one machine after another while `work` runs. Resolves to their texts. */
async function writeDuring(work) {
  const said = [];
  let isOver = false, turn = 0;
  const writing = (async () => {
    while (!isOver) {
      const text = `message ${said.length + 1}`;
      await until(`a node takes ${text}`, async () => {
        const { address } = guide.machines[turn++ % guide.machines.length];
        const sent = await postJson(`http://${address}:4000/api/rooms/lobby/messages`, { id: text, sender: 'Kari', text });
        return sent.status === 201;
      }, 30_000, 200);
      said.push(text);
      await pause(100);
    }
  })();
  try {
    await work();
  } finally {
    isOver = true;
    await writing;
  }
  return said;
}

const why = process.env.LIVETEA_MACHINES ? null : problem();
if (why) test('the way by hand', { skip: why }, () => {});
else if (apart(import.meta.url)) describe('the way by hand', () => {
  let deb, names, browser, kari, release;

  before(async () => {
    deb = pack(lab);
    names = await NameServer.serve('10.0.0.1'); // for the browser
    for (const number of [1, 2, 3]) names.set(`tea-${number}`, [`10.0.0.1${number}`]);
    names.set('tea.example', ['10.0.0.11', '10.0.0.12', '10.0.0.13']);
    browser = await Browser.start();
    await Promise.all([1, 2, 3].map(number => guide.start(`tea-${number}`, `10.0.0.1${number}`, { [path.basename(deb)]: deb })));
    guide.machines.sort((a, b) => (a.name < b.name ? -1 : 1));
  }, limit);
  after(async () => {
    await browser?.stop();
    await guide.lose(guide.machines);
  }, limit);

  const test = story('an operator follows it');

  test('Install: a chat that survives one of its machines', limit, async () => {
    assert.match(await guide.follow('Install'), /All 3 nodes are up\. Any one may fail\./);
    kari = await browser.visit('http://tea-1:4000', '/lobby');
    await kari.giveName('Kari');
    await kari.say('Tea?');
    const since = Date.now();
    named('tea-1').unplug();
    await kari.expectsLoss().backSince(since, 30_000);
    await kari.say('tea-1 is away');
    named('tea-1').plug();
    await allIsWell(named('tea-1'));
    assert.deepEqual(await texts(named('tea-1')), ['Tea?', 'tea-1 is away']);
    await kari.context.close();
  });

  test('TLS and a login: the page is live through the proxy, for those with a password', limit, async () => {
    await guide.follow('TLS and a login');
    kari = await browser.tab({ ignoreHTTPSErrors: true, httpCredentials: { username: 'kari', password: 'secret' } });
    // The service worker needs a trusted certificate.
    kari.expected.push(/SSL certificate error occurred when fetching the script/);
    kari.expected.push(/ERR_ADDRESS_UNREACHABLE|ERR_NETWORK_CHANGED/); // machines come and go
    kari.expected.push(/ERR_CONNECTION_REFUSED/); // and so do their proxies
    await kari.open('https://tea.example/');
    await kari.giveName('Kari');
    await kari.open('https://tea.example/lobby');
    await kari.say('through the proxy');
    assert.equal((await request('http://10.0.0.11/lobby', { headers: { host: 'tea.example' } })).headers.location, 'https://tea.example/lobby');
    const tea = named('tea-1');
    assert.match(await tea.must("ss -Hltn '( sport = :443 )'"), /\[::\]:443/);
    assert.match(await tea.must('nginx -T'), /^worker_rlimit_nofile 65536;\nevents \{\s+worker_connections 32768;/m);
  });

  test('Firewall: strangers reach only the proxies', limit, async () => {
    const open = async () => (await Promise.all([443, 4000, 7000].map(async port => ((await listens('10.0.0.12', port)) ? port : [])))).flat();
    assert.deepEqual(await open(), [443, 4000, 7000]);
    await guide.follow('Firewall');
    assert.deepEqual(await open(), [443]);
    await kari.say('behind the firewall');
  });

  test('When a machine fails: pages continue through the other proxies', limit, async () => {
    const serving = [];
    for (const machine of guide.machines) {
      if (await machine.must("ss -Htn state established '( sport = :443 )'")) serving.push(machine);
    }
    assert.equal(serving.length, 1);
    const [gone] = serving, [other] = guide.machines.filter(machine => machine !== gone);
    const since = Date.now();
    gone.unplug();
    await kari.expectsLoss().backSince(since, 60_000);
    await kari.say(`${gone.name} is away`);
    assert.equal((await status(other)).members.find(member => member.name === gone.name).state, 'away');
    gone.plug();
    await allIsWell(other);
    await allIsWell(gone);
    assert.equal((await texts(gone)).at(-1), `${gone.name} is away`);
  });

  test('Backup', limit, async () => {
    await guide.follow('Backup');
    await named('tea-1').must('systemctl is-enabled livetea-backup.timer');
  });

  test('Test it through the proxies', limit, async () => {
    assert.match(await guide.follow('Test it through the proxies'), /ok from tea-1\s.*ok from tea-2\s.*ok from tea-3\s/s);
  });

  test('Add a machine: the token brings the secret, the settings and the hooks', limit, async () => {
    await named('tea-1').must(`cd /etc/livetea
      echo "build http://127.0.0.1:1/ whsec_$(openssl rand -base64 32) nowhere" >hooks
      chmod 600 hooks
      sed -i 's|^data_dir.*|&\\nhooks_file = /etc/livetea/hooks|' livetea.conf
      systemctl restart livetea`);
    await allIsWell(named('tea-1'));
    const [one, two, three] = guide.sections.get('Add a machine');
    await guide.type(one);
    await guide.type(two);
    const tea = await guide.start('tea-4', '10.0.0.14', { [path.basename(deb)]: deb });
    await guide.type(three);
    await until('it votes', async () => (await status(tea)).cluster.voters === 4, 20_000, 200);
    await allIsWell(tea);
    assert.deepEqual(await texts(tea), await texts(named('tea-1')));
    assert.match(await tea.must('livetea webhooks'), /\bbuild\b/);
    assert.match(await tea.must('livetea check-config'), /^public_url = https:\/\/tea\.example +; the cluster/m);
  });

  test('Change an address', limit, async () => {
    await named('tea-2').readdress('10.0.0.22');
    names.set('tea.example', ['10.0.0.11', '10.0.0.22', '10.0.0.13']);
    await guide.follow('Change an address');
    await allIsWell(named('tea-1'));
    await allIsWell(named('tea-2'));
    assert.deepEqual([await listens('10.0.0.12', 443), await listens('10.0.0.22', 443)], [false, true]);
    await kari.say('under a new address');
  });

  test('Remove a person: her open page is cut off', limit, async () => {
    kari.expectsLoss().expected.push(/status of 403/);
    await guide.follow('Remove a person');
    await until('her page is refused', async () => {
      const logs = await Promise.all(guide.machines.map(machine => machine.must('cat /var/log/nginx/access.log')));
      return / kari .*GET \/live\/websocket\S* HTTP\/1.1" 403/.test(logs.join(''));
    }, 20_000, 200);
  });

  /* Starts three new machines with that release, and with today's package in `new`. */
  async function installOld(version) {
    await guide.lose(guide.machines);
    const packages = { [path.basename(deb)]: repack(deb, lab, `${version}~old-1`, programOf(version)), [`new/${path.basename(deb)}`]: deb };
    await Promise.all([1, 2, 3].map(number => guide.start(`tea-${number}`, `10.0.0.1${number}`, packages)));
    await guide.follow('Install');
  }

  test('Upgrade: from the previous release, back, and up again, while people write', limit, async t => {
    release = programOf('0.7.0');
    if (!release) return t.skip(noOldRelease);
    await installOld('0.7.0');
    const programs = async () => [...new Set(await Promise.all(guide.machines.map(machine => machine.must('sha256sum /usr/bin/livetea'))))];
    const [old] = await programs();
    const [up, back, finish] = guide.sections.get('Upgrade');
    const said = await writeDuring(async () => {
      await guide.type(up);
      assert.ok(!(await programs()).includes(old));
      await guide.type({ ...back, where: 'tea-2' });
      assert.equal((await programs()).length, 2);
      await guide.type({ ...up, where: 'tea-2' });
    });
    await guide.type(finish);
    assert.deepEqual(await texts(named('tea-1')), said);
    await until('tea-2 uses the newest format', async () => { // its status is up to a second old
      const { cluster } = await status(named('tea-2'));
      return cluster.format === cluster.format_possible;
    });
  });

  test('From 0.6.0 or older: all nodes stop, and migrate their data', limit, async t => {
    if (!release) return t.skip(noOldRelease);
    await installOld('0.6.0');
    const tea = named('tea-1');
    await until('it takes a message', async () => (await tea.run('livetea send lobby old --as Kari')).code === 0);
    await guide.follow('From 0.6.0 or older');
    assert.deepEqual(await texts(tea), ['old']);
    assert.equal((await status(tea)).cluster.format, OLDEST_FORMAT);
  });

  test('every command was run', () => {
    if (!release) for (const section of upgrades) guide.sections.delete(section);
    assert.deepEqual(guide.untyped(), []);
  });
});
