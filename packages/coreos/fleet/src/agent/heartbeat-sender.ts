// Sends a machine's heartbeats, which renew its key in the registry. Engines do not reschedule the
// machine's units while that key exists. So once the key may have expired, the units may be running
// elsewhere.
import { PeriodicTask } from '@corral/kit';
import { EtcdProblemTracker } from '@corral/kit/internal';
import type { ProblemListener } from '@corral/kit/internal';
import type { Clock, Logger } from '@corral/kit';
import type { AgentRegistry } from '../registry/agent-registry.js';
import type { Machine } from '../model/snapshot.js';

class DuplicateIdError extends Error {}

export type HeartbeatSenderOptions = {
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
 * Heartbeats are sent `heartbeatsPerTtl` times per TTL, and the task checks whether one is due
 * `checksPerTtl` times. The original fleet sends only two per TTL, so a store outage of half a TTL
 * can cost a machine its units.
 */
const [heartbeatsPerTtl, checksPerTtl] = [6, 12];

export class HeartbeatSender {
  readonly #options: HeartbeatSenderOptions;
  readonly #heartbeatTask: PeriodicTask;
  #lastHeartbeatMs = -Infinity;
  #aliveSinceMs: number | undefined;

  /** Starts sending heartbeats immediately. */
  constructor(options: HeartbeatSenderOptions) {
    this.#options = options;
    const { clock, ttlMs, logger, onProblem = () => undefined } = options;
    const tracker = new EtcdProblemTracker(clock, onProblem, (error) =>
      error instanceof DuplicateIdError ? 'cannot register this machine: ' : undefined,
    );
    this.#heartbeatTask = new PeriodicTask({
      clock,
      periodMs: ttlMs / checksPerTtl,
      gatherMs: 0,
      round: () => tracker.track(() => this.#sendIfDue()),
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
    const isAlive = clock.now() - this.#lastHeartbeatMs < ttlMs - ttlMs / checksPerTtl;
    return isAlive ? this.#aliveSinceMs : undefined;
  }

  /** Removes the machine from the registry. Rejects if the store does not respond. */
  async close(): Promise<void> {
    await this.abandon();
    await this.#options.presence.leave();
  }

  /** Stops the heartbeats, and leaves the key to expire. */
  abandon(): Promise<void> {
    return this.#heartbeatTask.close();
  }

  async #sendIfDue(): Promise<void> {
    const { presence, machine, clock, ttlMs, logger, onBeat, onAlive } = this.#options;
    const startMs = clock.now();
    if (startMs - this.#lastHeartbeatMs < ttlMs / heartbeatsPerTtl) return;
    if (this.aliveSinceMs !== undefined) {
      await presence.renew(machine());
    } else if (!(await presence.announce(machine()))) {
      throw new DuplicateIdError(`another machine has the same machine ID, ${machine().id}`);
    }
    const wasAlive = this.aliveSinceMs !== undefined;
    this.#lastHeartbeatMs = startMs;
    onBeat(startMs);
    if (wasAlive) return;
    this.#aliveSinceMs = startMs;
    logger.info('registered this machine', { machineId: machine().id });
    onAlive();
  }
}
