// Favors the central nodes of a large cluster when the host's CPU is saturated. Containers get equal shares
// by default, so a member would have to serve all workers with the share of one.
import type { Engine } from '@corral/images/engine';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import { resourceName } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';

/** Docker's default. */
const sharesPerWorker = 1024;
const workersMin = 8;

/** Call this when a node has started. It may have a new container, or have been added last. */
export async function updateCpuShares(
  engine: Engine,
  key: ClusterKey,
  nodes: readonly NodePlan[],
  started: string,
): Promise<void> {
  const central = nodes.filter(({ role }) => role === 'central');
  const workerCount = nodes.length - central.length;
  if (workerCount < workersMin) return;
  const targets = central.filter(({ name }) => [name, nodes.at(-1)?.name].includes(started));
  // Failures are harmless. A rootless engine may have no CPU controller.
  await Promise.allSettled(
    targets.map(({ name }) =>
      engine.docker
        .getContainer(resourceName(key, name))
        .update({ CpuShares: workerCount * sharesPerWorker }),
    ),
  );
}
