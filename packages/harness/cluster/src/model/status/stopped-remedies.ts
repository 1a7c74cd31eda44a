// Adapts the remedies of a rejected `corral up`, or of a failed boot, to a cluster that is stopped.
import { ClusterError, joinRemedies } from '@corral/kit';
import type { Remedy } from '@corral/kit';

const scalingPattern = /(^|; do )corral node (add|rm) /;
const moveRemedy =
  'use the previous options for one corral up, which moves the cluster here, and then repeat the change';

/**
 * Puts `corral start` before each remedy that adds or removes nodes, because that needs a running cluster. If
 * the project's directory has moved, `corral start` may fail on the old paths and suggest the rejected
 * `corral up` again, so the remedy then says to move the cluster first. Returns any error that is not a
 * ClusterError unchanged.
 */
export function adaptToStoppedCluster(error: unknown, name: string, hasMoved: boolean): unknown {
  if (!(error instanceof ClusterError)) return error;
  const start = `corral start ${name}` as const;
  const remedies = error.remedies
    .map((remedy) => (scalingPattern.test(remedy) ? joinRemedies([start, remedy]) : remedy))
    .map((remedy): Remedy => (hasMoved && remedy.startsWith(start) ? moveRemedy : remedy));
  return error.withRemedies([...new Set(remedies)]);
}

/**
 * Removes the `corral node` remedies from the error of a boot after which the cluster was shut down. Those
 * commands would only suggest the `corral start` that has just failed. Returns any error that is not a
 * ClusterError unchanged.
 */
export function withoutNodeRemedies(error: unknown): unknown {
  if (!(error instanceof ClusterError)) return error;
  return error.withRemedies(error.remedies.filter((remedy) => !remedy.startsWith('corral node ')));
}
