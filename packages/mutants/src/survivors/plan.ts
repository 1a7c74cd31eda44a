// The messages between the command and the runner of its tests.

/** The task of a run, in the file that CORRAL_SURVIVORS names. */
export type Plan = {
  /** The lines that the run writes go here: Seen in a first run, Noticed in a later one. */
  readonly results: string;
  /** The Noticed of the change that is awake stands here while a test runs, in case that the test process exited. */
  readonly awake: string;
  /** How many a test may take. One that would go on is stopped, and has noticed nothing. */
  readonly steps: number;
  /** By the test's id, in a later run. */
  readonly tests?: Readonly<Record<string, Trial>>;
};

/** Tests with more steps are long. */
export const longSteps = 40_000;

export type Trial = {
  readonly changes: readonly number[];
  /** How long it took, and how many steps, on the unchanged sources. */
  readonly ms: number;
  readonly steps: number;
  /** It was stopped. */
  readonly isOver: boolean;
};

/** The way of a test through the unchanged sources. */
export type Seen = {
  /** Its id: the name of a random test may differ each time. */
  readonly test: string;
  readonly name: string;
  readonly file: string;
  /** It passes, also a second time. */
  readonly isFit: boolean;
  readonly ms: number;
  readonly steps: number;
  readonly isOver: boolean;
  readonly reached: readonly number[];
  /** Values that it came to, also those that are no number and no truth. */
  readonly visited: readonly number[];
  /** Those of `reached` that make the opposite of a truth. */
  readonly opposites: readonly number[];
};

export const endOfProcess = 'the test process exited';

export type Noticed = { readonly change: number; readonly test: string; readonly why: string };
