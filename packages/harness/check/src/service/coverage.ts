// Lists the faults and services that the plan of a check leaves out. The engine compares the planned rounds with the
// injected ones.
import type { Round } from '../engine/schedule.js';
import type { Gap } from '../report/facts.js';
import { isHit } from './fault-effects.js';
import { explainExcluded, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { isServer } from './planned-rounds.js';
import type { ProjectFacts } from './project-facts.js';
import { listTargetServices } from './project.js';
import type { Service, ServiceLayout } from './project.js';

export function listPlanGaps(
  facts: ProjectFacts,
  requested: readonly ServiceFaultKind[],
): readonly Gap[] {
  const { layout, kinds } = facts;
  const limit = (subject: string, reason: string): Gap => ({ kind: 'limit', subject, reason });
  const diskless = layout.targets.filter((node) => !layout.diskTargets.includes(node));
  const unused = listTargetServices(layout).filter((service) => !isServer(service, facts));
  return serviceFaultKinds.flatMap((kind): Gap | readonly Gap[] => {
    if (!requested.includes(kind))
      return { kind: 'left-out', subject: kind, reason: 'not requested' };
    if (!kinds.includes(kind))
      return limit(kind, explainExcluded(kind, layout) ?? 'every target has completed');
    if (kind === 'ip-change')
      return unused.map(({ name }) =>
        limit(`${kind} ${name}`, 'no other container connects to it'),
      );
    return (kind === 'power-loss' || kind === 'disk') && diskless.length > 0
      ? limit(`${kind} on ${diskless.join(' or ')}`, 'no disk')
      : [];
  });
}

export function listUntouchedServices(
  { services }: ServiceLayout,
  injected: readonly Round[],
): readonly Service[] {
  const faults = injected.flatMap((round) => round.faults);
  return services.filter((service) => !faults.some((fault) => isHit(service, fault)));
}
