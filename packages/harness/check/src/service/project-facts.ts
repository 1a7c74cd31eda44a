// What a check has found out about the running project, which decides the rounds that it plans.
import { hitsNodes } from '../engine/schedule.js';
import type { Round } from '../engine/schedule.js';
import type { ServiceFaultKind } from './fault-kinds.js';
import { listNodes } from './project.js';
import type { Service, ServiceLayout } from './project.js';

export type ProjectFacts = {
  /** The layout without the jobs that have completed. */
  readonly layout: ServiceLayout;
  /** The requested kinds of faults that the layout allows. */
  readonly kinds: readonly ServiceFaultKind[];
  readonly primaries: readonly string[];
  readonly hasNoPrimary: boolean;
  /** The nodes on which a service has written to a volume. Outside a Compose project, those with a disk. */
  readonly dataNodes: readonly string[];
  /** The sets of nodes that lose power together. */
  readonly powerSets: readonly (readonly string[])[];
  /** The nodes to which another container connects. Undefined until the check has looked. */
  readonly serverNodes: readonly string[] | undefined;
  /** The nodes of the services during whose pause the writes waited in a queue. */
  readonly consumerNodes: readonly string[];
  /** The longest time that the requests took to succeed again after the crash of a service without data. */
  readonly startMs: number;
};

/** Whether the services look like a database. One that writes only outside volumes usually writes mere logs or caches. */
export function isStore(services: readonly Service[], { dataNodes }: ProjectFacts): boolean {
  return listNodes(services.filter(({ hasVolume }) => hasVolume !== false)).some((node) =>
    dataNodes.includes(node),
  );
}

/** Returns `nodes` and the other targets that lose power with them, in the order of the targets. */
export function listPowerLossNodes(
  nodes: readonly string[],
  facts: ProjectFacts,
): readonly string[] {
  const sharers = facts.powerSets.filter((set) => set.some((node) => nodes.includes(node))).flat();
  return facts.layout.diskTargets.filter((node) => [...nodes, ...sharers].includes(node));
}

/** Makes the round's power losses name all their nodes, and drops its other faults on those nodes. */
export function withPowerSets(round: Round, facts: ProjectFacts): Round {
  const loss = round.faults.find(({ kind }) => kind === 'power-loss');
  const nodes = listPowerLossNodes(loss?.nodes ?? [], facts);
  if (loss === undefined || nodes.length <= loss.nodes.length) return round;
  const faults = round.faults
    .filter(
      (fault) =>
        fault === loss ||
        !hitsNodes(fault.kind) ||
        !fault.nodes.some((node) => nodes.includes(node)),
    )
    .map((fault) => (fault === loss ? { ...loss, nodes } : fault));
  return { ...round, faults };
}
