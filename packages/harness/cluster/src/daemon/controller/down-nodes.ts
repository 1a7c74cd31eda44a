// Selects the nodes that `up` and `start` bring back in a running cluster.
import type { FaultRecord } from '@corral/check';
import { takesDown } from '@corral/check/faults';
import { canFormQuorum } from '../../model/status/damage.js';
import { votersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { findDiskFault } from './node-disks.js';

/**
 * Selects the nodes that powered themselves off, or were stopped, killed or paused. A node that a
 * fault took down stays down, unless all nodes are down. Damaged members that prevent a quorum are
 * restarted, because they may have been repaired.
 */
export function selectNodesToStart(
  status: ClusterStatus,
  faults: readonly FaultRecord[],
): readonly NodeStatus[] {
  const nodes = status.nodes.filter(({ removed }) => removed !== true);
  const isDown = ({ state }: NodeStatus): boolean => state === 'stopped' || state === 'killed';
  if (nodes.every(isDown)) return nodes;
  const isDownByFault = ({ name }: NodeStatus): boolean =>
    faults.some(({ spec }) => takesDown(spec, name));
  const neededVoters = canFormQuorum(status) ? [] : votersOf(nodes);
  const preventsQuorum = (node: NodeStatus): boolean =>
    neededVoters.includes(node) &&
    node.state === 'running' &&
    node.damage !== undefined &&
    findDiskFault(faults, node.name, status.name) === undefined;
  return nodes.filter(
    (node) =>
      ((isDown(node) || node.state === 'paused') && !isDownByFault(node)) || preventsQuorum(node),
  );
}
