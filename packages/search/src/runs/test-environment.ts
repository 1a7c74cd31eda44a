// The interface through which a search runs commands. The CLI implements it for each protocol.
import type { RequestFault, KeyVocabulary, RecordedRequest } from '@corral/witness';
import type { Pause } from '@corral/witness/kubernetes';
import type { Inspector, Invocation } from '../runners/runner.js';
import type { TestRun } from './test-run.js';

/** Runs one command at a time, each time against an empty store behind the fault proxy. */
export interface TestEnvironment {
  run(options: RunOptions): Promise<RunResult>;
  /** Greater than 0 once the current run has contacted the server, directly or through the proxy. */
  requestsSoFar?(): number;
  readonly usualPort?: DefaultPort | undefined;
}

export type RunResult = Omit<TestRun, 'protocol'> &
  Partial<Pick<TestRun, 'protocol'>> & {
    /** Whether the run is invalid, because it started before the cluster listened on the default port. */
    readonly isToRepeat?: boolean;
  };

/** The port that clients connect to unless they are configured otherwise. */
export interface DefaultPort {
  readonly number: number;
  /** Whether no other program listens on the port. */
  isFree(): Promise<boolean>;
  /**
   * Serves the cluster on this port from now on, even during a run. Returns false if the port is in
   * use, or if the user has specified an address.
   */
  take(): Promise<boolean>;
  /** Undoes `take`, unless a client has connected to the port. Returns whether it did. */
  releaseIfUnused(): boolean;
}

export type RunOptions = {
  /** Default: the user's whole command. */
  readonly invocation?: Invocation | undefined;
  readonly inspector?: Inspector | undefined;
  /** Whether a test that starts a server must get a new one, instead of one from an earlier run. */
  readonly needsNewServer?: boolean;
  /** The fault to inject. */
  readonly failure?: RequestFault | undefined;
  readonly vocabulary?: KeyVocabulary | undefined;
  readonly spares?: TestRequestFilter | undefined;
  readonly pause?: Pause | undefined;
  readonly hold?: Hold | undefined;
  /** The timeout. A slower run is killed and reported as hung. */
  readonly limitMs?: number;
  /** Aborting it kills the command. Default: the signal of `corral try` itself. */
  readonly signal?: AbortSignal;
};

/** Returns whether the test itself sent a request, given the protocol's record of that request. */
export type TestRequestFilter = (request: object) => boolean;

/**
 * Keeps a test from finishing, so that its etcd client has time to recover from a fault. From the
 * moment of the fault, the environment delays `request` and all requests to the direct endpoint,
 * and runner plug-ins delay the test's cleanup (see `holdFileVariable`).
 */
export type Hold = {
  /** A request that the test sends after the fault, identified as in a fault. */
  readonly request?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The hold ends this long after the fault at the latest. */
  readonly maxMs: number;
  /** Polled with the trace so far. The hold ends as soon as it returns true. */
  readonly until: (requests: readonly RecordedRequest[]) => boolean;
};
