// The tree of nodes and the only place that changes it. Open pictures are told of every change before it
// is made; nobody else may touch a node's fields. Rules of the commands are in writes.ts.
import { TreeNode, epochAlways } from './node.js';
import type { NodeContent } from './node.js';
import { childKey, ownCopy, segmentsOf } from './path.js';
import { Pictures } from './pictures.js';
import { RemovedNames } from './removed-names.js';
import { TtlHeap } from './ttl-heap.js';

/** A removed directory with more nodes is dealt with in steps of so many. */
const nodesPerStep = 1_000;
/** What open pictures may keep alive. */
const keptBytesMax = 256 * 1024 * 1024;

export class Tree {
  readonly root: TreeNode;
  /** Also has nodes that are gone, until `tidy` has come to them: see `soonest`. */
  readonly expiring = new TtlHeap();
  readonly pictures = new Pictures(keptBytesMax);
  readonly #permanent = new Set<TreeNode>();
  /** Those of removed directories that have more to do. */
  readonly #removed: RemovedNames[] = [];

  /** `namespaces` are directories that always exist and cannot be written themselves. */
  constructor(namespaces: readonly string[]) {
    this.root = new TreeNode('', undefined, undefined, 0, epochAlways);
    this.#permanent.add(this.root);
    for (const path of namespaces) {
      let at = this.root;
      for (const name of segmentsOf(path)) {
        at = at.children?.get(name) ?? this.#attach(at, name, undefined, 0, epochAlways);
        this.#permanent.add(at);
      }
    }
  }

  isReadOnly(node: TreeNode): boolean {
    return node.epoch === epochAlways && this.#permanent.has(node);
  }

  /** The node at a clean path, or undefined; `explainMissing` tells why. */
  find(path: string): TreeNode | undefined {
    if (path === '/') return this.root;
    let at: TreeNode | undefined = this.root;
    let from = 1;
    for (;;) {
      const slash = path.indexOf('/', from);
      if (slash < 0) return at.children?.get(path.slice(from));
      at = at.children?.get(path.slice(from, slash));
      if (at === undefined) return undefined;
      from = slash + 1;
    }
  }

  /** Why nothing is at `path`: a file is in the way, or this is the first missing part. */
  blockage(path: string): { readonly code: 100 | 104; readonly cause: string } {
    let at = this.root;
    let key = '/';
    for (const name of segmentsOf(path)) {
      if (at.children === undefined) return { code: 104, cause: key };
      key = childKey(key, name);
      const child = at.children.get(name);
      if (child === undefined) return { code: 100, cause: key };
      at = child;
    }
    return { code: 100, cause: path };
  }

  /** Makes what is missing of a directory's path; undefined when a file is in the way. */
  makeDirectories(path: string, index: number): TreeNode | undefined {
    const found = this.find(path);
    if (found !== undefined) return found.children === undefined ? undefined : found;
    if (this.blockage(path).code === 104) return undefined;
    let at = this.root;
    for (const name of segmentsOf(path)) {
      at = at.children?.get(name) ?? this.add(at, name, undefined, index);
    }
    return at;
  }

  /** Adds a node that is not there yet; a value of undefined makes a directory. */
  add(parent: TreeNode, name: string, value: string | undefined, index: number): TreeNode {
    return this.#attach(parent, ownCopy(name), value, index, this.pictures.epoch);
  }

  /** Puts in a node of a snapshot. Its name is no piece of a longer string. */
  load(parent: TreeNode, name: string, content: NodeContent): TreeNode {
    const node = this.#attach(
      parent,
      name,
      content.value,
      content.createdIndex,
      this.pictures.epoch,
    );
    this.fill(node, content);
    return node;
  }

  /** Gives a directory of a snapshot, made ahead for its children, what belongs to itself. */
  fill(node: TreeNode, content: NodeContent): void {
    node.createdIndex = content.createdIndex;
    node.modifiedIndex = content.modifiedIndex;
    this.setExpiration(node, content.expiration);
  }

  /** Turns a file into a new file, or a directory, of the same name. */
  replace(node: TreeNode, value: string | undefined, index: number): void {
    this.pictures.keepContent(node);
    node.value = value;
    if (value === undefined) node.children = new Map<string, TreeNode>();
    node.createdIndex = index;
    node.modifiedIndex = index;
    if (node.ttl !== undefined) this.expiring.reorder(node.ttl);
  }

  /** Writes a file's value; createdIndex stays. */
  write(node: TreeNode, value: string, index: number): void {
    this.pictures.keepContent(node);
    node.value = value;
    node.modifiedIndex = index;
  }

  /** Undefined makes the node permanent. */
  setExpiration(node: TreeNode, expiration: number | undefined): void {
    if (expiration === undefined && node.ttl === undefined) return;
    this.pictures.keepContent(node);
    if (expiration === undefined) {
      if (node.ttl !== undefined) this.expiring.remove(node.ttl);
      node.ttl = undefined;
    } else if (node.ttl === undefined) {
      node.ttl = this.expiring.add(node, expiration);
    } else {
      node.ttl.expiration = expiration;
      this.expiring.reorder(node.ttl);
    }
  }

  /** The node that expires first. */
  soonest(): TreeNode | undefined {
    for (;;) {
      const soonest = this.expiring.top();
      if (soonest === undefined || this.#removed.length === 0) return soonest?.node;
      if (this.#isThere(soonest.node)) return soonest.node;
      this.expiring.remove(soonest);
    }
  }

  /**
   * Takes a node and all below it out of the tree. The detached nodes are never changed again.
   * For a directory that was not empty, gives the names that vanished below it.
   */
  detach(node: TreeNode): RemovedNames | undefined {
    this.pictures.keepRemoved(node);
    node.parent?.children?.delete(node.name);
    if (node.ttl !== undefined) this.expiring.remove(node.ttl);
    if (node.children === undefined || node.children.size === 0) return undefined;
    const names = RemovedNames.below(node, (gone) => {
      if (gone.ttl !== undefined && gone.ttl.slot >= 0) this.expiring.remove(gone.ttl);
      this.pictures.keepBelow(gone);
    });
    if (!names.step(nodesPerStep)) this.#removed.push(names);
    return names;
  }

  /** Goes on with what large removals have left to do; true when that is nothing. */
  tidy(): boolean {
    if (this.#removed[0]?.step(nodesPerStep) === true) this.#removed.shift();
    return this.#removed.length === 0;
  }

  #isThere(node: TreeNode): boolean {
    let at = node;
    for (; at.parent !== undefined; at = at.parent) {
      if (at.parent.children?.get(at.name) !== at) return false;
    }
    return at === this.root;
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
