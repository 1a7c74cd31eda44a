// The line numbers of the original's report. It does not ask its parser but searches the text for
// something that looks like the key or the list item; where it finds nothing it says 0.
import { textLines } from '../read/text-lines.js';

/** A key as written, or the index of an item; undefined where no text could match. */
export type PathPart = string | number | undefined;

/** A part, below those that it is in. */
export type Path = {
  readonly part: PathPart;
  readonly above: Path | undefined;
  /** Where it was found: all that it contains ask for it. */
  referenceLine: number | undefined;
};

/** Finds the places of nodes the way coreos-cloudinit 1.9.3 does. */
export class ReferenceLines {
  /** Lines, counted from 1 and rising, by what stands before their first colon. */
  readonly #keys = new Map<string, number[]>();
  readonly #hyphens: number[] = [];

  constructor(text: string) {
    let number = 0;
    for (const line of textLines(text)) {
      number += 1;
      let begin = 0;
      while (line[begin] === ' ') begin += 1;
      if (line[begin] === '-') {
        this.#hyphens.push(number);
        begin += line[begin + 1] === ' ' ? 2 : 1;
      }
      const colon = line.indexOf(':', begin);
      if (colon < 0) continue;
      const key = line.slice(begin, colon);
      const known = this.#keys.get(key);
      if (known === undefined) this.#keys.set(key, [number]);
      else known.push(number);
    }
  }

  /** The line of the node that a path leads to, counted from 1; 0 when the search fails. */
  lineOf(path: Path): number {
    path.referenceLine ??= this.#find(path);
    return path.referenceLine;
  }

  #find({ part, above }: Path): number {
    const from = above === undefined ? 1 : this.lineOf(above);
    if (from === 0 || part === undefined) return 0;
    if (typeof part === 'string') {
      const lines = this.#keys.get(part) ?? [];
      return lines[firstFrom(lines, from)] ?? 0;
    }
    return this.#hyphens[firstFrom(this.#hyphens, from) + part] ?? 0;
  }
}

/** The index of the first of these rising lines that is not before `startLine`. */
function firstFrom(lines: readonly number[], from: number): number {
  let low = 0;
  let high = lines.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((lines[middle] ?? 0) < from) low = middle + 1;
    else high = middle;
  }
  return low;
}
