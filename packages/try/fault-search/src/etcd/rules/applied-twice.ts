// The application retried a write whose response was lost, and the write was not idempotent.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Rule } from '../../classifier/rule.js';
import type { StoredKey } from '../../runs/test-run.js';
import {
  coversKey,
  findSuccessfulRetry,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { hasFailedOnResult } from '../analysis/test-failure.js';

type Store = readonly StoredKey[];

export const appliedTwice: Rule = {
  name: 'applied-twice',
  check({ run, baselines }) {
    const trace = readTrace(run);
    const { faulted } = trace;
    const retry = findAppliedRetry(trace);
    if (!faulted || !retry || isIdempotent(faulted, retry)) return undefined;
    const { store } = run;
    const key = faulted.writes?.[0]?.keys.from ?? '';
    const differs = retry.writes?.[0]?.keys.from === key ? hasOtherValue : hasOtherKeyCount;
    const usualStores = baselines.flatMap((baseline) => (baseline.store ? [baseline.store] : []));
    const isDifferent =
      store !== undefined && usualStores.length > 0 && differs(key, store, usualStores);
    if (!isDifferent) return undefined;
    return {
      // If the test passes, the second write may be harmless, like a gap in a sequence of numbers.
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
function hasOtherValue(key: string, store: Store, usualStores: readonly Store[]): boolean {
  const getDigest = (keys: Store): string | undefined =>
    keys.find((other) => other.key === key)?.digest;
  const [usualDigest, ...otherDigests] = new Set(usualStores.map(getDigest));
  const isStable = usualDigest !== undefined && otherDigests.length === 0 && usualStores.length > 1;
  return isStable && getDigest(store) !== usualDigest;
}

function hasOtherKeyCount(key: string, store: Store, usualStores: readonly Store[]): boolean {
  const directory = key.slice(0, key.lastIndexOf('/') + 1);
  const countSiblings = (keys: Store): number =>
    keys.filter((other) => other.key.startsWith(directory)).length;
  return usualStores.every((usual) => countSiblings(usual) !== countSiblings(store));
}
