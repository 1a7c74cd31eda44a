// Runs one seed of the simulation. A failure reports the seed and how to replay it.
import { Violation } from '../../src/testing/index.js';
import type { Core } from './world.js';
import { World } from './world.js';
import type { SimOptions } from './options.js';

export type Outcome = {
  readonly seed: number;
  readonly trace: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly counts: ReadonlyMap<string, number>;
  readonly failure: Error | undefined;
};

export function runSeed(
  seed: number,
  core: Core,
  change?: (drawn: SimOptions) => SimOptions,
): Outcome {
  const world = new World({ seed, core, ...(change === undefined ? {} : { change }) });
  let failure: Error | undefined;
  try {
    world.run();
  } catch (error) {
    // Report the violated invariant in preference to any error that it caused.
    failure = world.verdicts.first ?? (error instanceof Error ? error : new Error(String(error)));
  }
  const { trace, events, now: virtualMs } = world;
  return { seed, trace, events, virtualMs, counts: world.verdicts.counts, failure };
}

/** Formats a failed seed, with the command that replays it. */
export function replayLine({ seed, failure }: Outcome): string {
  const what = failure instanceof Violation ? failure.message : (failure?.stack ?? '');
  return `seed ${seed}: ${what}\n  CORRAL_SIM_SEED=${seed} npx vitest run packages/raft/test/simulation`;
}
