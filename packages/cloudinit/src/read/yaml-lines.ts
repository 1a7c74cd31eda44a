// Inspects the lines around a YAML syntax error, to find its context and the line where libyaml
// would detect it.
import type { Position } from './tree-node.js';

const keyColonPattern = /:(?=\s|$)/;

export class YamlLineScanner {
  readonly #lines: readonly string[];

  constructor(text: string) {
    this.#lines = text.split(/\r?\n/);
  }

  /** Returns the text of the line with this 1-based number. */
  lineText(line: number): string {
    return this.#lines[line - 1] ?? '';
  }

  textFrom({ line, column }: Position): string {
    return this.lineText(line).slice(column - 1);
  }

  /**
   * If `position` is on a blank or comment line, returns the start of the next line with content.
   * Otherwise returns `position`.
   */
  skipBlankLines(position: Position): Position {
    let { line } = position;
    while (line < this.#lines.length && this.#isBlank(line)) line += 1;
    return line === position.line || this.#isBlank(line) ? position : { line, column: 1 };
  }

  /** Returns the key at the start of a line, after any list hyphens, or undefined if there is none. */
  leadingKey(line: number): string | undefined {
    return /^[\s-]*([^\s#-][^:]*):(?=\s|$)/.exec(this.lineText(line))?.[1]?.trimEnd();
  }

  /** Returns the column where a line's content starts, after any list hyphens. */
  contentColumn(line: number): number {
    return (/^\s*(?:- +)*/.exec(this.lineText(line))?.[0] ?? '').length + 1;
  }

  /** Returns the nearest preceding line whose content starts at or before `column`, or 0 if there is none. */
  findLineAbove({ line, column }: Position): number {
    for (let previous = line - 1; previous > 0; previous -= 1) {
      if (!this.#isBlank(previous) && this.contentColumn(previous) <= column) return previous;
    }
    return 0;
  }

  /**
   * Returns the first line at or after `position` that has a key's colon. After a "mapping values"
   * error, that is the line of the misplaced key.
   */
  findColonLine(position: Position): number {
    if (keyColonPattern.test(this.textFrom(position))) return position.line;
    for (let line = position.line + 1; line <= this.#lines.length; line += 1) {
      if (!this.#isBlank(line) && keyColonPattern.test(this.lineText(line))) return line;
    }
    return position.line;
  }

  /**
   * Returns the first line after the unquoted value at `position`. Such a value continues over
   * lines that are indented further and have no colon.
   */
  findLineAfterScalar(position: Position): number {
    for (let line = position.line + 1; line <= this.#lines.length; line += 1) {
      if (this.#isBlank(line)) continue;
      if (this.contentColumn(line) <= position.column || keyColonPattern.test(this.lineText(line)))
        return line;
    }
    return this.endLine;
  }

  /**
   * For a quote that is not closed on its own line, returns the next line with the same quote
   * character, or undefined if there is none.
   */
  findClosingQuoteLine({ line, column }: Position): number | undefined {
    const prefix = this.lineText(line).slice(0, column);
    const quote = prefix.lastIndexOf('"') > prefix.lastIndexOf("'") ? '"' : "'";
    const index = this.#lines.findIndex((text, i) => i >= line && text.includes(quote));
    return index < 0 ? undefined : index + 1;
  }

  /** Returns the first line, up to `lastLine`, whose value opens a quote without closing it. */
  findUnclosedQuoteLine(lastLine: number): number | undefined {
    const unclosedQuotePattern = /(?:^|[:-] +)(?:"(?:\\.|[^"\\])*|'[^']*)$/;
    const index = this.#lines.findIndex(
      (text, i) => i < lastLine && unclosedQuotePattern.test(text),
    );
    return index < 0 ? undefined : index + 1;
  }

  /** Whether the previous non-blank line ends in an unquoted value, which could continue on `line`. */
  followsPlainScalar(line: number): boolean {
    let previous = line - 1;
    while (previous > 0 && this.#isBlank(previous)) previous -= 1;
    return previous > 0 && !/(:|[:-] +(["'[{|>&*!].*)?)$/.test(this.lineText(previous));
  }

  /**
   * Whether the line's indentation falls between two valid columns of the preceding list: to the
   * right of its hyphens, but to the left of its items' content.
   */
  isMisalignedInList(line: number): boolean {
    const column = this.contentColumn(line);
    if (/^\s*- /.test(this.lineText(line))) return false;
    for (let previous = line - 1; previous > 0; previous -= 1) {
      const hyphenIndex = /^(\s*)- /.exec(this.lineText(previous))?.[1]?.length ?? Infinity;
      if (this.#isBlank(previous) || this.contentColumn(previous) <= column) return false;
      if (hyphenIndex + 1 < column) return true;
    }
    return false;
  }

  /** The number of the line after the last one. */
  get endLine(): number {
    return this.#lines.length + (this.#lines.at(-1) === '' ? 0 : 1);
  }

  #isBlank(line: number): boolean {
    return /^\s*(#|$)/.test(this.lineText(line));
  }
}
