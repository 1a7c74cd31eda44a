// A fast, line-by-line parser for the YAML subset that almost all cloud-configs use: block maps and
// lists, values on the same line as their key, and literal block scalars ("|"). Any other input,
// including all invalid input, falls back to the YAML library.
//
// The goal is to check a 64 KiB file within 150 ms, including startup. That takes 110 to 120 ms of
// CPU time with this parser, but 150 to 270 ms with the library. The library would also add 15 ms
// to a boot with a small file. `node bench/cloudinit.js` measures this.
import { limits } from './limits.js';
import { resolvePlainScalar, createScalarNode } from './scalars.js';
import { splitLinesCached } from './text-lines.js';
import { toKeyName } from './tree-node.js';
import type { KeyName, MapEntry, MapNode, ListNode, Position, TreeNode } from './tree-node.js';

/** Parses the text into a tree. Returns undefined if it uses YAML features outside the supported subset. */
export function tryParseSimpleYaml(text: string): TreeNode | undefined {
  // A byte order mark, CR line endings and a final line of only whitespace have special rules, so
  // leave them to the library.
  if (/^\ufeff|\r|\n[^\S\n]+$/.test(text)) return undefined;
  try {
    return new SimpleYamlParser(text).read();
  } catch (error) {
    if (error instanceof UnsupportedSyntaxError) return undefined;
    throw error;
  }
}

class UnsupportedSyntaxError extends Error {}

/**
 * The nesting limit of this parser. It is far below `limits.depth`, so that input that is too deep
 * always falls back to the YAML library, which reports the error.
 */
const depthMax = limits.depth / 2;

const keyPattern = /^([\w/][\w./-]{0,200}) *$/;
const commentPattern = /#.*$/y;
const quotedScalarPattern = /(?:'([^'\t]*(?:''[^'\t]*)*)'|"([^"\\\t]*)") *(?:(?<= )#.*)?$/y;
const blockHeaderPattern = /\|([-+]?) *(?:(?<= )#.*)?$/y;
/**
 * Matches text that this parser cannot treat as a plain unquoted value, because it starts with or
 * contains YAML syntax.
 */
const specialScalarPattern = /^(?:[?:,[\]{}#&*!|>'"%@`]|-(?: |$))|: |:$|\t/;

class SimpleYamlParser {
  readonly #lines: readonly string[];
  /** The number of lines. Text after the last newline counts as a line unless it is empty. */
  readonly #lineCount: number;
  #lineIndex = -1;
  #lineText = '';
  /** The column at which the content of the current line starts. */
  #column = 0;
  #nodeCount = 0;
  #depth = 0;
  /** Caches parsed keys by their source text, because a file repeats the same few keys many times. */
  readonly #keyCache = new Map<string, KeyName>();

  constructor(text: string) {
    this.#lines = splitLinesCached(text);
    this.#lineCount = this.#lines.length - (text.endsWith('\n') ? 1 : 0);
  }

  read(): TreeNode {
    this.#nextLine();
    if (this.#lines[this.#lineIndex] === '---') this.#nextLine();
    const root = this.#readCollection(this.#column);
    if (this.#lineIndex < this.#lineCount) throw new UnsupportedSyntaxError();
    return root;
  }

  /** Advances to the next line that is not blank or a comment. At the end of the text, `#column` is -1. */
  #nextLine(): void {
    for (this.#lineIndex += 1; this.#lineIndex < this.#lineCount; this.#lineIndex += 1) {
      this.#lineText = this.#lines[this.#lineIndex] ?? '';
      this.#column = skipSpaces(this.#lineText, 0);
      if (this.#column < this.#lineText.length && this.#lineText[this.#column] !== '#') return;
    }
    this.#lineText = '';
    this.#column = -1;
  }

  #readCollection(column: number): MapNode | ListNode {
    this.#depth += 1;
    if (this.#depth > depthMax) throw new UnsupportedSyntaxError();
    const node = this.#isListItem(column) ? this.#readList(column) : this.#readMap(column);
    this.#depth -= 1;
    this.#countNode();
    return node;
  }

  #readMap(column: number): MapNode {
    const position = this.#positionAt(column);
    const entries: MapEntry[] = [];
    do {
      const colon = this.#lineText.indexOf(':', column);
      const name = this.#parseKey(colon, column);
      if (name === undefined) throw new UnsupportedSyntaxError();
      const keyPosition = entries.length === 0 ? position : this.#positionAt(column);
      this.#countNode();
      const value = this.#readValue(skipSpaces(this.#lineText, colon + 1), column, true);
      entries.push({ key: name.key, rawKey: name.rawKey, keyPosition, value });
    } while (this.#column === column);
    if (this.#column > column) throw new UnsupportedSyntaxError();
    return { kind: 'map', entries, position };
  }

  #readList(column: number): ListNode {
    const position = this.#positionAt(column);
    const items: TreeNode[] = [];
    do {
      // End the list at a line without a hyphen. A list may have the same indentation as its parent map's
      // keys, so that line may be the map's next key.
      if (!this.#isListItem(column)) break;
      items.push(this.#readValue(skipSpaces(this.#lineText, column + 1), column, false));
    } while (this.#column === column);
    if (this.#column > column) throw new UnsupportedSyntaxError();
    return { kind: 'list', items, position };
  }

  /**
   * Reads the value that starts at `column`, and advances to the line after it. `parentColumn` is
   * the column of the key or list hyphen that owns the value.
   */
  #readValue(column: number, parentColumn: number, isMapValue: boolean): TreeNode {
    const firstChar = this.#lineText[column];
    if (
      firstChar === undefined ||
      (firstChar === '#' && this.#match(commentPattern, column) !== undefined)
    ) {
      const position = this.#positionAt(column);
      this.#nextLine();
      const isIndented = this.#column > parentColumn;
      // A list may have the same indentation as its key.
      const isUnindentedList =
        isMapValue && this.#column === parentColumn && this.#isListItem(parentColumn);
      if (isIndented || isUnindentedList) return this.#readCollection(this.#column);
      this.#countNode();
      return { kind: 'null', position };
    }
    const isKey = (): boolean =>
      this.#parseKey(this.#lineText.indexOf(':', column), column) !== undefined;
    if (!isMapValue && (this.#isListItem(column) || isKey())) return this.#readCollection(column);
    this.#countNode();
    return this.#readScalar(column, parentColumn);
  }

  #readScalar(column: number, parentColumn: number): TreeNode {
    const position = this.#positionAt(column);
    const line = this.#lineText;
    const firstChar = line[column];
    const header = firstChar === '|' ? this.#match(blockHeaderPattern, column) : undefined;
    if (header !== undefined) {
      const value = this.#readBlockScalar(parentColumn, header[1] ?? '');
      return createScalarNode({ type: 'string', value }, value, position);
    }
    const quotedMatch =
      firstChar === "'" || firstChar === '"' ? this.#match(quotedScalarPattern, column) : undefined;
    this.#nextLine();
    if (quotedMatch !== undefined) {
      const value = quotedMatch[2] ?? (quotedMatch[1] ?? '').replaceAll("''", "'");
      return createScalarNode({ type: 'string', value }, value, position);
    }
    const commentStart = line.indexOf(' #', column);
    let end = commentStart < 0 ? line.length : commentStart;
    while (line[end - 1] === ' ') end -= 1;
    const text = line.slice(column, end);
    if (specialScalarPattern.test(text)) throw new UnsupportedSyntaxError();
    return createScalarNode(resolvePlainScalar(text), text, position);
  }

  /**
   * Reads a multi-line "|" value. It continues while lines are indented at least as far as its
   * first non-blank line.
   */
  #readBlockScalar(parentColumn: number, chomp: string): string {
    const startLine = this.#lineIndex + 1;
    let firstContentLine = startLine;
    while (/^ *$/.test(this.#lines[firstContentLine] ?? '-')) firstContentLine += 1;
    const indentation = skipSpaces(this.#lines[firstContentLine] ?? '', 0);
    const margin = ' '.repeat(indentation);
    if (indentation <= parentColumn) throw new UnsupportedSyntaxError();
    const lines: string[] = [];
    for (this.#lineIndex = startLine; this.#lineIndex < this.#lineCount; this.#lineIndex += 1) {
      const line = this.#lines[this.#lineIndex] ?? '';
      if (!line.startsWith(margin) && skipSpaces(line, 0) < line.length) break;
      // Fall back to the YAML library if a leading blank line has more spaces than the first content line,
      // because that is a YAML error.
      if (this.#lineIndex < firstContentLine && line.length > indentation)
        throw new UnsupportedSyntaxError();
      lines.push(line.slice(indentation));
    }
    const isAtEndOfFile = this.#lineIndex === this.#lines.length;
    this.#lineIndex -= 1;
    this.#nextLine();
    if (chomp !== '+') while (lines.at(-1) === '') lines.pop();
    return lines.join('\n') + (chomp === '-' || isAtEndOfFile ? '' : '\n');
  }

  #isListItem(column: number): boolean {
    return this.#lineText[column] === '-' && isSpaceOrEnd(this.#lineText, column + 1);
  }

  /** Parses the text between `column` and `colon` as a key. Returns undefined if it is not one. */
  #parseKey(colon: number, column: number): KeyName | undefined {
    if (colon < 0 || !isSpaceOrEnd(this.#lineText, colon + 1)) return undefined;
    const keyText = this.#lineText.slice(column, colon);
    const cached = this.#keyCache.get(keyText);
    if (cached !== undefined) return cached;
    const name = keyPattern.exec(keyText)?.[1];
    if (name === undefined) return undefined;
    const parsedKey = toKeyName(
      createScalarNode(resolvePlainScalar(name), name, this.#positionAt(column)),
    );
    this.#keyCache.set(keyText, parsedKey);
    return parsedKey;
  }

  #match(pattern: RegExp, column: number): RegExpExecArray | undefined {
    pattern.lastIndex = column;
    return pattern.exec(this.#lineText) ?? undefined;
  }

  #positionAt(column: number): Position {
    return { line: this.#lineIndex + 1, column: column + 1 };
  }

  #countNode(): void {
    this.#nodeCount += 1;
    if (this.#nodeCount > limits.nodes) throw new UnsupportedSyntaxError();
  }
}

function skipSpaces(line: string, column: number): number {
  let index = column;
  while (line[index] === ' ') index += 1;
  return index;
}

function isSpaceOrEnd(line: string, column: number): boolean {
  return column === line.length || line[column] === ' ';
}
