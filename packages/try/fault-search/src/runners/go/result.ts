// Derives the result of one Go test from its output, and finds the subtests that it ran.
import { keptOutputLines } from '../runner.js';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { findExitReason, findPrintedFailure, findReportedFailure } from './failure.js';
import type { Outcome, Output } from './output.js';
import type { PluginEvent } from './plugin.js';
import { parsePanics } from '../go-panic.js';
import type { SourceRoots } from './source.js';

const reasonLinesMax = 5;
/** The highest exit code that a process sets itself. Higher codes mean that a signal killed it. */
const ownExitCodeMax = 128;

export function toGoResult(
  name: string,
  output: Output,
  exit: Exit,
  roots: SourceRoots,
  reportedFailures: readonly PluginEvent[] = [],
): TestResult {
  const outcomes = output.outcomes.filter((outcome) => outcome.name === name);
  const failedTests = findLeaves(output.outcomes.filter(({ verdict }) => verdict === 'FAIL'));
  const mayBeTruncated = exit.lines.length >= keptOutputLines;
  const hasEnded = outcomes.length > 0;
  const retried = outcomes.length > 1 ? { isRetried: true } : {};
  if (exit.code === 0 && failedTests.length === 0) {
    const isSkipped = (test: Outcome): boolean =>
      test.verdict === 'SKIP' && `${name}/`.startsWith(`${test.name}/`);
    if (hasEnded ? outcomes.every(isSkipped) : output.outcomes.some(isSkipped)) {
      return { status: 'skipped' };
    }
    return hasEnded || mayBeTruncated ? { status: 'passed', ...retried } : { status: 'not-run' };
  }

  // Only accept a panic that has a stack trace or reports a timeout. Any other line that starts with `panic:` is
  // ordinary output.
  const panics = exit.code === 0 ? [] : parsePanics(output.printed);
  const panic = panics.findLast(({ frames, isTimeout }) => frames.length > 0 || isTimeout);
  const hasStarted = hasEnded || output.started.has(name) || mayBeTruncated;
  if (!hasStarted && output.started.size === 0 && panic === undefined) return { status: 'not-run' };

  // Prefer a failure in this test or its subtests. Otherwise, use its parent's failure, because the parent sets up
  // the subtest and may check its work.
  const failedTest =
    failedTests.find((test) => `${test}/`.startsWith(`${name}/`)) ?? failedTests[0];
  const reason = exit.code > ownExitCodeMax ? [] : findExitReason(output.printed, reasonLinesMax);
  const printedFailure = findPrintedFailure(output, failedTest, panic, roots);
  const failure: TestFailure = findReportedFailure(reportedFailures, output, roots) ??
    // Fall back to the failure in the output. Unless it is a panic, record that Corral cannot delay the test
    // there: the plug-in did not report the failure when it happened, so the test may clean up first.
    (printedFailure && {
      ...printedFailure,
      ...(panic === undefined && { isHoldable: false }),
    }) ?? {
      kind: hasEnded ? 'error' : 'crash',
      message: [...reason, `the test binary exited with ${exit.code}`].join('\n'),
    };
  const isInTestMain = hasEnded && failedTest === undefined;
  const phase = hasStarted ? isInTestMain && 'clean-up' : 'set-up';
  return { status: 'failed', failure: phase ? { ...failure, phase } : failure, ...retried };
}

/** Returns the innermost subtests that passed or failed. */
export function findSubtests(name: string, { outcomes }: Output): string[] {
  const start = outcomes.findIndex((outcome) => outcome.name === name);
  const depth = outcomes[start]?.depth ?? Infinity;
  const end = outcomes.findIndex((outcome, i) => i > start && outcome.depth <= depth);
  const descendants = outcomes.slice(start + 1, end === -1 ? undefined : end);
  return findLeaves(descendants.filter(({ verdict }) => verdict !== 'SKIP'));
}

function findLeaves(outcomes: readonly Outcome[]): string[] {
  return outcomes
    .filter(({ depth }, i) => (outcomes[i + 1]?.depth ?? 0) <= depth)
    .map(({ name }) => name);
}
