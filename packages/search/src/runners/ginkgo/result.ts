// What became of the specs of one test.
import { parseOutput } from '../go/output.js';
import { toGoResult } from '../go/result.js';
import type { SourceRoots } from '../go/source.js';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { findPrintedFailure, toReportedFailure } from './failure.js';
import { onlySpec, toPhase } from './phases.js';
import type { Position } from './phases.js';
import { parseTime } from './report.js';
import type { Report, SpecReport } from './report.js';
import { isSpec, specOf } from './specs.js';
import type { Spec } from './specs.js';

export type Expected = {
  /** The Go test that calls RunSpecs. */
  readonly entry: string;
  readonly specs: readonly Spec[];
  readonly source: SourceRoots;
};

const hasRun = ({ State }: SpecReport): boolean => State !== 'skipped' && State !== 'pending';
const hasFailed = (report: SpecReport): boolean => hasRun(report) && report.State !== 'passed';

export function resultOf(report: Report | undefined, exit: Exit, expected: Expected): TestResult {
  if (report === undefined) return resultWithoutReport(exit, expected);
  const keys = new Set(expected.specs.map(({ key }) => key));
  const isOurs = (one: SpecReport): boolean => keys.has(specOf(one).key);
  const specs = report.SpecReports.filter(isSpec);
  // The suite has overridden our selection, so the run says nothing about this test.
  if (specs.some((one) => hasRun(one) && !isOurs(one))) return { status: 'not-run' };

  const ours = specs.filter(isOurs);
  const ran = ours.filter(hasRun);
  const positionOf = (one: SpecReport): Position =>
    isSpec(one)
      ? { isFirst: one === (ran[0] ?? one), isLast: one === (ran.at(-1) ?? one) || hasFailed(one) }
      : onlySpec;
  const isRetried = ran.some((one) => one.NumAttempts > 1 && !one.MaxMustPassRepeatedly);
  const details = { phases: phasesOf(report, positionOf), ...(isRetried ? { isRetried } : {}) };

  const failed = report.SpecReports.find(hasFailed);
  if (failed?.Failure !== undefined) {
    // A hook that fails between two specs is still part of the body.
    const isLast = !isSpec(failed) || failed === ours.at(-1);
    const position = { ...positionOf(failed), isLast };
    const failure = toReportedFailure(failed.State, failed.Failure, position, expected.source);
    return { status: 'failed', failure, ...details };
  }
  if (exit.code !== 0) {
    return { status: 'failed', failure: failureOutside(report, exit, expected), ...details };
  }
  // Skip() leaves a message, unlike a filter.
  const skipsItself = (one: SpecReport): boolean => one.Failure !== undefined;
  const isSuiteSkipped = report.SpecReports.some((one) => !isSpec(one) && skipsItself(one));
  const reached = new Set(
    ours.filter((one) => hasRun(one) || skipsItself(one)).map((one) => specOf(one).key),
  );
  if (reached.size < keys.size && !isSuiteSkipped) return { status: 'not-run' };
  return ran.length === 0 ? { status: 'skipped' } : { status: 'passed', ...details };
}

function phasesOf(
  report: Report,
  positionOf: (one: SpecReport) => Position,
): NonNullable<TestResult['phases']> {
  const starts = report.SpecReports.flatMap((one) =>
    (one.SpecEvents ?? []).flatMap(({ SpecEventType, NodeType = '', TimelineLocation }) => {
      const at = parseTime(TimelineLocation);
      if (SpecEventType !== 'Node' || at === undefined) return [];
      return [{ phase: toPhase(NodeType, positionOf(one)), at }];
    }),
  );
  return starts.filter(({ phase }, i) => phase !== starts[i - 1]?.phase);
}

/** No node has failed: the suite was stopped between two, or the Go test or TestMain failed around it. */
function failureOutside(report: Report, exit: Exit, expected: Expected): TestFailure {
  const message = report.SpecialSuiteFailureReasons?.join('\n') ?? '';
  if (/Interrupted|Timeout/.test(message)) return { kind: 'timeout', message };
  const { failure } = resultOfEntry(exit, expected);
  return failure ?? { kind: 'error', message: `the test binary exited with ${exit.code}` };
}

function resultWithoutReport(exit: Exit, expected: Expected): TestResult {
  const failure = exit.code === 0 ? undefined : findPrintedFailure(exit.lines, expected.source);
  if (failure !== undefined) return { status: 'failed', failure };
  const result = resultOfEntry(exit, expected);
  // Only the report shows that the right spec has run.
  return result.status === 'passed' ? { status: 'not-run' } : result;
}

function resultOfEntry(exit: Exit, { entry, source }: Expected): TestResult {
  return toGoResult(entry, parseOutput(exit.lines, entry), exit, source);
}
