// The report for programs, which `-o json` and `-o yaml` print.
import type { ClassifiedOutcome, Outcome } from '../classifier/outcome.js';
import { listOutcomes } from '../findings/findings.js';
import type { Coverage, Finding, Findings } from '../findings/findings.js';
import { countSkippedChecks, getSkippedChecks } from '../findings/skipped-checks.js';
import { countTried, getVerdict } from '../findings/verdict.js';
import { summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId, listRequestIds } from '../runs/fault-id.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { formatReproduceCommand } from './reproduce-command.js';
import type { CommandLine } from './reproduce-command.js';
import { listTriedRows } from './summary.js';
import { explainMissedFault, findAdvice, findSource } from './wording.js';

/**
 * Converts the result to the object that is printed as JSON or YAML. `command`, `options` and `variables` say how
 * the search was started (see the type `CommandLine`).
 */
export function toReportObject(
  result: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): object {
  const { expected = [], undecided = [], skipped = [], redundant = [] } = result;
  const toEntry = (finding: Finding): object =>
    serializeFinding(finding, { command, options, variables });
  return {
    command,
    verdict: getVerdict(result),
    tried: countTried(result),
    counts: Object.fromEntries(
      listTriedRows(result).map(({ category, outcomes }) => [category, outcomes.length]),
    ),
    skippedChecks: countSkippedChecks(result),
    findings: result.findings.map(toEntry),
    toReview: result.toReview.map(toEntry),
    passedUp: result.passedUp.map((outcome) => ({
      ...serializeOutcome(outcome),
      assertion: serializeFailure(outcome.shown),
    })),
    expected: expected.map((outcome) => ({
      ...serializeWithRule(outcome),
      assertion: serializeFailure(outcome.shown),
    })),
    survived: result.survived.map(serializeOutcome),
    undecided: undecided.map(serializeWithRule),
    skipped: skipped.map(serializeOutcome),
    unattributed: result.unattributed.map(serializeOutcome),
    unclear: result.unclear.map((outcome) => ({
      ...serializeOutcome(outcome),
      ...serializeRun(outcome.shown),
    })),
    missed: result.missed.map((outcome) => ({
      ...serializeOutcome(outcome),
      why: explainMissedFault(outcome),
    })),
    untried: result.untried.map(formatFaultId),
    similar: result.similar.map(formatFaultId),
    redundant: redundant.map(formatFaultId),
    ofTest: listRequestIds(result.ofTest),
    problems: result.problems.map(({ message }) => message),
    coverage: result.coverage && serializeCoverage(result.coverage, result),
  };
}

function serializeFinding(finding: Finding, commandLine: CommandLine): object {
  const { outcome, alike, isAccepted, ranking } = finding;
  const { shown: run, differences } = outcome;
  const source = findSource(finding);
  return {
    ...serializeOutcome(outcome),
    isAccepted,
    evidence: ranking.evidence,
    explanation: ranking.said,
    advice: findAdvice(finding),
    source: source.length === 0 ? undefined : source,
    // `request` is an index into `requests`.
    proof: ranking.proof?.map(({ request, label }) => ({
      request: run.seen.indexOf(request),
      label,
    })),
    tests: [...new Set(listOutcomes(finding).flatMap(({ shown }) => shown.test ?? []))],
    assertion: serializeFailure(run),
    differences: differences?.map(({ object, what, expected, actual }) => ({
      object,
      what,
      expected,
      actual,
    })),
    again: formatReproduceCommand(outcome, commandLine),
    exitCode: run.code,
    ...serializeRun(run),
    alike: alike.map(serializeOutcome),
  };
}

function serializeOutcome(outcome: Outcome): object {
  const { failure: fault, shown: run, failed, tries, plainFailed, plainTries } = outcome;
  const id = formatFaultId(fault);
  const skippedChecks = getSkippedChecks(outcome);
  const counts = { failed, tries, plainFailed, plainTries };
  return {
    id,
    test: run.test,
    ...fault,
    ...counts,
    ...(skippedChecks.length > 0 && { skippedChecks }),
  };
}

function serializeWithRule(outcome: Outcome & Partial<ClassifiedOutcome>): object {
  const { evidence, said: explanation } = outcome.classification ?? {};
  return { ...serializeOutcome(outcome), evidence, explanation };
}

function serializeRun(run: TestRun): object {
  return { output: getOutputLines(run), requests: run.seen };
}

function serializeFailure(run: TestRun): object {
  const { tests, message, file, line } = summarizeFailure(run);
  return { tests, message: message.join('\n'), file, line };
}

function serializeCoverage(coverage: Coverage, { untried }: Findings): object {
  const { runner, tests, faulted, idle, redundant = 0, unrun, setAside } = coverage;
  return {
    runner: runner ?? null,
    tests,
    faulted,
    idle,
    redundant,
    unrun: unrun.map((test) => test ?? null),
    setAside: setAside.map(({ reason, shown: run }) => ({
      test: run.test ?? null,
      reason,
      assertion: run.code === 0 ? undefined : serializeFailure(run),
    })),
    untried: untried.map((fault) => ({ test: fault.test ?? null, id: formatFaultId(fault) })),
    spentMs: Math.round(coverage.spentMs),
    completeMs: Math.round(coverage.completeMs),
  };
}
