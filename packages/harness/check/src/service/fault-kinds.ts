// The kinds of faults that a check of a service generates.
import { explainUnavailable } from '../engine/layout.js';
import { scheduledKinds } from '../engine/schedule.js';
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
] as const;

export const serviceFaultKinds: readonly ServiceFaultKind[] = [
  ...new Set([...defaultServiceFaults, ...scheduledKinds]),
].filter((kind) => kind !== 'clock' && kind !== 'one-way' && kind !== 'ip-change');

/** Returns why no fault of this kind can be generated for the service, or undefined if one can. */
export function explainExcluded(kind: ServiceFaultKind, layout: ServiceLayout): string | undefined {
  const groups = listGroups(listTargetServices(layout));
  const lacksMinority = kind === 'corrupt' && groups.every((group) => listNodes(group).length < 3);
  return (
    explainUnavailable(kind, layout) ??
    (lacksMinority ? 'it damages only a minority, so the service needs three nodes' : undefined)
  );
}
