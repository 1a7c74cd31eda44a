// Tests that nodes do not start with a configuration that is invalid, or that reaches an outside etcd.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { DaemonClient } from '../../src/client/daemon-client.js';
import { requireRestartable } from '../../src/client/require-started.js';
import { readCloudConfig } from '../../src/model/plan/cloud-config.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { createMemoryCluster } from '../support/memory-cluster.js';
import { testPlan } from '../support/plan.js';
import { createTempDir } from '../support/temp-dir.js';

function planWithWorker(text: string) {
  const path = join(createTempDir(), 'w.yaml');
  writeFileSync(path, `#cloud-config\n${text}`);
  return { path, plan: testPlan({ workers: 1, cloudConfigs: { worker: readCloudConfig(path) } }) };
}

it.for(['restart', 'start'] as const)(
  'does not %s a node after an invalid edit',
  async (action) => {
    const { path, plan } = planWithWorker('');
    const { controller, node } = await createMemoryCluster(plan);
    const state = action === 'start' ? 'stopped' : 'running';
    node('w1').state = state;
    writeFileSync(path, '#cloud-config\nwrite_files: [\n');

    await expect(controller.lifecycle.act('w1', action)).rejects.toMatchObject({
      code: 'E_CLOUD_CONFIG',
    });

    expect(node('w1').state).toBe(state);
  },
);

it('does not boot a stopped cluster after an invalid edit', async () => {
  const { path, plan } = planWithWorker('');
  const { controller, node } = await createMemoryCluster(plan);
  node('w1').state = 'stopped';
  writeFileSync(path, '#cloud-config\nhostnam: a\n');

  await expect(controller.boot(() => undefined, AbortSignal.abort())).rejects.toThrow('hostnam');
});

it("does not start an older release's cluster, or add a node to it, while it names an outside etcd", async () => {
  const { plan } = planWithWorker('coreos:\n  fleet:\n    etcd_servers: http://etcd.test:2379\n');
  const { cluster, home } = await createMemoryCluster(plan);
  const { outsideEtcd: _mode, ...olderPlan } = plan;
  new ClusterState(home, plan.name).writePlan(olderPlan);
  const error = {
    code: 'E_CONFIG',
    message: expect.stringContaining(
      'w.yaml:4 fleet.etcd_servers names an etcd outside',
    ) as unknown,
  };

  await expect(cluster.start()).rejects.toMatchObject(error);
  await expect(cluster.addNode('worker')).rejects.toMatchObject(error);
});

it('fails a start in the library that leaves a node down', async () => {
  const { cluster, node } = await createMemoryCluster();
  vi.spyOn(DaemonClient.prototype, 'boot').mockResolvedValue();
  vi.spyOn(DaemonClient.prototype, 'isRunningOrAdopt').mockResolvedValue(true);
  vi.spyOn(cluster, 'replaceOutdatedDaemon').mockResolvedValue();
  await cluster.start();
  node('w1').state = 'stopped';

  await expect(cluster.start()).rejects.toThrow('not all its nodes are:\n  w1');
});

it('finds an invalid edit before a reset or a new daemon stops the nodes', () => {
  const { path, plan } = planWithWorker('');
  writeFileSync(path, '#cloud-config\nhostnam: a\n');

  expect(() => requireRestartable(plan, 'cannot reset')).toThrow(/^cannot reset, .*hostnam/);
});
