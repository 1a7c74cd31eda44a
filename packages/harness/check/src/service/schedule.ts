// The schedule of faults for the user's service. It is plain JSON, so that a check can save, reduce and
// replay it.
import { linksBetween } from '../faults.js';
import type { FaultSpec } from '../faults.js';

/** The kinds of a generated schedule, unless the user chooses others. */
export const defaultServiceFaults = [
  'power-loss',
  'kill',
  'kill-unit',
  'pause',
  'partition',
] as const;
export const serviceFaultKinds = [...defaultServiceFaults, 'corrupt'] as const;

export type ServiceFaultKind = (typeof serviceFaultKinds)[number];

export type ScheduledFault = {
  readonly nodes: readonly string[];
  /** When the fault is injected, counted from the end of its round's rest. */
  readonly atMs: number;
} & (
  | { readonly kind: 'power-loss' | 'kill' | 'kill-unit' | 'pause' }
  /** Cuts `nodes` from `peers`. With `oneWay`, only the traffic from `nodes` to `peers` is dropped. */
  | { readonly kind: 'partition'; readonly peers: readonly string[]; readonly oneWay?: boolean }
  | {
      readonly kind: 'corrupt';
      readonly files?: string | undefined;
      readonly mode: 'flip' | 'truncate';
      readonly seed: number;
    }
);

/** Faults that overlap, and are healed together. The service must recover before the next round. */
export type Round = {
  /** How long the workload runs undisturbed before the round. */
  readonly restMs: number;
  /** When the faults are healed, counted like `atMs`. */
  readonly holdMs: number;
  /** In the order of `atMs`. */
  readonly faults: readonly ScheduledFault[];
};

export type Schedule = { readonly version: 1; readonly rounds: readonly Round[] };

export type ServiceLayout = {
  /** The service's unit, such as `db.service`. */
  readonly unit: string;
  /** The nodes that run the unit. */
  readonly targets: readonly string[];
  /** The targets that have a disk. */
  readonly diskTargets: readonly string[];
  /** The nodes that are not targets. */
  readonly others: readonly string[];
  /** The central nodes among `others`. */
  readonly central: readonly string[];
  /** Why a partition would not reach the service, if it would not. */
  readonly partitionLimit?: string | undefined;
};

/** Returns why the service cannot get faults of this kind, or undefined if it can. */
export function explainUnavailable(
  kind: ServiceFaultKind,
  { targets, diskTargets, others, partitionLimit }: ServiceLayout,
): string | undefined {
  if (kind === 'partition')
    return targets.length + others.length === 1 ? 'the cluster has one node' : partitionLimit;
  if (kind !== 'power-loss' && kind !== 'corrupt') return undefined;
  if (diskTargets.length === 0) return 'no node of the service has a disk';
  if (kind === 'corrupt' && targets.length < 3)
    return 'it damages only a minority, so the service needs three nodes';
  return undefined;
}

/** `runSeed` decides what a power loss does to an etcd member on the same node. */
export function toFaultSpec(fault: ScheduledFault, unit: string, runSeed?: number): FaultSpec {
  const node = fault.nodes.join(',');
  if (fault.kind === 'partition')
    return { kind: 'cut', links: linksBetween(fault.nodes, fault.peers, fault) };
  if (fault.kind === 'kill-unit') return { kind: 'kill', node, unit };
  if (fault.kind === 'power-loss') return { kind: fault.kind, node, seed: runSeed };
  if (fault.kind !== 'corrupt') return { kind: fault.kind, node };
  const { kind, files, mode, seed } = fault;
  return { kind, node, mode, seed, ...(files !== undefined && { files }) };
}

/** Returns a text such as "partition w1 -x- w2,w3 + kill w2 for 5 s, then pause w3 for 45 s". */
export function describeRounds(rounds: readonly Round[]): string {
  const texts = rounds
    .filter(({ faults }) => faults.length > 0)
    .map(({ faults, holdMs }) => {
      const seconds = Math.round((holdMs - (faults[0]?.atMs ?? 0)) / 100) / 10;
      const isInstant = faults.every(({ kind }) => kind === 'kill-unit');
      return `${faults.map(describeScheduledFault).join(' + ')}${isInstant ? '' : ` for ${seconds} s`}`;
    });
  return texts.join(', then ') || 'no fault';
}

export function describeScheduledFault(fault: ScheduledFault): string {
  const text = `${fault.kind} ${fault.nodes.join(',')}`;
  if (fault.kind !== 'partition') return text;
  return `${text} ${fault.oneWay === true ? '-x>' : '-x-'} ${fault.peers.join(',')}`;
}
