// Tells a bug from an error that was passed up to the test, by the failed run and by what the application survives.
import { haveCommonKeys } from '@corral/witness';
import { masked, shapeOf } from '../plan/shapes.js';
import { hasCrashedOutsideTest } from '../runners/output.js';
import { findFaultedRequest, getOutputLines, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Outcome } from '../runs/examine.js';
import type { Protocol, Signs } from '../runs/protocol.js';
import { assertionOf, placeOf } from './assertion.js';

export type Rank = 'finding' | 'to-review' | 'passed-up';

const ranks = {
  /** With `--strict` or `--only`. */
  'test-failed': 'finding',
  'own-write': 'finding',
  'lost-lease': 'finding',
  hung: 'finding',
  crashed: 'finding',
  'wrong-result': 'finding',
  'gave-up': 'finding',
  duplicate: 'finding',
  'changed-state': 'finding',
  'minor-change': 'to-review',
  'short-wait': 'to-review',
  'unknown-sender': 'to-review',
  'timed-out': 'to-review',
  unexplained: 'to-review',
  unconfirmed: 'to-review',
  'injected-error': 'passed-up',
} as const satisfies Record<string, Rank>;

export type Evidence = keyof typeof ranks;
export type Ranking = { readonly rank: Rank; readonly evidence: Evidence; readonly said: string };
export type Ranker = (failed: Outcome) => Ranking;

/**
 * Libraries that pass errors up survived up to half of the faults at their writes, since clients retry some by themselves.
 * One more fault is counted as lost, so that a few lucky runs promise nothing.
 */
const survivedLeast = 2 / 3;
/** A library that retries in one call, and passes errors up at several kinds of write, does so by design. */
const givingUpMost = 1;

export function rankingBy(evidence: Evidence, said: string): Ranking {
  return { rank: ranks[evidence], evidence, said };
}

export const strictRanker: Ranker = () => rankingBy('test-failed', '');

/** `all` are the outcomes of the search so far. */
export function rankerOf(protocol: Protocol, all: readonly Outcome[]): Ranker {
  const read = (shown: TestRun): Reading | undefined => readingOf(protocol, shown);
  const judged = all.filter(({ verdict, isShared }) => verdict !== 'missed' && isShared !== true);
  // A write whose error is ignored, as in a clean-up, promises nothing.
  const atWrites = judged.filter(
    ({ shown, verdict }) =>
      read(shown)?.isErrorAtWrite === true &&
      (verdict !== 'survived' || read(shown)?.isFollowedUp === true),
  );
  const passingUp = new Set(
    atWrites.flatMap(({ shown, failure }) =>
      read(shown)?.isReported === true && shown.code !== 0 ? shapeOf(failure.name) : [],
    ),
  );
  return (outcome) => {
    const reading = read(outcome.shown);
    if (reading === undefined) return strictRanker(outcome);
    const isOther = ({ failure, shown }: Outcome): boolean =>
      failure.name !== outcome.failure.name || shown.test !== outcome.shown.test;
    // Clients retry reads by themselves, so only writes show what an application promises for its writes.
    const writes = atWrites.filter(isOther);
    const isByWrites = writes.length > 1 || reading.isErrorAtWrite;
    // One bug in the handling of a watch shows with most faults of an application that only watches.
    const isSameSymptom = ({ shown, failed }: Outcome): boolean =>
      failed > 0 && !reading.isReported && read(shown)?.symptom === reading.symptom;
    const others = isByWrites
      ? writes
      : judged.filter((one) => one.shown !== outcome.shown && !isSameSymptom(one));
    const survived = others.filter(({ verdict }) => verdict === 'survived').length;
    const isInBody =
      outcome.isShared !== true && outcome.shown.result?.failure?.phase === undefined;
    const promise =
      isInBody && passingUp.size <= givingUpMost && survived / (others.length + 1) >= survivedLeast
        ? `it survives ${survived} of ${others.length} other faults${isByWrites ? ' injected into writes' : ''}`
        : undefined;
    return rankOf(outcome.shown, reading, promise);
  };
}

type Reading = Signs & {
  readonly isErrorAtWrite: boolean;
  /** The injected error is in the test's failure. */
  readonly isReported: boolean;
  /** It is somewhere in the output, where clients also log errors that they then retry. */
  readonly isLogged: boolean;
  readonly isRetried: boolean;
  /** The same write succeeded later, from any client: a script starts a new one for each request. */
  readonly isWrittenAgain: boolean;
  /** The request was retried, or its keys were looked at again. */
  readonly isFollowedUp: boolean;
  /** The same where the same assertion fails, and not with the injected error. */
  readonly symptom: string | undefined;
};

/** `promise` says why the application can be expected to survive a fault. */
function rankOf(shown: TestRun, reading: Reading, promise: string | undefined): Ranking {
  const { nature, harm, isReported, isLogged, isRetried } = reading;
  const kind = shown.result?.failure?.kind;
  if (harm !== undefined && !isReported) return rankingBy(harm.evidence, harm.said);
  const isUnretried = nature === 'error' && !isRetried;
  if (harm?.evidence === 'own-write') {
    return rankingBy(
      'unexplained',
      'a retry conflicted with its own first attempt, but the failure message looks like the injected error',
    );
  }
  const isSingle = nature === 'error' && shown.failure?.times === undefined;
  if (promise !== undefined && (reading.hasGivenUp === true || (isSingle && isReported))) {
    return rankingBy('gave-up', `The application gave up at this request, although ${promise}.`);
  }
  // Without a runner's report, a client's warning cannot be told from the reason for the failure.
  const isOpaque = shown.result === undefined;
  if (isReported && isOpaque && reading.isWrittenAgain) {
    return rankingBy(
      'unexplained',
      'the command printed the injected error, but failed although it then repeated the write successfully',
    );
  }
  if (isReported) return passedUp;
  const isHung = shown.isHung && kind === undefined;
  // Without a failed assertion to read, the log has to do: a test hangs when a thread of it has ended with the error.
  const isUnread = shown.result?.failure?.file === undefined;
  const hasEndedWithIt = isLogged && isUnread && (isUnretried || (isHung && !isRetried));
  if (hasEndedWithIt && promise === undefined) {
    return isHung && isOpaque && shown.test === undefined
      ? rankingBy('unexplained', 'the command printed the injected error, and then hung')
      : passedUp;
  }
  if (isHung)
    return rankingBy('hung', 'The application hung without reporting an error to the test.');
  if (hasCrashedOutsideTest(getOutputLines(shown)) || (kind === 'crash' && !isUnretried)) {
    return rankingBy(
      'crashed',
      'The application crashed with an error other than the injected one.',
    );
  }
  if (kind === 'timeout') {
    return rankingBy('timed-out', 'the test timed out; its timeout may simply be too short');
  }
  if (nature === 'order') {
    return rankingBy('wrong-result', 'The result was wrong, although no request failed.');
  }
  if (promise !== undefined && reading.excuse === undefined) {
    const said = `The test failed with an error other than the injected one. The application is expected to recover, because ${promise}.`;
    return rankingBy('wrong-result', said);
  }
  return rankingBy(
    'unexplained',
    reading.excuse ?? 'the test failed with an error other than the injected one',
  );
}

const passedUp = rankingBy('injected-error', 'the injected error was propagated to the test');

/** A search ranks its failed runs again after each run. */
const readings = new WeakMap<TestRun, Reading | undefined>();

function readingOf(protocol: Protocol, shown: TestRun): Reading | undefined {
  if (readings.has(shown)) return readings.get(shown);
  const signs = protocol.signsOf?.(shown);
  const hit = findFaultedRequest(shown);
  const usual = new Set(shown.baseline && getOutputLines(shown.baseline).map(masked));
  const showsError = (line: string): boolean =>
    signs?.error?.test(line) === true && !usual.has(masked(line));
  const message = shown.result?.failure?.message.split('\n');
  const assertion = assertionOf(shown);
  // The last lines of a run that was killed are whatever it logged last.
  const isReported = (message ?? (shown.isHung ? [] : assertion.message)).some(showsError);
  const where = [...assertion.tests, placeOf(assertion) ?? assertion.message.map(masked)].join();
  const isRetried = hit !== undefined && findRetry(hit, shown) !== undefined;
  const later = hit === undefined ? [] : shown.seen.slice(shown.seen.indexOf(hit) + 1);
  const reading = signs && {
    ...signs,
    isErrorAtWrite: signs.nature === 'error' && hit?.sort === 'write' && !shown.failure?.times,
    isReported,
    symptom: isReported ? undefined : where,
    isLogged: getOutputLines(shown).some(showsError),
    isRetried,
    isWrittenAgain: later.some(({ text, wrote = [] }) => text === hit?.text && wrote.length > 0),
    isFollowedUp: isRetried || later.some(({ keys = [] }) => haveCommonKeys(keys, hit?.keys ?? [])),
  };
  readings.set(shown, reading);
  return reading;
}
