// Builds the remedy that tells the user how to make disk faults and power losses affect a program's files.
import type { Remedy } from '@corral/kit';
import type { RuntimeKind } from '../plan/cluster-plan.js';

export const storeDiskRule = 'central=/var/lib/etcd2';

/** Suggests creating the cluster with `rule` as the value of `--disk`. */
export function formatDiskRemedy(rule: string, runtime: RuntimeKind): Remedy {
  return `create the cluster with ${runtime === 'docker' ? '' : '--runtime docker '}--disk ${rule}`;
}
