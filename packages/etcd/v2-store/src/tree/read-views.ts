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
const entryOverheadBytes = 200;

export class ReadViewRegistry {
  /** The number of views opened so far. A node created now appears only in views opened later. */
  epoch = 0;
  readonly #bytesMax: number;
  /** Oldest first. */
  readonly #openViews: ReadView[] = [];
  #newestLayer: Layer | undefined;
  /** Total bytes ever saved for views. */
  #savedBytes = 0;

  /**
   * `bytesMax` limits how much old state may be saved for one view. A view that exceeds it is
   * evicted, but only if it has an `onLost` callback.
   */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Opens a view of the current tree. If `onLost` is given, the view may be evicted. */
  open(onLost?: () => void): ReadView {
    this.epoch += 1;
    const layer: Layer = { contents: new Map(), removed: new Map(), newer: undefined };
    if (this.#newestLayer !== undefined) this.#newestLayer.newer = layer;
    this.#newestLayer = layer;
    const init = { epoch: this.epoch, layer, bytesBefore: this.#savedBytes, onLost };
    const view = new ReadView(init, (closed) => this.#close(closed));
    this.#openViews.push(view);
    return view;
  }

  /** Saves the content of `node`. Call it before modifying the node in place. */
  saveContent(node: TreeNode): void {
    const layer = this.#newestLayer;
    if (layer === undefined || node.epoch >= this.epoch || layer.contents.has(node)) return;
    const { value, createdIndex, modifiedIndex, expiration } = node;
    layer.contents.set(node, { value, createdIndex, modifiedIndex, expiration });
    this.#countSavedBytes(value);
  }

  /** Saves `node` and its subtree. Call it before removing the node from its directory. */
  saveRemoved(node: TreeNode): void {
    const { parent } = node;
    const layer = this.#newestLayer;
    if (layer === undefined || parent === undefined || node.epoch >= this.epoch) return;
    const removed = layer.removed.get(parent);
    if (removed === undefined) layer.removed.set(parent, [node]);
    else removed.push(node);
    this.#countSavedBytes(node.value);
  }

  /** Counts a descendant of a removed directory toward the memory limit, because open views keep it alive. */
  countRemovedDescendant(node: TreeNode): void {
    if (node.epoch < this.epoch) this.#countSavedBytes(node.value);
  }

  #countSavedBytes(value = ''): void {
    if (this.#newestLayer === undefined) return;
    this.#savedBytes += entryOverheadBytes + value.length;
    for (;;) {
      const oldest = this.#openViews.find(({ onLost }) => onLost !== undefined);
      if (oldest === undefined || this.#savedBytes - oldest.bytesBefore <= this.#bytesMax) return;
      oldest.close();
      oldest.onLost?.();
    }
  }

  #close(view: ReadView): void {
    const index = this.#openViews.indexOf(view);
    if (index >= 0) this.#openViews.splice(index, 1);
    if (this.#openViews.length === 0) this.#newestLayer = undefined;
  }
}

type ReadViewInit = {
  readonly epoch: number;
  readonly layer: Layer;
  readonly bytesBefore: number;
  readonly onLost: (() => void) | undefined;
};

export class ReadView {
  readonly bytesBefore: number;
  readonly onLost: (() => void) | undefined;
  readonly #epoch: number;
  readonly #layer: Layer;
  readonly #onClose: (view: ReadView) => void;

  constructor(
    { epoch, layer, bytesBefore, onLost }: ReadViewInit,
    onClose: (view: ReadView) => void,
  ) {
    this.#epoch = epoch;
    this.#layer = layer;
    this.bytesBefore = bytesBefore;
    this.onLost = onLost;
    this.#onClose = onClose;
  }

  /** True if the node was created before this view was opened. Assumes that the node's directory is in the view. */
  has(node: TreeNode): boolean {
    return node.epoch < this.#epoch;
  }

  contentOf(node: TreeNode): NodeContent {
    for (let layer: Layer | undefined = this.#layer; layer !== undefined; layer = layer.newer) {
      const saved = layer.contents.size === 0 ? undefined : layer.contents.get(node);
      if (saved !== undefined) return saved;
    }
    return node;
  }

  /**
   * Returns all children that the directory had when the view was opened. The result may include
   * newer nodes, so filter it with `has`.
   */
  childrenOf(directory: TreeNode): TreeNode[] {
    const children = [...(directory.children?.values() ?? [])];
    for (let layer: Layer | undefined = this.#layer; layer !== undefined; layer = layer.newer) {
      for (const node of layer.removed.get(directory) ?? []) children.push(node);
    }
    return children;
  }

  /** Stops saving state for this view. Safe to call more than once. */
  close(): void {
    this.#onClose(this);
  }
}
