// A stand-in for Kubernetes. It runs the containers of deploy/kubernetes*.yaml as plain processes,
// with folders for volumes, and with loopback ports for the pods' addresses.
//
//   const kube = await Kubernetes.prepare(t);
//   await kube.type('kubectl apply -f deploy/kubernetes.yaml');
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import readline from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { Cluster, freePorts, program, top } from './cluster.mjs';
import { json } from './http.mjs';
import { within } from './wait.mjs';

const read = name => fs.readFileSync(path.join(top, name), 'utf8');
const quote = word => `'${word.replaceAll("'", "'\\''")}'`;

/** Returns the words after the image's last instruction of a kind. @param {string} name */
export const instruction = name =>
  read('deploy/Containerfile')
    .replaceAll('\\\n', ' ')
    .split('\n')
    .findLast(line => line.startsWith(`${name} `))
    .split(/\s+/)
    .slice(1);

/** Returns the objects of a manifest. @param {string} file */
export const objectsOf = (file, text = read(file)) =>
  parseAllDocuments(text).map(one => one.toJS());

// The shell passes each call to the test, and runs the command that it gets back.
const kubectl = 'kubectl() { (IFS=$\'\\t\'; echo "$*" >&3); read -r reply <&3; eval "$reply"; }';

export class Kubernetes {
  image = program;
  /** Changes the text of a manifest before it is applied. @param {string} text */
  edit = text => text;
  /** The names of pods that find no machine. */
  pending = new Set();
  #claims = new Map(); // their labels by name
  #set;
  #backup;
  #job;

  /** @param {import('node:test').TestContext} t */
  static async prepare(t) {
    const kube = new Kubernetes();
    kube.cluster = await Cluster.prepare({ nodes: 4 });
    kube.pods = kube.cluster.nodes;
    for (const [i, pod] of kube.pods.entries()) {
      const [adminPort] = await freePorts(1);
      pod.name = `livetea-${i}`;
      pod.ports = { 4000: pod.httpPort, 4100: adminPort, 7000: pod.clusterPort };
      pod.options = () => [];
      pod.status = async () => (await json(`http://127.0.0.1:${adminPort}/status`)).value;
    }
    t.after(async () => {
      await kube.#scaleBackup(0);
      await kube.cluster.down();
    });
    return kube;
  }

  /** Returns the folder of a claim or a secret, and creates it. @param {string} name */
  volume(name) {
    const folder = path.join(this.cluster.dir, 'volumes', name);
    fs.mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** Runs commands in bash, and resolves to their output. @param {string} script */
  async type(script) {
    const shell = spawn('bash', ['-ec', `${kubectl}\n${script}`], {
      cwd: this.cluster.dir,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [shell.stdout, shell.stderr]) stream.on('data', text => (output += text));
    const serve = async () => {
      for await (const line of readline.createInterface(shell.stdio[3]))
        shell.stdio[3].write(`${(await this.#kubectl(line.split('\t'))) ?? ''}\n`);
    };
    try {
      const [[code]] = await within('end', Promise.all([once(shell, 'close'), serve()]), 30_000);
      assert.equal(code, 0);
    } catch (cause) {
      shell.kill();
      throw new Error(`${script}\n${output}\n${cause.message}`, { cause });
    }
    return output;
  }

  /** Starts the pods that the StatefulSet lacks. */
  schedule() {
    const { template, selector, replicas } = this.#set;
    for (const pod of this.pods.slice(0, replicas)) {
      if (pod.isUp || this.pending.has(pod.name)) continue;
      this.#claims.set(`data-${pod.name}`, selector.matchLabels);
      Object.assign(pod, this.#container(template, pod)).start();
    }
  }

  /* Returns a container's variables and arguments, with this machine's paths and ports. */
  #container(template, pod) {
    const [{ env: given, args = [], volumeMounts }] = template.spec.containers;
    const folders = new Map(
      volumeMounts.map(({ name, mountPath }) => {
        const volume = template.spec.volumes.find(one => one.name === name);
        const source = volume?.persistentVolumeClaim?.claimName ?? volume?.secret?.secretName;
        return [mountPath, this.volume(source ?? `${name}-${pod.name}`)];
      }),
    );
    const address = RegExp(`livetea-(\\d)\\.${this.#set?.serviceName}:(\\d+)`, 'g');
    const translate = text =>
      text
        .replace(/^[\d.]*:(\d+)$/, (_, port) => `127.0.0.1:${pod.ports?.[port] ?? port}`)
        .replace(/(?<=^http:\/\/127.0.0.1:)\d+$/, port => pod.ports[port])
        .replace(address, (_, i, port) => `127.0.0.1:${this.pods[i].ports[port]}`)
        .replace(/^\/.*/, file => {
          const mount = [...folders.keys()].find(one => file.startsWith(one));
          if (!mount) return path.join(this.cluster.dir, 'no-volume', file);
          return file.replace(mount, folders.get(mount));
        });
    const env = Object.fromEntries(instruction('ENV').map(pair => pair.split('=')));
    if (folders.has('/etc/livetea')) env.LIVETEA_NODE_SECRET_FILE = '/etc/livetea/secret';
    for (const { name, value, valueFrom } of given) {
      if (valueFrom) assert.equal(valueFrom.fieldRef.fieldPath, 'metadata.name');
      env[name] = valueFrom ? pod.name : value.replace(/\$\((\w+)\)/g, (_, other) => env[other]);
    }
    for (const name in env) env[name] = translate(env[name]);
    env.PATH = `${path.dirname(this.image)}:${process.env.PATH}`;
    return { template, program: this.image, env, args: args.map(translate), translate };
  }

  async #scaleBackup(replicas) {
    const backup = this.#backup;
    backup?.child?.kill();
    await backup?.ended;
    if (replicas === 0) return;
    backup.child = spawn(backup.program, backup.args, { env: backup.env, stdio: 'ignore' });
    backup.ended = once(backup.child, 'exit');
  }

  async #apply({ kind, metadata, spec }) {
    if (kind === 'PersistentVolumeClaim') {
      this.#claims.set(metadata.name, metadata.labels);
    } else if (kind === 'StatefulSet') {
      const fixed = set => ({ ...set, replicas: null, template: null });
      assert.deepEqual(fixed(spec), fixed(this.#set ?? spec), 'these fields are immutable');
      this.#set = spec;
      this.schedule();
    } else if (kind === 'Deployment') {
      this.#backup = { ...this.#backup, ...this.#container(spec.template, metadata) };
      await this.#scaleBackup(spec.replicas);
    } else if (kind === 'Job') {
      const { args, env } = this.#container(spec.template, metadata);
      this.#job = spawnSync(this.image, args, { env, encoding: 'utf8' });
    }
  }

  async #rollOut() {
    await this.cluster.ready();
    for (const pod of this.cluster.up.reverse()) {
      if (isDeepStrictEqual(pod.template, this.#set.template)) continue;
      await pod.stop();
      this.schedule();
      await this.cluster.ready();
    }
  }

  async #deleteClaims(isMeant) {
    for (const [name, labels] of this.#claims) {
      if (!isMeant(name, labels)) continue;
      // Kubernetes keeps a claim until its pod has ended.
      await this.cluster.up.find(pod => name === `data-${pod.name}`)?.stop();
      fs.rmSync(this.volume(name), { recursive: true });
    }
  }

  #exec(target, words) {
    const { env, translate } =
      target === 'deploy/livetea-backup'
        ? this.#backup
        : this.pods.find(pod => pod.name === target);
    const variables = Object.entries(env).map(pair => pair.join('='));
    return ['env', '-i', ...variables, ...words.map(translate)].map(quote).join(' ');
  }

  /* Resolves to a command for the shell, or to nothing. */
  async #kubectl(words) {
    const commands = {
      'create secret generic (\\S+) --from-file=(\\w+)=/dev/stdin': (name, key) =>
        `install -m 0400 /dev/stdin ${quote(path.join(this.volume(name), key))}`,
      'apply -f (.*)': async files => {
        for (const file of files.split(' -f '))
          for (const object of objectsOf(file, this.edit(read(file)))) await this.#apply(object);
      },
      'rollout status statefulset/livetea': () => this.#rollOut(),
      'rollout status deploy/livetea-backup': () => assert.ok(this.#backup),
      'exec (?:-i )?(\\S+) -- .*': target =>
        this.#exec(target, words.slice(words.indexOf('--') + 1)),
      'scale deploy/livetea-backup --replicas=(\\d)': count => this.#scaleBackup(Number(count)),
      'delete statefulset livetea --ignore-not-found --cascade=foreground': async () => {
        await Promise.all(this.cluster.up.map(pod => pod.stop()));
      },
      'delete pvc -l app=(\\S+)': app => this.#deleteClaims((_, labels) => labels.app === app),
      'delete pvc (\\S+) --wait=false': claim => this.#deleteClaims(name => name === claim),
      'delete pvc (.+) --ignore-not-found': claims =>
        this.#deleteClaims(name => claims.split(' ').includes(name)),
      'delete pod (\\S+)': async name => {
        await this.cluster.up.find(pod => pod.name === name)?.stop();
        this.schedule();
      },
      'wait job/livetea-restore .*': () => assert.equal(this.#job.status, 0, this.#job.stderr),
      'logs job/livetea-restore': () =>
        `echo ${quote((this.#job.stdout + this.#job.stderr).replaceAll('\n', ' '))}`,
      'delete job livetea-restore': () => (this.#job = undefined),
    };
    for (const [pattern, run] of Object.entries(commands)) {
      const match = RegExp(`^${pattern}$`).exec(words.join(' '));
      if (match) return run(...match.slice(1));
    }
    throw new Error(`the stand-in does not know: kubectl ${words.join(' ')}`);
  }
}
