// A binary min-heap of the nodes that have an expiration. Each entry knows its position, so it can
// be moved or removed in O(log n).
//
// The order is total, and depends only on the nodes, not on the order of past operations. This
// matters because each expiry takes a store index. A member that replayed the log and one that
// restored a snapshot must expire nodes in the same order.
import { depthOf } from './node.js';
import type { TreeNode } from './node.js';
import { TtlEntry } from './node.js';

export class TtlHeap {
  readonly #entries: TtlEntry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  peek(): TtlEntry | undefined {
    return this.#entries[0];
  }

  add(node: TreeNode, expiration: number): TtlEntry {
    const entry = new TtlEntry(node, expiration, this.#entries.length);
    this.#entries.push(entry);
    this.#siftUp(entry);
    return entry;
  }

  /** Repositions an entry after its expiration or its node's `createdIndex` has changed. */
  reorder(entry: TtlEntry): void {
    this.#siftUp(entry);
    this.#siftDown(entry);
  }

  /** Removes an entry. Its expiration remains readable. */
  remove(entry: TtlEntry): void {
    const last = this.#entries.pop();
    if (last !== undefined && last !== entry) {
      this.#setSlot(last, entry.heapIndex);
      this.reorder(last);
    }
    entry.heapIndex = -1;
  }

  #siftUp(entry: TtlEntry): void {
    let { heapIndex } = entry;
    while (heapIndex > 0) {
      const parent = this.#entries[(heapIndex - 1) >> 1];
      if (parent === undefined || !isBefore(entry, parent)) break;
      const freedSlot = parent.heapIndex;
      this.#setSlot(parent, heapIndex);
      heapIndex = freedSlot;
    }
    this.#setSlot(entry, heapIndex);
  }

  #siftDown(entry: TtlEntry): void {
    let { heapIndex } = entry;
    for (;;) {
      const left = this.#entries[2 * heapIndex + 1];
      const right = this.#entries[2 * heapIndex + 2];
      if (left === undefined) break;
      const child = right !== undefined && isBefore(right, left) ? right : left;
      if (!isBefore(child, entry)) break;
      const freedSlot = child.heapIndex;
      this.#setSlot(child, heapIndex);
      heapIndex = freedSlot;
    }
    this.#setSlot(entry, heapIndex);
  }

  #setSlot(entry: TtlEntry, slot: number): void {
    this.#entries[slot] = entry;
    entry.heapIndex = slot;
  }
}

/**
 * Orders by expiration, then `createdIndex`, then depth. Nodes with the same `createdIndex` were
 * created by one command, so one is an ancestor of the other. The ancestor expires first, which
 * also removes the descendant.
 */
function isBefore(left: TtlEntry, right: TtlEntry): boolean {
  if (left.expiration !== right.expiration) return left.expiration < right.expiration;
  const byIndex = left.node.createdIndex - right.node.createdIndex;
  return byIndex !== 0 ? byIndex < 0 : depthOf(left.node) < depthOf(right.node);
}
