// Detects a false conflict: the application retried a write that had already been applied, and mistook its own
// first write for that of another client.
import { conditionUnmet } from '@corral/fault-proxy';
import type { Rule } from '../../classifier/rule.js';
import { findRetry } from '../../runs/test-run.js';
import { findSuccessfulRetry, identifyHandler, readTrace } from '../analysis/fault-trace.js';
import { isOwnedByLease } from '../analysis/locks.js';
import { isErrorPropagated } from '../analysis/test-failure.js';

export const ownWrite: Rule = {
  name: 'own-write',
  check({ run }) {
    const trace = readTrace(run);
    const { faulted, later } = trace;
    const wasApplied = faulted?.failure === 'answer-lost' && (faulted.wrote ?? []).length > 0;
    if (run.code === 0 || !wasApplied || isOwnedByLease(faulted)) return undefined;
    const retry = later.findLast(({ failure }) => failure !== undefined) ?? findRetry(faulted, run);
    const isKeyGone = /^no (such key|keys deleted)$/.test(retry?.answer ?? '');
    if (retry === undefined || (retry.answer !== conditionUnmet && !isKeyGone)) return undefined;
    // Report nothing if no retry succeeded and the injected error reached the test. The test may then have sent
    // the second write itself, to provoke a conflict.
    if (findSuccessfulRetry(trace, faulted) === undefined && isErrorPropagated(trace))
      return undefined;
    return {
      category: 'finding',
      message: isKeyGone
        ? 'The application retried a delete, and did not expect that its first attempt had removed the key.'
        : 'The application mistook its own write for that of another client.',
      proof: [{ request: retry, label: 'retry' }],
      cause: identifyHandler(trace),
    };
  },
};
