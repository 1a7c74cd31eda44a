// Schedules the tests of a sequence, such as Ginkgo's Ordered container (see `Test.sequence`). A process can run
// these tests only once and in order, which is called a pass. Each pass therefore makes one run for every test
// that still needs runs.
import type { Test } from '../runners/runner.js';
import type { RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';
import { switchesBatch } from './costs.js';
import type { RunningBatch } from './costs.js';
import { createBaselineSpec } from './run-specs.js';

export type BatchMember = RunSpec & { readonly test: Test };

/** Returns the sequence that the test belongs to. Returns undefined if it has none, or no longer runs in a batch. */
export function getSequence({ test, isolated }: TestState): Test['sequence'] {
  return isolated === undefined ? undefined : test?.sequence;
}

/**
 * Returns the run that a test needs next, if any. `accepts` says which runs qualify. `due` only accepts the runs
 * that currently have priority. `new` also accepts a test's first baseline run, and `any` also accepts a fault
 * with a low priority.
 */
type SelectRun = (state: TestState, accepts: 'due' | 'new' | 'any') => RunSpec | undefined;

export class SequencePlanner {
  readonly #tests: readonly TestState[];
  readonly #runningBatch: RunningBatch | undefined;
  readonly #selectRun: SelectRun;

  constructor(
    { tests }: SearchState,
    runningBatch: RunningBatch | undefined,
    selectRun: SelectRun,
  ) {
    this.#tests = tests;
    this.#runningBatch = runningBatch;
    this.#selectRun = selectRun;
  }

  /**
   * If the running process has started a sequence, returns the next run to make in that sequence, if any is
   * needed.
   */
  continue(): RunSpec | undefined {
    const batch = this.#runningBatch;
    const tests = batch?.sequence === undefined ? [] : this.#listTests(batch.sequence, batch);
    // Continue the sequence only if a remaining test needs a run that has priority (`due`). Then return the first
    // useful run of any priority, because the process cannot skip the earlier tests anyway.
    return this.#selectFirst(tests, 'due') && this.#selectFirst(tests, 'any');
  }

  /**
   * Returns the run to make first, given that the scheduler prefers `best`. If an earlier test of the same
   * sequence also needs a run, that run is returned instead, because the process cannot go back to an earlier
   * test.
   */
  begin(best: RunSpec | undefined): RunSpec | undefined {
    const test = best?.isBatched === true ? best.test : undefined;
    if (best === undefined || test?.sequence === undefined) return best;
    const batch = this.#runningBatch?.canRun(test) === true ? this.#runningBatch : undefined;
    const tests = this.#listTests(test.sequence, batch);
    const index = tests.findIndex((state) => state.test?.id === test.id);
    return (
      this.#selectFirst(tests.slice(0, index), best.purpose === 'baseline' ? 'new' : 'due') ?? best
    );
  }

  /**
   * Returns the tests of the sequence that the process `batch` can still run. If `batch` is undefined, a new
   * process will start, so all tests of the sequence are returned.
   */
  #listTests(sequence: symbol, batch: RunningBatch | undefined): readonly TestState[] {
    return this.#tests.filter(
      (state) => getSequence(state) === sequence && !(batch && switchesBatch(state, batch)),
    );
  }

  #selectFirst(
    tests: readonly TestState[],
    accepts: Parameters<SelectRun>[1],
  ): RunSpec | undefined {
    for (const state of tests) {
      const spec = this.#selectRun(state, accepts);
      if (spec !== undefined) return spec;
    }
    return undefined;
  }
}

/**
 * Selects the tests for a new batch process, which is started in order to run `target`. Returns a baseline run
 * for each test. The process makes that run if it has to get past the test to reach a later test of the same
 * sequence.
 *
 * A test without pending runs is left out of its sequence, unless it runs a hook that the sequence shares, such
 * as BeforeAll. That hook would otherwise move into another test, whose runs would then differ from its
 * baselines.
 */
export function selectBatchMembers(search: SearchState, target: Test): readonly BatchMember[] {
  const withFaults = new Set(search.candidates.map(({ state }) => state));
  const withHooks = new Set(
    search.log.flatMap(({ spec, run }) =>
      spec.isBatched === true && run.result?.hasSharedHook === true ? [spec.test?.id] : [],
    ),
  );
  const targetIndex = search.tests.findIndex(({ test }) => test?.id === target.id);
  return search.tests.flatMap((state, index) => {
    const { test, isolated, needsBaseline, trials } = state;
    if (test === undefined || test.batch !== target.batch) return [];
    const hasRunsLeft = needsBaseline || withFaults.has(state) || trials.some(({ next }) => next);
    const isSkipped = test.sequence === target.sequence && index < targetIndex;
    const isMember =
      index === targetIndex ||
      (isolated !== undefined &&
        (test.sequence === undefined || withHooks.has(test.id) || (hasRunsLeft && !isSkipped)));
    return isMember ? [{ ...createBaselineSpec(search, state), test }] : [];
  });
}
