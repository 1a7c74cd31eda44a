// The tree of a YAML text in the form that nearly all cloud-configs have: blocks of maps and lists, a value
// on the line of its key, texts below a "|". It is read line by line. The YAML library reads all other texts,
// and all that are wrong. The library alone would not keep the promise that a file of 64 KiB is checked within
// 150 ms, start included: that takes it 150 to 270 ms of processor time, where this reader takes 110 to 120. A
// boot with a small file would take 15 ms more. `node bench/cloudinit.js` measures it.
import { limits } from './limits.js';
import { plainScalar, scalarNode } from './scalars.js';
import { textLines } from './text-lines.js';
import { keyName } from './tree-node.js';
import type { KeyName, MapEntry, MapNode, ListNode, Position, TreeNode } from './tree-node.js';

/** Undefined for a text that has anything else in it. */
export function readPlainTree(text: string): TreeNode | undefined {
  // A byte-order mark, the line ends of others, and a last line of blanks have rules of their own.
  if (/^\ufeff|\r|\n[^\S\n]+$/.test(text)) return undefined;
  try {
    return new PlainReader(text).read();
  } catch (error) {
    if (error instanceof OtherForm) return undefined;
    throw error;
  }
}

class OtherForm extends Error {}

/** Far less than the library reads, so that it alone judges what is too deep. */
const depthMax = limits.depth / 2;

const key = /^([\w/][\w./-]{0,200}) *$/;
const comment = /#.*$/y;
const quoted = /(?:'([^'\t]*(?:''[^'\t]*)*)'|"([^"\\\t]*)") *(?:(?<= )#.*)?$/y;
const block = /\|([-+]?) *(?:(?<= )#.*)?$/y;
/** The beginnings and parts of a value that mean something else, or need quotes. */
const special = /^(?:[?:,[\]{}#&*!|>'"%@`]|-(?: |$))|: |:$|\t/;

class PlainReader {
  readonly #lines: readonly string[];
  /** How many lines there are; what stands behind the last line end is one if it is not empty. */
  readonly #end: number;
  /** The line that is read, counted from 0, and where its text begins. */
  #line = -1;
  #text = '';
  #column = 0;
  #nodes = 0;
  #depth = 0;
  /** By what stands before a colon: a text has the same few keys over and over. */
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

  /** Goes to the next line with more than a comment; behind the last one, its column is -1. */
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
      // The next key of a map whose list stands as far left as its keys.
      if (!this.#isItem(column)) break;
      items.push(this.#value(behindBlanks(this.#text, column + 1), column, false));
    } while (this.#column === column);
    if (this.#column > column) throw new OtherForm();
    return { kind: 'list', items, at };
  }

  /** The value behind a key or a dash, which stands in `parentColumn`. Goes on to the line behind it. */
  #value(column: number, parent: number, isOfKey: boolean): TreeNode {
    const begin = this.#text[column];
    if (begin === undefined || (begin === '#' && this.#match(comment, column) !== undefined)) {
      const at = this.#place(column);
      this.#next();
      const isBelow = this.#column > parent;
      // A list may stand as far left as its key.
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

  /** The text below a "|": all lines that are indented as its first one. */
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
      // Blanks that stand out before the text are an error.
      if (this.#line < first && line.length > indentation) throw new OtherForm();
      lines.push(line.slice(indentation));
    }
    const isEnd = this.#line === this.#lines.length;
    this.#line -= 1;
    this.#next();
    if (chomp !== '+') while (lines.at(-1) === '') lines.pop();
    return lines.join('\n') + (chomp === '-' || isEnd ? '' : '\n');
  }

  /** A hyphen that begins an item of a list. */
  #isItem(column: number): boolean {
    return this.#text[column] === '-' && isBlankOrEnd(this.#text, column + 1);
  }

  /** The key that stands between a column and a colon; undefined where none does. */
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

/** The column of the first character from `column` on that is no blank. */
function behindBlanks(line: string, column: number): number {
  let behind = column;
  while (line[behind] === ' ') behind += 1;
  return behind;
}

function isBlankOrEnd(line: string, column: number): boolean {
  return column === line.length || line[column] === ' ';
}
