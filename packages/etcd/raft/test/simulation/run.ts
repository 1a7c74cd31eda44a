// Runs one seed of the simulation. A failure reports the seed and how to replay it.
import { Violation } from '../../src/testing/index.js';
import type { RaftNodeClass } from './simulation.js';
import { Simulation } from './simulation.js';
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
  core: RaftNodeClass,
  adjustOptions?: (base: SimOptions) => SimOptions,
): Outcome {
  const sim = new Simulation({
    seed,
    core,
    ...(adjustOptions === undefined ? {} : { adjustOptions }),
  });
  let failure: Error | undefined;
  try {
    sim.run();
  } catch (error) {
    // Report the violated invariant in preference to any error that it caused.
    failure = sim.verdicts.first ?? (error instanceof Error ? error : new Error(String(error)));
  }
  const { trace, events, now: virtualMs } = sim;
  return { seed, trace, events, virtualMs, counts: sim.verdicts.counts, failure };
}

/** Formats a failed seed, with the command that replays it. */
export function formatFailure({ seed, failure }: Outcome): string {
  const description = failure instanceof Violation ? failure.message : (failure?.stack ?? '');
  return `seed ${seed}: ${description}\n  CORRAL_SIM_SEED=${seed} npx vitest run packages/etcd/raft/test/simulation`;
}
