// Chooses and reserves the results directory of a check.
import { lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import { claimResultsDir, tryClaimResultsDir } from '@corral/check/check';
import type { DirClaim } from '@corral/kit';

/** Without `out`, the directory gets a suffix if its name is taken. Throws ClusterError E_CONFIG. */
export function claimOutput(cwd: string, out: string | undefined, seed: number): DirClaim {
  if (out !== undefined) return claimResultsDir(resolve(cwd, out));
  for (let number = 1; ; number += 1) {
    const dir = resolve(cwd, `corral-check-${seed}${number === 1 ? '' : `-${number}`}`);
    if (lstatSync(dir, { throwIfNoEntry: false }) !== undefined) continue;
    const claim = tryClaimResultsDir(dir);
    if (claim.kind === 'claimed') return claim;
  }
}
