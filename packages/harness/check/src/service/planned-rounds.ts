// The rounds that every check of a project has, whatever its seed is. A single service is a project with one group.
import { nameRound } from '../engine/coverage.js';
import { narrowLayout, needsDisk } from '../engine/layout.js';
import type { Round } from '../engine/schedule.js';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import { listEarlyStarts, listLongOutages } from './dependency-outages.js';
import { explainExcluded, listAvailableKinds, serviceFaultKinds } from './fault-kinds.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { listCrashesOfAll, listSituations } from './group-rounds.js';
import type { PrimaryKnowledge } from './group-rounds.js';
import { isStore, listPowerLossNodes } from './project-facts.js';
import type { ProjectFacts } from './project-facts.js';
import { listGroups, listNodes, listTargetServices } from './project.js';
import type { Service, ServiceLayout } from './project.js';
import { listCrashesWithBacklog, listSingleFailures, singleRestMs } from './single-failures.js';

/** How the rounds among the replicas of one group are planned. */
export type GroupPlan = {
  /** The layout whose targets are the group's nodes. */
  readonly layout: ServiceLayout;
  readonly kinds: readonly ServiceFaultKind[];
  readonly primary: PrimaryKnowledge;
  /** Whether the group gets the situations that break replicated systems, and random rounds of its own. */
  readonly isAimed: boolean;
  /** The fields that aim a round at the group. */
  readonly aim: Pick<Round, 'group'>;
};

/** Lists the rounds that precede the random ones, in their order. */
export function listPlannedRounds(facts: ProjectFacts): readonly Round[] {
  const { layout, kinds } = facts;
  const groups = listGroupPlans(facts);
  const rounds = [
    ...groups.flatMap((group) => (group.isAimed ? listGroupSituations(group, facts) : [])),
    ...listSingleFailures(facts),
    ...listCrashesWithBacklog(facts),
    ...(kinds.includes('partition') ? listLongOutages(facts) : []),
    ...(kinds.includes('kill-unit') ? listEarlyStarts(facts) : []),
    // The situations of the only group already crash all targets.
    ...(groups.length > 1 ? listCrashesOfAll(layout, kinds) : []),
  ];
  // Services that share their nodes or their data have rounds in common.
  const names = rounds.map(nameRound);
  return rounds.filter((round, i) => names.indexOf(nameRound(round)) === i);
}

export function listGroupPlans(facts: ProjectFacts): readonly GroupPlan[] {
  const { layout, kinds, primaries, hasNoPrimary } = facts;
  const groups = listGroups(listTargetServices(layout));
  return groups.map((services) => {
    const group = listNodes(services);
    const hasPrimary = group.some((node) => primaries.includes(node));
    const groupLayout = narrowLayout(layout, group);
    const isWholeProject = [listNodes(layout.services), layout.defaultGroup ?? group].every(
      (nodes) => nodes.length === group.length,
    );
    // Only a round with a group gives up a pointless wait early. If the clients write to the group itself, and it
    // may have a primary, that wait may be a slow failover.
    const waitsInFull = isWholeProject && !hasNoPrimary && layout.isProbed !== true;
    return {
      layout: groupLayout,
      kinds: listAvailableKinds(kinds, groupLayout).filter((kind) => kind !== 'ip-change'),
      primary: hasNoPrimary ? 'none' : hasPrimary ? 'known' : 'unknown',
      isAimed:
        groups.length === 1 || (group.length > 1 && (hasPrimary || isStore(services, facts))),
      aim: waitsInFull || group.length === 1 ? {} : { group },
    };
  });
}

/** Each round hits all replicas of a service, because a proxy hides one stale address by trying the others. */
export function listIpChanges(facts: ProjectFacts): readonly Round[] {
  if (!facts.kinds.includes('ip-change')) return [];
  return listTargetServices(facts.layout)
    .filter((service) => isServer(service, facts))
    .map(({ nodes }) => ({
      restMs: singleRestMs,
      holdMs: 0,
      faults: [{ kind: 'ip-change', nodes, atMs: 0 }],
    }));
}

/** A `depends_on` adds a service to those that were seen to be connected to. Either of two replicas may open their connection. */
function isServer({ group }: Service, { layout, serverNodes }: ProjectFacts): boolean {
  if (serverNodes === undefined) return true;
  const used = [
    ...serverNodes,
    ...layout.services.flatMap(({ dependencies = [] }) => dependencies),
  ];
  const replicas = listNodes(layout.services.filter((other) => other.group === group));
  return replicas.some((node) => used.includes(node));
}

/** Lists the faults and services that the plan leaves out. */
export function listPlanGaps(
  facts: ProjectFacts,
  requested: readonly ServiceFaultKind[],
): readonly Gap[] {
  const { layout, kinds } = facts;
  const diskless = layout.targets.filter((node) => !layout.diskTargets.includes(node));
  const unused = listTargetServices(layout).filter((service) => !isServer(service, facts));
  return serviceFaultKinds.flatMap((kind): Gap | readonly Gap[] => {
    if (!requested.includes(kind))
      return { kind: 'left-out', subject: kind, reason: 'not requested' };
    if (!kinds.includes(kind)) {
      const reason = explainExcluded(kind, layout);
      if (reason === undefined) return toLimit(kind, 'every target has completed');
      // Any other excluded fault could not happen to the real application either.
      const isUnavailable = needsDisk(kind) || reason === layout.partitionLimit;
      return { kind: isUnavailable ? 'unavailable' : 'limit', subject: kind, reason };
    }
    if (kind === 'ip-change')
      return unused.map(({ name }) =>
        toLimit(`${kind} ${name}`, 'no other container connects to it'),
      );
    return (kind === 'power-loss' || kind === 'disk') && diskless.length > 0
      ? { kind: 'unavailable', subject: `${kind} on ${diskless.join(' or ')}`, reason: 'no disk' }
      : [];
  });
}

function listGroupSituations(
  { layout, kinds, primary, aim }: GroupPlan,
  facts: ProjectFacts,
): readonly Round[] {
  const canLosePowerAlone = layout.targets.every(
    (node) => listPowerLossNodes([node], facts).length === 1,
  );
  return listSituations(layout, kinds, primary, canLosePowerAlone).map((round) => ({
    ...round,
    ...aim,
  }));
}
