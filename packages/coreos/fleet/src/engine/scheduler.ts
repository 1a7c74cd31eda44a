// Decides which units the leading engine must place or remove. The result depends only on the
// cluster state, the time and the machines that the engine has seen before.
import type { SchedulingState } from '../model/snapshot.js';
import { explainUnplaced } from './explain.js';
import { findHoldReason } from './liveness.js';
import type { LivenessOptions } from './liveness.js';
import { placeUnits } from './placement.js';

export type SchedulingTask =
  | {
      readonly kind: 'remove';
      readonly unit: string;
      readonly machineId: string;
      readonly reason: string;
    }
  | { readonly kind: 'place'; readonly unit: string; readonly machineId: string };

export type SchedulingOptions = LivenessOptions & {
  /** Whether to move the units of lost machines even while fewer than half of the machines are up. */
  readonly movesInMinority: boolean;
  /** Whether missing machines may be keeping their units after an outage vote. Defaults to false. */
  readonly mayHaveOutageVote?: boolean;
  /** The missing machines whose claims have not expired. Their units stay, because they may well return. */
  readonly unexpired?: ReadonlySet<string>;
};

export type SchedulingDecision = {
  /** The tasks, in the order in which they must run. */
  readonly tasks: readonly SchedulingTask[];
  /** The units that should run but fit on no machine, each with the reason. */
  readonly unplaced: ReadonlyMap<string, string>;
  /**
   * The reason why the engine is not yet moving units off machines that have disappeared. Undefined
   * if there are no such units.
   */
  readonly holdReason: string | undefined;
};

export function planScheduling(
  cluster: SchedulingState,
  options: SchedulingOptions,
): SchedulingDecision {
  const holdReason =
    findHoldReason(cluster, options) ??
    (options.mayHaveOutageVote === true
      ? 'too few machines have confirmed that they can reach etcd'
      : undefined);
  const placement = placeUnits(
    cluster,
    (id) => holdReason !== undefined || options.unexpired?.has(id) === true,
  );
  const { targets, evictions } = placement;
  const jobs = [...cluster.jobs.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const removals = jobs.flatMap(({ name, target }): readonly SchedulingTask[] => {
    if (target === undefined || targets.get(name) === target) return [];
    const isLost = !cluster.machines.has(target);
    const reason =
      evictions.get(name) ?? (isLost ? 'its machine is gone' : 'its target state is inactive');
    return [{ kind: 'remove', unit: name, machineId: target, reason }];
  });
  const additions = jobs.flatMap(({ name, target }): readonly SchedulingTask[] => {
    const machineId = targets.get(name);
    if (machineId === undefined || machineId === target) return [];
    return [{ kind: 'place', unit: name, machineId }];
  });
  const isHolding = [...targets.values(), ...(options.claimants ?? [])].some(
    (id) => !cluster.machines.has(id),
  );
  return {
    tasks: [...removals, ...additions],
    unplaced: new Map(
      [...placement.unplaced].map(([name, job]) => [
        name,
        explainUnplaced(job, cluster, placement),
      ]),
    ),
    holdReason: isHolding
      ? (holdReason ?? 'their last heartbeat may be more recent than agent_ttl')
      : undefined,
  };
}
