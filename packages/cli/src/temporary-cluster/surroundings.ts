// Surroundings stand between the command of `corral run` and its cluster.

export interface Surroundings {
  /** For the command, beside those of every cluster. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** In place of those of the members. */
  readonly urls?: readonly string[];
  /** Before the next run: all is as after the start. */
  reset(): Promise<unknown>;
  close(): Promise<void>;
}
