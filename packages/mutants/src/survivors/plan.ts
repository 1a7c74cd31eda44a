// The data that the mutation command and its vitest runner exchange through files.

/** The instructions for one vitest run, stored in the file that CORRAL_SURVIVORS names. */
export type RunPlan = {
  /**
   * The file for the run's results, one per line: `TestCoverage` in the coverage run, and `Kill` in
   * a mutation run.
   */
  readonly results: string;
  /**
   * The file that holds a provisional `Kill` for the active mutation while a test runs. It counts
   * if the test process exits.
   */
  readonly awake: string;
  /** The step limit for one test. A test that exceeds it is stopped, and does not kill the mutation. */
  readonly steps: number;
  /** The plan for each test, by test ID. Absent in the coverage run. */
  readonly tests?: Readonly<Record<string, TestPlan>>;
};

/** A test with more steps than this counts as long. */
export const longTestSteps = 40_000;

export type TestPlan = {
  /** The IDs of the mutations to run the test with. */
  readonly changes: readonly number[];
  /** The test's duration on the unmodified sources. `steps` is its step count there. */
  readonly ms: number;
  readonly steps: number;
  /** Whether the test hit the step limit on the unmodified sources. */
  readonly isOver: boolean;
};

/** The mutations that one test reaches on the unmodified sources. */
export type TestCoverage = {
  /** The test's ID. Its name is no stable key, because a randomized test may have a different name on each run. */
  readonly test: string;
  readonly name: string;
  readonly file: string;
  /** Whether the test passes, including when it is repeated. */
  readonly isFit: boolean;
  readonly ms: number;
  readonly steps: number;
  /** Whether the test hit the step limit. */
  readonly isOver: boolean;
  readonly reached: readonly number[];
  /**
   * The mutations of all values that the test evaluated, including values that are neither numbers
   * nor booleans.
   */
  readonly visited: readonly number[];
  /** The mutations in `reached` that negate a boolean. */
  readonly opposites: readonly number[];
};

export const processExitReason = 'the test process exited';

/** Records that `test` failed with the mutation whose ID is `change`. `why` is the error message. */
export type Kill = { readonly change: number; readonly test: string; readonly why: string };
