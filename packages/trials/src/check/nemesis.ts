// The nemesis alternately injects a fault and heals the cluster until the check's time is up.
import { seededPrng, systemClock } from '@corral/kit';
import type { BreakableCluster } from './checked-cluster.js';
import type { CheckOptions } from './options.js';
import { strikeOnce } from './strike-once.js';
import { drawStrikes, firstStrikes, holdMsMin } from './strikes.js';
import type { Strike } from './strikes.js';

/** The faults of a check, and how to inject them. */
export type Play = {
  /** The initial faults. Each is held for its full duration, however slow the host is. */
  readonly first: readonly Strike[];
  /** An endless sequence of further faults. If absent, no more faults are injected. */
  readonly later?: Iterable<Strike>;
  /** Returns the name under which a fault is counted and displayed. */
  readonly nameOf: (strike: Strike) => string;
  /**
   * Injects a fault into a healthy cluster, heals it, and waits for recovery. Returns a description
   * of what happened. `end` is the check's deadline, and `hold` sleeps until its time is up or the
   * check is aborted.
   */
  readonly strike: (
    strike: Strike,
    means: { readonly end: number; readonly hold: (ms: number) => Promise<void> },
  ) => Promise<string>;
};

/** Faults heal by themselves this long after their planned end, in case this process dies first. */
const spareMs = 20_000;

export class Nemesis {
  /** How often each fault has been injected, by name. */
  readonly counts: Record<string, number> = {};
  readonly #play: Play;
  readonly #options: Pick<CheckOptions, 'onProgress' | 'signal'>;

  constructor(play: Play, options: Pick<CheckOptions, 'onProgress' | 'signal'>) {
    this.#play = play;
    this.#options = options;
  }

  /**
   * Injects faults until `deadline`, or until the signal aborts. Rejects if the cluster does not
   * recover from a fault.
   */
  async rage(end: number): Promise<void> {
    const { first, later } = this.#play;
    for (const strike of first) {
      await this.#pass(strike.restMs);
      if (this.#isOver) return;
      await this.#strike(strike, end);
    }
    if (later === undefined) return this.#pass(end - systemClock.now());
    for (const strike of later) {
      const left = end - systemClock.now() - strike.restMs;
      await this.#pass(left < holdMsMin ? end - systemClock.now() : strike.restMs);
      if (left < holdMsMin || this.#isOver) return;
      await this.#strike({ ...strike, holdMs: Math.min(strike.holdMs, left) }, end);
    }
  }

  get #isOver(): boolean {
    return this.#options.signal?.aborted === true;
  }

  async #strike(strike: Strike, end: number): Promise<void> {
    const name = this.#play.nameOf(strike);
    const { onProgress = () => undefined } = this.#options;
    const begun = systemClock.now();
    onProgress({ kind: 'step', name, state: 'started' });
    this.counts[name] = (this.counts[name] ?? 0) + 1;
    const text = await this.#play.strike(strike, { end, hold: (ms) => this.#pass(ms) });
    const ms = Math.round(systemClock.now() - begun);
    onProgress({ kind: 'step', name, state: 'done', ms, text });
  }

  async #pass(ms: number): Promise<void> {
    const { signal } = this.#options;
    if (ms > 0) await systemClock.sleep(ms, { signal }).catch(() => undefined);
  }
}

/** Returns a plan of Corral's built-in faults, each on at most `targetsMax` central nodes. */
export function faultsOn(
  cluster: BreakableCluster,
  { faults: kinds, seed, timeMs }: Pick<CheckOptions, 'faults' | 'seed' | 'timeMs'>,
  victimsMax: number,
): Play {
  const prng = seededPrng(seed).fork('faults');
  const central = cluster.plan.nodes.filter(({ role }) => role === 'central').length;
  return {
    first: firstStrikes(kinds, timeMs),
    ...(kinds.length === 0 ? {} : { later: drawStrikes(prng, { kinds, central, victimsMax }) }),
    nameOf: ({ kind }) => kind,
    strike: async (strike, { hold }) => {
      const { victims, healthyAfterMs } = await strikeOnce(cluster, strike, {
        inject: (spec) => cluster.inject(spec, { forMs: strike.holdMs + spareMs }),
        hold,
      });
      return `${victims} · ${healthyText(healthyAfterMs)}`;
    },
  };
}

/** Returns a text such as "healthy 1.2 s after healing". */
export function healthyText(afterMs: number): string {
  return `healthy ${(afterMs / 1_000).toFixed(1)} s after healing`;
}
