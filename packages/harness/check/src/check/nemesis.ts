// The nemesis (Jepsen's term for the fault injector) alternately injects a fault and heals the cluster until
// the check's time is up.
import { seededPrng, systemClock } from '@corral/kit';
import { formatSeconds } from '@corral/kit/internal';
import { withoutWarnings } from '../inject-options.js';
import type { BreakableCluster } from './checked-cluster.js';
import type { CheckOptions } from './options.js';
import { runFaultCycle } from './fault-cycle.js';
import { generateRandomFaults, planInitialFaults, holdMsMin } from './fault-schedule.js';
import type { PlannedFault } from './fault-schedule.js';
import { startStep } from './steps.js';
import { isCentral } from '../cluster-view.js';

type TimedFault = Pick<PlannedFault, 'restMs' | 'holdMs'>;

export type NemesisPlan<Fault extends TimedFault = PlannedFault> = {
  /**
   * Scripted steps that run before the initial faults. Each step heals the faults that it injects, and
   * returns a description of what happened.
   */
  readonly steps?: readonly {
    readonly name: string;
    readonly run: (violated: AbortSignal) => Promise<string>;
  }[];
  /** The initial faults. Each is held for its full duration, however slow the host is. */
  readonly first: readonly Fault[];
  /** An endless sequence of further faults. If absent, no more faults are injected. */
  readonly later?: Iterable<Fault>;
  /** Returns the name under which a fault is counted and displayed. */
  readonly nameOf: (fault: Fault) => string;
  /**
   * Injects the fault, heals it, waits for recovery, and describes what happened. `context.end` is
   * the check's deadline. `context.hold` sleeps, but ends early if the check is aborted.
   * `context.violated` aborts once the verdict is FAIL, so that recovery need not be awaited.
   */
  readonly strike: (
    fault: Fault,
    context: {
      readonly end: number;
      readonly hold: (ms: number) => Promise<void>;
      readonly violated?: AbortSignal;
    },
  ) => Promise<string>;
};

/** Faults heal by themselves this long after their planned end, in case this process dies first. */
const autoHealMarginMs = 20_000;

export class Nemesis<Fault extends TimedFault = PlannedFault> {
  /** How often each fault has been injected, by name. */
  readonly counts: Record<string, number> = {};
  readonly #plan: NemesisPlan<Fault>;
  readonly #options: Pick<CheckOptions, 'onProgress' | 'signal'>;
  readonly #violated: AbortSignal;

  /**
   * When `signal` aborts, the nemesis injects no further faults, but waits for the cluster to recover from
   * the current fault. When `violated` aborts, it does not wait for that recovery either.
   */
  constructor(
    plan: NemesisPlan<Fault>,
    { onProgress, signal }: Pick<CheckOptions, 'onProgress' | 'signal'>,
    violated: AbortSignal = new AbortController().signal,
  ) {
    this.#plan = plan;
    this.#violated = violated;
    this.#options = {
      ...(onProgress && { onProgress }),
      signal: AbortSignal.any([violated, ...(signal ? [signal] : [])]),
    };
  }

  /**
   * Runs the plan's steps and initial faults, and then further faults until `deadline`. Rejects if the
   * cluster does not recover from a fault.
   */
  async run(deadline: number): Promise<void> {
    const { steps = [], first: initialFaults, later: laterFaults } = this.#plan;
    for (const { name, run } of steps) {
      if (this.#isAborted) return;
      await this.#runStep(name, () => run(this.#violated));
    }
    for (const fault of initialFaults) {
      await this.#sleep(fault.restMs);
      if (this.#isAborted) return;
      await this.#inject(fault, deadline);
    }
    if (laterFaults === undefined) return this.#sleep(deadline - systemClock.now());
    for (const fault of laterFaults) {
      const remainingMs = deadline - systemClock.now() - fault.restMs;
      await this.#sleep(remainingMs < holdMsMin ? deadline - systemClock.now() : fault.restMs);
      if (remainingMs < holdMsMin || this.#isAborted) return;
      await this.#inject({ ...fault, holdMs: Math.min(fault.holdMs, remainingMs) }, deadline);
    }
  }

  get #isAborted(): boolean {
    return this.#options.signal?.aborted === true;
  }

  #inject(fault: Fault, deadline: number): Promise<void> {
    return this.#runStep(this.#plan.nameOf(fault), () =>
      this.#plan.strike(fault, {
        end: deadline,
        hold: (ms) => this.#sleep(ms),
        violated: this.#violated,
      }),
    );
  }

  async #runStep(name: string, run: () => Promise<string>): Promise<void> {
    const finishStep = startStep(name, this.#options);
    this.counts[name] = (this.counts[name] ?? 0) + 1;
    finishStep(await run());
  }

  async #sleep(ms: number): Promise<void> {
    const { signal } = this.#options;
    if (ms > 0) await systemClock.sleep(ms, { signal }).catch(() => undefined);
  }
}

export function createNemesisPlan(
  cluster: BreakableCluster,
  { faults: kinds, seed, timeMs }: Pick<CheckOptions, 'faults' | 'seed' | 'timeMs'>,
  targetsMax: number,
  centralCount = cluster.plan.nodes.filter(isCentral).length,
): NemesisPlan {
  const prng = seededPrng(seed).fork('faults');
  return {
    first: planInitialFaults(kinds, timeMs),
    ...(kinds.length === 0
      ? {}
      : {
          later: generateRandomFaults(prng, {
            kinds,
            central: centralCount,
            victimsMax: targetsMax,
          }),
        }),
    nameOf: ({ kind }) => kind,
    strike: async (fault, { hold, violated }) => {
      const { victims: targets, healthyAfterMs } = await runFaultCycle(cluster, fault, {
        inject: (spec) => cluster.inject(spec, withoutWarnings(fault.holdMs + autoHealMarginMs)),
        hold,
        signal: violated,
      });
      return `${targets} · ${formatRecovery(healthyAfterMs)}`;
    },
  };
}

export function formatRecovery(afterMs: number): string {
  return `healthy ${formatSeconds(afterMs)} after healing`;
}
