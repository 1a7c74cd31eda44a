// Skips the checks on watches and lease renewals if the fault may have hit a stream that the proxy did not record.
import { notObserved } from '@corral/kit/internal';
import { skipCheck } from '../../classifier/rule.js';
import type { Rule } from '../../classifier/rule.js';
import { readTrace } from '../analysis/fault-trace.js';

/** Wraps a rule that finds nothing if the trace lacks a watch or a lease's renewals. */
export function requireRecordedStreams(rule: Rule): Rule {
  return {
    name: rule.name,
    check(evidence) {
      const diagnosis = rule.check(evidence);
      const { unrecordedStream } = evidence.run;
      if (diagnosis !== undefined || unrecordedStream === undefined) return diagnosis;
      // These faults only affect one request, or the order of two.
      const { effect } = readTrace(evidence.run);
      if (effect === 'error' || effect === 'interleaving') return undefined;
      return skipCheck(notObserved(unrecordedStream));
    },
  };
}
