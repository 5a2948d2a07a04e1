// Machines on which tests install and run Live Tea as people do. Each has its own processes, host
// name and network card. Its disk starts as a copy of this machine's: a layer over the real one
// takes all changes. A switch connects the cards, and the test itself is there as 10.0.0.1.
//
//   if (apart(import.meta.url)) { ...tests... }       // in namespaces that end with the test file
//   const tea = await Machine.start('tea-1', '10.0.0.11');
//   await tea.run('apt install ./livetea_*.deb');     // {code, out}
//   tea.unplug();                                     // it runs on, but nobody reaches it
//
// Neither systemd nor an SSH server runs there. systemctl.sh and scp.sh stand in for them.
// With `system`, the disk starts as that folder, which debootstrap has made, and its systemd runs.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { deadline, until } from './wait.mjs';

/* A folder for the machines' disks, which ends with the test file. */
export const lab = process.env.LIVETEA_MACHINES;
const call = (name, ...args) => execFileSync(name, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

/* Why there can be no machines here, or null. */
export function problem() {
  if (process.getuid() !== 0) return 'only root may make machines';
  if (!fs.existsSync('/var/lib/dpkg')) return 'this is not Debian';
  for (const tool of ['ip', 'unshare', 'nsenter', 'setpriv']) {
    if (spawnSync(tool, ['--version']).error) return `${tool} is not installed`;
  }
  const script = 'mount -t tmpfs none "$0" && mkdir "$0/u" "$0/w" && mount -t overlay -o "lowerdir=/,upperdir=$0/u,workdir=$0/w" none "$0"';
  const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-probe-'));
  const { status, stderr } = spawnSync('unshare', ['--mount', '--net', '--uts', '--pid', '--fork', 'sh', '-c', script, dir], { encoding: 'utf8' });
  fs.rmdirSync(dir);
  return status === 0 ? null : `no namespaces or no overlay mounts: ${stderr.trim()}`;
}

/* Starts the test file again in its own namespaces, and exits with its exit code. Returns true in
 * there. */
export function apart(url) {
  if (lab) {
    call('mount', '-t', 'tmpfs', '-o', 'mode=755', 'machines', lab);
    call('mount', '--make-shared', lab); // machines see those that come later
    fs.writeFileSync(`${lab}/resolv.conf`, 'nameserver 10.0.0.1\n');
    call('mount', '--bind', `${lab}/resolv.conf`, '/etc/resolv.conf');
    call('ip', 'link', 'set', 'lo', 'up');
    // By default a bridge takes the lowest MAC address of its ports. A new machine could then
    // change it, and cut the others off until their ARP entries expire.
    call('ip', 'link', 'add', 'switch', 'address', '02:00:00:00:00:01', 'type', 'bridge');
    call('ip', 'link', 'set', 'switch', 'up');
    call('ip', 'address', 'add', '10.0.0.1/24', 'dev', 'switch');
    return true;
  }
  const dir = fs.mkdtempSync(path.join(process.env.LIVETEA_TEST_DIR ?? os.tmpdir(), 'livetea-machines-'));
  const { status } = spawnSync('setpriv', ['--pdeathsig', 'KILL', 'unshare', '--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc',
    process.execPath, ...process.execArgv, fileURLToPath(url), ...process.argv.slice(2)],
  { stdio: 'inherit', env: { ...process.env, LIVETEA_MACHINES: dir } });
  fs.rmdirSync(dir);
  process.exit(status ?? 1);
}

// The first process of a machine sets it up, and reaps orphans.
const boot = `set -e
root=$1/$HOST/root
cd "$root"
if [ -n "$SYSTEM" ]; then
  mount -t tmpfs -o mode=755 none dev
  cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/tty /dev/ptmx dev
  [ ! -e /dev/fuse ] || cp -a /dev/fuse dev
  mkdir dev/pts
else
  mount --bind /dev dev
fi
mount -t devpts -o ptmxmode=666 devpts dev/pts
mount -t proc proc proc
mount -t sysfs -o ro none sys
mount -t tmpfs -o mode=755 none run
mount -t tmpfs -o mode=1777 none tmp
mkdir -p run/systemd/system run/lab run/old
rm -f usr/sbin/policy-rc.d
[ -n "$SYSTEM" ] || install -m 755 "$2/systemctl.sh" usr/bin/systemctl
[ -n "$SYSTEM" ] || { echo '#!/bin/sh' && echo 'for unit; do :; done; tail -n 8 "/run/log/$unit"'; } >usr/bin/journalctl
chmod 755 usr/bin/journalctl
install -m 755 "$2/scp.sh" usr/bin/scp
mount --rbind --make-rslave "$1" run/lab
pivot_root . run/old
cd /
umount -l /run/old
hostname "$HOST"
ip link set lo up
printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$HOST" >/etc/hosts
if [ -n "$SYSTEM" ]; then
  echo "$HOST" >/etc/hostname
  mount -t cgroup2 none /sys/fs/cgroup
  mount --bind -o ro /proc/sys /proc/sys # or systemd changes the real machine's kernel settings
  mount --make-rshared / # or units get no credentials
  echo up
  exec env -i container=test /lib/systemd/systemd
fi
mount -t tmpfs none /var/lib/dpkg/updates
# Saves time: apt need not read what it cannot fetch, nor man-db look for new pages.
mount -t tmpfs none /var/lib/apt/lists
rm -f /var/lib/man-db/auto-update
echo up
sleep infinity & wait`;

const environment = {
  PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root', SHELL: '/bin/bash', TERM: 'dumb', LC_ALL: 'C.UTF-8', DEBIAN_FRONTEND: 'noninteractive',
};

export class Machine {
  static async start(name, address, system) {
    // While packages are installed on the real machine, a copy of dpkg's database could be
    // incomplete.
    await until('nobody installs packages here', () => fs.readdirSync('/var/lib/dpkg/updates').length === 0, 60_000);
    const machine = new Machine();
    Object.assign(machine, { name, card: `to-${name}` });
    const dir = path.join(lab, name);
    for (const part of ['upper', 'work', 'root']) fs.mkdirSync(path.join(dir, part), { recursive: true });
    call('mount', '-t', 'overlay', '-o', `lowerdir=${system ?? '/'},upperdir=${dir}/upper,workdir=${dir}/work`, name, `${dir}/root`);
    // Each systemd gets a control group of its own.
    if (system) machine.group = fs.mkdtempSync(`${call('findmnt', '-nfo', 'TARGET', '-t', 'cgroup2').trim()}/livetea-`);
    const enter = system ? `echo $$ >${machine.group}/cgroup.procs; ` : '';
    machine.holder = spawn('sh', ['-ec', `${enter}exec unshare "$@"`, 'sh', ...(system ? ['--cgroup'] : []),
      '--mount', '--propagation', 'slave', '--net', '--uts', '--ipc', '--pid', '--fork', '--kill-child',
      'bash', '-c', boot, 'bash', lab, path.dirname(fileURLToPath(import.meta.url))], { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, HOST: name, SYSTEM: system ?? '' } });
    await new Promise((resolve, reject) => {
      machine.holder.stdout.once('data', resolve);
      machine.holder.once('close', code => reject(new Error(`${name} does not start: ${code}`)));
    });
    machine.holder.stdout.destroy();
    machine.holder.unref(); // it ends with the test
    const { pid } = machine.holder;
    machine.pid = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
    call('ip', 'link', 'add', machine.card, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', machine.pid);
    call('ip', 'link', 'set', machine.card, 'master', 'switch', 'up');
    await machine.readdress(address);
    if (system) await until('systemd runs', async () => /running|degraded/.test((await machine.run('systemctl is-system-running')).out), 60_000, 200);
    return machine;
  }

  /* Runs commands as root, in root's home, until one fails. `input` is their standard input, or
   * what is typed if they have a `terminal`. With `prompt`, it is typed once the output matches. */
  async run(commands, { input = '', terminal = false, prompt } = {}) {
    const script = `set -e; cd\n${commands}`;
    const shell = terminal ? ['script', '-qec', script, '/dev/null'] : ['bash', '--norc', '-c', script];
    const child = spawn('nsenter', ['--target', this.pid, '--mount', '--net', '--uts', '--ipc', '--pid', '--root', '--wd', ...shell], { env: environment });
    let out = '';
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', text => { out += text; });
    child.stdin.on('error', () => {}); // not every command reads its input
    if (prompt) child.stdout.on('data', () => prompt.test(out) && child.stdin.writable && child.stdin.end(input));
    else child.stdin.end(input);
    const timer = setTimeout(() => child.kill('SIGKILL'), deadline(60_000));
    const code = await new Promise(resolve => { child.once('close', (status, signal) => resolve(status ?? signal)); });
    clearTimeout(timer);
    return { code, out };
  }

  /* The same, but throws when a command fails. Resolves to what they print. */
  async must(commands, options) {
    const { code, out } = await this.run(commands, options);
    if (code !== 0) throw new Error(`${this.name}: ended with ${code}:\n${commands}\n\n${out.slice(-4000)}`);
    return out;
  }

  readdress(address) {
    this.address = address;
    return this.must(`ip address flush dev eth0; ip address add ${address}/24 dev eth0; ip link set eth0 up`);
  }

  /* Makes the test's name server (name_server.mjs) its own. */
  useNameServer() { return this.must("rm -f /etc/resolv.conf; echo 'nameserver 10.0.0.1' >/etc/resolv.conf"); }

  /* Copies a file of the real machine to a path there. */
  copy(from, to) {
    const file = path.join(lab, this.name, 'root', to);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.copyFileSync(from, file);
  }

  /* Lists the files on its disk that differ from this machine's. */
  changed() {
    const upper = path.join(lab, this.name, 'upper');
    return call('find', upper, '!', '-type', 'd', '-printf', '/%P\n').split('\n').filter(Boolean).sort();
  }

  unplug() { call('ip', 'link', 'set', this.card, 'down'); }
  plug() { call('ip', 'link', 'set', this.card, 'up'); }

  /* The machine is gone for good, with its disk. */
  async remove() {
    call('ip', 'link', 'delete', this.card);
    this.holder.ref();
    const ended = new Promise(resolve => { this.holder.once('exit', resolve); });
    this.holder.kill('SIGKILL');
    await ended;
    if (this.group) await until('its processes have ended', () => spawnSync('find', [this.group, '-type', 'd', '-delete']).status === 0);
    call('umount', '-l', path.join(lab, this.name, 'root'));
    fs.rmSync(path.join(lab, this.name), { recursive: true });
  }
}
