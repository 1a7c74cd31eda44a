// The alarms of members, which the log keeps equal on all of them.
import type { AlarmMember, AlarmRequest } from '@corral/etcd3';
import { rpcs } from '@corral/etcd3';

const { response: alarmResponse } = rpcs.alarm;

export const alarmAction = { get: 0, activate: 1, deactivate: 2 } as const;
/** `none` stands for all kinds where alarms are asked for. */
export const alarmKind = { none: 0, noSpace: 1, corrupt: 2 } as const;

/** As etcdctl prints it. */
export function alarmName(kind: number): string {
  return kind === alarmKind.noSpace ? 'NOSPACE' : 'CORRUPT';
}

export class Alarms {
  #all: readonly AlarmMember[] = [];

  get all(): readonly AlarmMember[] {
    return this.#all;
  }

  has(kind: number): boolean {
    return this.#all.some(({ alarm }) => alarm === kind);
  }

  list(kind: number): readonly AlarmMember[] {
    return kind === alarmKind.none ? this.#all : this.#all.filter(({ alarm }) => alarm === kind);
  }

  /** Raises or ends an alarm; gives it unless there was none to end. Unknown kinds would have no name. */
  apply({ action, memberId, alarm }: AlarmRequest): readonly AlarmMember[] {
    const isKnown = alarm === alarmKind.noSpace || alarm === alarmKind.corrupt;
    if (!isKnown || (action !== alarmAction.activate && action !== alarmAction.deactivate))
      return [];
    const isSame = (one: AlarmMember): boolean => one.memberId === memberId && one.alarm === alarm;
    const isThere = this.#all.some(isSame);
    const change = { memberId, alarm };
    if (action === alarmAction.activate) {
      if (!isThere) this.#all = [...this.#all, change];
      return [change];
    }
    this.#all = this.#all.filter((one) => !isSame(one));
    return isThere ? [change] : [];
  }

  encode(): Uint8Array {
    // Not empty: an empty chunk would end the machine's section.
    return Buffer.concat([Buffer.from([1]), alarmResponse.encode({ alarms: this.#all })]);
  }

  restore(bytes: Uint8Array | undefined): void {
    if (bytes?.[0] !== 1) throw new Error('the snapshot of the v3 API does not begin with alarms');
    this.#all = alarmResponse.decode(bytes.subarray(1)).alarms;
  }
}
