// Vitest matchers for workload histories. A failed assertion saves the history, an HTML report of
// that failure, and the command that reproduces the test.
import type { History } from '@corral/history-checker';
import { toMilliseconds } from '@corral/kit';
import type { Duration } from '@corral/kit';
import { expect, test as base } from 'vitest';
import type { RunnerTestCase } from 'vitest';
import { shiftToZero } from './histories.js';
import { lostWriteMsMax, suggestQuickFailover } from '../store/failover-advice.js';
import type { WorkloadHistory } from '../store/failover-advice.js';
import { hasRecovered } from './recovery.js';
import { seed } from './test-location.js';
import { openTestResults } from './test-results.js';
import { findTestOf, trackWorkloads } from './test-workloads.js';
import { describeLost, describeUnread, getCheckStatuses } from '../report/history-result.js';
import { evaluateHistory, explainFailure } from '../report/report.js';
import type { CheckResult } from '../report/report.js';

/**
 * Vitest's `test` with a `seed` fixture for workloads. Set CORRAL_SEED to reproduce a run. A failed
 * test saves the histories of its workloads.
 */
export const test = base
  .extend('seed', seed)
  .extend('corralWorkloads', { auto: true }, ({ task }) => void trackWorkloads(task));

type MatcherContext = {
  readonly isNot?: boolean;
  readonly testPath?: string;
  /** The running test. Undefined outside of a test, for example in `beforeAll`. */
  readonly task?: RunnerTestCase | undefined;
  /** True under `expect.poll`, which calls the matcher repeatedly with the same `assertion` object. */
  readonly poll?: boolean;
  readonly assertion?: unknown;
};
type MatcherResult = { readonly pass: boolean; readonly message: () => string };

/** What a matcher found out about its property. `undecided` fails the assertion with and without `.not`. */
type Finding = {
  readonly kind: 'holds' | 'violated' | 'undecided';
  readonly reason?: string | undefined;
};

function createMatcher(
  property: string,
  check: (result: CheckResult) => Finding,
): (this: MatcherContext, received: History) => MatcherResult {
  return function (received) {
    // Validate the argument at run time, because test runners do not type-check.
    if (!Array.isArray((received as Partial<History> | undefined)?.operations)) {
      throw new TypeError('this matcher expects a history, as returned by stop() of a workload');
    }
    const result = evaluateHistory(shiftToZero(received));
    const { kind, reason }: Finding =
      result.acknowledged === 0 || result.set?.kind === 'unknown'
        ? { kind: 'undecided', reason: explainFailure(result) }
        : check(result);
    const { isNot = false } = this;
    const expectation = `expected a history that is ${isNot ? 'not ' : ''}${property}`;
    return {
      pass: kind === 'undecided' ? isNot : kind === 'holds',
      message: () => {
        const message = reason === undefined ? expectation : `${expectation}, but ${reason}`;
        const results = openTestResults(findTestOf(received, this.task) ?? this.testPath ?? 'test');
        const key = this.poll === true ? this.assertion : undefined;
        return message + results.save(received, { message, result, key }) + results.reproduceLine;
      },
    };
  };
}

function checkLinearizable(result: CheckResult): Finding {
  const status = getCheckStatuses(result).linearizability;
  if (status.kind === 'passed') return { kind: 'holds' };
  const reason =
    result.set === undefined
      ? status.reason
      : `this matcher cannot tell: ${status.reason}. Use toHaveLostNoAcknowledgedWrite()`;
  return { kind: status.kind === 'violated' ? 'violated' : 'undecided', reason };
}

function checkNoLostWrite({ lost, unread, set }: CheckResult): Finding {
  if (lost.length > 0) return { kind: 'violated', reason: set?.reason ?? describeLost(lost) };
  // Duplicated IDs, and IDs that were never added, fail the assertion. They are reported as `undecided`, so
  // that they do not satisfy a test that uses `.not` to expect a lost write.
  if (set !== undefined)
    return { kind: set.kind === 'complete' ? 'holds' : 'undecided', reason: set.reason };
  if (unread === 0) return { kind: 'holds' };
  return {
    kind: 'undecided',
    reason: `${describeUnread(unread)}; use the history that stop() returns`,
  };
}

function checkRecovery(history: History, limitMs: number): Finding {
  const fault = history.marks.findLast(({ kind }) => kind === 'fault');
  if (hasRecovered(history.operations, fault?.at, limitMs)) return { kind: 'holds' };
  const after = fault === undefined ? '' : ` after "${fault.text}"`;
  const reason = `the workload stopped before writes resumed${after}; call progress() first`;
  return { kind: 'undecided', reason };
}

expect.extend({
  toBeLinearizable: createMatcher('linearizable', checkLinearizable),
  toHaveLostNoAcknowledgedWrite: createMatcher('free of lost writes', checkNoLostWrite),
  toHaveWriteGapBelow(received: History, limit: Duration): MatcherResult {
    const limitMs = toMilliseconds(limit);
    // Reject a negative or NaN limit. No gap is below such a limit, so an assertion with `.not` would wrongly
    // pass.
    if (!(limitMs >= 0)) throw new RangeError(`the limit must be a duration, not ${limit}`);
    const property = `free of write gaps of ${limit} or longer`;
    const matcher = createMatcher(property, ({ gap }) => {
      if (gap === undefined || gap.milliseconds < limitMs) return checkRecovery(received, limitMs);
      const during = gap.fault === undefined ? '' : `, during ${gap.fault.text}`;
      const { couldBeQuicker } = received as WorkloadHistory;
      const advice = suggestQuickFailover(limitMs, couldBeQuicker, lostWriteMsMax);
      const reason = `no write was acknowledged for ${Math.round(gap.milliseconds)} ms${during}${advice}`;
      return { kind: 'violated', reason };
    });
    return matcher.call(this, received);
  },
});

/** What vitest's own matchers return in this assertion, which is a promise after `poll`, `resolves` or `rejects`. */
type AssertionResult<Assertion> = Assertion extends { toBeDefined: () => infer Result }
  ? Result
  : undefined;

declare module 'vitest' {
  // The type parameters are left out, because vitest 4 and 5 declare different ones.
  interface Matchers {
    /** Asserts that some sequential order of the operations, consistent with real time, explains every response. */
    toBeLinearizable: () => AssertionResult<this>;
    /**
     * Asserts that the final reads found every acknowledged write, or a later write to the same key.
     * Duplicated and invented IDs fail too. With `.not`, asserts that a write was lost.
     */
    toHaveLostNoAcknowledgedWrite: () => AssertionResult<this>;
    /**
     * Asserts that clients that were trying to write never went `limit` or longer without an
     * acknowledged write, and that the workload did not stop during an outage.
     */
    toHaveWriteGapBelow: (limit: Duration) => AssertionResult<this>;
  }
}

export { expect };
