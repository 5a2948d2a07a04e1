// A certificate authority for the machines of machines.mjs: Pebble, the ACME test server. It also
// answers under the names of Let's Encrypt, so commands need no option for it.
//
//   const authority = await Authority.start(names);
//   await authority.trustOn(machine);
//   process.env.HOME = authority.browserHome();     // Chromium then trusts it
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import https from 'node:https';
import path from 'node:path';
import { lab } from './machines.mjs';
import { until } from './wait.mjs';

const call = (name, ...args) => execFileSync(name, args, { stdio: 'pipe' });
const hosts = ['pebble.test', 'acme-v02.api.letsencrypt.org', 'acme-staging-v02.api.letsencrypt.org'];

/* Makes a self-signed certificate. Returns the paths of it and its key. */
export function selfSigned(name, names) {
  const [certificate, key] = ['pem', 'key'].map(end => path.join(lab, `${name}.${end}`));
  call('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '90', '-subj', `/CN=${name}`,
    '-addext', `subjectAltName=${names.map(host => `DNS:${host}`).join(',')}`, '-out', certificate, '-keyout', key);
  return { certificate, key };
}

/* Sends a request. With `address`, connects there. Resolves to {status, text, serial}. */
export const secure = (url, { address, body, ms = 5000, ...options } = {}) => new Promise((resolve, reject) => {
  const lookup = address && ((_, { all }, found) => (all ? found(null, [{ address, family: 4 }]) : found(null, address, 4)));
  https.request(url, { agent: false, lookup, signal: AbortSignal.timeout(ms), ...options }, response => {
    const serial = response.socket.getPeerCertificate().serialNumber;
    let text = '';
    response.setEncoding('utf8').on('data', more => { text += more; }).on('error', reject)
      .on('end', () => resolve({ status: response.statusCode, headers: response.headers, text, serial }));
  }).on('error', reject).end(body);
});

export class Authority {
  /* Its certificates are valid for `seconds`. */
  static async start(names, { seconds = 3600 } = {}) {
    const authority = new Authority();
    const own = selfSigned('pebble', hosts), ca = fs.readFileSync(own.certificate), config = path.join(lab, 'pebble.json');
    for (const host of hosts) names.set(host, ['10.0.0.1']);
    fs.writeFileSync(config, JSON.stringify({ pebble: { listenAddress: '10.0.0.1:14000', managementListenAddress: '10.0.0.1:15000',
      certificate: own.certificate, privateKey: own.key, httpPort: 80, tlsPort: 443, certificateValidityPeriod: seconds } }));
    authority.log = '';
    authority.pebble = spawn('pebble', ['-config', config, '-dnsserver', '10.0.0.1:53'],
      { env: { ...process.env, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0', PEBBLE_AUTHZREUSE: '0' } });
    for (const stream of [authority.pebble.stdout, authority.pebble.stderr]) stream.on('data', text => { authority.log += text; });
    authority.root = (await until('Pebble answers', () => secure('https://pebble.test:15000/roots/0', { ca }), 30_000, 100)).text;
    authority.files = { root: path.join(lab, 'root.pem'), own: own.certificate };
    fs.writeFileSync(authority.files.root, authority.root);
    const directory = (await secure('https://pebble.test:14000/dir', { ca })).text;
    authority.front = https.createServer({ cert: ca, key: fs.readFileSync(own.key) },
      (_, response) => response.setHeader('Content-Type', 'application/json').end(directory)).listen(443, '10.0.0.1');
    return authority;
  }

  /* Lets a machine trust it, as each machine trusts Let's Encrypt. */
  trustOn(machine) {
    for (const [name, file] of Object.entries(this.files)) machine.copy(file, `/usr/local/share/ca-certificates/${name}.crt`);
    return machine.must('cat /usr/local/share/ca-certificates/{root,own}.crt >>/etc/ssl/certs/ca-certificates.crt');
  }

  /* Makes a home folder whose list of authorities for Chromium has the root certificate. */
  browserHome() {
    const home = path.join(lab, 'home'), store = `sql:${home}/.pki/nssdb`;
    fs.mkdirSync(`${home}/.pki/nssdb`, { recursive: true });
    call('certutil', '-d', store, '-N', '--empty-password');
    call('certutil', '-d', store, '-A', '-t', 'C,,', '-n', 'pebble', '-i', this.files.root);
    return home;
  }

  stop() {
    this.pebble.kill();
    this.front.close();
    this.front.closeAllConnections();
  }
}
