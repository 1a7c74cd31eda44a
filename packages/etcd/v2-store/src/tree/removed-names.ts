// The names below a removed directory. The event history needs them to tell whether a past removal
// matches a watch on one of the descendants.
// The removal itself takes constant time, because the subtree is left intact and walked
// incrementally afterward (see `Tree.tidy`). The walk calls `onRemoved` for each node, then
// releases the subtree.
import type { TreeNode } from './node.js';

export class RemovedNames {
  /** The removed directory. Undefined once the walk has finished. */
  #root: TreeNode | undefined;
  readonly #stack: Iterator<TreeNode>[] = [];
  readonly #onRemoved: (node: TreeNode) => void;
  #packed = '';

  private constructor(root: TreeNode | undefined, onRemoved: (node: TreeNode) => void) {
    this.#root = root;
    this.#onRemoved = onRemoved;
    if (root?.children !== undefined) this.#stack.push(root.children.values());
  }

  static fromDirectory(root: TreeNode, onRemoved: (node: TreeNode) => void): RemovedNames {
    return new RemovedNames(root, onRemoved);
  }

  static fromPacked(packed: string): RemovedNames {
    const names = new RemovedNames(undefined, () => undefined);
    names.#packed = packed;
    return names;
  }

  /** Walks up to `nodesMax` more nodes. Returns true when the walk has finished. */
  step(nodesMax: number): boolean {
    if (this.#root === undefined) return true;
    const names: string[] = [];
    for (let remaining = nodesMax; remaining > 0; remaining -= 1) {
      const next = this.#stack.at(-1)?.next();
      if (next === undefined) break;
      if (next.done === true) {
        this.#stack.pop();
        names.push('');
        continue;
      }
      const node = next.value;
      this.#onRemoved(node);
      names.push(node.name);
      if (node.children === undefined) names.push('');
      else this.#stack.push(node.children.values());
    }
    if (names.length > 0) this.#packed += `${this.#packed === '' ? '' : '/'}${names.join('/')}`;
    if (this.#stack.length > 0) return false;
    this.#root = undefined;
    return true;
  }

  /**
   * Serializes the names in preorder, separated by slashes. An empty name follows each node's
   * descendants, and marks the end of that node. Unlike a list of paths, this format stays linear
   * in size however deep the tree is.
   */
  pack(): string {
    this.step(Infinity);
    return this.#packed;
  }

  /** True if the relative path existed below the directory. */
  includes(path: string): boolean {
    const segments = path.split('/');
    if (this.#root === undefined) return packedNamesInclude(this.#packed, segments);
    let current: TreeNode | undefined = this.#root;
    for (const name of segments) current = current?.children?.get(name);
    return current !== undefined;
  }
}

function packedNamesInclude(packed: string, segments: readonly string[]): boolean {
  // Most lookups miss, and a substring search rules them out quickly.
  if (!packed.includes(segments.at(-1) ?? '')) return false;
  let depth = 0;
  let matched = 0;
  for (let start = 0; start <= packed.length;) {
    const slash = packed.indexOf('/', start);
    const end = slash < 0 ? packed.length : slash;
    if (end === start) {
      depth -= 1;
      matched = Math.min(matched, depth);
    } else {
      const name = matched === depth ? segments[depth] : undefined;
      if (name?.length === end - start && packed.startsWith(name, start)) matched += 1;
      if (matched === segments.length) return true;
      depth += 1;
    }
    start = end + 1;
  }
  return false;
}
