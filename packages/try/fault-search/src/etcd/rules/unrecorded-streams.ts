// Skips the checks on watches and lease renewals if the fault may have hit a stream that the proxy did not record.
import { notObserved } from '@corral/kit';
import { skipCheck } from '../../classifier/rule.js';
import type { Rule } from '../../classifier/rule.js';
import { readTrace } from '../analysis/fault-trace.js';

/**
 * Wraps a rule that depends on recorded watch events or lease renewals. If the rule finds nothing and the proxy
 * has failed to record a stream, the wrapper reports the check as skipped.
 */
export function requireRecordedStreams(rule: Rule): Rule {
  return {
    name: rule.name,
    check(evidence) {
      const diagnosis = rule.check(evidence);
      const { unrecordedStream } = evidence.run;
      if (diagnosis !== undefined || unrecordedStream === undefined) return diagnosis;
      // Do not report the check as skipped if the fault only fails one request or reorders two. Such a fault
      // cannot have affected the unrecorded stream.
      const { effect } = readTrace(evidence.run);
      if (effect === 'error' || effect === 'interleaving') return undefined;
      return skipCheck(notObserved(unrecordedStream));
    },
  };
}
