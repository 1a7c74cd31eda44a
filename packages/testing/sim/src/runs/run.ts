// Runs one seed to completion. A failure reports the violated invariant.
import { Violation } from '@corral/raft/testing';
import type { Trace } from '@corral/raft/trace';
import type { SimOptions } from '../options/options.js';
import { Simulation } from '../simulation/simulation.js';
import type { SimulationOptions } from '../simulation/simulation.js';

export type Failure = {
  readonly seed: number;
  /** The name of the violated invariant. */
  readonly invariant: string;
  readonly message: string;
  /** The index of the log entry that the violation is about, if there is one. */
  readonly index: number | undefined;
  /** The time of the failure, in virtual milliseconds. */
  readonly at: number;
};

export type Outcome = {
  readonly seed: number;
  /** A hash of the run. Identical runs have the same hash. */
  readonly trace: number;
  readonly events: number;
  readonly virtualMs: number;
  /** How often each fault and event occurred. */
  readonly counts: ReadonlyMap<string, number>;
  /** The attempted faults, by kind and number. Includes those that could not apply. */
  readonly faults: readonly string[];
  readonly options: SimOptions;
  readonly failure: Failure | undefined;
  /** The events of the run, if `record` was set. */
  readonly recording: Trace | undefined;
};

type RunOptions = Pick<SimulationOptions, 'change' | 'record'>;

/** The pseudo-invariant that a failure names when the simulator itself has a bug. */
export const simulatorInvariant = 'the simulation itself works';

export async function runSeed(seed: number, options: RunOptions = {}): Promise<Outcome> {
  const sim = new Simulation({ ...options, seed });
  let failure: Failure | undefined;
  let violation: Violation | undefined;
  // Treat an unhandled rejection as a violation, because it would terminate a real process.
  const onRejection = (error: unknown): void => {
    sim.verdicts.expect(false, 'no error is forgotten', () => String((error as Error).stack));
  };
  process.on('unhandledRejection', onRejection);
  try {
    await sim.run();
    await new Promise((resolve) => setImmediate(resolve));
    if (sim.verdicts.first !== undefined) throw sim.verdicts.first;
  } catch (error) {
    const stack = error instanceof Error ? String(error.stack) : String(error);
    const { invariant, detail, index } =
      error instanceof Violation ? error : new Violation(simulatorInvariant, stack);
    violation = new Violation(invariant, sim.nameNodes(detail), index);
    const { message } = violation;
    failure = { seed, invariant, message, index, at: sim.loop.now };
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  const { trace, events, now: virtualMs } = sim.loop;
  const { counts } = sim.verdicts;
  const { injected: faults } = sim.nemesis;
  const recording = sim.recorder?.toTrace(`seed ${seed}`, violation);
  return {
    seed,
    trace,
    events,
    virtualMs,
    counts,
    faults,
    options: sim.options,
    failure,
    recording,
  };
}
