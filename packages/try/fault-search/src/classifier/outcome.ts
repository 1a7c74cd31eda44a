// The result of trying one fault in one test.
import type { RecordedRequest, RequestFault } from '@corral/fault-proxy';
import type { TestRun } from '../runs/test-run.js';
import type { RunCounts } from './statistics.js';

export type Category =
  /** The fault exposed a bug. It is only reported as a finding once repeated runs confirm that. */
  | 'finding'
  /** The run is suspicious, but does not prove a bug. */
  | 'to-review'
  /** The test failed with the injected error. */
  | 'passed-up'
  /**
   * The test failed for a harmless reason: it observed the direct effect of the fault, or it did not wait for the
   * application to recover.
   */
  | 'expected'
  /** The test ended before a rule could tell whether the application recovers, or a rule lacked its evidence. */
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
  /** The category of the outcome, such as `finding` or `survived`. */
  readonly rank: Category;
  /** The name of the rule that matched. */
  readonly evidence: string;
  /** The message in which the rule explains the outcome to the user. */
  readonly said: string;
  /** Advice on how to fix the bug. If it is set, it replaces the general advice for this kind of fault. */
  readonly advice?: string | undefined;
  /** The requests that are the evidence for the rule's message. Each has a short label for the report. */
  readonly proof?: readonly Proof[] | undefined;
  /** Outcomes with the same cause are reported together, even from different tests. */
  readonly cause?: string | undefined;
  /**
   * The checks that were skipped because their data was missing. A run with a skipped check never counts as
   * survived.
   */
  readonly skippedChecks?: readonly SkippedCheck[] | undefined;
};

export type SkippedCheck = {
  /** The name of the rule that lacked its evidence, such as `leaked-lock`. */
  readonly rule: string;
  /** Why the rule's data is missing. The text is inserted into a message for the user. */
  readonly reason: string;
};

export type Proof = { readonly request: RecordedRequest; readonly label: string };

export type Outcome = RunCounts & {
  /** The fault that was tried. */
  readonly failure: RequestFault;
  /**
   * Whether the fault broke the application.
   * - `survived`: the test passed, the fault hit the application, and every rule could be checked.
   * - `broken`: repeated runs confirm that the fault causes the problem.
   * - `unclear`: the runs show neither. For example, they were not repeated, or their results could still be chance.
   * - `missed`: the fault was not injected, or the test was skipped.
   */
  readonly verdict: 'survived' | 'broken' | 'unclear' | 'missed';
  /** The run that the report shows. This is the first run with the fault, unless the rule picks a later one. */
  readonly shown: TestRun;
  /** How the Kubernetes objects differ from those of the baseline runs. */
  readonly differences?: readonly Difference[] | undefined;
};

export type ClassifiedOutcome = Outcome & { readonly classification: Classification };

export type Difference = {
  /** Identifies the same kind of difference across tests, such as `Machine left over` or `Order status.phase`. */
  readonly key: string;
  /** The object that differs, such as `Order tea in shop`. Parts that vary between runs are replaced with `*`. */
  readonly object: string;
  /** What differs: the path of a field, or the name of a count, such as `created`. */
  readonly what: string;
  readonly expected: string;
  readonly actual: string;
  /** Whether a correct application could also cause this difference. An example is a higher retry counter. */
  readonly isMinor: boolean;
  /**
   * Whether runs without a fault also reach the `actual` state temporarily. If so, the application may just be
   * slow.
   */
  readonly isLagging: boolean;
};

/** Whether the test passed although its Kubernetes objects differ from those of the runs without a fault. */
export function passedWithDifferences({ shown, differences = [] }: Outcome): boolean {
  return shown.code === 0 && differences.length > 0;
}
