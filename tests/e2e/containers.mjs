// The container files in deploy/: a node accepts their settings, and the files match each other.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { freePorts, run, top } from '../lib/cluster.mjs';

const read = name => fs.readFileSync(path.join(top, name), 'utf8');
const port = address => Number(address.split(':').at(-1));

const image = read('deploy/Containerfile').replaceAll('\\\n', ' ');
const instruction = name => image.split('\n').findLast(line => line.startsWith(`${name} `)).slice(name.length + 1);
const imageSettings = Object.fromEntries(instruction('ENV').split(/\s+/).map(pair => pair.split('=')));

describe('a node accepts its settings', () => {
  let dir;
  before(() => {
    dir = fs.mkdtempSync(path.join(os.tmpdir(), 'livetea-containers-'));
    fs.writeFileSync(path.join(dir, 'secret'), '0123456789'.repeat(4), { mode: 0o600 });
  });
  after(() => fs.rmSync(dir, { recursive: true }));

  /* Runs check-config as in the container, with its volumes in `dir`. Resolves to the settings. */
  async function settingsOf(name, given) {
    const env = { ...imageSettings, ...given, LIVETEA_NODE_NAME: name };
    env.LIVETEA_NODE_DATA_DIR = env.LIVETEA_NODE_DATA_DIR.replace(instruction('VOLUME'), dir);
    const { code, out, err } = await run(['check-config'], {
      env: { LIVETEA_NODE_SECRET_FILE: path.join(dir, 'secret'), ...env },
    });
    assert.deepEqual([code, err], [0, '']);
    return Object.fromEntries(out.split(/^\[/m).slice(1).map(section => [section.split(']')[0],
      Object.fromEntries([...section.matchAll(/^(\w+) = (.*?) +; /gm)].map(([, key, value]) => [key, value]))]));
  }

  test('the image alone', () => settingsOf('tea-1', {}));

  test('the Compose file', async () => {
    const text = read('deploy/compose.yaml').replaceAll(/\$\{\w+:[-+]([^}]*)\}/g, '$1');
    const { services } = parse(text, { merge: true });
    const nodes = Object.entries(services).filter(([, service]) => service.hostname);
    assert.equal(nodes.length, 3);
    for (const [name, { hostname, environment, ports, healthcheck }] of nodes) {
      const { http, cluster } = await settingsOf(hostname, { ...environment, LIVETEA_CLUSTER_JOIN_TOKEN: '' });
      assert.equal(cluster.advertise, `${name}:7000`);
      assert.deepEqual(ports, [`127.0.0.1:${port(http.public_url)}:${port(http.listen)}`]);

      const [, program, ...args] = healthcheck.test;
      const [nobody] = await freePorts(1);
      const { code } = await run(args, { env: { LIVETEA_NODE: `http://127.0.0.1:${nobody}` } });
      assert.deepEqual([program, code], ['livetea', 4], 'exit 4: no node answers');
    }
  });

  test('the Kubernetes file', async () => {
    const objects = parseAllDocuments(read('deploy/kubernetes.yaml')).map(document => document.toJS());
    const services = objects.filter(object => object.kind === 'Service');
    const { metadata, spec } = objects.find(object => object.kind === 'StatefulSet');
    const pod = spec.template.spec, [container] = pod.containers;
    const links = pod.enableServiceLinks === false ? [] : services
      .map(service => [`${service.metadata.name.toUpperCase().replaceAll('-', '_')}_SERVICE_HOST`, '10.0.0.1']);
    for (let i = 0; i < spec.replicas; i++) {
      const name = `${metadata.name}-${i}`;
      const env = Object.fromEntries([...links, ...container.env.map(({ name: key, value, valueFrom }) =>
        [key, value?.replace('$(LIVETEA_NODE_NAME)', name) ?? (valueFrom.fieldRef.fieldPath === 'metadata.name' && name)])]);
      const { http, cluster } = await settingsOf(name, env);
      assert.equal(cluster.advertise, `${name}.${spec.serviceName}:${port(cluster.listen)}`);
      assert.deepEqual(container.ports.map(one => [one.name, one.containerPort]),
        [['http', port(http.listen)], ['admin', port(http.admin_listen)], ['cluster', port(cluster.listen)]]);
      assert.equal(port(env.LIVETEA_NODE), port(http.admin_listen));
    }
    const { runAsUser, runAsGroup } = pod.securityContext;
    assert.equal(instruction('USER'), `${runAsUser}:${runAsGroup}`);
  });
});

test('no file that git ignores gets into an image, such as a history or secret', () => {
  const ignored = new Set(read('.dockerignore').split('\n'));
  const missing = read('.gitignore').trim().split('\n')
    .map(line => line.startsWith('/') ? line.replace(/\/$/, '') : `**/${line}`)
    .filter(line => !ignored.has(line));
  assert.deepEqual(missing, []);
});
