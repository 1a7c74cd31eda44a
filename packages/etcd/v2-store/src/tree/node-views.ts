// Builds the `NodeView` objects that clients and watchers see. They are plain values with no
// references into the tree.
import type { NodeView } from './event.js';
import type { NodeContent, TreeNode } from './node.js';
import { childKey, compareNames, isHiddenName } from './path.js';

type MutableView = { -readonly [Field in keyof NodeView]: NodeView[Field] };

export function toNodeView(node: NodeContent, key: string): NodeView {
  return {
    key,
    value: node.value,
    dir: node.value === undefined,
    expiration: node.expiration,
    nodes: undefined,
    modifiedIndex: node.modifiedIndex,
    createdIndex: node.createdIndex,
  };
}

/** Returns the node of a delete or expire event, which has no value and no expiration. */
export function toRemovedNodeView(
  key: string,
  dir: boolean,
  modifiedIndex: number,
  createdIndex: number,
): NodeView {
  return {
    key,
    value: undefined,
    dir,
    expiration: undefined,
    nodes: undefined,
    modifiedIndex,
    createdIndex,
  };
}

/**
 * Returns a view of a node with its visible children, or with all visible descendants if
 * `recursive` is set. Avoids recursion, because a key may have thousands of segments.
 */
export function toNodeViewWithChildren(
  node: TreeNode,
  key: string,
  options: { readonly recursive: boolean; readonly sorted: boolean },
): NodeView {
  const root: MutableView = toNodeView(node, key);
  if (node.children === undefined) return root;
  const stack: { readonly node: TreeNode; readonly view: MutableView }[] = [{ node, view: root }];
  for (let frame = stack.pop(); frame !== undefined; frame = stack.pop()) {
    const nodes: NodeView[] = [];
    for (const child of visibleChildren(frame.node, options.sorted)) {
      const view: MutableView = toNodeView(child, childKey(frame.view.key, child.name));
      nodes.push(view);
      if (options.recursive && child.children !== undefined) stack.push({ node: child, view });
    }
    frame.view.nodes = nodes;
  }
  return root;
}

function visibleChildren(node: TreeNode, sorted: boolean): TreeNode[] {
  const visible: TreeNode[] = [];
  if (node.children === undefined) return visible;
  for (const child of node.children.values()) if (!isHiddenName(child.name)) visible.push(child);
  return sorted ? visible.sort((a, b) => compareNames(a.name, b.name)) : visible;
}
