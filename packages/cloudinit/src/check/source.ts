// Gives access to the lines of the user-data, and locates substrings of values in them.
import { textLines } from '../read/text-lines.js';
import type { Position } from '../read/tree-node.js';

/** A tree node, or anything else that has a source position. */
type Placed = { readonly at: Position };

/** `endColumn` is exclusive. If it is absent, the span covers the word that starts at this position. */
export type Span = Position & { readonly endColumn?: number };

export class Source {
  readonly text: string;
  readonly #lines: readonly string[];

  constructor(text: string) {
    this.text = text;
    this.#lines = textLines(text);
  }

  /** Returns the line with this 1-based number. */
  line(number: number): string {
    return this.#lines[number - 1] ?? '';
  }

  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Locates `substring` on the first line of a value. Falls back to the start of the value. */
  partOf({ at }: Placed, part: string): Span {
    return this.#find(at, at.column - 1, part) ?? at;
  }

  /**
   * Locates `substring` on line `line` of a literal block scalar (`|`). For other scalar styles,
   * whose lines do not map to source lines, returns the start of the value.
   */
  inBlock({ at }: Placed, line: number, part: string): Span {
    if (!this.line(at.line).startsWith('|', at.column - 1)) return at;
    const place = { line: at.line + line, column: 1 };
    const indent = /^\s*/.exec(this.line(place.line))?.[0].length ?? 0;
    const found = part === '' ? undefined : this.#find(place, indent, part);
    return found ?? { ...place, column: indent + 1 };
  }

  #find({ line }: Position, from: number, part: string): Span | undefined {
    const start = this.line(line).indexOf(part, from);
    if (start < 0) return undefined;
    return { line, column: start + 1, endColumn: start + 1 + part.length };
  }
}
