// Computes the units that one machine should have. Its agent reconciles the machine with this list.
import type { Job } from '../model/snapshot.js';
import { isActive } from './placement.js';
import type { Cluster } from './placement.js';
import { UnitRelations } from './relations.js';
import { CandidateMachine } from './candidate.js';

/**
 * Returns the units that are placed on the machine, followed by the global units that fit. Each
 * list is in name order, and if two units conflict, the earlier one wins. The units in `unloading`
 * are still running, so units that conflict with them are omitted too.
 */
export function desiredUnitsOn(
  cluster: Cluster,
  machineId: string,
  unloading: readonly Job[],
): readonly Job[] {
  const machine = cluster.machines.get(machineId);
  if (machine === undefined) return [];
  const unloadingNames = new Set(unloading.map(({ name }) => name));
  const active = [...cluster.jobs.values()]
    .filter((job) => isActive(job) && !unloadingNames.has(job.name))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const candidate = new CandidateMachine(machine, new UnitRelations([...unloading, ...active]));
  for (const job of unloading) candidate.placed.add(job);
  for (const job of active) {
    const isHere = job.target === machineId && !job.requirements.isGlobal;
    // Check only for conflicts. The engine placed the unit here, and only the engine re-evaluates
    // its other requirements.
    if (isHere && candidate.placed.findConflict(job) === undefined) candidate.placed.add(job);
  }
  candidate.admitGlobals(active.filter(({ requirements }) => requirements.isGlobal));
  return [...candidate.placed.jobs(), ...candidate.globals.jobs()].filter(
    ({ name }) => !unloadingNames.has(name),
  );
}
