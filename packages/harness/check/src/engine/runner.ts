// Runs rounds of faults against a target. Each round starts on a target that is ready, is aimed by role, and is
// verified once the target has recovered.
import { ClusterError, errorMessage, formatSeconds, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import type { Gap } from '../report/facts.js';
import { isProgress, listEndedSince, nameRequests } from '../workload/traffic.js';
import { hold, startTimeLimit } from '../workload/waits.js';
import { Coverage, nameRound } from './coverage.js';
import type { Miss } from './coverage.js';
import { narrowLayout, resolveRoles, usesRoles } from './layout.js';
import { startStep } from './progress.js';
import { RoundExecution, writeGapMsMax } from './round.js';
import { describeRounds, describeSituation, endsProcesses } from './schedule.js';
import type { Round, Schedule } from './schedule.js';
import type { Target } from './target.js';

/** An asynchronous source can choose each round by the outcome of the previous ones. */
export type RoundSource = Iterable<Round> | AsyncIterable<Round>;

export type RoundPlan<Rounds extends RoundSource = Iterable<Round>> = {
  /** These rounds run in full, however slow the host is. */
  readonly first: Rounds;
  /** Further rounds, which run until the time is up. */
  readonly later?: Rounds;
  /**
   * The rounds, by `nameRound`, and the kinds of faults that are gaps unless the run injects them. A plan may change
   * this list during the run.
   */
  readonly expected?: readonly string[];
  /** What the plan itself leaves out. */
  readonly gaps?: readonly Gap[];
  readonly isReplay?: boolean;
  /** When the clients began. If set, a round waits until a restarted program has run for as long as before the first fault. */
  readonly servingSince?: number;
};

export type RunnerOptions = {
  readonly seed: number;
  readonly timeMs: number;
  readonly onProgress?: ((step: Step) => void) | undefined;
  /** Heals the current faults, and ends the run. */
  readonly signal?: AbortSignal | undefined;
};

/** From a round's first injection until the target had recovered, in the time of `systemClock.now()`. */
export type Period = {
  readonly from: number;
  readonly to: number;
  /** When the healing of the round's remaining faults began. */
  readonly healingAt?: number;
};

export type RoundsRun = {
  /** Replays this run. A round that aims at a situation is saved whole, even if it ended early. */
  readonly schedule: Schedule;
  /**
   * What each round of `schedule` really injected, on which nodes and for how long. A round has its `name` only if
   * that situation arose.
   */
  readonly injected: readonly Round[];
  /** The situations that arose, and the steps that reached theirs. */
  readonly situations: readonly string[];
  /** Whether a round may have missed the primary, because none was known and the nodes took turns. */
  readonly tookTurns: boolean;
  /** Whether the verification of the last round confirmed an anomaly. */
  readonly hasAnomaly: boolean;
  /** When each round of `schedule` ran. */
  readonly periods: readonly Period[];
  /** How often each kind of fault and each step was injected. */
  readonly faults: Readonly<Record<string, number>>;
  /** What the plan left out, and what was planned but had no effect. */
  readonly gaps: readonly Gap[];
  /** Describes each file that was corrupted. */
  readonly damage: readonly string[];
  /** When the last fault had been healed, in the time of `periods`, or -Infinity without a fault. */
  readonly healedAt: number;
  /** What ended the run early. Its code is E_TIMEOUT only if the target did not recover. */
  readonly runError: ClusterError | undefined;
};

/** No round starts with less time left than this. */
export const holdMsMin = 300;
/** The requests before the first fault take up to a minute at a low rate, which is too long for a rest after each restart. */
export const warmUpMsMax = 10_000;
/** The reason of the gaps for the faults that a longer run would have injected. */
export const tooShortReason = 'the run was too short';

/** Why a run has not reached an expected round. */
const endings = {
  failed: { kind: 'left-out', reason: 'the run ended early' },
  timed: { kind: 'out-of-time', reason: tooShortReason },
  complete: { kind: 'missed', reason: 'the check never injected it' },
} as const;
const guessGap: Gap = {
  kind: 'limit',
  subject: 'faults aimed at the primary',
  reason: 'no primary was known, so the nodes took turns',
};
const replayGap: Gap = {
  kind: 'left-out',
  subject: 'all other faults',
  reason: 'the run replayed a schedule',
};

export function planReplay({ rounds }: Schedule): RoundPlan {
  return { first: rounds, isReplay: true };
}

export function planWithoutFaults(timeMs: number): RoundPlan {
  return { first: [{ restMs: 0, holdMs: timeMs, faults: [] }] };
}

/** The target's clients must be running. Errors are returned in the result, not thrown. */
export function runRounds(
  target: Target,
  plan: RoundPlan<RoundSource>,
  options: RunnerOptions,
): Promise<RoundsRun> {
  return new Runner(target, plan, options).run();
}

/** Returns a text such as "round 2 (isolated-primary): partition w1 -x- the others for 9 s". */
export function describeLastRound({ injected }: Pick<RoundsRun, 'injected'>): string | undefined {
  const round = injected.at(-1);
  return (
    round &&
    `round ${injected.length}${round.name === undefined ? '' : ` (${round.name})`}: ${describeRounds([round])}`
  );
}

/** A round as it is saved, and as it happened. */
type RoundRecord = {
  saved: Round;
  injected: Round;
  readonly period: { readonly from: number; to: number; healingAt?: number };
};

type RoundResult = {
  readonly text: string;
  readonly isComplete: boolean;
  readonly miss: Miss | undefined;
};

class Runner {
  readonly #target: Target;
  readonly #plan: RoundPlan<RoundSource>;
  readonly #options: RunnerOptions;
  readonly #deadline: number;
  readonly #records: RoundRecord[] = [];
  readonly #coverage = new Coverage(() => this.#plan.expected ?? []);
  /** How often each situation has had to choose among several nodes for the role of the primary. */
  readonly #turns = new Map<string | undefined, number>();
  readonly #gaps: Gap[] = [];
  readonly #damage: string[] = [];
  #healedAt = -Infinity;
  #hasAnomaly = false;
  #hasGuessed = false;

  constructor(target: Target, plan: RoundPlan<RoundSource>, options: RunnerOptions) {
    this.#target = target;
    this.#plan = plan;
    this.#options = options;
    this.#deadline = systemClock.now() + options.timeMs;
  }

  async run(): Promise<RoundsRun> {
    const runError = await this.#runPlan().then(() => undefined, asClusterError);
    const injected = this.#records.map((record) => record.injected);
    const faults: Record<string, number> = {};
    for (const name of injected.flatMap(
      (round) => round.step ?? round.faults.map(({ kind }) => kind),
    ))
      faults[name] = (faults[name] ?? 0) + 1;
    return {
      schedule: { version: 1, rounds: this.#records.map(({ saved }) => saved) },
      injected,
      periods: this.#records.map(({ period }) => period),
      faults,
      situations: [...this.#coverage.situations],
      tookTurns: this.#hasGuessed,
      hasAnomaly: this.#hasAnomaly,
      gaps: this.#listGaps(runError),
      damage: this.#damage,
      healedAt: this.#healedAt,
      runError,
    };
  }

  #listGaps(runError: ClusterError | undefined): readonly Gap[] {
    const { later, gaps = [], isReplay = false } = this.#plan;
    // The verdict names a step that has found a failure, even if the step did not reach its situation.
    const lastStep = this.#records.at(-1)?.injected.step;
    if (lastStep !== undefined && (this.#hasAnomaly || runError?.code === 'E_TIMEOUT'))
      this.#coverage.cover(lastStep);
    const hasEndedEarly = runError !== undefined || this.#isOver();
    const ending = hasEndedEarly ? 'failed' : later === undefined ? 'complete' : 'timed';
    return [
      ...this.#gaps,
      ...this.#coverage.listGaps(endings[ending]),
      ...(this.#hasGuessed ? [guessGap] : []),
      ...(isReplay ? [replayGap] : gaps),
    ];
  }

  #isOver(): boolean {
    return this.#hasAnomaly || this.#options.signal?.aborted === true;
  }

  async #runPlan(): Promise<void> {
    const { signal } = this.#options;
    for await (const round of this.#plan.first) {
      await this.#runRound(this.#withWarmUp(round), signal);
      if (this.#isOver()) return;
    }
    using limit = startTimeLimit(Math.max(0, this.#deadline - systemClock.now()), signal);
    for await (const next of this.#plan.later ?? []) {
      if (this.#isOver()) return;
      const round = this.#withWarmUp(next);
      const remainingMs = Math.round(this.#deadline - systemClock.now() - round.restMs);
      if (remainingMs < holdMsMin) {
        await hold(remainingMs + round.restMs, signal);
        return;
      }
      // The length of a situation is not known in advance, so the deadline has to interrupt it.
      if (round.name !== undefined) await this.#runRound(round, limit.signal);
      else if (round.holdMs <= remainingMs) await this.#runRound(round, signal);
      else await this.#runRound({ ...round, holdMs: remainingMs }, signal, 'shortened');
    }
  }

  /** A program that has just restarted has empty caches and few connections, so a fault would find little to break. */
  #withWarmUp(round: Round): Round {
    const { servingSince } = this.#plan;
    const [first, last] = [this.#records[0], this.#records.at(-1)];
    if (servingSince === undefined || first === undefined || last === undefined) return round;
    const hasRestarted =
      last.injected.faults.some(endsProcesses) || this.#target.hasExitedSince?.(last.period.from);
    const { steadySince = last.period.to } = this.#target;
    const warmAt = steadySince + Math.min(warmUpMsMax, first.period.from - servingSince);
    const restMs = hasRestarted === true ? Math.ceil(warmAt - systemClock.now()) : 0;
    return restMs > round.restMs ? { ...round, restMs } : round;
  }

  async #runRound(
    plan: Round,
    signal: AbortSignal | undefined,
    attempt: 'first' | 'repeated' | 'shortened' = 'first',
  ): Promise<void> {
    const target = this.#target;
    const { layout, clients } = target;
    const isCanceled = (): boolean => this.#isOver() || signal?.aborted === true;
    if (!isCanceled())
      await Promise.all([hold(plan.restMs, signal), target.confirmRecovery?.(plan)]);
    if (isCanceled()) return;
    const situation = describeSituation(plan);
    const label = layout.unit === undefined ? (situation ?? plan.faults[0]?.kind) : undefined;
    const primaryName = layout.unit === undefined ? 'leader' : 'primary';
    const step = startStep(label ?? `round ${this.#records.length + 1}`, this.#options);
    if (!listEndedSince(clients, systemClock.now() - writeGapMsMax).some(isProgress)) {
      step.update(`waiting for ${nameRequests(clients)}s to resume`);
      await target.waitUntilReady(
        describeRounds(this.#records.slice(-1).map(({ injected }) => injected)),
      );
      this.#hasAnomaly = await target.hasAnomaly();
    }
    const isAimed = usesRoles(plan, layout);
    if (isAimed) step.update(`looking for the ${primaryName}`);
    const { targets: replicas } = narrowLayout(layout, plan.group);
    const primaries = isAimed ? await target.findPrimaries(replicas) : [];
    if (isCanceled()) {
      step.finish('skipped, because the run has ended', 'inconclusive');
      return;
    }
    const isGuess = isAimed && primaries.length === 0;
    const primary = isAimed ? this.#takeTurn(situation, isGuess ? replicas : primaries) : undefined;
    const round = isAimed ? resolveRoles(plan, layout, primary, primaries) : plan;
    const period = { from: systemClock.now(), to: Infinity };
    const record = { saved: isGuess ? round : plan, injected: round, period };
    this.#records.push(record);

    const { text, isComplete, miss } = await this.#execute(round, record, step.update, signal);
    // A takeover does not confirm a guess, because writes also move when a synchronous replica is replaced.
    this.#hasGuessed ||= isGuess && target.hasNoPrimary !== true;
    if (miss !== undefined) this.#coverage.addMiss(plan, miss);
    else if (isComplete && attempt !== 'shortened') this.#coverage.addRound(plan);

    const healedAt = systemClock.now();
    step.update('waiting for the recovery');
    await target.waitUntilReady(describeRounds([record.injected]));
    period.to = systemClock.now();
    step.update('verifying the history');
    this.#hasAnomaly = await target.hasAnomaly(step.update);
    const notes = [
      label === undefined ? situation : undefined,
      isGuess ? undefined : primary && `${primaryName} ${primary}`,
      text,
      miss && `not covered: ${miss.reason}`,
      this.#hasAnomaly
        ? 'found an anomaly'
        : `recovered ${formatSeconds(period.to - healedAt)} later`,
    ];
    step.finish(
      notes.filter((note) => note !== undefined).join(' · '),
      this.#hasAnomaly ? 'failed' : undefined,
    );
    // A random round that has found nothing to hit is no better than the next one.
    const isNeeded = miss?.kinds === undefined || this.#coverage.isNeeded(nameRound(plan));
    if (miss?.isRepeatable === true && attempt === 'first' && isNeeded)
      await this.#runRound(this.#withWarmUp(plan), signal, 'repeated');
  }

  /** Injects and heals the round's faults, and updates its record even if that fails. */
  async #execute(
    round: Round,
    record: RoundRecord,
    onProgress: (progress: string) => void,
    signal: AbortSignal | undefined,
  ): Promise<RoundResult> {
    const { layout, clients, control, steps } = this.#target;
    const step = round.step === undefined ? undefined : steps?.[round.step];
    if (step !== undefined) {
      onProgress('running');
      const { text, missed } = await step(round, {
        deadline: this.#deadline,
        hold: (ms) => hold(ms, signal),
      });
      return {
        text,
        isComplete: true,
        miss: missed === undefined ? undefined : { reason: missed, isRepeatable: true },
      };
    }
    if (control === undefined) {
      onProgress('running without faults');
      await hold(round.holdMs, signal);
      return { text: describeRounds([]), isComplete: false, miss: undefined };
    }
    const { isReplay = false } = this.#plan;
    const execution = new RoundExecution(round, {
      layout,
      clients,
      control,
      seed: this.#options.seed,
      isReplay,
      onProgress,
      signal,
    });
    let heldUntil: number;
    try {
      await execution.run();
    } finally {
      const { injected, elapsedMs } = execution;
      const faults = [...injected.values()];
      const { name: _name, ...unnamed } = round;
      const hasArisen = execution.isComplete && execution.miss === undefined;
      record.injected = { ...(hasArisen ? round : unnamed), holdMs: elapsedMs, faults };
      if (round.name === undefined && !isReplay)
        record.saved = {
          ...record.saved,
          faults: record.saved.faults.filter((_, i) => injected.has(i)),
        };
      for (const { kind } of faults) this.#coverage.cover(kind);
      this.#gaps.push(...execution.gaps);
      this.#damage.push(...execution.damage);
      heldUntil = systemClock.now();
      record.period.healingAt = heldUntil;
      onProgress('waiting for the faults to heal');
      await execution.heal();
      if (faults.length > 0) this.#healedAt = systemClock.now();
    }
    const text = `${describeRounds([record.injected])} · healed in ${formatSeconds(systemClock.now() - heldUntil)}`;
    return { text, isComplete: execution.isComplete, miss: execution.miss };
  }

  /** Returns the node that stands for the primary. Each situation goes through all `candidates`. */
  #takeTurn(situation: string | undefined, candidates: readonly string[]): string | undefined {
    if (candidates.length === 1) return candidates[0];
    const turn = this.#turns.get(situation) ?? 0;
    this.#turns.set(situation, turn + 1);
    return candidates[(this.#options.seed + turn) % candidates.length];
  }
}

export function asClusterError(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  return new ClusterError('E_FAILED', errorMessage(error), { cause: error });
}
