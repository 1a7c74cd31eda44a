// The append-only log of runs. It is the only state of a search: everything else is derived from it.
import type { KeyVocabulary, RecordedRequest, RequestFault } from '@corral/fault-proxy';
import type { Pause } from '@corral/fault-proxy/kubernetes';
import type { FollowUp } from '../classifier/rule.js';
import type { Test } from '../runners/runner.js';
import type { Hold, TestRequestFilter } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';

export type RunLog = readonly LogEntry[];

export type CompletedRun = { readonly spec: RunSpec; readonly run: TestRun };

export type LogEntry = CompletedRun & {
  /** Whether another run was in progress at some point during this one. */
  readonly wasConcurrent: boolean;
};

/** A run that the scheduler has decided on. */
export type RunSpec = {
  /** The test to run. Undefined means the whole command. */
  readonly test: Test | undefined;
  /**
   * Why the run is made. `baseline` is a run without a fault, and `fault` is the first run with a planned fault.
   * `FollowUp` describes the other values.
   */
  readonly purpose: 'baseline' | 'fault' | FollowUp['purpose'];
  /** The planned fault that this run is for. Undefined for a baseline run. */
  readonly planned?: PlannedFault;
  /** The fault to inject. */
  readonly fault?: RequestFault | undefined;
  readonly pause?: Pause | undefined;
  readonly hold?: Hold | undefined;
  /** Whether the test runs in the process of its batch, instead of in a process of its own. */
  readonly isBatched?: boolean;
  /** Whether no other run may be in progress. */
  readonly isExclusive: boolean;
  readonly needsNewServer: boolean;
  readonly timeoutMs: number;
};

export type PlannedFault = {
  readonly fault: RequestFault;
  /**
   * Which round of the search the fault belongs to.
   * - `primary`: it targets the first of a group of similar requests in this test.
   * - `similar`: it targets another request of that group.
   * - `twice`: it targets a request and also its retry.
   */
  readonly priority: 'primary' | 'similar' | 'twice';
  /** The fault's rank within its priority. Lower tiers are tried first, because they find more bugs. */
  readonly tier: number;
  /** The targeted request in the baseline run. Undefined for a fault that targets none. */
  readonly request: RecordedRequest | undefined;
  /** Identifies the fault across tests. It is equal for the same kind of fault at the same request. */
  readonly key: string;
  /** A coarser version of `key`. It is equal for the same kind of fault at similar requests, in any test. */
  readonly shape: string;
  /**
   * Two keys for finding related faults. Faults have the same `byShape` if they cause the same kind of error at
   * similar requests. They have the same `byOperation` if they cause the same kind of error at the same operation,
   * such as `Put`. `FaultSelection.getErrorClass` defines the kinds of error.
   */
  readonly errorClass: { readonly byShape: string; readonly byOperation: string } | undefined;
  readonly context: NamingContext;
  /** The ID of the original fault, if this fault repeats in isolation a fault that looked harmful in a batch. */
  readonly originId?: string;
};

/**
 * The data that was used to name a fault's request. It is stored with the fault, because further baseline runs may
 * change how requests are named.
 */
export type NamingContext = {
  readonly vocabulary: KeyVocabulary;
  /** A passing baseline run, with its requests named by `vocabulary`. */
  readonly baseline: TestRun;
  readonly isTestRequest: TestRequestFilter | undefined;
};
