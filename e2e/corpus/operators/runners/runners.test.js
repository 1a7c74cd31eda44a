import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './runners.js';
import { connect, eventually } from './kubernetes.js';

// The test and the controller share a kubeconfig and a process, but use different User-Agents.
const kube = connect();
const builds = kube.resource('v1', 'ConfigMap');
const pods = kube.resource('v1', 'Pod');

test('a build gets one runner', async (t) => {
  const controller = connect({ userAgent: 'runners-controller' });
  t.after(() => controller.close());
  await start(controller);

  const metadata = { name: 'docs', labels: { build: 'true' } };
  await builds.create({ metadata, data: { image: 'node' } });

  await eventually(async () => assert.ok((await builds.get('docs')).data.runner));
  const names = (await pods.list()).items.map((pod) => pod.metadata.name);
  assert.deepEqual(names, [(await builds.get('docs')).data.runner]);
});
