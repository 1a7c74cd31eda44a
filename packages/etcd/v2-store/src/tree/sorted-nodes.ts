// Iterates over a directory's nodes in name order, in small steps regardless of the directory's
// size. This is a merge sort: it sorts fixed-size slices (runs) one at a time, then merges them as
// nodes are read.
import type { TreeNode } from './node.js';
import { compareNames } from './path.js';

type Run = { readonly nodes: readonly TreeNode[]; position: number };

/** A run of this length sorts in a fraction of a millisecond. */
const runLength = 1_000;

export class SortedNodes {
  readonly #nodes: readonly TreeNode[];
  #sortedCount = 0;
  /** A min-heap of runs, ordered by each run's next name. */
  readonly #runs: Run[] = [];

  constructor(nodes: readonly TreeNode[]) {
    this.#nodes = nodes;
  }

  /**
   * Returns the next node in name order, or undefined at the end. The first calls each sort one
   * run, and return the approximate number of comparisons instead of a node.
   */
  next(): TreeNode | number | undefined {
    if (this.#sortedCount < this.#nodes.length) {
      const nodes = this.#nodes.slice(this.#sortedCount, this.#sortedCount + runLength);
      this.#sortedCount += nodes.length;
      this.#runs.push({ nodes: nodes.sort((a, b) => compareNames(a.name, b.name)), position: 0 });
      // After the last run, build the heap of runs by sorting them. A sorted array is a valid heap.
      if (this.#sortedCount === this.#nodes.length) this.#runs.sort(compareRuns);
      return nodes.length * Math.ceil(Math.log2(nodes.length + 1));
    }
    const [run] = this.#runs;
    const node = run?.nodes[run.position];
    if (run === undefined || node === undefined) return undefined;
    run.position += 1;
    if (run.position === run.nodes.length) {
      const last = this.#runs.pop();
      if (last !== undefined && last !== run) this.#runs[0] = last;
    }
    this.#siftDown();
    return node;
  }

  #siftDown(): void {
    const runs = this.#runs;
    for (let index = 0; ;) {
      const run = runs[index];
      const left = runs[2 * index + 1];
      const right = runs[2 * index + 2];
      if (run === undefined || left === undefined) return;
      const isRight = right !== undefined && compareRuns(right, left) < 0;
      const smaller = isRight ? right : left;
      if (compareRuns(run, smaller) <= 0) return;
      runs[index] = smaller;
      index = 2 * index + (isRight ? 2 : 1);
      runs[index] = run;
    }
  }
}

function compareRuns(left: Run, right: Run): number {
  return compareNames(
    left.nodes[left.position]?.name ?? '',
    right.nodes[right.position]?.name ?? '',
  );
}
