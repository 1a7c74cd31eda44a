// Finds the members whose data a disk fault would miss. A disk fault succeeds on any node that has a disk
// from `--disk`, but is only useful to a check if the member keeps its data on that disk.
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { isStoreOnDisk } from '../../model/store-settings/store-disk.js';

/** Returns the names of the `members` that run a real etcd and keep their data outside the disks from `--disk`. */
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
