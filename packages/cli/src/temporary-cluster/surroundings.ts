// Surroundings stand between the command of `corral run` and its cluster.
import type { Additions } from './environment.js';

export interface Surroundings extends Additions {
  /** Before the next run: all is as after the start. */
  reset(): Promise<unknown>;
  close(): Promise<void>;
}
