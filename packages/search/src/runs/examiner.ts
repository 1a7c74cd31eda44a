// For a protocol that judges a fault by more than the result of the test: who got it, and what became of the data.
import type { Pause } from '@corral/witness/kubernetes';
import type { TestRun } from './test-run.js';

export interface Examiner {
  assess(runs: Runs): Assessment;
}

/** All that is known about one fault in one test. */
export type Runs = {
  /** Those that got the fault, in order. */
  readonly faulted: readonly [TestRun, ...TestRun[]];
  /** Without a fault: those that passed, and those in which the test was made to wait. */
  readonly baselines: readonly TestRun[];
  /** The first run of each other fault at the same request. */
  readonly siblings: readonly TestRun[];
  /** The user has asked for this very fault, whoever sends its request. */
  readonly isNamed: boolean;
  /** Each failed test is a finding. */
  readonly isStrict: boolean;
};

export type Assessment = Judgement & {
  /** Of the request that the fault hit. */
  readonly sender: 'application' | 'test' | 'unknown';
};

export type Judgement = {
  /** The run that shows the harm best. */
  readonly shown: TestRun;
  /** How its data differs from that of the baseline runs. */
  readonly differences: readonly Difference[];
  /** Undefined where there is no harm. */
  readonly harm?: { readonly evidence: HarmEvidence; readonly said: string } | undefined;
  /** Where the first run has passed: how many runs with the fault show the harm. */
  readonly sightings?: number;
  /** The run that would make it surer; undefined when none would. */
  readonly next?: NextRun | undefined;
};

export type HarmEvidence =
  | 'test-failed'
  | 'wrong-result'
  | 'crashed'
  | 'duplicate'
  | 'changed-state'
  | 'minor-change'
  | 'short-wait'
  | 'unknown-sender'
  | 'unexplained';

export type NextRun = {
  readonly hasFault: boolean;
  readonly pause?: Pause;
  /** It is quick, and often shows that there is no harm. Others wait until the search has time for a proof. */
  readonly isUrgent?: boolean;
};

export type Difference = {
  /** The same wherever this kind of harm is done, in any test: `Machine left over`, `Order status.phase`. */
  readonly key: string;
  /** `Order tea in shop`, with a star for what differs from run to run. */
  readonly object: string;
  /** The path of a field, or what is counted. */
  readonly what: string;
  readonly expected: string;
  readonly actual: string;
  /** A correct application may cause it, as a counter of its retries. */
  readonly isMinor: boolean;
  /** The data passes through this state without a fault, too, so the application may just be late. */
  readonly isLagging: boolean;
};
