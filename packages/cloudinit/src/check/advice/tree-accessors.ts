// Accessors for the YAML tree that the advice modules share.
import { getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';

export function getMapItems(node: TreeNode | undefined, key: string): readonly TreeNode[] {
  const list = getValue(node, key);
  return list?.kind === 'list' ? list.items.filter(({ kind }) => kind === 'map') : [];
}

export function getText(node: TreeNode | undefined, key: string): string {
  const value = getValue(node, key);
  return value?.kind === 'scalar' ? value.text : '';
}

export function isTrue(node: TreeNode, key: string): boolean {
  const value = getValue(node, key);
  return value?.kind === 'scalar' && value.value === true;
}
