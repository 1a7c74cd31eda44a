// A machine on which units may be placed: those that are there, and why another one cannot join them.
import type { Requirements } from '../model/requirements.js';
import type { Job, Machine } from '../model/snapshot.js';
import { Occupants } from './occupants.js';
import type { Relations } from './relations.js';

export class Candidate {
  readonly machine: Machine;
  /** Units that the engine has put here. */
  readonly placed: Occupants;
  /** Global units that fit. They yield to units that were here first, and keep others away. */
  globals: Occupants;
  readonly #relations: Relations;

  constructor(machine: Machine, relations: Relations) {
    this.machine = machine;
    this.#relations = relations;
    this.placed = new Occupants(relations);
    this.globals = new Occupants(relations);
  }

  get size(): number {
    return this.placed.size + this.globals.size;
  }

  /** Finds out anew which of these global units run here; the first by name has precedence. */
  admitGlobals(globals: readonly Job[]): void {
    this.globals = new Occupants(this.#relations);
    for (const job of globals) if (this.problem(job) === undefined) this.globals.add(job);
  }

  /** Whether the unit runs here, so that others can be with it. */
  has(name: string): boolean {
    return this.placed.has(name) || this.globals.has(name);
  }

  /** Why the unit cannot be here, whatever becomes of its peers. */
  problem(job: Job): string | undefined {
    const unfit = misfit(job.requirements, this.machine);
    if (unfit !== undefined) return unfit;
    const excluded = this.#relations.contradiction(job.name);
    if (excluded !== undefined) return `it needs ${excluded}, but also conflicts with it`;
    const conflict = this.placed.conflict(job) ?? this.globals.conflict(job);
    if (conflict !== undefined) return `it conflicts with ${conflict}`;
    // A global unit has no other machine to go to.
    const replacer = job.requirements.isGlobal ? undefined : this.placed.replacer(job);
    return replacer === undefined ? undefined : `${replacer} replaces it`;
  }
}

/** What the machine lacks; undefined when it is fit for the unit. */
function misfit({ machineId, metadata }: Requirements, machine: Machine): string | undefined {
  if (machineId !== undefined && ![machine.id, machine.id.slice(0, 8)].includes(machineId)) {
    return `MachineID= requires ${machineId}`;
  }
  for (const [key, wanted] of metadata) {
    const value = machine.metadata.get(key);
    if (value !== undefined && wanted.has(value)) continue;
    const has = value === undefined ? `no ${key}` : `${key}=${value}`;
    const asked = [...wanted].map((one) => `${key}=${one}`).join(' or ');
    return `MachineMetadata= requires ${asked}, but the machine has ${has}`;
  }
  return undefined;
}
