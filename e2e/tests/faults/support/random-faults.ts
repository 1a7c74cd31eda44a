// Injects random faults into a cluster of three, one at a time, and prints the progress.
import type { Cluster, Workload } from '@corral/cluster';
import { generateRandomFaults, runFaultCycle } from '@corral/cluster/check';
import type { PlannedFault } from '@corral/cluster/check';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';

/** The fault kinds that both runtimes support on any kernel, and with any store. */
const kinds = ['kill', 'pause', 'stop', 'partition', 'one-way', 'refuse', 'reset'] as const;

export function planFaults(prng: Prng, targetsMax: number): Generator<PlannedFault, never> {
  return generateRandomFaults(prng, { kinds, central: 3, victimsMax: targetsMax });
}

/** Returns how long the cluster took to become healthy after the fault was healed. */
export async function runFault(
  cluster: Cluster,
  fault: PlannedFault,
  workload: Workload,
): Promise<number> {
  const { victims, healthyAfterMs } = await runFaultCycle(cluster, fault, {
    inject: (spec) => cluster.inject(spec),
    hold: (ms) => systemClock.sleep(ms),
  });
  process.stderr.write(
    `${fault.kind} ${victims}: healthy after ${Math.round(healthyAfterMs)} ms, ${countCompleted(workload)} operations so far\n`,
  );
  return healthyAfterMs;
}

/** Counts the operations that got a definite response. */
export function countCompleted({ counts }: Workload): number {
  return counts.operations - counts.notTaken - counts.unknown;
}
