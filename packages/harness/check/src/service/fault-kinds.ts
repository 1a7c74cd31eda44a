// The kinds of faults that a check of a service generates.
import { ClusterError } from '@corral/kit';
import { explainUnavailable } from '../engine/layout.js';
import { hitsNodes, scheduledKinds } from '../engine/schedule.js';
import type { ScheduledKind } from '../engine/schedule.js';
import { listGroups, listNodes, listTargetServices } from './project.js';
import type { ServiceLayout } from './project.js';

/** A `clock` fault does not reach the user's programs, and one-way cuts are among the shapes of `partition`. */
export type ServiceFaultKind = Exclude<ScheduledKind, 'clock' | 'one-way'>;

export const defaultServiceFaults = [
  'power-loss',
  'kill',
  'kill-unit',
  'pause',
  'partition',
  'ip-change',
] as const;

export const serviceFaultKinds: readonly ServiceFaultKind[] = [
  ...new Set([...defaultServiceFaults, ...scheduledKinds]),
].filter((kind) => kind !== 'clock' && kind !== 'one-way');

export function listAvailableKinds(
  kinds: readonly ServiceFaultKind[],
  layout: ServiceLayout,
): readonly ServiceFaultKind[] {
  return kinds.filter(
    (kind) => layout.targets.length > 0 && explainExcluded(kind, layout) === undefined,
  );
}

/** Returns why no fault of this kind can be generated for the service, or undefined if one can. */
export function explainExcluded(kind: ServiceFaultKind, layout: ServiceLayout): string | undefined {
  // A lone container could be cut only from Corral's etcd, which it does not use.
  const isLone = layout.isCompose === true && listNodes(layout.services).length === 1;
  if (isLone && (kind === 'ip-change' || !hitsNodes(kind)))
    return 'the project has one container that keeps running';
  return (
    explainUnavailable(kind, layout) ?? (kind === 'corrupt' ? explainNoMinority(layout) : undefined)
  );
}

/** Throws `ClusterError` E_CONFIG or E_FAULT_UNAVAILABLE. */
export function requireAvailable(kind: ServiceFaultKind, layout: ServiceLayout): void {
  if (!serviceFaultKinds.includes(kind)) {
    const message = `unknown fault "${kind}"; expected one of: ${serviceFaultKinds.join(' ')}`;
    throw new ClusterError('E_CONFIG', message);
  }
  const reason = explainExcluded(kind, layout);
  if (reason === undefined) return;
  throw new ClusterError('E_FAULT_UNAVAILABLE', `cannot use ${kind} on ${layout.unit}: ${reason}`, {
    remedies: [`change the cluster file, or leave ${kind} out of the faults`],
  });
}

/** Damage to a node that is no replica would lose data, and fail a correct application. */
function explainNoMinority(layout: ServiceLayout): string | undefined {
  const groups = listGroups(listTargetServices(layout)).filter((group) => {
    const nodes = listNodes(group);
    return nodes.length > 2 && nodes.some((node) => layout.diskTargets.includes(node));
  });
  if (groups.length === 0) return 'it damages only a minority, so the service needs three nodes';
  return groups.flat().every(({ isGroupGuessed }) => isGroupGuessed)
    ? 'it damages only a minority of the replicas, so name all of them with --unit'
    : undefined;
}
