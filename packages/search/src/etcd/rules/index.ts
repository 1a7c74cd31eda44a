// The rules for etcd clients. The first one that applies decides.
import type { Rule } from '../../classifier/rule.js';
import { identifyHandler, readTrace } from '../analysis/fault-trace.js';
import { appliedTwice, repeatedWrite } from './applied-twice.js';
import { deadWatch } from './dead-watch.js';
import { expiredKeys, injectedError, reportedConflict, shortWait } from './expected-failures.js';
import { leakedLock } from './leaked-lock.js';
import { ignoredLeaseError, writeWithoutLease } from './lost-lease.js';
import { lostRegistration } from './lost-registration.js';
import { missedEvents } from './missed-events.js';
import { noFailover } from './no-failover.js';
import { ownWrite } from './own-write.js';
import { crashed, hung, timedOut } from './process-failures.js';
import { swallowedError } from './swallowed-error.js';
import { wrongResult } from './wrong-result.js';

const unexplained: Rule = {
  name: 'unexplained',
  check: ({ run }) =>
    run.code === 0
      ? undefined
      : {
          category: 'to-review',
          message: 'The test failed with an error other than the injected one.',
          cause: identifyHandler(readTrace(run)),
        },
};

export const etcdRules: readonly Rule[] = [
  // Harm that the trace proves, whatever error the test reports.
  ownWrite,
  writeWithoutLease,
  leakedLock,
  noFailover,
  crashed,
  injectedError,
  // Harm that the test has seen, or could have seen, instead of the injected error.
  ignoredLeaseError,
  lostRegistration,
  deadWatch,
  missedEvents,
  appliedTwice,
  swallowedError,
  hung,
  repeatedWrite,
  wrongResult,
  // Failures without proof of harm.
  reportedConflict,
  expiredKeys,
  shortWait,
  timedOut,
  unexplained,
];
