// Turns the final state of a search into its findings and its coverage.
import { collectFindings } from '../findings/findings.js';
import type { Coverage, Findings, UntriedFault } from '../findings/findings.js';
import { sumBy } from '../runs/collections.js';
import { selectRequiredFaults } from '../state/backlog.js';
import type { Candidate } from '../state/backlog.js';
import type { Exclusion, TestState } from '../state/test-state.js';
import type { PoolResult } from './worker-pool.js';

type SearchInfo = Pick<Coverage, 'runner' | 'isShard' | 'isInterrupted' | 'spentMs'>;

export function summarizeSearch(result: PoolResult, searchInfo: SearchInfo): Findings {
  const { tests, candidates, redundant, settings } = result.state;
  const required = new Set(selectRequiredFaults(tests, candidates));
  const toUntried = ({ state, planned }: Candidate): UntriedFault => ({
    ...planned.fault,
    test: state.test?.id,
  });
  const triedTests = tests.filter(({ trials }) => trials.length > 0);
  const outcomes = triedTests.flatMap(({ trials }) => trials.map(({ outcome }) => outcome));
  return collectFindings(outcomes, settings.accepted, {
    untried: [...required].map(toUntried),
    similar: candidates.filter((candidate) => !required.has(candidate)).map(toUntried),
    redundant: redundant.map(toUntried),
    ofTest: tests.flatMap(({ testFaults }) => testFaults),
    failsAlone: triedTests.length > 0 && triedTests.every((state) => findRacyRun(state)),
    problems: result.problems,
    coverage: measureCoverage(result, searchInfo),
  });
}

function measureCoverage(result: PoolResult, searchInfo: SearchInfo): Coverage {
  const { tests, candidates, redundant } = result.state;
  const isFaulted = ({ trials }: TestState): boolean =>
    trials.some(({ outcome }) => !['missed', 'test-request'].includes(outcome.classification.rank));
  const withCandidates = new Set(candidates.map(({ state }) => state));
  const withRedundant = new Set(redundant.map(({ state }) => state));
  const testsWithoutFaults = tests.filter(
    (state) =>
      state.plan && !state.exclusion && state.trials.length === 0 && !withCandidates.has(state),
  );
  return {
    ...searchInfo,
    ...(result.state.settings.only.length > 0 && { hasSelectedFaults: true }),
    tests: tests.length,
    faulted: tests.filter(isFaulted).length,
    idle: testsWithoutFaults.filter((state) => !withRedundant.has(state)).length,
    withoutOperator: testsWithoutFaults.filter(({ plan }) => plan?.selection.lacksOperator).length,
    redundant: testsWithoutFaults.filter((state) => withRedundant.has(state)).length,
    unrun: tests
      .filter(({ needsBaseline, trials }) => needsBaseline && trials.length === 0)
      .map(({ test }) => test?.id),
    setAside: tests.flatMap((state) => state.exclusion ?? findRacyRun(state) ?? []),
    tried: sumBy(tests, ({ trials }) => trials.length),
    completeMs: estimateCompleteMs(result, searchInfo.spentMs),
  };
}

function estimateCompleteMs({ state: search, workerCount }: PoolResult, spentMs: number): number {
  const { tests, candidates } = search;
  const startedCount = tests.filter(({ needsBaseline }) => !needsBaseline).length;
  const delays = tests.flatMap(({ trials, durationMs }) =>
    trials.map(({ run }) => run.lengthMs - durationMs),
  );
  const meanDelayMs = Math.max(0, sumBy(delays, (ms) => ms) / Math.max(1, delays.length));
  // If possible, estimate only from the primary faults, which target the first of each group of similar requests. A
  // stress test sends thousands of similar requests, and their faults would dominate the estimate.
  const primary = candidates.filter(({ planned }) => planned.priority === 'primary');
  const remaining = primary.length > 0 || startedCount < tests.length ? primary : candidates;
  const remainingMs = sumBy(remaining, ({ state }) => state.durationMs + meanDelayMs);
  // Scale the estimate up for the tests that never ran, assuming that they take as long as the others.
  return (
    ((spentMs + remainingMs / Math.max(1, workerCount)) * tests.length) / Math.max(1, startedCount)
  );
}

/**
 * Returns a `racy` exclusion if the test has both passed and failed without a fault. Such a test only gets the
 * faults that reorder its requests.
 */
function findRacyRun({ plan, baselines }: TestState): Exclusion | undefined {
  const failedRun = plan && baselines.findLast(({ code }) => code !== 0);
  return failedRun && { reason: 'racy', shown: failedRun };
}
