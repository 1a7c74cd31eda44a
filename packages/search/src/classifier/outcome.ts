// The result of trying one fault in one test.
import type { RecordedRequest, RequestFault } from '@corral/witness';
import type { TestRun } from '../runs/test-run.js';
import type { RunCounts } from './statistics.js';

export type Category =
  /** The fault caused visible harm. It is only reported as a finding once repetitions confirm that. */
  | 'finding'
  /** The run is suspicious, but does not prove a bug. */
  | 'to-review'
  /** The test failed with the injected error. */
  | 'passed-up'
  /** The test failed because it observed the fault's own effect, or did not wait for the recovery. */
  | 'expected'
  /** The test ended before a rule could tell whether the application recovers. */
  | 'undecided'
  | 'survived'
  /** The test skipped itself after the fault. */
  | 'skipped'
  /** The fault was not injected. */
  | 'missed'
  /** The test passed, but the faulted request may have come from the test code. */
  | 'unattributed'
  /** The faulted request came from the test code. */
  | 'test-request';

export type Classification = {
  /** The category. */
  readonly rank: Category;
  /** The name of the rule that matched. */
  readonly evidence: string;
  /** The rule's explanation. */
  readonly said: string;
  /** How to fix the bug, if the rule knows better than the general advice for the fault. */
  readonly advice?: string | undefined;
  /** The requests in the outcome's run that prove the rule's point, each with a short label. */
  readonly proof?: readonly Proof[] | undefined;
  /** Outcomes with the same cause are reported together, even from different tests. */
  readonly cause?: string | undefined;
};

export type Proof = { readonly request: RecordedRequest; readonly label: string };

export type Outcome = RunCounts & {
  readonly failure: RequestFault;
  /**
   * `broken`: the fault is confirmed to be the cause. `unclear`: chance could explain the runs so
   * far, or they were not repeated. `missed`: the fault was not injected, or the test was skipped.
   */
  readonly verdict: 'survived' | 'broken' | 'unclear' | 'missed';
  /** The run to report: the first one with the fault, unless the rule prefers a repetition. */
  readonly shown: TestRun;
  /** How the Kubernetes objects differ from those of the baseline runs. */
  readonly differences?: readonly Difference[] | undefined;
};

export type ClassifiedOutcome = Outcome & { readonly classification: Classification };

export type Difference = {
  /** Identifies this kind of harm across tests, such as `Machine left over` or `Order status.phase`. */
  readonly key: string;
  /** For example `Order tea in shop`. Parts that vary between runs are replaced with `*`. */
  readonly object: string;
  /** The path of a field, or the name of what was counted. */
  readonly what: string;
  readonly expected: string;
  readonly actual: string;
  /** Whether a correct application could cause it, as with a retry counter. */
  readonly isMinor: boolean;
  /** Whether baseline runs pass through this state too, so that the application may just be late. */
  readonly isLagging: boolean;
};

/** Whether the test passed, and the harm only shows in the objects. */
export function isSilent({ shown, differences = [] }: Outcome): boolean {
  return shown.code === 0 && differences.length > 0;
}
