// Lists and repairs the mounts whose source was replaced on the host while their node was running.
import { errorMessage, systemClock } from '@corral/kit';
import { groupLeaderLast } from '../daemon/rollout/select-nodes.js';
import { requireMounts } from '../model/mounts/check-mounts.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import type { UpOptions } from '../model/planner/up-options.js';
import type { ClusterStatus } from '../model/status/status.js';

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

/**
 * Lists the nodes that need a reboot to repair their mounts. A node with a fault is skipped with a warning,
 * because a reboot could end the fault or fail because of it. A node whose mount source no longer exists is
 * also skipped with a warning.
 */
export async function planMountRepairs(
  cluster: RunningCluster,
  warn: (text: string) => void,
): Promise<readonly { readonly node: string; readonly paths: readonly string[] }[]> {
  const { plan } = cluster;
  if (plan.mount === undefined) return [];
  const { nodes } = await cluster.status({ units: true });
  return nodes.flatMap(({ name, faults, problems = [] }) => {
    const paths = problems.flatMap(({ mount }) => mount?.path ?? []);
    if (paths.length === 0) return [];
    try {
      requireMounts(
        plan,
        plan.nodes.filter((node) => node.name === name),
      );
      if (faults.length === 0) return { node: name, paths };
      warn(describeSkippedNode(name, plan));
    } catch (error) {
      warn(`${name} keeps its stale mounts: ${errorMessage(error)}`);
    }
    return [];
  });
}

/** Reboots the nodes one at a time, the leader last. Skips a node that has got a fault in the meantime. */
export async function repairMounts(
  cluster: RunningCluster,
  nodeNames: readonly string[],
  { onProgress, signal }: Pick<UpOptions, 'onProgress' | 'signal'> = {},
): Promise<void> {
  const pending = new Set(nodeNames);
  let status = await cluster.status({ units: false });
  for (;;) {
    const node = groupLeaderLast(status.nodes, status.leader)
      .flat()
      .find(({ name }) => pending.has(name));
    if (node === undefined) return;
    signal?.throwIfAborted();
    const { name, state, faults } = node;
    pending.delete(name);
    // Skip a node that is down, because it mounts the new source at its next boot anyway.
    if (state === 'stopped' || state === 'killed') continue;
    if (state === 'paused' || faults.length > 0) {
      onProgress?.({ kind: 'warning', text: describeSkippedNode(name, cluster.plan) });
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

function describeSkippedNode(node: string, { name }: ClusterPlan): string {
  return `${node} keeps its stale mounts because it has a fault: heal it, and run "corral up ${name}" again`;
}
