// Breaks a cluster and lets it heal, in turns, until the time is over.
import { seededPrng, systemClock } from '@corral/kit';
import type { BreakableCluster } from './checked-cluster.js';
import type { CheckOptions } from './options.js';
import { strikeOnce } from './strike-once.js';
import { drawStrikes, firstStrikes, holdMsMin } from './strikes.js';
import type { Strike } from './strikes.js';

/** The faults of a check, and how they are caused. */
export type Play = {
  /** Held to the last, however slow this machine is. */
  readonly first: readonly Strike[];
  /** Without end; none: nothing more is broken. */
  readonly later?: Iterable<Strike>;
  /** By which strikes are counted and shown. */
  readonly nameOf: (strike: Strike) => string;
  /**
   * From a cluster that is whole to one that is whole again; gives what happened, in words. `end` is that of
   * the check, and `hold` waits, no longer than until somebody calls it off.
   */
  readonly strike: (
    strike: Strike,
    means: { readonly end: number; readonly hold: (ms: number) => Promise<void> },
  ) => Promise<string>;
};

/** A fault ends by itself when this process does not live to end it. */
const spareMs = 20_000;

export class Nemesis {
  /** How often each was there. */
  readonly counts: Record<string, number> = {};
  readonly #play: Play;
  readonly #options: Pick<CheckOptions, 'onProgress' | 'signal'>;

  constructor(play: Play, options: Pick<CheckOptions, 'onProgress' | 'signal'>) {
    this.#play = play;
    this.#options = options;
  }

  /** Until `end`, or until the signal. Rejects when the cluster does not recover from something. */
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

/** Our own faults, on `targetsMax` central nodes at once. */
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

/** "healthy 1.2 s after healing" */
export function healthyText(afterMs: number): string {
  return `healthy ${(afterMs / 1_000).toFixed(1)} s after healing`;
}
