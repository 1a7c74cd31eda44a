// Accessors for the YAML tree that the advice modules share.
import { valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';

/** Returns the items of the list under `key` that are maps. */
export function itemsOf(node: TreeNode | undefined, key: string): readonly TreeNode[] {
  const list = valueOf(node, key);
  return list?.kind === 'list' ? list.items.filter(({ kind }) => kind === 'map') : [];
}

/** Returns the text of the scalar under `key`, or '' if there is none. */
export function textOf(node: TreeNode | undefined, key: string): string {
  const value = valueOf(node, key);
  return value?.kind === 'scalar' ? value.text : '';
}

export function isOn(node: TreeNode, key: string): boolean {
  const value = valueOf(node, key);
  return value?.kind === 'scalar' && value.value === true;
}
