// The interface through which a search runs commands. The CLI implements it for each protocol.
import type { RequestFault, KeyVocabulary, RecordedRequest } from '@corral/fault-proxy';
import type { Pause } from '@corral/fault-proxy/kubernetes';
import type { Inspector, Invocation, PreparedRun, RunnerContext } from '../runners/runner.js';
import type { TestRun } from './test-run.js';

/** Runs one command at a time, each time against an empty store behind the fault proxy. */
export interface TestEnvironment {
  run(options: RunOptions): Promise<RunResult>;
  /** Greater than 0 once the current run has contacted the server, directly or through the proxy. */
  requestsSoFar?(): number;
  /** The port that clients use by default, such as 2379 for etcd. */
  readonly usualPort?: DefaultPort | undefined;
}

export type RunResult = Omit<TestRun, 'protocol'> &
  Partial<Pick<TestRun, 'protocol'>> & {
    /** Whether the run must be repeated, because it started before the cluster listened on the default port. */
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
  /** Stops listening on the port, unless a client has connected to it. Returns whether the port was released. */
  releaseIfUnused(): boolean;
}

export type RunOptions = {
  /** Default: the user's whole command. */
  readonly invocation?: Invocation | undefined;
  /** The test that the invocation runs, for messages. */
  readonly testId?: string | undefined;
  readonly inspector?: Inspector | undefined;
  readonly findCaller?: PreparedRun['findCaller'] | undefined;
  /** Whether the command prepares the tests. The daemons that it starts then live until the search ends. */
  readonly isSetupStep?: boolean;
  /**
   * Changes to the user's environment, such as those of a Makefile's recipe. Unlike `invocation.env`, they do not
   * override the variables that lead to the cluster, or that protect the user's files.
   */
  readonly userVariables?: RunnerContext['env'] | undefined;
  /**
   * Keeps the coverage data of a run without faults in this directory, for a wrapper's later steps. Such a run also
   * follows the output variables in `userVariables`. By default, coverage data is discarded.
   */
  readonly outputDir?: string | undefined;
  /** Called instead of starting the command. The run ends when it resolves, even if a process lives on. */
  readonly intercept?: ((launch: Launch) => Promise<CommandResult>) | undefined;
  /** Whether a test that starts a server must get a new one, instead of one from an earlier run. */
  readonly needsNewServer?: boolean;
  /** The fault to inject. */
  readonly failure?: RequestFault | undefined;
  readonly vocabulary?: KeyVocabulary | undefined;
  /** Identifies the test's own requests, which get no faults. */
  readonly spares?: TestRequestFilter | undefined;
  readonly pause?: Pause | undefined;
  readonly hold?: Hold | undefined;
  /** Called before the command starts, if the command runs many tests that must be recorded separately. */
  readonly onSplit?: ((splitter: RunSplitter) => void) | undefined;
  /** The timeout. A slower run is killed and reported as hung. */
  readonly limitMs?: number;
  /** Kills the command when aborted. The default is the signal that interrupts `corral try` itself. */
  readonly signal?: AbortSignal;
};

export type CommandResult = Pick<TestRun, 'from' | 'code' | 'isHung' | 'lengthMs' | 'output'>;

/** A command that is ready to start. */
export type Launch = {
  readonly invocation: Invocation;
  /** The command's environment, without the variables of `invocation`. */
  readonly env: RunnerContext['env'];
  /** Resolves when the process has exited. */
  readonly start: (invocation: Invocation) => Promise<CommandResult>;
};

/** Splits the run of a batch process into one run for each test. */
export interface RunSplitter {
  /**
   * Restores the server's state after the suite's setup, unless `keepsObjects` is set, and starts recording. Returns
   * false if the process is not fit for another test.
   */
  startTest(
    options: Pick<RunOptions, 'failure' | 'vocabulary' | 'spares' | 'pause'> & {
      readonly keepsObjects: boolean;
    },
  ): Promise<boolean>;
  /** Returns what has been recorded since `startTest`. */
  finishTest(): Promise<Omit<RunResult, 'failure' | 'code' | 'isHung'>>;
}

/** Returns whether the test itself sent a request, given the protocol's record of that request. */
export type TestRequestFilter = (request: object) => boolean;

/**
 * Keeps a test from finishing, so that its etcd client has time to recover from a fault. The hold starts with the
 * fault. While it lasts, the environment delays `request` and all requests that bypass the fault proxy. Runner
 * plug-ins also delay the test's cleanup (see `holdFileVariable`).
 */
export type Hold = {
  /** In a run without a fault, the request that starts the hold. */
  readonly trigger?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The request to delay, which the test sends after the fault. It is identified by its name and occurrence. */
  readonly request?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The hold ends this long after the fault at the latest. */
  readonly maxMs: number;
  /** Called repeatedly with the requests so far. The hold ends as soon as it returns true. */
  readonly until: (requests: readonly RecordedRequest[]) => boolean;
};
