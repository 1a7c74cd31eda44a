// Rules for runs in which the application crashed or hung, or the test exceeded its own timeout.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Rule } from '../../classifier/rule.js';
import { hasCrashedOutsideTest } from '../../runners/output.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { maskIds } from '../../runs/request-shapes.js';
import { getOutputLines } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { mayTestDiscardError } from '../analysis/callers.js';
import {
  coversKey,
  findAbandonedRequest,
  findInBaseline,
  getServerError,
  hasSucceeded,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { isErrorLogged, isErrorPropagated } from '../analysis/test-failure.js';

/** Matches errors that no library raises on purpose. They are a bug even if the fault triggered them. */
const programmingErrorPattern =
  /^(AttributeError|UnboundLocalError|NameError|ReferenceError|TypeError(?!: (fetch failed|terminated))|java\.lang\.NullPointerException)\b/;

export const crashed: Rule = {
  name: 'crashed',
  check({ run }) {
    const failure = run.result?.failure;
    const isProgrammingError =
      failure?.origin === 'application' && programmingErrorPattern.test(failure.message);
    if (!isProgrammingError && (!hasCrashed(run) || isErrorPropagated(readTrace(run))))
      return undefined;
    // Downgrade a nil pointer panic to `to-review` if the test may have ignored the error. A Go test that ignores
    // an error may call a method on nil, which then panics in application code.
    const mayBeCausedByTest =
      mayTestDiscardError(run, readTrace(run).faulted) &&
      /nil pointer/.test(failure?.message ?? '');
    return {
      category: mayBeCausedByTest ? 'to-review' : 'finding',
      message: 'The application crashed with an error other than the injected one.',
      advice: 'Check the code that handles the error of this request.',
      cause: maskIds(summarizeFailure(run).message[0] ?? ''),
    };
  },
};

export const hung: Rule = {
  name: 'hung',
  check({ run }) {
    if (!run.isHung || run.result?.failure !== undefined) return undefined;
    const trace = readTrace(run);
    const cause = identifyHandler(trace);
    const isRetryingLostLease = trace.later.filter((request) => getServerError(request)).length > 1;
    if (trace.effect === 'lease-loss' && !isRetryingLostLease) {
      const message = 'The test hung, perhaps only because it waits for a key that has expired.';
      return { category: 'to-review', message, cause };
    }
    // Downgrade the hang to `to-review` in the next two cases, because the application may not be to blame. The
    // test may be waiting for one of its own threads or tasks, which the injected error has ended.
    const abandoned = findAbandonedRequest(trace);
    if (abandoned !== undefined && isErrorLogged(trace)) {
      const message = 'The injected error was logged, and then the test hung.';
      return { category: 'to-review', message, cause };
    }
    if (abandoned !== undefined && isWaitingForSkippedWrite(trace, abandoned)) {
      const message =
        'The test hung, waiting for a write that was never made after the injected error. The writer may be test code.';
      return { category: 'to-review', message, cause };
    }
    const message = 'The application hung without reporting an error to the test.';
    return { category: 'finding', message, cause };
  },
};

export const timedOut: Rule = {
  name: 'timed-out',
  check({ run }) {
    if (run.result?.failure?.kind !== 'timeout') return undefined;
    return {
      category: 'to-review',
      message: 'The test timed out. Its timeout may simply be too short.',
      cause: `timeout after ${readTrace(run).effect}`,
    };
  },
};

/**
 * Whether a client polls or watches a key that is never written in this run, although the baseline run writes it
 * at or after the request `abandoned`. Such a client is right to keep waiting. The trace does not show whether
 * the application or the test has dropped the error and skipped the write.
 */
function isWaitingForSkippedWrite(trace: FaultTrace, abandoned: EtcdRequestRecord): boolean {
  const { requests, baseline, later, faultStartAt } = trace;
  const waiting = [
    ...later.filter((request) => request.sort === 'read' && hasSucceeded(request)),
    ...requests.filter(
      ({ sort, endedAt = Infinity }) => sort === 'watch' && endedAt > faultStartAt,
    ),
  ];
  // Look up the waiting requests in the baseline run, so that their keys can be compared with the baseline's
  // writes. The keys in this run may have different random parts.
  const waiters = baseline.filter(({ name }) => waiting.some((request) => request.name === name));
  const startAt = findInBaseline(trace, abandoned)?.at ?? Infinity;
  const isApplied = ({ name, count }: EtcdRequestRecord): boolean =>
    requests.some((other) => other.name === name && other.count === count && other.wrote?.length);
  return baseline
    .flatMap((request) => (request.at < startAt || isApplied(request) ? [] : (request.wrote ?? [])))
    .some((key) => waiters.some((waiter) => coversKey(waiter, key)));
}

function hasCrashed(run: TestRun): boolean {
  const failure = run.result?.failure;
  if (failure !== undefined) return failure.kind === 'crash' && failure.origin !== 'test';
  return run.code !== 0 && !run.isHung && hasCrashedOutsideTest(getOutputLines(run));
}
