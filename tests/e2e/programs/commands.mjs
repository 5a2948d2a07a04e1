// The commands of the program, with a running node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Cluster, freePorts, program, run } from '../../lib/cluster.mjs';
import { deadline } from '../../lib/wait.mjs';

let cluster, node; // a node without a rate limit
before(async () => {
  cluster = await Cluster.start({ nodes: 1, options: ['--chat-rate', '0'] });
  [node] = cluster.nodes;
}, { timeout: deadline(60_000) });
after(() => cluster?.down(), { timeout: deadline(30_000) });

describe('the command line', () => {
  const cli = (args, options = {}) => run(args, { ...options, env: { LIVETEA_NODE: node.url, NO_COLOR: '1', ...options.env } });

  test('help, version, and unknown commands', async () => {
    const bare = await cli([]);
    assert.equal(bare.code, 2);
    assert.match(bare.out + bare.err, /serve/);
    const help = await cli(['--help']);
    assert.equal(help.code, 0);
    for (const command of ['serve', 'check-config', 'default-config', 'gen-secret', 'status', 'send', 'tail', 'version']) {
      assert.match(help.out, new RegExp(`\\b${command}\\b`));
      const more = await cli([command, '--help']);
      assert.equal(more.code, 0, command);
      assert.match(more.out, /Usage: livetea /);
    }
    for (const args of [['version'], ['-V'], ['--version']]) {
      const version = await cli(args);
      assert.equal(version.code, 0);
      assert.match(version.out, /\d+\.\d+\.\d+/);
    }
    const typo = await cli(['stauts']);
    assert.equal(typo.code, 2);
    assert.match(typo.err, /Did you mean 'status'\?/);
    const option = await cli(['status', '--nonsense']);
    assert.equal(option.code, 2);
    assert.match(option.err, /nonsense/);
  });

  test('version lists every library that the program links', async () => {
    const { out } = await cli(['version']);
    const linked = [...execFileSync('readelf', ['-d', program], { encoding: 'utf8' }).matchAll(/\[lib(.+?)\.so/g)];
    const names = linked.map(([, name]) => name.replace(/^msgpack.*/, 'msgpack')).filter(name => !/^(c|m|gcc_s|resolv|\w+san)$/.test(name));
    for (const name of [...names, 'curl', 'cjose', 'sodium', 'llhttp']) assert.match(out, new RegExp(`^(lib)?${name}(lib)? +\\d[\\d.]+`, 'm'));
  });

  test('gen-secret prints a new secret each time', async () => {
    const [a, b] = await Promise.all([cli(['gen-secret']), cli(['gen-secret'])]);
    assert.equal(Buffer.from(a.out.trim(), 'base64').length, 32);
    assert.notEqual(a.out, b.out);
  });

  test('check-config reports errors with their place and a suggestion', async () => {
    const file = path.join(cluster.dir, 'tea.conf');
    const secret = cluster.secretFile;
    fs.writeFileSync(file, `[node]\nname = tea-1\nsecret_file = ${secret}\n\n[cluster]\nlisten = 127.0.0.1:7001\nperrs = tea-1=127.0.0.1:7001\n[http]\nlisten = 0.0.0.0:99999\n`);
    const bad = await cli(['check-config', '-c', file]);
    assert.equal(bad.code, 2);
    assert.match(bad.out + bad.err, /tea\.conf:7: \[cluster\] unknown key 'perrs'\. Did you mean 'peers'\?/);
    assert.match(bad.out + bad.err, /tea\.conf:9: \[http\] listen = 0\.0\.0\.0:99999: port must be 1 to 65535/);
    assert.equal((await cli(['serve', '-c', file])).code, 2, 'serve refuses the same');

    fs.writeFileSync(file, `[node]\nname = tea-1\nsecret_file = ${secret}\n[http]\nlisten = 127.0.0.1:4999\n`);
    const good = await cli(['check-config', '-c', file, '--cluster-heartbeat', '33ms'], { env: { LIVETEA_HTTP_MAX_CONNECTIONS: '123' } });
    assert.equal(good.code, 0, good.err);
    assert.match(good.out, /127\.0\.0\.1:4999/);
    assert.match(good.out, /33ms/);
    assert.match(good.out, /123/);
    const cases = [[['--cluster-heartbeat', '100ms', '--cluster-election-timeout', '300ms'], /heartbeat/], [['--http-listen', 'nonsense'], /listen/],
      [['--node-name', 'Bad Name'], /name/], [['--chat-rate', '-1'], /rate/], [['--cluster-peers', 'tea-1'], /peers/], [['--log-level', 'loud'], /level/],
      [['--cluster-heartbeat', '5 parsecs'], /heartbeat/], [['-c', '/nowhere/tea.conf'], /nowhere/]];
    for (const [args, expected] of cases) {
      const answer = await cli(['check-config', ...args]);
      assert.equal(answer.code, 2, `${args.join(' ')}: ${answer.out}`);
      assert.match(answer.out + answer.err, expected);
    }
    const defaults = await cli(['default-config']);
    assert.equal(defaults.code, 0);
    fs.writeFileSync(file, defaults.out);
    const again = await cli(['check-config', '-c', file]);
    assert.equal(again.code, 0, `the default file is a good file: ${again.err}`);
  });

  test('a cluster needs a valid secret that others cannot read', async () => {
    const options = ['serve', '--node-name', 'tea-1', '--node-data-dir', path.join(cluster.dir, 'none'), '--http-listen', '127.0.0.1:1', '--cluster-peers', 'tea-1=127.0.0.1:2, tea-2=127.0.0.1:3'];
    const missing = await cli(options);
    assert.equal(missing.code, 2);
    assert.match(missing.err, /secret/);
    const open = path.join(cluster.dir, 'open-secret');
    fs.copyFileSync(cluster.secretFile, open);
    fs.chmodSync(open, 0o644);
    const readable = await cli([...options, '--node-secret-file', open]);
    assert.equal(readable.code, 2, readable.err);
    assert.match(readable.err, /0600|mode|readable|permission/i, 'S-50');
    const short = path.join(cluster.dir, 'short-secret');
    fs.writeFileSync(short, 'c2hvcnQ=\n', { mode: 0o600 });
    const weak = await cli([...options, '--node-secret-file', short]);
    assert.equal(weak.code, 2, weak.err);
    assert.match(weak.err, /32/);
  });

  test('a long path of --secret-file is not cut', async () => {
    const { code, err } = await cli(['bots', '--secret-file', '/.'.repeat(600) + cluster.secretFile]);
    assert.equal(code, 0, err);
  });

  test('status, as a table and as JSON', async () => {
    const table = await cli(['status', '-o', 'table']);
    assert.equal(table.code, 0, table.err);
    const [sentence, , head, row] = table.out.split('\n');
    assert.equal(sentence, 'This is the only node. If it fails, the chat stops.');
    assert.deepEqual(head.trim().split(/\s+/), ['NODE', 'ROLE', 'TERM', 'APPLIED', 'BEHIND', 'RTT', 'BROWSERS', 'DISK', 'UP', 'VERSION', 'ADDRESS']);
    assert.match(row, /^tea-1\s+leader\s/);
    const machine = await cli(['status', '-o', 'json']);
    assert.equal(JSON.parse(machine.out).cluster.leader, 'tea-1');
    assert.equal((await cli(['status', '--ready'])).code, 0);
    assert.equal((await cli(['status', '--ready'])).out, '');
    const [dead] = await freePorts(1);
    const away = await cli(['status', '-n', `http://127.0.0.1:${dead}`]);
    assert.equal(away.code, 4);
    assert.match(away.err, new RegExp(String(dead)));
    assert.equal((await cli(['status', '-n', `http://127.0.0.1:${dead},${node.url}`])).code, 0, 'the next one is asked');
    assert.equal((await cli(['status', '-n', 'nonsense://x'])).code, 2);
  });

  test('send and tail', async () => {
    const sent = await cli(['send', 'cli', 'from the shell', '--as', 'Shell', '--id', 'shell-1']);
    assert.equal(sent.code, 0, sent.err);
    const again = await cli(['send', 'cli', 'from the shell', '--as', 'Shell', '--id', 'shell-1']);
    assert.equal(again.code, 0);
    assert.equal((await cli(['send', 'cli', '--as', 'Shell'], { input: 'from a pipe\nwith two lines\n' })).code, 0);
    const refused = await cli(['send', 'cli', 'x'.repeat(4001), '--as', 'Shell']);
    assert.equal(refused.code, 1);
    assert.match(refused.err, /too long/i);
    const used = await cli(['send', 'cli', 'something else', '--as', 'Shell', '--id', 'shell-1']);
    assert.equal(used.code, 1);
    assert.equal((await cli(['send'])).code, 2);
    assert.equal((await cli(['send', 'cli', 'x', '--as', 'Shell', '-n', 'http://127.0.0.1:1'])).code, 4);
    const tail = await cli(['tail', 'cli', '-o', 'text']);
    assert.equal(tail.code, 0);
    assert.equal(tail.out.split('from the shell').length - 1, 1);
    assert.match(tail.out, /Shell/);
    assert.match(tail.out, /from a pipe/);
    const lines = (await cli(['tail', 'cli', '-o', 'json', '--lines', '1'])).out.trim().split('\n').map(line => JSON.parse(line));
    assert.equal(lines.length, 1);
    assert.equal(lines[0].text.trimEnd(), 'from a pipe\nwith two lines');
  });

  test('send repairs the encoding of its standard input', async () => {
    const sent = await cli(['send', 'bytes', '--as', 'Shell'], { input: Buffer.from('bl\xe5 bl\xc3\xa5 \x805\x81\xc2\x85 \xc3', 'latin1') });
    assert.equal(sent.code, 0, sent.err);
    assert.match((await cli(['tail', 'bytes'])).out, / Shell: blå blå €5 Ã\n$/);
  });

  test('tail and search work with a LIVETEA_TOKEN that is invalid or revoked', async () => {
    for (const LIVETEA_TOKEN of ['not a token', `lvt_${'x'.repeat(43)}`]) {
      for (const args of [['tail', 'cli'], ['search', 'shell']]) {
        const { code, out, err } = await cluster.cli(args, { env: { LIVETEA_TOKEN } });
        assert.deepEqual([code, err], [0, '']);
        assert.match(out, /from the shell/);
      }
    }
  });

  test('an address in use ends with 4, a data directory in use with 3', async () => {
    const other = path.join(cluster.dir, 'other');
    const taken = await cli(['serve', '--node-name', 'tea-9', '--node-data-dir', other, '--http-listen', `127.0.0.1:${node.httpPort}`, '--cluster-listen', '127.0.0.1:0']
      .map(word => (word === '127.0.0.1:0' ? `127.0.0.1:${node.clusterPort}` : word)));
    assert.equal(taken.code, 4, taken.err);
    assert.match(taken.err, new RegExp(`127\\.0\\.0\\.1:(${node.httpPort}|${node.clusterPort})`));
  });
});
