// The tree of nodes. Only this class may mutate nodes, because open read views must be notified
// before every change. The command semantics are in writes.ts.
import { TreeNode, builtinEpoch } from './node.js';
import type { NodeContent } from './node.js';
import { childKey, copyString, splitPath } from './path.js';
import { ReadViewRegistry } from './read-views.js';
import { RemovedNames } from './removed-names.js';
import { TtlHeap } from './ttl-heap.js';

/** A removed directory is cleaned up in steps of this many nodes. */
const nodesPerStep = 1_000;
/** Maximum memory that open read views may retain. */
const readViewBytesMax = 256 * 1024 * 1024;

export class Tree {
  readonly root: TreeNode;
  /**
   * The nodes that have an expiration. The descendants of a removed directory stay here until they
   * are cleaned up, and `nextToExpire` skips them.
   */
  readonly ttlHeap = new TtlHeap();
  readonly readViews = new ReadViewRegistry(readViewBytesMax);
  readonly #readOnlyNodes = new Set<TreeNode>();
  readonly #pendingCleanups: RemovedNames[] = [];

  /** `namespaces` are directories that always exist and cannot be modified themselves. */
  constructor(namespaces: readonly string[]) {
    this.root = new TreeNode('', undefined, undefined, 0, builtinEpoch);
    this.#readOnlyNodes.add(this.root);
    for (const path of namespaces) {
      let current = this.root;
      for (const name of splitPath(path)) {
        current =
          current.children?.get(name) ?? this.#attach(current, name, undefined, 0, builtinEpoch);
        this.#readOnlyNodes.add(current);
      }
    }
  }

  isReadOnly(node: TreeNode): boolean {
    return node.epoch === builtinEpoch && this.#readOnlyNodes.has(node);
  }

  /** Returns the node at a clean path. If there is none, `explainMissing` gives the reason. */
  find(path: string): TreeNode | undefined {
    if (path === '/') return this.root;
    let current: TreeNode | undefined = this.root;
    let start = 1;
    for (;;) {
      const slash = path.indexOf('/', start);
      if (slash < 0) return current.children?.get(path.slice(start));
      current = current.children?.get(path.slice(start, slash));
      if (current === undefined) return undefined;
      start = slash + 1;
    }
  }

  /**
   * Explains why `path` does not exist. Either an ancestor is a file (104), or `cause` is the first
   * missing prefix (100).
   */
  explainMissing(path: string): { readonly code: 100 | 104; readonly cause: string } {
    let current = this.root;
    let key = '/';
    for (const name of splitPath(path)) {
      if (current.children === undefined) return { code: 104, cause: key };
      key = childKey(key, name);
      const child = current.children.get(name);
      if (child === undefined) return { code: 100, cause: key };
      current = child;
    }
    return { code: 100, cause: path };
  }

  /** Creates a directory and any missing ancestors. Returns undefined if a file is in the way. */
  makeDirectories(path: string, index: number): TreeNode | undefined {
    const existing = this.find(path);
    if (existing !== undefined) return existing.children === undefined ? undefined : existing;
    if (this.explainMissing(path).code === 104) return undefined;
    let current = this.root;
    for (const name of splitPath(path)) {
      current = current.children?.get(name) ?? this.add(current, name, undefined, index);
    }
    return current;
  }

  /** An undefined `value` creates a directory. */
  add(parent: TreeNode, name: string, value: string | undefined, index: number): TreeNode {
    return this.#attach(parent, copyString(name), value, index, this.readViews.epoch);
  }

  /**
   * Adds a node that was read from a snapshot. Unlike `add`, it skips `copyString`, because a
   * decoded name does not keep a longer string alive.
   */
  load(parent: TreeNode, name: string, content: NodeContent): TreeNode {
    const node = this.#attach(
      parent,
      name,
      content.value,
      content.createdIndex,
      this.readViews.epoch,
    );
    this.setMetadata(node, content);
    return node;
  }

  setMetadata(node: TreeNode, content: NodeContent): void {
    node.createdIndex = content.createdIndex;
    node.modifiedIndex = content.modifiedIndex;
    this.setExpiration(node, content.expiration);
  }

  /** Replaces a file with a new file or directory of the same name. */
  replace(node: TreeNode, value: string | undefined, index: number): void {
    this.readViews.saveContent(node);
    node.value = value;
    if (value === undefined) node.children = new Map<string, TreeNode>();
    node.createdIndex = index;
    node.modifiedIndex = index;
    if (node.ttl !== undefined) this.ttlHeap.reorder(node.ttl);
  }

  write(node: TreeNode, value: string, index: number): void {
    this.readViews.saveContent(node);
    node.value = value;
    node.modifiedIndex = index;
  }

  /** An undefined `expiration` makes the node permanent. */
  setExpiration(node: TreeNode, expiration: number | undefined): void {
    if (expiration === undefined && node.ttl === undefined) return;
    this.readViews.saveContent(node);
    if (expiration === undefined) {
      if (node.ttl !== undefined) this.ttlHeap.remove(node.ttl);
      node.ttl = undefined;
    } else if (node.ttl === undefined) {
      node.ttl = this.ttlHeap.add(node, expiration);
    } else {
      node.ttl.expiration = expiration;
      this.ttlHeap.reorder(node.ttl);
    }
  }

  /** Returns the node that expires first, skipping removed nodes. */
  nextToExpire(): TreeNode | undefined {
    for (;;) {
      const entry = this.ttlHeap.peek();
      if (entry === undefined || this.#pendingCleanups.length === 0) return entry?.node;
      if (this.#isAttached(entry.node)) return entry.node;
      this.ttlHeap.remove(entry);
    }
  }

  /**
   * Removes a node and its subtree. Detached nodes are never modified again. For a nonempty
   * directory, returns the names that were below it.
   */
  detach(node: TreeNode): RemovedNames | undefined {
    this.readViews.saveRemoved(node);
    node.parent?.children?.delete(node.name);
    if (node.ttl !== undefined) this.ttlHeap.remove(node.ttl);
    if (node.children === undefined || node.children.size === 0) return undefined;
    const names = RemovedNames.fromDirectory(node, (descendant) => {
      if (descendant.ttl !== undefined && descendant.ttl.heapIndex >= 0)
        this.ttlHeap.remove(descendant.ttl);
      this.readViews.countRemovedDescendant(descendant);
    });
    if (!names.step(nodesPerStep)) this.#pendingCleanups.push(names);
    return names;
  }

  /** Does one step of the deferred cleanup after large removals. Returns true if none is left. */
  cleanUpStep(): boolean {
    if (this.#pendingCleanups[0]?.step(nodesPerStep) === true) this.#pendingCleanups.shift();
    return this.#pendingCleanups.length === 0;
  }

  #isAttached(node: TreeNode): boolean {
    let current = node;
    for (; current.parent !== undefined; current = current.parent) {
      if (current.parent.children?.get(current.name) !== current) return false;
    }
    return current === this.root;
  }

  #attach(
    parent: TreeNode,
    name: string,
    value: string | undefined,
    index: number,
    epoch: number,
  ): TreeNode {
    const node = new TreeNode(name, parent, value, index, epoch);
    parent.children?.set(name, node);
    return node;
  }
}
