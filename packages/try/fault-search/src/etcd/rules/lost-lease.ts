// Rules that detect an application which ignores the loss of a lease.
import { conditionUnmet } from '@corral/fault-proxy';
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Category } from '../../classifier/outcome.js';
import type { Rule } from '../../classifier/rule.js';
import { getCallSite } from '../../runs/request-shapes.js';
import { isSentInBackground } from '../analysis/callers.js';
import {
  findInBaseline,
  findSuccessfulRetry,
  getServerError,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { findRelease, getAcquiredKey, isLeasedLock, isOwnedByLease } from '../analysis/locks.js';
import { hasFailedOnResult, isErrorLogged, isErrorPropagated } from '../analysis/test-failure.js';

/** A client may need this long to stop its work, once etcd has told it that its lease is gone. */
const reactionMs = 1_000;

/** Matches if the application kept writing after its lock had expired. */
export const writeWithoutLease: Rule = {
  name: 'lost-lease',
  check({ run }) {
    const trace = readTrace(run);
    const [write] = findUnguardedWrites(trace);
    // Check that the lost lease belonged to a lock. An application may keep writing after an ordinary key with a
    // TTL has expired.
    const lock = trace.requests.find(
      (request) => isLeasedLock(trace.requests, request) && wasHeldAtFault(trace, request),
    );
    if (write === undefined || lock === undefined) return undefined;
    return {
      category: assessHarm(trace),
      message: `The application kept writing after it had lost its lease: ${write.text}`,
      proof: [
        { request: lock, label: 'lock acquired' },
        { request: write, label: 'written without the lock' },
      ],
      cause: `expiry of ${getCallSite(lock, run.test)}`,
    };
  },
};

/**
 * Matches if etcd rejected a write because its lease no longer existed, and the application did not report the
 * error.
 */
export const ignoredLeaseError: Rule = {
  name: 'lost-lease',
  check({ run }) {
    const trace = readTrace(run);
    const rejected = trace.requests.find(
      (request) =>
        request.sort === 'write' &&
        request.at <= trace.testEndAt &&
        !request.name.startsWith('Lease') &&
        /lease not found/.test(getServerError(request) ?? '') &&
        // Ignore an error that the baseline run gets too, because some tests provoke it on purpose.
        findInBaseline(trace, request)?.answer !== request.answer &&
        findSuccessfulRetry(trace, request) === undefined,
    );
    if (trace.effect !== 'lease-loss' || rejected === undefined) return undefined;
    if (!hasFailedOnResult(run)) return undefined;
    // Count a logged error as reported if the write was sent in the background. Background work can only report
    // an error by logging it or by calling an error handler.
    const isReported = isSentInBackground(rejected) && isErrorLogged(trace);
    const reaction = isReported ? 'only logged' : 'did not report';
    return {
      category: isReported ? 'to-review' : 'finding',
      errorSources: [rejected],
      message: `etcd rejected a write because its lease no longer existed, and the application ${reaction} the error: ${rejected.text}`,
      advice: 'Return the error, or repeat the write with a new lease.',
      proof: [{ request: rejected, label: 'rejected' }],
      cause: identifyHandler(trace, rejected),
    };
  },
};

/**
 * Returns the writes that a client sent after it had lost its lease, except for those that succeeded on the
 * condition that it held a lock. For these, etcd has verified the lock. Corral may not have noticed that the
 * client acquired a new lock, because Go's client spreads its requests over several connections.
 */
function findUnguardedWrites({ requests }: FaultTrace): readonly EtcdRequestRecord[] {
  const lockKeys = requests
    .filter(isOwnedByLease)
    .flatMap((request) => getAcquiredKey(request)?.keys.from ?? []);
  const guards = lockKeys.flatMap((key) =>
    ['exists', 'is unchanged', 'has the same'].map((condition) => ` ${key} ${condition}`),
  );
  const isGuarded = ({ text, answer }: EtcdRequestRecord): boolean =>
    answer !== conditionUnmet && guards.some((guard) => text.includes(guard));
  return requests.filter((request) => request.isAfterLeaseLoss === true && !isGuarded(request));
}

function assessHarm(trace: FaultTrace): Category {
  const { run, requests } = trace;
  if (run.code !== 0) {
    // Downgrade the finding to `to-review` if the test failed with the lease error itself, because such a failure
    // does not show that the write did harm.
    return run.result?.failure === undefined || !isErrorPropagated(trace) ? 'finding' : 'to-review';
  }
  // Ask for a review only if the application kept writing after etcd told it that the lease is gone. Before that
  // response to a renewal, even a correct client cannot know of the loss.
  const noticedAt = requests.find(({ answer }) => answer === 'lease is gone')?.at ?? Infinity;
  const hasIgnoredNotice = findUnguardedWrites(trace).some(({ at }) => at > noticedAt + reactionMs);
  return hasIgnoredNotice ? 'to-review' : 'undecided';
}

function wasHeldAtFault(
  { requests, faultStartAt }: FaultTrace,
  acquisition: EtcdRequestRecord,
): boolean {
  const releasedAt = findRelease(requests, acquisition)?.at ?? Infinity;
  return acquisition.at < faultStartAt && releasedAt >= faultStartAt;
}
