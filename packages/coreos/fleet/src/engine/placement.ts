// Computes where each unit belongs, given the current units and machines. Units stay where they are
// if they can. The rest go to the machine with the fewest units, and units that must run together
// move as a group. All iteration is in name order, so the result is deterministic.
import type { Job, Machine } from '../model/snapshot.js';
import { isTemplate } from '../model/unit-name.js';
import { UnitRelations } from './relations.js';
import { CandidateMachine } from './candidate.js';

export type Cluster = {
  readonly machines: ReadonlyMap<string, Machine>;
  readonly jobs: ReadonlyMap<string, Job>;
};

export type Placement = {
  readonly candidates: readonly CandidateMachine[];
  /** For each unit, the machine on which it belongs. */
  readonly targets: ReadonlyMap<string, string>;
  /** The units that should run but fit on no machine, by name. */
  readonly unplaced: ReadonlyMap<string, Job>;
  /** For each evicted unit, the reason why it could not stay on its machine. */
  readonly evictions: ReadonlyMap<string, string>;
};

/**
 * A unit stays on a missing machine if `keepsUnitsOn` returns true for that machine. A unit that is
 * displaced by `Replaces=` moves one round after the replacing unit arrives.
 */
export function placeUnits(
  cluster: Cluster,
  keepsUnitsOn: (machineId: string) => boolean,
): Placement {
  const active = sortedBy([...cluster.jobs.values()].filter(isActive), ({ name }) => name);
  const globals = active.filter(({ requirements }) => requirements.isGlobal);
  const relations = new UnitRelations(active);
  const candidates = sortedBy([...cluster.machines.values()], ({ id }) => id).map(
    (machine) => new CandidateMachine(machine, relations),
  );
  const byId = new Map(candidates.map((candidate) => [candidate.machine.id, candidate]));
  const targets = new Map<string, string>();
  const unplaced = new Map<string, Job>();
  for (const job of active) {
    if (job.requirements.isGlobal) continue;
    const { name, target } = job;
    const candidate = byId.get(target ?? '');
    if (candidate !== undefined) candidate.placed.add(job);
    else if (target !== undefined && keepsUnitsOn(target)) targets.set(name, target);
    else unplaced.set(name, job);
  }
  const evictions = new Map<string, string>();
  for (const [job, reason] of candidates.flatMap((candidate) => [...evict(candidate, globals)])) {
    unplaced.set(job.name, job);
    evictions.set(job.name, reason);
  }
  const waiting = sortedBy([...unplaced.values()], ({ name }) => name);
  for (const group of groupByPeers(new Map(waiting.map((job) => [job.name, job])))) {
    for (const { name } of placeGroup(group, candidates)) unplaced.delete(name);
  }
  for (const { machine, placed } of candidates) {
    for (const { name } of placed.jobs()) targets.set(name, machine.id);
  }
  return { candidates, targets, unplaced, evictions };
}

/** Whether the unit should be placed on a machine. Templates never are, because only their instances can run. */
export function isActive({ name, targetState }: Job): boolean {
  return targetState !== 'inactive' && !isTemplate(name);
}

/**
 * Removes the units that can no longer stay on the machine, and returns them with the reasons. If
 * two units conflict, the later one in name order is evicted.
 */
function evict(candidate: CandidateMachine, globals: readonly Job[]): ReadonlyMap<Job, string> {
  const evicted = new Map<Job, string>();
  const evictWhere = (problem: (job: Job) => string | undefined): boolean => {
    const countBefore = evicted.size;
    for (const job of sortedBy(candidate.placed.jobs(), ({ name }) => name).reverse()) {
      const reason = problem(job);
      if (reason === undefined) continue;
      candidate.placed.remove(job);
      evicted.set(job, reason);
    }
    return evicted.size > countBefore;
  };
  evictWhere((job) => candidate.findProblem(job));
  candidate.admitGlobals(globals);
  while (
    evictWhere(({ requirements }) => {
      const missing = requirements.peers.find((peer) => !candidate.has(peer));
      return missing === undefined ? undefined : `MachineOf=${missing} is not on that machine`;
    })
  ) {
    // An eviction may have made room for global units that conflicted with the evicted unit.
    candidate.admitGlobals(globals);
  }
  return evicted;
}

/**
 * Places a group of peers. Picks the machine that fits the most of them, and repeats with the rest.
 * Returns the units that were placed.
 */
function placeGroup(
  group: readonly Job[],
  candidates: readonly CandidateMachine[],
): ReadonlySet<Job> {
  const placedJobs = new Set<Job>();
  for (
    let remaining = group;
    remaining.length > 0;
    remaining = remaining.filter((job) => !placedJobs.has(job))
  ) {
    const placementOptions = candidates.map((candidate) => {
      const unitCount = candidate.size;
      const added = tryPlace(remaining, candidate);
      for (const job of added) candidate.placed.remove(job);
      return { candidate, added, unitCount };
    });
    const best = placementOptions.reduce<(typeof placementOptions)[number] | undefined>(
      (bestSoFar, option) =>
        bestSoFar === undefined || isBetterOption(option, bestSoFar) ? option : bestSoFar,
      undefined,
    );
    if (best === undefined || best.added.length === 0) break;
    for (const job of best.added) {
      best.candidate.placed.add(job);
      placedJobs.add(job);
    }
  }
  return placedJobs;
}

type PlacementOption = { readonly added: readonly Job[]; readonly unitCount: number };

function isBetterOption(option: PlacementOption, other: PlacementOption): boolean {
  if (option.added.length !== other.added.length) return option.added.length > other.added.length;
  return option.unitCount < other.unitCount;
}

/**
 * Adds to the machine each unit of `group` that fits there together with its MachineOf= peers.
 * Returns the units that were added.
 */
function tryPlace(group: readonly Job[], candidate: CandidateMachine): readonly Job[] {
  const jobsByName = new Map(group.map((job) => [job.name, job]));
  return group.flatMap((first) => {
    const added: Job[] = [];
    const required = new Set([first.name]);
    for (const name of required) {
      if (candidate.has(name)) continue;
      const job = jobsByName.get(name);
      if (job === undefined || candidate.findProblem(job) !== undefined) {
        for (const addedJob of added) candidate.placed.remove(addedJob);
        return [];
      }
      candidate.placed.add(job);
      added.push(job);
      for (const peer of job.requirements.peers) required.add(peer);
    }
    return added;
  });
}

function sortedBy<T>(values: readonly T[], key: (value: T) => string): T[] {
  return [...values].sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

/**
 * Partitions the units into groups that must share a machine because of `MachineOf=`. Groups are
 * ordered by their first unit, and the units in a group by name.
 */
function groupByPeers(jobs: ReadonlyMap<string, Job>): readonly (readonly Job[])[] {
  const neighbors = new Map<string, Set<string>>([...jobs.keys()].map((name) => [name, new Set()]));
  for (const { name, requirements } of jobs.values()) {
    for (const peer of requirements.peers) {
      const peers = neighbors.get(peer);
      if (peers === undefined) continue;
      peers.add(name);
      neighbors.get(name)?.add(peer);
    }
  }
  const grouped = new Set<string>();
  return [...jobs.keys()].flatMap((first) => {
    if (grouped.has(first)) return [];
    const group = new Set([first]);
    for (const name of group) for (const next of neighbors.get(name) ?? []) group.add(next);
    for (const name of group) grouped.add(name);
    return [[...group].sort().flatMap((name) => jobs.get(name) ?? [])];
  });
}
