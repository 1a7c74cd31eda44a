// Builds the YAML tree with the `yaml` library, which supports the whole language and locates errors.
import {
  LineCounter,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  Composer,
  Lexer,
  Parser,
} from 'yaml';
import type { Node as YamlNode, Scalar, Document } from 'yaml';
import { limits } from './limits.js';
import { YamlProblem, goSyntax, libraryProblem } from './yaml-problems.js';
import { templateWords } from './syntax-hints.js';
import { plainScalar, scalarNode } from './scalars.js';
import { keyName } from './tree-node.js';
import type { Position, MapEntry, ScalarNode, NullNode, TreeNode } from './tree-node.js';

/** Throws a YamlProblem if the text is not valid YAML or exceeds a limit. */
export function readLibraryTree(text: string): TreeNode {
  const lines = new LineCounter();
  const document = parseDocument(text, lines);
  if (document === undefined) return { kind: 'null', at: { line: 1, column: 1 } };
  const problem = libraryProblem(document, text, lines);
  if (problem !== undefined) throw problem;
  return new TreeReader(text, lines).read(document.contents, 0);
}

class TreeReader {
  readonly #text: string;
  readonly #lines: LineCounter;
  /** Maps each anchor name to the most recent node that defines it. */
  readonly #anchors = new Map<string, YamlNode>();
  readonly #open = new Set<unknown>();
  #aliases = 0;
  #repeated = 0;
  #nodes = 0;

  constructor(text: string, lines: LineCounter) {
    this.#text = text;
    this.#lines = lines;
  }

  read(node: unknown, depth: number): TreeNode {
    this.#nodes += 1;
    const at = this.#position(node);
    if (this.#nodes > limits.nodes) {
      throw new YamlProblem(`more than ${limits.nodes} keys and values`, at, { rule: 'limit' });
    }
    if (depth > limits.depth) {
      throw new YamlProblem(`nested deeper than ${limits.depth} levels`, at, { rule: 'limit' });
    }
    if (isAlias(node)) return this.#alias(node.source, at, depth);
    // Anchors are not redefined while an alias is being expanded.
    if (isNode(node) && node.anchor !== undefined && this.#repeated === 0) {
      this.#anchors.set(node.anchor, node);
    }
    if (isMap(node) || isSeq(node)) {
      this.#open.add(node);
      const tree: TreeNode = isMap(node)
        ? { kind: 'map', entries: this.#entries(node.items, depth), at }
        : { kind: 'list', items: node.items.map((item) => this.read(item, depth + 1)), at };
      this.#open.delete(node);
      return tree;
    }
    return isScalar(node) ? scalar(node, this.#textOf(node), at) : { kind: 'null', at };
  }

  /**
   * Returns the scalar's source text without quotes. If a block scalar ends the file without a
   * final newline, the library adds one, but libyaml does not.
   */
  #textOf(node: Scalar): string {
    const text = node.source ?? (typeof node.value === 'string' ? node.value : '');
    const endsFile = node.range?.[1] === this.#text.length && /\S[ \t]*$/.test(this.#text);
    return endsFile && node.type?.startsWith('BLOCK') === true ? text.replace(/\n$/, '') : text;
  }

  #alias(name: string, at: Position, depth: number): TreeNode {
    const target = this.#anchors.get(name);
    if (target === undefined) throw new YamlProblem(`Unknown anchor '${name}' referenced`, at);
    if (this.#open.has(target)) {
      throw new YamlProblem(`Anchor '${name}' value contains itself`, at);
    }
    this.#aliases += 1;
    if (this.#aliases > limits.aliases) {
      throw new YamlProblem(`more than ${limits.aliases} aliases`, at, { rule: 'limit' });
    }
    this.#repeated += 1;
    const tree = this.read(target, depth);
    this.#repeated -= 1;
    return tree;
  }

  #entries(items: readonly unknown[], depth: number): MapEntry[] {
    const own: MapEntry[] = [];
    const merged: MapEntry[] = [];
    for (const item of items) {
      if (!isPair(item)) continue;
      const keyAt = this.#position(item.key);
      if (isScalar(item.key) && item.key.type === 'PLAIN' && item.key.source === '<<') {
        merged.push(...mergedEntries(this.read(item.value, depth + 1), keyAt));
        continue;
      }
      const key = this.read(item.key, depth + 1);
      const value = this.read(item.value, depth + 1);
      if (key.kind === 'map' || key.kind === 'list') {
        throw this.#badKey(key, keyAt);
      }
      own.push({ ...keyName(key), keyAt, value });
    }
    const known = new Set(own.map(({ key }) => key));
    const first = merged.filter(({ key }) => !known.has(key) && known.add(key));
    return [...first, ...own];
  }

  /** YAML parses `{{ token }}` as a map whose key is a map, but the author meant it as a template placeholder. */
  #badKey(key: TreeNode, at: Position): YamlProblem {
    const message = `invalid map key: ${goSyntax(key)}`;
    const line = this.#text.split('\n')[at.line - 1] ?? '';
    const template = /^\{\{.*?\}\}/.exec(line.slice(Math.max(0, at.column - 2)))?.[0];
    if (template === undefined) return new YamlProblem(message, at);
    return new YamlProblem(`${template} ${templateWords}`, at, { referenceMessage: message });
  }

  #position(node: unknown): Position {
    const range = (node as YamlNode | null | undefined)?.range;
    if (range === undefined || range === null) return { line: 1, column: 1 };
    const { line, col } = this.#lines.linePos(range[0]);
    return { line, column: col };
  }
}

function mergedEntries(value: TreeNode, at: Position): readonly MapEntry[] {
  const maps = value.kind === 'list' ? value.items : [value];
  return maps.flatMap((one) => {
    if (one.kind === 'map') return one.entries;
    throw new YamlProblem('map merge requires map or sequence of maps as the value', at);
  });
}

function scalar(node: Scalar, text: string, at: Position): ScalarNode | NullNode {
  const tag = /^tag:yaml\.org,2002:(.+)$/.exec(node.tag ?? '')?.[1];
  if (tag === 'binary') return binary(text, at);
  const plain = node.type === 'PLAIN' && (tag === undefined || tag !== 'str');
  const resolved = plain || (tag !== undefined && tag !== 'str') ? plainScalar(text) : undefined;
  if (tag !== undefined && tag !== 'str' && resolved !== undefined) {
    const fits = resolved.type === tag || (tag === 'float' && resolved.type === 'int');
    if (!fits) throw new YamlProblem(`cannot decode !!str \`${text}\` as a !!${tag}`, at);
  }
  return scalarNode(resolved ?? { type: 'string', value: text }, text, at);
}

function binary(text: string, at: Position): ScalarNode {
  const packed = text.replace(/\s/g, '');
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(packed) || packed.length % 4 !== 0) {
    throw new YamlProblem('!!binary value contains invalid base64 data', at);
  }
  const bytes = Buffer.from(packed, 'base64');
  const decoded = bytes.toString('utf8');
  return { kind: 'scalar', text: decoded, type: 'string', value: decoded, bytes, at };
}

/**
 * Parses the first document and ignores any others. Returns undefined if there is none. Throws a
 * YamlProblem for excessive nesting before the library recurses into it. Syntax errors are not
 * thrown, but stored in the document.
 */
function parseDocument(text: string, lines: LineCounter): Document | undefined {
  const parser = new Parser(lines.addNewLine);
  // Use the failsafe schema and resolve scalars ourselves, because the library's YAML 1.1 schema
  // also parses dates and base-60 numbers.
  const composer = new Composer({ version: '1.1', schema: 'failsafe', uniqueKeys: false });
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) {
      for (const document of composer.next(token)) return document;
    }
    // Allow two extra stack entries: the document at the bottom, and possibly a scalar on top.
    const deepest = parser.stack[limits.depth + 2];
    if (deepest !== undefined) throw tooDeep(text.slice(0, deepest.offset));
  }
  for (const token of parser.end()) {
    for (const document of composer.next(token)) return document;
  }
  for (const document of composer.end()) return document;
  return undefined;
}

/**
 * Computes the position from the text, because the `LineCounter` has not yet seen the newlines in
 * the most recent tokens.
 */
function tooDeep(before: string): YamlProblem {
  const lines = before.split('\n');
  const place = { line: lines.length, column: (lines.at(-1) ?? '').length + 1 };
  return new YamlProblem(`nested deeper than ${limits.depth} levels`, place, { rule: 'limit' });
}
