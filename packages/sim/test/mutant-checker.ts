// The entry point through which @corral/mutants runs the simulation to detect a planted bug.
import { runSeed } from '../src/index.js';
import { profile } from '../src/options/profiles.js';
import type { ProfileName } from '../src/options/profiles.js';

/** Runs one seed and returns its failure, if any. `aim` is a profile name, or empty for the default profile. */
export async function findFailure(
  seed: number,
  aim: string,
): Promise<{ readonly invariant: string; readonly message: string } | undefined> {
  const { failure } = await runSeed(seed, { change: profile((aim || 'swarm') as ProfileName) });
  return failure;
}
