// Lets a story control the first boot of a cluster. Each node stops at a gate among the units of its
// cloud-config, until the story opens it.
import { Cluster, saveTestLogs } from '@corral/cluster';
import type { ClusterSpec } from '@corral/cluster';
import { failoverTest, resolvePrograms, testHome } from 'corral/vitest';
import { randomBytes } from 'node:crypto';
import { pollNodes } from '../../../support/helpers.js';
import { runScript, unitRuntime } from './machines.js';

/** An item for `coreos.units`. It holds up etcd and the commands of all later items. */
export const gateUnit = `
    - name: gate.service
      command: start
      content: |
        [Unit]
        Before=etcd2.service
        [Service]
        Type=oneshot
        ExecStart=/bin/sh -c ': >/run/gate-reached; until [ -e /var/lib/gate-open ]; do sleep 0.1; done'`;

type FirstBoot = { readonly cluster: Cluster; readonly booted: Promise<unknown> };

/** Returns the arguments of `skip` for a test that needs Corral's store, but has no `failoverTest` cluster. */
export function findOtherStoreSkip(): readonly [isSkipped: boolean, reason: string] {
  return process.env['CORRAL_REPLACE']?.includes('kv-raft=') === true
    ? [true, "an extra of Corral's kv-raft: bootstrapping behind the link relays by discovery"]
    : [process.env['CORRAL_STORE'] === 'etcd', 'this test needs the store "corral"'];
}

/**
 * `startBoot` resolves as soon as the discovery service is up, whereas the `cluster` fixture waits
 * for the whole boot. A failed boot leaves the cluster stopped.
 */
export const firstBootTest = failoverTest.extend('startBoot', ({ skip, task }, { onCleanup }) => {
  skip(...findOtherStoreSkip());
  const cluster = new Cluster(testHome, `test-${randomBytes(4).toString('hex')}`, process.env);
  onCleanup(async () => {
    if (task.result?.state === 'fail') {
      const location = await saveTestLogs(cluster, `test-results/${cluster.name}`, process.env);
      process.stderr.write(`"${task.name}" failed: ${location}\n`);
    }
    await cluster.down();
  });
  return async (spec: Pick<ClusterSpec, 'central' | 'workers' | 'cloudConfigs'>) => {
    const { replace } = await resolvePrograms({}, process.env);
    return new Promise<FirstBoot>((resolve, reject) => {
      const booted: Promise<unknown> = Cluster.up({
        home: testHome,
        environment: process.env,
        isTemporary: true,
        keepOnFailure: true,
        spec: { ...spec, replace, name: cluster.name, runtime: unitRuntime, ignoreUnknown: false },
        onProgress(step) {
          if (step.kind === 'step' && step.name === 'discovery' && step.state === 'done')
            resolve({ cluster, booted });
        },
      });
      booted.catch(reject);
    });
  };
});

export function waitAtGate(cluster: Cluster, node: string): Promise<void> {
  return waitForFile(cluster, node, '/run/gate-reached');
}

export async function openGate(cluster: Cluster, node: string): Promise<void> {
  await waitAtGate(cluster, node);
  await runScript(cluster, node, ': >/var/lib/gate-open');
}

/** Also waits for the node itself to run. */
export async function waitForFile(cluster: Cluster, node: string, path: string): Promise<void> {
  await pollNodes(`a unit on ${node} to create ${path}`, () =>
    runScript(cluster, node, `ls ${path}`).catch(() => undefined),
  );
}
