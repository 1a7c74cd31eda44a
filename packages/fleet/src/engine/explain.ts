// Explains a unit's placement to users. The explanation is recomputed from the cluster with the
// engine's own placement function, so nothing has to be stored.
import type { Job, Snapshot } from '../model/snapshot.js';
import { isTemplate } from '../model/unit-name.js';
import { placeUnits } from './placement.js';
import type { Cluster, Placement } from './placement.js';
import type { Candidate } from './candidate.js';

export type Explanation = {
  /** A one-sentence summary for the unit. */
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
  const idle = idleReason(job);
  if (idle !== undefined) return { summary: idle, machines: new Map() };
  const placement = placeUnits(snapshot, () => true);
  const machines = new Map(
    placement.candidates.map((candidate) => [
      candidate.machine.id,
      candidate.has(name) ? undefined : obstacle(job, candidate, { cluster: snapshot, placement }),
    ]),
  );
  return { summary: summaryOf(job, { snapshot, placement, machines }), machines };
}

/** Explains in one sentence why a unit that should run has no machine. */
export function whyUnplaced(job: Job, cluster: Cluster, placement: Placement): string {
  const reasons = new Map<string, string[]>();
  for (const candidate of placement.candidates) {
    const reason =
      obstacle(job, candidate, { cluster, placement }) ??
      'a unit that it needs cannot be placed there';
    const ids = reasons.get(reason) ?? [];
    reasons.set(reason, ids);
    ids.push(shortId(candidate.machine.id));
  }
  if (reasons.size === 0) return 'there are no machines';
  const parts = [...reasons].map(([reason, ids]) => `${ids.join(', ')}: ${reason}`);
  return `no machine can run it. ${parts.join('; ')}`;
}

function idleReason({ name, targetState }: Job): string | undefined {
  if (isTemplate(name)) {
    return `it is a template. Start an instance of it, such as ${name.replace('@', '@1')}`;
  }
  return targetState === 'inactive'
    ? 'it has been submitted, but not loaded or started'
    : undefined;
}

type Found = {
  readonly snapshot: Pick<Snapshot, 'machines' | 'jobs' | 'lease'>;
  readonly placement: Placement;
  readonly machines: ReadonlyMap<string, string | undefined>;
};

function summaryOf(job: Job, { snapshot, placement, machines }: Found): string {
  const { target } = job;
  if (job.requirements.isGlobal) {
    const fitting = [...machines.values()].filter((why) => why === undefined).length;
    return `it is global, and runs on ${fitting} of ${machines.size} machines`;
  }
  if (placement.unplaced.has(job.name)) return whyUnplaced(job, snapshot, placement);
  if (target !== undefined && !snapshot.machines.has(target)) {
    return (
      `it is on ${shortId(target)}, which is gone. It moves once the engine is sure of that: not right ` +
      'after an etcd outage, and not while fewer than half of the machines are up'
    );
  }
  const next = placement.targets.get(job.name);
  if (target !== undefined && next === target) return `it is on ${shortId(target)}`;
  const engine =
    snapshot.lease === undefined ? ' once an engine is elected leader; there is no leader now' : '';
  return `it will be placed on ${shortId(next ?? '')}${engine}`;
}

/** Returns the reason why the unit cannot currently run on this machine, or undefined if it can. */
function obstacle(
  job: Job,
  candidate: Candidate,
  { cluster, placement }: { readonly cluster: Cluster; readonly placement: Placement },
): string | undefined {
  const problem = candidate.problem(job);
  const peer = job.requirements.peers.find((name) => !candidate.has(name));
  if (problem !== undefined || peer === undefined) return problem;
  const other = cluster.jobs.get(peer);
  const place = placement.targets.get(peer);
  const state =
    other === undefined
      ? 'does not exist'
      : idleReason(other) !== undefined
        ? 'is inactive'
        : placement.unplaced.has(peer)
          ? 'has no machine either'
          : place === undefined
            ? 'does not run there'
            : `is on ${shortId(place)}`;
  return `MachineOf= requires ${peer}, which ${state}`;
}

/** Abbreviates the ID as fleetctl does. */
function shortId(machineId: string): string {
  return machineId.length > 8 ? `${machineId.slice(0, 8)}...` : machineId;
}
