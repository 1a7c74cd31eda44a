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
    /**
     * Whether the run must be repeated. It is set if the run started before the cluster listened on the default
     * port, so that the test may have been unable to connect.
     */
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
  /** The process to start. By default, this is the user's whole command. */
  readonly invocation?: Invocation | undefined;
  /** The ID of the test that `invocation` runs. It is used in messages. */
  readonly testId?: string | undefined;
  readonly inspector?: Inspector | undefined;
  readonly findCaller?: PreparedRun['findCaller'] | undefined;
  /**
   * Whether the command prepares the tests, as a build does. Daemons that such a command starts keep running
   * until the search ends.
   */
  readonly isSetupStep?: boolean;
  /**
   * Changes to the user's environment variables, such as the variables that a Makefile's recipe sets. Unlike
   * `invocation.env`, they do not override the variables that Corral sets to point clients at the cluster or to
   * protect the user's files.
   */
  readonly userVariables?: RunnerContext['env'] | undefined;
  /**
   * The directory in which a run without faults keeps its coverage data, so that the later steps of a wrapper
   * such as `make test` can read it. Such a run also respects the output paths in `userVariables`. By default,
   * coverage data is discarded.
   */
  readonly outputDir?: string | undefined;
  /**
   * If set, the test environment calls this function instead of starting the command. The run ends when the
   * returned promise resolves, even if a process is still running.
   */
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
  /**
   * Set this callback if the command runs many tests that must be recorded separately. It receives the
   * `RunSplitter` before the command starts.
   */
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
  /** Starts the process, and resolves when it has exited. */
  readonly start: (invocation: Invocation) => Promise<CommandResult>;
};

/** Records a separate run for each test, when several tests share one process (see `TestBatch`). */
export interface RunSplitter {
  /**
   * Starts recording the next test. Unless `keepsObjects` is set, it first resets the server to the state that
   * it had after the suite's setup. Returns false if the process cannot be used for another test.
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
  /** The request that starts the hold. It is used in runs that have no fault to start it. */
  readonly trigger?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The request to delay, which the test sends after the fault. It is identified by its name and occurrence. */
  readonly request?: Pick<RequestFault, 'name' | 'count'> | undefined;
  /** The hold ends this long after the fault at the latest. */
  readonly maxMs: number;
  /** Called repeatedly with the requests so far. The hold ends as soon as it returns true. */
  readonly until: (requests: readonly RecordedRequest[]) => boolean;
};
