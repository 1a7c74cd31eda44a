// The sign of life of a machine: a key that expires. While it is there, engines leave the machine its units;
// so it is known here at any time whether they can be on another machine as well.
import { Rounds } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Presence } from '../registry/presence.js';
import type { Machine } from '../model/snapshot.js';

export type HeartbeatsOptions = {
  readonly presence: Pick<Presence, 'announce' | 'renew' | 'leave'>;
  /** The machine as it is now; its address may change. */
  readonly machine: () => Machine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ttlMs: number;
  /** The machine is there, for the first time or again. */
  readonly onAlive: () => void;
  /** The store has the key, and counts its time to live from this time or later. */
  readonly onBeat: (atMs: number) => void;
};

/**
 * Beats and checks for each time to live. fleet beats twice; then a store that is away for half of it can cost
 * a machine its units.
 */
const [beats, checks] = [6, 12];

export class Heartbeats {
  readonly #options: HeartbeatsOptions;
  readonly #rounds: Rounds;
  #lastBeatMs = -Infinity;
  #aliveSinceMs: number | undefined;

  /** Begins at once. */
  constructor(options: HeartbeatsOptions) {
    this.#options = options;
    const { clock, ttlMs, logger } = options;
    this.#rounds = new Rounds({
      clock,
      periodMs: ttlMs / checks,
      gatherMs: 0,
      round: () => this.#beat(),
      logger,
      failure: 'cannot send the heartbeat of this machine to the registry',
    });
  }

  /** Since when the key has been there without a break; undefined while it may be gone. */
  get aliveSinceMs(): number | undefined {
    const { clock, ttlMs } = this.#options;
    // A little earlier than the store, since what follows takes time.
    const isAlive = clock.now() - this.#lastBeatMs < ttlMs - ttlMs / checks;
    return isAlive ? this.#aliveSinceMs : undefined;
  }

  /** Says that the machine is leaving. Rejects when the store gives no answer. */
  async close(): Promise<void> {
    await this.abandon();
    await this.#options.presence.leave();
  }

  /** The key stays until it expires. */
  abandon(): Promise<void> {
    return this.#rounds.close();
  }

  async #beat(): Promise<void> {
    const { presence, machine, clock, ttlMs, logger, onBeat, onAlive } = this.#options;
    const beginMs = clock.now();
    if (beginMs - this.#lastBeatMs < ttlMs / beats) return;
    if (this.aliveSinceMs !== undefined) {
      await presence.renew(machine());
    } else if (!(await presence.announce(machine()))) {
      throw new Error(`another machine has the same machine ID, ${machine().id}`);
    }
    const wasAlive = this.aliveSinceMs !== undefined;
    this.#lastBeatMs = beginMs;
    onBeat(beginMs);
    if (wasAlive) return;
    this.#aliveSinceMs = beginMs;
    logger.info('registered this machine', { machineId: machine().id });
    onAlive();
  }
}
