// The definition of a planted bug: its source edits, the checker that must catch it, and the
// expected failure.

/** One text replacement. `from` must occur exactly once in the file. */
export type Edit = {
  /** The file's path, relative to packages/. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
};

/**
 * The checker that must catch a mutant:
 * - `cluster` simulates complete servers with @corral/sim.
 * - `core` runs the search of @corral/sim on the Raft core alone, which finds rare interleavings sooner.
 * - `tests` runs a test file, for bugs that no simulation reaches.
 */
type CheckerName = 'cluster' | 'core' | 'tests';

export type Bug = Edit & {
  readonly name: string;
  /** Further edits that the bug needs, applied along with the main one. */
  readonly also?: readonly Edit[];
};

/** A bug in the catalog that only `--against suite` runs. */
export type SuiteBug = Bug & {
  /** What the buggy program does, as a phrase that completes "The program ...". */
  readonly does: string;
  /** The file in e2e/tests/failover that must catch the bug, without `.test.ts`. */
  readonly story: string;
};

/** A bug in the catalog. */
export type Mutant = Bug & {
  /**
   * The rule in RULES.md that the bug breaks: R1-R32 for Raft and the server, S1-S17 for storage,
   * V1-V5 for the v3 API, C1 for cloud-configs, and H1-H5 for the harness.
   */
  readonly rule: string;
  /** What the buggy program does, as a phrase that completes "The program ...". */
  readonly does: string;
  /** A real system that had this bug or a similar one. */
  readonly seenIn?: string;
  /** The checker that must catch the bug. Default: `cluster`. */
  readonly judge?: CheckerName;
  /** The name of the profile that the `cluster` checker uses. */
  readonly aim?: string;
  /** The test file for the `tests` checker, relative to packages/. */
  readonly tests?: string;
  /**
   * Matches the expected failure: the name of the invariant that a simulation must report, or the
   * title of the test that must fail.
   */
  readonly violates: RegExp;
};
