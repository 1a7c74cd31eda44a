// Hashes a member's v2 key tree.
import { createHash } from 'node:crypto';
import type { Hash } from 'node:crypto';
import type { EtcdNode } from '@corral/etcd-client';

/**
 * Hashes `node` and all keys below it. TTLs are omitted, because they count down by themselves. Pass
 * undefined for a missing node.
 */
export function hashTree(node: EtcdNode | undefined, salt = ''): string {
  const hash = createHash('sha256').update(salt);
  if (node !== undefined) addNode(hash, node);
  return hash.digest('hex');
}

function addNode(hash: Hash, node: EtcdNode): void {
  const { key, value, dir, modifiedIndex, createdIndex } = node;
  hash.update(JSON.stringify([key, value, dir, modifiedIndex, createdIndex]));
  for (const child of node.nodes) addNode(hash, child);
}
