// What a search has shown, as its exit code, its reports and its page say alike.
import { pluralize } from '@corral/kit';
import { isSuspect } from '../runs/examine.js';
import { outcomesOf } from './findings.js';
import type { Finding, Findings } from './findings.js';

/** `untested`: the runs do not allow to call the application safe. `passed-up`: no bug, but not every fault was survived. */
export type Verdict = 'broken' | 'survived' | 'passed-up' | 'untested';

/** Accepted findings break nothing any more. */
export function getVerdict(found: Findings): Verdict {
  return judge(found).verdict;
}

/** The verdict, and the same in a sentence. */
export function judge(found: Findings): { readonly verdict: Verdict; readonly said: string } {
  const { findings, passedUp } = found;
  const fresh = findings.filter(isFresh);
  const clear = clearIn(found);
  if (fresh.length > 0) {
    const faults = `${faultsIn(fresh)} of ${pluralize(clear, 'fault')}`;
    return {
      verdict: 'broken',
      said: `${pluralize(fresh.length, 'finding')}, caused by ${faults}`,
    };
  }
  const doubt = doubtIn(found, clear);
  if (doubt !== undefined) return { verdict: 'untested', said: doubt };
  return { verdict: passedUp.length > 0 ? 'passed-up' : 'survived', said: calmIn(found, clear) };
}

/** How many faults produced a result. */
export function clearIn({ findings, toReview, survived, passedUp }: Findings): number {
  return survived.length + passedUp.length + faultsIn(findings) + faultsIn(toReview);
}

export function isFresh({ isAccepted }: Finding): boolean {
  return !isAccepted;
}

/** Why it is no success; undefined where it is one. */
function doubtIn(found: Findings, clear: number): string | undefined {
  const { findings, toReview, missed, untried, failsAlone, problems, coverage } = found;
  const [problem] = problems;
  if (problem !== undefined) return `No result: the search was aborted: ${problem.message}`;
  const open = faultsIn(toReview.filter(isFresh));
  if (open > 0) return `No findings, but ${pluralize(open, 'run')} to review`;
  if (clear === 0) return whyNothing(found);
  if (failsAlone && findings.length === 0) {
    return 'Your tests are flaky, and reordering their requests did not reveal the cause';
  }
  // Where nobody could come first, there was nothing to survive.
  const gone = missed.filter(({ failure }) => failure.kind !== 'overtaken');
  const faults = unclearIn(found) + gone.length + untried.length + leftOutIn(found);
  const tests = unknownTestsIn(found);
  if (faults <= clear && tests <= (coverage?.faulted ?? 0)) return undefined;
  if (faults === 0)
    return `Not enough coverage: no findings, but ${pluralize(tests, 'test')} could not be checked`;
  const more = tests === 0 ? '' : `, and ${pluralize(tests, 'test')} could not be checked`;
  return `Not enough coverage: no findings, but only ${clear} of ${clear + faults} faults produced a result${more}`;
}

function calmIn(found: Findings, clear: number): string {
  const { findings, toReview, survived, passedUp, missed, untried, similar } = found;
  const known = faultsIn([...findings, ...toReview]);
  if (known > 0)
    return `No new findings: the tests fail with ${pluralize(known, 'accepted fault')}`;
  const all =
    clear + unclearIn(found) + missed.length + untried.length + similar.length + leftOutIn(found);
  const isWhole = clear === all && unknownTestsIn(found) === 0;
  const were = clear === 1 ? 'was' : 'were';
  const tried = `the ${pluralize(clear, 'fault')} that ${were} tried${clear < all ? ` (out of ${all})` : ''}`;
  const which = isWhole ? (all === 1 ? 'the fault' : `all ${all} faults`) : tried;
  if (passedUp.length === 0) return `Your application survived ${which}`;
  return `No findings with ${which}: ${survived.length} survived, ${passedUp.length} propagated to the tests`;
}

function whyNothing(found: Findings): string {
  const { missed, coverage } = found;
  if (unclearIn(found) > 0) return 'All runs with a fault were inconclusive';
  if (leftOutIn(found) > 0)
    return 'Corral could not confirm that any fault hit a request from the operator';
  if (missed.length === 0) {
    const isDone = coverage?.unrun.length === 0 && found.untried.length === 0;
    if (coverage?.isShard === true && isDone)
      return 'This shard has no faults to try: use fewer shards';
    const isCut = coverage !== undefined && coverage.unrun.length === coverage.tests;
    const why = coverage?.isInterrupted === true ? 'the search was interrupted' : 'time ran out';
    return `No fault was tried${isCut ? `: ${why} before the first run finished` : ''}`;
  }
  const problems = missed.map(({ shown }) => shown.seen.find(({ problem }) => problem)?.problem);
  if (!problems.includes(undefined))
    return `No fault was injected: ${[...new Set(problems)].join('; ')}`;
  if (missed.every(({ shown }) => shown.code !== 0)) {
    return 'No fault was injected: the tests failed first';
  }
  return `Your application did not send the request${missed.length === 1 ? '' : 's'}, so no fault was injected`;
}

function unknownTestsIn({ coverage }: Findings): number {
  const lost = coverage?.setAside.filter(({ reason }) => reason !== 'skipped' && reason !== 'racy');
  return (coverage?.unrun.length ?? 0) + (lost?.length ?? 0);
}

/** Their requests may be the test's, and may as well be the operator's. */
function leftOutIn({ ofTest, unattributed }: Findings): number {
  return ofTest.length + unattributed.length;
}

/** The others are to review. */
function unclearIn({ unclear }: Findings): number {
  return unclear.filter((one) => !isSuspect(one)).length;
}

function faultsIn(findings: readonly Finding[]): number {
  return findings.flatMap(outcomesOf).length;
}
