// Stands in for Docker Compose. Each service is a machine (machines.mjs), and runs there with its
// variables and volumes, as the image's user and with a read-only root. Ports are not published.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { program } from './cluster.mjs';
import { imageVariables, projectOf, variablesOf } from './compose_files.mjs';
import { Machine, lab } from './machines.mjs';
import { until } from './wait.mjs';

export const addresses = {
  'tea-1': '10.0.0.11',
  'tea-2': '10.0.0.12',
  'tea-3': '10.0.0.13',
  caddy: '10.0.0.20',
  backup: '10.0.0.21',
  secret: '10.0.0.22',
};

const quote = word => `'${word.replaceAll("'", "'\\''")}'`;

/* Returns the shell command that runs `words` as in the service's container. */
function contained(project, service, words) {
  const mounts = service.volumes.map(volume => {
    const [name, target, mode = 'rw'] = volume.split(':');
    const folder = `/run/lab/volumes/${project.name}_${name}`;
    return `install -d -m 700 -o 10001 -g 10001 ${folder} ${target}
      mount --bind -o ${mode} ${folder} ${target}`;
  });
  const variables = Object.entries({ ...imageVariables, ...service.environment });
  const command = [...variables.map(([name, value]) => `${name}=${value ?? ''}`), ...words];
  const script = `${mounts.join('\n')}
    mount -o remount,bind,ro /
    mount -o remount,bind,ro /tmp
    cd ${service.working_dir ?? '/'}
    exec setpriv --reuid 10001 --regid 10001 --clear-groups env ${command.map(quote).join(' ')}`;
  return `unshare --mount sh -ec ${quote(script)}`;
}

export class Engine {
  /** @type {Record<string, Machine>} */
  machines = {};
  /** @type {string[][]} For each `up`, the running services that it has replaced. */
  replaced = [];
  #running = new Map();
  #saved = {};
  #authority;

  /** @param {import('./authority.mjs').Authority} authority Gives Caddy its certificates. */
  constructor(authority) {
    this.#authority = authority;
  }

  /**
   * Runs commands of the manual in a new shell, and resolves to their output.
   * @param {string} commands
   */
  async type(commands) {
    let output = '';
    for (const [command] of commands.matchAll(/cat [^]*?\nEND|\S.*/g))
      output += (await this.#command(command.replace(/ &&$/, ''), {})) ?? '';
    return output;
  }

  async #command(line, shell) {
    let found = /^cat >>\.env <<'END'\n([^]*)\nEND/.exec(line) ?? /^echo (.*) >>\.env/.exec(line);
    if (found) return void Object.assign(this.#saved, variablesOf(found[1].split('\n')));
    if ((found = /^(\w+)=(?:\$\((.*)\))? (.*)/.exec(line))) {
      const value = found[2] ? await this.type(found[2]) : '';
      return this.#command(found[3], { [found[1]]: value.trim() });
    }
    if ((found = /^docker compose -f (\S+) (.*)/.exec(line)))
      return this.#command(`docker compose ${found[2]}`, { COMPOSE_FILE: found[1] });
    found = /^docker (compose \w+|volume rm)(?: -\S+)*(?: (.*))?$/.exec(line);
    assert.ok(found, `this stand-in does not know: ${line}`);
    return this.#docker(found[1], found[2]?.split(' ') ?? [], projectOf(this.#saved, shell));
  }

  async #docker(verb, words, project) {
    const [name, ...rest] = words;
    const inside = (service, command) =>
      this.machines[name].must(
        `${contained(project, service, command)} 2>errors || { cat errors; exit 1; }`,
      );
    const isActive = one => project.services[one].profiles?.includes(project.profile) ?? true;
    const names = name ? words : Object.keys(project.services).filter(isActive);
    switch (verb) {
      case 'compose up':
        return this.#up(names, project);
      case 'compose exec':
        return inside(this.#running.get(name), rest);
      case 'compose run':
        return inside(project.services[name], ['livetea', ...rest]);
      case 'compose logs':
        return this.machines[name].must('cat log');
      case 'compose kill':
        return this.#stop(names, 'KILL');
      case 'compose down':
      case 'compose rm':
        return this.#stop(names, 'TERM');
      case 'volume rm':
        for (const one of names)
          fs.rmSync(`${lab}/volumes/${one}`, { recursive: true, force: true });
        return '';
      default:
        return assert.fail(`this stand-in does not know: docker ${verb}`);
    }
  }

  async #stop(names, signal) {
    const stop = `kill -${signal} $(cat pid); while kill -0 $(cat pid); do sleep 0.05; done`;
    const running = names.filter(name => this.#running.delete(name));
    await Promise.all(running.map(name => this.machines[name].must(stop)));
  }

  /* Like Compose, it stops all changed services first, and ignores the content of configs. */
  async #up(names, project) {
    const { services } = project;
    const changed = names.filter(one => !isDeepStrictEqual(this.#running.get(one), services[one]));
    this.replaced.push(changed.filter(name => this.#running.has(name)));
    await this.#stop(changed, 'TERM');
    for (const name of changed) await this.#start(name, project);
    for (const name of names.filter(one => services[one].healthcheck)) {
      const check = contained(project, services[name], services[name].healthcheck.test.slice(1));
      const look = () => this.machines[name].must(`${check} || { tail log; exit 1; }; echo yes`);
      await until(`${name} is healthy`, look, 20_000, 200);
    }
  }

  async #start(name, project) {
    const service = project.services[name];
    const machine = (this.machines[name] ??= await this.#newMachine(name));
    const words = [...(service.entrypoint ?? ['livetea']), ...(service.command ?? ['serve'])];
    for (const { source, target } of service.configs ?? [])
      await machine.must(`cat >${target}`, { input: project.configs[source].content });
    const command =
      name === 'caddy'
        ? 'caddy run --config /etc/caddy/Caddyfile'
        : contained(project, service, words);
    if (service.restart) this.#running.set(name, service);
    await machine.must(`${command} >>log 2>&1 ${service.restart ? '& echo $! >pid' : ''}`);
  }

  async #newMachine(name) {
    const machine = await Machine.start(name, addresses[name]);
    await machine.must("sed -i '/127.0.1.1/d' /etc/hosts");
    await machine.useNameServer();
    if (name === 'caddy') await this.#authority.trustOn(machine);
    else machine.copy(program, '/usr/bin/livetea');
    return machine;
  }
}
