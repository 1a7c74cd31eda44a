// Verifies check-quorum from the outside. A leader that does not hear from a majority must step
// down, or its clients would wait forever (Raft thesis, section 6.2).
import type { Cluster, Machine } from '../machine/machine.js';
import { electionMsOf } from '../options/options.js';

export class LonelyLeaders {
  readonly #world: Cluster;
  /** For each leader that has lost contact with a majority, the time at which that was first noticed. */
  readonly #since = new Map<Machine, number>();
  #lookedAt = 0;

  constructor(world: Cluster) {
    this.#world = world;
  }

  /** Checks all current leaders. Called periodically. */
  look(): void {
    const { machines, loop, options, verdicts } = this.#world;
    const timeoutMs = electionMsOf(options);
    // The window reaches back to the previous check, so a leader that heard from a majority between
    // two checks does not count as isolated.
    const heardSince = Math.min(loop.now - timeoutMs, this.#lookedAt);
    this.#lookedAt = loop.now;
    for (const machine of machines) {
      // Skip a stopping leader, which transfers leadership and no longer receives messages.
      if (!machine.leads || machine.stopping || this.#hearsMajority(machine, heardSince)) {
        this.#since.delete(machine);
        continue;
      }
      const since = this.#since.get(machine) ?? loop.now;
      this.#since.set(machine, since);
      // A leader needs up to two election timeouts to notice. Allow three, because its clock may be
      // slow.
      const late = loop.now - since > 3 * timeoutMs;
      const rule = 'a leader without a majority steps down';
      verdicts.expect(
        !late,
        rule,
        () =>
          `${machine.host} is still the leader, but has not heard from a majority since ${since} ms`,
      );
    }
  }

  #hearsMajority({ core, role, heardAt }: Machine, since: number): boolean {
    const voters = [...(core?.voters ?? [])];
    const heard = voters.filter((id) => id === role?.id || (heardAt.get(id) ?? -1) >= since);
    return heard.length > voters.length / 2;
  }
}
