// The entry point for mutation testing (@corral/mutants), which runs the simulation to see whether
// it detects an injected bug.
import { runSeed } from '../src/index.js';
import { profile } from '../src/options/profiles.js';
import type { ProfileName } from '../src/options/profiles.js';

/** An empty `profileName` selects the default profile. */
export async function findFailure(
  seed: number,
  profileName: string,
): Promise<{ readonly invariant: string; readonly message: string } | undefined> {
  const { failure } = await runSeed(seed, {
    change: profile((profileName || 'swarm') as ProfileName),
  });
  return failure;
}
