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
 * The checker that must catch a mutant. `cluster` runs complete servers in @corral/sim. `core` runs
 * only the Raft core in packages/raft/test/simulation, which reaches rare schedules sooner. `tests`
 * runs a test file, for bugs that no simulation reaches.
 */
export type CheckerName = 'cluster' | 'core' | 'tests';

export type Mutant = Edit & {
  /** The mutant's name on the command line. */
  readonly name: string;
  /**
   * The rule in RULES.md that the bug breaks: R1-R31 for Raft and the server, S1-S17 for storage,
   * and V1-V5 for the v3 API.
   */
  readonly rule: string;
  /** A short description of the bug, phrased to follow "The server". */
  readonly does: string;
  /** A real system that had this bug or a similar one. */
  readonly seenIn?: string;
  /** Additional edits. */
  readonly also?: readonly Edit[];
  /** The checker that must catch the bug. Default: `cluster`. */
  readonly judge?: CheckerName;
  /**
   * Named settings for the checker. For `core` they make a rare schedule more likely, and for
   * `cluster` this is a profile.
   */
  readonly aim?: string;
  /** The test file for the `tests` checker, relative to packages/. */
  readonly tests?: string;
  /** Matches the expected failure, which is an invariant of a simulation or the title of a test. */
  readonly violates: RegExp;
};
