// Reports the mounts of a running node whose source was replaced or removed on the host.
import { statSync } from 'node:fs';
import { systemErrorCode } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { uncheckedProblem } from '../../model/status/problems.js';
import type { NodeProblem } from '../../model/status/status.js';

export async function findMountProblems(
  plan: ClusterPlan,
  handle: NodeHandle,
  isThorough: boolean,
): Promise<readonly NodeProblem[]> {
  const mounts = selectRules(plan.mount, handle.plan);
  if (mounts.length === 0) return [];
  const observation = await handle.listReplacedMounts?.(isThorough);
  const replaced = observation?.kind === 'present' ? observation.value : [];
  const problems = mounts.flatMap(({ source, path }): NodeProblem[] => {
    const isGone = isMissing(source);
    if (!isGone && !replaced.some((mount) => mount.path === path)) return [];
    return [
      {
        service: `mount ${path}`,
        cause: `is stale: ${source} ${isGone ? 'no longer exists' : 'was replaced on the host'}`,
        remedy: isGone
          ? `put it back and run "corral up ${plan.name}", or run "corral up" in the project if that has moved`
          : `corral up ${plan.name}  # reboots the nodes with stale mounts`,
        mount: { source, path },
      },
    ];
  });
  // Only a thorough status reports that the mounts could not be checked. A quick status does not wait for the
  // node's response.
  if (observation?.kind !== 'missing' || !isThorough) return problems;
  return [...problems, uncheckedProblem('mounts', observation)];
}

function isMissing(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch (error) {
    return systemErrorCode(error) === 'ENOTDIR';
  }
}
