// Types the commands of pages in docs/ on machines (machines.mjs), as a reader would.
//
//   const guide = new Guide('guide.md');
//   await guide.start('tea-1', '10.0.0.11', { 'livetea_1.deb': deb });
//   await guide.follow('One server');
import assert from 'node:assert/strict';
import { Machine } from './machines.mjs';
import { blocksOf } from './manual.mjs';

/* Returns each section's blocks of commands, and on which machine each block is typed. */
export function sectionsOf(name) {
  const sections = new Map();
  for (const { headings: [, section], before, language, text } of blocksOf(name)) {
    if (language !== 'sh') continue;
    const where = /\bOn\s([^.]+):$/.exec(before)?.[1].replace(/\s+/g, ' ');
    assert.ok(where, `${name} does not say on which machine:\n${text}`);
    sections.set(section, [...sections.get(section) ?? [], { where, commands: text }]);
  }
  return sections;
}

/* by_hand.mjs types these sections of upgrading.md. */
export const upgrades = ['Upgrade', 'From 0.6.0 or older'];

/* year.mjs types these. */
export const changes = ['Change a setting', 'Move to another machine', 'Change the domain name', 'Change an IP address'];

/* Commands that ask questions, and the answers. apt 3 discards what is typed before its prompt. */
const answers = [[/openssl passwd/, 'secret\nsecret\n'], [/recover/, 'yes\n'], [/apt install/, 'y\n', /\[Y\/n\]/]];

export class Guide {
  machines = [];
  #typed = new Set();

  constructor(...names) { this.sections = new Map(names.flatMap(name => [...sectionsOf(name)])); }

  named(name) { return this.machines.find(machine => machine.name === name); }

  /* `files` are copied into root's home. */
  async start(name, address, files, system) {
    const machine = await Machine.start(name, address, system);
    for (const [to, from] of Object.entries(files)) machine.copy(from, `/root/${to}`);
    this.machines.push(machine);
    return machine;
  }

  /* Deletes these machines and their disks. */
  async lose(lost) {
    for (const machine of lost) {
      assert.doesNotMatch((await machine.run('cat /run/log/livetea*')).out, /Sanitizer|runtime error:/, machine.name);
      await machine.remove();
    }
    this.machines = this.machines.filter(machine => !lost.includes(machine));
  }

  /* Resolves to the output of one of the machines. TOKEN stands for the last printed token. */
  async type({ where, commands }) {
    this.#typed.add(commands);
    const [, input, prompt] = answers.find(([asks]) => asks.test(commands)) ?? [];
    const one = machine => machine.must(commands.replace('TOKEN', this.token), { input, prompt, terminal: true });
    if (/^all /.test(where)) return (await Promise.all(this.machines.map(one)))[0];
    const chosen = where === 'each machine in turn' ? this.machines : [where === 'the new machine' ? this.machines.at(-1) : this.named(where)];
    let said;
    for (const machine of chosen) said = await one(machine);
    this.token = /^lvj_\S+/m.exec(said)?.[0] ?? this.token;
    return said;
  }

  /* Types a whole section. Resolves to the output of its last block. */
  async follow(section) {
    let said;
    for (const block of this.sections.get(section)) said = await this.type(block);
    return said;
  }

  untyped() { return [...this.sections.values()].flat().filter(({ commands }) => !this.#typed.has(commands)); }
}
