// A machine on which units may be placed. It tracks the units that are already there, and checks
// whether another one fits.
import type { Requirements } from '../model/requirements.js';
import type { Job, Machine } from '../model/snapshot.js';
import { MachineUnits } from './machine-units.js';
import type { UnitRelations } from './relations.js';

export class CandidateMachine {
  readonly machine: Machine;
  /** The units that the engine has placed on this machine. */
  readonly placed: MachineUnits;
  /**
   * The global units that run on this machine. A global unit is skipped if it conflicts with a unit
   * that is already placed here. Once it runs here, no conflicting unit can be placed on this
   * machine.
   */
  globals: MachineUnits;
  readonly #relations: UnitRelations;

  constructor(machine: Machine, relations: UnitRelations) {
    this.machine = machine;
    this.#relations = relations;
    this.placed = new MachineUnits(relations);
    this.globals = new MachineUnits(relations);
  }

  get size(): number {
    return this.placed.size + this.globals.size;
  }

  /** Recomputes which of the global units can run here. If two of them conflict, the first in name order wins. */
  admitGlobals(globals: readonly Job[]): void {
    this.globals = new MachineUnits(this.#relations);
    for (const job of globals) if (this.findProblem(job) === undefined) this.globals.add(job);
  }

  /** Whether the unit runs here, so that it satisfies another unit's MachineOf=. */
  has(name: string): boolean {
    return this.placed.has(name) || this.globals.has(name);
  }

  /**
   * Returns the reason why the unit cannot run here, or undefined if it can. Does not check whether
   * its MachineOf= peers are here.
   */
  findProblem(job: Job): string | undefined {
    const mismatch = findMachineMismatch(job.requirements, this.machine);
    if (mismatch !== undefined) return mismatch;
    const conflictingPeer = this.#relations.findConflictingPeer(job.name);
    if (conflictingPeer !== undefined)
      return `it needs ${conflictingPeer}, but also conflicts with it`;
    const conflict = this.placed.findConflict(job) ?? this.globals.findConflict(job);
    if (conflict !== undefined) return `it conflicts with ${conflict}`;
    // Global units are never replaced, because they have no other machine to move to.
    const replacer = job.requirements.isGlobal ? undefined : this.placed.findReplacer(job);
    return replacer === undefined ? undefined : `${replacer} replaces it`;
  }
}

/** Describes the requirement that the machine does not meet, or returns undefined if it meets all. */
function findMachineMismatch(
  { machineId, metadata }: Requirements,
  machine: Machine,
): string | undefined {
  if (machineId !== undefined && ![machine.id, machine.id.slice(0, 8)].includes(machineId)) {
    return `MachineID= requires ${machineId}`;
  }
  for (const [key, allowedValues] of metadata) {
    const value = machine.metadata.get(key);
    if (value !== undefined && allowedValues.has(value)) continue;
    const actual = value === undefined ? `no ${key}` : `${key}=${value}`;
    const required = [...allowedValues].map((allowed) => `${key}=${allowed}`).join(' or ');
    return `MachineMetadata= requires ${required}, but the machine has ${actual}`;
  }
  return undefined;
}
