// Lists and repairs the mounts whose source was replaced on the host while their node was running.
import { systemClock } from '@corral/kit';
import { groupLeaderLast } from '../daemon/rollout/select-nodes.js';
import { requireMounts } from '../model/mounts/check-mounts.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import type { UpOptions } from '../model/planner/up-options.js';
import type { ClusterStatus } from '../model/status/status.js';

export type StaleMount = { readonly node: string; readonly source: string; readonly path: string };

type RunningCluster = {
  readonly plan: ClusterPlan;
  status(options: { readonly units: boolean }): Promise<ClusterStatus>;
  act(node: string, action: 'reboot', onProgress?: UpOptions['onProgress']): Promise<unknown>;
  settle(options: {
    readonly withinMs: number;
    readonly signal?: AbortSignal | undefined;
  }): Promise<ClusterStatus>;
};

const settleTimeoutMs = 10_000;

/** Covers the running nodes. Includes the mounts whose source is gone, which `repairMounts` rejects. */
export async function listStaleMounts(
  cluster: Pick<RunningCluster, 'plan' | 'status'>,
): Promise<readonly StaleMount[]> {
  if (cluster.plan.mount === undefined) return [];
  const { nodes } = await cluster.status({ units: true });
  return nodes.flatMap(({ name, problems = [] }) =>
    problems.flatMap(({ mount }) => (mount === undefined ? [] : { node: name, ...mount })),
  );
}

/**
 * Reboots the nodes one at a time, the leader last. A node with a fault is skipped with a warning,
 * because a reboot could end the fault, or fail under it. Throws ClusterError, before the first
 * reboot if a source is gone.
 */
export async function repairMounts(
  cluster: RunningCluster,
  nodeNames: readonly string[],
  { onProgress, signal }: Pick<UpOptions, 'onProgress' | 'signal'> = {},
): Promise<void> {
  if (nodeNames.length === 0) return;
  const { plan } = cluster;
  const pending = new Set(nodeNames);
  requireMounts(
    plan,
    plan.nodes.filter(({ name }) => pending.has(name)),
  );
  let status = await cluster.status({ units: false });
  for (;;) {
    const node = groupLeaderLast(status.nodes, status.leader)
      .flat()
      .find(({ name }) => pending.has(name));
    if (node === undefined) return;
    signal?.throwIfAborted();
    const { name, state, faults } = node;
    pending.delete(name);
    // A node that is down mounts the new source at its next boot.
    if (state === 'stopped' || state === 'killed') continue;
    if (state === 'paused' || faults.length > 0) {
      const text = `${name} keeps its stale mounts because it has a fault: heal it, and run "corral up ${plan.name}" again`;
      onProgress?.({ kind: 'warning', text });
      continue;
    }
    const step = { kind: 'step', name: 'repair mounts' } as const;
    const startedAt = systemClock.now();
    onProgress?.({ ...step, state: 'started' });
    await cluster.act(name, 'reboot', onProgress);
    status = await cluster.settle({ withinMs: settleTimeoutMs, signal });
    const ms = Math.round(systemClock.now() - startedAt);
    onProgress?.({ ...step, state: 'done', ms, text: `${name} rebooted` });
  }
}
