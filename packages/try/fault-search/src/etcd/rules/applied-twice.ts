// Detects a write that was applied twice: its response was lost, the application retried it, and it was not
// idempotent.
import { haveCommonKeys, singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import { skipCheck } from '../../classifier/rule.js';
import type { Evidence, Rule } from '../../classifier/rule.js';
import { observeKeys } from '../../runs/final-state.js';
import type { StoredKey } from '../../runs/test-run.js';
import {
  coversKey,
  findSuccessfulRetry,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { hasFailedOnResult } from '../analysis/test-failure.js';

/**
 * The keys in one range at the end of the run with the fault (`actual`), and at the end of each baseline run
 * (`usual`, which is never empty).
 */
type Comparison = {
  readonly actual: readonly StoredKey[];
  readonly usual: readonly (readonly StoredKey[])[];
};

/**
 * Matches the keys in the v2 directories that the cluster's own programs use. These directories are not cleared
 * between runs, so they may contain keys from earlier runs.
 */
const unclearedKeyPattern = /^\/v2\/keys\/(?:_?coreos\.com|_etcd)\//;

export const appliedTwice: Rule = {
  name: 'applied-twice',
  check(evidence) {
    const { run } = evidence;
    const trace = readTrace(run);
    const { faulted } = trace;
    const retry = findAppliedRetry(trace);
    if (!faulted || !retry || isIdempotent(faulted, retry)) return undefined;
    const key = faulted.writes?.[0]?.keys.from ?? '';
    if (faulted.isToOwnServer !== true && unclearedKeyPattern.test(key))
      return skipCheck(notObserved('the key is in a directory that is not cleared between runs'));
    const differs = retry.writes?.[0]?.keys.from === key ? hasOtherValue : hasOtherKeyCount;
    const isDifferent = differs(key, evidence);
    if (isDifferent.kind === 'missing') return skipCheck(isDifferent);
    if (!isDifferent.value) return undefined;
    return {
      // Leave the run undecided if the test passed, because the second write may be harmless. For example, it
      // may only leave a gap in a sequence of numbers.
      category: run.code === 0 ? 'undecided' : 'finding',
      message:
        'The retry applied the write a second time, so the store ended up with different contents.',
      advice:
        'Make the write idempotent: store a request ID with it, and check for that ID before you retry.',
      proof: [{ request: retry, label: 'applied again' }],
      cause: identifyHandler(trace),
    };
  },
};

/**
 * Matches if the application safely retried an idempotent write, but the test noticed the second write. For
 * example, the test may count events or key versions.
 */
export const repeatedWrite: Rule = {
  name: 'fault-effect',
  check({ run }) {
    const trace = readTrace(run);
    const retry = findAppliedRetry(trace);
    if (!hasFailedOnResult(run) || !trace.faulted || !retry || !isIdempotent(trace.faulted, retry))
      return undefined;
    const isObserved = trace.requests.some(
      (request) =>
        (request.sort === 'watch' || (request.sort === 'read' && request.at > retry.at)) &&
        retry.wrote?.some((key) => coversKey(request, key)),
    );
    return isObserved
      ? {
          category: 'expected',
          message: 'The test noticed that a retry wrote the same value again.',
        }
      : {
          category: 'to-review',
          message:
            'A retry wrote the same value again, and the test failed. It may only check the previous value or the revision in the response.',
          cause: identifyHandler(trace),
        };
  },
};

function findAppliedRetry(trace: FaultTrace): EtcdRequestRecord | undefined {
  const { faulted } = trace;
  if (faulted?.failure !== 'answer-lost' || !faulted.wrote?.length) return undefined;
  const retry = findSuccessfulRetry(trace, faulted);
  return retry?.wrote?.length ? retry : undefined;
}

function isIdempotent(first: EtcdRequestRecord, retry: EtcdRequestRecord): boolean {
  const describe = ({ writes = [] }: EtcdRequestRecord): string =>
    JSON.stringify(writes.map(({ keys, digest }) => [keys, digest]));
  return describe(first) === describe(retry);
}

/**
 * Whether the key's value differs from its value in the baseline runs. Returns false if the value also varies
 * between baseline runs, as a timestamp does.
 */
function hasOtherValue(key: string, evidence: Evidence): Observation<boolean> {
  const comparison = compareRange(singleKeyRange(key), evidence);
  if (comparison.kind === 'missing') return comparison;
  const { actual, usual } = comparison.value;
  const [usualDigest, ...otherDigests] = new Set(usual.map(([stored]) => stored?.digest));
  if (usualDigest === undefined || otherDigests.length > 0 || actual[0]?.digest === usualDigest)
    return observed(false);
  return usual.length > 1
    ? observed(true)
    : notObserved('a single run without a fault cannot show whether a value varies between runs');
}

function hasOtherKeyCount(key: string, evidence: Evidence): Observation<boolean> {
  const directory = key.slice(0, key.lastIndexOf('/') + 1);
  // Build the range of all keys in the directory. `a/` ends at `a0`, because `0` follows `/` in ASCII.
  const range = { from: directory, ...(directory !== '' && { to: `${directory.slice(0, -1)}0` }) };
  const comparison = compareRange(range, evidence);
  if (comparison.kind === 'missing') return comparison;
  const { actual, usual } = comparison.value;
  return observed(usual.every(({ length }) => length !== actual.length));
}

function compareRange(range: KeyRange, { run, baselines }: Evidence): Observation<Comparison> {
  const isInRange = (other: KeyRange): boolean => haveCommonKeys([range], [other]);
  const actual = observeKeys(run, isInRange);
  if (actual.kind === 'missing') return actual;
  const usual = baselines
    .map((baseline) => observeKeys(baseline, isInRange))
    .flatMap((keys) => (keys.kind === 'present' ? [keys.value] : []));
  return usual.length > 0
    ? observed({ actual: actual.value, usual })
    : notObserved('the contents of etcd after the runs without a fault are unknown');
}
