// Checks Raft's CheckQuorum rule. A leader that does not hear from a majority must step down, or
// its clients would wait forever (Raft thesis, section 6.2).
import type { SimContext, Machine } from '../machine/machine.js';
import { electionTimeoutMs } from '../options/options.js';

export class LeaderQuorumChecker {
  readonly #sim: SimContext;
  /** For each leader that has lost contact with a majority, the time at which that was first noticed. */
  readonly #isolatedSince = new Map<Machine, number>();
  #lastCheckAt = 0;

  constructor(sim: SimContext) {
    this.#sim = sim;
  }

  /** Must be called periodically. */
  check(): void {
    const { machines, loop, options, verdicts } = this.#sim;
    const timeoutMs = electionTimeoutMs(options);
    // Look back at least to the previous check, so that no contact with a majority between two
    // checks is missed.
    const windowStart = Math.min(loop.now - timeoutMs, this.#lastCheckAt);
    this.#lastCheckAt = loop.now;
    for (const machine of machines) {
      // In the `etcd` failover mode, a leader's timers stop while a save is overdue.
      const isBlocked = machine.server?.isBlocked === true;
      // Skip a stopping leader, which transfers leadership and no longer receives messages.
      if (
        !machine.isLeader ||
        machine.stopping ||
        isBlocked ||
        this.#hasHeardFromMajority(machine, windowStart)
      ) {
        this.#isolatedSince.delete(machine);
        continue;
      }
      const since = this.#isolatedSince.get(machine) ?? loop.now;
      this.#isolatedSince.set(machine, since);
      // A leader needs up to two election timeouts to notice. Allow three, because its clock may be
      // slow.
      const isOverdue = loop.now - since > 3 * timeoutMs;
      const invariant = 'a leader without a majority steps down';
      verdicts.expect(
        !isOverdue,
        invariant,
        () =>
          `${machine.host} is still the leader, but has not heard from a majority since ${since} ms`,
      );
    }
  }

  #hasHeardFromMajority({ core, memberSpec, lastHeardAt }: Machine, since: number): boolean {
    const voters = [...(core?.voters ?? [])];
    const recentVoters = voters.filter(
      (id) => id === memberSpec?.id || (lastHeardAt.get(id) ?? -1) >= since,
    );
    return recentVoters.length > voters.length / 2;
  }
}
