import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from './reloader.js';
import { connect, eventually } from './kubernetes.js';

const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const configs = kube.resource('v1', 'ConfigMap');
const deployments = kube.resource('apps/v1', 'Deployment');

const labels = { app: 'web' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx' }] } };

/** Simulates an autoscaler, which needs some time to measure the load. */
async function autoscale(name, replicas) {
  await sleep(300);
  await deployments.patch(name, { spec: { replicas } });
}

test('a deployment with an autoscaler gets its settings', async (t) => {
  const selector = { matchLabels: labels };
  await deployments.create({ metadata: { name: 'web' }, spec: { selector, template } });
  const controller = connect();
  t.after(() => controller.close());
  await start(controller);

  await configs.create({ metadata: { name: 'web' }, data: { color: 'blue' } });
  await autoscale('web', 3);

  await eventually(async () => {
    const { spec } = await deployments.get('web');
    assert.equal(spec.template.metadata.annotations?.settings, '{"color":"blue"}');
  });
  assert.equal((await deployments.get('web')).spec.replicas, 3);
});
