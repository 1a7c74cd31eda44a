// Lists a directory incrementally, one node at a time in output order, as it was when the listing
// started. The cost of each step is small and does not depend on the size of the tree.
import type { NodeView } from './event.js';
import type { NodeContent, TreeNode } from './node.js';
import { childKey, isHiddenName } from './path.js';
import type { ReadView, ReadViewRegistry } from './read-views.js';
import { SortedNodes } from './sorted-nodes.js';
import { toNodeView } from './node-views.js';

type ListingOptions = { readonly recursive: boolean; readonly sorted: boolean };

/**
 * One step of a listing. `at` is `begin` before a directory's children and `end` after them. It is
 * `leaf` for a file, or for a directory whose children are not listed.
 */
export type ListingPart = { readonly at: 'leaf' | 'begin' | 'end'; readonly node: NodeView };

/** An incremental read of a directory. Either consume it completely or call `end`. */
export interface Listing {
  /**
   * Returns the next part, or undefined when the listing is finished. Returns a number if the call
   * only did preparatory work, such as sorting. The number is the approximate cost of that work,
   * and the caller should call `next` again.
   */
  next(): ListingPart | number | undefined;
  /**
   * Pins the current state of the tree, so that the listing can continue while commands run. An
   * unpinned listing must be consumed before the next command. If the pinned state retains too much
   * memory, the listing is aborted and `onLost` is called.
   */
  hold(onLost: () => void): void;
  /** Releases the listing. Safe to call after it has finished. */
  end(): void;
  /** True if the listing has more than `nodes` nodes below its root. Call it before `next`. */
  hasMoreThan(nodes: number): boolean;
}

type OpenDirectory = {
  readonly view: NodeView;
  readonly nodes: { next(): TreeNode | number | undefined };
};

export class TreeListing implements Listing {
  readonly #readViews: ReadViewRegistry;
  readonly #options: ListingOptions;
  readonly #stack: OpenDirectory[] = [];
  #readView: ReadView | undefined;
  #root: { readonly node: TreeNode; readonly key: string } | undefined;

  constructor(readViews: ReadViewRegistry, node: TreeNode, key: string, options: ListingOptions) {
    this.#readViews = readViews;
    this.#options = options;
    this.#root = { node, key };
  }

  hold(onLost: () => void): void {
    this.#readView ??= this.#readViews.open(onLost);
  }

  end(): void {
    this.#readView?.close();
    this.#stack.length = 0;
    this.#root = undefined;
  }

  hasMoreThan(nodes: number): boolean {
    if (this.#root === undefined) return false;
    const { node, key } = this.#root;
    const options = { ...this.#options, sorted: false };
    const listing = new TreeListing(this.#readViews, node, key, options);
    let count = -1;
    for (let part = listing.next(); part !== undefined; part = listing.next()) {
      if (typeof part === 'number' || part.at === 'end') continue;
      count += 1;
      if (count > nodes) return true;
    }
    return false;
  }

  next(): ListingPart | number | undefined {
    if (this.#root !== undefined) {
      const { node, key } = this.#root;
      this.#root = undefined;
      return this.#visit(node, key, true);
    }
    const directory = this.#stack.at(-1);
    if (directory === undefined) {
      this.end();
      return undefined;
    }
    const node = directory.nodes.next();
    if (typeof node === 'number') return node;
    if (node === undefined) {
      this.#stack.pop();
      return { at: 'end', node: directory.view };
    }
    if (isHiddenName(node.name) || this.#readView?.has(node) === false) return 1;
    return this.#visit(node, childKey(directory.view.key, node.name), this.#options.recursive);
  }

  #visit(node: TreeNode, key: string, listsChildren: boolean): ListingPart {
    const content: NodeContent = this.#readView?.contentOf(node) ?? node;
    const view = toNodeView(content, key);
    if (!view.dir || !listsChildren) return { at: 'leaf', node: view };
    const nodes = this.#readView?.childrenOf(node) ?? [...(node.children?.values() ?? [])];
    this.#stack.push({
      view,
      nodes: this.#options.sorted ? new SortedNodes(nodes) : new UnsortedNodes(nodes),
    });
    return { at: 'begin', node: view };
  }
}

class UnsortedNodes {
  readonly #nodes: readonly TreeNode[];
  #position = 0;

  constructor(nodes: readonly TreeNode[]) {
    this.#nodes = nodes;
  }

  next(): TreeNode | undefined {
    return this.#nodes[this.#position++];
  }
}
