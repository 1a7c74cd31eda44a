// Simulates the leaderless period of the `no-leader` fault, and how etcd treats requests during it
// (etcd 3.5, v3rpc/interceptor.go and v3_server.go).
import { failures } from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import { outageMs } from '../../run/run.js';
import type { Verdict } from '../../run/run.js';
import type { Need } from '../names/needs.js';

const kind = 'no-leader';

export class Election {
  readonly #clock: Clock;
  /** Resolves when the cluster has a leader again. Undefined outside of an outage. */
  #won: Promise<void> | undefined;
  /** The URLs of the members that have requested a read index during this outage. */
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

  /** Decides what happens to a request during the outage. Returns undefined if the member can serve it normally. */
  verdictOn(need: Need | undefined, member: string): Verdict | undefined {
    const ready = this.#won;
    if (ready === undefined || need === undefined) return undefined;
    if (need === 'hasleader') return { kind, error: failures.noLeader };
    if (need === 'leader' || this.#reading.has(member)) return { kind, ready };
    // A member requests one read index at a time. After the election, that read fails, and the
    // reads queued behind it succeed.
    this.#reading.add(member);
    return { kind, ready, error: failures.leaderChanged };
  }
}
