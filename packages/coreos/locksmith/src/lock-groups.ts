// Lists the groups of machines that have their own reboot lock.
import { isEtcdError } from '@corral/etcd-client';
import type { CallOptions, EtcdClient } from '@corral/etcd-client';
import { parseGroupName, groupsDir } from './lock-keys.js';

/** Returns the group names in sorted order, starting with '' for the default group. */
export async function listLockGroups(
  { keys }: Pick<EtcdClient, 'keys'>,
  options: CallOptions = {},
): Promise<readonly string[]> {
  const nodes = await keys.get(groupsDir, { ...options, quorum: true }).then(
    ({ node }) => node.nodes,
    (error: unknown) => {
      if (isEtcdError(error, 100)) return [];
      throw error;
    },
  );
  return ['', ...nodes.flatMap(({ key }) => parseGroupName(key) ?? []).sort()];
}
