// Copy-on-write read views, which show the tree at a point in time while it keeps changing. The
// tree reports each node before it modifies or removes it, and the old state is saved once for all
// open views.
//
// The state saved between the opening of one view and the next forms a layer. A view looks in its
// own layer, then in all newer layers, then in the live tree. Layers never refer to older ones, so
// a layer that no open view can reach is garbage collected.
import type { NodeContent, TreeNode } from './node.js';

type Layer = {
  readonly contents: Map<TreeNode, NodeContent>;
  /** Removed nodes, keyed by their former parent. They and their descendants never change again. */
  readonly removed: Map<TreeNode, TreeNode[]>;
  newer: Layer | undefined;
};

/** Approximate memory overhead of a layer entry, excluding its value. */
const entryBytes = 200;

export class Pictures {
  /** The number of views opened so far. A node created now appears only in views opened later. */
  epoch = 0;
  readonly #bytesMax: number;
  /** Oldest first. */
  readonly #open: Picture[] = [];
  #newest: Layer | undefined;
  /** Total bytes ever saved for views. */
  #bytes = 0;

  /**
   * A view with an `onLost` callback is evicted once more than `bytesMax` bytes have been saved
   * since it was opened.
   */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Opens a view of the current tree. If `onLost` is given, the view may be evicted. */
  begin(onLost?: () => void): Picture {
    this.epoch += 1;
    const layer: Layer = { contents: new Map(), removed: new Map(), newer: undefined };
    if (this.#newest !== undefined) this.#newest.newer = layer;
    this.#newest = layer;
    const begun = { epoch: this.epoch, layer, bytesBefore: this.#bytes, onLost };
    const picture = new Picture(begun, (ended) => this.#end(ended));
    this.#open.push(picture);
    return picture;
  }

  /** Saves the content of `node`. Call it before modifying the node in place. */
  keepContent(node: TreeNode): void {
    const layer = this.#newest;
    if (layer === undefined || node.epoch >= this.epoch || layer.contents.has(node)) return;
    const { value, createdIndex, modifiedIndex, expiration } = node;
    layer.contents.set(node, { value, createdIndex, modifiedIndex, expiration });
    this.#count(value);
  }

  /** Saves `node` and its subtree. Call it before removing the node from its directory. */
  keepRemoved(node: TreeNode): void {
    const { parent } = node;
    const layer = this.#newest;
    if (layer === undefined || parent === undefined || node.epoch >= this.epoch) return;
    const removed = layer.removed.get(parent);
    if (removed === undefined) layer.removed.set(parent, [node]);
    else removed.push(node);
    this.#count(node.value);
  }

  /** Accounts for the memory of a descendant of a removed node. */
  keepBelow(node: TreeNode): void {
    if (node.epoch < this.epoch) this.#count(node.value);
  }

  #count(value = ''): void {
    if (this.#newest === undefined) return;
    this.#bytes += entryBytes + value.length;
    for (;;) {
      const oldest = this.#open.find(({ onLost }) => onLost !== undefined);
      if (oldest === undefined || this.#bytes - oldest.bytesBefore <= this.#bytesMax) return;
      oldest.end();
      oldest.onLost?.();
    }
  }

  #end(picture: Picture): void {
    const at = this.#open.indexOf(picture);
    if (at >= 0) this.#open.splice(at, 1);
    if (this.#open.length === 0) this.#newest = undefined;
  }
}

type Begun = {
  readonly epoch: number;
  readonly layer: Layer;
  readonly bytesBefore: number;
  readonly onLost: (() => void) | undefined;
};

export class Picture {
  readonly bytesBefore: number;
  readonly onLost: (() => void) | undefined;
  readonly #epoch: number;
  readonly #layer: Layer;
  readonly #onEnd: (picture: Picture) => void;

  constructor({ epoch, layer, bytesBefore, onLost }: Begun, onEnd: (picture: Picture) => void) {
    this.#epoch = epoch;
    this.#layer = layer;
    this.bytesBefore = bytesBefore;
    this.onLost = onLost;
    this.#onEnd = onEnd;
  }

  /** True if the node existed when the view was opened, provided that its directory did. */
  has(node: TreeNode): boolean {
    return node.epoch < this.#epoch;
  }

  contentOf(node: TreeNode): NodeContent {
    for (let layer: Layer | undefined = this.#layer; layer !== undefined; layer = layer.newer) {
      const kept = layer.contents.size === 0 ? undefined : layer.contents.get(node);
      if (kept !== undefined) return kept;
    }
    return node;
  }

  /**
   * Returns all children that the directory had when the view was opened. The result may include
   * newer nodes, so filter it with `has`.
   */
  childrenOf(directory: TreeNode): TreeNode[] {
    const found = [...(directory.children?.values() ?? [])];
    for (let layer: Layer | undefined = this.#layer; layer !== undefined; layer = layer.newer) {
      for (const node of layer.removed.get(directory) ?? []) found.push(node);
    }
    return found;
  }

  /** Stops saving state for this view. Safe to call more than once. */
  end(): void {
    this.#onEnd(this);
  }
}
