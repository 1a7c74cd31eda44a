// Turns a failing seed of the search into a finding. A bug often violates several invariants, and the
// first one found may be a side effect. So the search continues for a fixed number of seeds, and
// reduces the most fundamental violation.
import { guarantees } from '@corral/raft/testing';
import { explore } from './explore.js';
import { reduceScript } from './reduce.js';

const followUpSeeds = 2_000;
/** Reducing several runs gives a shorter script, because each reduction ends in a local minimum. */
const reducedRunsMax = 6;
const ranking = Object.keys(guarantees);

/** Returns the reduced script, and all violated invariants. The script violates the first of them. */
export function investigate(failingSeed: number): { script: string; invariants: string[] } {
  const runs = new Map<string, (readonly string[])[]>();
  for (let seed = failingSeed; seed < failingSeed + followUpSeeds; seed += 1) {
    const { script, violation } = explore(seed);
    if (violation !== undefined) runs.getOrInsert(violation.invariant, []).push(script);
    // Little can outrank the five properties of the paper, so a few examples of one are enough.
    if (ranking.slice(0, 5).some((name) => runs.get(name)?.length === 2 * reducedRunsMax)) break;
  }
  const rank = (name: string): number => (name in guarantees ? ranking.indexOf(name) : Infinity);
  const invariants = [...runs.keys()].sort((a, b) => rank(a) - rank(b));
  const [invariant = ''] = invariants;
  const byLength = (a: readonly string[], b: readonly string[]): number => a.length - b.length;
  const shortest = (runs.get(invariant) ?? []).sort(byLength).slice(0, reducedRunsMax);
  const [lines = []] = shortest.map((run) => reduceScript(run, invariant)).sort(byLength);
  const comment = `# The last step violated "${invariant}" in the core that was searched.`;
  return { script: `${[comment, ...lines].join('\n')}\n`, invariants };
}
