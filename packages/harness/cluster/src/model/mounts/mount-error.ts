// The error for a `--mount` that cannot work.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { MountRule } from '../plan/cluster-plan.js';

export function mountError(
  { source, path }: MountRule,
  reason: string,
  ...remedies: readonly Remedy[]
): ClusterError {
  return new ClusterError('E_CONFIG', `cannot mount ${source} at ${path}: ${reason}`, { remedies });
}
