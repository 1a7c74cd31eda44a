// Detects that all tests fail without a fault for one reason, such as a missing tool or a broken suite setup.
// The first tests may be the only broken ones, so Corral runs a sample from the whole suite before it draws that
// conclusion.
import { summarizeFailure } from '../runs/failure-summary.js';
import type { TestRun } from '../runs/test-run.js';
import { hasPassed } from './test-history.js';
import type { TestState } from './test-state.js';

/** How many tests must have been excluded for failing without a fault before Corral runs a sample of the others. */
const excludedTestsMin = 2;
/**
 * The size of the sample. It takes `tests` tests at even intervals from the whole suite. It also takes `groups`
 * test groups at even intervals, and adds one test from each.
 */
const sampleSize = { tests: 8, groups: 16 };

export type CommonFailure = {
  /** One of the failed runs, as an example of the common failure. */
  readonly run: TestRun;
  readonly failedCount: number;
  /** The next test of the sample to run. Undefined once the whole sample has failed. */
  readonly nextSample: TestState | undefined;
};

/**
 * Returns the failure that all failed tests have in common. Returns undefined if any test has passed, if the
 * tests failed for different reasons, or if too few have failed.
 */
export function findCommonFailure(tests: readonly TestState[]): CommonFailure | undefined {
  if (tests.some(({ baselines }) => baselines.some(hasPassed))) return undefined;
  const failed = tests.filter(({ baselines }) => baselines.some(({ code }) => code !== 0));
  const runs = failed.flatMap(
    ({ baselines }) => baselines.findLast(({ code }) => code !== 0) ?? [],
  );
  const [run] = runs;
  const excludedCount = failed.filter(({ exclusion }) => exclusion !== undefined).length;
  if (run === undefined || excludedCount < excludedTestsMin || !haveSameReason(runs))
    return undefined;
  // Leave skipped tests out of the sample, because they do not show whether the other tests would fail.
  const runnable = tests.filter(({ exclusion }) => exclusion?.reason !== 'skipped');
  const nextSample = selectSample(runnable).find(({ baselines }) => baselines.length === 0);
  return { run, failedCount: failed.length, nextSample };
}

/** Whether all runs failed with the same message, ignoring test names, paths and numbers. */
function haveSameReason(runs: readonly TestRun[]): boolean {
  const nameWords = new Set(runs.flatMap(({ test = '' }) => splitWords(test)));
  const reasons = runs.map((run) => {
    if (run.isHung) return undefined;
    const message = summarizeFailure(run).message.join(' ');
    const words = splitWords(message.replace(/\S*(?:\/|\.\w+:\d)\S*/g, ''));
    return words.filter((word) => !/\d/.test(word) && !nameWords.has(word)).join(' ');
  });
  return new Set(reasons).size === 1;
}

function splitWords(text: string): readonly string[] {
  return text.match(/[\p{L}\d_]+/gu) ?? [];
}

function selectSample(tests: readonly TestState[]): readonly TestState[] {
  const lastOfEachGroup = new Map(tests.map((state) => [state.test?.group, state]));
  return [
    ...pickEvenly(tests, sampleSize.tests),
    ...pickEvenly([...lastOfEachGroup.values()], sampleSize.groups),
  ];
}

/** Picks up to `count` evenly spaced items, including the first and the last. */
function pickEvenly<T>(items: readonly T[], count: number): readonly T[] {
  const step = (items.length - 1) / (count - 1);
  const indexes = new Set(Array.from({ length: count }, (_, i) => Math.round(i * step)));
  return items.filter((_, index) => indexes.has(index));
}
