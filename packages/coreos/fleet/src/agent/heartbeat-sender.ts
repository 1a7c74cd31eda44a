// Sends a machine's heartbeats, which renew its key in the registry. Engines do not reschedule the
// machine's units while that key exists. So once the key may have expired, the units may be running
// elsewhere.
import { EtcdProblemTracker, PeriodicTask } from '@corral/kit';
import type { Clock, Logger, ProblemListener, Timer } from '@corral/kit';
import type { AgentRegistry } from '../registry/agent-registry.js';
import type { Machine } from '../model/snapshot.js';

class DuplicateIdError extends Error {}

type HeartbeatSenderOptions = {
  readonly presence: Pick<AgentRegistry, 'announce' | 'renew' | 'leave'>;
  /** Returns the machine's current description. Its address may change. */
  readonly machine: () => Machine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  /** Called when the machine registers, either for the first time or after its key may have expired. */
  readonly onAlive: () => void;
  /**
   * Called after each successful heartbeat, when the store is known to have the machine's key. The
   * store counts the key's TTL from `atMs` or later.
   */
  readonly onBeat: (atMs: number) => void;
  readonly onProblem?: ProblemListener | undefined;
};

/**
 * Heartbeats are sent `heartbeatsPerTtl` times per TTL, and retried `retriesPerTtl` times. The original
 * fleet sends only two per TTL, so a store outage of half a TTL can cost a machine its units.
 */
const [heartbeatsPerTtl, retriesPerTtl] = [6, 12];
/**
 * A heartbeat without a response after this fraction of the TTL is sent a second time. A write that was
 * forwarded to a dead leader fails only at its timeout, which would make many machines late at once.
 */
const hedgeFraction = 1 / 5;
const slowFraction = 1 / 10;

export class HeartbeatSender {
  readonly #options: HeartbeatSenderOptions;
  readonly #heartbeatTask: PeriodicTask;
  readonly #pendingRenewals = new Set<Promise<void>>();
  #lastHeartbeatMs = -Infinity;
  #aliveSinceMs: number | undefined;
  #lastLatencyMs = 0;

  /** Starts sending heartbeats immediately. */
  constructor(options: HeartbeatSenderOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, onProblem = () => undefined } = options;
    const tracker = new EtcdProblemTracker(clock, onProblem, (error) =>
      error instanceof DuplicateIdError ? 'cannot register this machine: ' : undefined,
    );
    this.#heartbeatTask = new PeriodicTask({
      clock,
      periodMs: ttlMs / retriesPerTtl,
      idleUntilMs: () => this.#lastHeartbeatMs + ttlMs / heartbeatsPerTtl,
      gatherMs: 0,
      round: () => tracker.track(() => this.#send()),
      logger,
      failure: 'cannot send the heartbeat of this machine to the registry',
    });
  }

  /**
   * The time since which the machine's key has existed without interruption. Undefined if the key
   * may have expired.
   */
  get aliveSinceMs(): number | undefined {
    const { clock, ttlMs } = this.#options;
    // Assume expiry slightly earlier than the store does, because acting on the result takes time.
    const isAlive = clock.now() - this.#lastHeartbeatMs < ttlMs - ttlMs / retriesPerTtl;
    return isAlive ? this.#aliveSinceMs : undefined;
  }

  /** Whether the last heartbeat was slow, or the next one is overdue. */
  get isSlow(): boolean {
    const { clock, ttlMs } = this.#options;
    const overdueMs = clock.now() - this.#lastHeartbeatMs - ttlMs / heartbeatsPerTtl;
    return Math.max(this.#lastLatencyMs, overdueMs) > ttlMs * slowFraction;
  }

  /** Removes the machine from the registry. Rejects if the store does not respond. */
  async close(): Promise<void> {
    await this.abandon();
    // Wait for pending renewals first, because one that arrived after the removal would register the
    // machine again.
    await Promise.allSettled(this.#pendingRenewals);
    await this.#options.presence.leave();
  }

  /** Stops the heartbeats, and leaves the key to expire. */
  abandon(): Promise<void> {
    return this.#heartbeatTask.close();
  }

  async #send(): Promise<void> {
    const { presence, machine, clock, logger, onBeat, onAlive } = this.#options;
    let startMs = clock.now();
    if (this.aliveSinceMs !== undefined) {
      startMs = await this.#renewWithHedge();
    } else if (!(await presence.announce(machine()))) {
      throw new DuplicateIdError(`another machine has the same machine ID, ${machine().id}`);
    }
    const wasAlive = this.aliveSinceMs !== undefined;
    this.#lastHeartbeatMs = startMs;
    this.#lastLatencyMs = clock.now() - startMs;
    onBeat(startMs);
    if (wasAlive) return;
    this.#aliveSinceMs = clock.now();
    logger.info('registered this machine', { machineId: machine().id });
    onAlive();
  }

  /**
   * Resolves with the start time of the attempt that succeeds first. Rejects as soon as the original
   * attempt fails, so that a lost hedge delays no retry.
   */
  async #renewWithHedge(): Promise<number> {
    const { clock, ttlMs } = this.#options;
    const hedgeMs = ttlMs * hedgeFraction;
    let timer: Timer | undefined;
    const hedge = new Promise<number>((resolve) => {
      timer = clock.setTimer(hedgeMs, () => void this.#renew().then(resolve, () => undefined));
    });
    try {
      return await Promise.race([this.#renew(), hedge]);
    } finally {
      timer?.cancel();
    }
  }

  async #renew(): Promise<number> {
    const { presence, machine, clock } = this.#options;
    const startMs = clock.now();
    const renewal = presence.renew(machine());
    this.#pendingRenewals.add(renewal);
    await renewal.finally(() => this.#pendingRenewals.delete(renewal));
    return startMs;
  }
}
