// Lists the links that the `no-leader` fault cuts. All members keep running, but none can reach
// another, so no leader can be elected.
import { ClusterError } from '@corral/kit';
import { linksAmong } from '@corral/check';
import type { DirectedLink } from '@corral/check';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Membership } from '../../model/status/membership.js';
import { suggestFault } from '../../model/status/suggest-fault.js';
import { isCentral } from '../../model/status/status.js';

/** Throws ClusterError E_FAULT_UNAVAILABLE if a voter runs outside the cluster's nodes, where no link can be cut. */
export function requireNoExternalVoters({ others }: Membership): void {
  const voter = others.find(({ name, learner }) => name !== '' && learner !== true);
  if (voter === undefined) return;
  throw new ClusterError(
    'E_FAULT_UNAVAILABLE',
    `the member ${voter.name} is not a node, so its links cannot be cut and it could become the leader`,
    { details: { fault: 'no-leader' }, remedies: ['stop a majority of the members instead'] },
  );
}

/** Returns the links between all central nodes. Throws ClusterError E_FAULT_UNAVAILABLE if there are none. */
export function listMemberLinks({ nodes, name }: ClusterPlan): readonly DirectedLink[] {
  const central = nodes.filter(isCentral).map((node) => node.name);
  if (central.length > 1) return linksAmong(central);
  const [onlyNode = 'n1'] = central;
  throw new ClusterError(
    'E_FAULT_UNAVAILABLE',
    `"${name}" has only one central node, which is the leader whenever it is running`,
    {
      details: { fault: 'no-leader' },
      remedies: [suggestFault(name, `pause ${onlyNode} --for 5s`, 'stops all responses for 5 s')],
    },
  );
}
