// Describes a cluster's alarms, and the commands that clear them. Pure, so it also runs in a browser.
import { nameFlag } from './missing-nodes.js';
import type { ClusterStatus } from './status.js';

type AlarmStatus = Pick<ClusterStatus, 'name' | 'alarms'>;

const effects: Readonly<Record<string, string>> = {
  NOSPACE: 'the store is full and rejects v3 writes',
  CORRUPT: "a member's data is marked as corrupt",
};

/** Returns each kind of alarm once, although several members may have raised it. */
export function alarmNames({ alarms = [] }: AlarmStatus): readonly string[] {
  return [...new Set(alarms.map(({ alarm }) => alarm))];
}

/** Returns one line for each kind, such as "alarm NOSPACE: the store is full and rejects v3 writes". */
export function describeAlarms(status: AlarmStatus): readonly string[] {
  return alarmNames(status).map((name) => `alarm ${name}: ${effects[name] ?? 'raised by etcd'}`);
}

/** Returns the shell commands that clear the alarms, in order. See maintenance.md in the etcd 3.6 documentation. */
export function clearAlarmCommands(status: AlarmStatus): readonly string[] {
  const names = alarmNames(status);
  if (names.length === 0) return [];
  const etcdctl = `corral etcdctl${nameFlag(status.name)}`;
  const freeSpaceCommands = [
    `rev=$(${etcdctl} endpoint status -w fields | awk '/"Revision"/ {print $3; exit}')`,
    `${etcdctl} compaction "$rev"`,
    `${etcdctl} defrag`,
  ];
  return [...(names.includes('NOSPACE') ? freeSpaceCommands : []), `${etcdctl} alarm disarm`];
}

/** Tells the user what to do before running the commands from `clearAlarmCommands`. */
export function alarmAdvice(status: AlarmStatus): string {
  const firstStep = alarmNames(status).includes('NOSPACE')
    ? 'delete the keys that you do not need'
    : 'replace the member that raised it';
  return `To clear it, ${firstStep}, then run (if authentication is enabled, export ETCDCTL_USER=root:PASSWORD first):`;
}
