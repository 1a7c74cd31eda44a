// The time in which `no-leader` leaves the cluster without a leader, and what etcd does with requests meanwhile.
// (etcd 3.5, v3rpc/interceptor.go and v3_server.go)
import { failures } from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import { outageMs } from '../../run/run.js';
import type { Verdict } from '../../run/run.js';
import type { Need } from '../names/needs.js';

const kind = 'no-leader';

export class Election {
  readonly #clock: Clock;
  /** Resolves when there is a leader again. */
  #won: Promise<void> | undefined;
  /** URLs of the members that have asked for a read index. */
  readonly #reading = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isUnderWay(): boolean {
    return this.#won !== undefined;
  }

  begin(): void {
    this.#won ??= this.#clock.sleep(outageMs).then(() => {
      this.#won = undefined;
      this.#reading.clear();
    });
  }

  /** Undefined: the member serves the request by itself. */
  verdictOn(need: Need | undefined, member: string): Verdict | undefined {
    const ready = this.#won;
    if (ready === undefined || need === undefined) return undefined;
    if (need === 'hasleader') return { kind, error: failures.noLeader };
    if (need === 'leader' || this.#reading.has(member)) return { kind, ready };
    // A member asks for one read index at a time. The new leader fails that one, and serves the reads queued after it.
    this.#reading.add(member);
    return { kind, ready, error: failures.leaderChanged };
  }
}
