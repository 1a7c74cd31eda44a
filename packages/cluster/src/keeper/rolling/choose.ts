// Which nodes a change goes to, and in which order. Pure.
import { ClusterError } from '@corral/kit';
import { nameFlag } from '../../model/status/missing.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { isJudgeable } from './health.js';
import type { NodeChange } from './change.js';

export type Choice = {
  /** In the order in which they are changed. */
  readonly nodes: readonly NodeStatus[];
  /** Nodes that would be, too, if they ran. */
  readonly skipped: readonly { readonly node: string; readonly why: string }[];
};

/**
 * The nodes named, or all that can have it. Throws ClusterError E_FAILED when one that was named does not
 * run, or cannot have it; E_NO_QUORUM when nothing could be told about the result.
 */
export function chooseNodes(
  status: ClusterStatus,
  change: Pick<NodeChange, 'noun' | 'refusal'>,
  names: readonly string[] | undefined,
): Choice {
  if (!isJudgeable(status)) {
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
  const refusal = (node: NodeStatus): string | undefined =>
    node.state === 'running' ? change.refusal(node) : `is ${node.state}`;
  const wanted = status.nodes.filter((node) => names?.includes(node.name) ?? true);
  const refusals = wanted.flatMap((node) => {
    const why = refusal(node);
    return why === undefined ? [] : [{ node: node.name, why }];
  });
  const [first] = refusals;
  if (names !== undefined && first !== undefined) {
    const isDown = wanted.some(({ name, state }) => name === first.node && state !== 'running');
    throw new ClusterError('E_FAILED', `${first.node} ${first.why}; no node was changed`, {
      remedies: isDown ? [`corral node start ${first.node}${nameFlag(status.name)}`] : [],
    });
  }
  const nodes = wanted.filter((node) => refusal(node) === undefined);
  return { nodes: inOrder(nodes, status.leader), skipped: refusals };
}

/** The nodes named, or all, however they are. */
export function chooseAny(status: ClusterStatus, names: readonly string[] | undefined): Choice {
  const nodes = status.nodes.filter((node) => names?.includes(node.name) ?? true);
  return { nodes: inOrder(nodes, status.leader), skipped: [] };
}

/**
 * Workers first: they have no vote and no data, so that what does not even start is found where it costs
 * least. Then the followers, and the leader last: it hands over once, to a node that was changed.
 */
function inOrder(nodes: readonly NodeStatus[], leader: string | null): readonly NodeStatus[] {
  return leaderLast(nodes, leader).flat();
}

/** Workers, followers, the leader. */
export function leaderLast(
  nodes: readonly NodeStatus[],
  leader: string | null,
): readonly (readonly NodeStatus[])[] {
  const rank = (node: NodeStatus): number =>
    node.name === leader ? 2 : node.role === 'central' ? 1 : 0;
  return [0, 1, 2].map((wanted) => nodes.filter((node) => rank(node) === wanted));
}
