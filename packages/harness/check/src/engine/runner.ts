// Runs rounds of faults against a target. The target must recover from each round before the next starts.
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { formatSeconds } from '@corral/kit/internal';
import { describeDamage } from '../faults.js';
import type { FaultRecord } from '../faults.js';
import { resolveRoles, toFaultSpecs } from './layout.js';
import { startStep } from './progress.js';
import { describeRounds, describeScheduledFault, isInstant } from './schedule.js';
import type { Round, Schedule, ScheduledFault } from './schedule.js';
import type { FaultInjector, Target } from './target.js';

export type RoundPlan = {
  /** These rounds run in full, however slow the host is. */
  readonly first: Iterable<Round>;
  /** Further rounds, which run until the time is up. */
  readonly later?: Iterable<Round>;
  readonly isReplay?: boolean;
};

export type RunnerOptions = {
  readonly seed: number;
  readonly timeMs: number;
  readonly onProgress?: ((step: Step) => void) | undefined;
  /** Heals the current faults, and ends the run. */
  readonly signal?: AbortSignal | undefined;
};

/** From a round's first injection until the target had recovered, in the time of `systemClock.now()`. */
export type Period = { readonly from: number; readonly to: number };

export type RoundsRun = {
  /** Replays this run. */
  readonly schedule: Schedule;
  /** When each round of `schedule` ran. */
  readonly periods: readonly Period[];
  /** How often each kind of fault and each step was injected. */
  readonly faults: Readonly<Record<string, number>>;
  /** What was planned but had no effect, with the reasons. */
  readonly notCovered: readonly string[];
  /** Describes each file that was corrupted. */
  readonly damage: readonly string[];
  /** When the last fault had been healed, in the time of `periods`, or -Infinity without a fault. */
  readonly healedAt: number;
  /** What ended the run early. Its code is E_TIMEOUT only if the target did not recover. */
  readonly runError: ClusterError | undefined;
};

/** No round starts with less time left than this. */
export const holdMsMin = 300;
/** Faults heal by themselves this long after their planned end, in case this process dies first. */
const autoHealMarginMs = { etcd: 20_000, service: 120_000 };

export function planReplay({ rounds }: Schedule): RoundPlan {
  return { first: rounds, isReplay: true };
}

export function planWithoutFaults(timeMs: number): RoundPlan {
  return { first: [{ restMs: 0, holdMs: timeMs, faults: [] }] };
}

/** The target's clients must be running. Errors are returned in the result, not thrown. */
export function runRounds(
  target: Target,
  plan: RoundPlan,
  options: RunnerOptions,
): Promise<RoundsRun> {
  return new Runner(target, plan, options).run();
}

class Runner {
  readonly #target: Target;
  readonly #plan: RoundPlan;
  readonly #options: RunnerOptions;
  readonly #deadline: number;
  readonly #rounds: Round[] = [];
  readonly #periods: Period[] = [];
  readonly #misses = new Set<string>();
  readonly #damage: string[] = [];
  #healedAt = -Infinity;

  constructor(target: Target, plan: RoundPlan, options: RunnerOptions) {
    this.#target = target;
    this.#plan = plan;
    this.#options = options;
    this.#deadline = systemClock.now() + options.timeMs;
  }

  async run(): Promise<RoundsRun> {
    const runError = await this.#runPlan().then(() => undefined, asClusterError);
    const faults: Record<string, number> = {};
    for (const name of this.#rounds.flatMap(
      (round) => round.step ?? round.faults.map(({ kind }) => kind),
    ))
      faults[name] = (faults[name] ?? 0) + 1;
    return {
      schedule: { version: 1, rounds: this.#rounds },
      periods: this.#periods,
      faults,
      notCovered: [...this.#misses],
      damage: this.#damage,
      healedAt: this.#healedAt,
      runError,
    };
  }

  get #isOver(): boolean {
    return this.#options.signal?.aborted === true;
  }

  async #runPlan(): Promise<void> {
    for (const round of this.#plan.first) await this.#runRound(round);
    for (const round of this.#plan.later ?? []) {
      const remainingMs = Math.round(this.#deadline - systemClock.now() - round.restMs);
      if (remainingMs < holdMsMin || this.#isOver) return this.#hold(remainingMs + round.restMs);
      await this.#runRound({ ...round, holdMs: Math.min(round.holdMs, remainingMs) });
    }
  }

  async #runRound(plan: Round): Promise<void> {
    const { layout, steps, injector } = this.#target;
    await this.#hold(plan.restMs);
    if (this.#isOver) return;
    const name = layout.unit === undefined ? (plan.step ?? plan.faults[0]?.kind) : undefined;
    const finishStep = startStep(name ?? `round ${this.#rounds.length + 1}`, this.#options);
    const round = resolveRoles(plan, layout, await this.#target.findPrimary());
    const injected: ScheduledFault[] = [];
    const period = { from: systemClock.now(), to: Infinity };
    this.#rounds.push({ ...plan, faults: injected });
    this.#periods.push(period);
    const step = steps?.[plan.step ?? ''];
    const result = await step?.(round, { deadline: this.#deadline, hold: this.#hold });
    if (result?.missed !== undefined) this.#misses.add(`${plan.step} (${result.missed})`);
    const active: FaultRecord[] = [];
    try {
      // Count only the scheduled waits, so that a slow host does not shorten the faults.
      let elapsedMs = 0;
      for (const [i, fault] of round.faults.entries()) {
        if (fault.atMs > round.holdMs || injector === undefined) break;
        await this.#hold(fault.atMs - elapsedMs);
        if (this.#options.signal?.aborted === true) break;
        elapsedMs = fault.atMs;
        if (await this.#inject(injector, fault, round.holdMs, active))
          injected.push(plan.faults[i] ?? fault);
      }
      if (step === undefined) await this.#hold(round.holdMs - elapsedMs);
    } finally {
      await injector?.heal(active);
      if (injected.length > 0) this.#healedAt = systemClock.now();
    }
    const healedAt = systemClock.now();
    await this.#target.waitUntilReady(describeRounds([round]));
    period.to = systemClock.now();
    finishStep(
      `${result?.text ?? describeRounds([round])} · recovered ${formatSeconds(period.to - healedAt)} later`,
    );
  }

  /** Adds the records to heal to `active`. Returns false if the fault found nothing to hit. */
  async #inject(
    injector: FaultInjector,
    fault: ScheduledFault,
    holdMs: number,
    active: FaultRecord[],
  ): Promise<boolean> {
    const { layout } = this.#target;
    const text = describeScheduledFault(fault);
    try {
      for (const spec of toFaultSpecs(fault, layout, this.#options.seed)) {
        const record = await injector.inject(spec, {
          forMs: isInstant(fault)
            ? 0
            : holdMs + autoHealMarginMs[layout.unit === undefined ? 'etcd' : 'service'],
          onReach: ({ missed }) => {
            for (const { message } of missed)
              this.#misses.add(`part of a ${fault.kind} (${message})`);
          },
        });
        this.#damage.push(...(record?.damage ?? []).map(describeDamage));
        if (record !== undefined) active.push(record);
      }
      return true;
    } catch (cause) {
      // Skip a fault that finds no process to kill or no file to corrupt. The unit may have exited because of
      // an overlapping fault, and its files may not exist yet.
      const hasNoTarget =
        (fault.kind === 'kill-unit' && errorMessage(cause).includes('found no process')) ||
        (fault.kind === 'corrupt' && hasErrorCode(cause, 'E_FAULT_UNAVAILABLE'));
      // Never skip a fault in a replay, because the run could then pass as if the bug were fixed.
      if (!hasNoTarget || this.#plan.isReplay === true)
        throw new ClusterError('E_FAILED', `cannot inject ${text}: ${errorMessage(cause)}`, {
          cause,
        });
      this.#misses.add(`${text} (${errorMessage(cause)})`);
      return false;
    }
  }

  readonly #hold = async (ms: number): Promise<void> => {
    if (ms > 0)
      await systemClock.sleep(ms, { signal: this.#options.signal }).catch(() => undefined);
  };
}

export function asClusterError(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  return new ClusterError('E_FAILED', errorMessage(error), { cause: error });
}
