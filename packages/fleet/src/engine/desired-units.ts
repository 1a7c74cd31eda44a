// Computes the units that a machine should currently have, which its agent then converges to.
import type { Job } from '../model/snapshot.js';
import { isActive } from './placement.js';
import type { Cluster } from './placement.js';
import { Relations } from './relations.js';
import { Candidate } from './candidate.js';

/**
 * Returns the units that the engine has placed on the machine, followed by the global units that
 * fit, each in name order. Of two conflicting units the first wins. Units in `leaving` beat all
 * others, because they are still running.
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
    // An engine found that the unit fits. Only engines decide whether it still does.
    if (isHere && candidate.placed.findConflict(job) === undefined) candidate.placed.add(job);
  }
  candidate.admitGlobals(active.filter(({ requirements }) => requirements.isGlobal));
  return [...candidate.placed.jobs(), ...candidate.globals.jobs()].filter(
    ({ name }) => !isLeaving.has(name),
  );
}
