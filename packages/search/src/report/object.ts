// Findings as one object for programs, which -o json and -o yaml print.
import { assertionOf } from '../findings/assertion.js';
import type { Coverage, Finding, Findings, Untried } from '../findings/findings.js';
import { getVerdict } from '../findings/verdict.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Outcome } from '../runs/examine.js';
import { formatFaultId, listRequestIds } from '../runs/fault-id.js';
import { againWith } from './again.js';
import { whyMissed } from './words.js';

/** See `Origin` for the last three. */
export function toReportObject(
  found: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): object {
  const ranked = ({ outcome, alike, isAccepted, ranking }: Finding): object => ({
    ...short(outcome),
    isAccepted,
    evidence: ranking.evidence,
    explanation: ranking.said,
    assertion: assertionIn(outcome.shown),
    differences: outcome.differences?.map(({ object, what, expected, actual }) => ({
      object,
      what,
      expected,
      actual,
    })),
    again: againWith(outcome, { command, options, variables }),
    exitCode: outcome.shown.code,
    ...whole(outcome),
    alike: alike.map(short),
  });
  return {
    command,
    verdict: getVerdict(found),
    findings: found.findings.map(ranked),
    toReview: found.toReview.map(ranked),
    passedUp: found.passedUp.map((one) => ({ ...short(one), assertion: assertionIn(one.shown) })),
    survived: found.survived.map(short),
    unattributed: found.unattributed.map(short),
    unclear: found.unclear.map((one) => ({ ...short(one), ...whole(one) })),
    missed: found.missed.map((one) => ({ ...short(one), why: whyMissed(one) })),
    untried: found.untried.map(formatFaultId),
    similar: found.similar.map(formatFaultId),
    ofTest: listRequestIds(found.ofTest),
    problems: found.problems.map(({ message }) => message),
    coverage: found.coverage && coverageIn(found.coverage, found.untried),
  };
}

function short({ failure, shown, failed, tries, plainFailed, plainTries }: Outcome): object {
  return {
    id: formatFaultId(failure),
    test: shown.test,
    ...failure,
    failed,
    tries,
    plainFailed,
    plainTries,
  };
}

function whole({ shown }: Outcome): object {
  return { output: getOutputLines(shown), requests: shown.seen };
}

function assertionIn(run: TestRun): object {
  const { tests, message, file, line } = assertionOf(run);
  return { tests, message: message.join('\n'), file, line };
}

function coverageIn(coverage: Coverage, untried: readonly Untried[]): object {
  const { runner, tests, faulted, idle, unrun, setAside, spentMs, completeMs } = coverage;
  return {
    runner: runner ?? null,
    tests,
    faulted,
    idle,
    unrun: unrun.map((test) => test ?? null),
    setAside: setAside.map(({ reason, shown }) => ({
      test: shown.test ?? null,
      reason,
      assertion: shown.code === 0 ? undefined : assertionIn(shown),
    })),
    untried: untried.map((one) => ({ test: one.test ?? null, id: formatFaultId(one) })),
    spentMs: Math.round(spentMs),
    completeMs: Math.round(completeMs),
  };
}
