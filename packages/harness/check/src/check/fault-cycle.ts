// Injects one fault into a healthy cluster, heals it, and waits until the cluster is healthy again.
import { systemClock } from '@corral/kit';
import type { BreakableCluster } from './checked-cluster.js';
import { votersOf } from '../cluster-view.js';
import type { FaultSpec } from '../faults.js';
import { toFaultSpecs } from './fault-schedule.js';
import type { PlannedFault } from './fault-schedule.js';

/**
 * How long a cluster may take to recover from a fault. The limit is high, because container nodes have to
 * boot again.
 */
export const recoveryTimeoutMs = 60_000;

export type FaultOutcome = {
  /** The affected nodes, such as "n2 (leader) n3". */
  readonly victims: string;
  /** The time from healing the fault until the cluster was healthy. */
  readonly healthyAfterMs: number;
};

/**
 * Injects `fault`, holds it for its duration, heals it, and waits until the cluster is healthy. Rejects if
 * the cluster does not recover, or if `signal` aborts. The injected fault may still be active in that case.
 */
export async function runFaultCycle(
  cluster: Pick<BreakableCluster, 'settle' | 'heal' | 'waitFor'>,
  fault: PlannedFault,
  actions: {
    readonly inject: (spec: FaultSpec) => Promise<unknown>;
    readonly hold: (ms: number) => Promise<unknown>;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<FaultOutcome> {
  const { signal } = actions;
  const { nodes, leader } = await cluster.settle({ withinMs: recoveryTimeoutMs, signal });
  const centralNames = votersOf(nodes).map(({ name }) => name);
  const leaderFirst = centralNames.sort((a, b) => Number(b === leader) - Number(a === leader));
  const allNames = nodes.filter(({ removed }) => removed !== true).map(({ name }) => name);
  for (const spec of toFaultSpecs(fault, leaderFirst, allNames)) await actions.inject(spec);
  await actions.hold(fault.holdMs);
  const healedAt = systemClock.now();
  await cluster.heal();
  await cluster.waitFor.healthy({ within: recoveryTimeoutMs, signal });
  const targets = fault.victims.map((index) => leaderFirst[index] ?? '');
  return {
    victims: targets.map((name) => (name === leader ? `${name} (leader)` : name)).join(' '),
    healthyAfterMs: systemClock.now() - healedAt,
  };
}
