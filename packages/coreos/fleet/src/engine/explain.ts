// Explains a unit's placement to users. The explanation is recomputed from the cluster with the
// engine's own placement function, so nothing has to be stored.
import type { Job, Snapshot } from '../model/snapshot.js';
import { isTemplate } from '../model/unit-name.js';
import { placeUnits } from './placement.js';
import type { Cluster, Placement } from './placement.js';
import type { CandidateMachine } from './candidate.js';

export type Explanation = {
  readonly summary: string;
  /**
   * For each machine, the reason why the unit cannot run there, or undefined if it can. Empty for a
   * unit that is not supposed to run.
   */
  readonly machines: ReadonlyMap<string, string | undefined>;
};

/** Returns undefined if the unit does not exist. */
export function explainUnit(
  snapshot: Pick<Snapshot, 'machines' | 'jobs' | 'lease'>,
  name: string,
): Explanation | undefined {
  const job = snapshot.jobs.get(name);
  if (job === undefined) return undefined;
  const inactiveReason = explainInactive(job);
  if (inactiveReason !== undefined) return { summary: inactiveReason, machines: new Map() };
  const placement = placeUnits(snapshot, () => true);
  const machines = new Map(
    placement.candidates.map((candidate) => [
      candidate.machine.id,
      candidate.has(name)
        ? undefined
        : findPlacementProblem(job, candidate, { cluster: snapshot, placement }),
    ]),
  );
  return { summary: summarize(job, { snapshot, placement, machines }), machines };
}

/** Explains in one sentence why a unit that should run has no machine. */
export function explainUnplaced(job: Job, cluster: Cluster, placement: Placement): string {
  const reasons = new Map<string, string[]>();
  for (const candidate of placement.candidates) {
    const reason =
      findPlacementProblem(job, candidate, { cluster, placement }) ??
      'a unit that it needs cannot be placed there';
    const ids = reasons.get(reason) ?? [];
    reasons.set(reason, ids);
    ids.push(shortId(candidate.machine.id));
  }
  if (reasons.size === 0) return 'there are no machines';
  const parts = [...reasons].map(([reason, ids]) => `${ids.join(', ')}: ${reason}`);
  return `no machine can run it. ${parts.join('; ')}`;
}

function explainInactive({ name, targetState }: Job): string | undefined {
  if (isTemplate(name)) {
    return `it is a template. Start an instance of it, such as ${name.replace('@', '@1')}`;
  }
  return targetState === 'inactive'
    ? 'it has been submitted, but not loaded or started'
    : undefined;
}

type SummaryInput = {
  readonly snapshot: Pick<Snapshot, 'machines' | 'jobs' | 'lease'>;
  readonly placement: Placement;
  readonly machines: ReadonlyMap<string, string | undefined>;
};

function summarize(job: Job, { snapshot, placement, machines }: SummaryInput): string {
  const { target } = job;
  if (job.requirements.isGlobal) {
    const machineCount = [...machines.values()].filter((reason) => reason === undefined).length;
    return `it is global, and runs on ${machineCount} of ${machines.size} machines`;
  }
  if (placement.unplaced.has(job.name)) return explainUnplaced(job, snapshot, placement);
  if (target !== undefined && !snapshot.machines.has(target)) {
    return (
      `it is on ${shortId(target)}, which is gone. It moves once the engine is sure of that: not right ` +
      'after an etcd outage, and not while fewer than half of the machines are up'
    );
  }
  const plannedMachine = placement.targets.get(job.name);
  if (target !== undefined && plannedMachine === target) return `it is on ${shortId(target)}`;
  const leaderNote =
    snapshot.lease === undefined ? ' once an engine is elected leader; there is no leader now' : '';
  return `it will be placed on ${shortId(plannedMachine ?? '')}${leaderNote}`;
}

/** Returns the reason why the unit cannot currently run on this machine, or undefined if it can. */
function findPlacementProblem(
  job: Job,
  candidate: CandidateMachine,
  { cluster, placement }: { readonly cluster: Cluster; readonly placement: Placement },
): string | undefined {
  const problem = candidate.findProblem(job);
  const peer = job.requirements.peers.find((name) => !candidate.has(name));
  if (problem !== undefined || peer === undefined) return problem;
  const peerJob = cluster.jobs.get(peer);
  const peerMachine = placement.targets.get(peer);
  const peerState =
    peerJob === undefined
      ? 'does not exist'
      : explainInactive(peerJob) !== undefined
        ? 'is inactive'
        : placement.unplaced.has(peer)
          ? 'has no machine either'
          : peerMachine === undefined
            ? 'does not run there'
            : `is on ${shortId(peerMachine)}`;
  return `MachineOf= requires ${peer}, which ${peerState}`;
}

/** Abbreviates the ID as fleetctl does. */
function shortId(machineId: string): string {
  return machineId.length > 8 ? `${machineId.slice(0, 8)}...` : machineId;
}
