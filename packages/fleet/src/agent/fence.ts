// Says when units have to stop because other machines may start them: shortly before the time to live of this
// machine is over, counted from its last beat, or from the last proof that nobody has the store.
import { Rounds } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { isLong, noteAnswers } from '../model/outage.js';
import type { Outage } from '../model/outage.js';
import type { StoreMembers } from './store-members.js';

/** Outlives the daemon: units go on after its end, and the time to live of the machine, too. */
export interface FenceMemory {
  /** How long ago that was from which an earlier daemon counted; undefined if there was none. */
  ageMs(): number | undefined;
  keep(ageMs: number): void;
}

export type FenceOptions = {
  readonly members: Pick<StoreMembers, 'learn' | 'ask' | 'close'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  readonly memory: FenceMemory;
  readonly onDue: () => void;
};

/** For each time to live: often enough to prove a long outage before the first beat that is missing counts. */
const checks = 24;
/** Shares of the time to live: a beat that old has no successor, and this long units need to stop. */
const [late, spare] = [1 / 5, 1 / 12];

export class Fence {
  readonly #options: FenceOptions;
  readonly #rounds: Rounds;
  #due: Timer;
  #isDue = false;
  #beatMs = -Infinity;
  #learnedMs = -Infinity;
  #outage: Outage | undefined;

  /** Begins at once. */
  constructor(options: FenceOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, memory } = options;
    this.#due = this.#expect(clock.now() - (memory.ageMs() ?? 0));
    this.#rounds = new Rounds({
      clock,
      periodMs: ttlMs / checks,
      gatherMs: 0,
      round: () => this.#round(),
      logger,
      failure: 'cannot list the etcd members',
    });
  }

  /** Whether units have to stay down. */
  get isDue(): boolean {
    return this.#isDue;
  }

  /** The registry has had a sign of life of this machine after that time. */
  beat(atMs: number): void {
    this.#beatMs = atMs;
    this.#postpone(atMs);
  }

  async close(): Promise<void> {
    this.#due.cancel();
    await this.#rounds.close();
    // The last round may have set it again.
    this.#due.cancel();
    this.#options.members.close();
  }

  async #round(): Promise<void> {
    const { members, clock, ttlMs, logger } = this.#options;
    if (clock.now() - this.#beatMs < ttlMs * late) {
      this.#outage = undefined;
      if (this.#learnedMs === this.#beatMs) return;
      this.#learnedMs = this.#beatMs;
      await members.learn();
      return;
    }
    const before = this.#outage;
    // From before the questions: the store can be back after any answer.
    const askedMs = clock.now();
    this.#outage = noteAnswers(before, await members.ask(), askedMs);
    if (this.#outage === undefined) return;
    const { sinceMs, seenMs } = this.#outage;
    if (before === undefined) logger.warn('etcd has no quorum; units keep running');
    if (isLong(seenMs - sinceMs, ttlMs)) this.#postpone(seenMs);
  }

  #postpone(fromMs: number): void {
    const { memory, clock } = this.#options;
    memory.keep(clock.now() - fromMs);
    this.#isDue = false;
    this.#due.cancel();
    this.#due = this.#expect(fromMs);
  }

  #expect(fromMs: number): Timer {
    const { clock, ttlMs, onDue } = this.#options;
    return clock.setTimer(fromMs + ttlMs * (1 - spare) - clock.now(), () => {
      this.#isDue = true;
      onDue();
    });
  }
}
