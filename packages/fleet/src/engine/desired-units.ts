// Computes the units that one machine should have. Its agent reconciles the machine with this list.
import type { Job } from '../model/snapshot.js';
import { isActive } from './placement.js';
import type { Cluster } from './placement.js';
import { Relations } from './relations.js';
import { Candidate } from './candidate.js';

/**
 * Returns the units that are placed on the machine, followed by the global units that fit. Each
 * list is in name order, and if two units conflict, the earlier one wins. The units in `unloading`
 * are still running, so units that conflict with them are omitted too.
 */
export function desiredUnitsOn(
  cluster: Cluster,
  machineId: string,
  leaving: readonly Job[],
): readonly Job[] {
  const machine = cluster.machines.get(machineId);
  if (machine === undefined) return [];
  const isLeaving = new Set(leaving.map(({ name }) => name));
  const active = [...cluster.jobs.values()]
    .filter((job) => isActive(job) && !isLeaving.has(job.name))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const candidate = new Candidate(machine, new Relations([...leaving, ...active]));
  for (const job of leaving) candidate.placed.add(job);
  for (const job of active) {
    const isHere = job.target === machineId && !job.requirements.isGlobal;
    // Check only for conflicts. The engine placed the unit here, and only the engine re-evaluates
    // its other requirements.
    if (isHere && candidate.placed.findConflict(job) === undefined) candidate.placed.add(job);
  }
  candidate.admitGlobals(active.filter(({ requirements }) => requirements.isGlobal));
  return [...candidate.placed.jobs(), ...candidate.globals.jobs()].filter(
    ({ name }) => !isLeaving.has(name),
  );
}
