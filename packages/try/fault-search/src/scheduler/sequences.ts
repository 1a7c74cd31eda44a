// Schedules the tests of a sequence (see `Test.sequence`). A process makes one pass through a sequence, so each pass
// gives one run to every test that needs one.
import type { Test } from '../runners/runner.js';
import type { RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';
import { switchesBatch } from './costs.js';
import type { RunningBatch } from './costs.js';
import { createBaselineSpec } from './run-specs.js';

export type BatchMember = RunSpec & { readonly test: Test };

/** Returns the test's sequence, unless the test has left its batch. */
export function getSequence({ test, isolated }: TestState): Test['sequence'] {
  return isolated === undefined ? undefined : test?.sequence;
}

/**
 * Returns the run that a test needs next, if any. `due` only accepts a run that is worth its time now. `new` also
 * accepts the first baseline of a test, and `any` also accepts a fault with a low priority.
 */
type SelectRun = (state: TestState, accepts: 'due' | 'new' | 'any') => RunSpec | undefined;

export class PassPlanner {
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

  /** Returns the next run of the pass that the running process is in the middle of. */
  continue(): RunSpec | undefined {
    const batch = this.#runningBatch;
    const tests = batch?.sequence === undefined ? [] : this.#listTests(batch.sequence, batch);
    // The process cannot skip a test, so the tests before one that is due might as well get a useful run.
    return this.#selectFirst(tests, 'due') && this.#selectFirst(tests, 'any');
  }

  /** Returns `best`, or a run of an earlier test of its sequence, because the process cannot return to that test. */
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

  /** Without a `batch`, a new process starts, which can run every test of the sequence. */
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
 * Selects the tests for a new process that first runs `target`. Each comes with its run without a fault, which the
 * process makes if it has to pass the test on the way to a later one.
 *
 * A test without pending runs is left out of its sequence, unless it runs a hook that the sequence shares. That hook
 * would otherwise move into another test, whose runs would then differ from its baselines.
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
