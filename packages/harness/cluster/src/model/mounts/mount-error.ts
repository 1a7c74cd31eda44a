// The error for a `--mount` that cannot work.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { MountRule } from '../plan/cluster-plan.js';
import { formatRule } from '../plan/rule-syntax.js';

export function mountError(
  rule: MountRule,
  reason: string,
  ...remedies: readonly Remedy[]
): ClusterError {
  return new ClusterError('E_CONFIG', `cannot mount ${rule.source} at ${rule.path}: ${reason}`, {
    option: { flag: 'mount', value: formatRule(rule), reason },
    remedies,
  });
}
