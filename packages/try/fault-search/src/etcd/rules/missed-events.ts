// Detects missed watch events: the application reopened a watch at a later revision than where it had stopped, and
// did not read the keys to catch up.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { skipCheck } from '../../classifier/rule.js';
import type { Diagnosis, Rule } from '../../classifier/rule.js';
import { getOperation } from '../../runs/request-shapes.js';
import { coversKey, findInBaseline, hasSucceeded, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { checkRecovery, slowRecovery } from '../analysis/recovery.js';
import {
  findClosedWatches,
  findUndeliveredChanges,
  getFirstRevision,
} from '../analysis/watches.js';
import type { Change, ClosedWatch } from '../analysis/watches.js';

/** How long an application may take to read the current state after it has reopened its watch. */
const catchUpMs = 500;

type Gap = {
  readonly watch: EtcdRequestRecord;
  readonly replacement: EtcdRequestRecord;
  readonly change: Change;
};

export const missedEvents: Rule = {
  name: 'missed-events',
  check(evidence) {
    const { run, repetitions } = evidence;
    const trace = readTrace(run);
    const [gap] = findGaps(trace);
    if (gap === undefined) return skipIfUnobserved(trace);
    const { watch, replacement, change } = gap;
    const details = {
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
    if (trace.testEndAt - replacement.at < catchUpMs) {
      if (run.code === 0) return { ...details, category: 'undecided' };
      const recovery = checkRecovery(evidence, {
        hasRecovered: hasReadAfterReopening,
        recoverableAt: replacement.at,
      });
      if (recovery.status === 'late') return slowRecovery;
      if (recovery.status === 'unknown')
        return { ...details, category: 'undecided', next: recovery.next };
    }
    // A watcher that only notifies its caller may skip changes, and its requests look the same. So a finding needs
    // a failure that the gap explains: the test saw the new watch, and never passed with such a gap.
    const explainsFailure =
      replacement.at <= trace.testEndAt &&
      ![run, ...repetitions].some(
        (other) =>
          other.code === 0 && other.isHeld !== true && findGaps(readTrace(other)).length > 0,
      );
    // List the closed watch in `errorSources`, so that a finding is downgraded if the test may have ignored the
    // watch's error. In that case, the test itself may have reopened the watch.
    return {
      ...details,
      category: explainsFailure ? 'finding' : 'to-review',
      errorSources: [watch],
    };
  },
};

function findGaps(trace: FaultTrace): readonly Gap[] {
  return findClosedWatches(trace).flatMap((closed) => {
    const { watch, replacement } = closed;
    const change = findUndeliveredChanges(trace, closed).changes.find((other) =>
      isSkipped(trace, closed, other),
    );
    return replacement && change ? { watch, replacement, change } : [];
  });
}

/** Skips the check if a reopened watch may have missed a change that only the final contents of etcd would show. */
function skipIfUnobserved(trace: FaultTrace): Diagnosis | undefined {
  for (const closed of findClosedWatches(trace)) {
    const { possibleChange } = findUndeliveredChanges(trace, closed);
    if (possibleChange !== undefined && isSkipped(trace, closed, possibleChange))
      return skipCheck(possibleChange.missingEvidence);
  }
  return undefined;
}

/**
 * Whether the application read the watched keys after it reopened the watch. Reads that also occur in the baseline
 * run are ignored, because they may come from the test.
 */
function hasReadAfterReopening(trace: FaultTrace): boolean {
  return findClosedWatches(trace).some(({ replacement }) =>
    trace.later.some(
      (request) =>
        request.sort === 'read' &&
        request.at >= (replacement?.at ?? Infinity) &&
        hasSucceeded(request) &&
        findInBaseline(trace, request) === undefined &&
        replacement?.keys?.some((range) => coversKey(request, range)),
    ),
  );
}

function isSkipped(
  trace: FaultTrace,
  { replacement }: ClosedWatch,
  { key, revision }: Change,
): boolean {
  if (replacement === undefined) return false;
  // Check whether the application caught up by reading the key. If the test failed, ignore reads that also occur in
  // the baseline run, because they may come from the test.
  const isRead = trace.later.some(
    (request) =>
      (trace.run.code === 0 || findInBaseline(trace, request) === undefined) &&
      request.sort === 'read' &&
      hasSucceeded(request) &&
      coversKey(request, key) &&
      (request.revision ?? Infinity) >= revision,
  );
  return revision < getFirstRevision(replacement) && !isRead;
}
