// Converts the nodes that callers pass to the library into strings. Whatever one function returns as a node,
// such as a name, a status or a plan, the other functions accept.
import { ClusterError } from '@corral/kit';
import { formatArgument } from './unused-arguments.js';

/**
 * A node's name, or an object that has the name, such as the result of `waitFor.leader()`. Most functions also
 * accept a role, such as `leader`.
 */
export type NodeRef = string | { readonly name: string };

export type NodeRefs = NodeRef | readonly NodeRef[];

export function isNodeRef(value: unknown): value is NodeRef {
  if (typeof value === 'string') return true;
  return (
    typeof value === 'object' && value !== null && 'name' in value && typeof value.name === 'string'
  );
}

/** Throws ClusterError E_CONFIG if `node` is not a `NodeRef`, because test runners do not check types. */
export function toNodeName(node: NodeRef): string {
  const value: unknown = node;
  if (isNodeRef(value)) return typeof value === 'string' ? value : value.name;
  const actual = value instanceof Promise ? 'a promise: await it first' : formatArgument(value);
  throw new ClusterError(
    'E_CONFIG',
    `expected a node, as a name such as "n1" or an object with a name, not ${actual}`,
  );
}

/** Like `toNodeName`, for one node or a list. The list may contain lists, as in `[leader, followers]`. */
export function toNodeNames(nodes: NodeRefs): readonly string[] {
  return [nodes].flat(2).map((node) => toNodeName(node));
}
