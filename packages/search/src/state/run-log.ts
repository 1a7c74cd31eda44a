// The append-only log of runs. It is the only state of a search: everything else is derived from it.
import type { KeyVocabulary, RecordedRequest, RequestFault } from '@corral/witness';
import type { Pause } from '@corral/witness/kubernetes';
import type { FollowUp } from '../classifier/rule.js';
import type { Test } from '../runners/runner.js';
import type { Hold, TestRequestFilter } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';

export type RunLog = readonly LogEntry[];

export type LogEntry = {
  readonly spec: RunSpec;
  readonly run: TestRun;
  /** Whether another run was in progress at some point during this one. */
  readonly wasConcurrent: boolean;
};

/** A run that the scheduler has decided on. */
export type RunSpec = {
  /** Undefined for the whole command. */
  readonly test: Test | undefined;
  /** `fault` is the first run with a planned fault. The follow-ups help to classify it. */
  readonly purpose: 'baseline' | 'fault' | FollowUp['purpose'];
  /** The planned fault that this run is for. Undefined for a baseline run. */
  readonly planned?: PlannedFault;
  /** The fault to inject. */
  readonly fault?: RequestFault | undefined;
  readonly pause?: Pause | undefined;
  readonly hold?: Hold | undefined;
  /** Whether no other run may be in progress. */
  readonly isExclusive: boolean;
  readonly needsNewServer: boolean;
  readonly timeoutMs: number;
};

export type PlannedFault = {
  readonly fault: RequestFault;
  /**
   * `primary`: the first of its class of requests in this test. `similar`: another of that class.
   * `twice`: also fails the retry.
   */
  readonly priority: 'primary' | 'similar' | 'twice';
  /** Lower tiers find more bugs. */
  readonly tier: number;
  /** The targeted request in the baseline run. Undefined for a fault that targets none. */
  readonly request: RecordedRequest | undefined;
  /** Equal for this fault at the same request in all tests. */
  readonly key: string;
  /** Equal for this kind of fault at similar requests in all tests. */
  readonly shape: string;
  /** The fault's error class (see `FaultSelection`), with the request's shape and with its operation. */
  readonly errorClass: { readonly byShape: string; readonly byOperation: string } | undefined;
  readonly context: NamingContext;
};

/** What gives the name of a fault its meaning. More baseline runs may change it for later faults. */
export type NamingContext = {
  readonly vocabulary: KeyVocabulary;
  /** A passing baseline run, with its requests named by `vocabulary`. */
  readonly baseline: TestRun;
  readonly isTestRequest: TestRequestFilter | undefined;
};
