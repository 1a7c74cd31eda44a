// Makes the members of a temporary cluster take snapshots often, as etcd's robustness tests do. With the
// default settings, no member would restart from a snapshot or install one during a check.
import type { ClusterSpec } from '../../model/plan/cluster-plan.js';
import { toFlagEntries } from '../../model/store-settings/requested-settings.js';

/**
 * Adds the settings for a snapshot every 100 entries, after which 1,000 entries are retained. With fewer, a
 * snapshot would replace a conflicting log after every fault, and no leader would have to repair one. The spec's own
 * settings take precedence. A real etcd retains its 5,000 entries, because 3.4 has no flag for that number,
 * and 3.5 only an undocumented one.
 */
export function withSmallSnapshots<Spec extends Pick<ClusterSpec, 'set' | 'store'>>(
  spec: Spec,
): Spec {
  // A member rejects a flag that is also given in its experimental spelling.
  const setsRetention = toFlagEntries(spec.set ?? {}).some(([name]) =>
    name.endsWith('snapshot-catchup-entries'),
  );
  const retention =
    spec.store === 'etcd' || setsRetention ? {} : { 'snapshot-catchup-entries': 1_000 };
  return { ...spec, set: { 'snapshot-count': 100, ...retention, ...spec.set } };
}
