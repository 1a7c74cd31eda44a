// Detects that all tests fail without a fault for one reason, such as a missing tool or a broken suite setup. The
// first tests may be the only broken ones, so the evidence is a sample from the whole suite.
import { summarizeFailure } from '../runs/failure-summary.js';
import type { TestRun } from '../runs/test-run.js';
import { hasPassed } from './test-history.js';
import type { TestState } from './test-state.js';

/** How many tests must have failed repeatedly before the sample is taken. */
const excludedTestsMin = 2;
/** The sample has this many evenly spaced tests, and one test from each of this many evenly spaced groups. */
const sampleSize = { tests: 8, groups: 16 };

export type CommonFailure = {
  /** A run that shows the reason. */
  readonly run: TestRun;
  readonly failedCount: number;
  /** The next test of the sample to run. Undefined once the whole sample has failed. */
  readonly nextSample: TestState | undefined;
};

/** Returns undefined if a test has passed, if the reasons differ, or if too few tests have failed. */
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
  // A skipped test says nothing about the others, so another one takes its place in the sample.
  const runnable = tests.filter(({ exclusion }) => exclusion?.reason !== 'skipped');
  const nextSample = selectSample(runnable).find(({ baselines }) => baselines.length === 0);
  return { run, failedCount: failed.length, nextSample };
}

/** Compares the messages without the parts that vary between tests: their names, paths and numbers. */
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

/** Includes the first and the last item. */
function pickEvenly<T>(items: readonly T[], count: number): readonly T[] {
  const step = (items.length - 1) / (count - 1);
  const indexes = new Set(Array.from({ length: count }, (_, i) => Math.round(i * step)));
  return items.filter((_, index) => indexes.has(index));
}
