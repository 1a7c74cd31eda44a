// Streams the result of a read one part at a time, in output order, as of the moment the listing
// started. Each step costs at most one small value and one name, regardless of the size of the
// tree.
import type { NodeView } from './event.js';
import type { NodeContent, TreeNode } from './node.js';
import { childKey, isHiddenName } from './path.js';
import type { Picture, Pictures } from './pictures.js';
import { SortedNodes } from './sorted-nodes.js';
import { viewOf } from './views.js';

export type ListingOptions = { readonly recursive: boolean; readonly sorted: boolean };

/**
 * `begin` and `end` parts enclose a directory's children. A `leaf` is a file, or a directory whose
 * children are not listed.
 */
export type ListingPart = { readonly at: 'leaf' | 'begin' | 'end'; readonly node: NodeView };

/** An incremental read. Either consume it completely or call `end`. */
export interface Listing {
  /**
   * Returns the next part, or undefined when the listing is finished. A number means that no part
   * is ready yet, and gives the number of small steps of work done.
   */
  next(): ListingPart | number | undefined;
  /**
   * Pins the current state of the tree. Without this, the listing must be consumed before the next
   * command. If pinning retains too much memory, `onLost` is called and the listing is aborted
   * before it is complete.
   */
  hold(onLost: () => void): void;
  /** Releases the listing. Safe to call after it has finished. */
  end(): void;
  /** True if the listing has more than `nodes` nodes below its root. Call it before `next`. */
  hasMoreThan(nodes: number): boolean;
}

type Opened = {
  readonly view: NodeView;
  readonly nodes: { next(): TreeNode | number | undefined };
};

export class TreeListing implements Listing {
  readonly #pictures: Pictures;
  readonly #options: ListingOptions;
  readonly #open: Opened[] = [];
  #picture: Picture | undefined;
  #top: { readonly node: TreeNode; readonly key: string } | undefined;

  constructor(pictures: Pictures, node: TreeNode, key: string, options: ListingOptions) {
    this.#pictures = pictures;
    this.#options = options;
    this.#top = { node, key };
  }

  hold(onLost: () => void): void {
    this.#picture ??= this.#pictures.begin(onLost);
  }

  end(): void {
    this.#picture?.end();
    this.#open.length = 0;
    this.#top = undefined;
  }

  hasMoreThan(nodes: number): boolean {
    if (this.#top === undefined) return false;
    const { node, key } = this.#top;
    const options = { ...this.#options, sorted: false };
    const all = new TreeListing(this.#pictures, node, key, options);
    let count = -1;
    for (let part = all.next(); part !== undefined; part = all.next()) {
      if (typeof part === 'number' || part.at === 'end') continue;
      count += 1;
      if (count > nodes) return true;
    }
    return false;
  }

  next(): ListingPart | number | undefined {
    if (this.#top !== undefined) {
      const { node, key } = this.#top;
      this.#top = undefined;
      return this.#show(node, key, true);
    }
    const directory = this.#open.at(-1);
    if (directory === undefined) {
      this.end();
      return undefined;
    }
    const node = directory.nodes.next();
    if (typeof node === 'number') return node;
    if (node === undefined) {
      this.#open.pop();
      return { at: 'end', node: directory.view };
    }
    if (isHiddenName(node.name) || this.#picture?.has(node) === false) return 1;
    return this.#show(node, childKey(directory.view.key, node.name), this.#options.recursive);
  }

  #show(node: TreeNode, key: string, isOpened: boolean): ListingPart {
    const content: NodeContent = this.#picture?.contentOf(node) ?? node;
    const view = viewOf(content, key);
    if (!view.dir || !isOpened) return { at: 'leaf', node: view };
    const nodes = this.#picture?.childrenOf(node) ?? [...(node.children?.values() ?? [])];
    this.#open.push({
      view,
      nodes: this.#options.sorted ? new SortedNodes(nodes) : new InOrder(nodes),
    });
    return { at: 'begin', node: view };
  }
}

class InOrder {
  readonly #nodes: readonly TreeNode[];
  #at = 0;

  constructor(nodes: readonly TreeNode[]) {
    this.#nodes = nodes;
  }

  next(): TreeNode | undefined {
    return this.#nodes[this.#at++];
  }
}
