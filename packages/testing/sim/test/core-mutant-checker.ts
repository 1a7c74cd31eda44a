// The entry point with which @corral/mutants runs the search against a bug in the Raft core.
import { runScript } from '@corral/raft/scenario';
import { explore } from '../src/search/explore.js';
import { investigate } from '../src/search/investigate.js';

/** Returns the violation that `corral-sim search --seed SEED` reports. */
export function findFailure(
  seed: number,
): { readonly invariant: string; readonly message: string } | undefined {
  if (explore(seed).violation === undefined) return undefined;
  const { invariant, detail } = runScript(investigate(seed).script, 'finding').trace.violation!;
  return { invariant, message: detail };
}
