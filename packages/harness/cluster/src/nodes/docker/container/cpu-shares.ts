// Gives the central nodes of a large cluster more CPU time when the host's CPU is saturated. Containers get
// equal CPU shares by default, so an etcd member would have to serve all workers with no more CPU than one
// worker gets.
import type { Engine } from '@corral/images/engine';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import { resourceName } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';

/** The CPU shares that Docker gives a container by default. */
const sharesPerWorker = 1024;
const workersMin = 8;

/**
 * Sets the CPU shares of central nodes. Call this whenever a node has started. A central node that has
 * started is updated, because it may have a new container. If the last node has started, all central nodes
 * are updated, because that node may just have been added.
 */
export async function updateCpuShares(
  engine: Engine,
  key: ClusterKey,
  nodes: readonly NodePlan[],
  startedNode: string,
): Promise<void> {
  const central = nodes.filter(({ role }) => role === 'central');
  const workerCount = nodes.length - central.length;
  if (workerCount < workersMin) return;
  const targets = central.filter(({ name }) => [name, nodes.at(-1)?.name].includes(startedNode));
  // Ignore failures, which are harmless. For example, a rootless engine may have no CPU controller.
  await Promise.allSettled(
    targets.map(({ name }) =>
      engine.docker
        .getContainer(resourceName(key, name))
        .update({ CpuShares: workerCount * sharesPerWorker }),
    ),
  );
}
