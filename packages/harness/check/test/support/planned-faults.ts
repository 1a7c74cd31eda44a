// Converts a planned fault of etcd as the engine does.
import { toRound } from '../../src/check/fault-schedule.js';
import type { PlannedFault } from '../../src/check/fault-schedule.js';
import { resolveRoles, toFaultSpecs } from '../../src/engine/layout.js';
import type { Fault } from '../../src/faults.js';

/** `targets` must list the leader first. */
export function toPlannedSpecs(
  fault: PlannedFault,
  targets: readonly string[],
  allNames: readonly string[],
): readonly Fault[] {
  const others = allNames.filter((name) => !targets.includes(name));
  const layout = { targets, diskTargets: targets, others, central: [] };
  return resolveRoles(toRound(fault), layout, targets[0]).faults.flatMap((resolved) =>
    toFaultSpecs(resolved, layout),
  );
}
