// Simulates the leaderless period of the `no-leader` fault, and how etcd treats requests during it
// (etcd 3.5, v3rpc/interceptor.go and v3_server.go).
import { failures } from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import { outageMs } from '../../injection/run.js';
import type { FaultAction } from '../../injection/run.js';
import type { LeaderRequirement } from '../requests/leader-requirement.js';

const kind = 'no-leader';

export class LeaderOutage {
  readonly #clock: Clock;
  /** Resolves when the cluster has a leader again. Undefined outside of an outage. */
  #elected: Promise<void> | undefined;
  #finishElection: (() => void) | undefined;
  /** The URLs of the members that have requested a read index during this outage. */
  readonly #membersWithReadIndex = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#elected !== undefined;
  }

  start(): void {
    this.#elected ??= new Promise((resolve) => {
      const timer = this.#clock.setTimer(outageMs, () => this.end());
      this.#finishElection = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  end(): void {
    this.#finishElection?.();
    this.#elected = undefined;
    this.#membersWithReadIndex.clear();
  }

  /**
   * Decides whether the outage delays or rejects a request. Returns undefined if the member can serve the
   * request normally.
   */
  decideAction(
    requirement: LeaderRequirement | undefined,
    member: string,
  ): FaultAction | undefined {
    const ready = this.#elected;
    if (ready === undefined || requirement === undefined) return undefined;
    if (requirement === 'hasleader') return { kind, error: failures.noLeader };
    if (requirement === 'leader' || this.#membersWithReadIndex.has(member)) return { kind, ready };
    // Fail only the first linearizable read on each member, as etcd does. A member has one ReadIndex request in
    // flight, which fails after the election, while the reads queued behind it succeed.
    this.#membersWithReadIndex.add(member);
    return { kind, ready, error: failures.leaderChanged };
  }
}
