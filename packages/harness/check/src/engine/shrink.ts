// Searches for the smallest part of a failing schedule that fails in the same way. A rerun takes about a
// minute, so the search tries the likeliest candidates first, and keeps time for confirming its result.
import { systemClock } from '@corral/kit';
import type { Period } from './runner.js';
import { hitsNodes } from './schedule.js';
import type { Round } from './schedule.js';

export type ShrinkOptions<Evidence> = {
  readonly rounds: readonly Round[];
  /** When each of `rounds` ran. */
  readonly periods: readonly Period[];
  /** When the anomaly occurred, if that is known. */
  readonly anomalyAt: number | undefined;
  readonly budgetMs: number;
  /**
   * Runs the rounds on a clean target. Returns the evidence if the anomaly occurred again, and undefined if
   * it did not. Rejecting ends the search. `signal` aborts when the budget is spent.
   */
  readonly rerun: (rounds: readonly Round[], signal: AbortSignal) => Promise<Evidence | undefined>;
  readonly signal: AbortSignal;
};

export type Reproduction<Evidence> = {
  readonly rounds: readonly Round[];
  readonly evidence: Evidence;
  /** How often these rounds were rerun, and how many of those reruns showed the anomaly. */
  reruns: number;
  failures: number;
};

export type ShrinkResult<Evidence> = {
  /** Undefined if no rerun showed the anomaly. */
  readonly smallest: Reproduction<Evidence> | undefined;
  /** The number of completed reruns of all candidates. */
  readonly reruns: number;
  /** Whether the budget kept a candidate from being tried or confirmed. */
  readonly isOutOfTime: boolean;
  /** The error or the interruption that ended the search. */
  readonly error?: unknown;
};

const rerunsPerResult = 3;

export async function shrinkSchedule<Evidence>(
  options: ShrinkOptions<Evidence>,
): Promise<ShrinkResult<Evidence>> {
  const budget = new AbortController();
  const timer = systemClock.setTimer(options.budgetMs, () => budget.abort());
  const search = new Search({
    ...options,
    signal: AbortSignal.any([options.signal, budget.signal]),
  });
  try {
    await search.run();
    return search.result;
  } catch (error) {
    return { ...search.result, ...(budget.signal.aborted ? { isOutOfTime: true } : { error }) };
  } finally {
    timer.cancel();
  }
}

class Search<Evidence> {
  readonly #options: ShrinkOptions<Evidence>;
  readonly #deadline: number;
  /** How often each candidate was rerun without the anomaly before it first showed it, by its JSON. */
  readonly #passes = new Map<string, number>();
  #smallest: Reproduction<Evidence> | undefined;
  /** The duration of the last rerun that showed the anomaly. */
  #rerunMs = 0;
  #reruns = 0;
  #isOutOfTime = false;

  constructor(options: ShrinkOptions<Evidence>) {
    this.#options = options;
    this.#deadline = systemClock.now() + options.budgetMs;
  }

  get result(): ShrinkResult<Evidence> {
    return { smallest: this.#smallest, reruns: this.#reruns, isOutOfTime: this.#isOutOfTime };
  }

  async run(): Promise<void> {
    const ranking = rankRounds(this.#options);
    for (const rounds of listSuspects(this.#options.rounds, ranking)) {
      this.#smallest = await this.#reproduce(rounds);
      if (this.#smallest !== undefined) break;
    }
    if (this.#smallest === undefined) return;
    await this.#reduce(
      (rounds) => listWithFewerFaults(rounds, ranking),
      () => true,
    );
    await this.#confirm(this.#smallest);
    // Accept a schedule with fewer nodes only if it reproduces the anomaly at least as often. It is hardly
    // simpler, so it is not worth a less reliable result.
    await this.#reduce(listWithFewerNodes, async (candidate, current) => {
      await this.#confirm(candidate);
      return candidate.failures >= current.failures;
    });
  }

  async #reduce(
    listCandidates: (rounds: readonly Round[]) => readonly (readonly Round[])[],
    isBetter: (
      candidate: Reproduction<Evidence>,
      current: Reproduction<Evidence>,
    ) => boolean | Promise<boolean>,
  ): Promise<void> {
    const current = this.#smallest;
    if (current === undefined) return;
    for (const rounds of listCandidates(current.rounds)) {
      if (this.#passes.has(JSON.stringify(rounds))) continue;
      if (systemClock.now() + rerunsPerResult * this.#rerunMs > this.#deadline) {
        this.#isOutOfTime = true;
        return;
      }
      const candidate = await this.#reproduce(rounds);
      if (candidate === undefined || !(await isBetter(candidate, current))) continue;
      this.#smallest = candidate;
      return this.#reduce(listCandidates, isBetter);
    }
  }

  async #reproduce(rounds: readonly Round[]): Promise<Reproduction<Evidence> | undefined> {
    const key = JSON.stringify(rounds);
    const reruns = (this.#passes.get(key) ?? 0) + 1;
    const evidence = await this.#rerun(rounds);
    if (evidence !== undefined) return { rounds, evidence, reruns, failures: 1 };
    this.#passes.set(key, reruns);
    return undefined;
  }

  async #confirm(reproduction: Reproduction<Evidence>): Promise<void> {
    while (reproduction.reruns < rerunsPerResult) {
      if ((await this.#rerun(reproduction.rounds)) !== undefined) reproduction.failures += 1;
      reproduction.reruns += 1;
    }
  }

  async #rerun(rounds: readonly Round[]): Promise<Evidence | undefined> {
    const { rerun, signal } = this.#options;
    const startedAt = systemClock.now();
    signal.throwIfAborted();
    const evidence = await rerun(rounds, signal);
    // Discard the result after an abort, because a rerun that was cut short proves nothing.
    signal.throwIfAborted();
    this.#reruns += 1;
    if (evidence !== undefined) this.#rerunMs = systemClock.now() - startedAt;
    return evidence;
  }
}

/** Orders the rounds by their distance from the anomaly. If its time is unknown, the last round comes first. */
function rankRounds({ rounds, periods, anomalyAt }: ShrinkOptions<unknown>): readonly Round[] {
  if (anomalyAt === undefined) return rounds.toReversed();
  const distances = periods.map(({ from, to }) => Math.max(0, from - anomalyAt, anomalyAt - to));
  const distance = (round: Round): number => distances[rounds.indexOf(round)] ?? 0;
  return rounds.toSorted((a, b) => distance(a) - distance(b));
}

/** The nearest round gets two attempts, because a failure may depend on which node leads the service. */
function listSuspects(
  rounds: readonly Round[],
  ranking: readonly Round[],
): readonly (readonly Round[])[] {
  const suspects = [ranking.slice(0, 1), ranking.slice(0, 1)];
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

/** Spares the last node of one fault. Sparing another one would rarely differ, because roles change between runs. */
function listWithFewerNodes(rounds: readonly Round[]): readonly (readonly Round[])[] {
  return rounds.flatMap((round, i) =>
    round.faults.flatMap((fault, j) => {
      if (!hitsNodes(fault.kind) || fault.nodes.length === 1) return [];
      const faults = round.faults.with(j, { ...fault, nodes: fault.nodes.slice(0, -1) });
      return [rounds.with(i, withFaults(round, faults))];
    }),
  );
}

/** Drops the round's name, because a part of its faults no longer creates that situation. */
function withFaults({ name: _name, ...round }: Round, faults: Round['faults']): Round {
  return { ...round, faults };
}
