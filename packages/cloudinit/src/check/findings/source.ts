// Gives access to the lines of the user-data, and locates substrings of values in them.
import { splitLinesCached } from '../../read/text-lines.js';
import type { Position } from '../../read/tree-node.js';

type Positioned = { readonly position: Position };

/**
 * A range of text on one line. `endColumn` is exclusive. If it is absent, the span covers the word
 * that starts at the position.
 */
export type Span = Position & { readonly endColumn?: number };

export class SourceText {
  readonly text: string;
  readonly #lines: readonly string[];

  constructor(text: string) {
    this.text = text;
    this.#lines = splitLinesCached(text);
  }

  /** Returns the line with this 1-based number. */
  line(lineNumber: number): string {
    return this.#lines[lineNumber - 1] ?? '';
  }

  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Locates `substring` on the first line of a value. Falls back to the start of the value. */
  locate({ position }: Positioned, substring: string): Span {
    return this.#find(position, position.column - 1, substring) ?? position;
  }

  /**
   * Locates `substring` on the given line (1-based) of a multi-line `|` value. Other YAML string
   * styles do not keep their source lines, so for them it returns the start of the value.
   */
  locateInBlock({ position }: Positioned, line: number, substring: string): Span {
    if (!this.line(position.line).startsWith('|', position.column - 1)) return position;
    const lineStart = { line: position.line + line, column: 1 };
    const indent = /^\s*/.exec(this.line(lineStart.line))?.[0].length ?? 0;
    const span = substring === '' ? undefined : this.#find(lineStart, indent, substring);
    return span ?? { ...lineStart, column: indent + 1 };
  }

  #find({ line }: Position, from: number, substring: string): Span | undefined {
    const start = this.line(line).indexOf(substring, from);
    if (start < 0) return undefined;
    return { line, column: start + 1, endColumn: start + 1 + substring.length };
  }
}
