// A disk fault succeeds on any node with a disk, but a check needs it to reach the members' data.
import { isWithin } from '../../model/mounts/path-overlap.js';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { currentDataDirs } from '../../model/store-settings/observed-store.js';

/** Returns those of `members` that run a real etcd whose log is on no disk. */
export function listUnreachedMembers(
  plan: ClusterPlan,
  members: readonly { readonly name: string }[],
): readonly string[] {
  if (plan.etcd === undefined) return [];
  return plan.nodes
    .filter((node) => members.some(({ name }) => name === node.name))
    .filter((node) => {
      const { dataDir, walDir = dataDir } = currentDataDirs(node);
      return !selectRules(plan.disk, node).some(({ path }) => isWithin(walDir, path));
    })
    .map(({ name }) => name);
}
