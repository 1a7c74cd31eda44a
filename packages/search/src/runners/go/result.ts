// What became of one Go test, and which subtests its run revealed.
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { crashIn, failureIn } from './failure.js';
import type { Source } from './failure.js';
import type { Outcome, Output } from './output.js';

/** An Exit with so many lines may have lost its beginning. */
const linesMax = 2000;
const lastLinesMax = 5;

export function resultOf(name: string, output: Output, exit: Exit, source: Source): TestResult {
  const own = output.outcomes.filter((outcome) => outcome.name === name);
  const failed = leavesOf(output.outcomes.filter(({ verdict }) => verdict === 'FAIL'));
  const mayBeCut = exit.lines.length >= linesMax;
  const retried = own.length > 1 ? { isRetried: true } : {};
  if (exit.code === 0 && failed.length === 0) {
    const isSkipped = (test: Outcome): boolean =>
      test.verdict === 'SKIP' && `${name}/`.startsWith(`${test.name}/`);
    if (own.length > 0 ? own.every(isSkipped) : output.outcomes.some(isSkipped)) {
      return { status: 'skipped' };
    }
    return own.length > 0 || mayBeCut ? { status: 'passed', ...retried } : { status: 'not-run' };
  }

  const crash = exit.code === 0 ? undefined : crashIn(output.printed, source);
  const hasBegun = own.length > 0 || output.started.has(name) || mayBeCut;
  if (!hasBegun && output.started.size === 0 && crash === undefined) return { status: 'not-run' };

  // A subtest also fails with its parent, which prepares it and may check what it did.
  const culprit = failed.find((test) => `${test}/`.startsWith(`${name}/`)) ?? failed[0];
  const lastLines = output.printed.slice(-lastLinesMax);
  const failure: TestFailure = failureIn(output, culprit, crash, source) ?? {
    kind: own.length > 0 ? 'error' : 'crash',
    message: [...lastLines, `the test binary exited with ${exit.code}`].join('\n'),
  };
  const isInTestMain = own.length > 0 && culprit === undefined;
  const phase = hasBegun ? isInTestMain && 'clean-up' : 'set-up';
  return { status: 'failed', failure: phase ? { ...failure, phase } : failure, ...retried };
}

/** The innermost subtests that passed or failed. */
export function subtestsOf(name: string, { outcomes }: Output): string[] {
  const at = outcomes.findIndex((outcome) => outcome.name === name);
  const depth = outcomes[at]?.depth ?? Infinity;
  const end = outcomes.findIndex((outcome, i) => i > at && outcome.depth <= depth);
  const below = outcomes.slice(at + 1, end === -1 ? undefined : end);
  return leavesOf(below.filter(({ verdict }) => verdict !== 'SKIP'));
}

function leavesOf(outcomes: readonly Outcome[]): string[] {
  return outcomes
    .filter(({ depth }, i) => (outcomes[i + 1]?.depth ?? 0) <= depth)
    .map(({ name }) => name);
}
