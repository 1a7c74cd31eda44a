// The names below a removed directory, which the event history needs to serve watches on them.
// Removal takes constant time, because the subtree is left intact and walked incrementally
// afterward. The walk reports each node as removed (see `Tree.tidy`), then releases the subtree.
import type { TreeNode } from './node.js';

export class RemovedNames {
  /** The removed directory. Undefined once the walk has finished. */
  #top: TreeNode | undefined;
  readonly #open: Iterator<TreeNode>[] = [];
  readonly #onGone: (node: TreeNode) => void;
  #packed = '';

  private constructor(top: TreeNode | undefined, onGone: (node: TreeNode) => void) {
    this.#top = top;
    this.#onGone = onGone;
    if (top?.children !== undefined) this.#open.push(top.children.values());
  }

  /** Collects the names below a directory that has been removed from its tree. */
  static below(top: TreeNode, onGone: (node: TreeNode) => void): RemovedNames {
    return new RemovedNames(top, onGone);
  }

  /** Restores the names from the result of `pack`. */
  static from(packed: string): RemovedNames {
    const names = new RemovedNames(undefined, () => undefined);
    names.#packed = packed;
    return names;
  }

  /** Walks up to `nodes` more nodes. Returns true when the walk has finished. */
  step(nodes: number): boolean {
    if (this.#top === undefined) return true;
    const names: string[] = [];
    for (let left = nodes; left > 0; left -= 1) {
      const next = this.#open.at(-1)?.next();
      if (next === undefined) break;
      if (next.done === true) {
        this.#open.pop();
        names.push('');
        continue;
      }
      const node = next.value;
      this.#onGone(node);
      names.push(node.name);
      if (node.children === undefined) names.push('');
      else this.#open.push(node.children.values());
    }
    if (names.length > 0) this.#packed += `${this.#packed === '' ? '' : '/'}${names.join('/')}`;
    if (this.#open.length > 0) return false;
    this.#top = undefined;
    return true;
  }

  /**
   * Serializes the subtree in preorder, separated by slashes. Each name is followed by its
   * descendants and then by an empty name. Unlike a list of paths, this stays linear in size
   * however deep the tree is.
   */
  packed(): string {
    this.step(Infinity);
    return this.#packed;
  }

  /** True if the relative path existed below the directory. */
  include(path: string): boolean {
    const wanted = path.split('/');
    if (this.#top === undefined) return packedNamesInclude(this.#packed, wanted);
    let at: TreeNode | undefined = this.#top;
    for (const name of wanted) at = at?.children?.get(name);
    return at !== undefined;
  }
}

function packedNamesInclude(packed: string, wanted: readonly string[]): boolean {
  // Most lookups miss, and a substring search rules them out quickly.
  if (!packed.includes(wanted.at(-1) ?? '')) return false;
  let depth = 0;
  let matched = 0;
  for (let from = 0; from <= packed.length;) {
    const slash = packed.indexOf('/', from);
    const end = slash < 0 ? packed.length : slash;
    if (end === from) {
      depth -= 1;
      matched = Math.min(matched, depth);
    } else {
      const name = matched === depth ? wanted[depth] : undefined;
      if (name?.length === end - from && packed.startsWith(name, from)) matched += 1;
      if (matched === wanted.length) return true;
      depth += 1;
    }
    from = end + 1;
  }
  return false;
}
