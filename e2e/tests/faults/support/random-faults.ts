// Injects random faults into a cluster of three, one at a time, and prints the progress.
import {
  generateRandomFaults,
  recoveryTimeoutMs,
  resolveRoles,
  toEtcdLayout,
  toFaultSpecs,
  toRound,
} from '@corral/check/check';
import type { PlannedFault } from '@corral/check/check';
import type { Cluster, Workload } from '@corral/cluster';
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
  const status = await cluster.settle({ withinMs: recoveryTimeoutMs });
  const layout = toEtcdLayout(status);
  const { faults } = resolveRoles(toRound(fault), layout, status.leader ?? undefined);
  for (const spec of faults.flatMap((resolved) => toFaultSpecs(resolved, layout)))
    await cluster.inject(spec);
  await systemClock.sleep(fault.holdMs);
  const healedAt = systemClock.now();
  await cluster.heal();
  await cluster.waitFor.healthy({ within: recoveryTimeoutMs });
  const healthyAfterMs = systemClock.now() - healedAt;
  const victims = faults
    .flatMap(({ nodes }) => nodes)
    .map((name) => (name === status.leader ? `${name} (leader)` : name))
    .join(' ');
  process.stderr.write(
    `${fault.kind} ${victims}: healthy after ${Math.round(healthyAfterMs)} ms, ${countCompleted(workload)} operations so far\n`,
  );
  return healthyAfterMs;
}

/** Counts the operations that got a definite response. */
export function countCompleted({ counts }: Workload): number {
  return counts.operations - counts.notTaken - counts.unknown;
}
