// The alarms of the cluster's members, which are replicated through the log.
import type { AlarmMember, AlarmRequest } from '@corral/v3-protocol';
import { rpcs } from '@corral/v3-protocol';

const { response: alarmResponse } = rpcs.alarm;

export const alarmAction = { get: 0, activate: 1, deactivate: 2 } as const;
/** In a query, `none` matches all kinds. */
export const alarmKind = { none: 0, noSpace: 1, corrupt: 2 } as const;

/** The name that etcdctl prints. */
export function alarmName(kind: number): string {
  return kind === alarmKind.noSpace ? 'NOSPACE' : 'CORRUPT';
}

export class Alarms {
  #alarms: readonly AlarmMember[] = [];

  get all(): readonly AlarmMember[] {
    return this.#alarms;
  }

  has(kind: number): boolean {
    return this.#alarms.some(({ alarm }) => alarm === kind);
  }

  list(kind: number): readonly AlarmMember[] {
    return kind === alarmKind.none
      ? this.#alarms
      : this.#alarms.filter(({ alarm }) => alarm === kind);
  }

  /**
   * Activates or deactivates an alarm, and returns it in a list. The list is empty if the alarm
   * kind is unknown, or if there was no such alarm to deactivate.
   */
  apply({ action, memberId, alarm }: AlarmRequest): readonly AlarmMember[] {
    const isKnown = alarm === alarmKind.noSpace || alarm === alarmKind.corrupt;
    if (!isKnown || (action !== alarmAction.activate && action !== alarmAction.deactivate))
      return [];
    const isSame = (existing: AlarmMember): boolean =>
      existing.memberId === memberId && existing.alarm === alarm;
    const isActive = this.#alarms.some(isSame);
    const change = { memberId, alarm };
    if (action === alarmAction.activate) {
      if (!isActive) this.#alarms = [...this.#alarms, change];
      return [change];
    }
    this.#alarms = this.#alarms.filter((existing) => !isSame(existing));
    return isActive ? [change] : [];
  }

  encode(): Uint8Array {
    // Add a leading byte, because an empty chunk would end this machine's section of the snapshot.
    return Buffer.concat([Buffer.from([1]), alarmResponse.encode({ alarms: this.#alarms })]);
  }

  restore(bytes: Uint8Array | undefined): void {
    if (bytes?.[0] !== 1) throw new Error('the snapshot of the v3 API does not begin with alarms');
    this.#alarms = alarmResponse.decode(bytes.subarray(1)).alarms;
  }
}
