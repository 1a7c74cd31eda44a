// A node of the tree, either a file or a directory. One class that sets every field in its
// constructor gives all nodes the same object shape. Only tree.ts mutates nodes, because open read
// views must be notified first.

type Children = Map<string, TreeNode>;

/**
 * The epoch of the root and the namespace roots. It is lower than any view's epoch, so every read
 * view includes these nodes.
 */
export const builtinEpoch = -1;

/** A node's data, apart from its position in the tree. */
export type NodeContent = {
  /** Undefined for directories. */
  readonly value: string | undefined;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  readonly expiration: number | undefined;
};

export class TreeNode {
  readonly name: string;
  readonly parent: TreeNode | undefined;
  /** Undefined for directories. */
  value: string | undefined;
  /** Undefined for files. */
  children: Children | undefined;
  createdIndex: number;
  modifiedIndex: number;
  /** The node's entry in the TTL heap, or undefined if the node is permanent. */
  ttl: TtlEntry | undefined;
  /** The number of read views opened before this node was created. Those views do not include it. */
  readonly epoch: number;

  constructor(
    name: string,
    parent: TreeNode | undefined,
    value: string | undefined,
    index: number,
    epoch: number,
  ) {
    this.name = name;
    this.parent = parent;
    this.value = value;
    this.children = value === undefined ? new Map<string, TreeNode>() : undefined;
    this.createdIndex = index;
    this.modifiedIndex = index;
    this.ttl = undefined;
    this.epoch = epoch;
  }

  /** Epoch milliseconds, or undefined for a permanent node. */
  get expiration(): number | undefined {
    return this.ttl?.expiration;
  }
}

/** Returns the full key of a node that is in the tree. */
export function fullKeyOf(node: TreeNode): string {
  if (node.parent === undefined) return '/';
  let key = '';
  for (let ancestor = node; ancestor.parent !== undefined; ancestor = ancestor.parent)
    key = `/${ancestor.name}${key}`;
  return key;
}

export function depthOf(node: TreeNode): number {
  let depth = 0;
  for (let ancestor = node.parent; ancestor !== undefined; ancestor = ancestor.parent) depth += 1;
  return depth;
}

export class TtlEntry {
  readonly node: TreeNode;
  /** Epoch milliseconds. */
  expiration: number;
  /** The entry's position in `TtlHeap`, or -1 if it has been removed from it. */
  heapIndex: number;

  constructor(node: TreeNode, expiration: number, slot: number) {
    this.node = node;
    this.expiration = expiration;
    this.heapIndex = slot;
  }
}
