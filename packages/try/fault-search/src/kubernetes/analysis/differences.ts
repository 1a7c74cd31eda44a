// Compares the objects of a faulted run with those of its baseline runs. Anything that also differs
// between the baseline runs is ignored.
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type { Difference } from '../../classifier/outcome.js';
import type { TestRun } from '../../runs/test-run.js';
import { isMinorChange, createHistoryFieldMatcher } from './minor-changes.js';
import { findStableWords, takeSnapshot, unset } from './objects.js';
import type { Fields, ObjectGroup, RecordedRun, Snapshot } from './objects.js';
import { findOmissionReason, observeChanges } from './recorded-changes.js';
import {
  countTestSteps,
  findAmbiguousRequest,
  findCheckTime,
  findMatchingTime,
} from './timeline.js';

export type ObjectDifference = Difference & {
  /** Whether an object was created or deleted too often, which waiting cannot undo. */
  readonly isSurplus: boolean;
};

type GroupDifference = Omit<ObjectDifference, 'object'>;

const emptyGroup: ObjectGroup = {
  kind: '',
  existing: [],
  created: 0,
  deleted: 0,
  peak: 0,
  hasOmittedFields: false,
  hasHadValue: () => false,
};

/**
 * Returns the differences between the objects of a run and those of its baseline runs. The objects are compared at the
 * test's final checks, unless `findTime` returns another time. An empty list means that everything was compared, and
 * nothing differs. Baseline runs whose objects are unknown are left out, which cannot hide a difference.
 */
export function findDifferences(
  run: TestRun,
  baselines: readonly TestRun[],
  { findTime = findCheckTime, observe = observeObjects } = {},
): Observation<readonly ObjectDifference[]> {
  const actual = observe(run);
  if (actual.kind === 'missing') return actual;
  const observations = baselines.map(observe);
  const comparable = observations.flatMap((baseline) =>
    baseline.kind === 'present' ? baseline.value : [],
  );
  const unpaused = comparable.filter((baseline) => baseline.run.pause === undefined);
  if (unpaused.length === 0) {
    const missing = observations.filter((baseline) => baseline.kind === 'missing');
    const cause =
      missing.find(({ isTransient }) => isTransient) ??
      missing[0] ??
      notObserved('the test has not passed');
    return { ...cause, reason: `without the fault, ${cause.reason}` };
  }
  const stableWords = findStableWords(unpaused);
  const compareWith = (expected: readonly RecordedRun[]): readonly ObjectDifference[] =>
    compareRuns(actual.value, expected, stableWords, findTime);
  const steps = countTestSteps(run);
  // Pausing a test gives the operator time to do more work, even without a fault. So compare the run separately
  // with each baseline run that was paused at the same step. Drop a difference if one of those runs reached the
  // same state.
  const comparisons = comparable
    .filter((paused) => paused.run.pause?.afterWrites === steps)
    .filter((paused) => countTestSteps(paused.run) >= steps)
    .map((paused) => compareWith([paused]));
  const differences = compareWith(unpaused).filter((difference) =>
    comparisons.every((others) => includesDifference(others, difference)),
  );
  const reason = differences.length > 0 ? undefined : findOmissionReason([run, ...baselines]);
  return reason === undefined ? observed(differences) : notObserved(reason);
}

/**
 * Returns the run together with its recorded object changes. The result is `missing` if the changes were not
 * recorded, or do not reliably show the state of the objects at the test's final checks.
 */
export function observeObjects(run: TestRun): Observation<RecordedRun> {
  const recorded = observeRecording(run);
  if (recorded.kind === 'missing' || findAmbiguousRequest(run) === undefined) return recorded;
  const reason = 'a request at the final checks may have come from either the test or the operator';
  return { ...notObserved(reason), isTransient: true };
}

/**
 * Whether the objects differ from those of the baseline runs, assuming that the proxy has correctly guessed who
 * sent each request. A result of false does not prove that the objects are equal.
 */
export function seemsDifferent(run: TestRun, baselines: readonly TestRun[]): boolean {
  const differences = findDifferences(run, baselines, { observe: observeRecording });
  return differences.kind === 'present' && differences.value.length > 0;
}

export function isDuplicate({ isSurplus, isMinor }: ObjectDifference): boolean {
  return isSurplus && !isMinor;
}

/** Whether the list has the same kind of difference for the same object, regardless of the values. */
export function includesDifference(
  differences: readonly Difference[],
  { key, object }: Difference,
): boolean {
  return differences.some((other) => other.key === key && other.object === object);
}

function observeRecording(run: TestRun): Observation<RecordedRun> {
  const changes = observeChanges(run);
  return changes.kind === 'missing' ? changes : observed({ run, changes: changes.value });
}

function compareRuns(
  recorded: RecordedRun,
  baselines: readonly RecordedRun[],
  stableWords: ReadonlySet<string>,
  findTime: (run: TestRun) => number,
): readonly ObjectDifference[] {
  const { run } = recorded;
  const actual = takeSnapshot(recorded, findTime(run), stableWords);
  // Decide whether the test ran to its end, by counting its steps (the test's own writes). Some steps are optional,
  // so it is enough that one baseline run has the same count.
  const isComplete =
    baselines.some((baseline) => countTestSteps(baseline.run) === countTestSteps(run)) &&
    findCheckTime(run) < run.lengthMs &&
    run.result?.failure?.phase === undefined;
  const findStepTime = (baseline: TestRun): number =>
    run.code === 0 || isComplete ? findTime(baseline) : findMatchingTime(baseline, run);
  const atSameStep = baselines.map((baseline) =>
    takeSnapshot(baseline, findStepTime(baseline.run), stableWords),
  );
  // Also take a snapshot at the end of each baseline run, to compare how many objects were created and deleted. A
  // failing test often waits a long time for its check. Meanwhile, the operator may do work that the baseline runs
  // only do at a later step, and that work must not count as extra.
  const atEnd = baselines.map((baseline) =>
    takeSnapshot(
      baseline,
      Math.max(findStepTime(baseline.run), findTime(baseline.run)),
      stableWords,
    ),
  );
  const groups = new Map([actual, ...atSameStep].flatMap((snapshot) => [...snapshot]));
  return [...groups].flatMap(([object, { kind }]) => {
    const getGroup = (snapshot: Snapshot): ObjectGroup => snapshot.get(object) ?? emptyGroup;
    return [
      ...compareTotals(getGroup(actual), atEnd.map(getGroup)),
      ...compareStates(getGroup(actual), atSameStep.map(getGroup)),
    ].map((difference) => ({ ...difference, object, key: `${kind} ${difference.key}` }));
  });
}

/** Compares how often the objects were created and deleted. */
function compareTotals(
  actual: ObjectGroup,
  baselines: readonly ObjectGroup[],
): readonly GroupDifference[] {
  const [created, deleted, peak] = (['created', 'deleted', 'peak'] as const).map((total) =>
    findCommonValue(baselines.map((group) => group[total])),
  );
  // Ignore an object that the baseline runs never created. They may just have ended before that work.
  if (created === undefined || created === 0) return [];
  if (actual.created > created) {
    // An extra creation is minor if the operator deleted the object first, which is a valid way to recover. It is
    // not minor if more objects existed at once than in the baseline runs.
    const isMinor = peak === undefined || actual.peak <= peak;
    return [{ ...describeSurplus('created', created, actual.created), isMinor }];
  }
  if (deleted === undefined || actual.deleted <= deleted) return [];
  return [describeSurplus('deleted', deleted, actual.deleted)];
}

/** Compares the objects that exist at the time of the snapshots. */
function compareStates(
  actual: ObjectGroup,
  baselines: readonly ObjectGroup[],
): readonly GroupDifference[] {
  const expectedCount = findCommonValue(baselines.map(({ existing }) => existing.length));
  const count = actual.existing.length;
  if (expectedCount === undefined) return [];
  if (count !== expectedCount) {
    return [
      {
        key: count > expectedCount ? 'left over' : 'missing',
        what: 'objects',
        expected: String(expectedCount),
        actual: String(count),
        isMinor: false,
        isSurplus: false,
        isLagging: baselines.some(({ peak }) => count <= peak),
      },
    ];
  }
  if (count === 0 && actual.created > 0 && baselines.every(({ created }) => created === 0)) {
    const surplus = describeSurplus('created', 0, actual.created);
    return [{ ...surplus, what: 'created and deleted again' }];
  }
  const hasOmittedFields = [actual, ...baselines].some((group) => group.hasOmittedFields);
  return hasOmittedFields ? [] : compareFields(actual, baselines);
}

function compareFields(
  group: ObjectGroup,
  baselines: readonly ObjectGroup[],
): readonly GroupDifference[] {
  const listPaths = ({ existing }: ObjectGroup): readonly string[] =>
    existing.flatMap((fields) => [...fields.keys()]);
  const actualPaths = listPaths(group);
  const baselinePaths = baselines.flatMap(listPaths);
  const isInLongerHistory = createHistoryFieldMatcher(actualPaths, baselinePaths);
  return [...new Set([...actualPaths, ...baselinePaths])].toSorted().flatMap((path) => {
    const expected = findCommonValue(baselines.map(({ existing }) => formatValues(path, existing)));
    const actual = formatValues(path, group.existing);
    if (expected === undefined || expected === actual) return [];
    const isSecret =
      group.kind === 'Secret' && /^(data\.|metadata\.annotations\.kubectl)/.test(path);
    const redact = (value: string, placeholder: string): string =>
      isSecret && value !== unset ? placeholder : value;
    return {
      key: path,
      what: path,
      expected: redact(expected, '(secret)'),
      actual: redact(actual, '(another secret)'),
      isMinor: isInLongerHistory(path, actual) || isMinorChange(path, expected, actual),
      isSurplus: false,
      isLagging: group.existing.every((fields) => {
        const value = fields.get(path);
        return value === undefined || baselines.some(({ hasHadValue }) => hasHadValue(path, value));
      }),
    };
  });
}

function describeSurplus(
  what: 'created' | 'deleted',
  expected: number,
  actual: number,
): GroupDifference {
  return {
    key: `${what} too often`,
    what,
    expected: formatTimes(expected),
    actual: formatTimes(actual),
    isMinor: true,
    isSurplus: true,
    isLagging: false,
  };
}

function formatValues(path: string, objects: readonly Fields[]): string {
  const values = objects.map((fields) => fields.get(path) ?? unset).toSorted();
  return findCommonValue(values) ?? values.join(' | ');
}

function findCommonValue<T>(values: readonly T[]): T | undefined {
  return new Set(values).size === 1 ? values[0] : undefined;
}

function formatTimes(count: number): string {
  return ['never', 'once', 'twice'][count] ?? `${count} times`;
}
