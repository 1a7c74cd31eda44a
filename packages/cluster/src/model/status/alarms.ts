// The alarms of a cluster in words, and the commands that clear them. Pure, also for pages in a browser.
import { nameFlag } from './missing.js';
import type { ClusterStatus } from './status.js';

type Alarmed = Pick<ClusterStatus, 'name' | 'alarms'>;

const effects: Readonly<Record<string, string>> = {
  NOSPACE: 'the store is full and rejects v3 writes',
  CORRUPT: "a member's data is marked as corrupt",
};

/** Each kind once: every member may raise its own. */
export function alarmNames({ alarms = [] }: Alarmed): readonly string[] {
  return [...new Set(alarms.map(({ alarm }) => alarm))];
}

/** "alarm NOSPACE: the store is full, and refuses v3 writes", for each kind. */
export function describeAlarms(status: Alarmed): readonly string[] {
  return alarmNames(status).map((name) => `alarm ${name}: ${effects[name] ?? 'raised by etcd'}`);
}

/** Shell commands, to be run in this order; none without an alarm. (etcd 3.6 documentation, maintenance.md) */
export function clearAlarms(status: Alarmed): readonly string[] {
  const names = alarmNames(status);
  if (names.length === 0) return [];
  const etcdctl = `corral etcdctl${nameFlag(status.name)}`;
  const freeSpace = [
    `rev=$(${etcdctl} endpoint status -w fields | awk '/"Revision"/ {print $3; exit}')`,
    `${etcdctl} compaction "$rev"`,
    `${etcdctl} defrag`,
  ];
  return [...(names.includes('NOSPACE') ? freeSpace : []), `${etcdctl} alarm disarm`];
}

/** What to do before the commands of `clearAlarms`. */
export function alarmAdvice(status: Alarmed): string {
  const first = alarmNames(status).includes('NOSPACE')
    ? 'delete the keys that you do not need'
    : 'replace the member that raised it';
  return `To clear it, ${first}, then run (if authentication is enabled, export ETCDCTL_USER=root:PASSWORD first):`;
}
