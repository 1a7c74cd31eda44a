// The interface that Corral uses to drive a test runner: list the tests, start one, and read its
// result.
import type { RecordedRequest, RequestCaller } from '@corral/fault-proxy';

/**
 * The environment variable that holds the path of the "hold file". While that file exists, the
 * runner's plug-in delays the test's cleanup, which gives the application more time to recover.
 */
export const holdFileVariable = 'CORRAL_TRY_HOLD';

/** How many of a run's last lines are kept. An operator may log many lines after the failed tests have been named. */
export const keptOutputLines = 2_000;

/** Describes a process to start. The variables for connecting to the cluster are always added. */
export type Invocation = {
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** The working directory. Defaults to that of the user's command. */
  readonly cwd?: string;
  /** Variables to add to the environment of the user's command. */
  readonly env?: Readonly<Record<string, string>>;
  /**
   * Entries to prepend to list variables such as PATH. They cannot go into `env`, because the
   * runner does not know the rest of the list.
   */
  readonly prepend?: Readonly<Record<string, string>>;
  /** If set, stdout is written to this file instead of being included in `Exit.lines`. */
  readonly stdoutFile?: string;
};

export type Exit = {
  readonly code: number;
  /**
   * The last 2,000 non-empty lines of stdout and stderr. Color codes are removed, and each line is
   * truncated to 2,000 characters.
   */
  readonly lines: readonly string[];
};

export type RunnerContext = {
  /** The working directory of the user's command. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** An empty directory for binaries, plug-ins and result files. It is removed after the search. */
  readonly scratch: string;
  /** Whether the tests are those of a Kubernetes operator. */
  readonly isOperatorSuite?: boolean;
  /** Prints a warning about something that limits the search, and that the user may be able to fix. */
  readonly warn?: (message: string) => void;
  /** Whether the runner should group its tests into batches that share a process (see `Test.batch`). */
  readonly wantsBatches?: boolean;
  /**
   * Runs a process that executes the user's code, for example to list the tests. Its duration
   * counts toward the `--time` limit.
   */
  exec(invocation: Invocation): Promise<Exit>;
  /**
   * Runs a build step. Its duration does not count toward the `--time` limit. `isOptional` means that the tests can
   * run even if the step fails.
   */
  compile(
    invocation: Invocation,
    options?: { readonly mayWaitForServer?: boolean; readonly isOptional?: boolean },
  ): Promise<Exit>;
};

export type Runner = {
  /** The display name, such as `go test`. */
  readonly name: string;
  /**
   * Returns whether this runner supports the command. It may read small files, but must not start a
   * process.
   */
  recognizes(command: readonly string[], context: Pick<RunnerContext, 'cwd' | 'env'>): boolean;
  /**
   * Lists the tests that the command would run, in the runner's order, respecting the command's
   * filters. Throws TestListingError if they cannot be listed.
   */
  list(command: readonly string[], context: RunnerContext): Promise<readonly Test[]>;
};

export type Test = {
  /**
   * The ID that users pass to `--test`. It is unique within the suite, and does not depend on the
   * machine or on filters.
   */
  readonly id: string;
  /**
   * The test's file, class or `describe` block. Corral runs one test from each group before it runs
   * a second test from any group.
   */
  readonly group: string;
  /**
   * A larger test that contains this test, together with the other tests that it may depend on. If this test fails
   * on its own, Corral runs the parent instead.
   */
  readonly parent?: Test | undefined;
  /** The batch that this test belongs to. It is only set if the test can share a process with other tests. */
  readonly batch?: TestBatch | undefined;
  /**
   * Tests of a batch with the same value form a sequence, such as Ginkgo's Ordered container. A process runs each of
   * them at most once, in the listed order, and with no other test in between.
   */
  readonly sequence?: symbol | undefined;
  /**
   * Prepares a run of only this test. Each run gets its own result file, because runs may overlap.
   */
  start(): PreparedRun;
};

export type PreparedRun = {
  readonly invocation: Invocation;
  /**
   * Reads the result, even if the process crashed or was killed. Throws only if the runner's report
   * file exceeds the size limit.
   */
  read(exit: Exit): TestResult;
  /**
   * Returns true once the runner has reported its final result and finished all cleanup. Corral polls this to
   * detect a process that is done, but is kept alive by leftover threads or handles.
   */
  hasFinished?(): boolean;
  /** Reports what the test is doing while it runs. It is only set if the test process supports that. */
  readonly inspector?: Inspector;
  /**
   * Identifies the code that has sent a request, while that request is still in flight. It is only set if the
   * test process supports that.
   */
  readonly findCaller?: (request: RecordedRequest) => RequestCaller;
};

/** Tests that can run in one process, so that the suite's setup runs only once for all of them. */
export type TestBatch = {
  /** Prepares a process that can run these tests of the batch. */
  start(tests: readonly Test[]): Promise<BatchProcess>;
};

/** Controls a process that runs the tests of a batch on demand. Only `Test.sequence` restricts their order. */
export interface BatchProcess {
  readonly invocation: Invocation;
  readonly inspector: Inspector | undefined;
  /** Resolves once the process has finished its setup or its current test. It never resolves if the process exits. */
  waitUntilReady(): Promise<void>;
  startTest(test: Test): void;
  /** Reads the result of the current test. While the process is still running, `exit.code` is 0. */
  read(test: Test, exit: Exit): TestResult;
  /** Returns the output of the current test that the runner has captured instead of printing it. */
  readLog(): string;
  /** Tells the process to run the suite's teardown and exit. */
  finish(): void;
  /** Releases all resources. Call it after the process has exited. */
  close(): void;
}

export type Phase = 'set-up' | 'body' | 'clean-up';

/** Asks a running test process what it is currently doing. */
export interface Inspector {
  /** Called when the process has started. */
  attach(pid: number): void;
  /**
   * Called when the process has exited. The pid must not be used afterward, because it may be
   * reused.
   */
  detach(): void;
  /**
   * Returns whether a line of stdout belongs in the test's output. Lines that the process printed
   * in response to `look()` do not.
   */
  keeps(line: string): boolean;
  /**
   * Takes a fresh sample of what the test is doing. Resolves to undefined if that is currently
   * impossible, and never rejects.
   */
  look(): Promise<Activity | undefined>;
}

export type Activity = {
  readonly phase: Phase;
  /** One stack for each thread that runs test code, as function names with the innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type TestResult = {
  /** Whether the run included a setup or teardown hook that runs once for several tests, such as Ginkgo's BeforeAll. */
  readonly hasSharedHook?: boolean;
  /** The start and end times of the shared setup hooks, such as BeforeAll, in milliseconds since the epoch. */
  readonly sharedSetups?: readonly { readonly from: number; readonly to: number }[];
  /**
   * `not-run` means that the runner did not find the test, or exited before reporting its result.
   */
  readonly status: 'passed' | 'failed' | 'skipped' | 'not-run';
  /** Whether the runner retried the test. If so, a pass may hide a failed attempt. */
  readonly isRetried?: boolean;
  /** The first failure of a failed test. */
  readonly failure?: TestFailure;
  /**
   * Subtests that were discovered during the run, as with Go's `t.Run`. Corral injects faults into
   * these instead of into this test.
   */
  readonly subtests?: readonly Test[];
  /** When the suite's setup was over and the test started, in milliseconds since the epoch. Only Ginkgo reports it. */
  readonly startedAt?: number;
  /**
   * The start time of each phase in order, in milliseconds since the epoch. Not every runner
   * reports it.
   */
  readonly phases?: readonly { readonly phase: Phase; readonly at: number }[];
};

export type TestFailure = {
  /**
   * - `assertion`: one of the test's checks failed.
   * - `error`: an exception or a returned error reached the test.
   * - `timeout`: the test exceeded the runner's time limit.
   * - `crash`: a panic, a signal, or an uncaught exception outside the test's call stack.
   */
  readonly kind: 'assertion' | 'error' | 'timeout' | 'crash';
  /** The error message, followed by the messages of its causes. It contains no stack frames. */
  readonly message: string;
  /**
   * Whether the test or the application raised the error or panicked. The innermost stack frame
   * decides, ignoring test frameworks, assertion libraries and the standard library. An error that
   * was returned to the test counts as `application`. Undefined for assertions, and if the runner
   * cannot tell.
   */
  readonly origin?: 'test' | 'application';
  /**
   * Whether the test may have discarded an error before it failed, whichever code sent the request. Only set for Go,
   * where a test can ignore an error by accident. See also `RequestCaller.errorPath`.
   */
  readonly mayIgnoreErrors?: boolean;
  /**
   * Whether Corral can delay the test to let the application recover (see `Hold`). True means that the test is
   * delayed at this failure, and false means that it cannot be delayed in time. If undefined, the test is
   * delayed before its cleanup.
   */
  readonly isHoldable?: boolean;
  /**
   * The source locations of all calls that led to the failed check. They distinguish failures that occur in the
   * same helper function.
   */
  readonly stack?: string;
  /**
   * The file in which the test failed, as a relative path if it is inside the working directory.
   * For JavaScript and Python, this is the test's own file even if a helper failed (in Python, it
   * can also be the file of a failed fixture). For other languages, it is the file of the failed
   * check, panic or exception.
   */
  readonly file?: string;
  readonly line?: number;
  /** Set if the runner reports that a hook or fixture failed, rather than the test's body. */
  readonly phase?: Exclude<Phase, 'body'>;
  /** The time of the failure, in milliseconds since the epoch. Not every runner reports it. */
  readonly at?: number;
};

/**
 * Thrown if the tests cannot be run one at a time. Corral prints the message, and falls back to
 * running the whole command.
 */
export class TestListingError extends Error {}
