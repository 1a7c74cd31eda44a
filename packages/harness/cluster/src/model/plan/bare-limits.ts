// Rejects the features that a bare cluster lacks, and names the alternatives. A bare cluster consists of plain
// etcd processes on 127.0.0.1, and works without Linux. Does no I/O.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { FaultSpec } from '@corral/check';
import { clientEndpoint } from '@corral/check/faults';
import { bareMembersMax } from './bare-ports.js';
import type { ClusterPlan, ClusterSpec } from './cluster-plan.js';

const devContainerRemedy = "use Corral's dev container, which runs Linux";

/** The remedies to suggest when a feature of process nodes needs Linux. */
export const linuxRemedies: readonly Remedy[] = [
  'use container nodes: --runtime docker',
  devContainerRemedy,
];

/** Throws ClusterError E_UNSUPPORTED_SYSTEM if a bare cluster would have workers or too many members. */
export function checkBareSize({
  central,
  workers,
}: Pick<ClusterSpec, 'central' | 'workers'>): void {
  if (workers === 0 && central <= bareMembersMax) return;
  const nodes = workers > 0 ? 'worker nodes' : `more than ${bareMembersMax} central nodes`;
  throw new ClusterError('E_UNSUPPORTED_SYSTEM', `${nodes} need Linux or container nodes`, {
    remedies: linuxRemedies,
  });
}

/**
 * Throws ClusterError E_FAULT_UNAVAILABLE for a link fault between the real etcd members of a bare cluster.
 * Link faults work through relays. A real etcd needs its own hosts file to connect through them, and bare
 * nodes have none.
 */
export function requireRelayedLinks(
  { portBlock, etcd }: Pick<ClusterPlan, 'portBlock' | 'etcd'>,
  spec: FaultSpec,
): void {
  if (portBlock === undefined || etcd === undefined) return;
  const isBetweenMembers =
    'links' in spec
      ? spec.links.some(({ from, to }) => from !== clientEndpoint && to !== clientEndpoint)
      : spec.kind === 'no-leader';
  if (!isBetweenMembers) return;
  throw new ClusterError(
    'E_FAULT_UNAVAILABLE',
    'faults on the links between real etcd members need Linux: here, the members connect to each other directly',
    {
      details: { fault: spec.kind },
      remedies: ["omit --store etcd, so that the members run Corral's etcd", devContainerRemedy],
    },
  );
}
