// The overall verdict of a search, which the exit code and all reports share.
import { pluralize } from '@corral/kit';
import type { Outcome } from '../classifier/outcome.js';
import { formatFaultId } from '../runs/fault-id.js';
import { findInjectionProblem } from '../runs/test-run.js';
import {
  hasEtcdTestRequests,
  isNew,
  listInconclusive,
  listOutcomes,
  listUntriedTestFaults,
} from './findings.js';
import type { Finding, Findings } from './findings.js';
import { countSkippedChecks, describeSkippedChecks } from './skipped-checks.js';

/**
 * The overall result of a search.
 * - `broken`: a new bug was found.
 * - `survived`: no new bug was found. Up to half of the faults may be undecided, or have no result.
 * - `passed-up`: no new bug was found, but some faults made a test fail in an expected way.
 * - `untested`: the runs are not enough to show that the application is safe.
 * - `empty`: this shard's part of the search contains no fault. The other shards may have some.
 */
export type Verdict = 'broken' | 'survived' | 'passed-up' | 'untested' | 'empty';

/** Returns the overall verdict. Findings that the user has accepted do not make it `broken`. */
export function getVerdict(result: Findings): Verdict {
  return explainVerdict(result).verdict;
}

type ExplainedVerdict = { readonly verdict: Verdict; readonly headline: string };

/**
 * Returns the overall verdict, and the headline that reports show for it. Skipped checks appear in the headline,
 * but do not change the verdict.
 */
export function explainVerdict(result: Findings): ExplainedVerdict {
  const { verdict, headline } = decideVerdict(result);
  const skippedChecks = describeSkippedChecks(countSkippedChecks(result));
  return { verdict, headline: skippedChecks ? `${headline}. ${skippedChecks}` : headline };
}

function decideVerdict(result: Findings): ExplainedVerdict {
  const { passedUp, expected = [] } = result;
  const findings = result.findings.filter(isNew);
  if (findings.length > 0) {
    const faults = `${countFaults(findings)} of ${pluralize(countTried(result), 'fault')}`;
    const headline = `${pluralize(findings.length, 'finding')}, caused by ${faults}`;
    return { verdict: 'broken', headline };
  }
  if (isEmptyShard(result)) return { verdict: 'empty', headline: describeEmptyShard(result) };
  const doubt = describeDoubt(result);
  if (doubt !== undefined) return { verdict: 'untested', headline: doubt };
  const verdict = passedUp.length + expected.length > 0 ? 'passed-up' : 'survived';
  return { verdict, headline: describeSuccess(result) };
}

/** Returns the number of faults that were tried. It matches the count in the progress output. */
export function countTried(result: Findings): number {
  return listDecided(result).length + listWithoutResult(result).length;
}

function listDecided(result: Findings): readonly Outcome[] {
  const { findings, toReview, survived, passedUp, expected = [] } = result;
  return [survived, passedUp, expected, [...findings, ...toReview].flatMap(listOutcomes)].flat();
}

/** Lists the outcomes that show neither a bug nor its absence. */
function listWithoutResult(result: Findings): readonly Outcome[] {
  const { undecided = [], missed, unattributed, skipped = [], testRequests = [] } = result;
  return [undecided, listInconclusive(result), missed, unattributed, skipped, testRequests].flat();
}

/** Lists the IDs of the faults from `--only` that produced a result in none of the test commands. */
function listOpenSelectedFaults(result: Findings): readonly string[] {
  if (result.coverage?.hasSelectedFaults !== true) return [];
  const decidedIds = new Set(listDecided(result).map(({ failure }) => formatFaultId(failure)));
  const faults = [...listWithoutResult(result).map(({ failure }) => failure), ...result.untried];
  return [...new Set(faults.map(formatFaultId))].filter((id) => !decidedIds.has(id));
}

function countFaults(findings: readonly Finding[]): number {
  return findings.flatMap(listOutcomes).length;
}

/**
 * Counts the faults that were tried or should have been. Faults that were skipped as similar or redundant do not
 * count.
 */
function countPlanned(result: Findings): number {
  return countTried(result) + result.untried.length + listUntriedTestFaults(result).length;
}

function countUncheckedTests({ coverage }: Findings): number {
  const { unrun = [], setAside: exclusions = [] } = coverage ?? {};
  const unchecked = exclusions.filter(({ reason }) => reason !== 'skipped' && reason !== 'racy');
  return unrun.length + unchecked.length;
}

/** Whether the search is a shard that checked all of its tests, and found no fault to try in them. */
function isEmptyShard(result: Findings): boolean {
  const { coverage, problems, similar } = result;
  if (coverage?.isShard !== true || coverage.isInterrupted === true) return false;
  const hasOnlySkips = coverage.setAside.every(({ reason }) => reason === 'skipped');
  const lists = [problems, similar, coverage.unrun];
  return hasOnlySkips && countPlanned(result) === 0 && lists.every(({ length }) => length === 0);
}

function describeEmptyShard({ coverage }: Findings): string {
  const tests = pluralize(coverage?.tests ?? 0, 'test');
  return `This shard is empty: it has no fault to try in its ${tests}. If all shards are empty, your tests do not connect to Corral`;
}

/** Returns why a search without new findings is not a success, or undefined if it is one. */
function describeDoubt(result: Findings): string | undefined {
  const { findings, missed, failsAlone, problems, coverage } = result;
  const [problem] = problems;
  if (problem !== undefined) return `No result: the search was aborted: ${problem.message}`;
  const toReview = result.toReview.filter(isNew);
  if (toReview.length > 0) {
    const faults = countFaults(toReview);
    const cause = faults > toReview.length ? `, caused by ${faults} faults` : '';
    return `No findings, but ${pluralize(toReview.length, 'run')} to review${cause}`;
  }
  const results = listDecided(result).length;
  if (results === 0) return describeLackOfResults(result);
  if (failsAlone && findings.length === 0) {
    return 'Your tests are flaky, and reordering their requests did not reveal the cause';
  }
  const openIds = listOpenSelectedFaults(result);
  if (openIds.length > 0) return `No findings, but no result for ${openIds.join(', ')}`;
  const planned = countPlanned(result);
  // Do not count missed `overtaken` faults as gaps in coverage. Such a fault can only be injected if there is a
  // competing request.
  const withoutRace = missed.filter(({ failure }) => failure.kind === 'overtaken').length;
  // Faults on requests from the test code are not a gap in coverage either. This only applies to etcd, where a
  // stack trace proves who sent the request.
  const testRequestFaults = hasEtcdTestRequests(result) ? result.ofTest.length : 0;
  const openFaults = planned - results - withoutRace - testRequestFaults;
  const uncheckedTests = countUncheckedTests(result);
  const coveredTests = (coverage?.faulted ?? 0) + (coverage?.redundant ?? 0);
  if (openFaults <= results && uncheckedTests <= coveredTests) return undefined;
  const gaps = [
    ...(openFaults > 0 ? [`only ${results} of ${planned} faults produced a result`] : []),
    ...(uncheckedTests > 0 ? [`${pluralize(uncheckedTests, 'test')} could not be checked`] : []),
  ];
  return `Not enough coverage: no findings, but ${gaps.join(', and ')}`;
}

function describeLackOfResults(result: Findings): string {
  const { missed, ofTest, unattributed, skipped = [], undecided = [], coverage } = result;
  if (undecided.length > 0) return 'No result: no run with a fault could be decided';
  if (listInconclusive(result).length > 0) return 'All runs with a fault were inconclusive';
  if (skipped.length > 0) return 'No result: the test skipped itself after the fault';
  if (ofTest.length + unattributed.length > 0) {
    return `Corral could not confirm that any fault hit a request from the ${hasEtcdTestRequests(result) ? 'application' : 'operator'}`;
  }
  if (missed.length === 0) {
    if (coverage === undefined || coverage.unrun.length < coverage.tests) {
      return 'No fault was tried';
    }
    const reason =
      coverage.isInterrupted === true ? 'the search was interrupted' : '--time ran out';
    return `No fault was tried: ${reason} before the first run finished`;
  }
  const runs = missed.map(({ shown }) => shown);
  const problems = runs.map(findInjectionProblem);
  if (!problems.includes(undefined)) {
    return `No fault was injected: ${[...new Set(problems)].join('; ')}`;
  }
  if (runs.every(({ code }) => code !== 0)) return 'No fault was injected: the tests failed first';
  return `Your application did not send the request${missed.length === 1 ? '' : 's'}, so no fault was injected`;
}

function describeSuccess(result: Findings): string {
  const { survived, passedUp, expected = [], undecided = [], similar, redundant = [] } = result;
  const accepted = countFaults([...result.findings, ...result.toReview]);
  if (accepted > 0) {
    return `No new findings: the tests fail with ${pluralize(accepted, 'accepted fault')}`;
  }
  const tried = countTried(result);
  const total = countPlanned(result) + similar.length + redundant.length;
  const all = total === 1 ? 'the fault' : `all ${total} faults`;
  const some = `the ${pluralize(tried, 'fault')} that ${tried === 1 ? 'was' : 'were'} tried`;
  const complete = countUncheckedTests(result) === 0 ? all : some;
  const faults = tried < total ? `${some} (out of ${total})` : complete;
  if (survived.length === tried) return `Your application survived ${faults}`;
  const counts = Object.entries({
    undecided: undecided.length,
    'without a result': listWithoutResult(result).length - undecided.length,
    'failed a test as expected': expected.length,
    'propagated to the tests': passedUp.length,
  }).flatMap(([label, count]) => (count === 0 ? [] : `${count} ${label}`));
  return `No findings with ${faults}: ${survived.length} survived, ${counts.join(', ')}`;
}
