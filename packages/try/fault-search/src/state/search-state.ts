// Derives the state of a whole search from its log.
import type { Test } from '../runners/runner.js';
import { selectTest } from '../runs/select-test.js';
import { collectBacklog } from './backlog.js';
import type { Backlog } from './backlog.js';
import {
  areBatchesUseful,
  combineStates,
  isIsolated,
  isUsableBatchedRun,
} from './batched-tests.js';
import { createCache } from './cache.js';
import type { RunLog } from './run-log.js';
import type { SearchSettings } from './settings.js';
import { hasPassed, readHistory, usesFixedAddress } from './test-history.js';
import type { TestHistory } from './test-history.js';
import { deriveTestState } from './test-state.js';
import type { TestState } from './test-state.js';

export type SearchState = Backlog & {
  readonly settings: SearchSettings;
  readonly log: RunLog;
  /** The tests in the runner's order. Once a run has shown that a test has subtests, they replace it. */
  readonly tests: readonly TestState[];
  /** Whether a test has used a fixed address, so that runs must not overlap. */
  readonly isSerial: boolean;
};

/** A test and its parent. The parent is run instead if the test only passes together with its siblings. */
type Unit = { readonly test: Test | undefined; readonly parent: Test | undefined };

const emptyHistory = readHistory([]);
const cachedHistory = createCache<TestHistory>();
const cachedTestState = createCache<TestState>();

/** Computes the state of a search. Throws ClusterError E_USAGE if `--test` names a subtest that does not exist. */
export function deriveState(settings: SearchSettings, log: RunLog): SearchState {
  const entriesByTest = Map.groupBy(log, ({ spec }) => spec.test?.id);
  const getHistory = (test: Test | undefined, entryFilter = isIsolated): TestHistory => {
    const entries = (entriesByTest.get(test?.id) ?? []).filter(entryFilter);
    const last = entries.at(-1);
    if (last === undefined) return emptyHistory;
    return cachedHistory(last, entries, () => readHistory(entries));
  };
  const units = settings.tests.flatMap((test) =>
    expandSubtests({ test, parent: test?.parent }, getHistory, settings.selectedTest),
  );
  const testCount = units.length;
  // Do not use batches if the shards divide the faults among them. Request names must then be the same on every
  // machine, and that requires a separate process for each run.
  const startsBatches = settings.ownsFault === undefined && areBatchesUseful(log);
  const getState = (test: Test | undefined): TestState => {
    const derive = (history: TestHistory): TestState =>
      cachedTestState(
        history === emptyHistory ? (test ?? settings) : history,
        history === emptyHistory ? [] : [testCount, settings],
        () => deriveTestState(test, history, testCount, settings),
      );
    const isolated = derive(getHistory(test));
    const entries = entriesByTest.get(test?.id) ?? [];
    const isBatched = entries[0] ? !isIsolated(entries[0]) : startsBatches && !!test?.batch;
    if (!isBatched) return isolated;
    return combineStates(derive(getHistory(test, isUsableBatchedRun)), isolated, entries);
  };
  const tests = restoreParents(units, getState);
  const isSerial = log.some(({ run }) => usesFixedAddress(run));
  return { settings, log, tests, isSerial, ...collectBacklog(tests, settings) };
}

function expandSubtests(
  unit: Unit,
  getHistory: (test: Test) => TestHistory,
  selectedId: string | undefined,
): readonly Unit[] {
  const { test } = unit;
  const run =
    test === undefined || test.id === selectedId ? undefined : getHistory(test).baselines[0];
  if (run === undefined) return [unit];
  const subtests = (run.result?.subtests ?? []).filter(({ id }) => id !== test?.id);
  if (subtests.length === 0 && (selectedId === undefined || !hasPassed(run))) return [unit];
  const parent = selectedId === undefined && hasPassed(run) ? test : undefined;
  return (selectedId === undefined ? subtests : [selectTest(selectedId, subtests)]).flatMap(
    (subtest) => expandSubtests({ test: subtest, parent }, getHistory, selectedId),
  );
}

/**
 * Returns the states of the tests, and adds the parent of each test that fails when run alone. Such a test then
 * gets its faults in runs of the parent.
 */
function restoreParents(
  units: readonly Unit[],
  getState: (test: Test | undefined) => TestState,
): readonly TestState[] {
  const states = units.map(({ test, parent }) => ({ test, parent, state: getState(test) }));
  const failed = states.filter(
    ({ parent, state }) => parent && state.exclusion?.reason === 'fails-alone',
  );
  const failedByParent = Map.groupBy(failed, ({ parent }) => parent);
  // Once two tests with the same parent have failed alone, drop their siblings that have not run yet. These tests
  // are known to depend on each other, so the rest would fail too, perhaps only after a long timeout.
  const remaining = states.filter(
    ({ test, state }) =>
      state.baselines.length > 0 || (failedByParent.get(test?.parent)?.length ?? 0) < 2,
  );
  return [...remaining.map(({ state }) => state), ...[...failedByParent.keys()].map(getState)];
}
