// Decides when units must stop because other machines may start them. That is shortly before this
// machine's TTL expires, counted from its last heartbeat, or from the last proof that the store is
// unavailable to everyone.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { isLongOutage, updateOutage } from '../model/outage.js';
import type { Outage } from '../model/outage.js';
import type { StoreMembers } from './store-members.js';

/**
 * Persists the fence's countdown across daemon restarts, because units keep running and the
 * machine's TTL keeps elapsing without the daemon.
 */
export interface FenceStorage {
  /**
   * The time since an earlier daemon last reset the countdown, or undefined if there was none.
   * `keep` records it.
   */
  ageMs(): number | undefined;
  keep(ageMs: number): void;
}

export type FenceOptions = {
  readonly members: Pick<StoreMembers, 'refresh' | 'probeAll' | 'close'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  readonly memory: FenceStorage;
  readonly onDue: () => void;
};

/** Checks per TTL. This is frequent enough to prove a long outage before a missed heartbeat triggers the fence. */
const checksPerTtl = 24;
/**
 * Fractions of the TTL. A heartbeat older than the first means that the next one is overdue. The
 * second is the time that units need to stop.
 */
const [lateBeatFraction, stopMarginFraction] = [1 / 5, 1 / 12];

export class Fence {
  readonly #options: FenceOptions;
  readonly #checkTask: PeriodicTask;
  #deadlineTimer: Timer;
  #isDue = false;
  #lastBeatMs = -Infinity;
  #membersRefreshedMs = -Infinity;
  #outage: Outage | undefined;

  /** Starts immediately. */
  constructor(options: FenceOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, memory } = options;
    this.#deadlineTimer = this.#scheduleDeadline(clock.now() - (memory.ageMs() ?? 0));
    this.#checkTask = new PeriodicTask({
      clock,
      periodMs: ttlMs / checksPerTtl,
      gatherMs: 0,
      round: () => this.#check(),
      logger,
      failure: 'cannot list the etcd members',
    });
  }

  /** Whether units must stay stopped. */
  get isDue(): boolean {
    return this.#isDue;
  }

  /** Records that the registry received a heartbeat from this machine at or after `atMs`. */
  recordHeartbeat(atMs: number): void {
    this.#lastBeatMs = atMs;
    this.#postpone(atMs);
  }

  async close(): Promise<void> {
    this.#deadlineTimer.cancel();
    await this.#checkTask.close();
    // The last check may have set the timer again.
    this.#deadlineTimer.cancel();
    this.#options.members.close();
  }

  async #check(): Promise<void> {
    const { members, clock, ttlMs, logger } = this.#options;
    if (clock.now() - this.#lastBeatMs < ttlMs * lateBeatFraction) {
      this.#outage = undefined;
      if (this.#membersRefreshedMs === this.#lastBeatMs) return;
      this.#membersRefreshedMs = this.#lastBeatMs;
      await members.refresh();
      return;
    }
    const previousOutage = this.#outage;
    // Take the time before probing, because the store may recover right after any response.
    const probedAtMs = clock.now();
    this.#outage = updateOutage(previousOutage, await members.probeAll(), probedAtMs);
    if (this.#outage === undefined) return;
    const { sinceMs, lastSeenMs } = this.#outage;
    if (previousOutage === undefined) logger.warn('etcd has no quorum; units keep running');
    if (isLongOutage(lastSeenMs - sinceMs, ttlMs)) this.#postpone(lastSeenMs);
  }

  #postpone(fromMs: number): void {
    const { memory, clock } = this.#options;
    memory.keep(clock.now() - fromMs);
    this.#isDue = false;
    this.#deadlineTimer.cancel();
    this.#deadlineTimer = this.#scheduleDeadline(fromMs);
  }

  #scheduleDeadline(fromMs: number): Timer {
    const { clock, ttlMs, onDue } = this.#options;
    return clock.setTimer(fromMs + ttlMs * (1 - stopMarginFraction) - clock.now(), () => {
      this.#isDue = true;
      onDue();
    });
  }
}
