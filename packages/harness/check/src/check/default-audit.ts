// Decides what the audited clients of the default check may do on a cluster, and reports what they leave out.
import { Audit } from '../audit/audit.js';
import type { AuditOptions } from '../audit/context.js';
import { fixedClientSettings } from '../engine/settings.js';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import type { ApiName } from '../store/store-apis.js';
import { mayCompactContinually } from './default-schedule.js';
import type { ScheduleOptions } from './default-schedule.js';
import type { CheckOptions } from './options.js';

type DefaultAuditOptions = Pick<ScheduleOptions, 'seed' | 'settings' | 'isRealEtcd'> &
  Pick<CheckOptions, 'schedule' | 'rate'> &
  Pick<AuditOptions, 'members' | 'proxies' | 'restartsLeases'> & {
    readonly apis: readonly ApiName[];
  };

/**
 * The default request rate of all clients together, per second. Without a limit, the clients would starve the
 * members on a small machine.
 */
export const defaultCheckRate = 300;

/** `gaps` are what the audit has to leave out on this cluster. */
export function createAudit(
  options: DefaultAuditOptions,
  hooks: Pick<AuditOptions, 'directory' | 'mayCompact' | 'onViolation'>,
): { readonly audit: Audit; readonly gaps: readonly Gap[] } {
  const { apis, settings, schedule, isRealEtcd = false, rate = defaultCheckRate } = options;
  const rounds = schedule?.rounds ?? [];
  const compacts =
    mayCompactContinually(options) && rounds.every(({ step }) => step !== 'compaction');
  const shiftsClocks = rounds.some(({ faults }) => faults.some(({ kind }) => kind === 'clock'));
  // The v2 clients rely on TTLs, and on streaming watches, which skip events in a real etcd.
  const auditedApis = apis.filter((api) => api === 'v3' || !(isRealEtcd || shiftsClocks));
  const audit = new Audit(auditedApis, options.seed, {
    members: options.members,
    proxies: options.proxies,
    settings: settings ?? fixedClientSettings,
    retainedRevisions: compacts ? settings?.retainedRevisions : undefined,
    isRealEtcd,
    restartsLeases: options.restartsLeases && !shiftsClocks,
    slowdown: Math.max(1, defaultCheckRate / rate),
    ...hooks,
  });
  const gaps = [
    ...(isRealEtcd
      ? [
          toLimit(
            'the audit of v2 requests, progress notifications, lease responses and bulk requests',
            "it is only for Corral's store",
          ),
        ]
      : []),
    ...(shiftsClocks
      ? [
          toLimit(
            'the audit of v2 requests and of leases across elections',
            'it needs correct clocks',
          ),
        ]
      : []),
  ];
  return { audit, gaps };
}
