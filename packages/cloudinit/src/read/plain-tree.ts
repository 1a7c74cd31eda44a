// A fast, line-by-line parser for the YAML subset that almost all cloud-configs use: block maps and
// lists, values on the same line as their key, and literal block scalars ("|"). Any other input,
// including all invalid input, falls back to the YAML library.
//
// The library alone would miss the goal of checking a 64 KiB file within 150 ms, including startup.
// It needs 150 to 270 ms of CPU time, and this parser 110 to 120 ms. A boot with a small file would
// also take 15 ms longer. `node bench/cloudinit.js` measures this.
import { limits } from './limits.js';
import { plainScalar, scalarNode } from './scalars.js';
import { textLines } from './text-lines.js';
import { keyName } from './tree-node.js';
import type { KeyName, MapEntry, MapNode, ListNode, Position, TreeNode } from './tree-node.js';

/** Returns undefined if the text uses YAML outside the supported subset. */
export function readPlainTree(text: string): TreeNode | undefined {
  // A byte order mark, CR line endings and a final line of only whitespace have special rules, so
  // leave them to the library.
  if (/^\ufeff|\r|\n[^\S\n]+$/.test(text)) return undefined;
  try {
    return new PlainReader(text).read();
  } catch (error) {
    if (error instanceof OtherForm) return undefined;
    throw error;
  }
}

class OtherForm extends Error {}

/** Far below `limits.depth`, so that only the library reports excessive nesting. */
const depthMax = limits.depth / 2;

const key = /^([\w/][\w./-]{0,200}) *$/;
const comment = /#.*$/y;
const quoted = /(?:'([^'\t]*(?:''[^'\t]*)*)'|"([^"\\\t]*)") *(?:(?<= )#.*)?$/y;
const block = /\|([-+]?) *(?:(?<= )#.*)?$/y;
/** Matches unquoted values that start with or contain YAML syntax, and so have another meaning or need quotes. */
const special = /^(?:[?:,[\]{}#&*!|>'"%@`]|-(?: |$))|: |:$|\t/;

class PlainReader {
  readonly #lines: readonly string[];
  /** The number of lines. Text after the last newline counts as a line unless it is empty. */
  readonly #end: number;
  /** The current line: its 0-based index, its text, and the column where its content starts. */
  #line = -1;
  #text = '';
  #column = 0;
  #nodes = 0;
  #depth = 0;
  /** Caches parsed keys by their source text, because a file repeats the same few keys many times. */
  readonly #keys = new Map<string, KeyName>();

  constructor(text: string) {
    this.#lines = textLines(text);
    this.#end = this.#lines.length - (text.endsWith('\n') ? 1 : 0);
  }

  read(): TreeNode {
    this.#next();
    if (this.#lines[this.#line] === '---') this.#next();
    const root = this.#collection(this.#column);
    if (this.#line < this.#end) throw new OtherForm();
    return root;
  }

  /** Advances to the next line that is not blank or a comment. At the end of the text, `#column` is -1. */
  #next(): void {
    for (this.#line += 1; this.#line < this.#end; this.#line += 1) {
      this.#text = this.#lines[this.#line] ?? '';
      this.#column = behindBlanks(this.#text, 0);
      if (this.#column < this.#text.length && this.#text[this.#column] !== '#') return;
    }
    this.#text = '';
    this.#column = -1;
  }

  #collection(column: number): MapNode | ListNode {
    this.#depth += 1;
    if (this.#depth > depthMax) throw new OtherForm();
    const node = this.#isItem(column) ? this.#list(column) : this.#map(column);
    this.#depth -= 1;
    this.#count();
    return node;
  }

  #map(column: number): MapNode {
    const at = this.#place(column);
    const entries: MapEntry[] = [];
    do {
      const colon = this.#text.indexOf(':', column);
      const name = this.#keyBefore(colon, column);
      if (name === undefined) throw new OtherForm();
      const keyAt = entries.length === 0 ? at : this.#place(column);
      this.#count();
      const value = this.#value(behindBlanks(this.#text, colon + 1), column, true);
      entries.push({ key: name.key, written: name.written, keyAt, value });
    } while (this.#column === column);
    if (this.#column > column) throw new OtherForm();
    return { kind: 'map', entries, at };
  }

  #list(column: number): ListNode {
    const at = this.#place(column);
    const items: TreeNode[] = [];
    do {
      // If the list is not indented relative to its parent map, this line is the map's next key.
      if (!this.#isItem(column)) break;
      items.push(this.#value(behindBlanks(this.#text, column + 1), column, false));
    } while (this.#column === column);
    if (this.#column > column) throw new OtherForm();
    return { kind: 'list', items, at };
  }

  /** Reads the value after a key or hyphen at `parentColumn`, and advances to the line after the value. */
  #value(column: number, parent: number, isOfKey: boolean): TreeNode {
    const begin = this.#text[column];
    if (begin === undefined || (begin === '#' && this.#match(comment, column) !== undefined)) {
      const at = this.#place(column);
      this.#next();
      const isBelow = this.#column > parent;
      // A list may have the same indentation as its key.
      const isBeside = isOfKey && this.#column === parent && this.#isItem(parent);
      if (isBelow || isBeside) return this.#collection(this.#column);
      this.#count();
      return { kind: 'null', at };
    }
    const isKey = (): boolean =>
      this.#keyBefore(this.#text.indexOf(':', column), column) !== undefined;
    if (!isOfKey && (this.#isItem(column) || isKey())) return this.#collection(column);
    this.#count();
    return this.#scalar(column, parent);
  }

  #scalar(column: number, parent: number): TreeNode {
    const at = this.#place(column);
    const line = this.#text;
    const begin = line[column];
    const header = begin === '|' ? this.#match(block, column) : undefined;
    if (header !== undefined) {
      const value = this.#block(parent, header[1] ?? '');
      return scalarNode({ type: 'string', value }, value, at);
    }
    const between = begin === "'" || begin === '"' ? this.#match(quoted, column) : undefined;
    this.#next();
    if (between !== undefined) {
      const value = between[2] ?? (between[1] ?? '').replaceAll("''", "'");
      return scalarNode({ type: 'string', value }, value, at);
    }
    const behind = line.indexOf(' #', column);
    let end = behind < 0 ? line.length : behind;
    while (line[end - 1] === ' ') end -= 1;
    const text = line.slice(column, end);
    if (special.test(text)) throw new OtherForm();
    return scalarNode(plainScalar(text), text, at);
  }

  /** Reads a literal block scalar: all lines after the "|" that are indented at least as far as its first line. */
  #block(parent: number, chomp: string): string {
    const begin = this.#line + 1;
    let first = begin;
    while (/^ *$/.test(this.#lines[first] ?? '-')) first += 1;
    const indentation = behindBlanks(this.#lines[first] ?? '', 0);
    const margin = ' '.repeat(indentation);
    if (indentation <= parent) throw new OtherForm();
    const lines: string[] = [];
    for (this.#line = begin; this.#line < this.#end; this.#line += 1) {
      const line = this.#lines[this.#line] ?? '';
      if (!line.startsWith(margin) && behindBlanks(line, 0) < line.length) break;
      // A leading blank line with more spaces than the first content line is a YAML error.
      if (this.#line < first && line.length > indentation) throw new OtherForm();
      lines.push(line.slice(indentation));
    }
    const isEnd = this.#line === this.#lines.length;
    this.#line -= 1;
    this.#next();
    if (chomp !== '+') while (lines.at(-1) === '') lines.pop();
    return lines.join('\n') + (chomp === '-' || isEnd ? '' : '\n');
  }

  /** Whether a list item's hyphen is at `column`. */
  #isItem(column: number): boolean {
    return this.#text[column] === '-' && isBlankOrEnd(this.#text, column + 1);
  }

  /** Parses the text between `column` and `colon` as a key. Returns undefined if it is not one. */
  #keyBefore(colon: number, column: number): KeyName | undefined {
    if (colon < 0 || !isBlankOrEnd(this.#text, colon + 1)) return undefined;
    const before = this.#text.slice(column, colon);
    const known = this.#keys.get(before);
    if (known !== undefined) return known;
    const name = key.exec(before)?.[1];
    if (name === undefined) return undefined;
    const found = keyName(scalarNode(plainScalar(name), name, this.#place(column)));
    this.#keys.set(before, found);
    return found;
  }

  #match(pattern: RegExp, column: number): RegExpExecArray | undefined {
    pattern.lastIndex = column;
    return pattern.exec(this.#text) ?? undefined;
  }

  #place(column: number): Position {
    return { line: this.#line + 1, column: column + 1 };
  }

  #count(): void {
    this.#nodes += 1;
    if (this.#nodes > limits.nodes) throw new OtherForm();
  }
}

/** Returns the index of the first non-space character at or after `column`. */
function behindBlanks(line: string, column: number): number {
  let behind = column;
  while (line[behind] === ' ') behind += 1;
  return behind;
}

function isBlankOrEnd(line: string, column: number): boolean {
  return column === line.length || line[column] === ' ';
}
