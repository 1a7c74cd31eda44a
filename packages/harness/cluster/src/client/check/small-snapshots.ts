// Makes the members of a temporary cluster take snapshots often, as etcd's robustness tests do. With the
// default settings, no member would restart from a snapshot or install one during a check.
import { fixedMemberSettings, longLogMember } from '@corral/check/check';
import type { MemberSettings } from '@corral/check/check';
import type { ClusterSpec } from '../../model/plan/cluster-plan.js';
import { toFlagEntries } from '../../model/store-settings/requested-settings.js';

/**
 * Adds the members' flags for `settings`. The spec's own settings take precedence. A real etcd gets only the
 * interval of its snapshots, because 3.4 has no flag for the retained entries, and 3.5 only an undocumented one.
 */
export function withSmallSnapshots<Spec extends Pick<ClusterSpec, 'set' | 'setByNode' | 'store'>>(
  spec: Spec,
  {
    snapshotCount,
    retainedEntries,
    progressIntervalMs,
    longLogSnapshotCount,
  }: MemberSettings = fixedMemberSettings,
): Spec {
  const ownNames = toFlagEntries(spec.set ?? {}).map(([name]) => name);
  const flags = Object.entries({
    'snapshot-catchup-entries': retainedEntries,
    ...(progressIntervalMs !== undefined && {
      'watch-progress-notify-interval': `${progressIntervalMs}ms`,
    }),
  })
    // A member rejects a flag that is also given in its experimental spelling.
    .filter(([flag]) => spec.store !== 'etcd' && !ownNames.some((name) => name.endsWith(flag)));
  const hasLongLog =
    longLogSnapshotCount !== undefined &&
    spec.store !== 'etcd' &&
    !ownNames.includes('snapshot-count');
  return {
    ...spec,
    ...(hasLongLog && {
      setByNode: { [longLogMember]: { 'snapshot-count': longLogSnapshotCount } },
    }),
    set: { 'snapshot-count': snapshotCount, ...Object.fromEntries(flags), ...spec.set },
  };
}
