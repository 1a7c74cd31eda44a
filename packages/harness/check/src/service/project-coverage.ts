// Lists the services and faults that a check of a project has left out, the most important first.
import { tooShortReason } from '../engine/runner.js';
import { describeScheduledFault, hitsNodes } from '../engine/schedule.js';
import type { Round, ScheduledFault } from '../engine/schedule.js';
import { isHit } from './fault-effects.js';
import { explainExcluded, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { listServicePairs } from './mixed-rounds.js';
import type { Service, ServiceLayout } from './project.js';
import type { SingleFailure } from './single-failures.js';

export function listUntouchedServices(
  { services }: ServiceLayout,
  injected: readonly Round[],
): readonly Service[] {
  const faults = injected.flatMap((round) => round.faults);
  return services.filter((service) => !faults.some((fault) => isHit(service, fault)));
}

/** `kinds` are the faults that were requested, and `endReason` says why the run had no more rounds. */
export function listProjectGaps(
  injected: readonly Round[],
  layout: ServiceLayout,
  plan: {
    readonly singleFailures: readonly SingleFailure[];
    readonly kinds: readonly ServiceFaultKind[];
  },
  endReason: string,
): { readonly major: readonly string[]; readonly minor: readonly string[] } {
  const describe = ({ faults }: Round): string => faults.map(describeScheduledFault).join(' + ');
  const done = injected.map(describe);
  const missed = plan.singleFailures
    .map(({ round }) => describe(round))
    .filter((text) => !done.includes(text));
  const faults = injected.flatMap((round) => round.faults);
  const reasons = new Map<string, string[]>();
  const add = (reason: string, gap: string): void =>
    void reasons.set(reason, [...(reasons.get(reason) ?? []), gap]);
  const pairs = listServicePairs(layout);
  const uncut = pairs.filter((pair) => !faults.some((fault) => separates(fault, pair)));
  if (uncut.length > 0 && plan.kinds.includes('partition') && !explainExcluded('partition', layout))
    add(endReason, `cuts between ${uncut.length} of ${pairs.length} pairs of services`);
  for (const kind of serviceFaultKinds) {
    const reason = plan.kinds.includes(kind) ? explainExcluded(kind, layout) : 'not requested';
    if (reason !== undefined) add(reason, kind);
    else if (!faults.some((fault) => fault.kind === kind)) add(endReason, kind);
  }
  // The summary of a report moves the entries with the plain reason to its end.
  const missedReason = endReason === tooShortReason ? `${endReason} for these rounds` : endReason;
  return {
    major: missed.length === 0 ? [] : [`${missed.join(', ')} (${missedReason})`],
    minor: [...reasons].map(([reason, gaps]) => `${gaps.join(', ')} (${reason})`),
  };
}

function separates(
  { kind, nodes, peers = [] }: ScheduledFault,
  pair: { readonly nodes: readonly string[]; readonly peers: readonly string[] },
): boolean {
  return (
    !hitsNodes(kind) && nodes.join() === pair.nodes.join() && peers.join() === pair.peers.join()
  );
}
