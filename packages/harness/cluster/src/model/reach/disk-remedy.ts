// Says how to bring a program's files within the reach of disk faults and power losses.
import type { Remedy } from '@corral/kit';
import type { RuntimeKind } from '../plan/cluster-plan.js';

export const storeDiskRule = 'central=/var/lib/etcd2';

/** `rule` is a value of `--disk`. */
export function formatDiskRemedy(rule: string, runtime: RuntimeKind): Remedy {
  return `create the cluster with ${runtime === 'docker' ? '' : '--runtime docker '}--disk ${rule}`;
}
