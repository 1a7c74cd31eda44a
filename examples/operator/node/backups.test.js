import assert from 'node:assert/strict';
import test from 'node:test';
import { start } from './backups.js';
import { connect, eventually } from './kubernetes.js';

// Corral injects no faults at this address, so the test's own requests use it.
const kube = connect({ kubeconfig: process.env.CORRAL_DIRECT_KUBECONFIG });
const backups = kube.resource('v1', 'ConfigMap');
const jobs = kube.resource('batch/v1', 'Job');

test('a backup request starts one job', async (t) => {
  const controller = connect();
  t.after(() => controller.close());
  await start(controller);

  const metadata = { name: 'nightly', labels: { backup: 'true' } };
  await backups.create({ metadata, data: { database: 'shop' } });

  await eventually(async () => assert.equal((await backups.get('nightly')).data.phase, 'Running'));
  assert.equal((await jobs.list()).items.length, 1);
});
