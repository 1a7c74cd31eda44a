// The units on one machine, indexed by `Conflicts=` pattern so that a conflict check does not have
// to scan all of them.
import type { Job } from '../model/snapshot.js';
import type { UnitRelations } from './relations.js';

export class MachineUnits {
  readonly #relations: UnitRelations;
  readonly #jobs = new Map<string, Job>();
  /** Maps a pattern to the units on this machine that list it in `Conflicts=`. */
  readonly #unitsDeclaring = new Map<string, Set<string>>();
  /** Maps a pattern to the units on this machine whose names match it. */
  readonly #unitsMatching = new Map<string, Set<string>>();

  constructor(relations: UnitRelations) {
    this.#relations = relations;
  }

  get size(): number {
    return this.#jobs.size;
  }

  has(name: string): boolean {
    return this.#jobs.has(name);
  }

  jobs(): readonly Job[] {
    return [...this.#jobs.values()];
  }

  add(job: Job): void {
    this.#jobs.set(job.name, job);
    for (const { text } of job.requirements.conflicts)
      addToIndex(this.#unitsDeclaring, text, job.name);
    for (const text of this.#relations.conflictPatterns(job.name)) {
      addToIndex(this.#unitsMatching, text, job.name);
    }
  }

  remove(job: Job): void {
    this.#jobs.delete(job.name);
    for (const { text } of job.requirements.conflicts) {
      this.#unitsDeclaring.get(text)?.delete(job.name);
    }
    for (const text of this.#relations.conflictPatterns(job.name)) {
      this.#unitsMatching.get(text)?.delete(job.name);
    }
  }

  /** Returns a unit here that conflicts with `job`. Either of the two may declare the conflict. */
  findConflict(job: Job): string | undefined {
    for (const { text } of job.requirements.conflicts) {
      const conflicting = findOther(this.#unitsMatching.get(text), job.name);
      if (conflicting !== undefined) return conflicting;
    }
    for (const text of this.#relations.conflictPatterns(job.name)) {
      const conflicting = findOther(this.#unitsDeclaring.get(text), job.name);
      if (conflicting !== undefined) return conflicting;
    }
    return undefined;
  }

  /** Returns a unit here that displaces `job` through `Replaces=`. */
  findReplacer(job: Job): string | undefined {
    return this.#relations.replacers(job.name).find((name) => this.has(name));
  }
}

function addToIndex(map: Map<string, Set<string>>, text: string, name: string): void {
  const names = map.get(text);
  if (names === undefined) map.set(text, new Set([name]));
  else names.add(name);
}

/** Returns any name other than `self`. A unit's patterns often match its own name, which is not a conflict. */
function findOther(names: ReadonlySet<string> | undefined, self: string): string | undefined {
  for (const name of names ?? []) if (name !== self) return name;
  return undefined;
}
