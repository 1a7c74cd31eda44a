// Findings as one object for programs, which -o json and -o yaml print.
import type { Findings } from '../findings/findings.js';
import { verdictOf } from '../findings/verdict.js';
import type { Outcome } from '../runs/examine.js';
import { idOf, requestsOf } from '../runs/failure-id.js';

export function objectOf(found: Findings, command: readonly string[]): object {
  const short = ({ failure, failed, tries, plainFailed, plainTries }: Outcome): object => ({
    id: idOf(failure),
    ...failure,
    failed,
    tries,
    plainFailed,
    plainTries,
  });
  return {
    command,
    verdict: verdictOf(found),
    findings: found.findings.map(({ outcome, alike, isAccepted }) => ({
      ...short(outcome),
      isAccepted,
      exitCode: outcome.shown.code,
      output: outcome.shown.output.map(({ text }) => text),
      requests: outcome.shown.seen,
      alike: alike.map(short),
    })),
    survived: found.survived.map(short),
    unclear: found.unclear.map((one) => ({
      ...short(one),
      output: one.shown.output.map(({ text }) => text),
      requests: one.shown.seen,
    })),
    missed: found.missed.map(short),
    untried: found.untried.map(idOf),
    similar: found.similar.map(idOf),
    ofTest: requestsOf(found.ofTest),
    problems: found.problems.map(({ message }) => message),
  };
}
