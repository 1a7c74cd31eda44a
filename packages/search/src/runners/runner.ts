// The interface between a search and a test runner: list the tests, start one, and read its result.

/**
 * The environment variable that names the hold file of a run. While that file exists, a runner
 * plug-in waits between the body of the test and its cleanup.
 */
export const holdFileVariable = 'CORRAL_TRY_HOLD';

/** A process to start. It always gets the cluster's environment variables. */
export type Invocation = {
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** Defaults to the directory of the user's command. */
  readonly cwd?: string;
  /** Added to the environment of the user's command. */
  readonly env?: Readonly<Record<string, string>>;
  /** Values to prepend to variables such as PATH, whose final value only the test environment knows. */
  readonly prepend?: Readonly<Record<string, string>>;
  /** A file that receives all of stdout, which is then missing from `Exit.lines`. */
  readonly stdoutFile?: string;
};

export type Exit = {
  readonly code: number;
  /** The last 2,000 lines of stdout and stderr, without colors and empty lines, each truncated to 2,000 characters. */
  readonly lines: readonly string[];
};

export type RunnerContext = {
  /** The directory of the user's command. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** An empty directory for binaries, plug-ins and result files. It is removed after the search. */
  readonly scratch: string;
  /** Runs a process that executes the user's code, such as a listing. It counts against `--time`. */
  exec(invocation: Invocation): Promise<Exit>;
  /** Runs a build step, which does not count against `--time`. */
  compile(invocation: Invocation, options?: { readonly mayWaitForServer?: boolean }): Promise<Exit>;
};

export type Runner = {
  /** The display name, such as `go test`. */
  readonly name: string;
  /** Decides from the command line and small files, without starting a process. */
  recognizes(command: readonly string[], context: Pick<RunnerContext, 'cwd' | 'env'>): boolean;
  /** Lists the tests that the command would run, with its filters applied, in the runner's order. Throws TestListingError. */
  list(command: readonly string[], context: RunnerContext): Promise<readonly Test[]>;
};

export type Test = {
  /** The value for `--test`. It is unique in the suite, and independent of the machine and of filters. */
  readonly id: string;
  /** The test's file, class or `describe` block. A search visits every group before it repeats one. */
  readonly group: string;
  /** This test together with the tests that it may depend on. A search uses it if this test fails alone. */
  readonly parent?: Test | undefined;
  /** Prepares a run of only this test. Runs may overlap, so each has its own result file. */
  start(): PreparedRun;
};

export type PreparedRun = {
  readonly invocation: Invocation;
  /** Reads the result, even if the process crashed or was killed. Throws only for a report above the size limit. */
  read(exit: Exit): TestResult;
  /**
   * Polled while the process runs. True once the runner has reported its final result and has run
   * all cleanup, so that only leftover threads or handles can keep the process alive.
   */
  hasFinished?(): boolean;
  /** Set if the running process can report what its test is doing. */
  readonly inspector?: Inspector;
};

export type Phase = 'set-up' | 'body' | 'clean-up';

/** Queries the process of one run. */
export interface Inspector {
  /** Called when the invocation has started. */
  attach(pid: number): void;
  /** Called when the process has exited, because its pid may be reused. */
  detach(): void;
  /** Called with each line of stdout. Returns false for responses to `look`, which are not part of the output. */
  keeps(line: string): boolean;
  /** Samples the activity after the call, or resolves to undefined if that is not possible now. Never rejects. */
  look(): Promise<Activity | undefined>;
}

export type Activity = {
  readonly phase: Phase;
  /** The function names of each thread that runs the test's own code, innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type TestResult = {
  /** `not-run`: the runner selected no such test, or exited before it reported the test. */
  readonly status: 'passed' | 'failed' | 'skipped' | 'not-run';
  /** The runner ran the test more than once, so a pass proves nothing. */
  readonly isRetried?: boolean;
  /** The first failure of a failed test. */
  readonly failure?: TestFailure;
  /** Tests that only a run reveals, such as Go's subtests. A search uses them instead of this test. */
  readonly subtests?: readonly Test[];
  /** The wall time in milliseconds at which each phase started, in order, if the runner reports it. */
  readonly phases?: readonly { readonly phase: Phase; readonly at: number }[];
};

export type TestFailure = {
  /**
   * `assertion`: a check of the test did not hold. `error`: an exception or a returned error reached the test.
   * `timeout`: the runner's own limit. `crash`: a panic, a signal or an uncaught exception outside the test's own flow.
   */
  readonly kind: 'assertion' | 'error' | 'timeout' | 'crash';
  /** Includes the messages of the error's causes, but no stack frames. */
  readonly message: string;
  /**
   * Whose code raised the error or panicked, judged by the innermost stack frame that belongs to
   * neither the test framework, an assertion library nor the standard library. A returned error that the test reports
   * comes from the `application`. Undefined for assertions, and if the runner cannot tell.
   */
  readonly origin?: 'test' | 'application';
  /**
   * Whether the test may have discarded an error before it failed. Only set for Go, where a test
   * can ignore an error by accident.
   */
  readonly mayIgnoreErrors?: boolean;
  /**
   * For JavaScript and Python, the test's own file, even if a helper failed. Python falls back to
   * the file of a failed fixture. Otherwise, the file of the failed check or of the panic or
   * exception. Relative if inside the user's directory.
   */
  readonly file?: string;
  readonly line?: number;
  /** Set if the runner reports that a hook or fixture failed, rather than the test's body. */
  readonly phase?: Exclude<Phase, 'body'>;
  /** The wall time in milliseconds at which the test failed, if the runner reports it. */
  readonly at?: number;
};

/** The tests cannot be run one at a time. The search prints the reason, and runs the whole command. */
export class TestListingError extends Error {}
