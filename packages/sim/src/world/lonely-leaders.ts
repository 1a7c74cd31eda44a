// Check-quorum, seen from outside: who leads and hears no majority has to step down, or its clients wait
// for ever (dissertation 6.2).
import type { Cluster, Machine } from '../machine/machine.js';
import { electionMsOf } from '../options/options.js';

export class LonelyLeaders {
  readonly #world: Cluster;
  /** Since when each has led without a majority. */
  readonly #since = new Map<Machine, number>();
  #lookedAt = 0;

  constructor(world: Cluster) {
    this.#world = world;
  }

  /** Called now and then. */
  look(): void {
    const { machines, loop, options, verdicts } = this.#world;
    const timeoutMs = electionMsOf(options);
    // Whoever heard a majority between two looks has not been alone all the time.
    const heardSince = Math.min(loop.now - timeoutMs, this.#lookedAt);
    this.#lookedAt = loop.now;
    for (const machine of machines) {
      // One that stops hands over, and hears nobody any more.
      if (!machine.leads || machine.stopping || this.#hearsMajority(machine, heardSince)) {
        this.#since.delete(machine);
        continue;
      }
      const since = this.#since.get(machine) ?? loop.now;
      this.#since.set(machine, since);
      // Two time-outs until it counts, by a clock that may be slow.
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
