// Searches for the smallest part of a failing schedule that fails in the same way. A rerun takes about a
// minute, so the search tries the likeliest candidates first. It confirms each result before it reduces
// further, and never trades reliability for size.
import { startTimeLimit } from '../workload/waits.js';
import { longHoldMs } from './round.js';
import type { RoundsRun } from './runner.js';
import { isInstant } from './schedule.js';
import type { Round } from './schedule.js';

/** An undecided rerun shows neither that its rounds cause the anomaly, nor that they do not. */
type RerunResult<Evidence> = { readonly evidence: Evidence } | 'absent' | 'undecided';

export type FailedRun = Pick<RoundsRun, 'schedule' | 'injected' | 'periods'> & {
  /** When the anomaly occurred, in the time of `periods`. If undefined, the last round is suspected. */
  readonly anomalyAt: number | undefined;
  /** Set if the target had recovered fully before the last round, so that earlier ones are unlikely to matter. */
  readonly isLastRoundSuspected?: boolean | undefined;
};

export type ShrinkOptions<Evidence> = FailedRun & {
  readonly budgetMs: number;
  /** Runs the rounds on a new target. Rejecting ends the search. `signal` aborts when the budget is spent. */
  readonly rerun: (rounds: readonly Round[], signal: AbortSignal) => Promise<RerunResult<Evidence>>;
  readonly signal: AbortSignal;
};

type Reproduction<Evidence> = {
  readonly rounds: readonly Round[];
  readonly evidence: Evidence;
  /** How many reruns of these rounds were decided, and how many of those showed the anomaly. */
  readonly reruns: number;
  readonly failures: number;
};

export type ShrinkResult<Evidence> = {
  /** Undefined if no rerun showed the anomaly. */
  readonly smallest: Reproduction<Evidence> | undefined;
  /** The number of decided reruns of all candidates. */
  readonly reruns: number;
  /** The number of candidates that could be the result, but whose reruns were undecided. */
  readonly undecided: number;
  /** Whether the budget kept a candidate from being tried or confirmed. */
  readonly isOutOfTime: boolean;
  /** Set if `smallest` has failed only in reruns with a shorter wait. */
  readonly isUnconfirmed?: boolean;
  /** The error or the interruption that ended the search. */
  readonly error?: unknown;
};

type Candidate<Evidence> = {
  readonly rounds: readonly Round[];
  evidence?: Evidence;
  reruns: number;
  failures: number;
  undecidedReruns: number;
};

const rerunsPerResult = 3;
const undecidedRerunsMax = 2;
/** Shortening a shorter hold is not worth its reruns. */
const reducibleHoldMsMin = 4_000;

export async function shrinkSchedule<Evidence>(
  options: ShrinkOptions<Evidence>,
): Promise<ShrinkResult<Evidence>> {
  using budget = startTimeLimit(options.budgetMs, options.signal);
  const search = new Search({ ...options, signal: budget.signal });
  try {
    await search.run();
    return { ...search.result, isOutOfTime: false };
  } catch (error) {
    const isOutOfTime = budget.isTimeUp();
    return { ...search.result, isOutOfTime, ...(!isOutOfTime && { error }) };
  }
}

class Search<Evidence> {
  readonly #options: ShrinkOptions<Evidence>;
  /** By the JSON of their rounds. */
  readonly #candidates = new Map<string, Candidate<Evidence>>();
  readonly #undecided = new Set<Candidate<Evidence>>();
  #best: Candidate<Evidence> | undefined;
  #reruns = 0;

  constructor(options: ShrinkOptions<Evidence>) {
    this.#options = options;
  }

  get result(): Omit<ShrinkResult<Evidence>, 'isOutOfTime'> {
    const best = this.#best;
    const smallest =
      best?.evidence === undefined ? undefined : { ...best, evidence: best.evidence };
    return { smallest, reruns: this.#reruns, undecided: this.#undecided.size };
  }

  async run(): Promise<void> {
    const { isLastRoundSuspected = false } = this.#options;
    const ranking = rankRounds(this.#options);
    // A wait in vain takes most of a rerun's time, so the search starts without it.
    const [shortened] = ranking
      .slice(0, 1)
      .filter((round) => this.#hasWaitedInVain(round))
      .flatMap((round) => this.#listWithShorterHolds([round]));
    if (shortened !== undefined) await this.#try(shortened, 1, 1);
    for (const [i, rounds] of listSuspects(this.#options.schedule.rounds, ranking).entries()) {
      if ((this.#best?.failures ?? 0) >= (isLastRoundSuspected ? 1 : rerunsPerResult)) break;
      // The nearest round gets further attempts, because a failure may depend on timing.
      const attempts = i > 0 ? 1 : isLastRoundSuspected ? rerunsPerResult : 2;
      await this.#try(rounds, (this.#best?.failures ?? 0) + 1, attempts);
    }
    for (const candidate of this.#undecided)
      if (this.#best !== undefined && candidate !== this.#best) this.#undecided.delete(candidate);
    await this.#reduceWith((rounds) => [
      ...listWithFewerFaults(rounds, ranking),
      ...listWithFewerNodes(rounds),
    ]);
    // The holds come last, because a hold that is just long enough would make further reductions unreliable.
    await this.#reduceWith((rounds) => this.#listWithShorterHolds(rounds));
  }

  async #reduceWith(
    listSmaller: (rounds: readonly Round[]) => readonly (readonly Round[])[],
  ): Promise<void> {
    while (
      this.#best !== undefined &&
      (await this.#reduce(this.#best.failures, listSmaller(this.#best.rounds)))
    );
  }

  /** Returns whether one of the smaller `schedules` fails as reliably, and makes it the result. */
  async #reduce(failures: number, schedules: readonly (readonly Round[])[]): Promise<boolean> {
    for (const smaller of schedules) {
      if (!(await this.#try(smaller, failures, 1))) continue;
      // The undecided candidates were parts of the previous result.
      this.#undecided.clear();
      return true;
    }
    return false;
  }

  /** Whether the round's only fault lasted so long because no takeover was seen. */
  #hasWaitedInVain(round: Round): boolean {
    const { schedule, injected } = this.#options;
    const [fault, other] = round.faults;
    const { holdMs = 0 } = injected[schedule.rounds.indexOf(round)] ?? {};
    return (
      other === undefined &&
      fault?.until === 'replaced' &&
      fault.healAtMs === undefined &&
      holdMs === fault.atMs + longHoldMs
    );
  }

  /** Cuts the time after the last change of one round to a quarter, or else to a half. */
  #listWithShorterHolds(rounds: readonly Round[]): readonly (readonly Round[])[] {
    return rounds.flatMap((original, i) => {
      const round = this.#hasWaitedInVain(original) ? withFixedHold(original) : original;
      const { faults, holdMs } = round;
      const changedAtMs = Math.max(...faults.map(({ atMs, healAtMs = atMs }) => healAtMs));
      const tailMs = holdMs - changedAtMs;
      if (faults.every(isInstant) || tailMs < reducibleHoldMsMin) return [];
      return [4, 2].map((divisor) =>
        rounds.with(i, {
          ...withFaults(round, faults),
          holdMs: changedAtMs + Math.round(tailMs / divisor / 1_000) * 1_000,
        }),
      );
    });
  }

  /**
   * Makes `rounds` the result if they fail `failuresMin` times. Gives up as soon as that is impossible, or after
   * `attempts` reruns without any failure.
   */
  async #try(rounds: readonly Round[], failuresMin: number, attempts: number): Promise<boolean> {
    const untried = { rounds, reruns: 0, failures: 0, undecidedReruns: 0 };
    const candidate = this.#candidates.getOrInsert(JSON.stringify(rounds), untried);
    while (
      candidate.reruns < (candidate.failures === 0 ? attempts : rerunsPerResult) &&
      candidate.failures + rerunsPerResult - candidate.reruns >= failuresMin
    ) {
      if (candidate.undecidedReruns === undecidedRerunsMax) {
        this.#undecided.add(candidate);
        return false;
      }
      await this.#rerun(candidate);
      // The time may run out before the confirmation, and any reproduction is better than none.
      if (candidate.failures > 0) this.#best ??= candidate;
    }
    // Compare the rates too, because the current result may have fewer decided reruns.
    const { failures, reruns } = this.#best ?? candidate;
    if (
      candidate.failures < failuresMin ||
      candidate.failures * reruns < failures * candidate.reruns
    )
      return false;
    this.#best = candidate;
    return true;
  }

  async #rerun(candidate: Candidate<Evidence>): Promise<void> {
    const { rerun, signal } = this.#options;
    signal.throwIfAborted();
    const result = await rerun(candidate.rounds, signal);
    // Discard the result after an abort, because a rerun that was cut short proves nothing.
    signal.throwIfAborted();
    if (result === 'undecided') {
      candidate.undecidedReruns += 1;
      return;
    }
    this.#reruns += 1;
    candidate.reruns += 1;
    if (result === 'absent') return;
    candidate.failures += 1;
    candidate.evidence ??= result.evidence;
  }
}

/** Orders the rounds by their distance from the anomaly. If its time is unknown, the last round comes first. */
function rankRounds({ schedule: { rounds }, periods, anomalyAt }: FailedRun): readonly Round[] {
  if (anomalyAt === undefined) return rounds.toReversed();
  const distances = periods.map(({ from, to }) => Math.max(0, from - anomalyAt, anomalyAt - to));
  const distance = (round: Round): number => distances[rounds.indexOf(round)] ?? 0;
  return rounds.toSorted((a, b) => distance(a) - distance(b));
}

/** Returns the nearest round, the nearest two, the nearest four and so on. */
function listSuspects(
  rounds: readonly Round[],
  ranking: readonly Round[],
): readonly (readonly Round[])[] {
  const suspects = [ranking.slice(0, 1)];
  for (let count = 2; count < 2 * rounds.length; count *= 2)
    suspects.push(rounds.filter((round) => ranking.indexOf(round) < count));
  return suspects;
}

/** Leaves out one round, the farthest from the anomaly first, or else one fault. */
function listWithFewerFaults(
  rounds: readonly Round[],
  ranking: readonly Round[],
): readonly (readonly Round[])[] {
  const farthestFirst = rounds.toSorted((a, b) => ranking.indexOf(b) - ranking.indexOf(a));
  return [
    // Never drop the only remaining round, even if it has no faults, because it sets how long the workload
    // runs.
    ...(rounds.length > 1 ? farthestFirst : []).map((round) =>
      rounds.filter((other) => other !== round),
    ),
    ...rounds.flatMap((round, i) =>
      round.faults.map((_, j) => rounds.with(i, withFaults(round, round.faults.toSpliced(j, 1)))),
    ),
  ];
}

/** Spares one node of one fault. */
function listWithFewerNodes(rounds: readonly Round[]): readonly (readonly Round[])[] {
  return rounds.flatMap((round, i) =>
    round.faults.flatMap((fault, j) =>
      (fault.nodes.length > 1 ? fault.nodes.toReversed() : []).map((spared) => {
        const nodes = fault.nodes.filter((node) => node !== spared);
        return rounds.with(i, withFaults(round, round.faults.with(j, { ...fault, nodes })));
      }),
    ),
  );
}

/** Replaces the wait of the round's only fault by the time that it took. */
function withFixedHold(round: Round): Round {
  const faults = round.faults.map(({ until: _until, ...fault }) => fault);
  return { ...round, faults, holdMs: (faults[0]?.atMs ?? 0) + longHoldMs };
}

/** Drops the round's name, because a part of its faults no longer creates that situation. */
function withFaults({ name: _name, ...round }: Round, faults: Round['faults']): Round {
  return { ...round, faults };
}
