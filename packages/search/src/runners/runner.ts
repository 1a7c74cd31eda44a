// What a search needs from a test runner: its tests, a command for each, and what became of one.

/**
 * The environment variable that names the hold file of a run. While that file exists, a runner
 * plug-in waits between the body of the test and its cleanup.
 */
export const holdFileVariable = 'CORRAL_TRY_HOLD';

/** A process to start. Every one runs with the variables of the cluster. */
export type Invocation = {
  readonly words: readonly string[];
  /** Default: the directory of the user's command. */
  readonly cwd?: string;
  /** On top of the environment of the user's command. */
  readonly env?: Readonly<Record<string, string>>;
  /** Values to put in front of variables such as PATH, whose last value only the stage knows. */
  readonly prepend?: Readonly<Record<string, string>>;
  /** Receives all of stdout, in place of `Exit.lines`. */
  readonly stdoutFile?: string;
};

export type Exit = {
  readonly code: number;
  /** The last 2,000 lines of stdout and stderr, without colours and empty lines, each cut at 2,000 characters. */
  readonly lines: readonly string[];
};

export type RunnerContext = {
  /** The directory of the user's command. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** An empty directory for binaries, plugins and result files. It is removed after the search. */
  readonly scratch: string;
  /** Runs something that executes the user's code, such as a listing. It counts against `--time`. */
  exec(invocation: Invocation): Promise<Exit>;
  /** Runs a build step, which does not count against `--time`. */
  compile(invocation: Invocation, options?: { readonly mayWaitForServer?: boolean }): Promise<Exit>;
};

export type Runner = {
  /** For people: `go test`. */
  readonly name: string;
  /** By the command line and small files alone: it starts nothing. */
  recognizes(command: readonly string[], where: Pick<RunnerContext, 'cwd' | 'env'>): boolean;
  /** The tests that the command would run, with its filters applied, in the runner's order. Throws TestListingError. */
  list(command: readonly string[], bench: RunnerContext): Promise<readonly Test[]>;
};

export type Test = {
  /** Unique in the suite, and the same on every machine and under every filter: what `--test` takes. */
  readonly id: string;
  /** Tests of a group are alike (file, class, `describe`): a search visits every group before it returns to one. */
  readonly group: string;
  /** This test with those that it may depend on. A search takes that where this one fails alone. */
  readonly parent?: Test | undefined;
  /** One run of this test alone. Several may be under way at once, so each has its own result file. */
  start(): PreparedRun;
};

export type PreparedRun = {
  readonly invocation: Invocation;
  /** The process may have crashed or been killed. Throws only for a report above the size limit. */
  read(exit: Exit): TestResult;
  /**
   * Polled while the process runs. True once the runner has reported its final result and has run
   * all cleanup, so that only leftover threads or handles can keep the process alive.
   */
  hasFinished?(): boolean;
  /** Where the running process can be asked what its test is doing. */
  readonly inspector?: Inspector;
};

export type Phase = 'set-up' | 'body' | 'clean-up';

/** Serves one run. */
export interface Inspector {
  /** The invocation has started as this process. */
  attach(pid: number): void;
  /** The process has exited, and its pid may soon be another's. */
  detach(): void;
  /** Gets each line of stdout as it comes. False for the lines that only answer `look`: they are not part of the output. */
  keeps(line: string): boolean;
  /** Describes a moment after the call. Undefined where the process cannot tell now. Never rejects. */
  look(): Promise<Activity | undefined>;
}

export type Activity = {
  readonly phase: Phase;
  /** For each thread that runs the test's own code, its functions, the innermost first. */
  readonly stacks: readonly (readonly string[])[];
};

export type TestResult = {
  /** `not-run`: the runner selected no such test, or ended before it reported on it. */
  readonly status: 'passed' | 'failed' | 'skipped' | 'not-run';
  /** The runner ran it more than once, so that a pass proves nothing. */
  readonly isRetried?: boolean;
  /** The first one, where it failed. */
  readonly failure?: TestFailure;
  /** Those that only a run reveals, as Go's subtests. A search takes them in place of this test. */
  readonly subtests?: readonly Test[];
  /** Where the runner tells: when each phase began, as wall times in milliseconds, in order. */
  readonly phases?: readonly { readonly phase: Phase; readonly at: number }[];
};

export type TestFailure = {
  /**
   * `assertion`: a check of the test did not hold. `error`: an exception or a returned error reached the test.
   * `timeout`: the runner's own limit. `crash`: a panic, a signal or an uncaught exception outside the test's own flow.
   */
  readonly kind: 'assertion' | 'error' | 'timeout' | 'crash';
  /** With the messages of its causes, without stack frames. */
  readonly message: string;
  /**
   * Whose code raised the error or panicked, judged by the innermost stack frame that belongs to
   * neither the test framework nor an assertion library. A returned error that the test reports
   * comes from the `application`. Undefined for assertions, and if the runner cannot tell.
   */
  readonly origin?: 'test' | 'application';
  /**
   * Whether the test may have discarded an error before it failed. Only set for Go, where a test
   * can ignore an error by accident.
   */
  readonly mayIgnoreErrors?: boolean;
  /** The assertion, or else the innermost place in the test's own file. Relative to the user's directory if below it. */
  readonly file?: string;
  readonly line?: number;
  /** Only where the runner tells: in a hook or fixture, not in the test's body. */
  readonly phase?: Exclude<Phase, 'body'>;
  /** Where the runner tells: the wall time in milliseconds at which the test gave up. */
  readonly at?: number;
};

/** Why the tests of a command cannot be run one at a time. The search says so, and runs the whole command. */
export class TestListingError extends Error {}
