// Selects the nodes for a rollout, and their order. Does no I/O.
import { currentRole } from '@corral/check/cluster-view';
import { ClusterError } from '@corral/kit';
import { explainDamage } from '../../model/status/damage.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { canCheckHealth } from './health.js';
import type { NodeChange } from './node-change.js';
import { isCentral } from '../../model/status/status.js';

type NodeSelection = {
  /** The selected nodes, in rollout order. */
  readonly nodes: readonly NodeStatus[];
  /** The nodes that are skipped because they are not running, or because the change does not apply to them. */
  readonly skipped: readonly { readonly node: string; readonly why: string }[];
};

/**
 * Selects the named nodes, or else all nodes that the change applies to. Throws ClusterError
 * E_FAILED if a named node is not running or cannot take the change, and E_NO_QUORUM if the result
 * could not be verified.
 */
export function selectNodes(
  status: ClusterStatus,
  change: Pick<NodeChange, 'noun' | 'role' | 'skipReason' | 'mayRestoreQuorum'>,
  names: readonly string[] | undefined,
): NodeSelection {
  const candidates = listCandidates(status, names, change.role);
  if (!canCheckHealth(status) && !candidates.some((node) => change.mayRestoreQuorum?.(node))) {
    throw new ClusterError(
      'E_NO_QUORUM',
      `"${status.name}" has no quorum, so Corral could not verify that the new ${change.noun} works`,
      {
        remedies: [
          `corral status${nameFlag(status.name)}  # shows which nodes are missing and how to recover them`,
        ],
      },
    );
  }
  const findSkipReason = (node: NodeStatus): string | undefined => {
    if (node.removed === true) return 'was removed from the member list';
    // Do not skip a node that fails to start with earlier development code, because the new code may repair it.
    const mayBeRepaired = node.damage?.kind === 'start' && Object.keys(node.dev).length > 0;
    if (node.damage !== undefined && !mayBeRepaired) return `is damaged (${node.damage.cause})`;
    return node.state === 'running' ? change.skipReason(node) : `is ${node.state}`;
  };
  const skipped = candidates.flatMap((node) => {
    const reason = findSkipReason(node);
    return reason === undefined ? [] : [{ node: node.name, why: reason }];
  });
  const [first] = skipped;
  if (names !== undefined && first !== undefined) {
    const isDown = candidates.some(
      ({ name, state, removed }) => name === first.node && state !== 'running' && !removed,
    );
    const flag = nameFlag(status.name);
    const node = candidates.find(({ name }) => name === first.node);
    const repair = node && explainDamage(node, status, flag)?.remedy;
    throw new ClusterError('E_FAILED', `${first.node} ${first.why}; no node was changed`, {
      remedies:
        repair !== undefined ? [repair] : isDown ? [`corral node start ${first.node}${flag}`] : [],
    });
  }
  const nodes = candidates.filter((node) => findSkipReason(node) === undefined);
  return { nodes: sortForRollout(nodes, status.leader), skipped };
}

export function selectNodesInAnyState(
  status: ClusterStatus,
  names: readonly string[] | undefined,
  role?: NodeChange['role'],
): NodeSelection {
  return { nodes: sortForRollout(listCandidates(status, names, role), status.leader), skipped: [] };
}

function listCandidates(
  { nodes }: ClusterStatus,
  names: readonly string[] | undefined,
  role: NodeChange['role'],
): readonly NodeStatus[] {
  return nodes.filter(
    (node) => names?.includes(node.name) ?? (role ?? currentRole(node)) === currentRole(node),
  );
}

/**
 * Workers come first: they have no vote and no data, so a change that fails to start does the least
 * harm there. The followers are next. The leader is last, so that leadership moves only once, to a
 * node that has already been changed.
 */
function sortForRollout(
  nodes: readonly NodeStatus[],
  leader: string | null,
): readonly NodeStatus[] {
  return groupLeaderLast(nodes, leader).flat();
}

/** Returns three groups: the workers, the followers and the leader. */
export function groupLeaderLast(
  nodes: readonly NodeStatus[],
  leader: string | null,
): readonly (readonly NodeStatus[])[] {
  const rank = (node: NodeStatus): number => (node.name === leader ? 2 : isCentral(node) ? 1 : 0);
  return [0, 1, 2].map((groupRank) => nodes.filter((node) => rank(node) === groupRank));
}
