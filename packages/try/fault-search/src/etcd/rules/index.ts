// The rules for etcd clients. The first one that applies decides.
import type { Rule } from '../../classifier/rule.js';
import { findOrigin, mayTestDiscardError } from '../analysis/callers.js';
import { findAbandonedRequest, identifyHandler, readTrace } from '../analysis/fault-trace.js';
import { appliedTwice, repeatedWrite } from './applied-twice.js';
import { deadWatch, idleDeadWatch } from './dead-watch.js';
import { expiredKeys, injectedError, reportedConflict, shortWait } from './expected-failures.js';
import { leakedLock } from './leaked-lock.js';
import { ignoredLeaseError, writeWithoutLease } from './lost-lease.js';
import { lostRegistration, unnoticedLostRegistration } from './lost-registration.js';
import { missedEvents } from './missed-events.js';
import { noFailover } from './no-failover.js';
import { ownWrite } from './own-write.js';
import { crashed, hung, timedOut } from './process-failures.js';
import { swallowedError } from './swallowed-error.js';
import { requireRecordedStreams } from './unrecorded-streams.js';
import { wrongResult } from './wrong-result.js';

/**
 * Matches if the fault only hit a request or a watch of the test code. It never matches outages and expired
 * leases, because they affect the application too, whichever request triggers them.
 */
const testRequest: Rule = {
  name: 'test-request',
  check({ run, isSelected }) {
    const { effect, faulted } = readTrace(run);
    const isEvent = effect === 'closed-stream' && faulted?.sort === 'event';
    const request = isEvent ? findOrigin(run, faulted) : effect === 'error' ? faulted : undefined;
    if (isSelected || request?.caller?.isTest !== true) return undefined;
    const message = 'This request comes from the test code.';
    return { category: 'test-request', message, isSenderInDoubt: true };
  },
};

const unexplained: Rule = {
  name: 'unexplained',
  check: ({ run }) =>
    run.code === 0
      ? undefined
      : {
          category: 'to-review',
          message: 'The test failed, but not with the injected error.',
          cause: identifyHandler(readTrace(run)),
        },
};

/**
 * Wraps a rule that blames the application for not reporting an error. The wrapper downgrades the rule's finding
 * to `to-review` if the test may have received the error and ignored it, or if the failed request came from the
 * test code.
 */
function requireEvidence(rule: Rule): Rule {
  return {
    name: rule.name,
    check(evidence) {
      const diagnosis = rule.check(evidence);
      if (diagnosis?.category !== 'finding') return diagnosis;
      const { run } = evidence;
      const trace = readTrace(run);
      const { effect, faulted } = trace;
      if (effect === 'interleaving') return diagnosis;
      const origin = effect === 'closed-stream' && faulted ? findOrigin(run, faulted) : undefined;
      const failed = effect === 'lease-loss' ? [] : [faulted, origin, findAbandonedRequest(trace)];
      if (!mayTestDiscardError(run, ...(diagnosis.errorSources ?? failed))) return diagnosis;
      const message = `${diagnosis.message} However, the test may have received an error and ignored it.`;
      return { ...diagnosis, category: 'to-review', message };
    },
  };
}

export const etcdRules: readonly Rule[] = [
  testRequest,
  // These rules come before `injectedError`, because what they detect is a bug even if the test received the
  // injected error.
  ownWrite,
  writeWithoutLease,
  leakedLock,
  noFailover,
  crashed,
  injectedError,
  // The following rules only apply if the injected error did not reach the test.
  requireEvidence(ignoredLeaseError),
  ...[lostRegistration, deadWatch, missedEvents].map(requireEvidence).map(requireRecordedStreams),
  appliedTwice,
  ...[swallowedError, hung].map(requireEvidence),
  repeatedWrite,
  ...[wrongResult, unnoticedLostRegistration].map(requireEvidence),
  idleDeadWatch,
  // These rules match failed tests in which nothing proves a bug.
  reportedConflict,
  expiredKeys,
  shortWait,
  timedOut,
  unexplained,
];
