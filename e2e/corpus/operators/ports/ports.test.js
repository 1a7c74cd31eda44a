import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './ports.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const namespaces = kube.resource('v1', 'Namespace', null);

test('each game gets a different port', async (t) => {
  const { metadata } = await namespaces.create({ metadata: { generateName: 'test-' } });
  const games = kube.resource('v1', 'ConfigMap', metadata.name);
  const services = kube.resource('v1', 'Service', metadata.name);
  const controller = connect();
  t.after(() => controller.close());
  await start(controller, metadata.name);

  const ports = [];
  for (const name of ['chess', 'go']) {
    await games.create({ metadata: { name, labels: { game: 'true' } } });
    const { spec } = await eventually(() => services.get(name));
    ports.push(spec.ports[0].port);
  }

  assert.deepEqual(ports, [7000, 7001]);
});
