// Fencing: stops this machine's units shortly before its TTL expires, because other machines may
// start them after that. Each successful heartbeat restarts the countdown. It also restarts if
// probes show that the store has been down for everyone for a long time, because no units can be
// rescheduled then.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import { isLongOutage, updateOutage } from '../model/outage.js';
import type { Outage } from '../model/outage.js';
import type { EtcdMemberProber } from './etcd-member-prober.js';

/**
 * Persists the fence's countdown across daemon restarts. While the daemon is down, units keep
 * running and the machine's TTL keeps counting down.
 */
export interface FenceStorage {
  /** Returns the time since the countdown was last reset, or undefined if no earlier daemon has saved it. */
  ageMs(): number | undefined;
  /** Saves that the countdown was reset `ageMs` ago. */
  keep(ageMs: number): void;
}

export type FenceOptions = {
  readonly members: Pick<EtcdMemberProber, 'refresh' | 'probeAll' | 'close'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  readonly storage: FenceStorage;
  readonly onFence: () => void;
};

/**
 * How many times per TTL the fence runs its check. This is often enough to confirm a long outage
 * before the countdown expires.
 */
const checksPerTtl = 24;
/**
 * Two fractions of the TTL:
 * - `lateHeartbeatFraction`: after this long without a heartbeat, the fence starts probing the
 *   store.
 * - `stopMarginFraction`: units are stopped this long before the TTL expires, so that they have
 *   time to exit.
 */
const [lateHeartbeatFraction, stopMarginFraction] = [1 / 5, 1 / 12];

export class Fence {
  readonly #options: FenceOptions;
  readonly #checkTask: PeriodicTask;
  #deadlineTimer: Timer;
  #isFenced = false;
  #lastHeartbeatMs = -Infinity;
  #membersRefreshedMs = -Infinity;
  #outage: Outage | undefined;

  /** Creates the fence and starts its countdown. */
  constructor(options: FenceOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, storage } = options;
    this.#deadlineTimer = this.#scheduleDeadline(clock.now() - (storage.ageMs() ?? 0));
    this.#checkTask = new PeriodicTask({
      clock,
      periodMs: ttlMs / checksPerTtl,
      gatherMs: 0,
      round: () => this.#check(),
      logger,
      failure: 'cannot list the etcd members',
    });
  }

  /** Whether the countdown has expired, so that units must stay stopped. */
  get isFenced(): boolean {
    return this.#isFenced;
  }

  /** Restarts the countdown after a successful heartbeat, which the registry received at or after `atMs`. */
  recordHeartbeat(atMs: number): void {
    this.#lastHeartbeatMs = atMs;
    this.#restartCountdown(atMs);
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
    if (clock.now() - this.#lastHeartbeatMs < ttlMs * lateHeartbeatFraction) {
      this.#outage = undefined;
      if (this.#membersRefreshedMs === this.#lastHeartbeatMs) return;
      this.#membersRefreshedMs = this.#lastHeartbeatMs;
      await members.refresh();
      return;
    }
    const previousOutage = this.#outage;
    // Take the timestamp before probing. The store may recover right after it responds, so a later
    // time would overstate the outage.
    const probedAtMs = clock.now();
    this.#outage = updateOutage(previousOutage, await members.probeAll(), probedAtMs);
    if (this.#outage === undefined) return;
    const { sinceMs, lastSeenMs } = this.#outage;
    if (previousOutage === undefined) logger.warn('etcd has no quorum; units keep running');
    if (isLongOutage(lastSeenMs - sinceMs, ttlMs)) this.#restartCountdown(lastSeenMs);
  }

  #restartCountdown(fromMs: number): void {
    const { storage, clock } = this.#options;
    storage.keep(clock.now() - fromMs);
    this.#isFenced = false;
    this.#deadlineTimer.cancel();
    this.#deadlineTimer = this.#scheduleDeadline(fromMs);
  }

  #scheduleDeadline(fromMs: number): Timer {
    const { clock, ttlMs, onFence } = this.#options;
    return clock.setTimer(fromMs + ttlMs * (1 - stopMarginFraction) - clock.now(), () => {
      this.#isFenced = true;
      onFence();
    });
  }
}
