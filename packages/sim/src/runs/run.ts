// Runs one seed to completion. A failure reports the violated invariant and the events that
// preceded it.
import { Violation } from '@corral/raft/testing';
import type { SimOptions } from '../options/options.js';
import { World } from '../world/world.js';
import type { WorldOptions } from '../world/world.js';

export type Failure = {
  readonly seed: number;
  /** The name of the violated invariant. */
  readonly invariant: string;
  readonly message: string;
  /** The time of the failure, in virtual milliseconds. */
  readonly at: number;
  /** The last lines of the event log. */
  readonly story: readonly string[];
};

export type Outcome = {
  readonly seed: number;
  /** A hash of the run. Identical runs have the same hash. */
  readonly trace: number;
  readonly events: number;
  readonly virtualMs: number;
  /** How often each fault and event occurred. */
  readonly counts: ReadonlyMap<string, number>;
  /** The injected faults, by kind and number. */
  readonly faults: readonly string[];
  readonly options: SimOptions;
  readonly failure: Failure | undefined;
};

export type RunOptions = {
  /** Adjusts the settings that the seed has chosen. */
  readonly change?: WorldOptions['change'];
  /** Called for each line of the event log. */
  readonly onStory?: ((line: string) => void) | undefined;
};

const storyMax = 40;
/** The invariant under which bugs in the simulator itself are reported. */
export const ownRule = 'the simulation itself works';

export async function runSeed(seed: number, options: RunOptions = {}): Promise<Outcome> {
  const story: string[] = [];
  const onStory = (at: number, text: string): void => {
    const line = `${(at / 1000).toFixed(4).padStart(9)} s  ${text}`;
    options.onStory?.(line);
    story.push(line);
    if (story.length > storyMax) story.shift();
  };
  const world = new World({ seed, change: options.change, onStory });
  let failure: Failure | undefined;
  // An unhandled rejection would terminate a real process.
  const onRejection = (error: unknown): void => {
    world.verdicts.expect(false, 'no error is forgotten', () => String((error as Error).stack));
  };
  process.on('unhandledRejection', onRejection);
  try {
    await world.run();
    await new Promise((resolve) => setImmediate(resolve));
    if (world.verdicts.first !== undefined) throw world.verdicts.first;
  } catch (error) {
    const [invariant, message] =
      error instanceof Violation
        ? [error.invariant, error.message]
        : [ownRule, error instanceof Error ? String(error.stack) : String(error)];
    failure = { seed, invariant, message, at: world.loop.now, story };
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  const { trace, events, now: virtualMs } = world.loop;
  const { counts } = world.verdicts;
  const { injected: faults } = world.nemesis;
  return { seed, trace, events, virtualMs, counts, faults, options: world.options, failure };
}
