// The data that the mutation command and its vitest runner exchange through files.

/**
 * The instructions for one vitest run. They are stored as JSON in the file that the
 * CORRAL_SURVIVORS environment variable points to.
 */
export type RunPlan = {
  /**
   * The path of the file to which the run appends its results as JSON lines: `TestCoverage` in the
   * coverage run, and `Kill` in a mutation run.
   */
  readonly results: string;
  /**
   * The path of a file that holds a provisional `Kill` for the active mutation while a test runs.
   * If the mutation crashes the test process, the record remains and counts as a kill.
   */
  readonly awake: string;
  /**
   * The step limit for a test in the coverage run. A test that hits it there has the same limit in
   * mutation runs, where hitting it does not count as a kill.
   */
  readonly steps: number;
  /** The plan for each test, by test ID. Absent in the coverage run. */
  readonly tests?: Readonly<Record<string, TestPlan>>;
};

/**
 * A test with more steps than this is long. It is not repeated in the coverage run, and runs with
 * the slow tests.
 */
export const longTestSteps = 40_000;

export type TestPlan = {
  /** The IDs of the mutations to run the test with. */
  readonly changes: readonly number[];
  /** The test's duration on the unmodified sources. */
  readonly ms: number;
  /** The test's step count on the unmodified sources. */
  readonly steps: number;
  /** Whether the test hit the step limit on the unmodified sources. */
  readonly isOver: boolean;
};

/** The mutations that one test reaches on the unmodified sources. */
export type TestCoverage = {
  /**
   * The test's vitest ID. Results are keyed by ID, because the name of a randomized test may change
   * between runs.
   */
  readonly test: string;
  readonly name: string;
  readonly file: string;
  /**
   * Whether the test is reliable enough to use: it passes twice in a row, and is not marked `fails`
   * or `concurrent`.
   */
  readonly isFit: boolean;
  readonly ms: number;
  readonly steps: number;
  /** Whether the test hit the step limit. */
  readonly isOver: boolean;
  /** The IDs of the mutations that the test reached. */
  readonly reached: readonly number[];
  /**
   * One mutation ID for each instrumented value that the test evaluated, even if the value was
   * neither a number nor a boolean. Used to tell which lines ran.
   */
  readonly visited: readonly number[];
  /** The mutations in `reached` that negate a boolean. */
  readonly opposites: readonly number[];
};

export const processExitReason = 'the test process exited';

/** Records that `test` failed with the mutation whose ID is `change`. `why` is the error message. */
export type Kill = { readonly change: number; readonly test: string; readonly why: string };
