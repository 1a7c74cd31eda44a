// Reproduces the line numbers in the original coreos-cloudinit's report. The original does not get
// positions from its parser. It searches the text for something that looks like the key or list
// item, and reports line 0 if the search fails.
import { splitLinesCached } from '../../read/text-lines.js';

/**
 * One step of a path: a key as written in the source, or a list index. Undefined if the source has
 * no text to search for.
 */
export type PathSegment = string | number | undefined;

/** The path to a node, as a linked list from the node to the root. */
export type Path = {
  readonly segment: PathSegment;
  readonly parent: Path | undefined;
  /** Caches the line of this node, because the search for each descendant starts there. */
  referenceLine: number | undefined;
};

/** Finds the line number of a YAML node by searching the text, as coreos-cloudinit 1.9.3 does. */
export class LegacyLineFinder {
  /**
   * Maps each key to the 1-based numbers of the lines that define it, in ascending order. A key is
   * the text before a line's first colon.
   */
  readonly #linesByKey = new Map<string, number[]>();
  readonly #listItemLines: number[] = [];

  constructor(text: string) {
    let lineNumber = 0;
    for (const line of splitLinesCached(text)) {
      lineNumber += 1;
      let start = 0;
      while (line[start] === ' ') start += 1;
      if (line[start] === '-') {
        this.#listItemLines.push(lineNumber);
        start += line[start + 1] === ' ' ? 2 : 1;
      }
      const colon = line.indexOf(':', start);
      if (colon < 0) continue;
      const key = line.slice(start, colon);
      const keyLines = this.#linesByKey.get(key);
      if (keyLines === undefined) this.#linesByKey.set(key, [lineNumber]);
      else keyLines.push(lineNumber);
    }
  }

  /** Returns the 1-based line of the node at `path`, or 0 if the search fails. */
  lineOf(path: Path): number {
    path.referenceLine ??= this.#find(path);
    return path.referenceLine;
  }

  #find({ segment, parent }: Path): number {
    const startLine = parent === undefined ? 1 : this.lineOf(parent);
    if (startLine === 0 || segment === undefined) return 0;
    if (typeof segment === 'string') {
      const lines = this.#linesByKey.get(segment) ?? [];
      return lines[lowerBound(lines, startLine)] ?? 0;
    }
    return this.#listItemLines[lowerBound(this.#listItemLines, startLine) + segment] ?? 0;
  }
}

/** Binary search for the index of the first entry in the sorted `lines` that is at least `startLine`. */
function lowerBound(lines: readonly number[], startLine: number): number {
  let low = 0;
  let high = lines.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((lines[middle] ?? 0) < startLine) low = middle + 1;
    else high = middle;
  }
  return low;
}
