// Derives the result of one test from the reports of its specs.
import { parseOutput } from '../go/output.js';
import { toGoResult } from '../go/result.js';
import type { SourceRoots } from '../go/source.js';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { findPrintedFailure, toReportedFailure } from './failure.js';
import { singleSpecPosition, toPhase } from './phases.js';
import type { Position } from './phases.js';
import { parseTime } from './report.js';
import type { Report, SpecReport } from './report.js';
import { isSpec, toSpec } from './specs.js';
import type { Spec } from './specs.js';

type SpecSelection = {
  /** The Go test that calls RunSpecs. */
  readonly entry: string;
  readonly specs: readonly Spec[];
  readonly roots: SourceRoots;
};

type SuiteOutcome = Pick<Report, 'SpecReports' | 'SpecialSuiteFailureReasons'>;

const hasRun = ({ State }: SpecReport): boolean => State !== 'skipped' && State !== 'pending';
const hasFailed = (report: SpecReport): boolean => hasRun(report) && report.State !== 'passed';

export function toSuiteResult(
  report: SuiteOutcome | undefined,
  exit: Exit,
  selection: SpecSelection,
): TestResult {
  if (report === undefined) return toResultWithoutReport(exit, selection);
  const keys = new Set(selection.specs.map(({ key }) => key));
  const isSelected = (node: SpecReport): boolean => keys.has(toSpec(node).key);
  const specs = report.SpecReports.filter(isSpec);
  // Report `not-run` if specs ran that Corral did not select. The suite has then overridden the selection, so the
  // run says nothing about this test.
  if (specs.some((node) => hasRun(node) && !isSelected(node))) return { status: 'not-run' };

  const selected = specs.filter(isSelected);
  const executed = selected.filter(hasRun);
  const findPosition = (node: SpecReport): Position =>
    isSpec(node)
      ? {
          isFirst: node === (executed[0] ?? node),
          isLast: node === (executed.at(-1) ?? node) || hasFailed(node),
        }
      : singleSpecPosition;
  const isRetried = executed.some((node) => node.NumAttempts > 1 && !node.MaxMustPassRepeatedly);
  const startedAt = parseTime({ Time: executed[0]?.StartTime ?? '' });
  const hasSharedHook = executed.some(({ SpecEvents }) =>
    SpecEvents?.some(({ NodeType }) => NodeType === 'BeforeAll' || NodeType === 'AfterAll'),
  );
  const details = {
    ...(hasSharedHook ? { hasSharedHook, sharedSetups: executed.flatMap(listSharedSetups) } : {}),
    phases: findPhases(report, findPosition),
    ...(startedAt === undefined ? {} : { startedAt }),
    ...(isRetried ? { isRetried } : {}),
  };

  const failed = report.SpecReports.find(hasFailed);
  if (failed?.Failure !== undefined) {
    // If a hook fails between two specs of one test, the failure counts as part of the test's body, not its
    // cleanup.
    const isLast = !isSpec(failed) || failed === selected.at(-1);
    const position = { ...findPosition(failed), isLast };
    const failure = toReportedFailure(failed.State, failed.Failure, position, selection.roots);
    return { status: 'failed', failure, ...details };
  }
  if (exit.code !== 0) {
    return {
      status: 'failed',
      failure: findFailureOutsideNodes(report, exit, selection),
      ...details,
    };
  }
  // Use `Failure` to tell a spec that called Skip() from one that was filtered out. Ginkgo stores the message of
  // Skip() there, and leaves it unset for a filtered spec.
  const skipsItself = (node: SpecReport): boolean => node.Failure !== undefined;
  const isSuiteSkipped = report.SpecReports.some((node) => !isSpec(node) && skipsItself(node));
  const reached = new Set(
    selected.filter((node) => hasRun(node) || skipsItself(node)).map((node) => toSpec(node).key),
  );
  if (reached.size < keys.size && !isSuiteSkipped) return { status: 'not-run' };
  return executed.length === 0 ? { status: 'skipped' } : { status: 'passed', ...details };
}

function listSharedSetups({
  SpecEvents = [],
}: SpecReport): NonNullable<TestResult['sharedSetups']> {
  const listTimes = (type: string): readonly (number | undefined)[] =>
    SpecEvents.filter(
      ({ SpecEventType, NodeType }) => SpecEventType === type && NodeType === 'BeforeAll',
    ).map(({ TimelineLocation }) => parseTime(TimelineLocation));
  const ends = listTimes('Node (End)');
  return listTimes('Node').map((from = 0, i) => ({ from, to: ends[i] ?? from }));
}

function findPhases(
  report: SuiteOutcome,
  findPosition: (node: SpecReport) => Position,
): NonNullable<TestResult['phases']> {
  const starts = report.SpecReports.flatMap((node) =>
    (node.SpecEvents ?? []).flatMap(({ SpecEventType, NodeType = '', TimelineLocation }) => {
      const at = parseTime(TimelineLocation);
      if (SpecEventType !== 'Node' || at === undefined) return [];
      return [{ phase: toPhase(NodeType, findPosition(node)), at }];
    }),
  );
  return starts.filter(({ phase }, i) => phase !== starts[i - 1]?.phase);
}

/**
 * Finds the failure when no Ginkgo node failed. Either the suite was stopped between two nodes, or the surrounding
 * Go test or TestMain failed.
 */
function findFailureOutsideNodes(
  report: SuiteOutcome,
  exit: Exit,
  selection: SpecSelection,
): TestFailure {
  const message = report.SpecialSuiteFailureReasons?.join('\n') ?? '';
  if (/Interrupted|Timeout/.test(message)) return { kind: 'timeout', message };
  const { failure } = toEntryResult(exit, selection);
  return failure ?? { kind: 'error', message: `the test binary exited with ${exit.code}` };
}

function toResultWithoutReport(exit: Exit, selection: SpecSelection): TestResult {
  const failure = exit.code === 0 ? undefined : findPrintedFailure(exit.lines, selection.roots);
  if (failure !== undefined) return { status: 'failed', failure };
  const result = toEntryResult(exit, selection);
  // Without a report, do not count the test as passed. Nothing shows that the selected spec has run.
  return result.status === 'passed' ? { status: 'not-run' } : result;
}

function toEntryResult(exit: Exit, { entry, roots }: SpecSelection): TestResult {
  return toGoResult(entry, parseOutput(exit.lines, entry), exit, roots);
}
