// A disk fault succeeds on any node with a disk, but a check needs it to reach the members' data.
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { isStoreOnDisk } from '../../model/store-settings/store-disk.js';

/** Returns those of `members` that run a real etcd whose data is on no disk. */
export function listUnreachedMembers(
  plan: ClusterPlan,
  members: readonly { readonly name: string }[],
): readonly string[] {
  if (plan.etcd === undefined) return [];
  return plan.nodes
    .filter((node) => members.some(({ name }) => name === node.name))
    .filter((node) => {
      const disks = selectRules(plan.disk, node).map(({ path }) => path);
      return !isStoreOnDisk(node, disks);
    })
    .map(({ name }) => name);
}
