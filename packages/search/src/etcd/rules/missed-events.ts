// A watch was reopened, but not from where it had stopped, and no read made up for the gap.
import type { Rule } from '../../classifier/rule.js';
import { getOperation } from '../../runs/request-shapes.js';
import { coversKey, findInBaseline, hasSucceeded, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { findClosedWatches, findUndeliveredChanges } from '../analysis/watches.js';
import type { Change, ClosedWatch } from '../analysis/watches.js';

/** An application may read the current state just after it has reopened its watch. */
const catchUpMs = 500;

export const missedEvents: Rule = {
  name: 'missed-events',
  check({ run }) {
    const trace = readTrace(run);
    for (const closed of findClosedWatches(trace)) {
      const { watch, replacement } = closed;
      const change = findUndeliveredChanges(trace, closed).find((other) =>
        isSkipped(trace, closed, other),
      );
      if (replacement === undefined || change === undefined) continue;
      const harmCategory = run.code === 0 ? 'to-review' : 'finding';
      return {
        category: trace.testEndAt - replacement.at < catchUpMs ? 'undecided' : harmCategory,
        message: 'A watch was reopened, but a change in between was neither delivered nor read.',
        advice: 'Resume the watch from the revision after the last event, or read the keys again.',
        proof: [
          ...(change.request === undefined
            ? []
            : [{ request: change.request, label: 'never delivered' }]),
          { request: replacement, label: 'reopened after that change' },
        ],
        cause: `resumption of ${getOperation(watch)}`,
      };
    }
    return undefined;
  },
};

function isSkipped(
  trace: FaultTrace,
  { replacement }: ClosedWatch,
  { key, revision }: Change,
): boolean {
  if (replacement === undefined) return false;
  const resumedAt = replacement.startRevision ?? (replacement.revision ?? Infinity) + 1;
  // A failed test may have read the key itself, so then only a read that the baseline lacks counts.
  const isRead = trace.later.some(
    (request) =>
      (trace.run.code === 0 || findInBaseline(trace, request) === undefined) &&
      request.sort === 'read' &&
      hasSucceeded(request) &&
      coversKey(request, key) &&
      (request.revision ?? Infinity) >= revision,
  );
  return revision < resumedAt && !isRead;
}
